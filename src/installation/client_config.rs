//! Builds the default Client SDK 5 configuration files, and applies the command-line options of the
//! `configure-*` tools to them.

use clap::ArgMatches;
use serde_json::{Map, Value, json};

use super::client_options::{BEHAVIOR, CLUSTER, CLUSTER_ID, LOGGING, OPTIONS};
use super::tool_error::FileError;
use kmu_cluster_setup::client_file::NO_ADDRESS;

/// Returns the default configuration that the package installs for `client`.
pub fn template(client: &str) -> Value {
    // The OpenSSL engine and provider log to standard error ("term"), which ends up in the web
    // server's log.
    let log_type =
        if client.ends_with("-dyn") || client.ends_with("-provider") { "term" } else { "file" };
    json!({
        "clusters": [new_cluster()],
        "logging": {
            "log_type": log_type,
            "log_file": format!("/opt/cloudhsm/run/{client}.log"),
            "log_level": "info",
            "log_interval": "daily"
        }
    })
}

/// Returns a cluster entry with a placeholder address.
fn new_cluster() -> Value {
    json!({
        "type": "hsm1",
        "cluster": {
            "hsm_ca_file": "/opt/cloudhsm/etc/customerCA.crt",
            "servers": [server(NO_ADDRESS)]
        }
    })
}

fn server(address: &str) -> Value {
    json!({ "hostname": address, "port": 2223, "enable": true })
}

/// Applies the command-line options to the configuration.
pub fn change(content: &mut Value, arguments: &ArgMatches) -> Result<(), FileError> {
    set(content, LOGGING, arguments)?;

    let addresses = arguments.get_many::<String>("addresses");
    let has_cluster_option =
        OPTIONS.iter().any(|option| option.object != LOGGING && option.value(arguments).is_some());
    if addresses.is_none() && !has_cluster_option {
        return Ok(());
    }

    let entry = match clusters(content)?.as_mut_slice() {
        [only_entry] => only_entry,
        [] => return Err(FileError::NoCluster),
        _ => return Err(FileError::SeveralClusters),
    };
    configure(entry, arguments)?;
    if let Some(addresses) = addresses {
        let cluster = object(entry, CLUSTER)?;
        cluster.insert(String::from("servers"), addresses.map(|address| server(address)).collect());
        // Remove the cluster ID, because the new addresses might belong to a different cluster.
        cluster.remove("cluster_id");
    }
    Ok(())
}

/// Replaces each placeholder server address with `address`.
pub fn fill_address(content: &mut Value, address: &str) {
    let Some(Value::Array(clusters)) = content.get_mut("clusters") else { return };
    for cluster in clusters {
        let Some(Value::Array(servers)) = cluster.pointer_mut("/cluster/servers") else { continue };
        for server in servers {
            if server["hostname"] == NO_ADDRESS {
                server["hostname"] = address.into();
            }
        }
    }
}

/// Adds a cluster, replacing an entry that still has the placeholder address.
pub fn add(content: &mut Value, arguments: &ArgMatches) -> Result<(), FileError> {
    let clusters = clusters(content)?;
    if clusters.iter().any(|cluster| has_id(cluster, arguments)) {
        return Err(FileError::DuplicateCluster);
    }

    let unused = clusters.iter().position(|cluster| cluster.to_string().contains(NO_ADDRESS));
    let mut cluster = match unused {
        Some(index) => clusters.remove(index),
        None => new_cluster(),
    };
    configure(&mut cluster, arguments)?;
    clusters.push(cluster);
    Ok(())
}

/// Removes the cluster that `--cluster-id` specifies.
pub fn remove(content: &mut Value, arguments: &ArgMatches) -> Result<(), FileError> {
    let clusters = clusters(content)?;
    let count = clusters.len();
    clusters.retain(|cluster| !has_id(cluster, arguments));
    if clusters.len() < count { Ok(()) } else { Err(FileError::UnknownCluster) }
}

fn has_id(cluster: &Value, arguments: &ArgMatches) -> bool {
    let id = cluster.pointer("/cluster/cluster_id").and_then(Value::as_str);
    id == arguments.get_one::<String>(CLUSTER_ID).map(String::as_str)
}

/// Applies the command-line options to a cluster entry.
fn configure(cluster: &mut Value, arguments: &ArgMatches) -> Result<(), FileError> {
    if arguments.contains_id(CLUSTER_ID) {
        // The real tool looks up the cluster's HSM addresses in AWS; kmu uses a fixed address.
        let servers = json!([server("10.0.0.1")]);
        object(cluster, CLUSTER)?.insert(String::from("servers"), servers);
    }
    set(cluster, CLUSTER, arguments)?;
    set(cluster, BEHAVIOR, arguments)
}

/// Copies command-line option values into the JSON object at `path`, such as `logging`. Options
/// that set a field in another object are skipped.
fn set(parent: &mut Value, path: &[&str], arguments: &ArgMatches) -> Result<(), FileError> {
    for option in OPTIONS.iter().filter(|option| option.object == path) {
        if let Some(value) = option.value(arguments) {
            object(parent, path)?.insert(option.field.to_owned(), value);
        }
    }
    Ok(())
}

fn clusters(content: &mut Value) -> Result<&mut Vec<Value>, FileError> {
    let clusters = content.get_mut("clusters").and_then(Value::as_array_mut);
    clusters.ok_or(FileError::MissingClusterArray)
}

/// Returns the object at `path`, creating it if it is missing.
fn object<'v>(
    mut value: &'v mut Value,
    path: &[&str],
) -> Result<&'v mut Map<String, Value>, FileError> {
    let not_an_object = || FileError::NotAnObject(path.join("."));
    for name in path {
        let object = value.as_object_mut().ok_or_else(not_an_object)?;
        value = object.entry(*name).or_insert_with(|| json!({}));
    }
    value.as_object_mut().ok_or_else(not_an_object)
}
