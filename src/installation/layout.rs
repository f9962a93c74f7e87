//! The directories and files in each vendor's package.

use std::error::Error;
use std::io;

use serde_json::{Value, json};

use super::Package;
use super::configure::server;
use super::configure_client::TOOLS;
use super::file::{File, PROGRAM, pretty};
use crate::tools::error_hints;
use kmu_hsm::crypto::pem;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::{Clock, Cluster};

/// The directory for logs, where all users can create files.
pub const LOGS: &str = "run";

/// The C header with the vendor-defined PKCS#11 extensions.
const VENDOR_HEADER: &str = include_str!("cloudhsm_pkcs11_vendor_defs.h");

/// The log collection tools. They share one script, which dispatches on its program name. AWS's
/// guide uses both `jce_info` and `jce-info`.
const INFO_TOOLS: [&str; 5] = ["cli_info", "pkcs11_info", "dyn_info", "jce_info", "jce-info"];
const INFO: &str = include_str!("info.sh");

/// The jar of Client SDK 3's Java provider. Azure's package includes it too, under other names.
#[cfg(feature = "java")]
const SDK_3_JAR: &[u8] = include_bytes!("cloudhsm-3.jar");

#[cfg(feature = "java")]
const EMPTY_JAR: &[u8] = b"PK\x05\x06\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0";

/// The JAR files in AWS's packages. Empty unless the `java` feature is enabled.
const AWS_JARS: &[(&str, &[u8])] = &[
    #[cfg(feature = "java")]
    ("java/cloudhsm-jce-5.18.1.jar", include_bytes!("cloudhsm-jce.jar")),
    #[cfg(feature = "java")]
    ("java/cloudhsm-3.4.4.jar", SDK_3_JAR),
    // AWS's Client SDK 3 samples don't use Log4j, but their build copies these two files.
    #[cfg(feature = "java")]
    ("java/log4j-api-2.17.1.jar", EMPTY_JAR),
    #[cfg(feature = "java")]
    ("java/log4j-core-2.17.1.jar", EMPTY_JAR),
];

/// The files under `/opt/cloudhsm` that only Client SDK 3 ships.
pub const SDK_3_FILES: [&str; 12] = [
    "bin/cloudhsm_client",
    "bin/cloudhsm_mgmt_util",
    "bin/configure",
    "bin/key_mgmt_util",
    "etc/cloudhsm_client.cfg",
    "etc/cloudhsm_mgmt_util.cfg",
    "java/cloudhsm-3.4.4.jar",
    "java/log4j-api-2.17.1.jar",
    "java/log4j-core-2.17.1.jar",
    "lib/libcaviumjca.so",
    "lib/libcloudhsm_openssl.so",
    "lib/libcloudhsm_pkcs11_standard.so",
];

/// The configuration files and headers that Azure's guides tell users to include, copy or edit.
const AZURE_TEXTS: [(&str, &str); 5] = [
    ("bin/azcloudhsm_application.cfg", include_str!("azure/azcloudhsm_application.cfg")),
    ("bin/azcloudhsm_openssl_dynamic.conf", include_str!("azure/azcloudhsm_openssl_dynamic.conf")),
    ("pkcs11_headers/include/cryptoki.h", include_str!("azure/cryptoki.h")),
    ("pkcs11_headers/include/helper.h", include_str!("azure/helper.h")),
    ("pkcs11_headers/include/pkcs11t.h", include_str!("azure/pkcs11t.h")),
];

/// The JAR files in Azure's package. Empty unless the `java` feature is enabled.
const AZURE_JARS: &[(&str, &[u8])] = &[
    #[cfg(feature = "java")]
    ("jce/jce-11/azcloudhsm_jca-11-jar-with-dependencies.jar", SDK_3_JAR),
    #[cfg(feature = "java")]
    ("jce/jce-1.8.0/azcloudhsm_jca-1.8.0-jar-with-dependencies.jar", SDK_3_JAR),
];

/// The file names under which kmu's shared library is installed. One is the real file and the rest
/// are links to it, because two copies of the library can't work in one process.
pub struct LibraryNames {
    /// The library's path, relative to the package directory.
    pub name: &'static str,
    links: &'static [&'static str],
    /// The name under which OpenSSL looks for the engine and the provider.
    pub module: &'static str,
}

impl LibraryNames {
    pub fn all(&self) -> impl Iterator<Item = &'static str> {
        [self.name].into_iter().chain(self.links.iter().copied())
    }
}

const AWS_LIBRARY: LibraryNames = LibraryNames {
    name: "lib/libcloudhsm_pkcs11.so",
    links: &[
        "lib/libcloudhsm_openssl_engine.so",
        "lib/libcloudhsm_openssl_provider.so",
        // Client SDK 3's engine and PKCS#11 library.
        "lib/libcloudhsm_openssl.so",
        "lib/libcloudhsm_pkcs11_standard.so",
        // The name that `openssl list -providers -provider-path /opt/cloudhsm/lib -provider
        // cloudhsm` loads.
        if cfg!(target_os = "macos") { "lib/cloudhsm.dylib" } else { "lib/cloudhsm.so" },
        // Client SDK 3's native library for Java.
        "lib/libcaviumjca.so",
    ],
    module: if cfg!(target_os = "macos") { "cloudhsm.dylib" } else { "cloudhsm.so" },
};

const AZURE_LIBRARY: LibraryNames = LibraryNames {
    name: "lib64/libazcloudhsm_pkcs11.so",
    links: &[
        "lib64/azcloudhsm_openssl.so",
        // The native library for Java, in the directories that Azure's guide adds to
        // `LD_LIBRARY_PATH`.
        "jce/jce-11/libcaviumjca.so",
        "jce/jce-1.8.0/libcaviumjca.so",
    ],
    module: "azcloudhsm_openssl.so",
};

/// Where a vendor's package is installed, and what it contains.
pub struct Layout {
    package: Package,
    /// The package directory, relative to the root.
    pub prefix: &'static str,
    /// The package's subdirectories, with parents listed before their children.
    pub directories: &'static [&'static str],
}

impl Layout {
    pub fn for_package(package: Package) -> Self {
        match package {
            Package::Aws => {
                let directories =
                    &["bin", "etc", "etc/certs", "include", "include/pkcs11", "java", "lib", LOGS];
                Self { package, prefix: "opt/cloudhsm", directories }
            }
            Package::Azure => {
                let directories = &[
                    "bin", "cert", "jce", "jce/jce-11", "jce/jce-1.8.0", "lib64", "pkcs11_headers",
                    "pkcs11_headers/include",
                ];
                Self { package, prefix: "opt/azurecloudhsm", directories }
            }
        }
    }

    pub fn library(&self) -> &'static LibraryNames {
        match self.package {
            Package::Aws => &AWS_LIBRARY,
            Package::Azure => &AZURE_LIBRARY,
        }
    }

    /// Returns the PKCS#11 library and its symlinks as files to install, each with its path.
    /// `content` is the compiled library.
    pub fn library_files(&self, content: &[u8]) -> Vec<(String, File)> {
        let library = self.library();
        let link = |name: &&str| ((*name).to_owned(), File::Link(target(name, library.name)));
        let library_file = (library.name.to_owned(), File::program(content));
        [library_file].into_iter().chain(library.links.iter().map(link)).collect()
    }

    /// Returns the package's files, each with its path, except for those from `library_files`.
    /// `kmu` is the content of the kmu binary.
    pub fn files(&self, kmu: &[u8]) -> io::Result<Vec<(String, File)>> {
        let (programs, texts) = match self.package {
            Package::Aws => (
                &[
                    "key_mgmt_util", "cloudhsm_mgmt_util", "configure", "cloudhsm_client",
                    "cloudhsm-cli",
                ][..],
                vec![
                    ("etc/cloudhsm_client.cfg", pretty(&client("10.0.0.1"))),
                    ("etc/cloudhsm_mgmt_util.cfg", pretty(&management())),
                    ("etc/customerCA.crt", customer_root()?),
                    ("include/pkcs11/cloudhsm_pkcs11_vendor_defs.h", VENDOR_HEADER.to_owned()),
                ],
            ),
            Package::Azure => {
                let resource = json!({ "servers": [{ "hostname": "10.0.0.1" }] });
                (
                    &["azcloudhsm_util", "azcloudhsm_mgmt_util", "azcloudhsm_client"][..],
                    [
                        ("bin/azcloudhsm_client.cfg", pretty(&client("10.0.0.1"))),
                        ("bin/azcloudhsm_mgmt_util.cfg", pretty(&management())),
                        ("bin/azcloudhsm_resource.cfg", pretty(&resource)),
                        ("cert/PO.crt", customer_root()?),
                    ]
                    .into_iter()
                    .chain(AZURE_TEXTS.map(|(name, text)| (name, text.to_owned())))
                    .collect(),
                )
            }
        };
        let program = [(format!("bin/{PROGRAM}"), File::program(kmu))].into_iter();
        let (tools, infos, classes) = match self.package {
            Package::Aws => (&TOOLS[..], &INFO_TOOLS[..], AWS_JARS),
            Package::Azure => (&[][..], &[][..], AZURE_JARS),
        };
        let names = programs.iter().copied().chain(tools.iter().map(|tool| tool.name));
        let links = names.map(|name| (format!("bin/{name}"), File::Link(PROGRAM.to_owned())));
        let info = |name| (format!("bin/{name}"), File::program(INFO.as_bytes()));
        let texts = texts.into_iter().map(|(name, text)| (name.to_owned(), File::text(text)));
        let configurations =
            tools.iter().map(|tool| (tool.file(), File::text(pretty(&tool.template()))));
        let classes = classes.iter().map(|(name, jar)| ((*name).to_owned(), File::data(jar)));
        let programs = program.chain(links).chain(infos.iter().map(info));
        Ok(programs.chain(texts).chain(configurations).chain(classes).collect())
    }
}

/// Returns the relative target for a link to `file`. Both paths are relative to the package
/// directory.
fn target(link: &str, file: &str) -> String {
    match (link.rsplit_once('/'), file.rsplit_once('/')) {
        (Some((directory, _)), Some((same, name))) if directory == same => name.to_owned(),
        _ => "../".repeat(link.matches('/').count()) + file,
    }
}

/// The default contents of `cloudhsm_client.cfg`.
fn client(address: &str) -> Value {
    json!({
        "client": { "daemon_id": 1, "group_id": "group0", "socket_type": "UNIXSOCKET" },
        "server": { "hostname": address, "port": 2223 }
    })
}

/// The default contents of `cloudhsm_mgmt_util.cfg`.
fn management() -> Value {
    let scard =
        json!({ "certificate": "cert-sc", "enable": "no", "pkey": "pkey-sc", "port": 2225 });
    json!({ "scard": scard, "servers": [server("10.0.0.1")] })
}

/// Returns the customer root certificate in PEM format, as `getCert` would.
fn customer_root() -> io::Result<String> {
    let certificate = || -> Result<String, Box<dyn Error>> {
        let cluster = Cluster::open(Settings::default(), Store::in_memory()?, Clock::System, None)?;
        let answer = cluster.session_on(0)?.begin_without_fault().get_certificate(4);
        let certificate = answer.into_result().map_err(|status| error_hints::text(&status))?;
        Ok(pem::write("CERTIFICATE", &certificate)?)
    };
    certificate().map_err(|error| {
        io::Error::other(format!("can't create the customer root certificate: {error}"))
    })
}
