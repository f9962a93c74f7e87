//! The `registerQuorumPubKey`, `setMValue` and `getMValue` commands.

use std::path::Path;

use super::prelude::*;
use crate::shell::presentation::Persona;
use crate::tools::cloudhsm_mgmt_util::commands::login::login_type;
use crate::tools::cloudhsm_mgmt_util::read_file::read_file;
use crate::tools::common::error_hints;
use kmu_cluster_setup::key_file::read_public_key;
use kmu_hsm::QuorumKey;
use kmu_hsm::token::Service;

/// The maximum size of a registration token, in bytes.
const MAX_TOKEN: usize = 245;

const M_VALUE: Parameter = Parameter::new("m value", ValueKind::Approvers);

pub static REGISTER: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new(
        "registerQuorumPubKey",
        &[
            USER_TYPE,
            USER_NAME,
            Parameter::new("registration-token", ValueKind::InputFile),
            Parameter::new("signed-registration-token", ValueKind::InputFile),
            Parameter::new("public-key", ValueKind::InputFile),
        ],
        register,
    )
};

pub static SET_M_VALUE: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new("setMValue", &[SERVICE, M_VALUE], |context, words| {
        let Some(service) = service(&words[0]) else { return context.show_usage() };
        let Ok(m_value) = words[1].parse() else { return context.show_usage() };

        if !context.confirm() {
            return LineOutcome::Nothing;
        }
        context.print_action(&format!("Setting M Value({m_value}) for {}", service.number()));
        context.send_to_each(|request| request.set_m_value(service, m_value))
    })
};

pub static GET_M_VALUE: Command = Command::new("getMValue", &[SERVICE], |context, words| {
    let Some(service) = service(&words[0]) else { return context.show_usage() };
    let id = service.number();
    let name = service.name();
    context.send_to_each_with(
        |request| request.get_m_value(service),
        |context, server, m_value| {
            context.print(&format!(
                "MValue of service {id}[{name}] on server {server} : [{m_value}]\n"
            ));
        },
    )
});

/// Parses a quorum service number. Accepts only the services that crypto officers approve.
pub fn service(word: &Word) -> Option<Service> {
    Service::from_number(word.parse().ok()?).filter(|service| service.is_officers())
}

/// Runs `registerQuorumPubKey <user-type> <user-name> <token> <signed-token> <public-key>`.
fn register(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let [user_type, name, token_file, signature_file, key_file] = words else {
        return context.show_usage();
    };
    let Some(user_type) = login_type(user_type) else { return context.reject("invalid user type") };
    let key = match signed_key(context, token_file, signature_file, key_file) {
        Ok(key) => key,
        Err(reason) => return context.reject(&reason),
    };

    if !context.confirm() {
        return LineOutcome::Nothing;
    }
    context.send_to_each(|request| request.register_key_of(user_type, name, &key))
}

/// Reads the public key, and uses it to verify the registration token's signature.
fn signed_key(
    context: &mut Context<'_>,
    token_file: &Word,
    signature_file: &Word,
    key_file: &Word,
) -> Result<QuorumKey, String> {
    // Read the files in the order given, but report each error only when that file is needed.
    let token = read_file(token_file);
    let signature = read_file(signature_file);
    let key_text = read_file(key_file);

    let token = token?;
    if token.len() > MAX_TOKEN {
        return Err(format!("{}: a token has {MAX_TOKEN} bytes at most", token_file.as_str()));
    }

    let key = parse_quorum_key(context, key_file, &key_text?)?;
    if !key.verifies(&token, &signature?) {
        return Err(format!(
            "{} is not the signature of {} by the key {}",
            signature_file.as_str(),
            token_file.as_str(),
            key_file.as_str()
        ));
    }
    Ok(key)
}

fn parse_quorum_key(
    context: &mut Context<'_>,
    file: &str,
    text: &[u8],
) -> Result<QuorumKey, String> {
    let key = match read_public_key(Path::new(file), text) {
        Ok(key) => key,
        Err(unusable) => {
            // Scripts may match standard output, so anything more precise is only a hint.
            let is_kmu = context.console.presentation().persona == Persona::Kmu;
            if unusable.is_refined() || (is_kmu && unusable.has_better_advice()) {
                context.console.advise(&error_hints::unusable_key(Path::new(file), &unusable));
            }
            return Err(format!("{file}: {}", unusable.stable_message()));
        }
    };
    QuorumKey::new(&key).map_err(|error| format!("{file}: {error}"))
}
