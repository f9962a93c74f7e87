//! Objects stored by earlier versions must remain readable and usable. The fixtures are in
//! `tests/promises/clusters`.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{Library, Template, attributes, call};
use crate::plain_attributes::{NO, Token};

crate::child::programs![migrate_public_keys, list_mechanisms, verify_fixture_objects];

/// The message that the fixtures sign and encrypt.
const MESSAGE: &[u8] = b"signed by 1cda412, at least 32 b";

/// The fixture clusters that contain objects created through PKCS#11.
const CLUSTERS: [&str; 3] = ["by-1cda412", "by-7c10a27", "by-a7d4a53"];

/// Creates a temporary home directory with a copy of the fixture cluster `name`.
fn restore_fixture(name: &str) -> tempfile::TempDir {
    let clusters = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/promises/clusters");
    let frozen = clusters.join(name);
    let home = tempfile::tempdir().unwrap();
    let state = home.path().join(".local/share/kmu");
    std::fs::create_dir_all(&state).unwrap();
    std::fs::set_permissions(&state, PermissionsExt::from_mode(0o700)).unwrap();
    let database = state.join("cluster.sqlite");
    std::fs::copy(frozen.join("cluster.sqlite"), &database).unwrap();
    std::fs::set_permissions(&database, PermissionsExt::from_mode(0o600)).unwrap();
    for file in ["cluster.toml", "library"] {
        std::fs::copy(frozen.join(file), home.path().join(file)).unwrap();
    }
    home
}

#[test]
fn objects_stored_by_earlier_versions_are_found_and_usable() {
    for name in CLUSTERS {
        let home = restore_fixture(name);
        let text = std::fs::read_to_string(home.path().join("library")).unwrap();
        let checked = format!("{} lines", text.lines().count());
        assert_eq!(run(verify_fixture_objects, home.path(), "standard"), checked, "{name}");
    }
}

#[test]
fn public_keys_from_an_older_version_are_visible_to_all_after_the_first_login() {
    for name in CLUSTERS {
        assert_eq!(
            run(migrate_public_keys, restore_fixture(name).path(), "standard"),
            "done",
            "{name}"
        );
    }
}

fn migrate_public_keys() {
    let token = Token::anonymous();
    let public_key = (CKA_CLASS, &CKO_PUBLIC_KEY.to_ne_bytes()[..]);
    assert!(token.find(&[public_key]).is_empty());
    let others = token.find(&[]).len();
    // Log in from another process (`list_mechanisms` is just a program that logs in). That must
    // make the public keys visible here, even though the other process doesn't use
    // `KMU_PKCS11=standard`.
    assert_eq!(
        run(list_mechanisms, Path::new(&std::env::var_os("HOME").unwrap()), "aws-5").get(..2),
        Some("0x")
    );
    let visible = token.find(&[public_key]);
    assert!(visible.len() > 3);
    assert_eq!(token.find(&[]).len(), others + visible.len());
    let describe = |key| {
        [CKA_LABEL, CKA_ID, CKA_MODULUS, CKA_EC_POINT, CKA_VERIFY].map(|it| token.get(key, it))
    };
    let descriptions: Vec<_> = visible.iter().copied().map(describe).collect();

    token.log_in(CKU_USER, "example_user:example_pwd");
    assert_eq!(token.find(&[public_key, (CKA_PRIVATE, NO)]), visible);
    assert_eq!(visible.into_iter().map(describe).collect::<Vec<_>>(), descriptions);
}

/// Mechanism flags and their names in `mechanisms.txt`.
const USES: [(CK_FLAGS, &str); 9] = [
    (CKF_ENCRYPT, "encrypt"),
    (CKF_DECRYPT, "decrypt"),
    (CKF_DIGEST, "digest"),
    (CKF_SIGN, "sign"),
    (CKF_VERIFY, "verify"),
    (CKF_GENERATE | CKF_GENERATE_KEY_PAIR, "generate"),
    (CKF_WRAP, "wrap"),
    (CKF_UNWRAP, "unwrap"),
    (CKF_DERIVE, "derive"),
];

/// Checks that each emulated library supports exactly the mechanisms listed for it in
/// `mechanisms.txt`. Run with `UPDATE_PROMISES=1` to add new ones to that file.
#[test]
fn supported_mechanisms_match_the_compatibility_list() {
    let list = "../../tests/promises/interface/mechanisms.txt";
    let list = Path::new(env!("CARGO_MANIFEST_DIR")).join(list);
    let text = std::fs::read_to_string(&list).unwrap();
    let mut promised: BTreeSet<_> = text.lines().map(str::to_owned).collect();
    let mut found = BTreeSet::new();
    for behavior in ["aws-3", "aws-5", "azure", "standard"] {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("cluster.toml"), "fips_mode = false").unwrap();
        let mechanisms = run(list_mechanisms, home.path(), behavior);
        found.extend(mechanisms.lines().map(|line| format!("{behavior} {line}")));
    }
    let missing: Vec<_> = promised.difference(&found).collect();
    assert!(missing.is_empty() && !promised.is_empty(), "programs may use these: {missing:#?}");
    if std::env::var_os("UPDATE_PROMISES").is_some() {
        promised.append(&mut found);
        std::fs::write(list, Vec::from_iter(promised).join("\n") + "\n").unwrap();
        return;
    }
    let new: Vec<_> = found.difference(&promised).collect();
    assert!(new.is_empty(), "promise these with UPDATE_PROMISES=1: {new:#?}");
}

fn list_mechanisms() {
    let (library, _) = Library::begin();
    let (slot, mut mechanisms, mut count) = (library.slots()[0], [0; 200], 200);
    let place = mechanisms.as_mut_ptr();
    assert_eq!(call!(library, C_GetMechanismList(slot, place, &mut count)), CKR_OK);
    for mechanism in &mechanisms[..usize::try_from(count).unwrap()] {
        let mut information = CK_MECHANISM_INFO::default();
        let code = call!(library, C_GetMechanismInfo(slot, *mechanism, &mut information));
        assert_eq!(code, CKR_OK);
        for (_, name) in USES.iter().filter(|(flag, _)| information.flags & flag != 0) {
            println!("\nhost: {mechanism:#x} {name}");
        }
    }
}

/// Checks that a fixture cluster's objects can still be read and used, and prints any failures.
/// Each line of `$HOME/library` describes one step, such as a login, a signature or an unwrap.
fn verify_fixture_objects() {
    let (library, session) = Library::begin();
    let home = std::env::var_os("HOME").unwrap();
    let text = std::fs::read_to_string(Path::new(&home).join("library")).unwrap();
    for line in text.lines() {
        let words: Vec<_> = line.split(' ').collect();
        let program = Program { library, session };
        let fault = match words[..] {
            ["login", pin] => program.log_in(pin),
            ["object", class, label, ref values @ ..] => {
                program.check_attributes(class, label, values)
            }
            ["sign", mechanism, key, signature] => {
                program.check_signature(mechanism, key, signature)
            }
            ["encrypt", mechanism, key, data] => program.decrypt(mechanism, key, data),
            ["wrap", mechanism, key, data, check] => program.unwrap(mechanism, key, data, check),
            _ => Err(String::from("unknown line")),
        };
        if let Err(fault) = fault {
            println!("\nhost: {fault}: {}", &line[..line.len().min(200)]);
        }
    }
    println!("\nhost: {} lines", text.lines().count());
}

struct Program {
    library: Library,
    session: CK_SESSION_HANDLE,
}

fn parse_hex(digits: &str) -> Vec<u8> {
    let digits = digits.trim_start_matches('-').as_bytes().chunks(2);
    digits.map(|pair| u8::from_str_radix(str::from_utf8(pair).unwrap(), 16).unwrap()).collect()
}

fn parse_hex_ulong(digits: &str) -> CK_ULONG {
    CK_ULONG::from_str_radix(digits, 16).unwrap()
}

fn parse_mechanism(digits: &str) -> CK_MECHANISM {
    CK_MECHANISM { mechanism: parse_hex_ulong(digits), ..CK_MECHANISM::default() }
}

fn describe_error(code: CK_RV) -> String {
    format!("refused with {code:#x}")
}

impl Program {
    fn log_in(&self, pin: &str) -> Result<(), String> {
        assert_eq!(call!(self.library, C_Logout(self.session)), CKR_OK);
        let length = pin.len().try_into().unwrap();
        let pin = pin.as_ptr().cast_mut();
        match call!(self.library, C_Login(self.session, CKU_USER, pin, length)) {
            CKR_OK => Ok(()),
            code => Err(describe_error(code)),
        }
    }

    fn find(&self, class: CK_OBJECT_CLASS, label: &str) -> Result<CK_OBJECT_HANDLE, String> {
        let (class, label) = (class.to_ne_bytes(), parse_hex(label));
        let template: Template<'_> = &[(CKA_CLASS, &class), (CKA_LABEL, &label)];
        let (mut template, mut found, mut count) = (attributes(template), 0, 0);
        let template = template.as_mut_ptr();
        assert_eq!(call!(self.library, C_FindObjectsInit(self.session, template, 2)), CKR_OK);
        let code = call!(self.library, C_FindObjects(self.session, &mut found, 1, &mut count));
        assert_eq!((code, call!(self.library, C_FindObjectsFinal(self.session))), (CKR_OK, CKR_OK));
        if count == 1 { Ok(found) } else { Err(String::from("not found")) }
    }

    fn attribute(
        &self,
        object: CK_OBJECT_HANDLE,
        type_: CK_ATTRIBUTE_TYPE,
    ) -> Result<Vec<u8>, String> {
        let mut value = vec![0; 8192];
        let pointer = value.as_mut_ptr().cast();
        let mut asked = CK_ATTRIBUTE { type_, pValue: pointer, ulValueLen: 8192 };
        match call!(self.library, C_GetAttributeValue(self.session, object, &mut asked, 1)) {
            CKR_OK => value.truncate(asked.ulValueLen.try_into().unwrap()),
            code => return Err(describe_error(code)),
        }
        Ok(value)
    }

    fn check_attributes(&self, class: &str, label: &str, values: &[&str]) -> Result<(), String> {
        let object = self.find(parse_hex_ulong(class), label)?;
        for value in values {
            let (type_, value) = value.split_once(':').unwrap();
            let now = self.attribute(object, parse_hex_ulong(type_))?;
            if now != parse_hex(value) {
                return Err(format!("attribute {type_} is {now:02x?}"));
            }
        }
        Ok(())
    }

    /// Checks a signature from the fixture. A secret key must reproduce it. For a key pair, the
    /// public key must verify both that signature and a new one.
    fn check_signature(&self, how: &str, key: &str, signature: &str) -> Result<(), String> {
        let sign = |key| self.library.sign_data(self.session, parse_mechanism(how), key, MESSAGE);
        let signature = parse_hex(signature);
        let Ok(private) = self.find(CKO_PRIVATE_KEY, key) else {
            let signed = sign(self.find(CKO_SECRET_KEY, key)?).map_err(describe_error)?;
            let difference = || format!("signed {signed:02x?}");
            return if signed == signature { Ok(()) } else { Err(difference()) };
        };
        let public = self.find(CKO_PUBLIC_KEY, key)?;
        for signature in [signature, sign(private).map_err(describe_error)?] {
            let verified = self.library.verify(
                self.session,
                parse_mechanism(how),
                public,
                MESSAGE,
                &signature,
            );
            if verified != CKR_OK {
                return Err(describe_error(verified));
            }
        }
        Ok(())
    }

    fn decrypt(&self, how: &str, key: &str, data: &str) -> Result<(), String> {
        let key = self.find(CKO_PRIVATE_KEY, key).or_else(|_| self.find(CKO_SECRET_KEY, key))?;
        let opened =
            self.library.decrypt(self.session, parse_mechanism(how), key, &parse_hex(data));
        if opened.map_err(describe_error)? == MESSAGE {
            Ok(())
        } else {
            Err(String::from("other data"))
        }
    }

    /// Unwraps an AES key, and compares its check value.
    fn unwrap(&self, how: &str, key: &str, data: &str, check: &str) -> Result<(), String> {
        let key = self.find(CKO_PRIVATE_KEY, key).or_else(|_| self.find(CKO_SECRET_KEY, key))?;
        let (class, aes) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
        let template: Template<'_> = &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &aes)];
        let key = self.library.unwrap(
            self.session,
            parse_mechanism(how),
            key,
            &parse_hex(data),
            template,
        );
        let now = self.attribute(key.map_err(describe_error)?, CKA_CHECK_VALUE)?;
        if now == parse_hex(check) { Ok(()) } else { Err(format!("another key: {now:02x?}")) }
    }
}
