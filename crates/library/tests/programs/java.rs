//! Runs the programs in tests/java against the Java providers.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use tempfile::TempDir;

const PACKAGE: &str = env!("CARGO_MANIFEST_DIR");

/// The jar for Client SDK 5.
const CLIENT_5: &str = "cloudhsm-jce.jar";

/// The jar for Client SDK 3, which also contains the classes of Client SDK 5.
const CLIENT_3: &str = "cloudhsm-3.jar";

const PROVIDER: &str = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider";

/// The class path of Debian's Bouncy Castle packages.
const BOUNCY_CASTLE: &str =
    "/usr/share/java/bcprov.jar:/usr/share/java/bcpkix.jar:/usr/share/java/bcutil.jar";

/// Turns off the optimizing compiler, which only slows down a short-lived JDK tool.
const NO_OPTIMIZING_JIT: &str = "-J-XX:TieredStopAtLevel=1";

/// A temporary home directory that has the jars in `java` and the library in `lib`, like the
/// package that `kmu install` creates.
struct Home(TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        std::fs::create_dir(home.path("java")).unwrap();
        for name in [CLIENT_5, CLIENT_3] {
            std::fs::copy(jar(name), home.path("java").join(name)).unwrap();
        }
        std::fs::create_dir(home.path("lib")).unwrap();
        symlink(kmu_test_support::library_path(), home.path("lib/libcloudhsm_pkcs11.so")).unwrap();
        // Turn FIPS mode off, so that Triple DES and weak hashes work.
        std::fs::write(home.path("cluster.toml"), "fips_mode = false").unwrap();
        home
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// A command for a JDK tool, with the HSM credentials in its environment.
    fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.path("")).env("HOME", self.path(""));
        for name in ["KMU_STATE", "XDG_DATA_HOME", "KMU_LIBRARY", "CLOUDHSM_CONFIG_FILENAME"] {
            command.env_remove(name);
        }
        command.env("KMU_CLUSTER", self.path("cluster.toml")).env("KMU_JAVA_LOG", self.path("log"));
        command.env("HSM_USER", "example_user").env("HSM_PASSWORD", "example_pwd");
        command
    }

    /// Runs a program in tests/java with clear key extraction enabled.
    fn run_with_key_extraction(&self, name: &str) -> String {
        let options = r#"{"options": {"enable_clear_key_extraction_in_software": true}}"#;
        run_successfully(self.configure(&mut self.java(name), options))
    }

    /// Writes a client configuration file for `cluster`, and points `java` at it.
    fn configure<'c>(&self, java: &'c mut Command, cluster: &str) -> &'c mut Command {
        let content = format!(r#"{{"clusters": [{{"cluster": {cluster}}}]}}"#);
        std::fs::write(self.path("client.cfg"), content).unwrap();
        java.env("CLOUDHSM_CONFIG_FILENAME", self.path("client.cfg"))
    }

    /// A command that runs a program in tests/java.
    fn java(&self, name: &str) -> Command {
        self.java_with_jar(CLIENT_5, name)
    }

    fn java_with_jar(&self, jar: &str, name: &str) -> Command {
        self.java_on_jvm(Path::new("java"), jar, name)
    }

    /// Returns a command that runs the program `name` from tests/java, compiling it first if
    /// necessary. `machine` is the `java` executable to use.
    fn java_on_jvm(&self, machine: &Path, jar: &str, name: &str) -> Command {
        let jar = self.path("java").join(jar).display().to_string();
        let classes = format!("{jar}:{BOUNCY_CASTLE}:programs");
        if !self.path("programs").join(name).with_extension("class").exists() {
            let sources = Path::new(PACKAGE).join("tests/java");
            let mut javac = self.command("javac");
            javac.arg(NO_OPTIMIZING_JIT);
            javac.args(["--release", "11", "-proc:none", "-d", "programs", "-cp", &classes]);
            run_successfully(
                javac.args([name, "Checks"].map(|it| sources.join(it).with_extension("java"))),
            );
        }
        let mut java = self.command(machine);
        // `-Xcheck:jni` makes the JVM validate the library's JNI calls.
        java.args(["-Xcheck:jni", "-ea", "-cp", &classes, &format!("-Djar={jar}"), name]);
        java
    }

    /// Runs a program in tests/java, which must succeed.
    fn run(&self, name: &str, arguments: &[&str]) -> String {
        run_successfully(self.java(name).args(arguments))
    }

    /// Runs keytool or jarsigner with the provider's key store.
    fn run_tool(&self, program: &str, line: &str) -> String {
        run_successfully(&mut self.tool_command(program, line))
    }

    fn tool_command(&self, program: &str, line: &str) -> Command {
        let mut tool = self.command(program);
        let jar = self.path("java").join(CLIENT_5);
        match program {
            "keytool" => tool.arg("-providerpath").arg(jar),
            _ => tool.arg("-J-cp").arg(format!("-J{}", jar.display())),
        };
        tool.args([NO_OPTIMIZING_JIT, "-providerClass", PROVIDER]);
        tool.args(["-storetype", "CLOUDHSM", "-keystore", "store", "-storepass", "secret1"]);
        tool.args(line.split(' '));
        tool
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.path("log")).unwrap()
    }
}

/// The path of a jar that `kmu install` installs.
fn jar(name: &str) -> PathBuf {
    Path::new(PACKAGE).join("../../src/installation").join(name).canonicalize().unwrap()
}

/// The default JVM, the one in `KMU_TEST_JDK`, and every JVM in /usr/lib/jvm that is newer than
/// Java 8.
fn jvms() -> BTreeSet<PathBuf> {
    let folders = std::fs::read_dir("/usr/lib/jvm").into_iter().flatten();
    let folders = folders.filter_map(|entry| entry.ok()?.path().canonicalize().ok());
    let folders = folders.chain(std::env::var_os("KMU_TEST_JDK").map(PathBuf::from));
    // Skip Java 8 and earlier, which have no `lib/modules` file.
    let found = folders.filter(|folder| folder.join("lib/modules").exists());
    found.map(|folder| folder.join("bin/java")).chain(["java".into()]).collect()
}

/// Runs `command`, asserts that it succeeds without a stack trace, and returns its output.
fn run_successfully(command: &mut Command) -> String {
    let Output { status, stdout, stderr } = command.output().unwrap();
    let (output, errors) = (String::from_utf8(stdout).unwrap(), String::from_utf8_lossy(&stderr));
    assert!(status.success() && !errors.contains("\tat "), "{output}{errors}");
    output
}

#[test]
#[ignore = "needs java"]
fn java_verifies_hsm_signatures() {
    assert_eq!(Home::new().run("Signatures", &[]), "done\n");
}

#[test]
#[ignore = "needs java"]
fn jca_selects_the_right_provider_for_hsm_keys_and_software_keys() {
    assert_eq!(Home::new().run("Unnamed", &[]), "done\n");
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn multipart_encryption_matches_other_java_providers() {
    assert_eq!(Home::new().run("Ciphers", &[]), "done\n");
}

#[test]
#[ignore = "needs java"]
fn empty_and_null_arguments_throw_the_declared_exceptions() {
    assert_eq!(Home::new().run("Mistakes", &[]), "done\n");
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn bouncy_castle_creates_certificates_with_hsm_keys() {
    assert_eq!(Home::new().run("Certificates", &[]), "done\n");
}

/// With credentials in the environment, the provider logs in again by itself.
#[test]
#[ignore = "needs java"]
fn application_can_log_in_again_after_losing_its_session() {
    let home = Home::new();
    std::fs::write(home.path("faults"), "KeyGenerator: pass\nKeyGenerator: session lost").unwrap();
    for login in ["implicit", "explicit", "old"] {
        let mut java = home.java_with_jar(CLIENT_3, "Lost");
        java.arg(login).env("KMU_FAULTS", home.path("faults"));
        if login != "implicit" {
            java.env_remove("HSM_USER");
        }
        assert_eq!(run_successfully(&mut java), "done\n", "{login}");
    }
}

#[test]
#[ignore = "needs java"]
fn faults_apply_to_programmatically_configured_clusters() {
    let home = Home::new();
    std::fs::write(
        home.path("faults"),
        "Signature: code 0xbb\nSignature: code 0x91\nSignature: down\n",
    )
    .unwrap();
    let mut java = home.java("Configured");
    let output =
        run_successfully(java.env("KMU_FAULTS", home.path("faults")).env_remove("KMU_JAVA_LOG"));
    assert_eq!(output, "done\n");
    assert!(home.path(".local/share/kmu/clusters/second").exists());
    let log = std::fs::read_to_string(home.path("own.log")).unwrap();
    let busy =
        "Unexpected error with the Provider: The HSM could not queue the request for processing.";
    assert!(log.contains(&format!("[cloudhsm_jce] sign: {busy}")), "{log}");
}

#[test]
#[ignore = "needs java"]
fn provider_finds_its_cluster_by_id_or_address_regardless_of_creation_order() {
    let home = Home::new();
    let first = r#"{"cluster": {"cluster_id": "one", "servers": [{"hostname": "10.0.0.1"}]}}"#;
    let content = format!(r#"{{"clusters": [{first}, {{"cluster": {{"cluster_id": "two"}}}}]}}"#);
    std::fs::write(home.path("client.cfg"), content).unwrap();
    let run = |arguments: &[&str]| {
        let mut java = home.java("Several");
        java.args(arguments).env("CLOUDHSM_CONFIG_FILENAME", home.path("client.cfg"));
        java.output().unwrap()
    };
    let keys = |arguments: &[&str]| String::from_utf8(run(arguments).stdout).unwrap();
    // Cluster `three` isn't in the configuration file.
    assert_eq!(keys(&["three@10.0.0.3", "two"]), "[three@10.0.0.3]\n[two]\n");
    assert_eq!(keys(&["file", "one"]), "[file]\n[file, one]\n");
    assert_eq!(
        keys(&["any@10.0.0.1", "two@10.0.0.2"]),
        "[file, one, any@10.0.0.1]\n[two, two@10.0.0.2]\n"
    );
    assert_eq!(keys(&["four@10.0.0.4", "three@10.0.0.3"]), "[four@10.0.0.4]\n[three@10.0.0.3]\n");
    let refused = run(&["four"]).stderr;
    assert!(String::from_utf8_lossy(&refused).contains("has no cluster four"));
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn key_derivation_and_wrapping_agree_with_other_java_providers() {
    assert_eq!(Home::new().run_with_key_extraction("Exchange"), "done\n");
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn ecdh_returns_the_raw_secret_only_if_configured() {
    let home = Home::new();
    assert_eq!(home.run("Agreement", &[]), "done\n");
    for machine in jvms() {
        let mut java = home.java_on_jvm(&machine, CLIENT_5, "Agreement");
        home.configure(&mut java, r#"{"options": {"ecdh_without_kdf": true}}"#);
        assert_eq!(run_successfully(java.arg("allowed")), "done\n", "{machine:?}");
    }
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn unwrapped_key_gets_the_attributes_from_its_unwrap_key_spec() {
    for hsm_type in ["hsm1.medium", "hsm2m.medium"] {
        let home = Home::new();
        std::fs::write(home.path("cluster.toml"), format!("hsm_type = '{hsm_type}'")).unwrap();
        assert_eq!(home.run("Unwrapping", &[hsm_type]), "done\n");
    }
}

#[test]
#[ignore = "needs java, and Bouncy Castle in /usr/share/java"]
fn generated_and_imported_private_keys_can_sign_on_every_jvm() {
    for machine in jvms() {
        let home = Home::new();
        let output = run_successfully(&mut home.java_on_jvm(&machine, CLIENT_5, "Pairs"));
        assert_eq!(output, "done\n", "{machine:?}");
    }
}

#[test]
#[ignore = "needs java"]
fn exceptions_and_version_match_those_published_for_the_aws_provider() {
    let home = Home::new();
    let mut java = home.java("Published");
    assert_eq!(run_successfully(java.env_remove("HSM_USER").env_remove("HSM_PASSWORD")), "done\n");
    home.configure(&mut java, r#"{"servers": [{"hostname": "%%HSM_IP_ADDRESS%%"}]}"#);
    assert_eq!(run_successfully(java.arg("unconfigured")), "done\n");
}

#[test]
#[ignore = "needs java"]
fn cryptographic_operations_can_be_retried_if_the_hsm_was_busy() {
    let home = Home::new();
    let busy = |service: &str| format!("{service}: code 0xbb\n{service}: pass\n");
    let cipher = busy("Cipher").repeat(2) + "Cipher: pass\n";
    let faults =
        busy("Signature").repeat(2) + &busy("Mac").repeat(3) + &cipher.repeat(2) + &busy("Cipher");
    std::fs::write(home.path("faults"), faults).unwrap();
    assert_eq!(
        run_successfully(home.java("Again").env("KMU_FAULTS", home.path("faults"))),
        "done\n"
    );
}

#[test]
#[ignore = "needs java"]
fn each_login_failure_throws_its_own_exception() {
    let home = Home::new();
    let mut java = home.java("Login");
    assert_eq!(run_successfully(java.env_remove("HSM_USER").env_remove("HSM_PASSWORD")), "done\n");
    assert!(!home.log().contains("wrong-password"));
}

#[test]
#[ignore = "needs java"]
fn long_running_jvm_does_not_leak_resources_or_passwords() {
    let home = Home::new();
    assert_eq!(
        run_successfully(home.java("Lasting").env("JAVA_TOOL_OPTIONS", "-Xmx80m")),
        "done\n"
    );
    let heap = std::fs::read(home.path("heap.hprof")).unwrap();
    // Search the heap dump for part of the password, in both UTF-8 and UTF-16.
    for part in [&b"\xa4ZZZZ"[..], b"\0\xe4\0Z\0Z\0Z\0Z"] {
        assert!(!heap.windows(part.len()).any(|found| found == part), "{part:?}");
    }
}

#[test]
#[ignore = "needs java"]
fn key_store_persists_entries_and_rejects_duplicate_labels() {
    let home = Home::new();
    let mut keytool = home.command("keytool");
    keytool.args(["-genkeypair", "-alias", "other", "-keyalg", "RSA", "-dname", "CN=other"]);
    run_successfully(
        keytool.args(["-storetype", "PKCS12", "-keystore", "other", "-storepass", "secret1"]),
    );
    assert_eq!(home.run("Store", &["now"]), "done\n");
    assert_eq!(home.run("Store", &["later"]), "done\n");
    assert!(home.log().contains("only one key for the provided alias twice"));
}

#[test]
#[ignore = "needs java"]
fn key_is_refused_unless_it_is_available_on_two_hsms() {
    let home = Home::new();
    std::fs::write(home.path("faults"), "node 1 down\nnode 2 down\n").unwrap();
    let refused = run_successfully(home.java("Alone").env("KMU_FAULTS", home.path("faults")));
    assert!(refused.contains("must be available on at least 2 HSMs"), "{refused}");
    std::fs::write(home.path("faults"), "node 1 down\n").unwrap();
    let accepted = run_successfully(home.java("Alone").env("KMU_FAULTS", home.path("faults")));
    assert_eq!(accepted, "accepted\n");
}

#[test]
#[ignore = "needs java"]
fn extractable_keys_can_be_read_when_plaintext_extraction_is_enabled() {
    assert_eq!(Home::new().run_with_key_extraction("Extracted"), "done\n");
}

/// So does reading a key's value.
#[test]
#[ignore = "needs java"]
fn looking_up_a_key_throws_instead_of_returning_null_if_the_hsm_fails() {
    let home = Home::new();
    std::fs::write(home.path("faults"), "").unwrap();
    let mut java = home.java_with_jar(CLIENT_3, "Refusals");
    java.env("KMU_FAULTS", home.path("faults")).env("HSM_PARTITION", "PARTITION_1");
    let options = r#"{"options": {"enable_clear_key_extraction_in_software": true}}"#;
    assert_eq!(run_successfully(home.configure(&mut java, options)), "done\n");
}

#[test]
#[ignore = "needs java"]
fn equal_hsm_and_jdk_public_keys_have_the_same_hash_code() {
    for machine in jvms() {
        let output =
            run_successfully(&mut Home::new().java_on_jvm(&machine, CLIENT_5, "HashCodes"));
        assert_eq!(output, "done\n", "{machine:?}");
    }
}

#[test]
#[ignore = "needs java"]
fn jvm_can_load_the_library_repeatedly_but_not_from_two_different_files() {
    let home = Home::new();
    let (library, copy) = (home.path("lib/libcloudhsm_pkcs11.so"), home.path("copy.so"));
    std::fs::copy(&library, &copy).unwrap();
    let (library, copy) = (library.to_str().unwrap(), copy.to_str().unwrap());
    let done = |step: &str| format!("{step}: done\n");
    assert_eq!(
        home.run("Loaders", &["java", library, "loaders"]),
        ["java", library, "loaders"].map(done).concat()
    );
    assert_eq!(home.run("Loaders", &[library, "java"]), [library, "java"].map(done).concat());
    let refused = home.run("Loaders", &["java", copy]);
    assert_eq!(refused, done("java") + &format!("{copy}: CKR_GENERAL_ERROR\n"));
    let refused = home.run("Loaders", &[copy, "java"]);
    assert!(refused.starts_with(&done(copy)) && refused.contains("two copies"), "{refused}");
}

#[test]
#[ignore = "needs java"]
fn keytool_generates_keys_for_a_tls_server_and_for_jarsigner() {
    let home = Home::new();
    let generate = "-genkeypair -keypass secret1 -dname CN=x -alias";
    for key in ["rsa -keyalg RSA", "ed -keyalg Ed25519"] {
        home.run_tool("keytool", &format!("{generate} {key}"));
    }
    // A key's label in the HSM can't be changed through keytool. So both commands in the loop must
    // fail: generating a key in the HSM under a chosen alias, and renaming an alias.
    let in_hsm = format!("{generate} ec -keyalg EC -providerName CloudHSM");
    for line in [&in_hsm, "-changealias -keypass secret1 -alias rsa -destalias renamed"] {
        let output = home.tool_command("keytool", line).output().unwrap();
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(!output.status.success() && said.contains("does not match label"), "{said}");
    }
    let outside = format!("{generate} ec -keyalg EC -keystore other -storepass secret1");
    run_successfully(home.command("keytool").args(outside.split(' ')));
    home.run_tool("keytool", "-importkeystore -srckeystore other -srcstorepass secret1");

    assert!(home.run_tool("keytool", "-list").contains("3 entries"));
    let connections = ["rsa", "ec", "ed"].map(|key| format!("{key} TLSv1.2 7\n{key} TLSv1.3 7\n"));
    assert_eq!(home.run("Tls", &[]), connections.concat());
    std::fs::copy(jar(CLIENT_5), home.path("signed.jar")).unwrap();
    for alias in ["rsa", "ec", "ed"] {
        let request = home.run_tool("keytool", &format!("-certreq -alias {alias}"));
        assert!(request.contains("BEGIN NEW CERTIFICATE REQUEST"), "{request}");
        assert!(home.run_tool("jarsigner", &format!("signed.jar {alias}")).contains("jar signed"));
        let verified = run_successfully(home.command("jarsigner").args(["-verify", "signed.jar"]));
        assert!(verified.contains("jar verified"), "{verified}");
    }
}

#[test]
#[ignore = "needs java"]
fn sdk_3_programs_generate_and_use_keys() {
    let home = Home::new();
    // Clear the `fips_mode = false` that `Home::new` wrote, to check that Triple DES works in
    // Client SDK 3 with the default settings.
    std::fs::write(home.path("cluster.toml"), "").unwrap();
    assert_eq!(run_successfully(&mut home.java_with_jar(CLIENT_3, "Client3")), "done\n");
}

#[test]
#[ignore = "needs java"]
fn hmac_rejects_keys_longer_than_800_bytes() {
    let home = Home::new();
    let mut java = home.java_with_jar(CLIENT_3, "LongHmacKeys");
    assert_eq!(run_successfully(java.env("HSM_PARTITION", "PARTITION_1")), "done\n");
}

/// The imports fail once the HSM is full.
#[test]
#[ignore = "needs java"]
fn sdk_3_logs_in_and_imports_keys_automatically() {
    let home = Home::new();
    std::fs::write(home.path("cluster.toml"), "max_keys = 20").unwrap();
    let mut java = home.java_with_jar(CLIENT_3, "Implicit");
    java.env_remove("HSM_USER").env_remove("HSM_PASSWORD").env_remove("HSM_PARTITION");
    assert_eq!(run_successfully(java.arg("20")), "done\n");
}

#[test]
#[ignore = "needs java"]
fn sdk_3_and_sdk_5_share_keys_within_one_program() {
    let home = Home::new();
    for first in ["old", "new"] {
        let mut java = home.java_with_jar(CLIENT_3, "Both");
        assert_eq!(run_successfully(java.arg(first).env("HSM_PARTITION", "PARTITION_1")), "done\n");
    }
}

#[test]
#[ignore = "needs java"]
fn the_credentials_file_may_have_a_byte_order_mark() {
    let home = Home::new();
    assert_eq!(
        run_successfully(home.java_with_jar(CLIENT_3, "Credentials").env_remove("HSM_USER")),
        "done\n"
    );
}

/// Covers `SecureRandom` during an outage, and sessions lost while several threads generate keys.
#[test]
#[ignore = "needs java"]
fn connection_failures_are_reported_as_provider_exceptions() {
    let home = Home::new();
    std::fs::write(home.path("faults"), "").unwrap();
    assert_eq!(
        run_successfully(home.java("Outages").env("KMU_FAULTS", home.path("faults"))),
        "done\n"
    );
}

#[test]
#[ignore = "needs java"]
fn key_generators_reject_invalid_sizes_immediately() {
    let home = Home::new();
    assert_eq!(run_successfully(&mut home.java_with_jar(CLIENT_3, "Sizes")), "done\n");
}

/// The contents of all files under `folder`, by relative path.
fn read_files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let (mut files, mut folders) = (BTreeMap::new(), vec![folder.to_owned()]);
    while let Some(next) = folders.pop() {
        for path in std::fs::read_dir(next).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                folders.push(path);
            } else {
                let name = path.strip_prefix(folder).unwrap().to_owned();
                files.insert(name, std::fs::read(path).unwrap());
            }
        }
    }
    files
}

/// If this fails, rebuild the jars with `crates/library/java/make`. The test needs JDK 17, because
/// other versions produce different bytecode for some classes.
#[test]
#[ignore = "needs JDK 17"]
fn committed_jars_match_their_sources() {
    let home = Home::new();
    let is_17 = |javac: &PathBuf| {
        let version = Command::new(javac).arg("-version").output();
        version.is_ok_and(|version| version.stdout.starts_with(b"javac 17"))
    };
    let compiler = jvms().iter().map(|java| java.with_file_name("javac")).find(is_17);
    let compiler =
        compiler.expect("only JDK 17 reproduces the jars: install it, or set KMU_TEST_JDK to it");
    let sources = Path::new(PACKAGE).join("java");
    let classes = home.path("classes");
    for (release, folder, place) in [("8", "com", ""), ("15", "15", "META-INF/versions/15")] {
        let mut javac = Command::new(&compiler);
        javac.args(["--release", release, "-nowarn", "-cp"]).arg(&classes);
        javac.arg("-d").arg(classes.join(place)).current_dir(sources.join(folder));
        run_successfully(javac.args(read_files(&sources.join(folder)).keys()));
    }
    for name in [CLIENT_3, CLIENT_5] {
        let folder = home.path("extracted").join(name);
        std::fs::create_dir_all(&folder).unwrap();
        let mut extract = Command::new("jar");
        run_successfully(extract.args(["--extract", "--file"]).arg(jar(name)).current_dir(&folder));
        // The Client SDK 5 jar omits the Client SDK 3 classes on purpose, so that compiling an SDK
        // 3 program against it fails.
        let is_missing = |class: &Path| {
            let old = ["com/cavium/", "com/amazonaws/cloudhsm/CloudHsm"];
            name == CLIENT_5 && old.iter().any(|it| class.to_str().unwrap().starts_with(it))
        };
        let mut made = read_files(&classes);
        made.retain(|class, _| !is_missing(class));
        let mut found = read_files(&folder);
        found.retain(|class, _| class.extension() == Some("class".as_ref()));
        assert!(made == found, "{name} has other classes: run crates/library/java/make");
    }
}
