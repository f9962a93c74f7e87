//! The directories and files in each vendor's package.

use std::error::Error;
use std::io;

use serde_json::{Value, json};

use super::Package;
use super::configure::server;
use super::configure_client::TOOLS;
use super::file::{File, PROGRAM, pretty};
use crate::tools::common::error_hints;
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
        let mut files = vec![(library.name.to_owned(), File::program(content))];
        for &link in library.links {
            files.push((link.to_owned(), File::Link(target(link, library.name))));
        }
        files
    }

    /// Returns the package's files, each with its path, except for those from `library_files`.
    /// `kmu` is the content of the kmu binary.
    pub fn files(&self, kmu: &[u8]) -> io::Result<Vec<(String, File)>> {
        let mut files = vec![(format!("bin/{PROGRAM}"), File::program(kmu))];
        files.extend(match self.package {
            Package::Aws => aws_files()?,
            Package::Azure => azure_files()?,
        });
        Ok(files)
    }
}

fn aws_files() -> io::Result<Vec<(String, File)>> {
    let programs =
        ["key_mgmt_util", "cloudhsm_mgmt_util", "configure", "cloudhsm_client", "cloudhsm-cli"];
    let mut files = Vec::from(programs.map(link_to_kmu));
    files.extend(TOOLS.map(|tool| link_to_kmu(tool.name)));
    files.extend(INFO_TOOLS.map(|name| (format!("bin/{name}"), File::program(INFO.as_bytes()))));

    files.extend([
        data_file("etc/cloudhsm_client.cfg", pretty(&client("10.0.0.1"))),
        data_file("etc/cloudhsm_mgmt_util.cfg", pretty(&management())),
        data_file("etc/customerCA.crt", customer_root()?),
        data_file("include/pkcs11/cloudhsm_pkcs11_vendor_defs.h", VENDOR_HEADER),
    ]);
    files.extend(TOOLS.map(|tool| data_file(&tool.file(), pretty(&tool.template()))));
    files.extend(AWS_JARS.iter().map(|(name, jar)| data_file(name, jar)));
    Ok(files)
}

fn azure_files() -> io::Result<Vec<(String, File)>> {
    let resource = json!({ "servers": [{ "hostname": "10.0.0.1" }] });
    let mut files = vec![
        link_to_kmu("azcloudhsm_util"),
        link_to_kmu("azcloudhsm_mgmt_util"),
        link_to_kmu("azcloudhsm_client"),
        data_file("bin/azcloudhsm_client.cfg", pretty(&client("10.0.0.1"))),
        data_file("bin/azcloudhsm_mgmt_util.cfg", pretty(&management())),
        data_file("bin/azcloudhsm_resource.cfg", pretty(&resource)),
        data_file("cert/PO.crt", customer_root()?),
    ];
    files.extend(AZURE_TEXTS.map(|(name, text)| data_file(name, text)));
    files.extend(AZURE_JARS.iter().map(|(name, jar)| data_file(name, jar)));
    Ok(files)
}

fn link_to_kmu(program: &str) -> (String, File) {
    (format!("bin/{program}"), File::Link(PROGRAM.to_owned()))
}

fn data_file(path: &str, content: impl AsRef<[u8]>) -> (String, File) {
    (path.to_owned(), File::data(content.as_ref()))
}

/// Returns the relative target for a link to `file`. Both paths are relative to the package
/// directory.
fn target(link: &str, file: &str) -> String {
    if let Some((link_directory, _)) = link.rsplit_once('/')
        && let Some((file_directory, name)) = file.rsplit_once('/')
        && link_directory == file_directory
    {
        return name.to_owned();
    }
    "../".repeat(link.matches('/').count()) + file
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
    export_customer_root().map_err(|error| {
        io::Error::other(format!("can't create the customer root certificate: {error}"))
    })
}

fn export_customer_root() -> Result<String, Box<dyn Error>> {
    const CUSTOMER_ROOT_SUBJECT: u32 = 4;

    let cluster = Cluster::open(Settings::default(), Store::in_memory()?, Clock::System, None)?;
    let answer =
        cluster.session_on(0)?.begin_without_fault().get_certificate(CUSTOMER_ROOT_SUBJECT);
    let certificate = answer.into_result().map_err(|status| error_hints::text(&status))?;
    Ok(pem::write("CERTIFICATE", &certificate)?)
}
