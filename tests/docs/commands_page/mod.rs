//! The page of all commands, docs/reference/commands.md, which follows from their declarations:
//! `UPDATE_DOCS=1 cargo test --test docs` writes it anew.

mod section;

use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::language::Group;

use crate::support::LOGIN;

fn heading(group: Group) -> &'static str {
    match group {
        Group::Administration => "information and login",
        Group::Quorum => "approval by several users",
        Group::AsymmetricGeneration => "new key pairs",
        Group::SymmetricGeneration => "new symmetric keys",
        Group::Transfer => "import, export and wrapping",
        Group::KeyManagement => "existing keys",
        Group::Certificates => "certificates",
        Group::Masked => "copies for the same cluster",
        Group::Crypto => "signatures and encrypted files",
        Group::Helper => "helpers",
    }
}

fn render() -> String {
    let mut text = format!(
        "<!-- Written by `UPDATE_DOCS=1 cargo test --test docs`; changes here are lost. -->\n\
         # The commands of key_mgmt_util\n\n\
         `help` lists them, `help COMMAND` explains one, and `COMMAND -h` shows its help as the real program lays it out.\n\
         `exit` (or `quit`) ends the session. Flags stand in any order.\n\n\
         The examples run on a new cluster, after `{LOGIN}`.\n\n\
         [Access](../../tests/trust/access.md) says who may run a command, and [Compatibility](compatibility.md#each-command) what differs\n\
         from the real tool.\n\n\
         | for | commands |\n|---|---|\n"
    );
    for group in COMMANDS.chunk_by(|one, next| one.group == next.group) {
        let links = group.iter().map(|command| {
            let name = command.name();
            format!("[{name}](#{})", name.to_lowercase())
        });
        let links = links.collect::<Vec<_>>().join(", ");
        text += &format!("| {} | {links} |\n", heading(group[0].group));
    }
    for command in COMMANDS {
        text += &section::render(command);
    }
    text
}

#[test]
fn the_page_is_what_the_commands_declare() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/commands.md");
    let text = render();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(file, &text).unwrap();
    }
    let kept = std::fs::read_to_string(file).unwrap();
    assert!(kept == text, "{file} is old: `UPDATE_DOCS=1 cargo test --test docs` writes it again");
}
