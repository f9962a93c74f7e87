//! Tests that the PKCS#11 and OpenSSL steps in Microsoft's guides work after
//! `kmu install --vendor azure`.

use super::web_servers::Machine;

const LIBRARY: &str = "root/opt/azurecloudhsm/lib64/libazcloudhsm_pkcs11.so";

fn installed() -> Machine {
    let machine = Machine::new();
    machine.shell("touch faults; kmu install --vendor azure --root root");
    machine
}

#[test]
fn installed_library_emulates_azure_unless_a_setting_overrides_it() {
    let machine = installed();
    machine.0.write("program.c", include_str!("azure.c"));
    machine.shell("cc -Wall -Wextra -Werror -I root/opt/azurecloudhsm -o program program.c -ldl");
    // Create a key under the AWS profile. The library must still find it when it emulates Azure,
    // which uses different node IDs.
    machine.shell(
        "kmu singlecmd loginHSM -u CU -s example_user -p example_pwd genECCKeyPair -i 2 -l earlier",
    );
    let run = |before: &str, file: &str| machine.shell(&format!("{before} ./program {file}"));
    let in_fips_mode = "cloudhsm, wrong PIN 0xa3, login 0, 2 keys";
    let azure = format!("{in_fips_mode}, Triple DES on node 1\n");
    assert_eq!(run("echo 'node 3 down' > faults;", LIBRARY), azure);
    assert_eq!(run(&format!(": > faults; ln -s {LIBRARY} link.so;"), "./link.so"), azure);
    assert_eq!(run(&format!("cp {LIBRARY} .;"), "./libazcloudhsm_pkcs11.so"), azure);

    assert_eq!(run("KMU_PROFILE=aws-3", LIBRARY), format!("{in_fips_mode}\n"));
    assert_eq!(run("KMU_PKCS11=aws-5", LIBRARY), "no slot 1\n");
    machine.0.write("cluster.toml", "pkcs11 = 'standard'");
    assert_eq!(run("KMU_CLUSTER=cluster.toml", LIBRARY), "no slot 1\n");
    assert_eq!(run("", "./cloudhsm.so"), "no slot 1\n");
}

/// Also checks that the engine computes the same hashes as OpenSSL.
#[test]
#[ignore = "needs openssl"]
fn openssl_can_sign_and_decrypt_with_the_azure_engine() {
    let machine = installed();
    let with_engine = |script: &str| {
        let setup = "export OPENSSL_ENGINES=$PWD/root/opt/azurecloudhsm/lib64
                     export azcloudhsm_password=$CLOUDHSM_PIN; unset CLOUDHSM_PIN";
        format!("{setup}\n{}", script.replace("ENGINE", "-engine azcloudhsm_openssl"))
    };
    machine.shell(&with_engine(
        "echo message > text
         openssl genpkey -algorithm RSA -out rsa.key ENGINE
         util='kmu azcloudhsm_util singlecmd loginHSM -u CU -s example_user -p example_pwd'
         handle=$($util genECCKeyPair -i 2 -l ec | sed -n 's/.*private key handle: *//p')
         $util getCaviumPrivKey -k $handle -out ec.key
         for key in rsa ec; do
             openssl pkey -in $key.key -pubout -out $key.pub
             openssl dgst ENGINE -engine_impl -sha384 -sign $key.key -out signature text
             openssl dgst -sha384 -verify $key.pub -signature signature text
             openssl dgst ENGINE -engine_impl -sha384 -verify $key.pub -signature signature text
         done
         for hash in sha1 sha224 sha256 sha384 sha512; do
             openssl dgst -binary -$hash text > expected
             openssl dgst ENGINE -engine_impl -binary -$hash text | cmp - expected
         done
         openssl pkeyutl -encrypt -pubin -inkey rsa.pub -in text -out encrypted
         openssl rsautl ENGINE -decrypt -inkey rsa.key -in encrypted | cmp - text",
    ));
    let verify =
        "openssl dgst ENGINE -engine_impl -sha384 -verify ec.pub -signature signature rsa.pub";
    machine.fails(&with_engine(verify), "ailure");
    let sign = "unset azcloudhsm_password; openssl dgst ENGINE -engine_impl -sign rsa.key text";
    machine.fails(&with_engine(sign), "azcloudhsm_password is not set");
    machine.fails(&with_engine("openssl genrsa ENGINE 1024"), "2048 to 4096 bits");
}
