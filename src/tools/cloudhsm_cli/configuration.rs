//! Selects a cluster from the configuration file, which `kmu install` creates and `configure-cli`
//! edits.

use std::path::PathBuf;

use crate::tools::common::start::configuration_directory;
use kmu_client::ClusterConfig;
use kmu_cluster_setup::Options;
use kmu_cluster_setup::client_file::ClientFile;
use kmu_cluster_setup::suggestion::quoted_path;

pub const NAME: &str = "cloudhsm-cli.cfg";

/// The tool that edits the configuration file.
pub const TOOL: &str = "configure-cli";

/// The real tool's error when several clusters are configured and none is selected.
const AMBIGUOUS_CLUSTER: &str =
    "multiple clusters provided in configuration file. Please specify `cluster-id`";

/// Returns the configuration file's path, or `None` if the executable can't be located.
pub fn file() -> Option<PathBuf> {
    configuration_directory().map(|directory| directory.join(NAME))
}

/// Returns the cluster with this ID, or the only configured one. Without a configuration file,
/// returns the cluster that `options` describes.
pub fn cluster(options: Options, id: Option<&str>) -> Result<ClusterConfig, String> {
    let Some(file) = file().filter(|file| file.exists()) else { return Ok(options.into()) };
    let mut clusters = kmu_client::clusters_in(&ClientFile::read(&file)?, &options)
        .map_err(|reason| format!("{}: {reason}", file.display()))?;
    if id.is_none() && clusters.len() > 1 {
        return Err(AMBIGUOUS_CLUSTER.to_owned());
    }

    match clusters.iter().position(|cluster| matches_id(cluster, id)) {
        Some(index) => Ok(clusters.swap_remove(index)),
        None => Err(format!(
            "{}: there is no cluster {}: configure-cli add-cluster adds it",
            file.display(),
            id.unwrap_or_default()
        )),
    }
}

/// Any cluster matches if no ID was requested. A cluster that `cloudhsm-cli.cfg` lists by address
/// has no ID to compare, so it matches too.
fn matches_id(cluster: &ClusterConfig, requested: Option<&str>) -> bool {
    let configured = cluster.options.cluster_id.as_deref();
    requested.is_none() || configured.is_none() || configured == requested
}

/// Returns the source or destination cluster of a replication.
///
/// Unlike [`cluster`], this fails if the cluster doesn't exist yet. Replication needs one cluster
/// to be a copy of the other, so a missing one should be made with `kmu cluster copy`. The check is
/// skipped for ephemeral clusters, and for those without a cluster ID in their configuration.
pub fn related_cluster(options: Options, id: &str) -> Result<ClusterConfig, String> {
    let config = cluster(options, Some(id))?;
    let Options { cluster_id, ephemeral, lock_timeout, .. } = &config.options;
    if cluster_id.is_none() || *ephemeral {
        return Ok(config);
    }

    let location = config.options.location()?;
    let exists = location.exists(*lock_timeout).map_err(|error| error.to_string())?;
    if !exists {
        return Err(format!(
            "the cluster {id} doesn't exist yet: make it a copy of the other one, with kmu cluster \
             copy FROM {}",
            quoted_path(&location.to_string())
        ));
    }
    Ok(config)
}
