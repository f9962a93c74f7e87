//! The vendor profiles, output dialects, HSM types and PKCS#11 libraries that kmu can emulate.

use std::ffi::OsStr;
use std::path::Path;

use kmu_hsm::HsmType;
use kmu_hsm::names::NodeId;
use kmu_hsm::settings::{Firmware, Node, Settings, Vendor};

/// One allowed value of a setting, with its name and help text.
pub struct Word<T> {
    /// The text that users write in an option or the cluster file, such as `azure`.
    pub name: &'static str,
    /// The value that `name` parses to, such as `Profile::Azure`.
    pub value: T,
    /// A one-line description for users.
    pub description: &'static str,
}

impl<T: Copy> Word<T> {
    /// Looks up a value by name.
    ///
    /// # Errors
    /// If the name is unknown. The message lists the valid names.
    pub(crate) fn find(words: &[Self], text: &str) -> Result<T, String> {
        if let Some(word) = words.iter().find(|word| word.name == text) {
            return Ok(word.value);
        }

        let names: Vec<_> = words.iter().map(|word| format!("`{}`", word.name)).collect();
        Err(format!("unknown variant `{text}`, expected {}", names.join(", ")))
    }
}

/// A preset that selects which vendor's cluster and client to emulate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Profile {
    /// AWS CloudHSM with the 2018 client.
    #[default]
    AwsClassic,
    /// AWS CloudHSM with Client SDK 3.
    Aws3,
    /// Azure Cloud HSM.
    Azure,
}

/// The valid values of `profile` and `KMU_PROFILE`.
pub const PROFILES: [Word<Profile>; 3] = [
    Word {
        name: "aws-classic",
        value: Profile::AwsClassic,
        description: "AWS CloudHSM with the 2018 client: node IDs start at 0, FIPS mode, \
                      classic dialect",
    },
    Word {
        name: "aws-3",
        value: Profile::Aws3,
        description: "AWS CloudHSM with Client SDK 3: node IDs start at 0, FIPS mode, v3 dialect",
    },
    Word {
        name: "azure",
        value: Profile::Azure,
        description: "Azure Cloud HSM: node IDs start at 1, non-FIPS mode, v3 dialect",
    },
];

/// The names of the output dialects, one for each firmware generation.
pub const DIALECTS: [Word<Firmware>; 2] = [
    Word {
        name: "classic",
        value: Firmware::First,
        description: "Output as in the AWS user guide and the 2018 client",
    },
    Word { name: "v3", value: Firmware::Later, description: "Output as in later clients" },
];

/// The valid values of `hsm_type` in the cluster file.
pub const HSM_TYPES: [Word<HsmType>; 2] = [
    Word {
        name: "hsm1.medium",
        value: HsmType::Hsm1,
        description: "The original type, which doesn't support mutual TLS",
    },
    Word {
        name: "hsm2m.medium",
        value: HsmType::Hsm2m,
        description: "The only type that AWS offers for new clusters",
    },
];

/// The PKCS#11 library to emulate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Library {
    /// The AWS Client SDK 5 library.
    #[default]
    Aws5,
    /// The AWS Client SDK 3 library.
    Aws3,
    /// The Azure Cloud HSM library.
    Azure,
    /// A generic token that follows the PKCS#11 standard rather than a vendor's restrictions.
    Standard,
}

/// The valid values of `pkcs11` in the cluster file and of `KMU_PKCS11`.
pub const LIBRARIES: [Word<Library>; 4] = [
    Word {
        name: "aws-5",
        value: Library::Aws5,
        description: "The AWS Client SDK 5 library, including its restrictions",
    },
    Word { name: "aws-3", value: Library::Aws3, description: "The AWS Client SDK 3 library" },
    Word { name: "azure", value: Library::Azure, description: "The Azure Cloud HSM library" },
    Word {
        name: "standard",
        value: Library::Standard,
        description: "A generic PKCS#11 token, for test suites and programs not written for \
                      CloudHSM",
    },
];

/// The vendors' program names, and the profile that each one selects.
const PROGRAMS: [(&str, Profile); 9] = [
    ("key_mgmt_util", Profile::Aws3),
    ("key_mgmt_tool", Profile::Aws3),
    ("Cfm3Util", Profile::Aws3),
    ("azcloudhsm_util", Profile::Azure),
    ("cloudhsm_mgmt_util", Profile::Aws3),
    ("azcloudhsm_mgmt_util", Profile::Azure),
    ("hsm_mgmt_tool", Profile::Aws3),
    ("user_mgmt_util", Profile::Aws3),
    ("cloudhsm-cli", Profile::Aws3),
];

impl Profile {
    /// The profile implied by a program name, ignoring its directory and any extension such as
    /// `.exe`.
    #[must_use]
    pub fn of_program(name: &OsStr) -> Option<Self> {
        let stem = Path::new(name).file_stem()?;
        PROGRAMS.iter().find(|(program, _)| stem == *program).map(|(_, profile)| *profile)
    }

    /// The default cluster settings for this profile.
    pub(crate) fn settings(self) -> Settings {
        let defaults = Settings::default();
        let nodes_from =
            |first: NodeId| (first..).take(defaults.nodes.len()).map(Node::new).collect();

        match self {
            Self::AwsClassic => Settings {
                vendor: Vendor::Aws,
                firmware: Firmware::First,
                fips_mode: true,
                nodes: nodes_from(0),
                session_node: 0,
                ..defaults
            },
            Self::Aws3 => Settings {
                vendor: Vendor::Aws,
                firmware: Firmware::Later,
                fips_mode: true,
                nodes: nodes_from(0),
                session_node: 0,
                ..defaults
            },
            Self::Azure => Settings {
                vendor: Vendor::Azure,
                firmware: Firmware::Later,
                fips_mode: false,
                nodes: nodes_from(1),
                session_node: 1,
                ..defaults
            },
        }
    }
}

/// The profile and dialect that one configuration source specifies, if any.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ProfileChoice {
    pub profile: Option<Profile>,
    /// The firmware generation selected by a `dialect` setting, such as `dialect = "v3"`. It
    /// overrides the profile's firmware, unless a source of higher precedence chose the profile.
    pub firmware: Option<Firmware>,
}
