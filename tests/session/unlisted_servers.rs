//! Tests that `cloudhsm_mgmt_util` updates the nodes that its configuration doesn't list before it
//! reports success.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};

use kmu::shell::{Shell, ShellOptions};
use kmu::tools::cloudhsm_mgmt_util::config_file::ServerEntry;
use kmu::tools::cloudhsm_mgmt_util::servers::Servers;
use kmu::tools::cloudhsm_mgmt_util::tool::CloudhsmMgmtUtil;
use kmu::tools::cloudhsm_mgmt_util::wording::Wording;
use kmu_hsm::Cluster;
use kmu_hsm::clock::Clock;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;

/// An output that counts the nodes with the user carol at the moment of each success message.
struct Observer {
    cluster: Arc<Cluster>,
    counts: Sender<usize>,
}

impl Write for Observer {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        if text.starts_with(b"createUser success") {
            let mut nodes = self.cluster.nodes();
            nodes.retain(|node| {
                let mut session = self.cluster.session_on(*node).unwrap();
                session.begin_without_fault().find_user("carol").value.is_some()
            });
            self.counts.send(nodes.len()).unwrap();
        }
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn every_node_has_the_change_when_the_last_listed_server_reports_success() {
    for (listed, expected) in [(1, &[3][..]), (2, &[1, 3]), (3, &[1, 2, 3])] {
        let store = Store::in_memory().unwrap();
        let cluster =
            Cluster::open(Settings::default(), store, Clock::new_virtual(), Some(1)).unwrap();
        let entries = (0..listed).map(ServerEntry::default_for).collect();
        let servers = Servers::connect_to(&cluster, Wording::Aws, entries, None).unwrap();

        let (counts, observed) = channel();
        let input = "loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\ny\n".as_bytes();
        let output = Box::new(Observer { cluster, counts });
        let tool = CloudhsmMgmtUtil::new(servers);
        Shell::new(tool, ShellOptions::default(), Box::new(input), output).run_lines().unwrap();

        assert_eq!(observed.try_iter().collect::<Vec<_>>(), expected);
    }
}
