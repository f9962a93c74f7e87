//! Tests the cluster state that persists from one kmu process to the next.

use crate::support::{LOGIN, Scratch, handle};

pub fn run(scratch: &Scratch, lines: &str) -> String {
    scratch.run(&[], format!("{LOGIN}\n{lines}\n")).succeeded()
}

#[test]
fn keys_and_the_handle_sequence_persist_across_processes() {
    let scratch = crate::new_scratch();
    let first = run(&scratch, "genECCKeyPair -i 14 -l kept -id k1");
    assert_eq!(handle(&first, "private key handle"), 7);
    let second =
        run(&scratch, "findKey -l kept\ngetAttribute -o 7 -a 512 -out a\ngenECCKeyPair -i 2 -l y");
    assert!(second.contains(
        "Total number of keys present 2\n\n number of keys matched from start index 0::1\n6, 7\n"
    ));
    assert_eq!(handle(&second, "private key handle"), 9);
    let before = scratch.read("a");
    run(&scratch, "getAttribute -o 7 -a 512 -out a");
    assert_eq!(scratch.read("a"), before);
}

#[test]
fn deleted_handle_is_not_reused() {
    let scratch = crate::new_scratch();
    run(&scratch, "genECCKeyPair -i 2 -l x\ndeleteKey -k 6\ndeleteKey -k 7");
    let output = run(&scratch, "findSingleKey -k 7\ngenECCKeyPair -i 2 -l y");
    assert!(output.contains("Cfm3FindKey returned: 0xa8"));
    assert_eq!(handle(&output, "public key handle"), 8);
}

#[test]
fn session_keys_do_not_outlive_the_process() {
    let scratch = crate::new_scratch();
    let output = run(&scratch, "genECCKeyPair -i 2 -l x -sess\nfindKey -sess 1");
    assert!(output.contains("\n6, 7\n"));
    let output = run(&scratch, "findKey\ngetKeyInfo -k 7\ngenECCKeyPair -i 2 -l y");
    assert!(output.contains("Total number of keys present 0\n"));
    assert!(output.contains("Cfm3GetKey returned: 0xa8"));
    assert_eq!(handle(&output, "public key handle"), 8);
}

#[test]
fn user_lockout_persists_across_processes() {
    let scratch = crate::new_scratch();
    for _ in 0..5 {
        scratch.run(&[], "loginHSM -u CU -s bob -p wrong_pwd\n");
    }
    let output = scratch.run(&[], "loginHSM -u CU -s bob -p example_pwd\nlistUsers\n").stdout();
    assert!(output.contains("Cfm3LoginHSM returned: 0xa5"), "{output}");
    assert!(output.contains("bob                       NO               5"), "{output}");
    assert!(run(&scratch, "loginStatus").contains("CU has logged-in"));
}

#[test]
fn same_seed_generates_different_keys_on_each_run_against_one_cluster() {
    let scratch = crate::new_scratch();
    let point = || {
        let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n");
        let output = scratch.run(&["--seed", "1"], lines).stdout();
        let key = handle(&output, "public key handle");
        run(&scratch, &format!("getAttribute -o {key} -a 288 -out point"));
        scratch.read("point")
    };
    assert_ne!(point(), point());
}

#[test]
fn users_in_a_cluster_file_are_added_only_when_the_cluster_is_created() {
    let scratch = crate::new_scratch();
    run(&scratch, "findKey");
    scratch
        .write("cluster.toml", "[[user]]\nname = 'late'\ntype = 'CU'\npassword = 'example_pwd'\n");
    let finished = scratch.run(&["--cluster", "cluster.toml"], LOGIN);
    assert!(finished.stdout().contains("Cfm3LoginHSM returned: 0x00"), "{}", finished.stdout());
    assert!(finished.stderr().contains("has no user late"), "{}", finished.stderr());
    let login = "loginHSM -u CU -s late -p example_pwd\ngenECCKeyPair -i 2 -l x\n";
    let finished = scratch.run(&["--cluster", "cluster.toml", "--state", "other"], login);
    assert_eq!(handle(&finished.stdout(), "public key handle"), 6);
}

#[test]
fn recovered_node_has_keys_created_while_it_was_down() {
    let scratch = crate::new_scratch();
    let nodes = |up: bool| format!("[[node]]\nid = 0\n[[node]]\nid = 1\nup = {up}\n");
    scratch.write("down.toml", nodes(false));
    scratch.write("up.toml", nodes(true));
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n");
    let output = scratch.run(&["--cluster", "down.toml"], lines).stdout();
    assert!(output.contains("Node id 1 and err state 0x30000085"), "{output}");
    let lines = format!("{LOGIN}\nfindSingleKey -k 7\n");
    let output = scratch.run(&["--cluster", "up.toml"], lines).stdout();
    assert_eq!(output.matches("Node id 1 and err state 0x00000000").count(), 2, "{output}");
}

#[test]
fn session_key_is_usable_even_if_its_handle_belongs_to_no_existing_hsm() {
    let scratch = crate::new_scratch();
    scratch.write("cluster.toml", "first_handles = [2100177, 2100426]\n");
    let lines = format!(
        "{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\ngetAttribute -o 2100426 -a 3 -out label\n\
         deleteKey -k 2100426\n"
    );
    let output = scratch.run(&["--ephemeral", "--cluster", "cluster.toml"], lines).stdout();
    assert_eq!(handle(&output, "private key handle"), 2_100_426);
    assert!(output.contains("Cfm3DeleteKey returned: 0x00"), "{output}");
    assert_eq!(scratch.read("label"), "OBJ_ATTR_LABEL\nx\n");
}
