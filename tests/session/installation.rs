//! Tests for `kmu install`, and for a container entrypoint script that uses the installed files.

use std::path::Path;
use std::process::Command;

use crate::support::{Finished, Scratch, library_name};

fn install(scratch: &Scratch, words: &[&str]) -> Finished {
    scratch.run(&[&["install", "--root", "root"][..], words].concat(), "")
}

#[test]
fn uninstalling_deletes_only_the_files_that_were_installed() {
    let scratch = Scratch::new();
    for (vendor, home, tool) in [
        ("aws", "root/opt/cloudhsm", "key_mgmt_util"),
        ("azure", "root/opt/azurecloudhsm", "azcloudhsm_util"),
    ] {
        install(&scratch, &["--vendor", vendor]).succeeded();
        let program = scratch.path(home).join("bin").join(tool);
        let output = Command::new(program).args(["--ephemeral", "singlecmd", "listUsers"]).output();
        assert!(String::from_utf8(output.unwrap().stdout).unwrap().contains("example_user"));
        // Install again, as an upgrade would.
        assert_eq!(install(&scratch, &["--vendor", vendor]).status(), 0);
        scratch.write(&format!("{home}/bin/mine"), "");
        assert_eq!(install(&scratch, &["--vendor", vendor, "--remove"]).status(), 0);
        let left = std::fs::read_dir(scratch.path(home)).unwrap().count();
        assert_eq!((left, scratch.path(home).join("bin/mine").exists()), (1, true));
        assert_eq!(install(&scratch, &["--vendor", vendor, "--remove"]).status(), 1);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn installing_only_sdk_5_omits_sdk_3_files_and_removes_existing_ones() {
    let scratch = Scratch::new();
    let expected = "bin/cli_info bin/cloudhsm-cli bin/configure-cli bin/configure-dyn bin/configure-jce \
        bin/configure-openssl-provider bin/configure-pkcs11 bin/dyn_info bin/jce-info bin/jce_info \
        bin/kmu bin/pkcs11_info etc/cloudhsm-cli.cfg etc/cloudhsm-dyn.cfg etc/cloudhsm-jce.cfg \
        etc/cloudhsm-openssl-provider.cfg etc/cloudhsm-pkcs11.cfg etc/customerCA.crt \
        include/pkcs11/cloudhsm_pkcs11_vendor_defs.h java/cloudhsm-jce-5.18.1.jar lib/cloudhsm.so \
        lib/libcloudhsm_openssl_engine.so lib/libcloudhsm_openssl_provider.so \
        lib/libcloudhsm_pkcs11.so";
    for _ in 0..2 {
        install(&scratch, &["--client", "5"]).succeeded();
        let found =
            scratch.shell("cd root/opt/cloudhsm && find * ! -type d | LC_ALL=C sort").stdout;
        assert_eq!(String::from_utf8(found).unwrap().trim().replace('\n', " "), expected);
        let listed = scratch.shell("root/opt/cloudhsm/bin/cloudhsm-cli user list");
        assert!(listed.status.success(), "{listed:?}");
        install(&scratch, &[]).succeeded();
    }
    let edited = "root/opt/cloudhsm/etc/cloudhsm_client.cfg";
    scratch.write(edited, "{}");
    assert!(install(&scratch, &["--client", "5"]).stdout().contains(&format!("kept {edited}")));
    let refused = install(&scratch, &["--client", "5", "--vendor", "azure"]);
    assert!(refused.stderr().contains("--client") && refused.status() == 1);
    assert!(!scratch.path("root/opt/azurecloudhsm").exists());
}

#[test]
fn installed_files_are_world_readable_regardless_of_umask() {
    let scratch = Scratch::new();
    std::fs::create_dir_all(scratch.path("root/usr/lib64/engines-3")).unwrap();
    let install = format!("umask 077; {} install --root root", env!("CARGO_BIN_EXE_kmu"));
    for vendor in ["aws", "azure"] {
        let installed = scratch.shell(&format!("{install} --vendor {vendor}"));
        assert!(installed.status.success(), "{installed:?}");
    }
    let closed = scratch.shell(
        "find root/opt root/usr/lib64/ossl-modules -type d ! -perm -005 -o -type f ! -perm -004",
    );
    assert_eq!(String::from_utf8(closed.stdout).unwrap(), "");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn installing_makes_the_library_available_as_an_openssl_module() {
    let scratch = Scratch::new();
    std::fs::create_dir_all(scratch.path("root/usr/lib64/engines-3")).unwrap();
    std::fs::create_dir_all(scratch.path("root/usr/lib64/engines-1.1")).unwrap();
    scratch.write("root/usr/lib64/engines-3/afalg.so", "");
    // A file that kmu didn't install must be left alone.
    scratch.write("root/usr/lib64/engines-1.1/cloudhsm.so", "mine");
    for (vendor, library, module, links) in [
        ("aws", "opt/cloudhsm/lib/libcloudhsm_pkcs11.so", "cloudhsm.so", 2),
        ("azure", "opt/azurecloudhsm/lib64/libazcloudhsm_pkcs11.so", "azcloudhsm_openssl.so", 3),
    ] {
        let modules = ["engines-1.1", "engines-3", "ossl-modules"]
            .map(|directory| scratch.path("root/usr/lib64").join(directory).join(module));
        for _ in 0..2 {
            let installed = install(&scratch, &["--vendor", vendor]);
            assert_eq!(installed.status(), 0, "{}", installed.stderr());
            assert_eq!(installed.stderr().contains("engines-1.1/cloudhsm.so: "), links == 2);
            let library = scratch.path("root").join(library).canonicalize().unwrap();
            let leads_there =
                |module: &&std::path::PathBuf| module.canonicalize().unwrap() == library;
            assert_eq!(modules.iter().filter(leads_there).count(), links);
        }
        assert_eq!(install(&scratch, &["--vendor", vendor, "--remove"]).status(), 0);
        assert_eq!(modules.iter().filter(|module| module.is_symlink()).count(), 0);
    }
    assert_eq!(scratch.read("root/usr/lib64/engines-1.1/cloudhsm.so"), "mine");
}

#[test]
fn installing_makes_the_library_available_to_openssl_from_homebrew() {
    let scratch = Scratch::new();
    let layout = "mkdir -p root/opt/homebrew && cd root/opt/homebrew && \
        mkdir -p opt Cellar/openssl@3/3.5.0/lib/engines-3 && ln -s ../Cellar/openssl@3/3.5.0 opt/openssl@3";
    assert!(scratch.shell(layout).status.success());
    install(&scratch, &[]).succeeded();
    let library = scratch.path("root/opt/cloudhsm/lib/libcloudhsm_pkcs11.so");
    let links = ["engines-3", "ossl-modules"].map(|directory| {
        let path = format!("root/opt/homebrew/opt/openssl@3/lib/{directory}/cloudhsm");
        scratch.path(&path).with_extension(std::env::consts::DLL_EXTENSION)
    });
    for link in &links {
        assert_eq!(link.canonicalize().unwrap(), library.canonicalize().unwrap());
    }
    install(&scratch, &["--remove"]).succeeded();
    assert!(!links.iter().any(|link| link.is_symlink()));
}

#[test]
fn tools_are_installed_with_a_warning_if_the_library_is_missing() {
    let scratch = Scratch::new();
    scratch.copy_program();
    let output = scratch.shell("./kmu install --root root");
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success() && told.contains(&library_name()), "{told}");
    let installed = |name| scratch.path("root/opt/cloudhsm").join(name).exists();
    assert_eq!(
        [installed("bin/key_mgmt_util"), installed("lib/libcloudhsm_pkcs11.so")],
        [true, false]
    );
    // With the library file next to the kmu executable, a second `kmu install` copies the library
    // too.
    scratch.write(&library_name(), "library");
    assert!(scratch.shell("./kmu install --root root").status.success());
    assert_eq!(scratch.read("root/opt/cloudhsm/lib/libcloudhsm_pkcs11.so"), "library");
}

#[test]
fn library_is_found_in_each_install_layout() {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("bin")).unwrap();
    scratch.copy_program();
    std::fs::rename(scratch.path("kmu"), scratch.path("bin/kmu")).unwrap();
    let missing = scratch.shell("bin/kmu library");
    assert_eq!((missing.status.code(), missing.stdout.len()), (Some(1), 0));
    let told = String::from_utf8(missing.stderr).unwrap();
    assert!(told.contains("run `packaging/install`"), "{told}");
    let name = library_name();
    for place in [
        format!("bin/{name}"),
        format!("lib/kmu/{name}"),
        format!("lib/python3.11/site-packages/kmu/{name}"),
        format!("lib/python3.13/dist-packages/kmu/{name}"),
        String::from("lib/libcloudhsm_pkcs11.so"),
    ] {
        let library = scratch.path(&place);
        std::fs::create_dir_all(library.parent().unwrap()).unwrap();
        scratch.write(&place, "library");
        let found = String::from_utf8(scratch.shell("bin/kmu library").stdout).unwrap();
        assert_eq!(Path::new(found.trim_end()), library.canonicalize().unwrap());
        std::fs::remove_file(library).unwrap();
    }
}

#[test]
fn uninstalling_deletes_config_files_unless_they_were_edited_by_hand() {
    let scratch = Scratch::new();
    let home = "root/opt/cloudhsm";
    for is_edited in [false, true] {
        assert_eq!(install(&scratch, &[]).status(), 0);
        for line in
            ["configure -a 10.0.0.9", "configure-cli -a 10.0.0.9", "configure-pkcs11 -a 10.0.0.9"]
        {
            assert!(scratch.shell(&format!("{home}/bin/{line}")).status.success(), "{line}");
        }
        // Reinstalling keeps the configuration.
        assert_eq!(install(&scratch, &[]).status(), 0);
        let file = format!("{home}/etc/cloudhsm-cli.cfg");
        assert!(scratch.read(&file).contains("10.0.0.9"));
        if is_edited {
            scratch.write(&file, scratch.read(&file) + "\n");
            assert!(
                scratch.shell(&format!("{home}/bin/configure-cli -a 10.0.0.8")).status.success()
            );
        }
        let removed = install(&scratch, &["--remove"]);
        assert_eq!(removed.status(), 0);
        assert_eq!(removed.stdout().contains("Delete what was kept"), is_edited);
        assert_eq!(scratch.path(home).exists(), is_edited);
    }
}

/// Checks that Client SDK 3's `configure -a` sets the HSM address for the PKCS #11 library and the
/// OpenSSL engine. It must skip `cloudhsm-cli` and the OpenSSL provider, which aren't part of SDK
/// 3.
#[test]
fn configure_tool_sets_the_hsm_address_for_the_sdk_3_libraries() {
    let scratch = Scratch::new();
    install(&scratch, &[]);
    let home = "root/opt/cloudhsm";
    let run = |line: &str| assert!(scratch.shell(&format!("{home}/bin/{line}")).status.success());
    run("configure-jce -a 10.0.0.8");
    run("configure -a 10.0.0.9");
    for (client, address) in [
        ("pkcs11", "10.0.0.9"),
        ("dyn", "10.0.0.9"),
        ("jce", "10.0.0.8"),
        ("cli", "%%HSM_IP_ADDRESS%%"),
        ("openssl-provider", "%%HSM_IP_ADDRESS%%"),
    ] {
        let file = scratch.read(&format!("{home}/etc/cloudhsm-{client}.cfg"));
        assert!(file.contains(&format!("\"{address}\"")), "{client}: {file}");
    }
}

#[test]
fn no_update_is_lost_when_configuration_tools_run_concurrently() {
    let scratch = Scratch::new();
    for _ in 0..3 {
        assert_eq!(install(&scratch, &[]).status(), 0);
        let configure = |tool: &str| {
            let mut command = Command::new(scratch.path("root/opt/cloudhsm/bin").join(tool));
            command.args(["-a", "10.0.0.9"]).stdout(std::process::Stdio::null()).spawn().unwrap()
        };
        let tools = ["configure", "configure-cli", "configure-pkcs11", "configure-jce"];
        for mut tool in tools.repeat(3).into_iter().map(configure).collect::<Vec<_>>() {
            assert!(tool.wait().unwrap().success());
        }
        let removed = install(&scratch, &["--remove"]);
        assert!(!removed.stdout().contains("kept"), "{}", removed.stdout());
    }
}

#[test]
fn install_refuses_to_overwrite_existing_files() {
    let scratch = Scratch::new();
    std::fs::create_dir_all(scratch.path("root/opt/cloudhsm/etc")).unwrap();
    scratch.write("root/opt/cloudhsm/etc/customerCA.crt", "mine");
    let refused = install(&scratch, &[]);
    assert!(refused.stderr().contains("customerCA.crt already exists"), "{}", refused.stderr());
    assert_eq!(scratch.read("root/opt/cloudhsm/etc/customerCA.crt"), "mine");
    assert!(!scratch.path("root/opt/cloudhsm/bin").exists());
}

#[test]
fn reinstalling_or_uninstalling_keeps_files_that_the_user_changed() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let changed = ["etc/customerCA.crt", "bin/configure"];
    for name in changed {
        let path = scratch.path("root/opt/cloudhsm").join(name);
        std::fs::remove_file(&path).unwrap();
        std::fs::write(path, "mine").unwrap();
    }
    for words in [&[][..], &["--remove"]] {
        let done = install(&scratch, words);
        assert_eq!(done.status(), 0, "{}", done.stderr());
        for name in changed {
            assert!(
                done.stdout().contains(&format!("kept root/opt/cloudhsm/{name}: it was changed"))
            );
            assert_eq!(scratch.read(&format!("root/opt/cloudhsm/{name}")), "mine");
        }
    }
    assert!(!scratch.path("root/opt/cloudhsm/bin/kmu").exists());
    // Reinstalling still works after the partial removal.
    assert_eq!(install(&scratch, &[]).status(), 0);
}

#[test]
fn forged_install_record_cannot_delete_user_files() {
    let scratch = Scratch::new();
    let home = scratch.path("root/opt/cloudhsm");
    std::fs::create_dir_all(home.join("etc/customerCA.crt")).unwrap();
    scratch.write("root/opt/cloudhsm/mine", "mine");
    let record = "root/opt/cloudhsm/.installed-by-kmu";
    scratch.write(record, "mine\netc/customerCA.crt\n");
    assert_eq!(install(&scratch, &[]).status(), 1);
    assert_eq!(install(&scratch, &["--remove"]).status(), 1);
    scratch.write(record, "0 mine\n0 etc/customerCA.crt\n0 ../cloudhsm/mine\n");
    assert_eq!(install(&scratch, &[]).status(), 0);
    let removed = install(&scratch, &["--remove"]);
    assert_eq!((removed.status(), scratch.read("root/opt/cloudhsm/mine").as_str()), (0, "mine"));
    assert!(!home.join("bin").exists());
    std::fs::remove_file(scratch.path(record)).unwrap();
    scratch.shell(&format!("mkfifo {record}"));
    assert_eq!(install(&scratch, &[]).status(), 1);
    assert_eq!(install(&scratch, &["--remove"]).status(), 1);
}

#[test]
fn symlink_below_the_install_root_is_rejected_and_named_in_the_error() {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("real")).unwrap();
    std::os::unix::fs::symlink("real", scratch.path("root")).unwrap();
    assert_eq!(install(&scratch, &[]).status(), 0);
    for name in ["root/opt/cloudhsm/bin", "root/opt"] {
        std::fs::rename(scratch.path(name), scratch.path("elsewhere")).unwrap();
        std::os::unix::fs::symlink(scratch.path("elsewhere"), scratch.path(name)).unwrap();
        for words in [&[][..], &["--remove"]] {
            let refused = install(&scratch, words);
            assert_eq!(refused.status(), 1);
            let expected = format!("{name} is a symbolic link");
            assert!(refused.stderr().contains(&expected), "{}", refused.stderr());
        }
        std::fs::remove_file(scratch.path(name)).unwrap();
        std::fs::rename(scratch.path("elsewhere"), scratch.path(name)).unwrap();
    }
    assert_eq!(install(&scratch, &["--remove"]).status(), 0);
    assert!(!scratch.path("root/opt/cloudhsm").exists());
}

#[test]
#[ignore = "needs openssl"]
fn configuring_ssl_sets_the_client_certificate_and_key() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let home = "root/opt/cloudhsm";
    let run = |words: &str| scratch.shell(&format!("{home}/bin/configure {words}"));
    let make =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=client -keyout ssl.key -out ssl.crt";
    assert!(scratch.shell(make).status.success());
    assert!(run("--ssl --pkey ssl.key --cert ssl.crt").status.success());
    assert!(run("-i 1 -a 10.0.0.9").status.success());
    for name in ["cloudhsm_client", "cloudhsm_mgmt_util"] {
        assert!(scratch.read(&format!("{home}/etc/{name}.cfg")).contains("10.0.0.9"));
    }
    let client = scratch.read(&format!("{home}/etc/cloudhsm_client.cfg"));
    assert!(client.contains("/ssl.crt") && client.contains("/ssl.key"), "{client}");
    assert!(run("--help").status.success());
    for words in [
        "",
        "--ssl",
        "--ssl --pkey ssl.key",
        "--pkey ssl.key --cert ssl.crt",
        "-a",
        "-a 10.0.0.9 -m",
        "-i 2 -a 10.0.0.9",
        "--ssl --pkey ssl.crt --cert ssl.key",
    ] {
        assert_eq!(run(words).status.code(), Some(1), "{words}");
    }
    assert_eq!(scratch.read(&format!("{home}/etc/cloudhsm_client.cfg")), client);
}

#[test]
#[ignore = "needs a C compiler"]
fn c_programs_compile_with_the_installed_header() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    scratch.write(
        "program.c",
        r#"
        #include <stdio.h>
        typedef unsigned long CK_ULONG, CK_MECHANISM_TYPE;
        typedef void *CK_VOID_PTR;
        #include <cloudhsm_pkcs11_vendor_defs.h>
        int main(void) {
            CK_SP800_108_COUNTER_FORMAT counter = {32};
            CK_SP800_108_DKM_LENGTH_FORMAT length = {SP800_108_DKM_LENGTH_SUM_OF_KEYS, 32};
            CK_PRF_DATA_PARAM parts[] = {
                {SP800_108_COUNTER_FORMAT, &counter, sizeof counter},
                {SP800_108_DKM_FORMAT, &length, sizeof length},
            };
            CK_SP800_108_KDF_PARAMS input = {0x251, 2, parts};
            CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE set = CKP_CLOUDHSM_ML_DSA_65;
            printf("%lx %zu %lu", CKM_CLOUDHSM_AES_GCM, sizeof input, set);
            return 0;
        }"#,
    );
    let include = "root/opt/cloudhsm/include/pkcs11";
    let output = scratch.shell(&format!(
        "cc -std=c99 -Wall -Wextra -Werror -I {include} -o program program.c && ./program"
    ));
    assert_eq!(String::from_utf8(output.stdout).unwrap(), "80001087 24 2");
}

#[test]
fn configure_rejects_malformed_config_files_and_leaves_them_unchanged() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let home = "root/opt/cloudhsm";
    for (content, expected) in [
        ("[".repeat(200_000), "opening brackets"),
        (String::from("[]"), "the object that should contain"),
        (String::from("7"), "the object that should contain"),
    ] {
        for name in ["cloudhsm_client", "cloudhsm_mgmt_util"] {
            let file = format!("{home}/etc/{name}.cfg");
            let before = scratch.read(&file);
            scratch.write(&file, &content);
            let refused = scratch.shell(&format!("{home}/bin/configure -a 10.0.0.9"));
            let errors = String::from_utf8(refused.stderr).unwrap();
            assert!(
                errors.contains(&format!("{name}.cfg: ")) && errors.contains(expected),
                "{errors}"
            );
            assert_eq!(scratch.read(&file), content);
            scratch.write(&file, before);
        }
    }
}

#[test]
fn config_without_a_logging_section_is_accepted() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let home = scratch.path("root/opt/cloudhsm");
    let file = home.join("etc/cloudhsm-cli.cfg");
    let text = std::fs::read_to_string(&file).unwrap();
    let mut content: serde_json::Value = serde_json::from_str(&text).unwrap();
    content.as_object_mut().unwrap().remove("logging").unwrap();
    std::fs::write(&file, content.to_string()).unwrap();
    let configured = Command::new(home.join("bin/configure-cli")).args(["-a", "10.0.0.9"]).output();
    assert!(configured.unwrap().status.success());
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(text.contains("10.0.0.9") && !text.contains("logging"), "{text}");
}

#[test]
fn management_tool_refuses_commands_if_the_ca_certificate_is_missing() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let home = scratch.path("root/opt/cloudhsm");
    let certificate = home.join("etc/customerCA.crt");
    let kept = std::fs::read(&certificate).unwrap();
    let run = |lines: &str| {
        let tool = home.join("bin/cloudhsm_mgmt_util");
        let configuration = home.join("etc/cloudhsm_mgmt_util.cfg");
        let script = format!("printf '{lines}' | {} {}", tool.display(), configuration.display());
        String::from_utf8(scratch.shell(&script).stdout).unwrap()
    };
    assert!(run("listUsers\\nquit\\n").contains("example_user"));
    std::fs::remove_file(&certificate).unwrap();
    let limited = run("listUsers\\nenable_e2e\\nquit\\n");
    assert!(limited.contains("running in limited commands mode\n"), "{limited}");
    assert!(limited.contains("copy the certificate of the cluster's owner to "), "{limited}");
    assert_eq!(limited.matches("Enabling E2E failed").count(), 2, "{limited}");
    std::fs::write(&certificate, kept).unwrap();
    assert!(run("listUsers\\nquit\\n").contains("example_user"));
}

#[test]
#[ignore = "needs expect and openssl"]
fn example_script_for_starting_a_container_runs_successfully() {
    let scratch = Scratch::new();
    assert_eq!(install(&scratch, &[]).status(), 0);
    let output = container_script(&scratch).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}{}", scratch.read("users.log"));
    crate::support::openssl(&scratch.path(""), &["pkey", "-pubin", "-in", "signing.pem", "-noout"]);
}

/// `expect` matches whatever has arrived so far, such as a caution without the question after it.
#[test]
#[ignore = "needs expect and strace"]
fn example_script_for_starting_a_container_waits_for_slow_output() {
    let scratch = Scratch::new();
    install(&scratch, &[]).succeeded();
    let tool = "root/opt/cloudhsm/bin/cloudhsm_mgmt_util";
    std::fs::remove_file(scratch.path(tool)).unwrap();
    scratch.write_script(
        tool,
        "#!/bin/bash\nexec strace -f -o /dev/null -e trace=write -e inject=write:delay_exit=20000 \
         bash -c 'exec -a \"$0\" \"${0%/*}/kmu\" \"$@\"' \"$0\" \"$@\"\n",
    );

    let finished = Finished(container_script(&scratch).output().unwrap());
    assert_eq!(finished.status(), 0, "{}", scratch.read("users.log"));
    assert_eq!(finished.stderr(), "");
}

#[test]
#[ignore = "needs expect"]
fn example_script_for_starting_a_container_treats_passwords_as_text() {
    for password in ["never_failed", "pa$word[exit]", "several words"] {
        let scratch = Scratch::new();
        install(&scratch, &[]).succeeded();
        let output = container_script(&scratch).env("CU_PASSWORD", password).output().unwrap();
        assert_eq!(Finished(output).status(), 0, "{password}");
        let log = scratch.read("users.log");
        assert!(!log.contains(password) && !log.contains("admin_pwd"), "{log}");
    }
}

#[test]
#[ignore = "needs expect"]
fn example_script_for_starting_a_container_stops_at_the_step_that_fails() {
    for (password, last_step) in [
        ("wrong_pwd", "* Creating the application user"),
        ("admin_pwd", "* Generating a signing key"),
    ] {
        let scratch = Scratch::new();
        install(&scratch, &[]).succeeded();
        scratch.create_private_dir("signing.pem");

        let output = container_script(&scratch).env("CO_PASSWORD", password).output().unwrap();
        let finished = Finished(output);
        assert_eq!(finished.status(), 1);
        assert_eq!(finished.stdout().lines().last(), Some(last_step));
        assert!(finished.stderr().contains("failed"), "{}", finished.stderr());
    }
}

fn container_script(scratch: &Scratch) -> Command {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/examples/container/start.sh");
    let mut command = scratch.program(script);
    command
        .env("HSM_IP", "10.0.0.1")
        .envs([("CO_PASSWORD", "admin_pwd"), ("CU_PASSWORD", "application_pwd")])
        .env("CLOUDHSM", scratch.path("root/opt/cloudhsm"));
    command
}

/// Both configuration files stay unchanged.
#[test]
#[ignore = "needs openssl"]
fn configuring_ssl_fails_if_the_list_of_servers_is_malformed() {
    let scratch = Scratch::new();
    install(&scratch, &[]).succeeded();
    let make =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=client -keyout ssl.key -out ssl.crt";
    assert!(scratch.shell(make).status.success());
    let [client, management] =
        ["client", "mgmt_util"].map(|name| format!("root/opt/cloudhsm/etc/cloudhsm_{name}.cfg"));
    let before = scratch.read(&client);
    for content in [r#"{"servers": ["10.0.0.1"]}"#, r#"{"servers": 7}"#, "{}", "[]", "7"] {
        scratch.write(&management, content);
        let line = "root/opt/cloudhsm/bin/configure --ssl --pkey ssl.key --cert ssl.crt";
        let refused = Finished(scratch.shell(line));
        let errors = refused.stderr();
        assert!(
            refused.status() == 1 && errors.contains("array of objects"),
            "{content}: {errors}"
        );
        assert_eq!(scratch.read(&management), content);
        assert_eq!(scratch.read(&client), before);
    }
}

#[test]
fn uninstalling_reports_an_error_if_it_cannot_check_a_file() {
    let scratch = Scratch::new();
    // Use an overlong name, because root would bypass a permission error.
    let long = "x".repeat(300);
    let errors = scratch.run(&["install", "--remove", "--root", &long], "").stderr();
    assert!(errors.contains(".installed-by-kmu: File name too long"), "{errors}");
    std::fs::create_dir_all(scratch.path("root/opt/cloudhsm")).unwrap();
    let manifest = scratch.write("root/opt/cloudhsm/.installed-by-kmu", format!("00 {long}\n"));
    let refused = install(&scratch, &["--remove"]);
    assert!(refused.status() == 1 && refused.stderr().contains("File name too long"));
    assert!(manifest.exists());
}
