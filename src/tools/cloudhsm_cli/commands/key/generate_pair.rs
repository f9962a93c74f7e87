//! The `key generate-asymmetric-pair` command.

use super::require_approvals;
use super::share::note_shared_users;
use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::cloudhsm_cli::described_key::DescribedKey;
use crate::tools::cloudhsm_cli::new_key::{FixedAttributes, template};
use crate::tools::common::key_table::Storage;
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::ml_dsa::ParameterSet;
use kmu_hsm::key::{Class, ML_DSA};
use kmu_hsm::{KeyTemplate, PairKind};

#[derive(Subcommand)]
pub enum GeneratePair {
    /// Generate an Elliptic-Curve Cryptography (ECC) key pair
    Ec {
        #[command(flatten)]
        pair: NewPair,
        /// Elliptic curve used to generate the key pair
        #[arg(long, value_enum)]
        curve: CurveName,
    },
    /// Generate an ML-DSA key pair
    MlDsa {
        #[command(flatten)]
        pair: NewPair,
        /// ML-DSA algorithm used to generate the key pair
        #[arg(long, value_enum)]
        mldsa_algorithm: MlDsaAlgorithm,
    },
    /// Generate an RSA key pair
    Rsa {
        #[command(flatten)]
        pair: NewPair,
        /// Modulus size in bits used to generate the RSA key pair
        #[arg(long)]
        modulus_size_bits: u32,
        /// Public exponent used to generate the RSA key pair
        #[arg(long)]
        public_exponent: u32,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub enum CurveName {
    Prime256v1,
    Secp256r1,
    Secp224r1,
    Secp384r1,
    Secp256k1,
    Secp521r1,
    Ed25519,
}

#[derive(Clone, Copy, ValueEnum)]
pub enum MlDsaAlgorithm {
    #[value(name = "ML-DSA-44")]
    MlDsa44,
    #[value(name = "ML-DSA-65")]
    MlDsa65,
    #[value(name = "ML-DSA-87")]
    MlDsa87,
}

/// The options shared by all `key generate-asymmetric-pair` subcommands.
#[derive(Args)]
pub struct NewPair {
    /// Label for the public key
    #[arg(long)]
    public_label: String,

    /// Label for the private key
    #[arg(long)]
    private_label: String,

    /// Creates a session key pair that exists only in the current session. The key cannot be recovered after the session ends
    #[arg(long)]
    session: bool,

    /// Space separated list of key attributes to set for the generated public key in the form of KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE
    #[arg(long, num_args = 0.., value_name = "PUBLIC_KEY_ATTRIBUTES")]
    public_attributes: Vec<String>,

    /// Space separated list of key attributes to set for the generated private key in the form of KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE
    #[arg(long, num_args = 0.., value_name = "PRIVATE_KEY_ATTRIBUTES")]
    private_attributes: Vec<String>,

    /// Space separated list of Crypto User usernames to share the private key with
    #[arg(long, num_args = 0.., value_name = "SHARE_CRYPTO_USERS")]
    share_crypto_users: Vec<String>,

    /// The quorum value for key management operations for the private key
    #[arg(long, requires = "use_private_key_quorum_value")]
    manage_private_key_quorum_value: Option<u8>,

    /// The quorum value for key usage operations for the private key
    #[arg(long, requires = "manage_private_key_quorum_value")]
    use_private_key_quorum_value: Option<u8>,
}

#[derive(Serialize)]
struct GeneratedPair {
    public_key: DescribedKey,
    private_key: DescribedKey,
}

impl GeneratePair {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let (pair_options, kind) = match self {
            Self::MlDsa { pair, mldsa_algorithm } => {
                (pair, PairKind::MlDsa(mldsa_algorithm.parameter_set()))
            }
            Self::Ec { pair, curve } => {
                let curve = curve.curve()?;
                context.connection.client.check_curve(curve)?;
                (pair, PairKind::Ec(curve))
            }
            Self::Rsa { pair, modulus_size_bits, public_exponent } => {
                let exponent = public_exponent.to_be_bytes();
                (pair, context.connection.client.rsa_pair(modulus_size_bits, &exponent)?)
            }
        };

        let PairTemplates { public, private } = pair_options.templates(context, kind)?;
        let mut request = context.begin(Operation::Create);
        let created = request.generate_key_pair(kind, &public, &private).into_result()?;
        note_shared_users(context, private.shared_with.len());

        let described = context.describe(&[created.public, created.private])?;
        let Ok([public_key, private_key]) = <[DescribedKey; 2]>::try_from(described) else {
            return Err(Failure::new("The new keys are gone."));
        };
        success(GeneratedPair { public_key, private_key })
    }
}

impl MlDsaAlgorithm {
    fn parameter_set(self) -> ParameterSet {
        match self {
            Self::MlDsa44 => ParameterSet::MlDsa44,
            Self::MlDsa65 => ParameterSet::MlDsa65,
            Self::MlDsa87 => ParameterSet::MlDsa87,
        }
    }
}

struct PairTemplates {
    public: KeyTemplate,
    private: KeyTemplate,
}

impl NewPair {
    fn templates(
        &self,
        context: &mut Context<'_>,
        kind: PairKind,
    ) -> Result<PairTemplates, Failure> {
        let type_number = match kind {
            PairKind::MlDsa(_) => ML_DSA,
            _ => kind.key_type().number(),
        };
        let fixed = |class| FixedAttributes { class, type_number, token: !self.session };
        let public = template(fixed(Class::Public), &self.public_label, &self.public_attributes)?;
        let mut private =
            template(fixed(Class::Private), &self.private_label, &self.private_attributes)?;
        context.check_availability(Storage::session_if(self.session))?;

        private.shared_with = context.user_ids(&self.share_crypto_users)?;
        require_approvals(
            &mut private,
            self.manage_private_key_quorum_value,
            self.use_private_key_quorum_value,
        )?;
        Ok(PairTemplates { public, private })
    }
}

impl CurveName {
    fn curve(self) -> Result<&'static Curve, Failure> {
        let name = match self {
            Self::Ed25519 => return Ok(&curve::ED25519),
            Self::Prime256v1 | Self::Secp256r1 => "prime256v1",
            Self::Secp224r1 => "secp224r1",
            Self::Secp384r1 => "secp384r1",
            Self::Secp256k1 => "secp256k1",
            Self::Secp521r1 => "secp521r1",
        };
        let curve = curve::CURVES.iter().find(|curve| curve.openssl_name == name);
        curve.ok_or_else(|| Failure::new("The curve is unknown."))
    }
}
