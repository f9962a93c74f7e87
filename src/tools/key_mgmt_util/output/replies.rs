//! Maps each reply to its text, using the dialect's templates where the dialects differ.

use std::fmt::Display;

use super::files::{
    INVALID_KEY_TYPE, certificate_read, fake_pem, handle_file, host_wrapped, key_file_not_opened,
    unreadable_file, unreadable_public_key,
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
use kmu_hsm::user::UserType;
use kmu_hsm::{AttributeDump, Status};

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
        Reply::LoginStatusFailed(status) => {
            let code = status.code;
            format!("\n{i}Cfm3GetLoginStatus Failure: 0x{:02x} : {}\n", code.0, code.text())
        }
        Reply::Users(answer) => {
            let users = answer.value.as_ref();
            let users = users.map_or_else(String::new, |users| (s.templates.users)(i, users));
            users + &s.returned("Cfm3ListUsers", answer.status.code)
        }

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
        Reply::PublicKeyExported(status, file) => {
            let written = match status.code {
                ReturnCode::SUCCESS => {
                    format!("\nPEM formatted public key is written to {}\n", file.display())
                }
                ReturnCode::WRITE_OUTPUT_FILE => String::from("unable to write key \n"),
                _ => String::new(),
            };
            written + &s.returned("Cfm3ExportPubKey", status.code)
        }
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
        Reply::MaskedObjectExtracted(status, file) => {
            let message = match status.code {
                ReturnCode::SUCCESS => {
                    let file = file.display();
                    format!("\n{i}Object was masked and written to file \"{file}\" \n")
                }
                ReturnCode::WRITE_OUTPUT_FILE => {
                    format!("\n{i}Failed to write masked object to a file. \n")
                }
                _ => String::new(),
            };
            message + &s.returned("Cfm3ExtractMaskedObject", status.code)
        }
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
            None => {
                let code = answer.status.code;
                format!("\n{i}Cfm3GetHSMInfo2 Failure: 0x{:02x} : {}\n", code.0, code.text())
            }
        },
        Reply::PartitionInformation(answer) => {
            information::partition_heading(i)
                + &match &answer.value {
                    Some(listing) => information::partition(i, listing),
                    None => s.returned("Cfm3GetPartitionInfo", answer.status.code),
                }
        }
        Reply::CertificateRead(status, file) => certificate_read(i, status, file),
        Reply::KeysFound(answer) => key_list::parts(s, answer).collect(),
        Reply::SingleKeyFound(status) => {
            s.result(s.templates.calls.find_single_key, status.code) + &s.node_statuses(status)
        }
        Reply::KeyInfo(answer) => {
            let info = answer.value.as_ref();
            let info = info.map_or_else(String::new, |info| keys::key_info(s, info));
            s.returned("Cfm3GetKey", answer.status.code) + &info + "\n"
        }

        Reply::AttributesRead(read) => attributes_read(s, read),
        Reply::AskBoolean => format!(
            "{i}{i}This attribute is defined as a boolean value.\n{i}{i}{}",
            Question::Boolean.prompt()
        ),
        Reply::AskPassword => format!("\n{i}Enter password: "),
        Reply::UnreadableInput => String::from("\nError reading the user input value\n"),

        Reply::TokenIssued(answer) => {
            let token = answer
                .value
                .as_ref()
                .map_or_else(String::new, |issued| tokens::token(i, &issued.info));
            s.returned("Cfm3GetToken", answer.status.code)
                + &token
                + &s.node_statuses(&answer.status)
        }
        Reply::TokenFileNotWritten(file, _) => {
            format!("failed to open the file {}\n", file.display())
        }
        Reply::TokensListed(answer) => {
            let list = answer.value.as_ref().map_or_else(String::new, |list| tokens::list(i, list));
            s.returned("Cfm3ListTokens", answer.status.code)
                + &list
                + &s.node_statuses(&answer.status)
        }

        Reply::ErrorText(code) => format!("\n{i}Error Code {:x} maps to {}\n", code.0, code.text()),
        Reply::AttributeList => lists::attributes(s.templates.attribute_file.listed()),
        Reply::CurveList => lists::curve_ids(s.vendor),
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
    let message = |message: &Message| match message {
        Message::Error(text) => {
            format!("\n{i}Error: {}\n", text.replace('\n', &format!("\n\n{i}")))
        }
        Message::Plain(text) => format!("\n{i}{text}\n"),
        Message::Unindented(text) => format!("\nError: {text}\n"),
        Message::NoNewline(text) => format!("\n{i}Error: {text}"),
        Message::Remark(text) | Message::FipsRemark(text) => format!("{text}\n"),
    };
    let warnings: String =
        usage.unreadable_files.iter().map(|file| unreadable_file(i, file)).collect();
    warnings + &usage.messages.iter().map(message).collect::<String>()
}

/// Renders usage errors with a pointer to `-h` instead of the full help.
pub fn brief_usage(s: Style, name: &str, usage: &Usage) -> String {
    let help = match usage.unknown_curve {
        true => usage_help(s, name, usage),
        false => format!("\n{}Run {name} -h to see its flags.\n", s.indent),
    };
    usage_text(s.indent, usage) + &help
}

fn usage_help(s: Style, name: &str, usage: &Usage) -> String {
    if usage.unknown_curve {
        let (i, curves) = (s.indent, lists::curves(s.vendor));
        return format!("\n{i}Error: Invalid EC Curve ID.\n\n{curves}");
    }
    render_for_command(name, |command| help::render(s, command))
}

/// Looks up the command called `name` and renders it with `text`. Returns an empty string if there
/// is no such command.
fn render_for_command(name: &str, text: impl FnOnce(&'static Command) -> String) -> String {
    find(name).map_or_else(String::new, text)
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
    let Status { code, nodes, .. } = &polled.status;
    checking
        + &match nodes {
            Some(_) => s.node_statuses(&polled.status),
            None => format!(
                "\n{i}Checking key status failed\n\n{i}Cfm3FindSingleKey returned : 0x{:02x} : {}\n",
                code.0,
                code.text()
            ),
        }
}

fn attributes_read(s: Style, read: &AttributesRead) -> String {
    let i = s.indent;
    let verifying = |index| match index {
        0 => String::new(),
        _ => format!("\n{i} Verifying attestation for value\n"),
    };
    let attested: String = (0..)
        .zip(&read.attestations)
        .map(|(index, passed)| verifying(index) + &keys::attested(i, *passed))
        .collect();
    let dumped = match &read.dump {
        None => String::new(),
        Some(_) if !read.written => String::from("Failed to open file\n "),
        Some(AttributeDump::One(..)) => {
            s.fill(s.templates.attributes_written, &[&read.file.display()])
        }
        Some(AttributeDump::All(all)) => {
            let form = &s.templates.attribute_file;
            let (size, count) = attribute_file::size_and_count(form, all);
            s.fill(s.templates.attribute_summary, &[&size, &count])
                + &s.fill(s.templates.attributes_written, &[&read.file.display()])
        }
    };
    attested + &dumped + &s.returned("Cfm3GetAttribute", read.status.code)
}
