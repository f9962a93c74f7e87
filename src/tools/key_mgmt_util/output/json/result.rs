//! Converts a command's replies into the fields of its JSON output.

use std::path::Path;

use serde_json::Value;

use super::values::{self, file, nodes, request_result};
use super::{JsonRecord, JsonStep, Poll};
use crate::shell::Hint;
use crate::tools::key_mgmt_util::commands::find;
use crate::tools::key_mgmt_util::language::{Message, Usage};
use crate::tools::key_mgmt_util::output::templates::Style;
use crate::tools::key_mgmt_util::output::{files, keys, replies};
use crate::tools::key_mgmt_util::reply::Reply;
use crate::tools::key_mgmt_util::reply::{
    Exported, FakePem, HandleFileVerdict, KeyCreated, PolledKey,
};
use kmu_hsm::crypto::{Error::UnknownAlgorithm, signature::Verdict};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Answer, ExportStep, ImportStep, KeyPair, Status};

/// The JSON name of each import step, in execution order.
const IMPORT_STEPS: &[(ImportStep, &str)] = &[
    (ImportStep::Wrap, "wrap"),
    (ImportStep::Template, "template"),
    (ImportStep::Unwrap, "unwrap"),
];

/// The steps that remain if the key was wrapped outside the HSM.
const IMPORT_STEPS_AFTER_WRAP: &[(ImportStep, &str)] = IMPORT_STEPS.split_at(1).1;

impl JsonRecord {
    /// Adds the contents of `reply` to the command's JSON output. An error or warning without
    /// structured data is rendered as text with `style` and added to `messages`.
    pub fn add(&mut self, style: Style, reply: &Reply) {
        match reply {
            Reply::ExtendedHelp(name) => {
                self.add_help(style, name);
                let example = find(name).map(|command| command.example.lines.to_vec());
                self.set("example", example);
            }
            Reply::HelpTable => self.set("commands", values::commands()),
            Reply::Usage(name, usage) => {
                self.add_usage(usage);
                if usage.help_requested {
                    self.add_help(style, name);
                }
                if usage.unknown_curve {
                    self.messages.push(String::from("Invalid EC Curve ID."));
                    self.set("curves", values::curves(style.vendor));
                }
            }
            Reply::PartitionQueryFailed(usage, _) => self.add_usage(usage),

            Reply::Returned(_, status)
            | Reply::LoginReturned(_, status)
            | Reply::SingleKeyFound(status) => self.nodes = nodes(status),
            Reply::LoginStatus(user_type) => {
                self.set("user_type", user_type.map(|user_type| user_type.word()));
            }
            Reply::Users(answer) => self.add_value(answer, "users", |users| values::users(users)),

            Reply::KeyPairGenerated(answer, attested, _) => {
                self.add_pair(answer);
                self.add_attestation(*attested);
            }
            Reply::KeyCreated(created) => self.add_key(created),
            Reply::KeyImported(created, reached, on_host) => {
                let steps = if *on_host { IMPORT_STEPS_AFTER_WRAP } else { IMPORT_STEPS };
                self.add_import(steps, *reached, created);
            }
            Reply::BareKeyUnwrapped(created, reached) => {
                self.add_import(IMPORT_STEPS_AFTER_WRAP, *reached, created);
            }
            Reply::BerLength(length) => self.set("ber_length", *length),
            Reply::KeyExported(exported) => self.add_export(exported),
            Reply::PublicKeyExported(status, path)
            | Reply::MaskedObjectExtracted(status, path)
            | Reply::CertificateRead(status, path) => self.add_file(status, path),
            Reply::Signed(status, path) => {
                self.add_file(status, path);
                self.add_lines(&files::unsupported_mechanism("", status, "signature"));
            }
            Reply::KeyWrapped(status, path, length) => {
                if status.code.is_success() {
                    self.set("file", file(path));
                    self.set("length", *length);
                }
            }
            // Omit the output bytes, because they may be an unencrypted key.
            Reply::HostWrapped(wrapped) => {
                if let Some(bytes) = &wrapped.result
                    && wrapped.status.code.is_success()
                {
                    self.set("file", file(&wrapped.file));
                    self.set("length", bytes.len());
                }
            }
            Reply::AlreadyImported(handle) => self.set("handle", handle.0),
            Reply::FakePemWritten(FakePem::Written(path)) => self.set("file", file(path)),
            Reply::HandleFileExamined(path, verdict) => self.add_handle_file(path, *verdict),
            Reply::Verified(answer) => self.add_verification(answer),
            Reply::Rejected(reason) => self.add_lines(reason),
            Reply::UnreadablePublicKey(key) | Reply::UnreadablePrivateKey(key)
                if matches!(key.reason.error, UnknownAlgorithm) =>
            {
                self.add_lines(files::INVALID_KEY_TYPE)
            }
            // Add the error message but not the result line, which would duplicate the `code`
            // field.
            Reply::UnreadablePublicKey(key) => {
                self.add_lines(&files::unreadable_public_key("", key));
            }
            Reply::TooFewServers(successes) => {
                self.set("servers", *successes);
                self.add_text(style, reply);
            }
            Reply::Polled(polled) => {
                let key = match polled.key {
                    PolledKey::Only => "only",
                    PolledKey::Private => "private",
                    PolledKey::Public => "public",
                };
                let ended = request_result(&polled.status);
                self.polls.push(Poll { key, second: polled.second, ended });
            }
            Reply::RollingBack(_) => self.rollback = Some(Vec::new()),
            Reply::KeyDeleted(status) => match &mut self.rollback {
                Some(deleted) => deleted.push(request_result(status)),
                None => self.nodes = nodes(status),
            },

            Reply::HsmInformation(answer) => self.add_value(answer, "hsm", values::hsm),
            Reply::PartitionInformation(answer) => {
                self.add_value(answer, "partition", values::partition);
            }
            Reply::KeysFound(answer) => {
                self.nodes = nodes(&answer.status);
                if let Some(handles) = &answer.value {
                    self.set("count", handles.len());
                    self.set("handles", handles.iter().map(|handle| handle.0).collect::<Vec<_>>());
                }
            }
            Reply::KeyInfo(answer) => {
                if let Some(info) = &answer.value {
                    self.set("owner", info.owner);
                    self.set("shared_with", info.shared_with.clone());
                    self.set("m_value", info.m_value);
                }
            }
            Reply::AttributesRead(read) => {
                if let Some(dump) = &read.dump
                    && read.written
                {
                    self.set("attributes", values::attributes(dump));
                    self.set("file", file(&read.file));
                }
                if !read.attestations.is_empty() {
                    self.set("attested", read.attestations.iter().all(|passed| *passed));
                }
            }

            Reply::TokenIssued(answer) => {
                self.nodes = nodes(&answer.status);
                self.add_value(answer, "token", |issued| values::token(&issued.info));
            }
            Reply::TokensListed(answer) => {
                self.nodes = nodes(&answer.status);
                self.add_value(answer, "tokens", |list| list.iter().map(values::token).collect());
            }

            Reply::ErrorText(code) => {
                self.set("error_code", code.0);
                self.set("error_text", code.text());
            }
            Reply::AttributeList => {
                let listed = style.templates.attribute_file.listed();
                self.set("attributes", values::attribute_numbers(listed));
            }
            Reply::CurveList => self.set("curves", values::curves(style.vendor)),

            // These replies need no JSON fields of their own. Each one is a prompt, a repeat of
            // earlier data, or something that `code` or `details` already covers.
            Reply::KeyPairHandles(_)
            | Reply::KeyHandle(..)
            | Reply::AskBoolean
            | Reply::AskPassword
            | Reply::UnknownCommand(_)
            | Reply::Cancelled
            | Reply::Hints(_)
            | Reply::Advice(_)
            | Reply::WaitEnded
            | Reply::LoginStatusFailed(_) => {}
            Reply::Error(..)
            | Reply::Warn(..)
            | Reply::UnreadablePrivateKey(_)
            | Reply::KeyFileNotOpened(..)
            | Reply::KeyFileNotRead(..)
            | Reply::FakePemWritten(_)
            | Reply::UnreadableFile(_)
            | Reply::UnreadableInput
            | Reply::TokenFileNotWritten(..) => self.add_text(style, reply),
        }
        self.details.extend(reply.details().iter().map(Hint::stable_text));
    }

    fn set(&mut self, name: &str, value: impl Into<Value>) {
        self.result.insert(name.to_owned(), value.into());
    }

    /// Adds a reply's text output as messages.
    fn add_text(&mut self, style: Style, reply: &Reply) {
        self.add_lines(&replies::render(style, reply));
    }

    /// Adds each non-blank line of `text` as a message.
    fn add_lines(&mut self, text: &str) {
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        self.messages.extend(lines.map(str::to_owned));
    }

    fn add_usage(&mut self, usage: &Usage) {
        for file in &usage.unreadable_files {
            self.add_lines(&files::unreadable_file("", file));
        }
        for message in &usage.messages {
            let (Message::Error(text)
            | Message::Plain(text)
            | Message::Unindented(text)
            | Message::NoNewline(text)
            | Message::Remark(text)
            | Message::FipsRemark(text)) = message;
            self.add_lines(text);
        }
    }

    fn add_file(&mut self, status: &Status, path: &Path) {
        if status.code.is_success() {
            self.set("file", file(path));
        }
        self.nodes = nodes(status);
    }

    fn add_help(&mut self, style: Style, name: &str) {
        if let Some(command) = find(name) {
            self.set("purpose", command.purpose.join(" "));
            self.set("flags", values::flags(style.vendor, command));
        }
    }

    fn add_value<T>(&mut self, answer: &Answer<T>, name: &str, to_json: impl Fn(&T) -> Value) {
        if let Some(value) = &answer.value {
            self.set(name, to_json(value));
        }
    }

    fn add_handle_file(&mut self, path: &Path, verdict: HandleFileVerdict) {
        let description = match verdict {
            HandleFileVerdict::NotOpened => "not opened",
            HandleFileVerdict::NotRead => "not read",
            HandleFileVerdict::RealKey => "real key",
            HandleFileVerdict::Known(_) => "known handle",
            HandleFileVerdict::Unknown(_) => "unknown handle",
        };

        self.set("file", file(path));
        self.set("verdict", description);
        if let HandleFileVerdict::Known(handle) | HandleFileVerdict::Unknown(handle) = verdict {
            self.set("handle", handle);
        }
    }

    fn add_verification(&mut self, answer: &Answer<Verdict>) {
        if let Some(verdict) = answer.value {
            self.set("valid", verdict == Verdict::Valid);
            if let Some(error) = files::signature_error(verdict) {
                self.messages.push(error.to_owned());
            }
        }
        self.add_lines(&files::unsupported_mechanism("", &answer.status, "verification"));
    }

    fn add_pair(&mut self, answer: &Answer<KeyPair>) {
        self.nodes = nodes(&answer.status);
        if let Some(pair) = answer.value {
            self.set("public_handle", pair.public.0);
            self.set("private_handle", pair.private.0);
        }
    }

    fn add_attestation(&mut self, attested: Option<bool>) {
        if let Some(passed) = attested {
            self.set("attested", passed);
        }
    }

    fn add_key(&mut self, created: &KeyCreated) {
        self.nodes = nodes(&created.answer.status);
        if let Some(handle) = created.answer.value {
            self.set("handle", handle.0);
        }
        self.add_attestation(created.attested);
    }

    fn add_import(
        &mut self,
        steps: &[(ImportStep, &'static str)],
        reached: ImportStep,
        created: &KeyCreated,
    ) {
        self.add_steps(steps, reached, created.answer.status.code);
        self.add_key(created);
    }

    fn add_export(&mut self, exported: &Exported) {
        let mut steps = vec![(ExportStep::Wrap, "wrap")];
        if !exported.on_host {
            steps.push((ExportStep::Unwrap, "unwrap"));
        }
        self.add_steps(&steps, exported.step, keys::last_export_step_code(exported));

        if exported.written {
            self.set("file", file(&exported.file));
        }
    }

    /// Appends an entry to `self.steps` for each import or export step up to and including
    /// `reached`. That step gets `last_code`, and the earlier ones are recorded as successful.
    fn add_steps<S: PartialOrd>(
        &mut self,
        steps: &[(S, &'static str)],
        reached: S,
        last_code: ReturnCode,
    ) {
        for (step, name) in steps.iter().filter(|(step, _)| *step <= reached) {
            let code = if *step == reached { last_code } else { ReturnCode::SUCCESS };
            self.steps.push(JsonStep { step: name, code: code.into() });
        }
    }
}
