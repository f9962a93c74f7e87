//! The rules that differ between the vendors' clients, as one `Policy` constant per client.

use kmu_cluster_setup::Library;
use kmu_hsm::ClientSdk;

/// The hashes that ECDSA signing rejects in FIPS mode.
#[derive(Clone, Copy)]
pub enum WeakHashes {
    None,
    Sha1,
    WeakerThanKey,
}

/// The key restrictions and checks that one vendor's client enforces.
pub struct Policy {
    /// The Client SDK version reported to the cluster.
    pub sdk: ClientSdk,
    /// Whether the client has a tool such as `configure-pkcs11`, which errors can recommend.
    pub has_configure_tool: bool,
    /// Whether, by default, a token key must be on at least two HSMs before it can be used.
    pub checks_availability: bool,
    pub weak_hashes: WeakHashes,
    /// Whether generated RSA keys can have 1024 bits outside FIPS mode.
    pub has_short_rsa: bool,
    /// Whether generated RSA keys can have as few as 512 bits, or a small exponent, outside FIPS
    /// mode.
    pub has_weak_rsa: bool,
    /// Whether the client skips its FIPS mode check for short RSA keys, so that programs get the
    /// HSM's return code instead. This has no effect if the client also rejects short keys outside
    /// FIPS mode.
    pub hsm_rejects_short_rsa: bool,
    /// The minimum size of an imported RSA public key, in bits.
    pub min_public_modulus: u32,
    /// The minimum length of a generated secret in FIPS mode, in bytes.
    pub min_fips_secret: u32,
    /// The minimum size of a curve, in bits.
    pub min_curve: u16,
    /// Whether Ed25519 keys are supported outside FIPS mode.
    pub has_ed25519: bool,
}

const AWS_5: Policy = Policy {
    sdk: ClientSdk::Five,
    has_configure_tool: true,
    checks_availability: true,
    weak_hashes: WeakHashes::WeakerThanKey,
    has_short_rsa: false,
    has_weak_rsa: false,
    hsm_rejects_short_rsa: false,
    min_public_modulus: 2048,
    // 14 bytes is 112 bits, the minimum in NIST SP 800-131A.
    min_fips_secret: 14,
    min_curve: 224,
    has_ed25519: true,
};

const AWS_3: Policy = Policy {
    sdk: ClientSdk::Three,
    has_configure_tool: false,
    checks_availability: false,
    weak_hashes: WeakHashes::None,
    has_short_rsa: false,
    has_weak_rsa: false,
    hsm_rejects_short_rsa: true,
    min_public_modulus: 1024,
    min_fips_secret: 1,
    min_curve: 224,
    has_ed25519: false,
};

const AZURE: Policy = Policy {
    weak_hashes: WeakHashes::Sha1,
    has_short_rsa: true,
    hsm_rejects_short_rsa: false,
    min_curve: 192,
    has_ed25519: true,
    ..AWS_3
};

const STANDARD: Policy =
    Policy { sdk: ClientSdk::Five, has_weak_rsa: true, min_curve: 224, ..AZURE };

impl Policy {
    pub fn of(library: Library) -> &'static Self {
        match library {
            Library::Aws5 => &AWS_5,
            Library::Aws3 => &AWS_3,
            Library::Azure => &AZURE,
            Library::Standard => &STANDARD,
        }
    }
}
