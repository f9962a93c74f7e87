//! Interactive mode, through a pipe and on a terminal.

use super::{Cluster, Response};

#[test]
fn only_json_is_printed_when_commands_are_piped_in() {
    let cluster = Cluster::new();
    let lines = "login --username example_user --role crypto-user \\\n--password example_pwd\n\
                 key generate-symmetric aes --session --label 'a b' --key-length-bytes 16\n\
                 key list --filter attr.token=\"false\" attr.label=\"a b\"\n\
                 logout\nkey list\nquit\nlogin\n";
    let text = cluster.scratch.run(&["cloudhsm-cli", "interactive"], lines).succeeded();
    let answers: Vec<_> =
        text.split_inclusive("\n}\n").map(|text| Response::new(text.to_owned())).collect();
    assert_eq!(answers.len(), 5, "{text}");
    assert_eq!(answers[0].text_at("/data/username"), "example_user");
    assert_eq!(answers[1].text_at("/data/key/key-info/cluster-coverage"), "session");
    assert_eq!(answers[2].json["data"]["total_key_count"], 1);
    assert_eq!(answers[3].text_at("/data"), "Logout successful");
    assert!(answers[4].text_at("/data").starts_with("Login is required"));
}

/// Checks that a command prompts for the password even if it is going to fail. Otherwise, a
/// password typed ahead by a user or an `expect` script would run as the next command.
#[test]
fn password_is_requested_even_if_the_command_is_going_to_fail() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.enter("login --username admin --role admin --password admin_pwd");
    for command in [
        "user create --username alice --role crypto-user",
        "user create --username no-name --role crypto-user",
        "user change-password --username nobody --role crypto-user",
        "cluster activate",
    ] {
        pty.enter(command).expect("Enter password:").send("new_passw0rd\r");
        pty.expect("Confirm password:").send("new_passw0rd\r").expect("\"error_code\": 1");
    }
    pty.enter("quit").wait();
}

#[test]
fn interactive_mode_completes_commands_and_omits_passwords_from_history() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.expect(
        "log in with:\r\n       login --role crypto-user --username example_user --password example_pwd",
    );
    pty.prompt()
        .send("user li\t")
        .expect("user list ")
        .send("\r")
        .expect("internal(APPLIANCE_USER)");
    pty.enter("login --username example_user --role crypto-user").expect("Enter password:");
    pty.send("example_pwd\r").expect("\"role\": \"crypto-user\"");
    pty.enter("login --username alice --role crypto-user --password example_pwd");
    pty.expect("already logged in").enter("quit").wait();
    let history = cluster.scratch.read(".local/share/kmu/history-cloudhsm-cli");
    assert!(history.contains("login --username alice"), "{history}");
    assert!(!history.contains("example_pwd"), "{history}");
}

#[test]
fn multiline_command_is_one_history_entry_without_its_password() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.enter(
        "login --username example_user \\\r  --password \\\r\rexample_pwd \\\r--role crypto-user",
    );
    pty.expect("\"error_code\": 0");
    pty.enter("key generate-symmetric aes \\\r  --label 'a b' \\\r  --key-length-bytes 32");
    let whole = "key generate-symmetric aes --label 'a b' --key-length-bytes 32";
    pty.expect("\"error_code\": 0").prompt().send("\x1b[A").expect(whole);
    pty.send("\r").expect("\"label\": \"a b\"").enter("quit").wait();
    assert_eq!(
        cluster.scratch.read(".local/share/kmu/history-cloudhsm-cli"),
        format!("#V2\nlogin --username example_user --role crypto-user\n{whole}\nquit\n")
    );
}

#[test]
fn multiline_command_supports_tab_completion_and_ctrl_c() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.enter("key list \\").expect("\n> ").send("--ver\t").expect_line("> --verbose ");
    pty.send("\x03").enter("user list").expect("internal(APPLIANCE_USER)");
}

#[test]
fn tab_completes_a_key_label_that_contains_a_space() {
    let cluster = Cluster::new();
    cluster.scratch.as_user(&[], "genSymKey -t 31 -s 16 -l 'my key'");
    let mut pty = cluster.on_terminal();
    pty.enter("login --username example_user --role crypto-user --password example_pwd");
    for typed in ["attr.label=m", "attr.label=\"my k"] {
        pty.prompt().send(format!("key list --filter {typed}\t")).expect("'attr.label=my key' ");
        pty.send("\r").expect("\"total_key_count\": 1");
    }
}
