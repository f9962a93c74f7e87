//! The `createUser`, `changePswd`, `deleteUser`, `unlockUser` and `getUserInfo` commands.

use super::prelude::*;
use crate::shell::Hint;
use crate::shell::presentation::Persona;
use crate::tools::cloudhsm_mgmt_util::commands::login::login_type;
use crate::tools::cloudhsm_mgmt_util::second_factor::{self, SignedChallenge};
use crate::tools::common::user_name;
use kmu_hsm::Credentials;
use kmu_hsm::user::{LoginType, UserType};

pub static CREATE: Command = Command {
    operation: Operation::Create,
    questions: &[
        Question::Password("Enter password: "),
        Question::Password("Re-enter password: "),
        Question::Confirmation,
        Question::SignedFile,
    ],
    ..Command::new("createUser", &[USER_TYPE, USER_NAME, PASSWORD, SECOND_FACTOR], create)
};

pub static CHANGE_PASSWORD: Command = Command {
    operation: Operation::Set,
    questions: &[
        Question::Password("Enter new password: "),
        Question::Password("Re-enter new password: "),
        Question::Confirmation,
        Question::SignedFile,
    ],
    ..Command::new(
        "changePswd",
        &[USER_TYPE, USER_NAME, PASSWORD.shown_as("new-password | -hpswd"), SECOND_FACTOR],
        change_password,
    )
};

pub static DELETE: Command = Command {
    operation: Operation::Delete,
    ..Command::new("deleteUser", &[USER_TYPE, USER_NAME], delete)
};

pub static UNLOCK: Command = Command {
    operation: Operation::Set,
    ..Command::new("unlockUser", &[USER_NAME], |context, words| {
        let name = words[0].as_str();
        context.print_action(&format!("UnlockUser {name}"));
        context.send_to_each(|request| request.unlock_user(name))
    })
};

pub static GET_INFO: Command =
    Command::new("getUserInfo", &[USER_NAME, OPTIONAL_FILE], |context, words| {
        let name = words[0].as_str();
        context.print_action(&format!("getUserInfo Info of user {name}"));
        let mut text = String::new();
        let outcome = context.send_to_each_with(
            |request| request.find_user(name),
            |context, number, user| {
                let server_name = context.server_name(number);
                let success = context.success(number);
                text += &format!(
                    "getUserInfo on {server_name}\nUser ID: {}\nUser Type: {}\nUser Name: {}\n\
                     LoginFailureCnt: {}\n{success}",
                    user.id,
                    user.user_type.word(),
                    user.name,
                    user.login_failures
                );
            },
        );
        context.write_or_print(outcome, &text, words.get(1))
    });

fn create(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let type_name = words[0].as_str();
    let name = words[1].as_str();
    let Some(user_type) = UserType::from_word(type_name) else {
        return context.reject("invalid user type");
    };

    let action = format!("Creating User {name}({type_name})");
    let Some(credentials) = ask_for_credentials(context, words, &action) else {
        return LineOutcome::Refused;
    };
    if !user_name::is_valid(name) {
        // Say this first, because the HSM's error is followed by a question.
        context.console.warn(&format!("invalid user name; use {}", user_name::RULE));
    }
    context.send_to_each(|request| request.create_user(user_type, name, &credentials))
}

fn change_password(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let type_name = words[0].as_str();
    let name = words[1].as_str();
    let Some(user_type) = login_type(type_name) else { return context.reject("invalid user type") };

    let action = format!("Changing password for {name}({type_name})");
    let Some(credentials) = ask_for_credentials(context, words, &action) else {
        return LineOutcome::Refused;
    };
    context.send_to_each(|request| request.change_password(user_type, name, &credentials))
}

fn delete(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let type_name = words[0].as_str();
    let name = words[1].as_str();
    let Some(user_type) = login_type(type_name) else { return context.reject("invalid user type") };

    context.print_action(&format!("Deleting user {name}({type_name})"));
    let outcome = context.send_to_each(|request| request.delete_user(user_type, name));

    if outcome == LineOutcome::Ran(ReturnCode::USER_OWNS_KEYS)
        && context.persona == Persona::Kmu
        && let Some(user) = context.servers.look_up(|request| request.find_user(name))
    {
        context.console.advise(&Hint::with_command(
            format!("to list the keys that {} owns, which are marked (o)", user.name),
            format!("findAllKeys {} 0", user.id),
        ));
    }
    outcome
}

/// Prompts for the password if it's missing, then for confirmation, then for the second factor.
/// `words` holds the user type, the name, and optionally the password and the 2FA file.
///
/// Returns the user's new credentials, or `None` if the user declines or an error was printed.
fn ask_for_credentials(
    context: &mut Context<'_>,
    words: &[Word],
    action: &str,
) -> Option<Credentials> {
    let user_type = &words[0];
    let password_argument = words.get(2);
    let second_factor_file = words.get(3);

    let is_crypto_user = login_type(user_type) == Some(LoginType::CryptoUser);
    if is_crypto_user && second_factor_file.is_some() {
        context.reject("Only crypto officers can have a second factor");
        return None;
    }

    let password = context.password(password_argument)?;
    if !context.confirm() {
        return None;
    }
    context.print_action(action);

    let challenge = match second_factor_file {
        Some(file) => Some(second_factor::sign(context, file)?),
        None => None,
    };
    match new_credentials(context, &password, challenge) {
        Ok(credentials) => Some(credentials),
        Err(reason) => {
            context.reject(&reason);
            None
        }
    }
}

/// Builds credentials from a password and, for a second factor, the key that signed `challenge`.
fn new_credentials(
    context: &mut Context<'_>,
    password: &str,
    challenge: Option<SignedChallenge>,
) -> Result<Credentials, String> {
    let key = match challenge {
        Some(challenge) => Some(challenge.verified_key()?),
        None => None,
    };

    let answer = context.servers.selected_session().new_credentials(password, key);
    if let Some(credentials) = answer.value {
        return Ok(credentials);
    }

    let reason = match answer.status.code {
        ReturnCode::INVALID_PASSWORD => String::from("min pswd len 7 and max pswd len 32"),
        _ => answer.status.to_string(),
    };
    Err(format!("{} failed: HSM Error: {reason}", context.request.command))
}
