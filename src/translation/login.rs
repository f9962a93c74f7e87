//! Translates logins into the environment variables that `cloudhsm-cli` reads its credentials from.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::flag_values::Flags;
use super::new_command::{CommandKind, NewCommand};
use super::script::ScriptWriter;
use super::word::ShellWord;
use crate::tools::key_mgmt_util::commands;

/// Matches an expansion with a literal default, such as `${PIN:-secret}` or `${PINS[0]=secret}`.
static LITERAL_DEFAULT: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let pattern = r#"(?x)
        (?<start> \$\{ !? \w+ (\[ [^\]]* \])? :? [-=+] )
        (?<default>
            ( "[^$`"][^"]*" | '[^']*' | \\. | [^$`"}] )
            ( "[^"]*" | '[^']*' | \\. | \$\{[^}]*\} | [^}] )*
        ) \}"#;
    Regex::new(pattern).ok()
});

/// Translates `loginHSM` into an `export` that applies to all later commands.
pub fn log_in(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let variables = translate_login_flags(script, flags)?;
    Ok(NewCommand::new(CommandKind::Login, format!("export {variables}")))
}

/// Translates the `loginHSM` prefix of a `singlecmd` call. Returns the variable assignments to put
/// before the new command, and the number of words consumed.
pub fn before_command(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
) -> Result<(String, usize), String> {
    let Some(login) =
        commands::find("loginHSM").filter(|_| words.first().is_some_and(|it| it.is("loginHSM")))
    else {
        return Ok((String::new(), 0));
    };
    let unknown = login.walk(&words[1..]).into_iter().find(|argument| argument.flag.is_none());
    let end = unknown.map_or(words.len(), |argument| argument.at + 1);
    if let Some(variable) = words.get(1).filter(|_| end == 1).and_then(ShellWord::variable) {
        let reason = format!("Move loginHSM into ${variable} and translate the script again.");
        return Err(reason);
    }
    Ok((translate_login_flags(script, &Flags::read(login, &words[1..end])?)? + " ", end))
}

fn translate_login_flags(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<String, String> {
    let missing = || String::from("The user name is missing.");
    let name = flags.get("-s").ok_or_else(missing)?;
    let user_type = flags.get("-u");
    if let Some(unknown) = user_type.filter(|word| word.value.is_none()) {
        script.add_todo(&format!(
            "Check that {} is always CU. This logs in as a crypto user, and the old tool rejected \
             other types.",
            unknown.written
        ));
    }
    let user_type = user_type.and_then(|word| word.value.as_deref()).unwrap_or("CU");
    variables(script, role(user_type)?, name, flags.get("-p"))
}

/// The environment variables that log in a user.
pub fn variables(
    script: &mut ScriptWriter<'_>,
    role: &str,
    name: &ShellWord,
    password: Option<&ShellWord>,
) -> Result<String, String> {
    if password.and_then(|it| it.value.as_ref()).is_some_and(|password| password.contains(':')) {
        script.add_todo(
            "CLOUDHSM_PIN doesn't support passwords that contain a colon. Change the password.",
        );
    }
    script.has_credentials = true;
    let password = self::password(script, name, password, "PASSWORD");
    Ok(format!("CLOUDHSM_ROLE={role} CLOUDHSM_PIN={}:{password}", name.written))
}

pub fn role(user_type: &str) -> Result<&'static str, String> {
    match user_type {
        "CU" => Ok("crypto-user"),
        "CO" | "PCO" => Ok("admin"),
        _ => Err(format!("cloudhsm-cli can't log in as a user of type {user_type}.")),
    }
}

/// Returns the shell word that stands for a password in the translated script. Documented default
/// passwords and shell expansions are kept as written. A literal password, or the literal default in
/// `${PIN:-secret}`, is replaced with a variable.
pub fn password(
    script: &mut ScriptWriter<'_>,
    name: &ShellWord,
    password: Option<&ShellWord>,
    purpose: &str,
) -> String {
    let users = script.users;
    let is_published =
        |text: &str| users.iter().any(|user| user.published_password() == Some(text));
    let mut variable = |secret: Option<&str>| password_variable(script, name, secret, purpose);
    let Some(word) = password else { return variable(None) };
    let literal = word.value.as_deref().filter(|_| word.variable().is_none());
    if let Some(secret) = literal.filter(|value| !is_published(value)) {
        return variable(Some(secret));
    }
    let Some(pattern) = &*LITERAL_DEFAULT else { return variable(None) };
    let replace = |found: &Captures<'_>| match &found["default"] {
        default if is_published(default) => found[0].to_owned(),
        default => format!("{}{}}}", &found["start"], variable(Some(default))),
    };
    pattern.replace_all(&word.written, replace).into_owned()
}

/// Returns a shell expansion to use in place of a password, such as `"${BOB_PASSWORD:?}"`. The
/// variable is named after the user and `purpose`. `secret` is the literal password, or `None` if
/// the old tool prompted for it.
fn password_variable(
    script: &mut ScriptWriter<'_>,
    name: &ShellWord,
    secret: Option<&str>,
    purpose: &str,
) -> String {
    let letters = name.value.as_deref().unwrap_or("USER").chars();
    let letters =
        letters.map(|it| if it.is_ascii_alphanumeric() { it.to_ascii_uppercase() } else { '_' });
    let mut first = format!("{}_{purpose}", letters.collect::<String>());
    if first.starts_with(|it: char| it.is_ascii_digit()) {
        first.insert_str(0, "HSM_");
    }
    let owner = (name.written.clone(), secret.map(str::to_owned));
    // Reuse a variable only if both the user and the password match.
    let known = script.passwords.iter().find(|(_, known)| **known == owner);
    let is_free =
        |name: &String| !script.passwords.contains_key(name) && !script.placeholders.contains(name);
    let others = (2..).map(|number| format!("{first}_{number}"));
    let new = || std::iter::once(first.clone()).chain(others).find(is_free);
    let variable = known.map(|(variable, _)| variable.clone()).or_else(new).unwrap_or_default();
    script.note(&format!("Set {variable} before running this script. Passwords are not copied."));
    let password = format!("\"${{{variable}:?}}\"");
    script.passwords.insert(variable, owner);
    password
}
