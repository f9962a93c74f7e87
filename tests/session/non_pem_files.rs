//! Tests for importing files that are often mistaken for PEM keys. kmu's error message must
//! identify the format and suggest a conversion command that works.

use std::os::unix::fs::{MetadataExt, symlink};

use kmu_hsm::crypto::{numbers, pem};

use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch, keys, user_entry};
use crate::text_encodings::for_each_encoding;

const PUBLIC: &str = "importPubKey";
const PRIVATE: &str = "importPrivateKey -w 4";

const ADVICE: &str = " convert it with: ";

/// Shell functions that write the unsupported files to standard output.
const FUNCTIONS: &str = r#"
certificate() { openssl req -x509 -key rsa.pem -subj /CN=x "$@"; }
bundle() { certificate > crt; openssl pkcs12 -export -inkey rsa.pem -in crt -passout pass:example_pwd "$@"; }
pkcs8() { openssl pkcs8 -topk8 -outform DER -passout pass:example_pwd -in "$@"; }
escaped() { awk 'BEGIN { printf "\"" } { printf "%s\\n", $0 } END { print "\"" }' "$1"; }
armor() { echo "-----BEGIN $1-----"; openssl base64; echo "-----END $1-----"; }
long_length() { printf '\060\203\000'; tail -c +3; }
explicit() { openssl ec -in ec.pem -param_enc explicit "$@"; }
ssh_key() { ssh-keygen -q -N '' -f id -t "$1"; cat "$2"; }
"#;

/// A script that prints a file, the command that rejects it, and a part of the explanation.
type Case = (&'static str, &'static str, &'static str);

const CONVERTIBLE: &[Case] = &[
    ("certificate", PUBLIC, "it is a certificate;"),
    ("certificate -outform DER", PUBLIC, "it is a certificate;"),
    ("openssl req -new -key rsa.pem -subj /CN=x", PUBLIC, "it is a certificate request"),
    ("bundle", PUBLIC, "it is a PKCS#12 file"),
    ("bundle", PRIVATE, "it is a PKCS#12 file"),
    ("bundle -nocerts", PUBLIC, "it is a PKCS#12 file"),
    ("cat rsa.pem", PUBLIC, "it is a private key"),
    ("openssl pkey -in rsa.pem -outform DER", PUBLIC, "it is a private key"),
    ("openssl pkey -in ec.pem -outform DER", PRIVATE, "in DER format"),
    ("pkcs8 rsa.pem -nocrypt", PRIVATE, "in DER format"),
    ("openssl pkey -pubin -in rsa.pub -outform DER", PUBLIC, "in DER format"),
    ("openssl rsa -in rsa.pem -RSAPublicKey_out -outform DER", PUBLIC, "in DER format"),
    ("cat encrypted.pem", PRIVATE, "encrypted with a password"),
    ("openssl ec -in ec.pem -aes128 -passout pass:example_pwd", PRIVATE, "encrypted"),
    ("pkcs8 ec.pem", PRIVATE, "encrypted with a password"),
    ("pkcs8 ec.pem", PUBLIC, "encrypted with a password"),
    ("sed 's/^/  /' rsa.pub", PUBLIC, "its lines are indented"),
    ("sed 's/^/  /' ec.pub ec.pem", PUBLIC, "its lines are indented"),
    ("echo 'key: |'; sed 's/^/\t/' ec.pem", PRIVATE, "its lines are indented"),
    ("escaped ec.pem", PRIVATE, r"it has \n in the place of line ends"),
    ("escaped ec.pub", PUBLIC, r"it has \n in the place of line ends"),
    ("explicit", PRIVATE, "explicit curve parameters"),
    ("explicit", PUBLIC, "it is a private key"),
    ("explicit -outform DER", PUBLIC, "it is a private key"),
    ("explicit -outform DER", PRIVATE, "in DER format"),
    ("explicit > key; pkcs8 key -nocrypt", PRIVATE, "in DER format"),
    ("explicit -pubout -outform DER", PUBLIC, "in DER format"),
    ("explicit -pubout", PUBLIC, "explicit curve parameters"),
    ("pkcs8 rsa.pem -nocrypt | long_length | armor 'PRIVATE KEY'", PRIVATE, "strict DER"),
    ("(pkcs8 ec.pem -nocrypt; echo) | armor 'PRIVATE KEY'", PRIVATE, "strict DER"),
    ("grep -v ^- rsa.pub | openssl base64 -d | long_length | armor 'PUBLIC KEY'", PUBLIC, "DER"),
];

/// Returns what `script` prints, given the test keys and `FUNCTIONS`.
fn make(script: &str) -> Vec<u8> {
    let scratch = Scratch::new();
    for name in ["rsa.pem", "rsa.pub", "ec.pem", "ec.pub", "dsa.pem", "encrypted.pem"] {
        scratch.write(name, keys::file(name));
    }
    let output = scratch.shell(&format!("set -e; {FUNCTIONS}{script}"));
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

fn import(scratch: &Scratch, command: &str, file: &str) -> Finished {
    let mut arguments = vec!["--ephemeral", "--strict", "--login"];
    arguments.extend(command.split(' '));
    arguments.extend(["-l", "x", "-f", file]);
    scratch.run(&arguments, "")
}

/// The conversion command in an error message, with the password that a user would type.
fn suggested_command(errors: &str) -> String {
    let advice = errors.lines().find_map(|line| line.split_once(ADVICE));
    let (_, command) = advice.unwrap_or_else(|| panic!("{errors}"));
    command.replacen(" -in ", " -passin pass:example_pwd -in ", 1)
}

/// The name and contents of each file. A dangling symlink has no contents.
fn files(scratch: &Scratch) -> Vec<(String, Option<Vec<u8>>)> {
    let entries = std::fs::read_dir(scratch.path("")).unwrap().map(Result::unwrap);
    entries
        .map(|entry| (entry.file_name().into_string().unwrap(), std::fs::read(entry.path()).ok()))
        .collect()
}

/// Runs the suggestion for `file`, and checks that its only effect is one new file, which can be
/// imported. Returns that file's name.
fn follow_advice(scratch: &Scratch, (_, command, description): Case, file: &str) -> String {
    let errors = import(scratch, command, file).stderr();
    assert!(errors.contains(description), "{description}: {errors}");

    let before = files(scratch);
    let conversion = Finished(scratch.shell(&format!("umask 022; {}", suggested_command(&errors))));
    assert_eq!(conversion.status(), 0, "{errors}{}", conversion.stderr());

    let mut after = files(scratch);
    assert!(before.iter().all(|file| after.contains(file)), "a file was changed: {errors}");
    after.retain(|file| !before.contains(file));
    let [(output, _)] = &after[..] else { panic!("{} new files: {errors}", after.len()) };

    if scratch.read(output).contains("PRIVATE KEY") {
        assert_eq!(scratch.path(output).metadata().unwrap().mode() & 0o777, 0o600, "{errors}");
    }
    import(scratch, command, output).succeeded();
    output.clone()
}

/// Converts a file three times: as `a file`, with the first output's name taken, and under that
/// name.
fn check_conversion(case: Case) {
    let content = make(case.0);
    let scratch = Scratch::new();
    scratch.write("a file", &content);
    let output = follow_advice(&scratch, case, "a file");

    scratch.write(&output, &content);
    follow_advice(&scratch, case, "a file");
    follow_advice(&scratch, case, &output);
}

/// Checks that an import fails with `explanation`, and without a suggested command.
fn check_explanation(content: &[u8], command: &str, explanation: &str) {
    let scratch = Scratch::new();
    scratch.write("input", content);
    let finished = import(&scratch, command, "input");

    let errors = finished.stderr();
    assert_eq!(finished.status(), 1, "{explanation}");
    assert!(errors.contains(explanation) && !errors.contains(ADVICE), "{explanation}: {errors}");
    assert!(!finished.stdout().contains(explanation));
}

#[test]
#[ignore = "needs openssl"]
fn key_file_can_be_imported_after_converting_it_as_the_error_suggests() {
    for case in CONVERTIBLE {
        check_conversion(*case);
    }
    check_conversion(("bundle -legacy", PUBLIC, "it is a PKCS#12 file"));
    check_conversion(("bundle -legacy", PRIVATE, "it is a PKCS#12 file"));
}

#[test]
#[ignore = "needs ssh-keygen"]
fn suggested_conversions_of_ssh_keys_produce_importable_keys() {
    check_conversion(("ssh_key ecdsa id", PUBLIC, "it is an SSH key"));
    check_conversion(("ssh_key ecdsa id", PRIVATE, "it is an SSH key"));
    check_conversion(("ssh_key rsa id", PRIVATE, "it is an SSH key"));
    check_conversion(("ssh_key rsa id.pub", PUBLIC, "it is an SSH key"));
    check_explanation(&make("ssh_key ecdsa id.pub"), PRIVATE, "a private key is needed");
    check_explanation(&make("ssh_key ed25519 id"), PRIVATE, "only RSA, DSA and ECDSA");
}

#[test]
#[ignore = "needs openssl"]
fn conversion_works_for_any_name_and_changes_no_file() {
    const STARTS: &[&str] = &["-x", "private", "public", "key", "converted", "~", "#", ".e", "é"];
    const PARTS: &[&str] =
        &[".pem", " ", "'", "\"", "$x", "`x`", "\\", "*", ";", ">", ":", "FILE", "INPUT", "OUTPUT"];

    let mut rng = Rng::new(1);
    for _ in 0..repetitions(30) {
        let case = *rng.pick(CONVERTIBLE);
        let mut name = rng.pick(STARTS).to_string();
        for _ in 0..rng.below(4) {
            name += *rng.pick(PARTS);
        }
        let scratch = Scratch::new();
        scratch.write(&name, make(case.0));

        let output = scratch.path(&follow_advice(&scratch, case, &name));
        std::fs::remove_file(&output).unwrap();
        match rng.below(3) {
            0 => symlink("missing", output).unwrap(),
            1 => symlink(&name, output).unwrap(),
            _ => std::fs::create_dir(output).unwrap(),
        }
        follow_advice(&scratch, case, &name);
    }
}

#[test]
fn conversion_spares_a_file_that_appears_after_the_message() {
    for (command, key, output) in
        [(PRIVATE, "ec.pem", "converted-input.pem"), (PUBLIC, "ec.pub", "key.pem")]
    {
        let scratch = Scratch::new();
        scratch.write("input", make(&format!("sed 's/^/ /' {key}")));
        let conversion = suggested_command(&import(&scratch, command, "input").stderr());

        scratch.write(output, "another key");
        assert!(!scratch.shell(&conversion).status.success());
        assert_eq!(scratch.read(output), "another key");
    }
}

#[test]
#[ignore = "needs openssl"]
fn conversion_can_be_retried_after_a_wrong_password() {
    for script in ["cat encrypted.pem", "bundle", "bundle -legacy"] {
        let scratch = Scratch::new();
        scratch.write("input", make(script));
        for command in [PUBLIC, PRIVATE] {
            let conversion = suggested_command(&import(&scratch, command, "input").stderr());
            assert!(!scratch.shell(&conversion.replace("example_pwd", "typo")).status.success());
            assert!(scratch.shell(&conversion).status.success(), "{conversion}");
            assert!(!scratch.shell(&conversion).status.success(), "overwrites: {conversion}");
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn both_imports_explain_a_file_that_no_conversion_would_fix() {
    for (script, explanation) in [
        (":", "it is empty"),
        ("bundle -nokeys", "only certificates"),
        ("sed s/PUBLIC/PRIVATE/ ec.pub", "of an X.509 public key must say PUBLIC KEY"),
        ("pkcs8 ec.pem -nocrypt | armor 'PUBLIC KEY'", "private key must say PRIVATE KEY"),
        ("openssl genrsa 512 | openssl pkey -outform DER", "has 512 bits"),
        ("sed 3d rsa.pem", "the key cannot be read"),
        (r"tr '\n' ' ' < ec.pem", "damaged"),
        (r"certificate | tr -d '\n'", "damaged"),
    ] {
        let content = make(script);
        check_explanation(&content, PUBLIC, explanation);
        check_explanation(&content, PRIVATE, explanation);
    }
}

#[test]
fn no_command_is_suggested_if_it_would_not_work() {
    for (script, explanation) in [
        (r#"printf '{"key": %s}' "$(escaped ec.pem)""#, "inside other text"),
        ("printf KEY=; escaped ec.pem", "inside other text"),
        ("printf 'key = '; cat ec.pem", "inside other text"),
        ("sed 's/^/ /' ec.pub", "its lines are indented"),
        (r"tr '\n' '\r' < encrypted.pem", "encrypted"),
        ("head -n 3 encrypted.pem", "its END line is missing"),
    ] {
        check_explanation(&make(script), PRIVATE, explanation);
    }
}

#[test]
#[ignore = "needs openssl"]
fn sound_key_is_not_reported_as_corrupt() {
    for (script, command, explanation) in [
        ("pkcs8 rsa.pem -nocrypt | armor 'RSA PRIVATE KEY'", PRIVATE, "must say PRIVATE KEY"),
        ("pkcs8 ec.pem | armor 'PRIVATE KEY'", PRIVATE, "must say ENCRYPTED PRIVATE KEY"),
        ("openssl ec -in ec.pem | sed 's/ EC / /'", PRIVATE, "must say EC PRIVATE KEY"),
        ("openssl pkey -traditional -in dsa.pem | sed 's/ DSA / /'", PRIVATE, "must say DSA"),
        ("sed 's/ PUBLIC/ RSA&/' rsa.pub", PUBLIC, "must say PUBLIC KEY"),
        ("openssl genrsa 512", PRIVATE, "has 512 bits, but only sizes from 1024 to 4096"),
        ("openssl genrsa 512 | openssl pkey -pubout", PUBLIC, "has 512 bits"),
        ("openssl dsaparam -genkey 1536", PRIVATE, "p has 1536 bits"),
        ("openssl genpkey -algorithm RSA-PSS", PRIVATE, "an RSA-PSS key"),
        ("openssl genpkey -algorithm RSA-PSS | openssl pkey -pubout", PUBLIC, "an RSA-PSS key"),
        ("sed '2s/^..../AAAA/' ec.pem", PRIVATE, "the key cannot be read"),
    ] {
        check_explanation(&make(script), command, explanation);
    }
}

fn rsa_public_key(modulus: &[u8], exponent: &[u8]) -> Vec<u8> {
    pem::write("RSA PUBLIC KEY", &numbers::write(&[modulus, exponent]).unwrap()).unwrap().into()
}

#[test]
fn oversized_rsa_numbers_are_named() {
    check_explanation(&rsa_public_key(&[0xff; 1024], &[3]), PUBLIC, "has 8192 bits");
    check_explanation(&rsa_public_key(&[0xff; 256], &[0xff; 5]), PUBLIC, "exponent has 40 bits");
}

#[test]
fn mgmt_util_names_the_cause_only_on_standard_error() {
    let lines = "loginHSM CO admin admin_pwd\nregisterQuorumPubKey CO admin token token key\n";
    let der = pem::read_public_key(&keys::file("rsa.pub")).unwrap().der;
    for (content, output, cause) in [
        (rsa_public_key(&[0xff; 64], &[3]), "key: the key cannot be read\n", "has 512 bits"),
        (der, "key: it is a public key; this gets its key out: ", "in DER format, not PEM"),
        (Vec::new(), "key: it has no public key in PEM form", "key: it is empty"),
    ] {
        let scratch = Scratch::new();
        scratch.write("key", content);
        scratch.write("token", "x");

        let finished = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util"], lines);
        assert!(finished.stdout().contains(output), "{}", finished.stdout());
        assert!(finished.stderr().contains(cause), "{}", finished.stderr());
    }
}

const CLI_IMPORT: &str =
    "cloudhsm-cli key import pem --path input --label x --key-type-class rsa-public";
const REGISTER: &str =
    "loginHSM CO admin admin_pwd\nregisterQuorumPubKey CO admin token token input\n";

/// The arguments and input of each session that prints on standard output why `input` isn't a
/// public key.
const SESSIONS: [(&str, &str); 4] = [
    ("cloudhsm_mgmt_util", REGISTER),
    (CLI_IMPORT, ""),
    ("--login --output json", "importPubKey -l x -f input\n"),
    ("--cluster cluster.toml cloudhsm-cli user list", ""),
];

/// Creates the files that `SESSIONS` read, with what `script` prints as `input`.
fn session_files(script: &str) -> Scratch {
    let scratch = Scratch::new();
    scratch.write("input", make(script));
    scratch.write("token", "x");
    scratch.write("cluster.toml", user_entry("admin", "CO") + "quorum_public_key = 'input'\n");
    scratch
}

fn run_session(scratch: &Scratch, (arguments, lines): (&str, &str)) -> Finished {
    pipe(scratch, lines, &format!("'{}' --ephemeral {arguments}", env!("CARGO_BIN_EXE_kmu")))
}

/// Pipes `lines` to a shell command, which gets `cloudhsm-cli`'s credentials.
fn pipe(scratch: &Scratch, lines: &str, command: &str) -> Finished {
    let login = "CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd";
    Finished(scratch.shell(&format!("printf '{lines}' | {login} {command}")))
}

#[test]
#[ignore = "needs openssl"]
fn taken_name_changes_only_the_command_on_standard_error() {
    for (script, stem) in [
        ("cat encrypted.pem", "public"),
        ("escaped rsa.pub", "key"),
        ("sed 's/^/ /' rsa.pub rsa.pem", "converted-input"),
    ] {
        for session in SESSIONS {
            let scratch = session_files(script);
            let output = run_session(&scratch, session).stdout();
            assert!(
                output.contains("set -C; ") && output.contains(&format!("> {stem}.pem)")),
                "{output}"
            );

            scratch.write(&format!("{stem}.pem"), "unrelated");
            let finished = run_session(&scratch, session);
            assert_eq!(finished.stdout(), output);
            Finished(scratch.shell(&suggested_command(&finished.stderr()))).succeeded();
            import(&scratch, PUBLIC, &format!("{stem}-2.pem")).succeeded();
        }
    }
}

#[test]
fn replay_names_the_cause_without_the_conversion() {
    let scratch = session_files("cat rsa.pub");
    run_session(&scratch, ("--login record test.txt", "importPubKey -l x -f input\n")).succeeded();
    scratch.write("input", keys::file("rsa.pem"));

    let report = scratch.run(&["replay", "test.txt"], "").stdout();
    assert!(report.contains("input: it is a private key\n"), "{report}");
}

#[test]
fn cloudhsm_cli_repeats_the_conversion_without_json_escapes() {
    let scratch = session_files("escaped rsa.pub");
    let errors = run_session(&scratch, (CLI_IMPORT, "")).stderr();
    Finished(scratch.shell(&suggested_command(&errors))).succeeded();
    import(&scratch, PUBLIC, "key.pem").succeeded();
}

#[test]
fn conversion_is_not_repeated_under_a_real_tools_name() {
    let scratch = session_files("cat rsa.pem");
    scratch.write("public.pem", "unrelated");
    scratch.link("cloudhsm-cli");
    scratch.link("cloudhsm_mgmt_util");

    for (command, lines) in [(CLI_IMPORT, ""), ("cloudhsm_mgmt_util", REGISTER)] {
        let finished = pipe(&scratch, lines, &format!("./{command}"));
        assert!(finished.stdout().contains("> public.pem)"), "{}", finished.stdout());
        assert!(!finished.stderr().contains("openssl"), "{}", finished.stderr());
    }
}

#[test]
#[ignore = "needs openssl"]
fn only_standard_error_says_that_a_conversion_needs_openssl_3() {
    for script in [
        "bundle -legacy",
        "explicit",
        "explicit -pubout",
        "explicit > key; pkcs8 key -nocrypt",
        "pkcs8 ec.pem",
        "openssl rsa -in rsa.pem -RSAPublicKey_out -outform DER",
        "openssl ec -in ec.pem -no_public -outform DER",
    ] {
        let scratch = session_files(script);
        for session in SESSIONS {
            let finished = run_session(&scratch, session);
            assert!(finished.stderr().contains("using OpenSSL 3, convert it with: ("), "{script}");
            assert!(!finished.stdout().contains("OpenSSL 3"), "{script}");
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn obsolete_encryption_is_named_without_a_command() {
    for (script, scheme) in [
        ("pkcs8 ec.pem -outform PEM -v1 ", "PBE-MD5-DES"),
        ("pkcs8 ec.pem -v1 ", "PBE-MD5-DES"),
        ("pkcs8 ec.pem -v1 ", "PBE-SHA1-DES"),
        ("pkcs8 ec.pem -v1 ", "PBE-SHA1-RC4-128"),
        ("pkcs8 ec.pem -v1 ", "PBE-SHA1-RC2-40"),
        ("pkcs8 ec.pem -v2 ", "DES-CBC"),
        ("bundle -keypbe ", "PBE-MD5-DES"),
        ("openssl ec -in ec.pem -passout pass:example_pwd -", "DES-CBC"),
    ] {
        let content = make(&format!("{script}{scheme} -provider legacy -provider default"));
        check_explanation(&content, PUBLIC, scheme);
        check_explanation(&content, PRIVATE, scheme);
    }
}

#[test]
#[ignore = "needs ssh-keygen"]
fn ssh_key_that_ssh_keygen_rejects_is_explained_without_a_command() {
    let key = String::from_utf8(make("ssh_key ecdsa id")).unwrap();
    for (content, cause) in [
        (key.replace('\n', "\r\n"), "CRLF"),
        (format!("\u{feff}{key}"), "byte-order mark"),
        (format!("\n{key}"), "first line"),
        (key.trim_end().to_owned(), "no newline"),
    ] {
        check_explanation(content.as_bytes(), PUBLIC, cause);
        check_explanation(content.as_bytes(), PRIVATE, cause);
    }

    let public_key = make(r"printf '\357\273\277'; ssh_key ecdsa id.pub");
    check_explanation(&public_key, PUBLIC, "byte-order mark");
    check_conversion((r"ssh_key ecdsa id.pub | tr -d '\n'", PUBLIC, "it is an SSH key"));
}

#[test]
fn fake_ec_pem_file_is_recognized() {
    let scratch = Scratch::new();
    scratch.session("genECCKeyPair -i 2 -l x\ngetCaviumPrivKey -k 7 -out fake\n");
    let explanation = "it is a fake PEM file, which holds the key handle 7";
    check_explanation(scratch.read("fake").as_bytes(), PRIVATE, explanation);
}

#[test]
fn explaining_a_damaged_key_never_panics() {
    let mut rng = Rng::new(2);
    let originals = ["rsa1024", "ec"].map(|name| keys::der(name).0);
    for _ in 0..repetitions(500) {
        let mut der = rng.pick(&originals).clone();
        der[rng.below(40) as usize] = rng.next() as u8;
        der.push(0);

        let text = pem::write("PRIVATE KEY", &der).unwrap();
        for content in [text.as_bytes(), &der[..rng.below(100) as usize]] {
            assert!(kmu_cluster_setup::key_file::read_private_key("x".as_ref(), content).is_err());
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn unwrapping_explains_data_that_is_not_exactly_pkcs8() {
    let key = "30".repeat(16);
    let wrap = format!("openssl enc -id-aes128-wrap-pad -K {key} -iv A65959A6 -in plain");
    let lines = "imSymKey -f key -t 31 -l key -w 4\n\
                 unWrapKey -f wrapped -w 6 -m 6 -noheader -l x -kc 3 -kt 3\n";
    for (script, explanation) in [
        (
            "openssl ec -in ec.pem -outform DER",
            "SEC 1 private key, but it must be unencrypted PKCS#8",
        ),
        ("openssl rsa -in rsa.pem -traditional -outform DER", "is a PKCS#1 private key"),
        ("cat ec.pem", "is a PEM file"),
        ("pkcs8 ec.pem", "is an encrypted private key"),
        ("openssl pkey -in ec.pem -pubout -outform DER", "is a public key"),
        ("echo no key at all", "isn't a private key in PKCS#8 DER format"),
        (r"pkcs8 ec.pem -nocrypt; printf '\0\0'", "ends in zero padding"),
        (r"pkcs8 ec.pem -nocrypt; printf '\2\2'", "ends in padding"),
        ("openssl genrsa -out short 512; pkcs8 short -nocrypt", "has 512 bits"),
    ] {
        let scratch = Scratch::new();
        scratch.write("key", [0x30; 16]);
        scratch.write("wrapped", make(&format!("({script}) > plain; {wrap}")));

        let finished = scratch.run(&["--ephemeral", "--login"], lines);
        assert!(finished.stdout().contains("Template3 returned: 0x33"), "{}", finished.stdout());
        assert!(finished.stderr().contains(explanation), "{script}: {}", finished.stderr());
    }
}

#[test]
fn cloudhsm_cli_explains_an_unwrapped_pem_file() {
    let scratch = Scratch::new();
    let mut padded = keys::file("ec.pem");
    padded.resize(padded.len().next_multiple_of(8), 0);
    scratch.write("pem", padded);
    scratch.as_user(
        &[],
        "genSymKey -t 31 -s 32 -l key\nimSymKey -f pem -t 16 -l pem -w 4\n\
         wrapKey -k 7 -w 6 -m 5 -noheader -out wrapped\n",
    );

    let arguments = "cloudhsm-cli key unwrap aes-no-pad --filter attr.label=key \
                     --data-path wrapped --key-type-class ec-private --label x";
    let mut command = scratch.command(&arguments.split(' ').collect::<Vec<_>>());
    command.env("CLOUDHSM_ROLE", "crypto-user").env("CLOUDHSM_PIN", "example_user:example_pwd");
    let response = Finished(command.output().unwrap()).stdout();
    assert!(response.contains("is a PEM file, but it must be PKCS#8 DER"), "{response}");
}

#[test]
fn pem_key_is_read_in_every_text_encoding() {
    for_each_encoding(|save| {
        let scratch = Scratch::new();
        for name in ["rsa.pub", "rsa.pem"] {
            scratch.write(name, save(&String::from_utf8(keys::file(name)).unwrap()));
        }
        let lines = format!("{LOGIN}\n{PUBLIC} -l x -f rsa.pub\n{PRIVATE} -l x -f rsa.pem\n");
        let finished = scratch.run(&["--ephemeral", "--strict"], lines);
        assert_eq!((finished.status(), finished.stderr()), (0, String::new()));
    });
}

#[test]
fn error_explains_why_a_file_has_no_usable_key() {
    let scratch = Scratch::new();
    scratch.write("public.pem", keys::file("rsa.pub"));
    scratch.write("cut.pem", &keys::file("rsa.pub")[..300]);
    scratch.write("text", "no key");
    for (import, file, reason) in [
        (PRIVATE, "public.pem", "it is a public key, and a private key is needed"),
        (PUBLIC, "cut.pem", "the first or last line of its public key is damaged"),
        (PUBLIC, "text", "it has no public key in PEM form (-----BEGIN PUBLIC KEY-----)"),
    ] {
        let lines = format!("{LOGIN}\n{import} -l x -f {file}\n");
        let finished = scratch.run(&["--ephemeral"], lines);
        assert_eq!(finished.stderr(), format!("kmu: line 2: {file}: {reason}\n"));
    }
}
