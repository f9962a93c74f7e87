//! Helpers for checking that commands don't get slower as a cluster holds more keys.
//!
//! This module lists the commands and fills clusters with keys. The `scale` test counts each
//! command's reads, and the `scale` benchmark measures its time.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::ptr::null_mut;
use std::time::Duration;

use cryptoki_sys::*;
use kmu_hsm::clock::Clock;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::Key;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Location;
use kmu_hsm::user::LoginType;
use kmu_hsm::{FindKey, Session};

use crate::library::{Library, attributes, call};
use crate::{LOGIN, Scratch};

/// An operation whose cost is measured. The variant selects the client that runs it.
#[derive(Clone, Copy)]
pub enum Case {
    /// A user name, and the `key_mgmt_util` command to run as that user.
    KeyMgmtUtil(&'static str, &'static str),
    /// A user name, and the `cloudhsm-cli` command to run as that user.
    CloudHsmCli(&'static str, &'static str),
    /// A `cloudhsm_mgmt_util` command to run as the crypto officer, and part of its expected
    /// output.
    MgmtUtil(&'static str, &'static str),
    /// A `C_FindObjects` search by one attribute, for a key in `Keys`. The fields are the
    /// attribute's name and its `CKA_` constant.
    Pkcs11(&'static str, CK_ATTRIBUTE_TYPE),
    /// A direct call to a `Session`, like those made for tab completion or the Java provider. The
    /// fields are a name for this measurement, the user to log in as, and the function that makes
    /// the call.
    Request(&'static str, &'static str, fn(&mut Session, &Keys)),
}

use Case::*;

/// The cases to measure. Most run as `example_user`, who owns nearly all the keys. A placeholder
/// such as `{modulus}` is replaced with that value of a key in [`Keys`].
pub const CASES: &[Case] = &[
    KeyMgmtUtil(OWNER, "logoutHSM\nloginHSM -u CU -s example_user -p example_pwd"),
    KeyMgmtUtil(OWNER, "genECCKeyPair -i 2 -l new"),
    KeyMgmtUtil(OWNER, "genECCKeyPair -i 2 -l new -sess"),
    KeyMgmtUtil(OWNER, "genSymKey -t 31 -s 32 -l new"),
    KeyMgmtUtil(OWNER, "findKey -l key7"),
    KeyMgmtUtil(OWNER, "findKey -id id7"),
    KeyMgmtUtil(OWNER, "findKey -l pair -id pair7"),
    KeyMgmtUtil(OWNER, "findKey -t 16"),
    KeyMgmtUtil(OWNER, "findKey -c 4 -u 5"),
    KeyMgmtUtil(OWNER, "findKey -kcv {check-value}"),
    KeyMgmtUtil(OWNER, "findKey -m modulus"),
    KeyMgmtUtil(OWNER, "findKey -sess 1"),
    KeyMgmtUtil("alice", "findKey -c 3"),
    KeyMgmtUtil("bob", "findKey -c 4"),
    KeyMgmtUtil(OWNER, "findSingleKey -k {private}"),
    KeyMgmtUtil(OWNER, "getKeyInfo -k {private}"),
    KeyMgmtUtil(OWNER, "getKeyInfo -k @key7"),
    KeyMgmtUtil("bob", "getKeyInfo -k example_user/public@rsa"),
    KeyMgmtUtil("alice", "$ keys"),
    KeyMgmtUtil(OWNER, "getAttribute -o {private} -a 512 -out attributes"),
    KeyMgmtUtil(OWNER, "sign -f modulus -k {private} -m 3 -out signature"),
    KeyMgmtUtil(OWNER, "IsValidKeyHandlefile -f fake.pem"),
    KeyMgmtUtil(OWNER, "getHSMInfo"),
    KeyMgmtUtil(OWNER, "getPartitionInfo"),
    KeyMgmtUtil(OWNER, "listUsers"),
    CloudHsmCli(OWNER, "key list"),
    CloudHsmCli(OWNER, "key list --filter attr.class=secret-key"),
    CloudHsmCli(OWNER, "key list --filter attr.label=key7"),
    CloudHsmCli(OWNER, "key list --filter attr.id=0x696437"),
    CloudHsmCli(OWNER, "key list --filter attr.key-type=rsa"),
    CloudHsmCli(OWNER, "key list --filter attr.check-value={check-value}"),
    CloudHsmCli(OWNER, "key list --filter attr.modulus=0x{modulus}"),
    CloudHsmCli(OWNER, "key list --filter attr.ec-point=0x0441{point}"),
    CloudHsmCli(OWNER, "key list --filter key-reference={private}"),
    CloudHsmCli(OWNER, "key set-attribute --filter attr.label=key8 --name encrypt --value true"),
    CloudHsmCli(
        OWNER,
        "key generate-symmetric aes --label brief --key-length-bytes 32\n\
         key delete --filter attr.label=brief",
    ),
    CloudHsmCli("admin", "key list"),
    CloudHsmCli("admin", "key list --filter attr.label=key7"),
    MgmtUtil("findAllKeys 4 0", "Number of keys found 2"),
    MgmtUtil("setAttribute example_user/@key9 134 0\ny", "setAttribute success"),
    MgmtUtil("getHSMInfo", "Label"),
    MgmtUtil("deleteUser CU example_user\nA", "This user owns keys"),
    Pkcs11("CKA_LABEL", CKA_LABEL),
    Pkcs11("CKA_ID", CKA_ID),
    Pkcs11("CKA_KEY_TYPE", CKA_KEY_TYPE),
    Pkcs11("CKA_MODULUS", CKA_MODULUS),
    Pkcs11("CKA_EC_POINT", CKA_EC_POINT),
    Pkcs11("CKA_CHECK_VALUE", CKA_CHECK_VALUE),
    Request("Tab", OWNER, |session, _| assert_eq!(session.completion_data().keys.len(), 200)),
    Request("Tab", "bob", |session, _| assert!(!session.completion_data().keys.is_empty())),
    Request("Tab after @", OWNER, |session, _| assert_eq!(session.newest_own_keys().len(), 200)),
    Request("Tab after @", "alice", |session, _| assert_eq!(session.newest_own_keys().len(), 2)),
    Request("Java: find by label", OWNER, |session, _| {
        find_key_pair(session, &FindKey { label: Some("rsa".into()), ..FindKey::default() });
    }),
    Request("Java: find by modulus", OWNER, |session, keys| {
        find_key_pair(
            session,
            &FindKey { modulus: Some(keys.rsa.modulus.clone()), ..FindKey::default() },
        );
    }),
];

const OWNER: &str = "example_user";

/// Two keys in a `FullCluster` that the measured commands search for or use.
pub struct Keys {
    /// The private key of the cluster's only RSA key pair.
    rsa: Key,
    /// An EC public key. The searches by EC point look for this key.
    ec: Key,
}

/// A cluster with default settings that is prefilled with many keys.
pub struct FullCluster {
    program: PathBuf,
    library: PathBuf,
    scratch: Scratch,
    state: String,
    keys: Keys,
}

impl Case {
    pub fn name(self) -> String {
        let name = match self {
            KeyMgmtUtil(user, line) => format!("key_mgmt_util, {user}: {line}"),
            CloudHsmCli(user, line) => format!("cloudhsm-cli, {user}: {line}"),
            MgmtUtil(line, _) => format!("cloudhsm_mgmt_util: {line}"),
            Pkcs11(attribute, _) => format!("C_FindObjects: {attribute}"),
            Request(name, user, _) => format!("{name}, {user}"),
        };
        name.replace('\n', "; ")
    }
}

impl FullCluster {
    /// Creates a cluster with about `keys` keys, a tenth of which belong to EC key pairs. Before
    /// adding them, it creates and deletes `deleted` throwaway keys.
    ///
    /// The cluster is stored in the database at `url`, or in a temporary directory if that is
    /// `None`.
    pub fn new(
        program: &Path,
        library: &Path,
        url: Option<String>,
        keys: usize,
        deleted: usize,
    ) -> Self {
        let scratch = Scratch::new();
        let state = url.unwrap_or_else(|| scratch.path("state").display().to_string());
        let mut script = format!("{LOGIN}\n");
        for handle in (6..).take(deleted) {
            writeln!(script, "genSymKey -t 31 -s 32 -l old\ndeleteKey -k {handle}").unwrap();
        }
        for number in 0..keys * 9 / 10 {
            writeln!(script, "genSymKey -t 31 -s 32 -l key{number} -id id{number}").unwrap();
            if number % 18 == 0 {
                writeln!(script, "genECCKeyPair -i 2 -l pair -id pair{}", number / 18).unwrap();
            }
        }
        script += "genSymKey -t 16 -s 32 -l shared -u 5\n\
                   genRSAKeyPair -m 2048 -e 65537 -l rsa -id rsa\n\
                   logoutHSM\n\
                   loginHSM -u CU -s alice -p example_pwd\n\
                   genECCKeyPair -i 2 -l alice\n";
        run(program, &scratch, &state, &["--strict"], &script);

        let mut session = log_in(&state, OWNER);
        let mut with_id = |id: &str| {
            find_key_pair(&mut session, &FindKey { id: Some(id.into()), ..FindKey::default() })
        };
        let keys = Keys { rsa: with_id("rsa").remove(1), ec: with_id("pair7").remove(0) };
        scratch.write("modulus", hex(&keys.rsa.modulus));
        let export = format!("{LOGIN}\ngetCaviumPrivKey -k {} -out fake.pem\n", keys.rsa.handle);
        run(program, &scratch, &state, &["--strict"], &export);
        Self { program: program.to_owned(), library: library.to_owned(), scratch, state, keys }
    }

    /// Starts the case's client, logs in, runs the command `times` times, and checks that it worked.
    ///
    /// # Safety
    /// No other thread may use the environment, because this sets `KMU_STATE` for the PKCS#11
    /// library.
    pub unsafe fn run(&self, case: Case, times: usize) {
        let Keys { rsa, ec } = &self.keys;
        let run = |arguments: &[&str], login: String, line: &str| {
            let line = line
                .replace("{check-value}", &format!("0x{}", hex(&rsa.check_value)))
                .replace("{modulus}", &hex(&rsa.modulus))
                .replace("{point}", &hex(&ec.modulus))
                .replace("{private}", &rsa.handle.to_string());
            let script = format!("{login}\n{}", format!("{line}\n").repeat(times));
            run(&self.program, &self.scratch, &self.state, arguments, &script)
        };
        match case {
            KeyMgmtUtil(user, line) => {
                let output = run(&["--strict"], LOGIN.replace(OWNER, user), line);
                let finds_nothing = output.contains("Total number of keys present: 0");
                assert!(!finds_nothing || line.ends_with("-sess 1"), "{output}");
            }
            CloudHsmCli(user, line) => {
                let (role, password) = match user {
                    "admin" => ("admin", "admin_pwd"),
                    _ => ("crypto-user", "example_pwd"),
                };
                let login = format!("login --username {user} --role {role} --password {password}");
                let output = run(&["cloudhsm-cli", "interactive"], login, line);
                let successes = output.matches("\"error_code\": 0").count();
                assert_eq!(successes, 1 + times * line.lines().count(), "{output}");
                assert!(!output.contains("\"total_key_count\": 0"), "{output}");
            }
            MgmtUtil(line, expected) => {
                let login = String::from("loginHSM CO admin admin_pwd");
                let output = run(&["cloudhsm_mgmt_util"], login, line);
                assert!(output.matches(expected).count() >= times, "{output}");
            }
            Pkcs11(_, attribute) => {
                // SAFETY: the caller guarantees that no other thread uses the environment.
                unsafe { std::env::set_var("KMU_STATE", &self.state) };
                self.find_objects(attribute, times);
            }
            Request(_, user, request) => {
                let mut session = log_in(&self.state, user);
                (0..times).for_each(|_| request(&mut session, &self.keys));
            }
        }
    }

    fn find_objects(&self, attribute: CK_ATTRIBUTE_TYPE, times: usize) {
        let Keys { rsa, ec } = &self.keys;
        let value = match attribute {
            CKA_KEY_TYPE => CKK_RSA.to_ne_bytes().to_vec(),
            CKA_MODULUS => rsa.modulus.clone(),
            CKA_EC_POINT => [&[0x04, 0x41], ec.modulus.as_slice()].concat(),
            CKA_CHECK_VALUE => rsa.check_value.to_vec(),
            _ => b"rsa".to_vec(),
        };
        let library = Library::load_from(&self.library);
        assert_eq!(library.initialize(), CKR_OK);
        let session = library.log_in();
        let mut template = attributes(&[(attribute, &value)]);
        for _ in 0..times {
            let (mut found, mut count) = ([0; 4], 0);
            let (template, out) = (template.as_mut_ptr(), found.as_mut_ptr());
            assert_eq!(call!(library, C_FindObjectsInit(session, template, 1)), CKR_OK);
            assert_eq!(call!(library, C_FindObjects(session, out, 4, &mut count)), CKR_OK);
            assert_eq!(call!(library, C_FindObjectsFinal(session)), CKR_OK);
            assert_ne!(count, 0);
        }
        assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
    }
}

fn run(program: &Path, scratch: &Scratch, state: &str, arguments: &[&str], script: &str) -> String {
    let input = std::fs::File::open(scratch.write("script", script)).unwrap();
    let mut command = Command::new(program);
    command.args(arguments).current_dir(scratch.path("")).stdin(Stdio::from(input));
    command.env_clear().env("HOME", scratch.path("")).env("KMU_STATE", state);
    crate::Finished(command.output().unwrap()).succeeded()
}

fn log_in(state: &str, user: &str) -> Session {
    let store = Location::parse(state.as_ref()).unwrap().open(Duration::from_secs(10)).unwrap();
    let cluster = kmu_hsm::Cluster::open(Settings::default(), store, Clock::System, None).unwrap();
    let mut session = cluster.session().unwrap();
    let answer = session.begin(Operation::Login).log_in(LoginType::CryptoUser, user, "example_pwd");
    answer.into_result().unwrap();
    session
}

/// Returns the details of the key pair that `request` finds. Panics unless exactly two keys match.
fn find_key_pair(session: &mut Session, request: &FindKey) -> Vec<Key> {
    let keys = session.begin(Operation::Find).describe_keys(request).into_result().unwrap();
    assert_eq!(keys.len(), 2);
    keys
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
