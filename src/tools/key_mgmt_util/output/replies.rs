//! Maps each reply to its text, using the dialect's templates where the dialects differ.

use std::fmt::Display;

use super::files::{
    INVALID_KEY_TYPE, certificate_read, fake_pem, handle_file, host_wrapped, key_file_not_opened,
    masked_object_extracted, public_key_exported, unreadable_file, unreadable_public_key,
};
use super::templates::Style;
use super::{attribute_file, extended_help, help, information, key_list, keys, lists, tokens};
use crate::tools::key_mgmt_util::commands::find;
use crate::tools::key_mgmt_util::language::{Command, Message, Usage};
use crate::tools::key_mgmt_util::reply::Reply;
use crate::tools::key_mgmt_util::reply::{AttributesRead, Polled, PolledKey};
use crate::tools::question::Question;
use kmu_hsm::crypto;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{User, UserType};
use kmu_hsm::{Answer, AttributeDump};

pub fn render(s: Style, reply: &Reply) -> String {
    let i = s.indent;
    match reply {
        Reply::HelpTable | Reply::UnknownCommand(_) => lists::help_table(s),
        Reply::ExtendedHelp(name) => {
            render_for_command(name, |command| extended_help::render(s, command))
        }
        Reply::Cancelled | Reply::Hints(_) | Reply::Advice(_) => String::new(),
        // The terminal has echoed `^C`, so just end the line.
        Reply::WaitEnded => String::from("\n"),
        Reply::PartitionQueryFailed(usage, status) => {
            usage_text(i, usage) + &s.returned("Cfm3GetPartitionInfo", status.code)
        }
        Reply::Usage(name, usage) => usage_text(i, usage) + &usage_help(s, name, usage),
        Reply::Rejected(reason) => format!("\n{i}Error: {reason}\n"),
        Reply::Error(template, values) | Reply::Warn(template, values) => {
            let values: Vec<_> = values.iter().map(|value| value as &dyn Display).collect();
            s.fill(template, &values)
        }
        Reply::Returned(name, status) => s.returned(name, status.code) + &s.node_statuses(status),

        Reply::LoginReturned(name, status) => {
            s.returned(name, status.code) + &s.login_cluster(status)
        }
        Reply::LoginStatus(user_type) => login_status(i, *user_type),
        Reply::LoginStatusFailed(status) => call_failure(i, "Cfm3GetLoginStatus", status.code),
        Reply::Users(answer) => users_listed(s, answer),

        Reply::KeyPairGenerated(answer, attestation, algorithm) => {
            keys::key_pair(s, answer, *attestation, *algorithm)
        }
        Reply::KeyPairHandles(pair) => keys::key_pair_handles(i, *pair),
        Reply::KeyCreated(created) => keys::key_created(s, created),
        Reply::KeyImported(created, step, on_host) => {
            keys::key_imported(s, created, *step, *on_host)
        }
        Reply::BareKeyUnwrapped(created, step) => keys::bare_key_unwrapped(s, created, *step),
        Reply::BerLength(length) => format!("BER encoded key length is {length}\n"),
        Reply::KeyExported(exported) => keys::key_exported(s, exported),
        Reply::PublicKeyExported(status, file) => public_key_exported(s, status, file),
        Reply::UnreadablePublicKey(key) => {
            unreadable_public_key(i, key)
                + &s.returned("Cfm3CreatePublicKey", ReturnCode::INVALID_INPUT)
        }
        Reply::AlreadyImported(handle) => {
            format!("\nThis key is already imported with handle {handle}\n\n")
        }
        Reply::KeyFileNotOpened(file, reason) => key_file_not_opened(file, reason),
        Reply::UnreadablePrivateKey(key) => match key.reason.error {
            crypto::Error::UnknownAlgorithm => format!("Error: {INVALID_KEY_TYPE}\n"),
            _ => String::from("failed to read private key from file\n\n"),
        },
        Reply::KeyWrapped(status, file, length) => keys::key_wrapped(s, status, file, *length),
        Reply::MaskedObjectExtracted(status, file) => masked_object_extracted(s, status, file),
        Reply::HostWrapped(wrapped) => host_wrapped(s, wrapped),
        Reply::FakePemWritten(outcome) => fake_pem(s, outcome),
        Reply::HandleFileExamined(file, verdict) => handle_file(i, file, *verdict),
        Reply::Signed(status, file) => (s.templates.signed)(s, status, file),
        Reply::Verified(answer) => (s.templates.verified)(s, answer),
        Reply::KeyHandle(origin, handle) => s.new_handle(*origin, *handle),
        Reply::TooFewServers(successes) => too_few_servers(*successes),
        Reply::Polled(polled) => polled_key(s, polled),
        Reply::RollingBack(wanted) => {
            format!("Couldn't verify key sync on {wanted} servers\nRolling back\n")
        }
        Reply::KeyDeleted(status) => {
            let words = match status.code {
                ReturnCode::INVALID_HANDLE => s.templates.calls.delete_unknown_key,
                _ => "Cfm3DeleteKey returned",
            };
            s.result(words, status.code) + &s.node_statuses(status)
        }

        Reply::UnreadableFile(file) => unreadable_file(i, file),
        Reply::HsmInformation(answer) => match &answer.value {
            Some(listing) => information::hsm(i, listing),
            None => call_failure(i, "Cfm3GetHSMInfo2", answer.status.code),
        },
        Reply::PartitionInformation(answer) => {
            let body = match &answer.value {
                Some(listing) => information::partition(i, listing),
                None => s.returned("Cfm3GetPartitionInfo", answer.status.code),
            };
            information::partition_heading(i) + &body
        }
        Reply::CertificateRead(status, file) => certificate_read(i, status, file),
        Reply::KeysFound(answer) => key_list::parts(s, answer).collect(),
        Reply::SingleKeyFound(status) => {
            s.result(s.templates.calls.find_single_key, status.code) + &s.node_statuses(status)
        }
        Reply::KeyInfo(answer) => {
            let mut text = s.returned("Cfm3GetKey", answer.status.code);
            if let Some(info) = &answer.value {
                text += &keys::key_info(s, info);
            }
            text + "\n"
        }

        Reply::AttributesRead(read) => attributes_read(s, read),
        Reply::AskBoolean => format!(
            "{i}{i}This attribute is defined as a boolean value.\n{i}{i}{}",
            Question::Boolean.prompt()
        ),
        Reply::AskPassword => format!("\n{i}Enter password: "),
        Reply::UnreadableInput => String::from("\nError reading the user input value\n"),

        Reply::TokenIssued(answer) => tokens::issued(s, answer),
        Reply::TokenFileNotWritten(file, _) => {
            format!("failed to open the file {}\n", file.display())
        }
        Reply::TokensListed(answer) => tokens::listed(s, answer),

        Reply::ErrorText(code) => format!("\n{i}Error Code {:x} maps to {}\n", code.0, code.text()),
        Reply::AttributeList => lists::attributes(s.templates.attribute_file.listed()),
        Reply::CurveList => lists::curve_ids(s.vendor),
    }
}

fn call_failure(i: &str, call: &str, code: ReturnCode) -> String {
    format!("\n{i}{call} Failure: 0x{:02x} : {}\n", code.0, code.text())
}

fn users_listed(s: Style, answer: &Answer<Vec<User>>) -> String {
    let result = s.returned("Cfm3ListUsers", answer.status.code);
    match &answer.value {
        Some(users) => (s.templates.users)(s.indent, users) + &result,
        None => result,
    }
}

fn login_status(i: &str, user_type: Option<UserType>) -> String {
    match user_type {
        None => format!("\n{i}No user has logged-in\n"),
        Some(UserType::CryptoUser) => format!("\n{i}CU has logged-in\n"),
        Some(UserType::ApplianceUser) => format!("\n{i}AU has logged-in\n"),
        Some(UserType::CryptoOfficer | UserType::PrimaryCryptoOfficer) => {
            format!("\n{i}CO has logged-in\n")
        }
        Some(UserType::PrecryptoOfficer) => format!("\n{i} Default CO has logged in\n"),
    }
}

fn usage_text(i: &str, usage: &Usage) -> String {
    let warnings = usage.unreadable_files.iter().map(|file| unreadable_file(i, file));
    let messages = usage.messages.iter().map(|message| usage_message(i, message));
    warnings.chain(messages).collect()
}

fn usage_message(i: &str, message: &Message) -> String {
    match message {
        Message::Error(text) => {
            format!("\n{i}Error: {}\n", text.replace('\n', &format!("\n\n{i}")))
        }
        Message::Plain(text) => format!("\n{i}{text}\n"),
        Message::Unindented(text) => format!("\nError: {text}\n"),
        Message::NoNewline(text) => format!("\n{i}Error: {text}"),
        Message::Remark(text) | Message::FipsRemark(text) => format!("{text}\n"),
    }
}

/// Renders usage errors with a pointer to `-h` instead of the full help.
pub fn brief_usage(s: Style, name: &str, usage: &Usage) -> String {
    let help = if usage.unknown_curve {
        usage_help(s, name, usage)
    } else {
        format!("\n{}Run {name} -h to see its flags.\n", s.indent)
    };
    usage_text(s.indent, usage) + &help
}

fn usage_help(s: Style, name: &str, usage: &Usage) -> String {
    if usage.unknown_curve {
        let i = s.indent;
        let curves = lists::curves(s.vendor);
        return format!("\n{i}Error: Invalid EC Curve ID.\n\n{curves}");
    }
    render_for_command(name, |command| help::render(s, command))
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

fn polled_key(s: Style, polled: &Polled) -> String {
    let i = s.indent;
    let which = match polled.key {
        PolledKey::Only => "",
        PolledKey::Private => "private ",
        PolledKey::Public => "public ",
    };
    let checking = format!("\n{i}Checking {which}key status ({} seconds)..\n", polled.second);
    if polled.status.nodes.is_some() {
        return checking + &s.node_statuses(&polled.status);
    }

    let code = polled.status.code;
    format!(
        "{checking}\n{i}Checking key status failed\n\n\
         {i}Cfm3FindSingleKey returned : 0x{:02x} : {}\n",
        code.0,
        code.text()
    )
}

/// Renders the result of `getAttribute`.
fn attributes_read(s: Style, read: &AttributesRead) -> String {
    let i = s.indent;
    let mut text = String::new();
    for (index, passed) in read.attestations.iter().enumerate() {
        // The first attestation covers the attributes' size, and has no heading.
        if index > 0 {
            text += &format!("\n{i} Verifying attestation for value\n");
        }
        text += &keys::attested(i, *passed);
    }

    match &read.dump {
        Some(dump) if read.written => {
            if let AttributeDump::All(attributes) = dump {
                let format = &s.templates.attribute_file;
                let (size, count) = attribute_file::size_and_count(format, attributes);
                text += &s.fill(s.templates.attribute_summary, &[&size, &count]);
            }
            text += &s.fill(s.templates.attributes_written, &[&read.file.display()]);
        }
        Some(_) => text += "Failed to open file\n ",
        None => {}
    }
    text + &s.returned("Cfm3GetAttribute", read.status.code)
}
