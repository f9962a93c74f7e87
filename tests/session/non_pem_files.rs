//! Tests for importing files that are often mistaken for PEM keys. kmu's error message must
//! identify the format and suggest a conversion command that works.

use crate::support::{LOGIN, Scratch, keys};
use crate::text_encodings::for_each_encoding;

const PUBLIC: &str = "importPubKey";
const PRIVATE: &str = "importPrivateKey -w 4";

/// Checks that the conversion command suggested by an import error produces an importable file.
/// `make` is a shell script that writes the unsupported input to the path `a file`.
fn follow_advice(make: &str, import: &str, description: &str) {
    let scratch = Scratch::new();
    for name in ["rsa.pem", "rsa.pub", "encrypted.pem"] {
        scratch.write(name, keys::file(name));
    }
    let shell = |script: &str| {
        let output = scratch.shell(&format!("umask 077; set -e; {script}"));
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    };
    let import = |file: &str| {
        let lines = format!("{LOGIN}\n{import} -l x -f '{file}'\n");
        scratch.run(&["--ephemeral", "--strict"], lines)
    };
    shell(make);
    let said = import("a file").stderr();
    let advice = said.lines().find_map(|line| line.split_once("; this gets its key out: "));
    let (reason, command) = advice.unwrap_or_else(|| panic!("{make}: {said}"));
    assert_eq!(reason, format!("kmu: line 2: a file: {description}"));
    // Pass the password as an option, since nobody is there to type it.
    shell(&command.replacen(" -in ", " -passin pass:example_pwd -in ", 1));
    let made = ["public.pem", "private.pem", "key.pem"];
    let made = made.into_iter().find(|file| scratch.path(file).exists()).unwrap();
    let finished = import(made);
    assert_eq!(finished.status(), 0, "{command}: {}", finished.stderr());
}

#[test]
fn key_file_can_be_imported_after_converting_it_as_the_error_suggests() {
    const CERTIFY: &str = "openssl req -x509 -key rsa.pem -subj /CN=x -out";
    let certificate = format!("{CERTIFY} 'a file'");
    let bundle = format!(
        "{CERTIFY} certificate; openssl pkcs12 -export -inkey rsa.pem -in certificate \
         -passout pass:example_pwd -out 'a file'"
    );
    let escaped = r#"awk 'BEGIN { printf "\"" } { printf "%s\\n", $0 } END { print "\"" }' rsa.pem > 'a file'"#;
    for (make, import, description) in [
        (certificate.as_str(), PUBLIC, "it is a certificate"),
        (&format!("{certificate} -outform DER"), PUBLIC, "it is a certificate"),
        (&certificate.replace("-x509", "-new"), PUBLIC, "it is a certificate request"),
        (&bundle, PUBLIC, "it is a PKCS#12 file"),
        (&bundle, PRIVATE, "it is a PKCS#12 file"),
        ("cp rsa.pem 'a file'", PUBLIC, "it is a private key"),
        ("openssl pkey -in rsa.pem -outform DER -out 'a file'", PUBLIC, "it is a private key"),
        ("openssl pkey -in rsa.pem -outform DER -out 'a file'", PRIVATE, "it is a private key"),
        (
            "openssl pkey -pubin -in rsa.pub -outform DER -out 'a file'",
            PUBLIC,
            "it is a public key",
        ),
        ("cp encrypted.pem 'a file'", PRIVATE, "the key is encrypted with a password"),
        ("sed 's/^/  /' rsa.pub > 'a file'", PUBLIC, "its lines are indented"),
        ("sed 's/^/\t/' rsa.pem > 'a file'", PRIVATE, "its lines are indented"),
        (escaped, PRIVATE, r"it has \n in the place of line ends"),
    ] {
        follow_advice(make, import, description);
    }
}

#[test]
#[ignore = "needs ssh-keygen"]
fn suggested_conversions_of_ssh_keys_produce_importable_keys() {
    let make = "ssh-keygen -q -t rsa -b 2048 -N '' -f 'a file'";
    follow_advice(make, PUBLIC, "it is an SSH key");
    follow_advice(make, PRIVATE, "it is an SSH key");
    follow_advice(&format!("{make}; mv 'a file.pub' 'a file'"), PUBLIC, "it is an SSH key");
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
