//! Cluster settings: nodes, policy, initial users, preset key handles and injected faults.

use zeroize::Zeroizing;

use crate::cluster::fault::Fault;
use crate::crypto;
use crate::crypto::asymmetric::PublicKey;
use crate::crypto::curve::{CURVES, Curve, ED25519};
use crate::types::{
    FipsState, Handle, MAX_KEYS_OF_TYPE, Milliseconds, NodeId, QuorumKey, ReturnCode, UserType,
};

/// The upper limit for durations in a node's settings: one year.
const LONGEST_TIME: Milliseconds = 365 * 24 * 60 * 60 * 1000;

/// The configuration of one HSM in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Identifies the node in responses and in the handles of keys that it creates.
    pub id: NodeId,
    /// Set to false to simulate an outage.
    pub up: bool,
    /// Schedules an outage to start after this delay.
    pub down_after: Option<Milliseconds>,
    /// Schedules the node to recover after this delay. The outage starts after `down_after` if that
    /// is set, and immediately otherwise.
    pub up_after: Option<Milliseconds>,
    /// Whether the node responds, but refuses to create, change or delete keys, users or
    /// certificates.
    pub read_only: bool,
    /// How long a key created on another node takes to reach this node.
    pub synchronization_delay: Milliseconds,
    /// Whether the firmware was tampered with, so that attestations fail.
    pub tampered: bool,
}

impl Node {
    /// A healthy node with default settings.
    #[must_use]
    pub fn new(id: NodeId) -> Self {
        Self {
            id,
            up: true,
            down_after: None,
            up_after: None,
            read_only: false,
            synchronization_delay: 0,
            tampered: false,
        }
    }

    /// Validates the combination of settings.
    ///
    /// # Errors
    /// Returns a user-facing message that describes the problem.
    pub fn check(&self) -> Result<(), &'static str> {
        let times = [self.down_after, self.up_after, Some(self.synchronization_delay)];
        if times.into_iter().flatten().any(|time| time > LONGEST_TIME) {
            return Err("a time is longer than a year");
        }

        let Some(down_after) = self.down_after else { return Ok(()) };
        if !self.up {
            return Err("down_after makes no sense on a node that is down");
        }
        if self.up_after.is_some_and(|up_after| up_after <= down_after) {
            return Err("up_after must be later than down_after");
        }
        Ok(())
    }
}

/// A user to create when the cluster is initialized. IDs are assigned in list order, starting at 1.
#[derive(Clone)]
pub struct InitialUser {
    /// The login name, which is stored in lowercase.
    pub name: String,
    /// The user's type, which decides their permissions.
    pub user_type: UserType,
    /// The plaintext password, which is zeroized on drop.
    pub password: Zeroizing<String>,
    /// The public key that verifies the user's approvals of quorum tokens, if the user has one.
    pub quorum_key: Option<QuorumKey>,
}

/// The HSM firmware generation, which affects some defaults and return codes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Firmware {
    /// First-generation firmware. New RSA public keys have PRIVATE and WRAP set to false by
    /// default. Logging in with an unknown name fails with 0x9d (`UNKNOWN_USER_NAME`).
    #[default]
    First,
    /// Firmware newer than the first generation. New RSA public keys have PRIVATE and WRAP set to
    /// true by default. Logging in with an unknown name fails with 0xce (`UNKNOWN_USER`).
    Later,
}

impl Firmware {
    /// The return code for logging in with an unknown user name.
    pub(crate) fn unknown_user(self) -> ReturnCode {
        match self {
            Self::First => ReturnCode::UNKNOWN_USER_NAME,
            Self::Later => ReturnCode::UNKNOWN_USER,
        }
    }
}

/// The cloud provider to emulate. Some commands, flags and curves are vendor-specific.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Vendor {
    /// AWS CloudHSM.
    #[default]
    Aws,
    /// Azure Cloud HSM. It supports Ed25519 in addition to the curves that AWS CloudHSM supports.
    Azure,
}

impl Vendor {
    /// The curves that the vendor's HSMs support.
    pub fn curves(self) -> impl Iterator<Item = &'static Curve> {
        let extra_curves = match self {
            Self::Aws => &[],
            Self::Azure => std::slice::from_ref(&ED25519),
        };
        CURVES.iter().chain(extra_curves)
    }

    /// Checks that the vendor's HSMs support the curve of a key, if it has one.
    ///
    /// # Errors
    /// [`crypto::Error::UnknownAlgorithm`] if they don't.
    pub fn check_curve(self, key: &PublicKey) -> Result<(), crypto::Error> {
        let Some(key_curve) = key.curve() else { return Ok(()) };
        let is_supported = self.curves().any(|curve| curve == key_curve);
        if is_supported { Ok(()) } else { Err(crypto::Error::UnknownAlgorithm) }
    }
}

/// The settings of a whole cluster.
#[derive(Clone)]
pub struct Settings {
    /// The nodes, sorted by ID.
    pub nodes: Vec<Node>,
    /// The node that a new session connects to by default. If it doesn't respond, the session fails
    /// over to the next node that does.
    pub session_node: NodeId,
    /// Whether SP 800-131A is enforced.
    pub fips_mode: bool,
    /// The firmware generation that all nodes emulate.
    pub firmware: Firmware,
    /// The cloud provider whose behavior is emulated.
    pub vendor: Vendor,
    /// The users to create when the cluster is initialized. Users added later exist only in the
    /// database.
    pub users: Vec<InitialUser>,
    /// Preset handles that a new cluster assigns to its first keys, in order.
    pub first_handles: Vec<Handle>,
    /// The maximum number of token keys per cluster, and of session keys per session. Set this to
    /// the sentinel [`MAX_KEYS_OF_TYPE`] to use the quota of the cluster's HSM type.
    pub max_keys: u64,
    /// Whether the whole cluster is unreachable, whatever the state of its nodes.
    pub unreachable: bool,
    /// The injected faults, in order.
    pub faults: Vec<Fault>,
}

impl Settings {
    /// The FIPS state that the cluster reports.
    #[must_use]
    pub fn fips_state(&self) -> FipsState {
        if self.fips_mode { FipsState::SingleFactor } else { FipsState::Off }
    }
}

/// The default passwords, for both the default cluster and unactivated ones. They appear in the
/// documentation, so they aren't secret.
const PUBLISHED_PASSWORDS: [&str; 5] = [
    OFFICER_PASSWORD, APPLIANCE_USER_PASSWORD, CRYPTO_USER_PASSWORD, AWS_PRECO_PASSWORD,
    AZURE_PRECO_PASSWORD,
];

const OFFICER_PASSWORD: &str = "admin_pwd";
const APPLIANCE_USER_PASSWORD: &str = "app_user_pwd";
const CRYPTO_USER_PASSWORD: &str = "example_pwd";
const AWS_PRECO_PASSWORD: &str = "password";
const AZURE_PRECO_PASSWORD: &str = "tenantadmin";

fn user(name: &str, user_type: UserType, password: &str) -> InitialUser {
    InitialUser {
        name: name.to_owned(),
        user_type,
        password: Zeroizing::new(password.to_owned()),
        quorum_key: None,
    }
}

impl Vendor {
    /// The users of a new, unactivated cluster. Changing the `admin` password activates the
    /// cluster.
    #[must_use]
    pub fn first_users(self) -> Vec<InitialUser> {
        let password = match self {
            Self::Aws => AWS_PRECO_PASSWORD,
            Self::Azure => AZURE_PRECO_PASSWORD,
        };
        vec![
            user("admin", UserType::PrecryptoOfficer, password),
            user("app_user", UserType::ApplianceUser, APPLIANCE_USER_PASSWORD),
        ]
    }
}

/// Whether `password` is one of the documented defaults.
pub(crate) fn is_published(password: &str) -> bool {
    PUBLISHED_PASSWORDS.contains(&password)
}

impl InitialUser {
    /// Returns the password if it is one of the documented defaults, and therefore not secret.
    #[must_use]
    pub fn published_password(&self) -> Option<&str> {
        if is_published(&self.password) { Some(&self.password) } else { None }
    }
}

impl Default for Settings {
    /// Three nodes in FIPS mode, with the users that the guide's examples need.
    fn default() -> Self {
        Self {
            nodes: (0..3).map(Node::new).collect(),
            session_node: 0,
            fips_mode: true,
            firmware: Firmware::First,
            vendor: Vendor::Aws,
            users: vec![
                user("admin", UserType::PrimaryCryptoOfficer, OFFICER_PASSWORD),
                user("app_user", UserType::ApplianceUser, APPLIANCE_USER_PASSWORD),
                user("example_user", UserType::CryptoUser, CRYPTO_USER_PASSWORD),
                user("alice", UserType::CryptoUser, CRYPTO_USER_PASSWORD),
                user("bob", UserType::CryptoUser, CRYPTO_USER_PASSWORD),
                user("trent", UserType::CryptoUser, CRYPTO_USER_PASSWORD),
            ],
            first_handles: Vec::new(),
            max_keys: MAX_KEYS_OF_TYPE,
            unreachable: false,
            faults: Vec::new(),
        }
    }
}
