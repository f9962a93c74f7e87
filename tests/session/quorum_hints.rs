//! Tests the hints about sharing lists, quorum sizes and approval templates.

use crate::support::{Finished, Scratch, keys};

fn run(scratch: &Scratch, line: &str) -> Finished {
    scratch.run(&["--ephemeral", "--login"], line)
}

/// The lines of the template that `help approveToken` shows.
fn template_from_help(scratch: &Scratch) -> Vec<String> {
    let help = scratch.session("help approveToken");
    let (_, template) = help.split_once("The file `template`:\n").unwrap();
    template.lines().take_while(|line| !line.is_empty()).map(String::from).collect()
}

#[test]
fn template_in_the_help_works_and_errors_name_a_line_that_it_lacks() {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "init"], "").succeeded();
    for user in ["alice", "bob"] {
        scratch.write("key.pem", keys::file(&format!("{user}.pub")));
        scratch.run(&["cluster", "register-key", user, "key.pem"], "example_pwd\n").succeeded();
    }
    scratch.as_user(
        &["--strict"],
        "genECCKeyPair -i 2 -l guarded -u 4,5 -m_value 2
         getToken -n 5 -k 7 -u example_user -f token",
    );
    let token = std::fs::read(scratch.path("token")).unwrap();
    for user in ["alice", "bob"] {
        scratch.write(&format!("{user}.sig"), keys::sign(user, &token));
    }
    let template = template_from_help(&scratch);
    assert_eq!(template.len(), 9);
    for at in 0..template.len() {
        let mut lines = template.clone();
        let left_out = lines.remove(at);
        let (name, _) = left_out.trim().split_once(" =").unwrap();
        scratch.write("template", lines.join("\n"));
        for errors in [
            scratch.run(&["--login"], "approveToken -af template").stderr(),
            scratch.run(&["cloudhsm_mgmt_util"], "approveToken template").stderr(),
        ] {
            assert!(errors.contains(&format!("{name:?} line")), "{name}: {errors}");
        }
    }
    scratch.write("template", template.join("\n"));
    let approved = scratch.run(&["--login", "--strict"], "approveToken -af template");
    assert_eq!((approved.status(), approved.stderr()), (0, String::new()));
}

#[test]
fn repeated_user_and_quorum_of_one_get_a_warning() {
    let scratch = Scratch::new();
    for (flags, warning) in [
        ("-u 4,4 -m_value 2", "-u 4,4: user 4 is listed more than once"),
        ("-u 5,4,05", "-u 5,4,05: user 5 is listed more than once"),
        ("-u 4 -m_value 1", "-m_value 1 needs no approval; use 2 or more for a quorum"),
    ] {
        let finished = run(&scratch, &format!("genECCKeyPair -i 2 -l x {flags}"));
        assert!(finished.succeeded().contains("returned: 0x00"));
        assert_eq!(finished.stderr(), format!("kmu: line 1: {warning}\n"));
    }
    for flags in ["-u 4,5 -m_value 2", "-u 4,,5, -m_value 0", "-id 4,4"] {
        assert_eq!(run(&scratch, &format!("genECCKeyPair -i 2 -l 1 {flags}")).stderr(), "");
    }
}

#[test]
fn space_in_a_list_of_users_gets_advice_that_works() {
    let scratch = Scratch::new();
    for command in ["genECCKeyPair -i 2 -l x", "findKey"] {
        for users in ["4, 5", "4 ,5", "4 , 5", "4 5", "4, 5, 6"] {
            let errors = run(&scratch, &format!("{command} -u {users}")).stderr();
            let advice = "; remove the space, and separate user IDs with commas, as in -u 4,5\n";
            assert!(errors.ends_with(advice) && errors.lines().count() == 1, "{users}: {errors}");
        }
        assert_eq!(run(&scratch, &format!("{command} -u 4,5")).stderr(), "");
    }
}
