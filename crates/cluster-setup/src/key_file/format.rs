//! Recognizes the file formats that users mistake for a PEM key.

use kmu_hsm::crypto::asymmetric::PublicKey;
use kmu_hsm::crypto::diagnosis::{
    Cause, Structure, contains, is_convertible_ssh_key, legacy_encryption,
};
use kmu_hsm::crypto::{Error, pem};
use zeroize::Zeroizing;

use super::conversion::{
    Caveat, Conversion, Input, KeyKind, Problem, REWRITE_PRIVATE_KEY, REWRITE_PUBLIC_KEY,
};
use crate::text::{Encoding, utf8};

/// Describes a file that has no PEM key of the `wanted` kind.
pub fn problem(content: &[u8], wanted: KeyKind) -> Problem {
    let (kind, wanted_format) = match wanted {
        KeyKind::Public => ("public", Format::PublicKey),
        KeyKind::Private => ("private", Format::PrivateKey),
    };

    let text = utf8(content);
    if let Some(format) = Format::of_text(&text) {
        // The key is of the right kind but wasn't found, so its PEM markers must be at fault.
        if format == wanted_format {
            return Problem::new(format!("the first or last line of its {kind} key is damaged"));
        }
        return text_problem(format, &text, wanted).with_caveat(caveat(format, content));
    }
    if let Some(format) = Format::of_der(content) {
        return der_problem(format, content, wanted).with_caveat(caveat(format, content));
    }

    let label = kind.to_uppercase();
    let no_key =
        Problem::new(format!("it has no {kind} key in PEM form (-----BEGIN {label} KEY-----)"));
    if text.trim_ascii().is_empty() { no_key.refined("it is empty") } else { no_key }
}

/// Recognizes a file on which its format's usual conversion fails, or needs OpenSSL 3.
fn caveat(format: Format, content: &[u8]) -> Option<Caveat> {
    if let Some(flaw) = ssh_flaw(format, content) {
        return Some(Caveat::Fails(format!("ssh-keygen can't convert it, because {flaw}")));
    }

    if matches!(format, Format::EncryptedKey | Format::Pkcs12)
        && let Some(scheme) = legacy_encryption(content)
    {
        return Some(Caveat::Fails(format!(
            "it uses {scheme}, which OpenSSL 3 decrypts only with its legacy provider"
        )));
    }

    // OpenSSL 1.1.1 has no `-legacy`, and its `pkey` can't read the first two structures as DER.
    // It also fails on an EC key that omits its public point.
    let is_difficult_der = matches!(
        Structure::of(content),
        Some(Structure::EncryptedPkcs8 | Structure::RsaPublicKey | Structure::EcPrivateKey)
    );
    (format == Format::LegacyPkcs12 || is_difficult_der).then_some(Caveat::NeedsOpenSsl3)
}

/// Why `ssh-keygen` rejects the file, if that is an SSH key. It is stricter with private keys.
fn ssh_flaw(format: Format, content: &[u8]) -> Option<&'static str> {
    let (_, byte_order_mark) = Encoding::detect(content);
    match format {
        Format::SshPrivateKey | Format::SshPublicKey if !byte_order_mark.is_empty() => {
            Some("it starts with a byte-order mark")
        }
        Format::SshPrivateKey if contains(content, b"KEY-----\r\n") => {
            Some("its lines end with CRLF")
        }
        Format::SshPrivateKey if !content.starts_with(b"-----BEGIN OPENSSH PRIVATE KEY-----\n") => {
            Some("its first line isn't exactly the BEGIN line")
        }
        Format::SshPrivateKey if !contains(content, b"-----END OPENSSH PRIVATE KEY-----\n") => {
            Some("no newline directly follows its END line")
        }
        _ => None,
    }
}

/// Describes a text file, leaving out the format's conversion if it would fail on this one.
fn text_problem(format: Format, text: &[u8], wanted: KeyKind) -> Problem {
    if contains(text, b"-----BEGIN ") && !contains(text, b"-----END ") {
        return Problem::new(format!("{}, and its END line is missing", format.description()));
    }
    if has_joined_lines(text) {
        return Problem::new(format!("{}, and its line breaks are damaged", format.description()));
    }
    if format == Format::SshPrivateKey && !is_convertible_ssh_key(text) {
        return Problem::new("it is an SSH key, and only RSA, DSA and ECDSA keys can be converted");
    }
    checked_problem(format, Input::Text, text, wanted)
}

/// Whether a BEGIN or END marker shares its line with the body of the PEM block.
fn has_joined_lines(text: &[u8]) -> bool {
    text.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).any(|line| {
        let continues_after_begin = line.starts_with(b"-----BEGIN ") && !line.ends_with(b"-----");
        let has_text_before_end = contains(line, b"-----END ") && !line.starts_with(b"-----END ");
        continues_after_begin || has_text_before_end
    })
}

/// Describes a binary file, leaving out the format's conversion if it would fail on this one.
fn der_problem(format: Format, der: &[u8], wanted: KeyKind) -> Problem {
    let is_pkcs12 = matches!(format, Format::Pkcs12 | Format::LegacyPkcs12);
    if is_pkcs12 && !KEY_BAGS.iter().any(|oid| contains(der, oid)) {
        return Problem::new("it is a PKCS#12 file that seems to hold only certificates");
    }

    if let Some(structure) = Structure::of(der)
        && let Ok(text) = pem::write(structure.pem_label(), der).map(Zeroizing::new)
    {
        return checked_problem(format, Input::Der, text.as_bytes(), wanted);
    }
    format.problem(Input::Der, wanted)
}

/// Describes a file whose PEM form is `text`. If that is an unencrypted key, checks that the
/// conversion would make it usable.
fn checked_problem(format: Format, input: Input, text: &[u8], wanted: KeyKind) -> Problem {
    let problem = format.problem(input, wanted);
    let source = match format {
        Format::PublicKey => KeyKind::Public,
        Format::PrivateKey => KeyKind::Private,
        _ => return problem,
    };
    let Err(error) = source.check(text) else { return problem };

    let cause = source.diagnose(text);
    if let Some(mismatch @ Cause::WrongLabel(_)) = cause {
        return Problem::new(mismatch);
    }
    if problem.conversion.is_none() {
        return problem;
    }
    if error == Error::ExplicitCurve {
        let conversion = Conversion::name_curve(source, input, wanted);
        return Problem { conversion: Some(conversion), ..problem };
    }
    if is_fixed_by_conversion(error, cause, wanted) {
        return problem;
    }

    let reason = match cause {
        Some(cause) => cause.to_string(),
        None => error.to_string(),
    };
    Problem::new(format!("{}, and {reason}", problem.description))
}

/// Whether OpenSSL gets a usable `wanted` key from a key that kmu rejects with `error`.
fn is_fixed_by_conversion(error: Error, cause: Option<Cause>, wanted: KeyKind) -> bool {
    let has_usable_public_half = match cause {
        Some(Cause::NotDer) => return true,
        Some(cause) => matches!(cause, Cause::FakeKey(_)),
        None => matches!(error, Error::SeveralPrimes | Error::SeveralKeys),
    };
    wanted == KeyKind::Public && has_usable_public_half
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    SshPrivateKey,
    SshPublicKey,
    Pkcs12,
    /// PKCS#12 with RC2, which OpenSSL 3 reads only with `-legacy`.
    LegacyPkcs12,
    EncryptedKey,
    PrivateKey,
    CertificateRequest,
    Certificate,
    PublicKey,
}

/// The substrings that identify text formats, in priority order: the first match wins.
const MARKERS: [(&str, Format); 11] = [
    ("-----BEGIN OPENSSH PRIVATE KEY-----", Format::SshPrivateKey),
    ("ssh-rsa AAAA", Format::SshPublicKey),
    ("ecdsa-sha2-nistp256 AAAA", Format::SshPublicKey),
    ("ecdsa-sha2-nistp384 AAAA", Format::SshPublicKey),
    ("ecdsa-sha2-nistp521 AAAA", Format::SshPublicKey),
    ("ENCRYPTED PRIVATE KEY-----", Format::EncryptedKey),
    ("4,ENCRYPTED", Format::EncryptedKey),
    (" PRIVATE KEY-----", Format::PrivateKey),
    ("CERTIFICATE REQUEST-----", Format::CertificateRequest),
    ("CERTIFICATE-----", Format::Certificate),
    ("PUBLIC KEY-----", Format::PublicKey),
];

// The DER of the version fields with which these formats start.
const PKCS12_VERSION: &[u8] = &[2, 1, 3];
const REQUEST_VERSION: &[u8] = &[2, 1, 0];
const CERTIFICATE_VERSION: &[u8] = &[0xa0];

/// The OID of pbeWithSHAAnd40BitRC2-CBC, RFC 7292 appendix C.
const RC2_ENCRYPTION: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 12, 1, 6];

/// The OIDs of keyBag and pkcs8ShroudedKeyBag, RFC 7292 section 4.2. Common tools leave them
/// unencrypted.
const KEY_BAGS: [&[u8]; 2] = [
    &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 12, 10, 1, 1],
    &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 12, 10, 1, 2],
];

impl Format {
    fn of_text(text: &[u8]) -> Option<Self> {
        let (_, format) = MARKERS.iter().find(|(marker, _)| contains(text, marker.as_bytes()))?;
        Some(*format)
    }

    fn of_der(der: &[u8]) -> Option<Self> {
        match Structure::of(der) {
            // A signature has the same structure: two integers.
            Some(Structure::RsaPublicKey) if PublicKey::from_pkcs1(der).is_err() => None,
            Some(Structure::RsaPublicKey | Structure::PublicKeyInfo) => Some(Self::PublicKey),
            Some(Structure::EncryptedPkcs8) => Some(Self::EncryptedKey),
            Some(_) => Some(Self::PrivateKey),
            None => Self::of_container(der),
        }
    }

    /// Recognizes the DER formats that hold more than a key.
    fn of_container(der: &[u8]) -> Option<Self> {
        let fields = skip_sequence_header(der)?;
        if fields.starts_with(PKCS12_VERSION) {
            let is_legacy = contains(der, RC2_ENCRYPTION);
            return Some(if is_legacy { Self::LegacyPkcs12 } else { Self::Pkcs12 });
        }

        // Certificates and requests both begin with a nested sequence: the part that is signed.
        let signed_fields = skip_sequence_header(fields)?;
        if signed_fields.starts_with(REQUEST_VERSION) {
            Some(Self::CertificateRequest)
        } else if signed_fields.starts_with(CERTIFICATE_VERSION) {
            Some(Self::Certificate)
        } else {
            None
        }
    }

    /// Describes this format, with the command that gets the `wanted` key out of it.
    fn problem(self, input: Input, wanted: KeyKind) -> Problem {
        let description = match (self, wanted) {
            (Self::PrivateKey, KeyKind::Private) => "it is a private key in DER format, not PEM",
            (Self::SshPublicKey, KeyKind::Private) => "it is an SSH public key",
            _ => self.description(),
        };
        let template = match wanted {
            KeyKind::Public => Some(self.public_key_template()),
            KeyKind::Private => self.private_key_template(),
        };

        let Some(template) = template else {
            return Problem::new(format!("{description}, and a private key is needed"));
        };
        let conversion = Conversion { template, input, output: wanted.into(), caveat: None };
        let problem = Problem::solved_by(description, conversion);
        if self == Self::PublicKey && input == Input::Der {
            return problem.refined("it is a public key in DER format, not PEM");
        }
        problem
    }

    fn description(self) -> &'static str {
        match self {
            Self::SshPrivateKey | Self::SshPublicKey => "it is an SSH key",
            Self::Pkcs12 | Self::LegacyPkcs12 => "it is a PKCS#12 file",
            Self::EncryptedKey => "the key is encrypted with a password",
            Self::PrivateKey => "it is a private key",
            Self::CertificateRequest => "it is a certificate request",
            Self::Certificate => "it is a certificate",
            Self::PublicKey => "it is a public key",
        }
    }

    fn public_key_template(self) -> &'static str {
        match self {
            Self::SshPrivateKey | Self::SshPublicKey => "ssh-keygen -e -m PKCS8 -f FILE > OUTPUT",
            Self::Pkcs12 => {
                "key=$(openssl pkcs12 -in FILE -nocerts -nodes | openssl pkey -pubout) \
                 && echo \"$key\" > OUTPUT"
            }
            Self::LegacyPkcs12 => {
                "key=$(openssl pkcs12 -legacy -in FILE -nocerts -nodes | openssl pkey -pubout) \
                 && echo \"$key\" > OUTPUT"
            }
            Self::EncryptedKey => r#"key=$(openssl pkey INPUT -pubout) && echo "$key" > OUTPUT"#,
            Self::PrivateKey => "openssl pkey INPUT -pubout > OUTPUT",
            Self::CertificateRequest => "openssl req INPUT -pubkey -noout > OUTPUT",
            Self::Certificate => "openssl x509 INPUT -pubkey -noout > OUTPUT",
            Self::PublicKey => REWRITE_PUBLIC_KEY,
        }
    }

    fn private_key_template(self) -> Option<&'static str> {
        match self {
            Self::SshPrivateKey => {
                Some("cat FILE > OUTPUT && ssh-keygen -p -N '' -m PKCS8 -f OUTPUT")
            }
            Self::Pkcs12 => Some(
                "key=$(openssl pkcs12 -in FILE -nocerts -nodes | openssl pkey) \
                 && echo \"$key\" > OUTPUT",
            ),
            Self::LegacyPkcs12 => Some(
                "key=$(openssl pkcs12 -legacy -in FILE -nocerts -nodes | openssl pkey) \
                 && echo \"$key\" > OUTPUT",
            ),
            Self::EncryptedKey => Some(r#"key=$(openssl pkey INPUT) && echo "$key" > OUTPUT"#),
            Self::PrivateKey => Some(REWRITE_PRIVATE_KEY),
            Self::SshPublicKey | Self::CertificateRequest | Self::Certificate | Self::PublicKey => {
                None
            }
        }
    }
}

/// The bytes after the tag and length of the SEQUENCE with which `der` starts.
fn skip_sequence_header(der: &[u8]) -> Option<&[u8]> {
    const SEQUENCE: u8 = 0x30;

    let [SEQUENCE, length, rest @ ..] = der else { return None };
    // A length below 128 takes one byte. Otherwise, the first byte says how many follow.
    rest.get(usize::from(length.saturating_sub(0x80))..)
}
