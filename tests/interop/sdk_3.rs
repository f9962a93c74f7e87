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
