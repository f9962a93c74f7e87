//! Parses the configuration file that lists the servers. Every vendor's format is accepted,
//! including comments and trailing commas.

use std::path::Path;

use serde_json::Value;

use kmu_client::sdk_3_file;
use kmu_cluster_setup::read_whole::read_text;

/// The configuration file's name in AWS's package.
pub const NAME: &str = "cloudhsm_mgmt_util.cfg";

/// The default server port.
pub const PORT: u16 = 2225;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerEntry {
    /// The name that identifies this server in the output.
    pub name: String,
    pub hostname: String,
    pub port: u16,
}

impl ServerEntry {
    /// The default entry for a server: 10.0.0.1 for server 0, and so on.
    pub fn default_for(number: usize) -> Self {
        let address = format!("10.0.0.{}", number + 1);
        Self { name: address.clone(), hostname: address, port: PORT }
    }
}

pub fn read(file: &Path) -> Result<Vec<ServerEntry>, String> {
    entries(&read_value(file)?)
}

pub fn read_value(file: &Path) -> Result<Value, String> {
    sdk_3_file::parse(&read_text(file).map_err(|error| error.to_string())?)
}

fn entries(content: &Value) -> Result<Vec<ServerEntry>, String> {
    let servers = content.get("servers").and_then(Value::as_array).into_iter().flatten();
    let servers: Vec<_> = servers.filter_map(entry).collect();
    if servers.is_empty() {
        return Err(String::from("no servers are listed (\"servers\": [{\"hostname\": ...}])"));
    }
    Ok(servers)
}

/// Reads one server's entry. Its name and its hostname default to each other.
fn entry(server: &Value) -> Option<ServerEntry> {
    let text = |name: &str| server.get(name).and_then(Value::as_str).map(str::to_owned);
    let hostname = text("hostname").or_else(|| text("name"))?;
    let port = server.get("port").and_then(Value::as_u64).and_then(|port| port.try_into().ok());
    Some(ServerEntry {
        name: text("name").unwrap_or_else(|| hostname.clone()),
        hostname,
        port: port.unwrap_or(PORT),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Vec<ServerEntry>, String> {
        entries(&sdk_3_file::parse(text)?)
    }

    fn names(text: &str) -> Vec<String> {
        parse(text).unwrap().into_iter().map(|entry| entry.name).collect()
    }

    #[test]
    fn config_files_from_every_vendor_are_accepted() {
        let aws = r#"{"scard": {"port": 2225}, "servers": [
            {"hostname": "10.10.4.20", "name": "server1", "port": 2225}]}"#;
        assert_eq!(names(aws), ["server1"]);
        let alibaba =
            "{\n\t\"servers\": [\n\t\t{\n\t\t\t\"hostname\": \"172.16.0.2\",\n\t\t},\n\t],\n}";
        assert_eq!(names(alibaba), ["172.16.0.2"]);
        let azure = r#"{ "servers": [ { "hostname" : "hsm1.x.azure.net" }] }"#;
        assert_eq!(names(azure), ["hsm1.x.azure.net"]);
    }

    #[test]
    fn config_without_servers_is_an_error() {
        assert!(parse("{}").unwrap_err().contains("no servers are listed"));
        assert!(parse("servers").is_err());
    }
}
