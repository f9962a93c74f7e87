//! Selects a cluster from the configuration file, which `kmu install` creates and `configure-cli`
//! edits.

use std::path::PathBuf;

use crate::tools::start::configuration_directory;
use kmu_client::ClusterConfig;
use kmu_cluster_setup::Options;
use kmu_cluster_setup::client_file::ClientFile;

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
    let failed = |reason: String| format!("{}: {reason}", file.display());
    let mut clusters =
        kmu_client::clusters_in(&ClientFile::read(&file)?, &options).map_err(failed)?;
    let has_id = |cluster: &ClusterConfig| match (&cluster.options.cluster_id, id) {
        (Some(known), Some(id)) => known == id,
        // Any cluster matches if no ID was requested. A cluster that `cloudhsm-cli.cfg` lists by
        // address has no ID to compare, so it matches too.
        _ => true,
    };
    match (clusters.iter().position(has_id), id) {
        (Some(_), None) if clusters.len() > 1 => Err(AMBIGUOUS_CLUSTER.to_owned()),
        (Some(index), _) => Ok(clusters.swap_remove(index)),
        (None, _) => Err(failed(format!(
            "there is no cluster {}: configure-cli add-cluster adds it",
            id.unwrap_or_default()
        ))),
    }
}

/// Returns the source or destination cluster of a replication.
///
/// Unlike [`cluster`], this fails if the cluster doesn't exist yet. Replication needs one cluster
/// to be a copy of the other, so a missing one should be made with `kmu cluster copy`. The check is
/// skipped for ephemeral clusters, and for those without a cluster ID in their configuration.
pub fn related_cluster(options: Options, id: &str) -> Result<ClusterConfig, String> {
    let found = cluster(options, Some(id))?;
    let Options { cluster_id, ephemeral, lock_timeout, .. } = &found.options;
    if cluster_id.is_none() || *ephemeral {
        return Ok(found);
    }
    let location = found.options.location()?;
    match location.exists(*lock_timeout).map_err(|error| error.to_string())? {
        true => Ok(found),
        false => Err(format!(
            "the cluster {id} doesn't exist yet: make it a copy of the other one, with kmu cluster copy \
             FROM {location}"
        )),
    }
}
