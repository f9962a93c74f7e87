//! The mechanism options shared by `key wrap` and `key unwrap`.

use clap::Args;

use crate::tools::cloudhsm_cli::attributes;
use crate::tools::cloudhsm_cli::commands::hash_function::{HashFunction, Mgf};
use crate::tools::cloudhsm_cli::response::Failure;
use kmu_hsm::WrapMechanism;
use kmu_hsm::crypto::wrap::{Hash, Mechanism};

/// The additional options for AES-GCM.
#[derive(Args)]
pub struct GcmArgs {
    /// Aes GCM tag length in bits
    #[arg(long)]
    tag_length_bits: u32,

    /// Aes GCM Additional Authenticated Data (AAD) value, in hex
    #[arg(long)]
    aad: Option<String>,
}

/// The additional options for RSA-OAEP.
#[derive(Args)]
pub struct OaepArgs {
    /// Hash function
    #[arg(long, value_enum)]
    hash_function: HashFunction,

    /// Mask Generation Function
    #[arg(long, value_enum)]
    mgf: Mgf,
}

pub fn plain(mechanism: Mechanism) -> WrapMechanism {
    WrapMechanism {
        mechanism,
        hash: Hash::default(),
        initialization_vector: None,
        additional_data: Vec::new(),
        tag_length: 16,
    }
}

impl GcmArgs {
    pub fn to_wrap_mechanism(&self, mechanism: Mechanism) -> Result<WrapMechanism, Failure> {
        let bits = self.tag_length_bits;
        let tag_length = match u8::try_from(bits / 8) {
            Ok(bytes) if bits.is_multiple_of(8) => bytes,
            _ => {
                let reason =
                    format!("A tag can't have {bits} bits. Use a multiple of 8 up to 128.");
                return Err(Failure::new(reason));
            }
        };

        let additional_data = match &self.aad {
            Some(aad) => hexadecimal(aad)?,
            None => Vec::new(),
        };
        Ok(WrapMechanism { additional_data, tag_length, ..plain(mechanism) })
    }
}

impl OaepArgs {
    pub fn to_wrap_mechanism(&self, mechanism: Mechanism) -> Result<WrapMechanism, Failure> {
        self.mgf.check(self.hash_function)?;
        Ok(WrapMechanism { hash: self.hash_function.hash().into(), ..plain(mechanism) })
    }
}

pub fn hexadecimal(text: &str) -> Result<Vec<u8>, Failure> {
    attributes::bytes(text)
        .ok_or_else(|| Failure::new(format!("{text:?} is not a hexadecimal number.")))
}
