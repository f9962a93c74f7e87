//! Counts the database round trips of common commands.

use std::time::Duration;

use crate::proxy::Proxy;
use crate::support::postgres::Server;
use crate::support::repl::{Repl, code};
use crate::support::{LOGIN, Scratch};

#[test]
fn common_commands_take_the_expected_number_of_round_trips() {
    let server = Server::common();
    let proxy = Proxy::start(server.port, Duration::ZERO);
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=trips", proxy.port);
    let scratch = Scratch::on_cluster(&url);
    let mut repl = Repl::start(&scratch, &[]);
    proxy.trips();
    for (line, expected) in [
        (LOGIN, 2),
        ("genSymKey -t 31 -s 16 -l one", 3),
        ("genECCKeyPair -i 2 -l two -id a -u 4", 3),
        ("findKey -l two", 1),
        ("findSingleKey -k 6", 1),
        ("logoutHSM", 1),
    ] {
        let reply = repl.send(line);
        assert_eq!(code(&reply), 0, "{reply}");
        assert_eq!(proxy.trips(), expected, "{line}");
    }
}
