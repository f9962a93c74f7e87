//! Warnings about settings and environment variables that are accepted but have no effect.

use crate::support::{Finished, LOGIN, Scratch, user_entry};

const PAIR: &str = "genECCKeyPair -i 2 -l k";

/// Logs in to the persistent cluster with the given cluster file, runs `lines`, and returns stderr.
fn warnings(scratch: &Scratch, cluster_file: &str, lines: &str) -> String {
    scratch.write("cluster.toml", cluster_file);
    let finished = scratch.run(&["--cluster", "cluster.toml"], format!("{LOGIN}\n{lines}\n"));
    finished.succeeded();
    finished.stderr()
}

/// The `first_handles` setting lists the initial handles.
#[test]
fn keeping_the_same_initial_handles_causes_no_warning() {
    let scratch = Scratch::new();
    let session_key = "genSymKey -t 31 -s 32 -l s -sess";
    for lines in ["", PAIR, "deleteKey -k 262177", session_key, PAIR, "deleteKey -k 262179", ""] {
        assert_eq!(warnings(&scratch, "first_handles = [262179, 262177, 9]", lines), "", "{lines}");
    }
    assert_eq!(warnings(&scratch, "first_handles = []", ""), "");
}

#[test]
fn changing_the_initial_handles_of_an_existing_cluster_causes_a_warning() {
    let many_keys = [PAIR; 20].join("\n");
    for (created_with, lines) in [
        ("", ""),
        ("", PAIR),
        ("", &many_keys),
        ("first_handles = [262177, 262179]", ""),
        ("first_handles = [262179, 262177, 9]", PAIR),
        ("first_handles = [262179, 33]", PAIR),
    ] {
        let scratch = Scratch::new();
        warnings(&scratch, created_with, lines);
        let warning = warnings(&scratch, "first_handles = [262179, 262177]", "");
        let expected = "first_handles in cluster.toml has no effect";
        assert!(warning.contains(expected), "{created_with}, {lines}: {warning}");
    }
}

/// A cluster file that lists no users causes no warning, even if the default users are missing.
#[test]
fn adding_a_user_to_the_settings_of_an_existing_cluster_causes_a_warning() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "fips_mode = false");
    scratch.run(&["cluster", "init", "--factory"], "").succeeded();
    assert_eq!(scratch.run(&["--cluster", "cluster.toml"], "").stderr(), "");

    let (scratch, users) = (Scratch::new(), user_entry("Example_User", "CU"));
    assert_eq!(warnings(&scratch, &users, "") + &warnings(&scratch, &users, ""), "");
    let warning = warnings(&scratch, &(users + &user_entry("carol", "CU")), "");
    assert!(warning.contains("the cluster has no user carol"), "{warning}");
}

#[test]
fn injecting_a_fault_for_an_unknown_user_or_node_causes_a_warning() {
    for (cluster_file, expected) in [
        ("faults = ['sign: down user alcie']", "user \"alcie\", who doesn't exist"),
        ("faults = ['sign: down user “alice”']", "has a curly quote"),
        ("[[fault]]\non = 'sign'\nnode = 9\ndown = true", "node 9, which isn't in the cluster"),
    ] {
        let scratch = Scratch::new();
        for _new_or_stored in 0..2 {
            let warning = warnings(&scratch, cluster_file, "");
            assert!(warning.contains(expected), "{cluster_file}: {warning}");
        }
        assert_eq!(warnings(&scratch, "faults = ['sign: down user Alice node 2']", ""), "");
    }
}

#[test]
fn a_misspelled_variable_gets_a_warning() {
    for (name, meant) in [
        ("KMU_FAULT", Some("KMU_FAULTS")),
        ("KMU_SATE", Some("KMU_STATE")),
        ("KMU_STATE_DIR", Some("KMU_STATE")),
        ("kmu_profile", Some("KMU_PROFILE")),
        ("KMU_PKCS11_LOG", None),
        ("KMU_PASSWORD_FILE", None),
        ("KMU_PATH", None),
    ] {
        let scratch = Scratch::new();
        let output = scratch.command(&["--ephemeral"]).env(name, "x").output().unwrap();
        let expected =
            meant.map(|it| format!("kmu: the variable {name} has no effect; did you mean {it}?\n"));
        assert_eq!(Finished(output).stderr(), expected.unwrap_or_default());
    }
}

#[test]
fn cluster_remembers_the_hsm_type_that_it_was_created_with() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "hsm_type = 'hsm1.medium'\nunreachable = true");
    scratch.run(&["--cluster", "cluster.toml", "cluster", "init"], "").succeeded();
    assert!(
        scratch.as_user(&[], "getPartitionInfo").contains("MaxKeys                     : 3300")
    );
}
