//! The options of each command, as AWS's guide lists them for `cloudhsm-cli` on Linux.

use std::collections::BTreeSet;

use super::Cluster;

/// The expected options of each command, omitting `--cluster-id` and `--help`. `+NAME` stands for a
/// list of options in `SHARED`.
///
/// The table follows AWS's CloudHSM user guide, but adds `--approval` to most `crypto verify`
/// commands.
const DOCUMENTED: [(&str, &str); 64] = [
    ("cluster activate", "password"),
    ("cluster hsm-info", ""),
    ("cluster mtls register-trust-anchor", "path approval"),
    ("cluster mtls deregister-trust-anchor", "certificate-reference approval"),
    ("cluster mtls list-trust-anchors", ""),
    ("cluster mtls get-enforcement", ""),
    ("cluster mtls set-enforcement", "level approval"),
    ("crypto sign ecdsa", "hash-function data-type +sign"),
    ("crypto sign rsa-pkcs", "hash-function data-type +sign"),
    ("crypto sign rsa-pkcs-pss", "hash-function data-type mgf salt-length +sign"),
    ("crypto sign ed25519", "+sign"),
    ("crypto sign ed25519ph", "hash-function data-type +sign"),
    ("crypto sign ml-dsa", "hash-function data-type +sign"),
    ("crypto verify ecdsa", "hash-function data-type approval +verify"),
    ("crypto verify rsa-pkcs", "hash-function data-type approval +verify"),
    ("crypto verify rsa-pkcs-pss", "hash-function data-type mgf salt-length approval +verify"),
    ("crypto verify ed25519", "+verify"),
    ("crypto verify ed25519ph", "hash-function data-type approval +verify"),
    ("crypto verify ml-dsa", "hash-function data-type +verify"),
    ("key delete", "filter"),
    ("key generate-file", "encoding path filter"),
    ("key list", "filter max-items starting-token verbose"),
    ("key replicate", "filter +replicate"),
    ("key set-attribute", "filter name value approval"),
    ("key share", "filter username role approval"),
    ("key unshare", "filter username role approval"),
    ("key generate-asymmetric-pair ec", "curve +pair"),
    ("key generate-asymmetric-pair ml-dsa", "mldsa-algorithm +pair"),
    ("key generate-asymmetric-pair rsa", "modulus-size-bits public-exponent +pair"),
    ("key generate-symmetric aes", "label key-length-bytes +key"),
    ("key generate-symmetric generic-secret", "label key-length-bytes +key"),
    ("key import pem", "path label key-type-class attributes"),
    ("key wrap aes-gcm", "tag-length-bits aad +wrap"),
    ("key wrap aes-no-pad", "+wrap"),
    ("key wrap aes-pkcs5-pad", "+wrap"),
    ("key wrap aes-zero-pad", "+wrap"),
    ("key wrap cloudhsm-aes-gcm", "tag-length-bits aad +wrap"),
    ("key wrap rsa-aes", "hash-function mgf +wrap"),
    ("key wrap rsa-oaep", "hash-function mgf +wrap"),
    ("key wrap rsa-pkcs", "+wrap"),
    ("key unwrap aes-gcm", "tag-length-bits aad iv +unwrap +key"),
    ("key unwrap aes-no-pad", "+unwrap +key"),
    ("key unwrap aes-pkcs5-pad", "+unwrap +key"),
    ("key unwrap aes-zero-pad", "+unwrap +key"),
    ("key unwrap cloudhsm-aes-gcm", "tag-length-bits aad +unwrap +key"),
    ("key unwrap rsa-aes", "hash-function mgf +unwrap +key"),
    ("key unwrap rsa-oaep", "hash-function mgf +unwrap +key"),
    ("key unwrap rsa-pkcs", "+unwrap +key"),
    ("login", "username role password"),
    ("login mfa-token-sign", "token"),
    ("logout", ""),
    ("quorum token-sign delete", "scope"),
    ("quorum token-sign generate", "service token filter"),
    ("quorum token-sign list", ""),
    ("quorum token-sign list-quorum-values", ""),
    ("quorum token-sign set-quorum-value", "service value approval"),
    (
        "user change-mfa token-sign",
        "username role change-password token deregister approval change-quorum",
    ),
    ("user change-password", "username role password approval deregister-mfa deregister-quorum"),
    ("user change-quorum token-sign register", "public-key signed-token"),
    ("user create", "username role password approval"),
    ("user delete", "username role approval"),
    ("user list", ""),
    ("user replicate", "username role +replicate"),
    ("interactive", ""),
];

const SHARED: [(&str, &str); 7] = [
    ("+sign", "key-filter data data-path approval"),
    ("+verify", "key-filter data data-path signature signature-path"),
    (
        "+pair",
        "public-label private-label session public-attributes private-attributes \
        share-crypto-users manage-private-key-quorum-value use-private-key-quorum-value",
    ),
    ("+key", "session attributes share-crypto-users manage-key-quorum-value use-key-quorum-value"),
    ("+wrap", "payload-filter wrapping-filter path wrapping-approval payload-approval"),
    ("+unwrap", "filter key-type-class label data data-path approval"),
    ("+replicate", "source-cluster-id destination-cluster-id"),
];

#[test]
fn help_lists_exactly_the_documented_options() {
    let cluster = Cluster::new();
    for (command, documented) in DOCUMENTED {
        let help = cluster.run(None, &format!("help {command}")).stdout();
        let found: BTreeSet<_> = help.lines().filter_map(option).collect();
        let expected: BTreeSet<_> = documented
            .split_whitespace()
            .flat_map(|name| {
                let shared = SHARED.iter().find(|(list, _)| *list == name);
                shared.map_or(name, |(_, names)| names).split_whitespace()
            })
            .chain(["cluster-id", "help"])
            .collect();
        assert_eq!(found, expected, "{command}");
    }
}

/// Extracts the long option name, without `--`, from a line of help output.
fn option(line: &str) -> Option<&str> {
    let line = line.trim_start();
    let line =
        line.split_once(", ").filter(|(short, _)| short.len() == 2).map_or(line, |(_, it)| it);
    line.strip_prefix("--")?.split([' ', '=']).next()
}
