//! Interactive mode, through a pipe and on a terminal.

use super::{Answer, Cluster};

#[test]
fn a_pipe_gets_json_only() {
    let cluster = Cluster::new();
    let lines = "login --username example_user --role crypto-user \\\n--password example_pwd\n\
                 key generate-symmetric aes --session --label 'a b' --key-length-bytes 16\n\
                 key list --filter attr.token=\"false\" attr.label=\"a b\"\n\
                 logout\nkey list\nquit\nlogin\n";
    let text = cluster.scratch.run(&["cloudhsm-cli", "interactive"], lines).succeeded();
    let answers: Vec<_> =
        text.split_inclusive("\n}\n").map(|text| Answer::new(text.to_owned())).collect();
    assert_eq!(answers.len(), 5, "{text}");
    assert_eq!(answers[0].text_at("/data/username"), "example_user");
    assert_eq!(answers[1].text_at("/data/key/key-info/cluster-coverage"), "session");
    assert_eq!(answers[2].json["data"]["total_key_count"], 1);
    assert_eq!(answers[3].text_at("/data"), "Logout successful");
    assert!(answers[4].text_at("/data").starts_with("Login is required"));
}

/// Expect scripts and people type ahead. What they type must not run as a command.
#[test]
fn every_command_for_a_password_asks_for_it_before_it_refuses() {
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
fn a_terminal_has_a_prompt_completion_and_a_history_without_passwords() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.expect(
        "log in with login --role crypto-user --username example_user --password example_pwd",
    );
    pty.enter("user li\t").expect("internal(APPLIANCE_USER)");
    pty.enter("login --username example_user --role crypto-user").expect("Enter password:");
    pty.send("example_pwd\r").expect("\"role\": \"crypto-user\"");
    pty.enter("login --username alice --role crypto-user --password example_pwd");
    pty.expect("already logged in").enter("quit").wait();
    let history = cluster.scratch.read(".local/share/kmu/history-cloudhsm-cli");
    assert!(history.contains("login --username alice"), "{history}");
    assert!(!history.contains("example_pwd"), "{history}");
}
