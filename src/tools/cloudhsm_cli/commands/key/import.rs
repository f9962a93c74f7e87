//! The `key import pem` command.

use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::cloudhsm_cli::described_key::OneKey;
use crate::tools::cloudhsm_cli::new_key::{FixedAttributes, template};
use crate::tools::common::key_table::Storage;
use kmu_hsm::KeyMaterial;
use kmu_hsm::crypto::asymmetric::Algorithm;
use kmu_hsm::key::{Class, KeyType};

#[derive(Subcommand)]
pub enum Import {
    /// Import a public key from a PEM file
    Pem {
        /// Path where the key is located
        #[arg(long)]
        path: PathBuf,
        /// Label for the imported key
        #[arg(long)]
        label: String,
        /// Key type and class of the imported key
        #[arg(long, value_enum)]
        key_type_class: PublicKeyType,
        /// Space separated list of key attributes in the form of KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE for the imported key
        #[arg(long, num_args = 0.., value_name = "IMPORT_KEY_ATTRIBUTES")]
        attributes: Vec<String>,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum PublicKeyType {
    EcPublic,
    RsaPublic,
}

#[derive(Serialize)]
struct Imported {
    #[serde(flatten)]
    key: OneKey,
    message: &'static str,
}

impl Import {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let Self::Pem { path, label, key_type_class, attributes } = self;
        let (expected_algorithm, key_type) = match key_type_class {
            PublicKeyType::EcPublic => (Algorithm::Ec, KeyType::Ec),
            PublicKeyType::RsaPublic => (Algorithm::Rsa, KeyType::Rsa),
        };
        let fixed =
            FixedAttributes { class: Class::Public, type_number: key_type.number(), token: true };
        let template = template(fixed, &label, &attributes)?;

        let key = context.read_public_key(&path)?;
        if key.algorithm != expected_algorithm {
            return Err(Failure::new(format!(
                "The key in {} is not of the type that --key-type-class names.",
                path.display()
            )));
        }
        context.connection.client.check_public(&key)?;
        context.check_availability(Storage::Token)?;

        let mut request = context.begin(Operation::Create);
        let handle = request.create_object(KeyMaterial::Public(key), &template).into_result()?;
        let key = context.describe_one(handle)?;
        success(Imported { key, message: "Successfully imported key" })
    }
}
