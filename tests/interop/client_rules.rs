//! Tests that `cloudhsm-cli`, PKCS#11, OpenSSL and Java enforce the restrictions of AWS's Client
//! SDK 5, such as minimum key sizes.

use std::path::Path;

use super::web_servers::Machine;

/// A Client SDK 5 restriction, with commands that violate it, such as `openssl` and Java calls.
///
/// Each command must fail and print `reason` when the cluster file is `cluster`. If
/// `unrestricted_cluster` is set, each must succeed with that cluster file instead.
struct Rule {
    cluster: &'static str,
    reason: &'static str,
    commands: &'static [&'static str],
    unrestricted_cluster: Option<&'static str>,
}

const RULES: [Rule; 6] = [
    // A key can only be used if it exists on at least two HSMs.
    Rule {
        cluster: "[[node]]\nid = 0\n",
        reason: "at least 2 HSMs",
        commands: &[
            "kmu cloudhsm-cli crypto sign ecdsa --key-filter attr.label=p256 --hash-function sha256 --data aGk=",
            "p11 --sign --id 01 --mechanism ECDSA-SHA256 --input-file data --output-file signature",
            "openssl dgst -engine cloudhsm -sha256 -sign p256.key data",
            "openssl dgst -provider cloudhsm -provider default -sha256 -sign p256.key data",
            "jce sign p256 SHA256withECDSA",
        ],
        unrestricted_cluster: Some("key_availability_check = false\n[[node]]\nid = 0\n"),
    },
    // In FIPS mode, ECDSA needs a hash as strong as the key.
    Rule {
        cluster: "",
        reason: "the hash must be as strong as the ECDSA key",
        commands: &[
            "kmu cloudhsm-cli crypto sign ecdsa --key-filter attr.label=p384 --hash-function sha256 --data aGk=",
            "p11 --sign --id 02 --mechanism ECDSA-SHA256 --input-file data --output-file signature",
            "openssl dgst -engine cloudhsm -sha256 -sign p384.key data",
            "openssl dgst -provider cloudhsm -provider default -sha256 -sign p384.key data",
            "jce sign p384 SHA256withECDSA",
        ],
        unrestricted_cluster: Some("fips_mode = false\n"),
    },
    // New RSA keys need at least 2048 bits, even outside FIPS mode.
    Rule {
        cluster: "fips_mode = false\n",
        reason: "2048 to 4096 bits",
        commands: &[
            "kmu cloudhsm-cli key generate-asymmetric-pair rsa --modulus-size-bits 1024 --public-exponent 65537 \
             --public-label a --private-label b",
            "p11 --keypairgen --private --key-type rsa:1024",
            "openssl genrsa -engine cloudhsm 1024",
            "jce pair 1024",
        ],
        unrestricted_cluster: None,
    },
    // Imported RSA public keys need at least 2048 bits, even outside FIPS mode.
    Rule {
        cluster: "fips_mode = false\n",
        reason: "2048 to 4096 bits",
        commands: &[
            "kmu cloudhsm-cli key import pem --path short.pem --key-type-class rsa-public --label a",
            "p11 --write-object short.der --type pubkey --private",
            "jce import short.der",
        ],
        unrestricted_cluster: None,
    },
    // In FIPS mode, generated secret keys need at least 112 bits. `measured/answers.toml` tests
    // this rule for PKCS#11.
    Rule {
        cluster: "",
        reason: "14 bytes or more",
        commands: &[
            "kmu cloudhsm-cli key generate-symmetric generic-secret --key-length-bytes 1 --label a",
            "jce secret 8",
        ],
        unrestricted_cluster: Some("fips_mode = false\n"),
    },
    // FIPS mode doesn't allow Ed25519.
    Rule {
        cluster: "",
        reason: "no Ed25519 keys",
        commands: &[
            "kmu cloudhsm-cli key generate-asymmetric-pair ec --curve ed25519 --public-label a --private-label b",
            "jce pair Ed25519",
        ],
        unrestricted_cluster: Some("fips_mode = false\n"),
    },
];

const JAVA: &str = r#"
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.nio.file.*;
import java.security.*;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.KeyGenerator;

class Try {
    public static void main(String[] words) throws Exception {
        Provider hsm = new CloudHsmProvider();
        switch (words[0]) {
            case "sign":
                KeyStore keys = KeyStore.getInstance("CloudHSM", hsm);
                keys.load(null, null);
                Signature signature = Signature.getInstance(words[2], hsm);
                signature.initSign((PrivateKey) keys.getKey(words[1], null));
                signature.sign();
                break;
            case "pair":
                boolean isRsa = !words[1].equals("Ed25519");
                KeyPairGenerator pairs = KeyPairGenerator.getInstance(isRsa ? "RSA" : words[1], hsm);
                if (isRsa) {
                    pairs.initialize(Integer.parseInt(words[1]));
                }
                pairs.generateKeyPair();
                break;
            case "import":
                byte[] encoded = Files.readAllBytes(Paths.get(words[1]));
                KeyFactory.getInstance("RSA", hsm).generatePublic(new X509EncodedKeySpec(encoded));
                break;
            default:
                KeyGenerator secrets = KeyGenerator.getInstance("HmacSHA256", hsm);
                secrets.init(Integer.parseInt(words[1]));
                secrets.generateKey();
        }
    }
}
"#;

#[test]
#[ignore = "needs openssl, opensc and java"]
fn every_front_end_enforces_the_sdk_5_rules() {
    let machine = Machine::new();
    machine.0.write("Try.java", JAVA);
    let jar = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/installation/cloudhsm-jce.jar");
    let before = format!(
        "export KMU_CLUSTER=$PWD/cluster.toml HSM_USER=example_user HSM_PASSWORD=example_pwd
         export KMU_LIBRARY=$PWD/cloudhsm.so
         p11() {{ KMU_PKCS11_LOG=/dev/stderr pkcs11-tool --module ./cloudhsm.so --login --pin $CLOUDHSM_PIN \"$@\"; }}
         jce() {{ java -cp {} Try.java \"$@\"; }}",
        jar.display()
    );
    machine.0.write("cluster.toml", "");
    machine.shell(
        "touch faults; echo data > data
         for key in 'prime256v1 p256 0x01' 'secp384r1 p384 0x02'; do
             set -- $key
             kmu cloudhsm-cli key generate-asymmetric-pair ec --curve $1 --public-label $2-public \
                 --private-label $2 --private-attributes sign=true id=$3
             kmu cloudhsm-cli key generate-file --encoding reference-pem --path $2.key --filter attr.label=$2
         done
         openssl genrsa 1024 | openssl rsa -pubout -out short.pem
         openssl rsa -pubin -in short.pem -outform DER -out short.der",
    );
    for Rule { cluster, reason, commands, unrestricted_cluster } in RULES {
        for command in commands {
            machine.0.write("cluster.toml", cluster);
            machine.fails(&format!("{before}\n{command}"), reason);
            if let Some(unrestricted_cluster) = unrestricted_cluster {
                machine.0.write("cluster.toml", unrestricted_cluster);
                machine.shell(&format!("{before}\n{command}"));
            }
        }
    }
}
