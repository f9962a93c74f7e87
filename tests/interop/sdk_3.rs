//! Tests that the installed libraries of Client SDK 3 follow that SDK's rules, not those of SDK 5.

use super::web_servers::Machine;

/// Shell definitions for the installation in `root`.
const PRELUDE: &str = r#"
home=$PWD/root/opt/cloudhsm
export n3fips_password=$CLOUDHSM_PIN
tool() { $home/bin/key_mgmt_util singlecmd loginHSM -u CU -s example_user -p example_pwd "$@"; }
sign() { openssl dgst -engine "$1" -sha256 -sign web.key -out signature web.pub; }
"#;

/// Installs the client, and writes an RSA key's reference PEM and public key.
fn installed() -> Machine {
    let machine = Machine::new();
    machine.shell(&format!(
        "{PRELUDE} touch faults; kmu install --root root
         tool genRSAKeyPair -m 2048 -e 65537 -l web
         tool getCaviumPrivKey -k 7 -out web.key; tool exportPubKey -k 6 -out web.pub"
    ));
    machine
}

#[test]
#[ignore = "needs openssl"]
fn sdk_3_engine_signs_with_one_hsm_and_recommends_only_sdk_3_tools() {
    let machine = installed();
    let script = |lines: &str| format!("{PRELUDE}{lines}");
    let sign = "sign $home/lib/libcloudhsm_openssl.so";
    machine.fails(&script(sign), "set any address with configure -a 10.0.0.1");
    machine.0.write("faults", "node 1 down\nnode 2 down\n");
    machine.shell(&script(&format!(
        "$home/bin/configure -a 10.0.0.1
         ln -s $home/lib/libcloudhsm_openssl.so libcloudhsm.so
         sign $PWD/libcloudhsm.so
         {sign}
         openssl dgst -sha256 -verify web.pub -signature signature web.pub"
    )));
    machine.fails(&script("sign $home/lib/libcloudhsm_openssl_engine.so"), "at least 2 HSMs");
    let without_login = format!("unset CLOUDHSM_PIN n3fips_password; {sign}");
    machine.fails(&script(&without_login), "n3fips_password is not set");
    let other_cluster = format!(
        "export KMU_STATE=$PWD/other; tool genRSAKeyPair -m 2048 -e 65537 -l other; {sign}"
    );
    machine.fails(&script(&other_cluster), "regenerate it with getCaviumPrivKey");
}

const JAVA: &str = r#"
import com.cavium.key.parameter.CaviumAESKeyGenParameterSpec;
import com.cavium.provider.CaviumProvider;
import javax.crypto.KeyGenerator;

class Generate {
    public static void main(String[] arguments) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", new CaviumProvider());
        keys.init(new CaviumAESKeyGenParameterSpec(256, "java", true, true));
        keys.generateKey();
    }
}
"#;

#[test]
#[ignore = "needs openssl, opensc and java"]
fn only_sdk_3_libraries_enforce_create_object_minimum_nodes() {
    let machine = installed();
    machine.0.write("Generate.java", JAVA);
    machine.0.write(
        "root/opt/cloudhsm/etc/cloudhsm_client.cfg",
        r#"{"client": {"create_object_minimum_nodes": 3}, "server": {}}"#,
    );
    let script = |lines: &str| format!("{PRELUDE}{lines}");
    let pkcs11 = |library: &str| {
        format!(
            "KMU_PKCS11_LOG=/dev/stderr pkcs11-tool --module $home/lib/{library} --login \
             --pin $CLOUDHSM_PIN --keygen --key-type aes:32 --private --sensitive"
        )
    };
    let commands = [
        &pkcs11("libcloudhsm_pkcs11_standard.so"),
        "HSM_PARTITION=PARTITION_1 HSM_USER=example_user HSM_PASSWORD=example_pwd \
         java -cp $home/java/cloudhsm-3.4.4.jar Generate.java",
    ];
    machine.shell(&script("$home/bin/configure -a 10.0.0.1"));
    for command in commands {
        machine.0.write("faults", "");
        machine.shell(&script(command));
        let keys = machine.shell("kmu cluster keys");
        machine.0.write("faults", "node 2 down\n");
        machine.fails(&script(command), "create_object_minimum_nodes is 3");
        assert_eq!(machine.shell("kmu cluster keys"), keys);
    }
    machine.shell(&script(&pkcs11("libcloudhsm_pkcs11.so")));
}
