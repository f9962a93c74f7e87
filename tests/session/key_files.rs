//! Tests that OpenSSL can read the fake PEM files that `getCaviumPrivKey` writes.

use crate::support::{Scratch, openssl};

#[test]
#[ignore = "needs openssl"]
fn openssl_reads_the_public_key_from_fake_pem_files() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    scratch.session(
        "genRSAKeyPair -m 2048 -e 65537 -l rsa\n\
         genECCKeyPair -i 2 -l p256\n\
         getCaviumPrivKey -k 7 -out rsa.pem\n\
         getCaviumPrivKey -k 9 -out ec.pem\n\
         exportPubKey -k 6 -out rsa.pub\n\
         exportPubKey -k 8 -out ec.pub",
    );
    let fake = openssl(&directory, &["rsa", "-in", "rsa.pem", "-noout", "-modulus"]);
    let public = ["rsa", "-pubin", "-in", "rsa.pub", "-noout", "-modulus"];
    assert_eq!(fake.lines().next(), openssl(&directory, &public).lines().next());
    openssl(&directory, &["ec", "-in", "ec.pem", "-pubout", "-out", "ec.fakepub"]);
    assert_eq!(scratch.read("ec.fakepub"), scratch.read("ec.pub"));
}
