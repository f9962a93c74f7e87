//! Tests signing in OpenSSL and web servers, through the engine, the provider and PKCS#11. Their
//! key files are reference PEMs, which hold the handle of a private key in the HSM.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use super::support::Scratch;

/// A scratch directory that is set up so that OpenSSL finds kmu's engine and provider.
pub struct Machine(pub Scratch);

impl Machine {
    pub fn new() -> Self {
        let scratch = Scratch::new();
        let program = Path::new(env!("CARGO_BIN_EXE_kmu"));
        let library = kmu_test_support::library_path();
        symlink(program, scratch.path("kmu")).unwrap();
        // Copy the library, because other users may not be able to read the build directory.
        std::fs::copy(library, scratch.path("cloudhsm.so")).unwrap();
        Self(scratch)
    }

    /// Runs a script, and returns its output and whether it succeeded.
    fn run(&self, script: &str) -> (String, bool) {
        let home = self.0.path("");
        let output = Command::new("sh")
            .args(["-e", "-c", &format!("exec 2>&1\n{script}")])
            .current_dir(&home)
            .env_clear()
            .env("PATH", format!("{}:/usr/sbin:/usr/bin:/bin", home.display()))
            .envs(["HOME", "OPENSSL_ENGINES", "OPENSSL_MODULES"].map(|name| (name, &home)))
            .env("KMU_STATE", home.join("state"))
            .env("KMU_FAULTS", home.join("faults"))
            .env("CLOUDHSM_PIN", "example_user:example_pwd")
            .env("CLOUDHSM_ROLE", "crypto-user")
            .output()
            .unwrap();
        (String::from_utf8_lossy(&output.stdout).into_owned(), output.status.success())
    }

    /// Runs a script that must succeed.
    pub fn shell(&self, script: &str) -> String {
        let (text, succeeded) = self.run(script);
        assert!(succeeded, "{script}: {text}");
        text
    }

    /// Runs a script, and asserts that it fails with `reason` in its output.
    pub fn fails(&self, script: &str, reason: &str) {
        let (text, succeeded) = self.run(script);
        assert!(!succeeded && text.contains(reason), "{script}: {text}");
    }

    /// Generates an EC key that is labeled with its curve, and writes its reference PEM.
    fn make_ec(&self, curve: &str) {
        self.shell(&format!(
            "kmu cloudhsm-cli key generate-asymmetric-pair ec --curve {curve} --public-label {curve} \
             --private-label {curve} --private-attributes sign=true
             kmu cloudhsm-cli key generate-file --encoding reference-pem --path {curve}.key \
             --filter attr.label={curve} attr.class=private-key"
        ));
    }
}

/// Returns a script that creates a self-signed certificate with `key` and verifies it. `how` holds
/// extra `openssl req` options, such as `-engine`.
fn certify(key: &str, how: &str) -> String {
    format!(
        "openssl req {how} -new -x509 -sha512 -key {key}.key -subj /CN=localhost -out {key}.crt
         openssl verify -CAfile {key}.crt {key}.crt"
    )
}

const ENGINE: &str = "-engine cloudhsm";
const PROVIDER: &str = "-provider cloudhsm -provider default";

#[test]
#[ignore = "needs openssl"]
fn openssl_signs_with_pem_files_that_refer_to_hsm_keys() {
    let machine = Machine::new();
    machine.shell("touch faults");
    let shown = machine.shell("openssl engine -t cloudhsm");
    assert_eq!(shown, "(cloudhsm) CloudHSM OpenSSL Engine\n     [ available ]\n");
    let shown = machine.shell("openssl list -providers -provider cloudhsm");
    assert!(shown.contains("name: AWS CloudHSM OpenSSL Provider\n"), "{shown}");

    machine.shell(
        "openssl genrsa -engine cloudhsm -out rsa.key 2048
         openssl req -engine cloudhsm -new -key rsa.key -subj /CN=localhost -out rsa.csr
         openssl x509 -engine cloudhsm -req -days 365 -in rsa.csr -signkey rsa.key -out rsa.crt
         openssl verify -CAfile rsa.crt rsa.crt
         openssl rsa -in rsa.key -traditional -out older.key",
    );
    for padding in ["pkcs1", "pss", "x931"] {
        let sign = format!(
            "openssl dgst -engine cloudhsm -sha256 -sigopt rsa_padding_mode:{padding} -sign older.key \
             -out signature rsa.csr"
        );
        if padding == "x931" {
            machine.fails(&sign, "the HSM doesn't support OpenSSL padding mode 5");
            continue;
        }
        machine.shell(&format!(
            "{sign}
             openssl x509 -in rsa.crt -noout -pubkey > rsa.pub
             openssl dgst -sha256 -sigopt rsa_padding_mode:{padding} -verify rsa.pub \
             -signature signature rsa.csr"
        ));
    }
    for padding in ["oaep", "none"] {
        machine.shell(&format!(
            "head -c {} rsa.crt > message
             openssl pkeyutl -encrypt -pkeyopt rsa_padding_mode:{padding} -pubin -inkey rsa.pub \
             -in message -out encrypted
             openssl pkeyutl -engine cloudhsm -decrypt -pkeyopt rsa_padding_mode:{padding} \
             -inkey rsa.key -in encrypted | cmp - message",
            if padding == "none" { 256 } else { 100 }
        ));
    }
    for (curve, engine, provider) in [
        ("prime256v1", true, true),
        ("secp384r1", true, true),
        ("secp256k1", true, false),
        ("secp521r1", false, true),
        ("secp224r1", false, false),
    ] {
        machine.make_ec(curve);
        for (how, works) in [(ENGINE, engine), (PROVIDER, provider)] {
            match works {
                true => drop(machine.shell(&certify(curve, how))),
                false => machine.fails(&certify(curve, how), "signs only on the curves"),
            }
        }
    }
    // Ordinary software keys still work.
    machine.shell("openssl ecparam -engine cloudhsm -name prime256v1 -genkey -noout -out own.key");
    machine.shell(&certify("own", ENGINE));
}

#[test]
#[ignore = "needs openssl"]
fn openssl_reports_why_signing_with_an_hsm_key_failed() {
    let machine = Machine::new();
    machine.shell("touch faults");
    machine.make_ec("prime256v1");
    let sign = "openssl dgst -engine cloudhsm -sha256 -sign prime256v1.key prime256v1.key";
    machine.shell(sign);
    machine.fails(&format!("unset CLOUDHSM_PIN; {sign}"), "CLOUDHSM_PIN is not set");
    machine.fails(&format!("CLOUDHSM_PIN=user {sign}"), "CLOUDHSM_PIN must be user:password");
    machine.fails(&format!("CLOUDHSM_PIN=example_user:no {sign}"), "correct CLOUDHSM_PIN");
    machine.shell(&format!(
        "unset CLOUDHSM_PIN; n3fips_password=example_user:example_pwd KMU_OPENSSL_LOG=log {sign}"
    ));
    assert!(machine.0.read("log").ends_with("C_Sign: CKR_OK\n"));
    machine.0.write("faults", "C_Sign: code CKR_DEVICE_ERROR\n");
    machine.fails(sign, "C_Sign: CKR_DEVICE_ERROR");
    machine.0.write("faults", "");
    // Recreate the cluster, so that the handle in the old reference PEM belongs to a different key.
    machine.shell("mv prime256v1.key kept; rm -r state");
    machine.make_ec("prime256v1");
    machine.fails(&sign.replace("-sign prime256v1.key", "-sign kept"), "belongs to another key");
    machine.shell("kmu cluster reset --yes");
    machine.fails(sign, "C_Sign: CKR_KEY_HANDLE_INVALID");
}

#[test]
#[ignore = "needs openssl"]
fn ecdh_fails_with_an_hsm_key_but_works_with_a_software_key() {
    let machine = Machine::new();
    machine.shell("touch faults");
    machine.make_ec("prime256v1");
    let with_software = "openssl pkeyutl -derive -inkey own.key -peerkey hsm.pub";
    machine.shell(&format!(
        "openssl ecparam -name prime256v1 -genkey -noout -out own.key
         openssl pkey -in own.key -pubout -out own.pub
         openssl pkey -in prime256v1.key -pubout -out hsm.pub
         {with_software} -out expected"
    ));
    for how in [ENGINE, PROVIDER] {
        machine.fails(
            &format!("openssl pkeyutl {how} -derive -inkey prime256v1.key -peerkey own.pub"),
            "ECDH doesn't work with a key in the HSM",
        );
        machine.shell(&format!("{with_software} {how} | cmp - expected"));
    }
}

#[test]
#[ignore = "needs openssl"]
fn openssl_engine_logs_in_again_after_losing_its_session() {
    let machine = Machine::new();
    machine.shell("touch faults");
    machine.make_ec("prime256v1");
    let printed = machine.shell(
        "engine='-engine cloudhsm -key prime256v1.key'
         openssl req $engine -new -x509 -subj /CN=localhost -out crt
         echo 'C_Sign: session lost' > faults
         timeout 120 openssl s_server $engine -cert crt -unix socket -www -naccept 2 > log 2>&1 &
         until grep -qs ACCEPT log; do kill -0 $!; sleep 0.1; done
         for _ in 1 2; do
             openssl s_client -unix socket < /dev/null > /dev/null 2>&1 && echo signed || echo refused
         done
         wait",
    );
    assert!(printed.ends_with("refused\nsigned\n"), "{printed}");
    assert!(machine.0.read("log").contains("C_Sign: CKR_SESSION_HANDLE_INVALID"));
}

/// Starts nginx as Debian does: the master process reads the configuration as root, and the workers
/// run as `www-data`. The workers must be able to sign even though nginx clears their environment.
#[test]
#[ignore = "needs nginx and libengine-pkcs11-openssl, as_root"]
fn unprivileged_workers_sign_when_nginx_is_started_as_root() {
    let machine = Machine::new();
    machine.shell("touch faults; chmod 755 .; install -d -o www-data -m 700 state");
    machine.make_ec("prime256v1");
    machine.shell(&certify("prime256v1", ENGINE));
    machine.fails(
        "mkdir -m 700 private; chmod a+r *.key
         KMU_STATE=$PWD/private setpriv --reuid www-data --clear-groups \
         openssl dgst -engine cloudhsm -sha256 -sign prime256v1.key prime256v1.crt",
        "it must belong to the user of this process",
    );
    let home = machine.0.path("").display().to_string();
    machine.0.write(
        "openssl.cnf",
        format!(
            "openssl_conf = settings\n[settings]\nengines = engines\n[engines]\npkcs11 = pkcs11\n\
             [pkcs11]\nengine_id = pkcs11\nMODULE_PATH = {home}/cloudhsm.so\n\
             PIN = example_user:example_pwd\n"
        ),
    );
    let pkcs11 = "unset OPENSSL_ENGINES; OPENSSL_CONF=openssl.cnf";
    for (port, start, lines, key) in [
        (18447, "", "ssl_engine cloudhsm; env CLOUDHSM_PIN;", "prime256v1.key"),
        (18448, pkcs11, "", "engine:pkcs11:pkcs11:object=prime256v1;type=private"),
    ] {
        let key = if key.starts_with("engine") { key.to_owned() } else { format!("{home}/{key}") };
        let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|name| format!("{name}_temp_path {home}/{name};"));
        machine.0.write(
            "nginx.conf",
            format!(
                "user www-data; worker_processes 2; {lines} pid {home}/pid; error_log {home}/errors;
                 events {{}}
                 http {{
                     access_log off; {}
                     server {{
                         listen 127.0.0.1:{port} ssl;
                         ssl_protocols TLSv1.3;
                         ssl_certificate {home}/prime256v1.crt;
                         ssl_certificate_key \"{key}\";
                         return 200 signed;
                     }}
                 }}",
                folders.concat()
            ),
        );
        let get = format!(
            "curl --silent --retry 5 --retry-connrefused --cacert prime256v1.crt https://localhost:{port}/"
        );
        // Make the state directory inaccessible for three requests. Afterward, the workers must
        // retry and open the same cluster.
        let closed = format!("chown root state; ! {get}; ! {get}; ! {get}; chown www-data state");
        let closed = if start.is_empty() { closed.as_str() } else { "" };
        let (shown, succeeded) = machine.run(&format!(
            "{start} nginx -e errors -p . -c {home}/nginx.conf > told 2>&1
             trap 'kill $(cat pid)' EXIT
             {closed}
             {get}; {get}
             kill -HUP $(cat pid)
             sleep 1
             {get}"
        ));
        assert!(succeeded && shown == "signed".repeat(3), "{shown}{}", machine.0.read("errors"));
        assert_eq!(machine.shell("find state ! -user www-data"), "");
    }
}
