//! Audit events as they are stored: one per request, regardless of the number of nodes.

use crate::types::{LoginType, NodeId, NodeStatus, ReturnCode, UserType};

/// Defines the `Action` enum from a list of `Variant = "name";` entries. The name identifies the
/// action in stored audit events.
macro_rules! actions {
    ($($(#[$doc:meta])* $name:ident = $word:literal;)*) => {
        /// The kind of operation that an audit event records.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Action { $($(#[$doc])* $name),* }

        impl Action {
            fn word(self) -> &'static str {
                match self { $(Self::$name => $word),* }
            }

            fn from_word(word: &str) -> Option<Self> {
                match word { $($word => Some(Self::$name),)* _ => None }
            }
        }
    };
}

actions! {
    /// Logs a user in.
    LogIn = "login";
    /// Logs a user out.
    LogOut = "logout";
    /// Closes a session without logging out first. The audit log shows this as `CN_APP_FINALIZE`.
    End = "end";
    /// Creates a crypto user.
    CreateUser = "create-user";
    /// Creates a crypto officer.
    CreateOfficer = "create-officer";
    /// Deletes a user.
    DeleteUser = "delete-user";
    /// Changes a password.
    ChangePassword = "password";
    /// Sets the crypto officers' quorum size (M value).
    SetQuorum = "quorum";
    /// Requests a quorum token.
    GetToken = "get-token";
    /// Approves quorum tokens.
    ApproveToken = "approve-token";
    /// Deletes quorum tokens.
    DeleteToken = "delete-token";
    /// Generates a secret key.
    Generate = "generate";
    /// Generates a key pair. `Event::numbers` holds the private and public key handles, with 0 for
    /// a session key.
    GeneratePair = "generate-pair";
    /// Creates a key object, either by importing a public key or by copying an existing key.
    Create = "create";
    /// Imports a key that the client has wrapped. The second element of `Event::numbers` is the
    /// wrapping key's handle.
    Import = "import";
    /// Unwraps a key, or imports a private or secret key from plaintext.
    Unwrap = "unwrap";
    /// Derives a key.
    Derive = "derive";
    /// Exports a key in wrapped form, which the client then unwraps. `Event::numbers` holds the
    /// handles of the key and the wrapping key.
    Export = "export";
    /// Wraps a key, or exports it in plaintext.
    Wrap = "wrap";
    /// Wraps or unwraps data that the client supplies.
    WrapBytes = "wrap-bytes";
    /// Exports a masked object.
    Extract = "extract";
    /// Imports a masked object.
    Insert = "insert";
    /// Changes a key attribute. `Event::numbers` holds the key's handle and 0, or the handle twice
    /// if the change turns a session key into a token key.
    Modify = "modify";
    /// Shares a key, or stops sharing it.
    Share = "share";
    /// Deletes a key.
    Delete = "delete";
    /// Stores a certificate.
    AddCertificate = "add-certificate";
    /// Modifies a certificate. The event's `name` field lists the changed attributes by number.
    ChangeCertificate = "change-certificate";
    /// Deletes a certificate.
    DeleteCertificate = "delete-certificate";
    /// Stands in for old events that were trimmed from the log, so that sequence numbers can
    /// continue.
    ///
    /// The first element of `Event::numbers` is the time of the last trimmed event. `Event::name`
    /// lists the number of events so far in each node's audit log and then in the cluster's,
    /// separated by spaces.
    Removed = "removed";
}

impl Action {
    /// Whether the action creates keys.
    pub fn makes_keys(self) -> bool {
        use Action::{Create, Derive, Generate, GeneratePair, Import, Insert, Unwrap};
        matches!(self, Create | Derive | Generate | GeneratePair | Import | Insert | Unwrap)
    }
}

/// The stored audit record for one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The operation that was requested.
    pub action: Action,
    /// The return code from the HSMs.
    pub code: ReturnCode,
    /// The ID of the session that made the request.
    pub session: u32,
    /// The node that the session is connected to.
    pub node: NodeId,
    /// A bitmask of the nodes that returned `code`.
    pub nodes: u32,
    /// The action's numeric arguments: key or certificate handles, a user type number, or a
    /// timestamp.
    pub numbers: [u64; 2],
    /// The user's name, or empty if the action isn't about a user. Two actions store
    /// space-separated numbers here instead: `ChangeCertificate` lists the changed attributes, and
    /// `Removed` lists each log stream's event count.
    pub name: String,
}

impl Event {
    /// Returns a copy of the event with its result filled in: the return code `code`, and which of
    /// `nodes` returned it.
    pub fn answered(&self, code: ReturnCode, nodes: &[NodeStatus]) -> Self {
        let mut mask = 0;
        for status in nodes.iter().filter(|status| status.code == code) {
            mask |= 1 << status.node;
        }
        Self { code, nodes: mask, ..self.clone() }
    }

    /// Serializes the event for storage. The name comes last, because it may contain spaces.
    pub fn encode(&self) -> String {
        let Self { action, code, session, node, nodes, numbers: [first, second], name } = self;
        let action = action.word();
        let ReturnCode(code) = code;
        format!("{action} {code:x} {session:x} {node} {nodes:x} {first} {second} {name}")
    }

    /// Parses a stored event. Returns `None` if it is unrecognized, such as one from a later
    /// version.
    pub fn decode(text: &str) -> Option<Self> {
        // The eighth and last field is the name, which may contain spaces.
        let fields: Vec<_> = text.splitn(8, ' ').collect();
        let [action, code, session, node, nodes, first, second, name] = fields[..] else {
            return None;
        };

        Some(Self {
            action: Action::from_word(action)?,
            code: ReturnCode(u32::from_str_radix(code, 16).ok()?),
            session: u32::from_str_radix(session, 16).ok()?,
            node: node.parse().ok()?,
            nodes: u32::from_str_radix(nodes, 16).ok()?,
            numbers: [first.parse().ok()?, second.parse().ok()?],
            name: name.to_owned(),
        })
    }
}

/// The user type number that the log records for a login type.
pub fn type_number(login_type: LoginType) -> u64 {
    let user_type = match login_type {
        LoginType::CryptoUser => UserType::CryptoUser,
        LoginType::CryptoOfficer => UserType::CryptoOfficer,
        LoginType::ApplianceUser => UserType::ApplianceUser,
        LoginType::PrecryptoOfficer => UserType::PrecryptoOfficer,
    };
    user_type.number().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn event_encoding_round_trips() {
        let event = Event {
            action: Action::LogIn,
            code: ReturnCode::LOGIN_FAILURE,
            session: 0xc00_8002,
            node: 31,
            nodes: 1 << 31 | 1,
            numbers: [1, u64::MAX],
            name: String::from("two words "),
        };
        assert_eq!(Event::decode(&event.encode()), Some(event));
        assert_eq!(Event::decode("invent 0 0 0 0 0 0 "), None);
    }
}
