//! The examples shown by `help COMMAND` and in the command reference.

/// An example and its prerequisites. By default, it runs on a new cluster without a cluster file.
#[derive(Debug)]
pub struct Example {
    /// A line that the example requires in the cluster file, or empty for none.
    pub cluster: &'static str,
    /// A prerequisite other than a cluster setting, such as an input file. Shown after "it needs"
    /// in the help. May be empty.
    pub needs: &'static str,
    pub lines: &'static [&'static str],
    /// The name and lines of a text file that the example reads.
    pub file: Option<(&'static str, &'static [&'static str])>,
}

impl Example {
    /// An example that runs on a new cluster with the default settings.
    pub const fn new(lines: &'static [&'static str]) -> Self {
        Self { cluster: "", needs: "", lines, file: None }
    }

    /// Sets the line that the example requires in the cluster file, such as `fips_mode = false`.
    pub const fn on(self, cluster: &'static str) -> Self {
        Self { cluster, ..self }
    }

    /// Adds a note about a prerequisite, such as an input file.
    pub const fn with(self, needs: &'static str) -> Self {
        Self { needs, ..self }
    }

    pub const fn with_file(self, name: &'static str, lines: &'static [&'static str]) -> Self {
        Self { file: Some((name, lines)), ..self }
    }
}

/// Logs in as a crypto user of the default cluster.
pub const LOGIN: &str = "loginHSM -u CU -s example_user -p example_pwd";

/// Generates an AES key. The first key in a new cluster gets handle 6.
pub const AES_KEY: &str = "genSymKey -l aes -t 31 -s 32";

pub const WRAPPING_KEY: &str = "genSymKey -l wrapping -t 31 -s 32";

/// Generates a P-256 key pair. In a new cluster, its handles are 6 (public) and 7 (private).
pub const EC_PAIR: &str = "genECCKeyPair -i 2 -l ec";

/// Generates an RSA key pair.
pub const RSA_PAIR: &str = "genRSAKeyPair -m 2048 -e 65537 -l rsa";

/// Generates a key pair whose use requires approval from two of three users.
pub const GUARDED_PAIR: &str = "genECCKeyPair -i 2 -l guarded -u 4,5 -m_value 2";

/// Requests a quorum token for the private key of `GUARDED_PAIR`.
pub const TOKEN: &str = "getToken -n 5 -k 7 -u example_user -f token";
