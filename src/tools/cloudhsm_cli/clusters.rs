//! The open cluster connections, including the source and destination of a replication.

use std::io;

use kmu_client::{Client, ClusterConfig};
use kmu_cluster_setup::Options;

use super::commands::Command;
use super::configuration::{self, related_cluster};
use super::connection::Connection;
use super::context::Context;
use super::response::Failure;
use crate::shell::tool::Console;

/// Connections with clusters, each made when it is first needed.
pub struct ClusterConnections {
    /// The options of the process, before the configuration chooses a cluster.
    options: Options,
    /// The connections, at least one.
    all: Vec<Connection>,
    /// The index of the cluster for the next command.
    pub current: usize,
}

impl ClusterConnections {
    /// Begins with the connection to one cluster.
    pub fn new(options: Options, first: Connection) -> Self {
        Self { options, all: vec![first], current: 0 }
    }

    /// The connection of the last login, or the first one.
    pub fn current(&self) -> &Connection {
        &self.all[self.current]
    }

    pub fn current_mut(&mut self) -> &mut Connection {
        &mut self.all[self.current]
    }

    /// Makes the cluster with this ID the current one.
    pub fn choose(&mut self, id: &str) -> Result<(), Failure> {
        self.current = self.index(id, |options, id| configuration::cluster(options, Some(id)))?;
        Ok(())
    }

    fn pair(
        &mut self,
        first: &str,
        second: &str,
    ) -> Result<(&mut Connection, Option<&mut Connection>), Failure> {
        let indexes = [self.index(first, related_cluster)?, self.index(second, related_cluster)?];
        match self.all.get_disjoint_mut(indexes) {
            Ok([first, second]) => Ok((first, Some(second))),
            Err(_) => Err(Failure::new("The source and the destination are the same cluster.")),
        }
    }

    /// Runs a command and prints its answer. Calls `log_in` first, and tells it whether the command
    /// is public. Returns whether both have succeeded.
    pub fn execute(
        &mut self,
        console: &mut dyn Console,
        command: Command,
        name: &'static str,
        log_in: impl FnOnce(&mut Context<'_>, bool) -> Result<(), Failure>,
    ) -> bool {
        let pair = match command.replication() {
            Some(ids) => self.pair(&ids.source_cluster_id, &ids.destination_cluster_id),
            None => Ok((self.current_mut(), None)),
        };
        let (connection, destination) = match pair {
            Ok(pair) => pair,
            Err(failure) => {
                failure.print(console);
                return false;
            }
        };
        Context { connection, destination, console }.execute(name, |context| {
            log_in(context, command.is_public())?;
            command.run(context)
        })
    }

    /// Ensures that all reported changes are on the disk.
    pub fn sync(&mut self) -> io::Result<()> {
        // All sessions with a cluster write to one state.
        let mut all = self.all.iter_mut();
        all.try_for_each(|connection| connection.session().sync()).map_err(io::Error::other)
    }

    /// The index of the cluster with this ID. If it isn't open yet, `find` says where it is.
    fn index(
        &mut self,
        id: &str,
        find: fn(Options, &str) -> Result<ClusterConfig, String>,
    ) -> Result<usize, Failure> {
        // A cluster that was configured by address has an unknown ID, so every ID fits it.
        let is_match =
            |known: &Connection| known.client.cluster_id.as_deref().is_none_or(|known| known == id);
        if let Some(index) = self.all.iter().position(is_match) {
            return Ok(index);
        }
        let cluster = find(self.options.clone(), id).map_err(Failure::new)?;
        self.all.push(Connection::new(Client::open(&cluster, configuration::TOOL), &self.options)?);
        Ok(self.all.len() - 1)
    }
}
