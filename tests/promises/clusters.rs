//! Tests that clusters written by earlier versions of kmu open without losing anything.
//!
//! The fixtures are the directories in `clusters`. Most hold a database, commands for each tool
//! (`TOOL.in`), the expected output (`TOOL.out`), and the files that those commands must write
//! (`written/`). Files named `library` are for the PKCS#11 library's own tests, and list what it
//! must find.
//!
//! When the storage format changes, add a fixture made by the first version that writes the new
//! format. Run with `KMU_FREEZE=1` to create its `.out` files.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use serde_json::{Deserializer, Value};

use crate::support::postgres::Server;
use crate::support::repl::Repl;
use crate::support::{LOGIN, Scratch, keys};

/// A checked-in cluster fixture: its directory and the name of its database file.
pub type Cluster = (&'static str, &'static str);

/// The fixtures in version 1 of the storage format. The second is half migrated: an earlier kmu
/// migrated its users, but skipped its keys.
pub const FORMAT_1: [Cluster; 2] =
    [("format-1", "cluster.sqlite"), ("format-1", "opened-by-20432e0.sqlite")];

const FORMAT_2: Cluster = ("format-2", "cluster.sqlite");

const BASELINE: Cluster = ("by-1cda412", "cluster.sqlite");

/// Fixtures with objects created by the PKCS#11 library with `pkcs11 = "standard"`. `BASELINE`
/// contains PKCS#11 objects too.
const STANDARD_MODE: [Cluster; 2] =
    [("by-7c10a27", "cluster.sqlite"), ("by-a7d4a53", "cluster.sqlite")];

/// The tools in the order in which they run, with their arguments. The last one modifies the
/// cluster.
const TOOLS: [(&str, &[&str]); 3] = [
    ("cloudhsm_mgmt_util", &["--echo", "cloudhsm_mgmt_util"]),
    ("cloudhsm-cli", &["cloudhsm-cli", "interactive"]),
    ("key_mgmt_util", &["--echo"]),
];

/// The command-line options that open a cluster copied by `restore`.
pub const OPTIONS: [&str; 4] = ["--state", "s", "--cluster", "cluster.toml"];

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises/clusters").join(name)
}

/// The files directly in `folder`.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
    entries.filter(|path| path.is_file()).collect()
}

/// Copies a cluster fixture, and sets the permissions that Git doesn't preserve.
pub fn restore((name, state): Cluster) -> Scratch {
    let scratch = Scratch::new();
    for file in files(&folder(name)) {
        let name = file.file_name().unwrap().to_str().unwrap();
        scratch.write(name, std::fs::read(&file).unwrap());
    }
    std::fs::create_dir(scratch.path("s")).unwrap();
    std::fs::rename(scratch.path(state), scratch.path("s/cluster.sqlite")).unwrap();
    for (path, mode) in [("s", 0o700), ("s/cluster.sqlite", 0o600)] {
        std::fs::set_permissions(scratch.path(path), PermissionsExt::from_mode(mode)).unwrap();
    }
    scratch
}

/// Runs each tool on a cluster, and compares its output and the files that it writes with the
/// checked-in snapshots.
fn check(scratch: &Scratch, folder: &Path, state: &str) {
    let mut asked = 0;
    for (tool, mode) in TOOLS {
        let input = scratch.path(&format!("{tool}.in"));
        if !input.exists() {
            continue;
        }
        // The quorum tokens in the fixtures expire after ten minutes. The virtual clock always
        // starts at the same time, so they stay valid whenever the test runs.
        let options = ["--state", state, "--cluster", "cluster.toml", "--clock", "virtual"];
        let finished = scratch.run(&[&options, mode].concat(), std::fs::read(input).unwrap());
        assert_eq!(finished.status(), 0, "{}", finished.stderr());
        let (answers, frozen) = (finished.stdout(), folder.join(format!("{tool}.out")));
        if !frozen.exists() && std::env::var_os("KMU_FREEZE").is_some() {
            std::fs::write(&frozen, &answers).unwrap();
        }
        let frozen = std::fs::read_to_string(frozen).unwrap();
        if tool == "cloudhsm-cli" {
            compare_json(&frozen, &answers);
        } else {
            assert_eq!(answers, frozen, "{state} {tool}");
        }
        asked += 1;
    }
    let written = files(&folder.join("written"));
    assert!(asked > 0 && written.len() > 2);
    for frozen in written {
        let name = frozen.file_name().unwrap().to_str().unwrap();
        let now = std::fs::read(scratch.path(name)).unwrap();
        assert!(now == std::fs::read(&frozen).unwrap(), "{state} {name}");
    }
    assert!(!scratch.path("never").exists());
}

/// Responses may gain fields, but existing fields must not change.
fn compare_json(frozen: &str, now: &str) {
    let answers = |text: &str| -> Vec<Value> {
        Deserializer::from_str(text).into_iter().map(|answer| answer.unwrap()).collect()
    };
    // Earlier versions wrongly printed an Ed25519 point as an OCTET STRING.
    let frozen =
        frozen.replace(r#""ec-point": "0x0420"#, r#""ec-point": "0x302a300506032b6570032100"#);
    let (frozen, now) = (answers(&frozen), answers(now));
    assert_eq!(frozen.len(), now.len());
    for (frozen, now) in frozen.iter().zip(&now) {
        assert!(is_superset(now, frozen), "{now:#}\nlacks a part of\n{frozen:#}");
    }
}

fn is_superset(now: &Value, frozen: &Value) -> bool {
    match (now, frozen) {
        (Value::Object(now), Value::Object(frozen)) => frozen
            .iter()
            .all(|(name, value)| now.get(name).is_some_and(|now| is_superset(now, value))),
        (Value::Array(now), Value::Array(frozen)) => {
            now.len() == frozen.len()
                && now.iter().zip(frozen).all(|(now, old)| is_superset(now, old))
        }
        _ => now == frozen,
    }
}

#[test]
fn clusters_from_earlier_versions_still_give_the_recorded_output() {
    for cluster in FORMAT_1.into_iter().chain([FORMAT_2, BASELINE]).chain(STANDARD_MODE) {
        check(&restore(cluster), &folder(cluster.0), "s");
    }
}

#[test]
#[ignore = "needs postgresql"]
fn old_postgres_cluster_matches_its_output_snapshots() {
    let server = Server::common();
    let scratch = restore(FORMAT_2);
    server.sql(&scratch.read("postgresql.sql"));
    check(&scratch, &folder(FORMAT_2.0), &server.url("frozen", ""));
}

#[test]
fn copies_of_clusters_from_earlier_versions_give_the_recorded_output() {
    for cluster in FORMAT_1.into_iter().chain([BASELINE]).chain(STANDARD_MODE) {
        let scratch = restore(cluster);
        scratch.run(&["cluster", "copy", "s", "copy"], "").succeeded();
        check(&scratch, &folder(cluster.0), "copy");
    }
}

#[test]
#[ignore = "needs postgresql"]
fn cluster_from_an_earlier_version_gives_the_same_output_after_a_copy_to_postgres() {
    let server = Server::common();
    let scratch = restore(BASELINE);
    let copy = server.url("copied", "");
    scratch.run(&["cluster", "copy", "s", &copy], "").succeeded();
    check(&scratch, &folder(BASELINE.0), &copy);
}

/// Skips the half-migrated fixture, `FORMAT_1[1]`, which lost its certificates when an earlier kmu
/// opened it.
#[test]
fn certificates_survive_an_upgrade_from_the_first_storage_format() {
    let scratch = restore(FORMAT_1[0]);
    let lines = format!("{LOGIN}\ngetCert -f again -s 8\n");
    assert_eq!(scratch.run(&OPTIONS, lines).status(), 0);
    assert_eq!(scratch.read("again"), scratch.read("certificate"));
}

/// In the fixture, `example_user` and `bob` have registered quorum keys, and can jointly approve
/// the use of key 20.
#[test]
fn quorum_keys_registered_by_an_earlier_version_can_still_approve_tokens() {
    let scratch = restore(FORMAT_2);
    let mut session = Repl::start(&scratch, &OPTIONS);
    session.send(LOGIN);
    session.send("getToken -n 5 -k 20 -u example_user -f token");
    let token = std::fs::read(scratch.path("token")).unwrap();
    let mut template = String::from(
        "Token File Path = ;\nMulti Token File Path = token;\nNumber of Approvals = 2;\n",
    );
    for (user, key) in [("example_user", "trent"), ("bob", "bob")] {
        scratch.write(user, keys::sign(key, &token));
        template +=
            &format!("Approver Type = 1;\nApprover Name = {user};\nApproval File = {user};\n");
    }
    scratch.write("template", template);
    let approved = session.send("approveToken -af template");
    assert!(approved.contains("returned: 0x00"), "{approved}");
    let signed = session.send("sign -f message -k 20 -m 18 -out signature");
    assert!(signed.contains("Cfm3Sign returned: 0x00"), "{signed}");
}

#[test]
fn quorum_key_registered_before_an_upgrade_cannot_be_taken_by_another_user() {
    for cluster in FORMAT_1 {
        let scratch = restore(cluster);
        let register = ["cluster", "register-key", "alice", "approver.pem"];
        let refused = scratch.run(&[&OPTIONS[..], &register].concat(), "example_pwd\n").stderr();
        assert!(refused.contains("example_user has registered this key"), "{refused}");
    }
}
