//! `configure-cli`, `configure-pkcs11` and the related tools, which edit the Client SDK 5
//! configuration files. Unlike the real tools, they never query AWS for addresses.

use std::ffi::OsString;
use std::path::Path;

use clap::{Arg, ArgAction, Command};
use serde_json::Value;

use super::client_config;
use super::client_options::{
    CERTIFICATE_STORAGE, CLEAR_EXTRACTION, CLUSTER, CLUSTER_ID, ClientOption, OPTIONS, RAW_ECDH,
};
use super::file::pretty;
use super::manifest;
use super::tool_error::{FileError, ToolError};
use crate::tools::common::start::configuration_directory;
use kmu_cluster_setup::client_file::NO_ADDRESS;
use kmu_cluster_setup::read_whole::read_text;
use kmu_cluster_setup::typography;

/// A `configure-*` tool, and the client whose configuration file it edits.
pub struct ConfigureTool {
    /// The program name, such as `configure-jce`.
    pub name: &'static str,
    client: &'static str,
    about: &'static str,
    is_for_libraries: bool,
    /// Extra JSON fields that this tool can set, beyond the common ones.
    extra_fields: &'static [&'static str],
}

const fn tool(name: &'static str, client: &'static str, about: &'static str) -> ConfigureTool {
    ConfigureTool { name, client, about, is_for_libraries: true, extra_fields: &[] }
}

const CLI: ConfigureTool = ConfigureTool {
    is_for_libraries: false,
    ..tool("configure-cli", "cloudhsm-cli", "Configure cloudhsm-cli")
};
const PKCS11: ConfigureTool = ConfigureTool {
    extra_fields: &[CERTIFICATE_STORAGE],
    ..tool("configure-pkcs11", "cloudhsm-pkcs11", "Configure the PKCS#11 library")
};
const DYN: ConfigureTool = tool("configure-dyn", "cloudhsm-dyn", "Configure the OpenSSL engine");
const OPENSSL_PROVIDER: ConfigureTool = tool(
    "configure-openssl-provider",
    "cloudhsm-openssl-provider",
    "Configure the OpenSSL provider",
);
const JCE: ConfigureTool = ConfigureTool {
    // Although `configure-jce` configures a library, it doesn't accept most library options, such
    // as `--aes-key-wrap-mapping`.
    is_for_libraries: false,
    extra_fields: &[CLEAR_EXTRACTION, RAW_ECDH],
    ..tool("configure-jce", "cloudhsm-jce", "Configure the Java provider")
};

pub const TOOLS: [ConfigureTool; 5] = [CLI, PKCS11, DYN, OPENSSL_PROVIDER, JCE];

impl ConfigureTool {
    /// The configuration file's path, relative to the package directory.
    pub fn file(&self) -> String {
        format!("etc/{}", self.file_name())
    }

    fn file_name(&self) -> String {
        format!("{}.cfg", self.client)
    }

    /// The configuration file as the package installs it.
    pub fn template(&self) -> Value {
        client_config::template(self.client)
    }

    /// Builds the tool's clap definition.
    #[must_use]
    pub fn command(&self) -> Command {
        let addresses = Arg::new("addresses")
            .short('a')
            .num_args(1..)
            .action(ArgAction::Set)
            .value_name("HSM ENI IP")
            .conflicts_with(CLUSTER_ID)
            .help("IP addresses of the HSMs");

        let tool = Command::new(self.name)
            .about(self.about)
            .after_help("kmu never connects to these addresses, so any value works.")
            .max_term_width(100)
            .arg_required_else_help(true)
            .args_conflicts_with_subcommands(true)
            .disable_help_subcommand(true)
            .arg(addresses)
            .args(self.options().map(ClientOption::argument))
            .subcommands(self.subcommands());
        if !self.is_for_libraries {
            return tool;
        }

        // Accept `-v` as an alias for `-V`, because older versions of the real tools used it.
        let version = Arg::new("version").short('V').short_alias('v').long("version");
        let version = version.action(ArgAction::Version).help("Print version");
        tool.version(env!("CARGO_PKG_VERSION")).disable_version_flag(true).arg(version)
    }

    fn subcommands(&self) -> [Command; 2] {
        let cluster_options = self.options().filter(|option| option.object == CLUSTER);
        let add = Command::new("add-cluster")
            .about("Add a cluster")
            .args(cluster_options.map(ClientOption::argument))
            .mut_arg(CLUSTER_ID, |id| id.required(true));

        let id_option = self.options().filter(|option| option.name == CLUSTER_ID);
        let remove = Command::new("remove-cluster")
            .about("Remove a cluster from the configuration; its keys are kept")
            .args(id_option.map(ClientOption::argument))
            .mut_arg(CLUSTER_ID, |id| id.required(true));
        [add, remove]
    }

    fn options(&self) -> impl Iterator<Item = &'static ClientOption> {
        OPTIONS.iter().filter(|option| self.accepts(option))
    }

    fn accepts(&self, option: &ClientOption) -> bool {
        if self.extra_fields.contains(&option.field) {
            return true;
        }
        let is_common = ![CERTIFICATE_STORAGE, CLEAR_EXTRACTION].contains(&option.field);
        is_common && option.is_known(self.is_for_libraries)
    }

    /// Parses `arguments`, which start with the program name, and edits the configuration file.
    pub fn run(&self, arguments: &[OsString]) -> Result<(), ToolError> {
        let arguments = self.command().get_matches_from(arguments);
        let directory = configuration_directory().ok_or(ToolError::NoConfigurationDirectory)?;
        let _lock = manifest::lock(&directory)?;
        self.change(&directory, |content| match arguments.subcommand() {
            Some(("add-cluster", arguments)) => client_config::add(content, arguments),
            Some((_, arguments)) => client_config::remove(content, arguments),
            None => client_config::change(content, &arguments),
        })
    }

    /// Edits the configuration file in `directory`. The caller must hold the directory's lock.
    fn change(
        &self,
        directory: &Path,
        change: impl FnOnce(&mut Value) -> Result<(), FileError>,
    ) -> Result<(), ToolError> {
        let file = directory.join(self.file_name());
        edit_json(&file, change).map_err(|error| ToolError::file(&file, error))
    }
}

fn edit_json(
    file: &Path,
    edit: impl FnOnce(&mut Value) -> Result<(), FileError>,
) -> Result<(), FileError> {
    let text = read_text(file)?;
    let mut content = serde_json::from_str(&text)
        .map_err(|error| FileError::Json(typography::explain(&error, &text)))?;
    edit(&mut content)?;
    manifest::configure(file, pretty(&content).as_bytes())?;
    Ok(())
}

/// Writes `address` to the PKCS#11, OpenSSL engine and JCE configuration files that have none yet,
/// because in Client SDK 3 a single `configure` call sets up all three.
pub fn share_address(directory: &Path, address: &str) -> Result<(), ToolError> {
    for tool in [PKCS11, DYN, JCE] {
        // Skip a file that is missing or unreadable. Its own tool, such as `configure-pkcs11`,
        // reports the error when it is run.
        let Ok(text) = read_text(&directory.join(tool.file_name())) else { continue };
        if text.contains(NO_ADDRESS) {
            tool.change(directory, |content| {
                client_config::fill_address(content, address);
                Ok(())
            })?;
        }
    }
    Ok(())
}
