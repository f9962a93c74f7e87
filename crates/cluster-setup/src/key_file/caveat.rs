//! Recognizes the files on which their format's usual conversion fails, or needs OpenSSL 3.

use kmu_hsm::crypto::diagnosis::{Structure, contains, legacy_encryption};

use super::conversion::Caveat;
use super::format::Format;
use crate::text::Encoding;

pub fn find(format: Format, content: &[u8]) -> Option<Caveat> {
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
