//! Maps each reply to its text, using the dialect's templates where the dialects differ.

use std::fmt::Display;

use super::files::{
    INVALID_KEY_TYPE, certificate_read, fake_pem, handle_file, host_wrapped, key_file_not_opened,
    masked_object_extracted, public_key_exported, unreadable_file, unreadable_public_key,
};
use super::templates::Style;
use super::{attribute_file, extended_help, help, information, key_list, keys, lists, tokens};
use crate::tools::common::question::Question;
use crate::tools::key_mgmt_util::commands::find;
use crate::tools::key_mgmt_util::language::{Command, Message, Usage};
use crate::tools::key_mgmt_util::reply::Reply;
use crate::tools::key_mgmt_util::reply::{AttributesRead, Polled, PolledKey};
use kmu_hsm::crypto;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{User, UserType};
use kmu_hsm::{Answer, AttributeDump};

pub fn render(style: Style, reply: &Reply) -> String {
    let indent = style.indent;
    match reply {
        Reply::HelpTable | Reply::UnknownCommand(_) => lists::help_table(style),
        Reply::ExtendedHelp(name) => {
            render_for_command(name, |command| extended_help::render(style, command))
        }
        Reply::Cancelled | Reply::Hints(_) | Reply::Advice(_) => String::new(),
        // The terminal has echoed `^C`, so just end the line.
        Reply::WaitEnded => String::from("\n"),
        Reply::PartitionQueryFailed(usage, status) => {
            usage_text(indent, usage) + &style.returned("Cfm3GetPartitionInfo", status.code)
        }
        Reply::Usage(name, usage) => usage_text(indent, usage) + &usage_help(style, name, usage),
        Reply::Rejected(reason) => format!("\n{indent}Error: {reason}\n"),
        Reply::Error(template, values) | Reply::Warn(template, values) => {
            let values: Vec<_> = values.iter().map(|value| value as &dyn Display).collect();
            style.fill(template, &values)
        }
        Reply::Returned(name, status) => {
            style.returned(name, status.code) + &style.node_statuses(status)
        }

        Reply::LoginReturned(name, status) => {
            style.returned(name, status.code) + &style.login_cluster(status)
        }
        Reply::LoginStatus(user_type) => login_status(indent, *user_type),
        Reply::LoginStatusFailed(status) => call_failure(indent, "Cfm3GetLoginStatus", status.code),
        Reply::Users(answer) => users_listed(style, answer),

        Reply::KeyPairGenerated(answer, attestation, algorithm) => {
            keys::key_pair(style, answer, *attestation, *algorithm)
        }
        Reply::KeyPairHandles(pair) => keys::key_pair_handles(indent, *pair),
        Reply::KeyCreated(created) => keys::key_created(style, created),
        Reply::KeyImported(created, step, on_host) => {
            keys::key_imported(style, created, *step, *on_host)
        }
        Reply::BareKeyUnwrapped(created, step) => keys::bare_key_unwrapped(style, created, *step),
        Reply::BerLength(length) => format!("BER encoded key length is {length}\n"),
        Reply::KeyExported(exported) => keys::key_exported(style, exported),
        Reply::PublicKeyExported(status, file) => public_key_exported(style, status, file),
        Reply::UnreadablePublicKey(key) => {
            unreadable_public_key(indent, key)
                + &style.returned("Cfm3CreatePublicKey", ReturnCode::INVALID_INPUT)
        }
        Reply::AlreadyImported(handle) => {
            format!("\nThis key is already imported with handle {handle}\n\n")
        }
        Reply::KeyFileNotOpened(file, reason) => key_file_not_opened(file, reason),
        Reply::UnreadablePrivateKey(key) if key.reason.error == crypto::Error::UnknownAlgorithm => {
            format!("Error: {INVALID_KEY_TYPE}\n")
        }
        Reply::UnreadablePrivateKey(_) | Reply::KeyFileNotRead(..) => {
            String::from("failed to read private key from file\n\n")
        }
        Reply::KeyWrapped(status, file, length) => keys::key_wrapped(style, status, file, *length),
        Reply::MaskedObjectExtracted(status, file) => masked_object_extracted(style, status, file),
        Reply::HostWrapped(wrapped) => host_wrapped(style, wrapped),
        Reply::FakePemWritten(outcome) => fake_pem(style, outcome),
        Reply::HandleFileExamined(file, verdict) => handle_file(indent, file, *verdict),
        Reply::Signed(status, file) => (style.templates.signed)(style, status, file),
        Reply::Verified(answer) => (style.templates.verified)(style, answer),
        Reply::KeyHandle(origin, handle) => style.new_handle(*origin, *handle),
        Reply::TooFewServers(successes) => too_few_servers(*successes),
        Reply::Polled(polled) => polled_key(style, polled),
        Reply::RollingBack(wanted) => {
            format!("Couldn't verify key sync on {wanted} servers\nRolling back\n")
        }
        Reply::KeyDeleted(status) => {
            let words = match status.code {
                ReturnCode::INVALID_HANDLE => style.templates.calls.delete_unknown_key,
                _ => "Cfm3DeleteKey returned",
            };
            style.result(words, status.code) + &style.node_statuses(status)
        }

        Reply::UnreadableFile(file) => unreadable_file(indent, file),
        Reply::HsmInformation(answer) => match &answer.value {
            Some(listing) => information::hsm(indent, listing),
            None => call_failure(indent, "Cfm3GetHSMInfo2", answer.status.code),
        },
        Reply::PartitionInformation(answer) => {
            let body = match &answer.value {
                Some(listing) => information::partition(indent, listing),
                None => style.returned("Cfm3GetPartitionInfo", answer.status.code),
            };
            information::partition_heading(indent) + &body
        }
        Reply::CertificateRead(status, file) => certificate_read(indent, status, file),
        Reply::KeysFound(answer) => key_list::parts(style, answer).collect(),
        Reply::SingleKeyFound(status) => {
            style.result(style.templates.calls.find_single_key, status.code)
                + &style.node_statuses(status)
        }
        Reply::KeyInfo(answer) => {
            let mut text = style.returned("Cfm3GetKey", answer.status.code);
            if let Some(info) = &answer.value {
                text += &keys::key_info(style, info);
            }
            text + "\n"
        }

        Reply::AttributesRead(read) => attributes_read(style, read),
        Reply::AskBoolean => format!(
            "{indent}{indent}This attribute is defined as a boolean value.\n{indent}{indent}{}",
            Question::Boolean.prompt()
        ),
        Reply::AskPassword => format!("\n{indent}Enter password: "),
        Reply::UnreadableInput => String::from("\nError reading the user input value\n"),

        Reply::TokenIssued(answer) => tokens::issued(style, answer),
        Reply::TokenFileNotWritten(file, _) => {
            format!("failed to open the file {}\n", file.display())
        }
        Reply::TokensListed(answer) => tokens::listed(style, answer),

        Reply::ErrorText(code) => {
            format!("\n{indent}Error Code {:x} maps to {}\n", code.0, code.text())
        }
        Reply::AttributeList => lists::attributes(style.templates.attribute_file.listed()),
        Reply::CurveList => lists::curve_ids(style.vendor),
    }
}

fn call_failure(indent: &str, call: &str, code: ReturnCode) -> String {
    format!("\n{indent}{call} Failure: 0x{:02x} : {}\n", code.0, code.text())
}

fn users_listed(style: Style, answer: &Answer<Vec<User>>) -> String {
    let result = style.returned("Cfm3ListUsers", answer.status.code);
    match &answer.value {
        Some(users) => (style.templates.users)(style.indent, users) + &result,
        None => result,
    }
}

fn login_status(indent: &str, user_type: Option<UserType>) -> String {
    match user_type {
        None => format!("\n{indent}No user has logged-in\n"),
        Some(UserType::CryptoUser) => format!("\n{indent}CU has logged-in\n"),
        Some(UserType::ApplianceUser) => format!("\n{indent}AU has logged-in\n"),
        Some(UserType::CryptoOfficer | UserType::PrimaryCryptoOfficer) => {
            format!("\n{indent}CO has logged-in\n")
        }
        Some(UserType::PrecryptoOfficer) => format!("\n{indent} Default CO has logged in\n"),
    }
}

fn usage_text(indent: &str, usage: &Usage) -> String {
    let warnings = usage.unreadable_files.iter().map(|file| unreadable_file(indent, file));
    let messages = usage.messages.iter().map(|message| usage_message(indent, message));
    warnings.chain(messages).collect()
}

fn usage_message(indent: &str, message: &Message) -> String {
    match message {
        Message::Error(text) => {
            format!("\n{indent}Error: {}\n", text.replace('\n', &format!("\n\n{indent}")))
        }
        Message::Plain(text) => format!("\n{indent}{text}\n"),
        Message::Unindented(text) => format!("\nError: {text}\n"),
        Message::NoNewline(text) => format!("\n{indent}Error: {text}"),
        Message::Remark(text) | Message::FipsRemark(text) => format!("{text}\n"),
    }
}

/// Renders usage errors with a pointer to `-h` instead of the full help.
pub fn brief_usage(style: Style, name: &str, usage: &Usage) -> String {
    let help = if usage.unknown_curve {
        usage_help(style, name, usage)
    } else {
        format!("\n{}Run {name} -h to see its flags.\n", style.indent)
    };
    usage_text(style.indent, usage) + &help
}

fn usage_help(style: Style, name: &str, usage: &Usage) -> String {
    if usage.unknown_curve {
        let indent = style.indent;
        let curves = lists::curves(style.vendor);
        return format!("\n{indent}Error: Invalid EC Curve ID.\n\n{curves}");
    }
    render_for_command(name, |command| help::render(style, command))
}

/// Looks up the command called `name` and renders it with `text`. Returns an empty string if there
/// is no such command.
fn render_for_command(name: &str, text: impl FnOnce(&'static Command) -> String) -> String {
    find(name).map(text).unwrap_or_default()
}

fn too_few_servers(successes: usize) -> String {
    format!(
        "\n Not a valid min_srv count, please check the number of servers in cluster !!\
         \n Key generation succesful in all servers {successes} present in the cluster\n"
    )
}

/// Renders one poll of a new key: each node's status, or the error if there are none.
fn polled_key(style: Style, polled: &Polled) -> String {
    let indent = style.indent;
    let which = match polled.key {
        PolledKey::Only => "",
        PolledKey::Private => "private ",
        PolledKey::Public => "public ",
    };
    let checking = format!("\n{indent}Checking {which}key status ({} seconds)..\n", polled.second);
    if polled.status.nodes.is_some() {
        return checking + &style.node_statuses(&polled.status);
    }

    let code = polled.status.code;
    format!(
        "{checking}\n{indent}Checking key status failed\n\n\
         {indent}Cfm3FindSingleKey returned : 0x{:02x} : {}\n",
        code.0,
        code.text()
    )
}

/// Renders the result of `getAttribute`.
fn attributes_read(style: Style, reply: &AttributesRead) -> String {
    let mut text = attestation_results(style.indent, &reply.attestations);
    match &reply.dump {
        Some(dump) if reply.written => {
            if let AttributeDump::All(attributes) = dump {
                let format = &style.templates.attribute_file;
                let (size, count) = attribute_file::size_and_count(format, attributes);
                text += &style.fill(style.templates.attribute_summary, &[&size, &count]);
            }
            text += &style.fill(style.templates.attributes_written, &[&reply.file.display()]);
        }
        Some(_) => text += "Failed to open file\n ",
        None => {}
    }
    text + &style.returned("Cfm3GetAttribute", reply.status.code)
}

fn attestation_results(indent: &str, attestations: &[bool]) -> String {
    let mut text = String::new();
    for (index, passed) in attestations.iter().enumerate() {
        // The first attestation covers the attributes' size, and has no heading.
        if index > 0 {
            text += &format!("\n{indent} Verifying attestation for value\n");
        }
        text += &keys::attested(indent, *passed);
    }
    text
}
