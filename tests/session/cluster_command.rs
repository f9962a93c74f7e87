//! `kmu cluster`: init, show, keys, unlock, reset, copy, register-key.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::support::repl::Repl;
use crate::support::{Finished, LOGIN, Scratch, keys};

fn cluster(scratch: &Scratch, arguments: &[&str], input: &str) -> Finished {
    scratch.run(&[&["cluster"], arguments, &["--state", "s"]].concat(), input)
}

fn expect_failure(finished: &Finished) -> String {
    assert_eq!((finished.status(), finished.stdout().as_str()), (1, ""));
    finished.stderr()
}

fn files(scratch: &Scratch) -> BTreeSet<String> {
    let entries = std::fs::read_dir(scratch.path("s"));
    let name = |entry: std::io::Result<std::fs::DirEntry>| entry.unwrap().file_name();
    entries.map_or_else(
        |_| BTreeSet::new(),
        |entries| entries.map(|entry| name(entry).into_string().unwrap()).collect(),
    )
}

fn with_keys(scratch: &Scratch) {
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\ngenSymKey -t 31 -s 16 -l y\n");
    let output = scratch.run(&["--state", "s"], lines).stdout();
    assert!(output.contains("Key Handle: 8"), "{output}");
}

/// Copies a public key from tests/support/keys to key.pem.
fn public_key(scratch: &Scratch, name: &str) {
    scratch.write("key.pem", keys::file(name));
}

#[test]
fn init_creates_a_cluster_and_refuses_to_overwrite_it() {
    let scratch = Scratch::new();
    scratch.write("two.toml", "[[node]]\nid = 3\nup = false\n[[node]]\nid = 4\nup = false\n");
    let finished = cluster(&scratch, &["init", "--cluster", "two.toml"], "");
    assert_eq!(finished.succeeded(), "A cluster of 2 nodes with 6 users was created in s\n");
    let before = std::fs::read(scratch.path("s/cluster.sqlite")).unwrap();
    let finished = cluster(&scratch, &["init"], "");
    assert_eq!(
        expect_failure(&finished),
        "kmu: a cluster already exists in s; to delete it, run: kmu --state s cluster reset\n"
    );
    assert_eq!(std::fs::read(scratch.path("s/cluster.sqlite")).unwrap(), before);
    with_keys(&scratch);
}

#[test]
fn empty_path_for_the_state_directory_is_rejected() {
    let scratch = Scratch::new();
    scratch.run(&["--state", "."], "");
    let before = std::fs::read(scratch.path("cluster.sqlite")).unwrap();
    for action in [&["init"][..], &["show"], &["reset", "--yes"]] {
        let finished = scratch.run(&[&["cluster"], action, &["--state", ""]].concat(), "");
        let reason = "kmu: --state: expected a directory or a URL, found nothing\n";
        assert_eq!(expect_failure(&finished), reason);
    }
    assert_eq!(std::fs::read(scratch.path("cluster.sqlite")).unwrap(), before);
}

/// The exception is `KMU_STATE`, for which an empty value is an error.
#[test]
fn most_environment_variables_are_ignored_if_empty() {
    let scratch = Scratch::new();
    let run = |variables: &[&str], arguments: &[&str]| {
        let empty = variables.iter().map(|name| (name, ""));
        Finished(scratch.command(arguments).envs(empty).output().unwrap())
    };
    let variables = ["CLUSTER", "DIALECT", "FAULTS", "LOCK_TIMEOUT", "PROFILE", "USER"];
    let variables = variables.map(|name| format!("KMU_{name}"));
    let variables = variables.each_ref().map(String::as_str);
    let plain = run(&[], &["--ephemeral", "singlecmd", "loginStatus"]);
    let finished = run(&variables, &["--ephemeral", "singlecmd", "loginStatus"]);
    assert_eq!(finished.0, plain.0);
    assert_eq!(
        run(&variables, &["--ephemeral", "cloudhsm-cli", "cluster", "hsm-info"]).status(),
        0
    );
    let finished = run(&["KMU_STATE"], &["cluster", "init"]);
    let reason = "kmu: KMU_STATE: expected a directory or a URL, found nothing\n";
    assert_eq!(expect_failure(&finished), reason);
}

#[test]
fn show_command_summarizes_the_cluster_without_a_login() {
    let scratch = Scratch::new();
    scratch.write(
        "cluster.toml",
        "fips_mode = false\nsession_node = 1\n[[node]]\nid = 0\nup = false\n[[node]]\nid = 1\n\
         [[node]]\nid = 2\nsynchronization_delay = 2500\ntampered = true\n",
    );
    with_keys(&scratch);
    for _ in 0..2 {
        scratch.run(&["--state", "s"], "loginHSM -u CU -s alice -p wrong_pwd\n");
    }
    for _ in 0..6 {
        scratch.run(&["--state", "s"], "loginHSM -u CU -s bob -p wrong_pwd\n");
    }
    let finished = cluster(&scratch, &["show", "--cluster", "cluster.toml"], "");
    let text = finished.succeeded();
    let size = std::fs::metadata(scratch.path("s/cluster.sqlite")).unwrap().len();
    assert_eq!(
        text,
        format!(
            "Cluster state in s\n  format 2, {size} bytes\n\
             \nUsers\n\
             \x20    id  type   name                             public key  login failures\n\
             \x20     1  PCO    admin                            no          0\n\
             \x20     2  AU     app_user                         no          0\n\
             \x20     3  CU     example_user                     no          0\n\
             \x20     4  CU     alice                            no          2\n\
             \x20     5  CU     bob                              no          5 (locked)\n\
             \x20     6  CU     trent                            no          0\n\
             \nKeys\n  1 public, 1 private, 1 secret\n\
             \nQuorum tokens\n  0\n\
             \nNodes (no FIPS mode, sessions talk to 1)\n\
             \x20     0  down\n\
             \x20     1  up\n\
             \x20     2  up, keys arrive after 2500 ms, tampered with\n"
        )
    );
}

#[test]
fn keys_are_listed_with_size_and_curve() {
    let scratch = Scratch::new();
    let lines = format!(
        "{LOGIN}\ngenECCKeyPair -i 16 -l x -id pair -u 4,5\ngenRSAKeyPair -m 2048 -e 65537 -l r\n\
         genSymKey -t 31 -s 32 -l 'a\x1b]0;b'\n"
    );
    scratch.run(&["--state", "s"], lines);
    let text = cluster(&scratch, &["keys"], "").succeeded();
    let rows = [
        "handle  class    type  size or curve  label             id    owner         shared with",
        "6       public   EC    secp256k1      x                 pair  example_user",
        "7       private  EC    secp256k1      x                 pair  example_user  alice,bob",
        "8       public   RSA   2048           r                       example_user",
        "9       private  RSA   2048           r                       example_user",
        "10      secret   AES   ?              a\\u{1b}]0;b        example_user",
    ];
    assert_eq!(text.lines().count(), rows.len(), "{text}");
    for (line, row) in text.lines().zip(rows) {
        let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(words(line), words(row), "{text}");
    }
    // A secret key's size is encrypted along with the key, so showing it requires a login.
    let mut command = scratch.command(&["--state", "s", "--output", "json", "cluster", "keys"]);
    command.envs([("KMU_USER", "example_user"), ("KMU_PASSWORD", "example_pwd")]);
    let output: Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
    let expected = json!({
        "handle": 10, "class": "secret", "type": "AES", "size": 256, "label": "a\u{1b}]0;b",
        "id": "", "owner": "example_user", "shared_with": [],
    });
    assert_eq!(output["result"]["keys"][4], expected);
    assert_eq!(output["result"]["keys"][1]["shared_with"], json!(["alice", "bob"]));
}

#[test]
fn keys_command_lists_ed25519_and_ml_dsa_keys() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "fips_mode = false");
    let kinds = [
        ("EC", "ED25519"),
        ("ML-DSA", "ML-DSA-44"),
        ("ML-DSA", "ML-DSA-65"),
        ("ML-DSA", "ML-DSA-87"),
    ];
    for (kind, name) in kinds {
        let how = if kind == "EC" {
            "ec --curve ed25519".to_owned()
        } else {
            format!("ml-dsa --mldsa-algorithm {name}")
        };
        let line = format!(
            "--state s --cluster cluster.toml cloudhsm-cli key generate-asymmetric-pair {how} \
             --public-label a --private-label b"
        );
        let mut command = scratch.command(&line.split(' ').collect::<Vec<_>>());
        command.envs([("CLOUDHSM_ROLE", "crypto-user"), ("CLOUDHSM_PIN", "alice:example_pwd")]);
        Finished(command.output().unwrap()).succeeded();
    }
    let text = cluster(&scratch, &["keys"], "").succeeded();
    let rows = text.lines().skip(1).map(|row| row.split_whitespace().collect::<Vec<_>>());
    let shown: Vec<_> = rows.map(|row| (row[2], row[3])).collect();
    assert_eq!(shown, kinds.map(|kind| [kind; 2]).concat());
}

#[test]
fn cluster_commands_can_print_json() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    for arguments in
        [["--output", "json", "cluster", "show"], ["cluster", "show", "--output", "json"]]
    {
        let finished = scratch.run(&[&["--state", "s"], &arguments[..]].concat(), "");
        let object: Value = serde_json::from_str(&finished.succeeded()).unwrap();
        assert_eq!((&object["command"], &object["ok"]), (&json!("cluster show"), &json!(true)));
        let cluster = &object["result"]["cluster"];
        assert_eq!(cluster["keys"], json!({ "public": 1, "private": 1, "secret": 1 }));
        assert_eq!(cluster["users"][2]["name"], "example_user");
        assert_eq!(cluster["nodes"].as_array().unwrap().len(), 3);
    }
    let finished = cluster(&scratch, &["init", "--output", "json"], "");
    let object: Value = serde_json::from_str(&finished.stdout()).unwrap();
    assert_eq!((finished.status(), &object["ok"]), (1, &json!(false)));
}

#[test]
fn a_locked_account_can_be_unlocked() {
    let scratch = Scratch::new();
    let log_in = |password: &str| {
        let line = format!("loginHSM -u CU -s alice -p {password}\n");
        let finished = scratch.run(&["--state", "s"], line);
        assert!(!finished.stdout().contains("unlock"));
        (finished.stdout().contains("Cfm3LoginHSM returned: 0x00"), finished.stderr())
    };
    for _ in 0..5 {
        let (success, reason) = log_in("wrong_pwd");
        assert!(!success && reason.contains("incorrect password"), "{reason}");
    }
    let (success, reason) = log_in("example_pwd");
    assert!(!success && reason.contains(" cluster unlock alice"), "{reason}");
    assert_eq!(cluster(&scratch, &["unlock", "alice"], "").succeeded(), "alice can log in again\n");
    assert!(log_in("example_pwd").0);
    let finished = cluster(&scratch, &["unlock", "nobody"], "");
    assert!(expect_failure(&finished).contains("there is no user \"nobody\""));
}

#[test]
fn commands_that_need_an_existing_cluster_do_not_create_one() {
    let scratch = Scratch::new();
    public_key(&scratch, "rsa.pub");
    for arguments in [&["show"][..], &["reset", "--yes"], &["register-key", "alice", "key.pem"]] {
        let finished = cluster(&scratch, arguments, "example_pwd\n");
        assert_eq!(
            expect_failure(&finished),
            "kmu: there is no cluster in s; to create one, run: kmu --state s cluster init\n",
            "{arguments:?}"
        );
        assert!(!scratch.path("s").exists(), "{arguments:?}");
    }
    let finished = scratch.run(&["--ephemeral", "cluster", "init"], "");
    assert!(
        expect_failure(&finished).starts_with("kmu: --ephemeral can't be used with kmu cluster")
    );
}

#[test]
fn copy_does_not_advise_deleting_the_destination_or_creating_the_source() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    let copy = |from, to| scratch.run(&["cluster", "copy", from, to], "");
    copy("s", "backup").succeeded();

    assert_eq!(
        expect_failure(&copy("s", "backup")),
        "kmu: a cluster already exists in backup; choose another destination\n"
    );
    assert_eq!(
        expect_failure(&copy("misspelled", "restored")),
        "kmu: there is no cluster in misspelled; check the path or URL of the source\n"
    );
    assert!(!scratch.path("misspelled").exists() && !scratch.path("restored").exists());
}

#[test]
fn backup_and_restore_suggest_copy() {
    let scratch = Scratch::new();
    let tip = "tip: to back up or restore a cluster, use 'kmu cluster copy FROM TO'\n";
    for line in ["cluster backup", "cluster restore a b", "--state s cluster restore --help"] {
        let finished = scratch.run(&line.split(' ').collect::<Vec<_>>(), "");
        let errors = finished.stderr();
        assert_eq!(finished.status(), 2);
        assert!(errors.contains(tip) && !errors.contains("reset"), "{errors}");
    }

    for arguments in [&["--help"][..], &["cluster", "--help"], &["cluster", "copy", "--help"]] {
        let help = scratch.run(arguments, "").succeeded();
        assert!(help.contains("back up") && help.contains("restore"), "{help}");
    }
}

#[test]
fn creating_a_cluster_below_an_unexpanded_tilde_causes_a_warning() {
    let warning = "kmu: ~ wasn't expanded, so the new cluster is in ./~/x; for your home \
                   directory, use $HOME instead of ~\n";
    for (line, expected) in [
        ("--state=~/x listUsers", warning),
        ("--state=~/x cloudhsm-cli user list", warning),
        ("--state=~/x cluster init", warning),
        ("cluster copy s ~/x", warning),
        ("--state=./~/x cluster init", ""),
    ] {
        let scratch = Scratch::new();
        cluster(&scratch, &["init"], "").succeeded();
        let finished = scratch.run(&line.split(' ').collect::<Vec<_>>(), "");
        assert_eq!((finished.status(), finished.stderr().as_str()), (0, expected), "{line}");
        assert!(scratch.path("~/x/cluster.sqlite").exists(), "{line}");

        let reopened = scratch.run(&["--state=~/x", "listUsers"], "");
        assert_eq!((reopened.status(), reopened.stderr().as_str()), (0, ""), "{line}");
    }
}

#[test]
fn reset_deletes_only_files_that_kmu_created() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    scratch.write("s/history", "#V2\n");
    scratch.write("s/mine", "mine");
    std::fs::create_dir(scratch.path("s/history.d")).unwrap();
    let finished = cluster(&scratch, &["reset"], "yes\n");
    assert_eq!(
        expect_failure(&finished),
        "kmu: can't ask for confirmation without a terminal; pass --yes to delete the cluster\n"
    );
    assert!(files(&scratch).contains("cluster.sqlite"));
    let finished = cluster(&scratch, &["reset", "--yes"], "");
    assert_eq!(
        finished.succeeded(),
        "The cluster in s was deleted; other files there were left alone\n"
    );
    assert_eq!(files(&scratch), BTreeSet::from(["mine".to_owned(), "history.d".to_owned()]));

    let scratch = Scratch::new();
    with_keys(&scratch);
    assert_eq!(
        cluster(&scratch, &["reset", "--yes"], "").succeeded(),
        "The cluster in s was deleted\n"
    );
    assert!(!scratch.path("s").exists());
    with_keys(&scratch);
}

#[test]
fn reset_refuses_a_directory_that_is_not_a_cluster() {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("s")).unwrap();
    scratch.write("s/cluster.sqlite", "my own notes, under an unlucky name");
    let finished = cluster(&scratch, &["reset", "--yes"], "");
    assert_eq!(expect_failure(&finished), "kmu: s is not the state of a cluster\n");
    std::fs::remove_file(scratch.path("s/cluster.sqlite")).unwrap();
    let database = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    database.execute_batch("CREATE TABLE keys (x); PRAGMA user_version = 1").unwrap();
    drop(database);
    scratch.write("s/history", "of mankind");
    let finished = cluster(&scratch, &["reset", "--yes"], "");
    assert_eq!(expect_failure(&finished), "kmu: s is not the state of a cluster\n");
    assert_eq!(
        files(&scratch),
        BTreeSet::from(["cluster.sqlite".to_owned(), "history".to_owned()])
    );
}

#[test]
fn reset_refuses_a_cluster_that_is_in_use() {
    let scratch = Scratch::new();
    let mut session = Repl::start(&scratch, &["--state", "s"]);
    session.send(LOGIN);
    let finished = cluster(&scratch, &["reset", "--yes"], "");
    assert_eq!(expect_failure(&finished), "kmu: another process is using the cluster\n");
    assert!(session.send("genECCKeyPair -i 2 -l x").contains("private key handle: 7"));
    session.finish();
    cluster(&scratch, &["reset", "--yes"], "").succeeded();
}

#[test]
fn user_must_give_their_password_to_register_a_key() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    public_key(&scratch, "rsa.pub");
    let register = ["register-key", "alice", "key.pem"];
    let users = || scratch.run(&["--state", "s"], "listUsers\n").stdout();
    let finished = cluster(&scratch, &register, "wrong_pwd\n");
    assert_eq!(expect_failure(&finished), "kmu: HSM Error: RET_USER_LOGIN_FAILURE\n");
    assert!(users().contains("alice                     NO               1"), "{}", users());
    let finished = cluster(&scratch, &register, "example_pwd\n");
    assert_eq!(finished.succeeded(), "The public key of alice was registered\n");
    assert!(users().contains("alice                     YES              0"), "{}", users());
    // Registering again replaces the key. Another user can't register the same key.
    cluster(&scratch, &register, "example_pwd").succeeded();
    let register = ["register-key", "admin", "key.pem"];
    let finished = cluster(&scratch, &register, "admin_pwd\r\n");
    assert!(expect_failure(&finished).contains("alice has registered this key"));
    public_key(&scratch, "trent.pub");
    cluster(&scratch, &register, "admin_pwd\r\n").succeeded();
    let finished = cluster(&scratch, &["register-key", "nobody", "key.pem"], "example_pwd\n");
    assert!(expect_failure(&finished).contains("user with this name doesn't exist"));
}

#[test]
fn account_is_locked_after_five_wrong_passwords_when_registering_a_key() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    public_key(&scratch, "rsa.pub");
    for _ in 0..5 {
        expect_failure(&cluster(&scratch, &["register-key", "alice", "key.pem"], "wrong_pwd\n"));
    }
    let finished = cluster(&scratch, &["register-key", "alice", "key.pem"], "example_pwd\n");
    assert!(expect_failure(&finished).contains("locked after too many login failures"));
}

#[test]
fn only_2048_bit_rsa_public_keys_can_be_registered() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    let register =
        |file| expect_failure(&cluster(&scratch, &["register-key", "alice", file], "x\n"));
    assert!(register("none.pem").starts_with("kmu: public key none.pem: No such file"));
    public_key(&scratch, "rsa1024.pub");
    let unsuitable = "kmu: public key key.pem: it is not an RSA public key of 2048 bits\n";
    assert_eq!(register("key.pem"), unsuitable);
    public_key(&scratch, "ec.pub");
    assert_eq!(register("key.pem"), unsuitable);
    scratch.write("private.pem", keys::file("rsa.pem"));
    let refusal = register("private.pem");
    assert!(refusal.starts_with("kmu: public key private.pem: "), "{refusal}");
}

#[test]
fn public_key_paths_are_relative_to_the_cluster_file() {
    let scratch = Scratch::new();
    public_key(&scratch, "rsa.pub");
    std::fs::create_dir(scratch.path("d")).unwrap();
    std::fs::rename(scratch.path("key.pem"), scratch.path("d/alice.pem")).unwrap();
    let user = "[[user]]\nname = 'alice'\ntype = 'CU'\npassword = 'example_pwd'\n";
    scratch.write("d/cluster.toml", format!("{user}quorum_public_key = 'alice.pem'\n"));
    let finished = scratch.run(&["--ephemeral", "--cluster", "d/cluster.toml"], "listUsers\n");
    assert!(finished.stdout().contains("alice                     YES"), "{}", finished.stdout());
    scratch.write("d/cluster.toml", format!("{user}quorum_public_key = 'none.pem'\n"));
    let finished = scratch.run(&["--ephemeral", "--cluster", "d/cluster.toml"], "");
    assert_eq!(finished.status(), 255);
    let error = finished.stderr();
    assert!(error.contains("the public key d/none.pem of user alice: No such file"), "{error}");
}

#[test]
fn stored_cluster_opens_without_its_cluster_file() {
    let scratch = Scratch::new();
    scratch.write("mine.toml", "[[user]]\nname = 'mine'\ntype = 'CU'\npassword = 'example_pwd'\n");
    scratch
        .write("other.toml", "[[user]]\nname = 'other'\ntype = 'CU'\npassword = 'example_pwd'\n");
    scratch.run(&["--cluster", "mine.toml", "--state", "s", "cluster", "init"], "").succeeded();
    for (file, expected) in
        [(None, ""), (Some("mine.toml"), ""), (Some("other.toml"), "no user other")]
    {
        let options: Vec<_> = file.into_iter().flat_map(|file| ["--cluster", file]).collect();
        let login = "loginHSM -u CU -s mine -p example_pwd\n";
        let finished = scratch.run(&[&["--state", "s"], &options[..]].concat(), login);
        assert!(finished.stdout().contains("Cfm3LoginHSM returned: 0x00"), "{}", finished.stdout());
        assert!(finished.stderr().contains(expected), "{file:?}: {}", finished.stderr());
        assert_eq!(finished.stderr().is_empty(), expected.is_empty(), "{}", finished.stderr());
    }
}

#[test]
fn exactly_one_concurrent_init_succeeds() {
    for _ in 0..3 {
        let scratch = Scratch::new();
        let children: Vec<_> = (0..4)
            .map(|_| {
                let mut command = scratch.command(&["--state", "s", "cluster", "init"]);
                command.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped());
                command.spawn().unwrap()
            })
            .collect();
        let outputs: Vec<_> =
            children.into_iter().map(|child| child.wait_with_output().unwrap()).collect();
        let made = outputs.iter().filter(|output| output.status.success()).count();
        assert_eq!(made, 1, "{outputs:?}");
    }
}

#[test]
fn reset_refuses_a_symlinked_database() {
    let scratch = Scratch::new();
    assert_eq!(scratch.run(&["--state", "real", "cluster", "init"], "").status(), 0);
    std::fs::create_dir(scratch.path("s")).unwrap();
    let real = scratch.path("real/cluster.sqlite");
    std::os::unix::fs::symlink(&real, scratch.path("s/cluster.sqlite")).unwrap();
    let finished = scratch.run(&["--state", "s", "cluster", "reset", "--yes"], "");
    assert_eq!(finished.status(), 1);
    assert!(finished.stderr().contains("is not a plain file"), "{}", finished.stderr());
    assert!(real.is_file() && scratch.path("s/cluster.sqlite").is_symlink());
}

#[test]
fn missing_password_does_not_count_as_a_failed_login() {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "init"], "");
    scratch.write("alice.pub", keys::file("alice.pub"));
    let register = scratch.run(&["cluster", "register-key", "alice", "alice.pub"], "");
    assert!(register.stderr().contains("expected a password on standard input"));
    let shown = scratch.run(&["cluster", "show"], "").stdout();
    let alice = shown.lines().find(|line| line.contains("alice")).unwrap();
    assert!(alice.ends_with(" 0"), "{alice}");
}

/// Uses strace to inject the NFS magic number (0x6969) into the result of `statfs`.
#[test]
#[ignore = "needs strace"]
fn init_on_nfs_warns_and_suggests_postgresql() {
    let scratch = Scratch::new();
    let inject = "inject=statfs:poke_exit=@arg2=6969000000000000";
    let strace = ["-f", "-o", "/dev/null", "-e", "trace=statfs", "-e", inject, "--"];
    let run = |arguments: &[&str]| {
        let mut command = scratch.traced(&strace, &[&["--state", "s"], arguments].concat());
        Finished(command.output().unwrap()).stderr()
    };
    let warning = "kmu: s is on a network file system (NFS): use this cluster from only one \
                   machine, or store it in PostgreSQL (docs/guides/shared-cluster.md)\n";
    assert_eq!(run(&["cluster", "init"]), warning);
    assert_eq!(run(&["singlecmd", "listUsers"]), "");
}

#[test]
fn empty_password_does_not_count_as_a_failed_login() {
    let scratch = Scratch::new();
    assert_eq!(scratch.run(&["cluster", "init"], "").status(), 0);
    scratch.write("key.pem", crate::support::keys::file("rsa.pub"));
    let before = scratch.run(&["cluster", "show"], "").stdout();
    let refused = scratch.run(&["cluster", "register-key", "alice", "key.pem"], "\n");
    assert!(refused.stderr().contains("the password is empty"), "{}", refused.stderr());
    assert_eq!(scratch.run(&["cluster", "show"], "").stdout(), before);
}

#[test]
fn password_that_is_not_utf8_does_not_count_as_a_failed_login() {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "init"], "").succeeded();
    public_key(&scratch, "rsa.pub");
    let before = scratch.run(&["cluster", "show"], "").succeeded();

    let finished = scratch.run(&["cluster", "register-key", "alice", "key.pem"], b"passw\xf6rd\n");
    assert_eq!(expect_failure(&finished), "kmu: the password is not valid UTF-8\n");
    assert_eq!(scratch.run(&["cluster", "show"], "").succeeded(), before);
}

#[test]
#[ignore = "needs strace"]
fn registering_a_key_fails_if_it_cannot_be_flushed_to_disk() {
    let scratch = Scratch::new();
    with_keys(&scratch);
    public_key(&scratch, "rsa.pub");
    let password = std::fs::File::open(scratch.write("password", "example_pwd\n")).unwrap();
    let strace = ["-f", "-o", "trace", "-e", "inject=fdatasync:error=EIO"];
    let register = ["cluster", "register-key", "alice", "key.pem", "--state", "s"];
    let finished = Finished(scratch.traced(&strace, &register).stdin(password).output().unwrap());
    assert!(expect_failure(&finished).contains("Input/output error"), "{}", finished.stderr());
}

#[test]
fn keys_command_lists_a_corrupted_key_with_a_warning() {
    let scratch = Scratch::new();
    scratch.run(&["--state", "s"], format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l mine\n")).succeeded();
    let database = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    database.execute("UPDATE keys SET sealed = x'00'", []).unwrap();
    drop(database);
    let finished = cluster(&scratch, &["keys", "--login"], "");
    assert!(finished.stderr().contains("key 6 is damaged"), "{}", finished.stderr());
    assert!(finished.status() == 0 && finished.stdout().contains("mine"));
}
