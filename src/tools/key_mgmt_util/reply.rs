//! The typed replies that commands produce and `output` renders.

use std::path::PathBuf;

use zeroize::Zeroizing;

use crate::shell::Hint;
use crate::tools::common::error_hints;
use crate::tools::common::existence::UNKNOWN_KEY;
use crate::tools::key_mgmt_util::language::{Message, UnreadableFile, Usage};
use kmu_cluster_setup::key_file::Unusable;
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::information::{HsmInformation, PartitionInformation};
use kmu_hsm::key::Class;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::{Origin, RETURN_CODES, ReturnCode};
use kmu_hsm::user::{User, UserType};
use kmu_hsm::{Answer, AttributeDump, IssuedToken, KeyInfo, KeyPair, Status, TokenInfo};
use kmu_hsm::{ExportStep, HostWrap, ImportStep};

pub enum Reply {
    HelpTable,
    /// The named command's help, plus its flags' valid values and an example.
    ExtendedHelp(&'static str),
    /// The command name wasn't recognized. Holds a hint for standard error. The text output is the
    /// list of commands, unless brief help is enabled.
    UnknownCommand(Hint),
    /// A command's name and its usage errors, if any. The text output is normally the errors
    /// followed by the command's help.
    Usage(&'static str, Usage),
    /// The command failed to query the partition's FIPS state. Holds the usage errors to print
    /// first, and the status of the failed query.
    PartitionQueryFailed(Usage, Status),
    /// Hints about the values that probably caused the command to fail.
    Hints(Vec<String>),
    /// A hint on how to fix an error that `key_mgmt_util` itself detected, rather than the HSM.
    /// It's printed on standard error.
    Advice(Hint),
    /// The reason why a command line was rejected. Text output prefixes it with `Error: `.
    Rejected(String),
    /// An error message, as a format string and its values. `{i}` is the indent, and each `{}` is
    /// the next value. JSON output puts the text in its `messages` array.
    Error(&'static str, Vec<String>),
    /// A warning that doesn't stop the command. Holds a format string and its values, as `Error`
    /// does.
    Warn(&'static str, Vec<String>),
    /// The name of an API call, and its status.
    Returned(&'static str, Status),
    /// The user canceled a prompt, which cancels the command.
    Cancelled,
    /// Ctrl-C interrupted the wait for a key to replicate.
    WaitEnded,

    /// The result of logging in or out. Holds the API call's name, such as `Cfm3LoginHSM`, and its
    /// status.
    LoginReturned(&'static str, Status),
    /// The type of the user who is logged in.
    LoginStatus(Option<UserType>),
    LoginStatusFailed(Status),
    Users(Answer<Vec<User>>),

    /// The result of key pair generation, and whether attestation passed, if it was requested.
    KeyPairGenerated(Answer<KeyPair>, Option<bool>, PairAlgorithm),
    /// Repeats a new key pair's handles after a successful `-min_srv` wait.
    KeyPairHandles(KeyPair),
    KeyCreated(KeyCreated),
    /// The result of `imSymKey` or `importPrivateKey`. Also holds the last import step that ran,
    /// and whether the client wrapped the key itself with the `-wk` key.
    KeyImported(KeyCreated, ImportStep, bool),
    /// The result of `unWrapKey -noheader`, and the last step that ran: creating the unwrap
    /// template or unwrapping.
    BareKeyUnwrapped(KeyCreated, ImportStep),
    /// The length of an imported private key in PKCS#8, in bytes.
    BerLength(usize),
    KeyExported(Exported),
    /// The result of `exportPubKey`, and its output file.
    PublicKeyExported(Status, PathBuf),
    UnreadablePublicKey(UnreadableKey),
    /// `importPrivateKey` was given a fake PEM file, which holds this handle instead of a key.
    AlreadyImported(Handle),
    /// A private key file couldn't be opened. Holds its path and the reason.
    KeyFileNotOpened(PathBuf, String),
    /// A private key file opened, but reading it failed with this system message.
    KeyFileNotRead(PathBuf, String),
    UnreadablePrivateKey(UnreadableKey),
    /// The result of `wrapKey`, its output file, and the length of the wrapped key without its
    /// header.
    KeyWrapped(Status, PathBuf, usize),
    MaskedObjectExtracted(Status, PathBuf),
    HostWrapped(HostWrapped),
    FakePemWritten(FakePem),
    /// The result of `IsValidKeyHandlefile`: the file's path, and whether it holds a valid key
    /// handle.
    HandleFileExamined(PathBuf, HandleFileVerdict),
    /// The result of `sign`, and its output file.
    Signed(Status, PathBuf),
    Verified(Answer<Verdict>),
    /// A new key's handle, printed after a successful `-min_srv` wait. For most commands, this
    /// repeats the handle printed when the key was created.
    KeyHandle(KeyOrigin, Handle),
    /// A key was created successfully, but on fewer than `-min_srv` nodes, and the command won't
    /// wait. Either the cluster is too small, or `-attest` skipped the wait. Holds the number of
    /// nodes that the key was created on.
    TooFewServers(usize),
    Polled(Polled),
    /// A new key is being deleted because it didn't reach enough nodes before the timeout or
    /// Ctrl-C. Holds the `-min_srv` value.
    RollingBack(u8),
    KeyDeleted(Status),

    /// A file on the command line can't be read.
    UnreadableFile(UnreadableFile),
    HsmInformation(Answer<HsmInformation>),
    PartitionInformation(Answer<PartitionInformation>),
    /// The result of `getCert`, and its output file.
    CertificateRead(Status, PathBuf),
    KeysFound(Answer<Vec<Handle>>),
    SingleKeyFound(Status),
    KeyInfo(Answer<KeyInfo>),

    AttributesRead(AttributesRead),
    /// The question that `setAttribute` prints to ask for a Boolean attribute's value.
    AskBoolean,
    AskPassword,
    /// The input at the `setAttribute` prompt is missing or not a number.
    UnreadableInput,

    TokenIssued(Answer<IssuedToken>),
    /// The output file for a quorum token couldn't be opened or written. The fields are its path
    /// and the error message.
    TokenFileNotWritten(PathBuf, String),
    TokensListed(Answer<Vec<TokenInfo>>),

    ErrorText(ReturnCode),
    AttributeList,
    CurveList,
}

pub struct KeyCreated {
    pub origin: KeyOrigin,
    /// The request's status, and the new key's handle if one was created.
    pub answer: Answer<Handle>,
    /// Whether attestation passed, if it was requested.
    pub attested: Option<bool>,
}

/// A key file that has no usable key, and why the key can't be used.
pub struct UnreadableKey {
    pub file: PathBuf,
    pub reason: Unusable,
}

pub struct HostWrapped {
    pub direction: HostWrap,
    /// Whether the command is `aesUnwrapPkcs8Buffer` rather than `aesWrapUnwrap`.
    pub pkcs8: bool,
    /// The command's status, which also reflects a failure to write the output file.
    pub status: Status,
    /// The wrapped or unwrapped bytes.
    pub result: Option<Zeroizing<Vec<u8>>>,
    pub file: PathBuf,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FakePem {
    /// The key handle was written to this file.
    Written(PathBuf),
    /// The output file couldn't be opened or written. Holds the error message.
    NotOpened(String),
    /// A key attribute that the fake PEM file needs can't be read or has an unusable value.
    NoAttribute,
    /// The key isn't an RSA or EC private key.
    WrongKey,
    /// The key is on a curve that fake PEM files don't support. This covers Edwards curves as well
    /// as binary ones.
    UnsupportedCurve,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HandleFileVerdict {
    /// The file cannot be opened.
    NotOpened,
    /// No RSA private key could be parsed from the file.
    NotRead,
    /// The file holds actual key material rather than a handle.
    RealKey,
    /// A fake PEM file whose handle refers to a private key that the user can see.
    Known(u32),
    /// A fake PEM file whose handle doesn't refer to a private key that the user can see. Also used
    /// if the search for the key failed.
    Unknown(u32),
}

/// The algorithm of a generated key pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairAlgorithm {
    Ecc,
    Rsa,
    Dsa,
}

/// How a key was created, which determines the wording of the output. Generated key pairs use
/// `PairAlgorithm` instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyOrigin {
    GenerateSymmetric,
    GeneratePasswordBased,
    InsertMasked,
    Unwrap,
    UnwrapWithSize,
    CreatePublic,
    ImportPublic,
    ImportSymmetric,
    ImportPrivate,
}

pub struct Exported {
    pub class: Class,
    pub step: ExportStep,
    /// Whether the key was unwrapped locally rather than in the HSM.
    pub on_host: bool,
    /// The export's status, which also reflects a failure to write the output file.
    pub status: Status,
    pub file: PathBuf,
    pub opened: bool,
    pub written: bool,
}

pub struct Polled {
    pub key: PolledKey,
    /// Seconds since polling began.
    pub second: u64,
    pub status: Status,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolledKey {
    Only,
    Private,
    Public,
}

pub struct AttributesRead {
    /// The command's status, which also reflects a failure to write the output file.
    pub status: Status,
    pub dump: Option<AttributeDump>,
    /// The results of the `-attest` checks. Attributes are read in two requests, one for their size
    /// and one for their values, and the second isn't checked if the first fails. Empty without
    /// `-attest`, or if the attributes couldn't be read.
    pub attestations: Vec<bool>,
    pub file: PathBuf,
    pub written: bool,
}

impl Reply {
    /// Whether the reply reports that the command, or a part of it, failed.
    pub fn is_failure(&self) -> bool {
        match self {
            Self::Usage(_, usage) => !usage.help_requested,
            Self::FakePemWritten(result) => !matches!(result, FakePem::Written(_)),
            Self::HandleFileExamined(_, handle) => {
                !matches!(handle, HandleFileVerdict::Known(_) | HandleFileVerdict::RealKey)
            }
            Self::UnknownCommand(_)
            | Self::PartitionQueryFailed(..)
            | Self::Rejected(_)
            | Self::Error(..)
            | Self::LoginStatusFailed(_)
            | Self::UnreadablePublicKey(_)
            | Self::UnreadablePrivateKey(_)
            | Self::KeyFileNotRead(..)
            | Self::KeyFileNotOpened(..)
            | Self::UnreadableFile(_)
            | Self::UnreadableInput
            | Self::RollingBack(_)
            | Self::TokenFileNotWritten(..) => true,
            reply => reply.status().is_some_and(|status| !status.code.is_success()),
        }
    }

    /// Whether the request failed only because no user is logged in.
    pub fn needs_login(&self) -> bool {
        self.status().is_some_and(|status| {
            status.code == ReturnCode::NOT_LOGGED_IN && status.detail.is_none()
        })
    }

    /// Diagnostics for standard error that the real client doesn't print, such as why the help was
    /// shown or what caused an internal failure.
    pub fn details(&self) -> Vec<Hint> {
        match self {
            Self::Usage(_, usage) | Self::PartitionQueryFailed(usage, _) => usage_hints(usage),
            Self::Hints(hints) => hints.iter().map(Hint::from).collect(),
            _ => self.detail().into_iter().collect(),
        }
    }

    /// The diagnostic of a reply that has at most one.
    fn detail(&self) -> Option<Hint> {
        match self {
            Self::Advice(hint) | Self::UnknownCommand(hint) => Some(hint.clone()),
            Self::TokenFileNotWritten(_, text) | Self::FakePemWritten(FakePem::NotOpened(text)) => {
                Some(text.into())
            }
            Self::UnreadablePublicKey(key) | Self::UnreadablePrivateKey(key) => {
                Some(error_hints::unusable_key(&key.file, &key.reason))
            }
            Self::KeyFileNotRead(file, reason) => {
                Some(format!("{}: {reason}", file.display()).into())
            }
            Self::UnreadableFile(file) => Some(file.detail().into()),
            Self::Cancelled => Some("canceled; nothing was changed".into()),
            Self::WaitEnded => {
                Some("the wait was interrupted before enough servers had the key".into())
            }
            Self::ErrorText(code) if is_specific_to_kmu(*code) => {
                Some("this code is specific to kmu, because the real one isn't published".into())
            }
            // Later firmware returns `UNKNOWN_USER` for an unknown user name. Give the same advice
            // as for `UNKNOWN_USER_NAME`.
            Self::LoginReturned(_, status) if status.code == ReturnCode::UNKNOWN_USER => {
                advice(ReturnCode::UNKNOWN_USER_NAME)
            }
            _ => {
                let status = self.status()?;
                error_hints::explanation(status).or_else(|| advice(status.code))
            }
        }
    }

    /// Returns the status of the request that this reply reports, if any.
    ///
    /// Returns `None` for `PartitionQueryFailed`, `LoginStatusFailed` and `Polled`, although they
    /// hold a status. Their return codes therefore get no hints such as "log in first", and a
    /// failed poll doesn't count as a failure.
    pub fn status(&self) -> Option<&Status> {
        Some(match self {
            Self::Returned(_, status)
            | Self::LoginReturned(_, status)
            | Self::KeyDeleted(status)
            | Self::SingleKeyFound(status) => status,
            Self::Users(answer) => &answer.status,
            Self::KeyPairGenerated(answer, ..) => &answer.status,
            Self::TokenIssued(answer) => &answer.status,
            Self::TokensListed(answer) => &answer.status,
            Self::KeyCreated(created)
            | Self::KeyImported(created, ..)
            | Self::BareKeyUnwrapped(created, _) => &created.answer.status,
            Self::KeyExported(exported) => &exported.status,
            Self::HostWrapped(wrapped) => &wrapped.status,
            Self::PublicKeyExported(status, _)
            | Self::KeyWrapped(status, ..)
            | Self::MaskedObjectExtracted(status, _)
            | Self::CertificateRead(status, _)
            | Self::Signed(status, _) => status,
            Self::Verified(answer) => &answer.status,
            Self::KeysFound(answer) => &answer.status,
            Self::KeyInfo(answer) => &answer.status,
            Self::HsmInformation(answer) => &answer.status,
            Self::PartitionInformation(answer) => &answer.status,
            Self::AttributesRead(read) => &read.status,
            _ => return None,
        })
    }
}

fn usage_hints(usage: &Usage) -> Vec<Hint> {
    let mut hints: Vec<_> = usage.reasons.iter().map(Hint::from).collect();
    if usage.messages.iter().any(|message| matches!(message, Message::FipsRemark(_))) {
        hints.push(error_hints::fips_mode("FIPS mode forbids this size"));
    }
    hints
}

fn is_specific_to_kmu(code: ReturnCode) -> bool {
    RETURN_CODES.iter().any(|(listed, _, origin)| *listed == code && *origin == Origin::Kmu)
}

/// Returns a hint on how to fix the error `code`, such as "log in first", if there is one.
fn advice(code: ReturnCode) -> Option<Hint> {
    let hint = match code {
        ReturnCode::NOT_LOGGED_IN => {
            Hint::with_command("log in first", "loginHSM -u CU -s NAME -p PASSWORD")
        }
        ReturnCode::LOGIN_FAILURE => {
            "incorrect password; five failed logins in a row lock the account".into()
        }
        ReturnCode::POLICY_VIOLATION => error_hints::fips_mode("FIPS mode forbids this"),
        ReturnCode::DUPLICATE_KEY_ID => Hint::with_command(
            "the ID is taken, and a pair keeps its ID until both keys are deleted; choose \
             another ID, or look for the key that has it",
            "findKey -id ID",
        )
        .with_cause("another key has this ID"),
        ReturnCode::INVALID_HANDLE => format!("{UNKNOWN_KEY}; findKey lists the handles").into(),
        ReturnCode::UNKNOWN_USER_NAME => {
            "no user of this type has this name; listUsers shows each user's name and type".into()
        }
        ReturnCode::ALREADY_LOGGED_IN => "to switch users, run logoutHSM first".into(),
        ReturnCode::INVALID_USER_TYPE => "only crypto users (CU) can own, share or use keys".into(),
        ReturnCode::USE_NOT_PERMITTED => Hint::with_command(
            "the key lacks an attribute that this command requires, such as WRAP or SIGN; to \
             list its attributes, run",
            "getAttribute -o HANDLE -a 512 -out FILE",
        )
        .with_cause("the key lacks an attribute that this command requires"),
        ReturnCode::NOT_EXTRACTABLE => {
            "this key isn't extractable, but its owner can back it up with extractMaskedObject"
                .into()
        }
        _ => return None,
    };
    Some(hint)
}
