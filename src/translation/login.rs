//! Translates logins into the environment variables that `cloudhsm-cli` reads its credentials from.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::flag_values::Flags;
use super::new_command::{CommandKind, NewCommand};
use super::script::{Credential, ScriptWriter};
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

/// The translation of the `loginHSM …` that precedes the command in a `singlecmd` call.
#[derive(Default)]
pub struct LoginPrefix {
    /// The variable assignments to put before the new command, with a trailing space.
    pub assignments: String,
    /// The number of words that they replace.
    pub length: usize,
}

/// Translates the login at the start of `words`. The result is empty if there is none.
pub fn before_command(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
) -> Result<LoginPrefix, String> {
    let rest = match words {
        [first, rest @ ..] if first.is("loginHSM") => rest,
        _ => return Ok(LoginPrefix::default()),
    };
    let Some(login) = commands::find("loginHSM") else { return Ok(LoginPrefix::default()) };

    // The login's arguments end at the first word that isn't one of its flags.
    let arguments = match login.walk(rest).into_iter().find(|argument| argument.flag.is_none()) {
        Some(unknown) => &rest[..unknown.at],
        None => rest,
    };
    // In `loginHSM $FLAGS`, the flags are hidden in a variable.
    if arguments.is_empty()
        && let Some(variable) = rest.first().and_then(ShellWord::variable)
    {
        return Err(format!("Move loginHSM into ${variable} and translate the script again."));
    }

    let variables = translate_login_flags(script, &Flags::read(login, arguments)?)?;
    Ok(LoginPrefix { assignments: variables + " ", length: 1 + arguments.len() })
}

/// Converts the flags of `loginHSM` to assignments of `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`.
fn translate_login_flags(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<String, String> {
    let name = flags.get("-s").ok_or("The user name is missing.")?;
    let user_type = match flags.get("-u") {
        Some(ShellWord { value: Some(user_type), .. }) => user_type.as_str(),
        Some(ShellWord { value: None, written }) => {
            script.add_todo(&format!(
                "Check that {written} is always CU. This logs in as a crypto user, and the old \
                 tool rejected other types."
            ));
            "CU"
        }
        None => "CU",
    };
    variables(script, role(user_type)?, name, flags.get("-p"))
}

/// The environment variables that log in a user.
pub fn variables(
    script: &mut ScriptWriter<'_>,
    role: &str,
    name: &ShellWord,
    password: Option<&ShellWord>,
) -> Result<String, String> {
    let literal_password = password.and_then(|word| word.value.as_ref());
    if literal_password.is_some_and(|text| text.contains(':')) {
        script.add_todo(
            "CLOUDHSM_PIN doesn't support passwords that contain a colon. Change the password.",
        );
    }

    script.has_credentials = true;
    let replacement = translate_password(script, name, password, "PASSWORD");
    Ok(format!("CLOUDHSM_ROLE={role} CLOUDHSM_PIN={}:{replacement}", name.written))
}

pub fn role(user_type: &str) -> Result<&'static str, String> {
    match user_type {
        "CU" => Ok("crypto-user"),
        "CO" | "PCO" => Ok("admin"),
        _ => Err(format!("cloudhsm-cli can't log in as a user of type {user_type}.")),
    }
}

/// Returns the shell word that stands for a password in the translated script. Documented default
/// passwords and shell expansions are kept as written. A literal password, or the literal default
/// in `${PIN:-secret}`, is replaced with a variable.
pub fn translate_password(
    script: &mut ScriptWriter<'_>,
    name: &ShellWord,
    password: Option<&ShellWord>,
    purpose: &str,
) -> String {
    let Some(word) = password else {
        return password_variable(script, name, None, purpose);
    };
    if word.variable().is_none()
        && let Some(secret) = &word.value
        && !is_published(script, secret)
    {
        return password_variable(script, name, Some(secret), purpose);
    }

    replace_literal_defaults(script, name, &word.written, purpose)
}

/// Replaces the `secret` in each `${PIN:-secret}` in `word` with a password variable, unless it is
/// a documented default password.
fn replace_literal_defaults(
    script: &mut ScriptWriter<'_>,
    name: &ShellWord,
    word: &str,
    purpose: &str,
) -> String {
    let Some(pattern) = LITERAL_DEFAULT.as_ref() else {
        // Without the pattern, replace the whole word, so that no password is copied.
        return password_variable(script, name, None, purpose);
    };
    let replaced = pattern.replace_all(word, |expansion: &Captures<'_>| {
        let default = &expansion["default"];
        if is_published(script, default) {
            return expansion[0].to_owned();
        }
        let variable = password_variable(script, name, Some(default), purpose);
        format!("{}{variable}}}", &expansion["start"])
    });
    replaced.into_owned()
}

fn is_published(script: &ScriptWriter<'_>, password: &str) -> bool {
    script.users.iter().any(|user| user.published_password() == Some(password))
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
    let credential = Credential { user: name.written.clone(), password: secret.map(str::to_owned) };
    // Reuse a variable only if both the user and the password match.
    let variable = match script.passwords.iter().find(|(_, known)| **known == credential) {
        Some((variable, _)) => variable.clone(),
        None => unused_variable(script, name, purpose),
    };

    script.note(&format!("Set {variable} before running this script. Passwords are not copied."));
    let expansion = format!("\"${{{variable}:?}}\"");
    script.passwords.insert(variable, credential);
    expansion
}

/// Returns a name such as `BOB_PASSWORD`, or `BOB_PASSWORD_2` if that is taken.
fn unused_variable(script: &ScriptWriter<'_>, name: &ShellWord, purpose: &str) -> String {
    let user = name.value.as_deref().unwrap_or("USER");
    let user = user.replace(|c: char| !c.is_ascii_alphanumeric(), "_").to_ascii_uppercase();
    let mut base = format!("{user}_{purpose}");
    // A variable's name can't start with a digit.
    if base.starts_with(|c: char| c.is_ascii_digit()) {
        base.insert_str(0, "HSM_");
    }

    let mut variable = base.clone();
    let mut number = 1;
    while script.passwords.contains_key(&variable) || script.placeholders.contains(&variable) {
        number += 1;
        variable = format!("{base}_{number}");
    }
    variable
}
