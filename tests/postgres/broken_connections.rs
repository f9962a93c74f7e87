//! Server crashes, failovers and network outages while clients generate keys.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use crate::proxy::{Commit, Proxy};
use crate::support::postgres::Server;
use crate::support::repl::{Repl, code, found, wait_until};
use crate::support::rng::env_or;
use crate::support::{Scratch, handle};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Location;
use kmu_hsm::{Clock, Cluster, StartError};

const CLIENTS: usize = 4;

/// Checks that no acknowledged key pair is lost when the database is disrupted.
///
/// Calls `disrupt()` to cause the disruption while several clients generate key pairs. `last` is
/// the server that must hold the keys at the end.
pub fn check(url: &str, schema: &str, last: &Server, disrupt: impl FnOnce() + Send) {
    let (is_over, pairs) = (AtomicBool::new(false), AtomicUsize::new(0));
    let wait_for_pairs = || {
        let before = pairs.load(Ordering::Relaxed);
        wait_until(|| pairs.load(Ordering::Relaxed) > before + 10 * CLIENTS);
    };
    let work = |client: usize, mut repl: Repl| {
        let mut reported = Vec::new();
        for number in 0.. {
            if is_over.load(Ordering::Relaxed) {
                break;
            }
            let label = format!("c{client}-{number}");
            let reply = repl.send(&format!("genECCKeyPair -i 2 -l {label}"));
            if code(&reply) == 0 {
                pairs.fetch_add(1, Ordering::Relaxed);
                let half = |name| handle(&reply, name);
                reported.push((label, [half("public key handle"), half("private key handle")]));
            }
        }
        // The client must still be logged in after the disruption.
        assert_eq!(code(&repl.send("findKey -l nothing")), 0);
        (reported, repl.longest)
    };
    let (mut reported, mut longest) = (Vec::new(), Duration::ZERO);
    thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| {
                let repl = Repl::logged_in(&Scratch::on_cluster(url), &[], "example_user");
                scope.spawn(move || work(client, repl))
            })
            .collect();
        let driver = scope.spawn(|| {
            wait_for_pairs();
            disrupt();
            wait_for_pairs();
        });
        // Set `is_over` to stop the client threads before propagating a panic from `driver`.
        // Otherwise, they would run forever.
        let driven = driver.join();
        is_over.store(true, Ordering::Relaxed);
        driven.unwrap();
        for client in clients {
            let (pairs, wait) = client.join().unwrap();
            reported.extend(pairs);
            longest = longest.max(wait);
        }
    });
    let rows = last.sql(&format!("SELECT label, handle FROM {schema}.keys ORDER BY handle"));
    let mut there: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for row in rows.lines() {
        let (label, handle) = row.split_once('|').unwrap();
        there.entry(label).or_default().push(handle.parse().unwrap());
    }
    println!("{} pairs reported, {} there, longest wait {longest:?}", reported.len(), there.len());
    for (label, handles) in &reported {
        assert_eq!(there.get(label.as_str()).map(Vec::as_slice), Some(&handles[..]), "{label}");
    }
    // Each stored key pair must have both halves, even if the client never got a success response
    // for it.
    assert!(there.values().all(|handles| handles.len() == 2), "{there:?}");
}

#[test]
fn server_crash_loses_no_keys() {
    let server = Server::start("fsync = off\n");
    check(&server.url("a", ""), "kmu_a", &server, || {
        for _ in 0..env_or("KMU_RESTARTS", 3) {
            thread::sleep(Duration::from_millis(300));
            server.control("stop");
            server.control("start");
        }
    });
}

#[test]
fn dropped_connections_lose_no_keys() {
    let server = Server::common();
    let proxy = Proxy::start(server.port, Duration::ZERO);
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=cut", proxy.port);
    check(&url, "kmu_cut", server, || {
        for number in 0..env_or("KMU_CUTS", 20) {
            thread::sleep(Duration::from_millis(50 + number * 7 % 50));
            proxy.cut();
        }
    });
}

#[test]
fn commit_with_an_unknown_outcome_is_applied_exactly_once() {
    let server = Server::common();
    let proxy = Proxy::start(server.port, Duration::ZERO);
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=doubt", proxy.port);
    let mut repl = Repl::logged_in(&Scratch::on_cluster(&url), &[], "example_user");
    for commit in [Commit::NeverArrives, Commit::IsNotAnswered, Commit::NeverArrives] {
        proxy.lose(commit);
        let reply = repl.send("genSymKey -t 31 -s 16 -l one");
        assert_eq!(code(&reply), 0, "{reply}");
    }
    assert_eq!(found(&repl.send("findKey -l one")), [6, 7, 8]);
}

#[test]
fn clients_get_distinct_key_handles_when_one_retries_a_lost_commit() {
    let server = Server::common();
    let proxy = Proxy::start(server.port, Duration::ZERO);
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=overtaken", proxy.port);
    let mut slow = Repl::logged_in(&Scratch::on_cluster(&url), &[], "example_user");
    let url = server.url("overtaken", "");
    let mut fast = Repl::logged_in(&Scratch::on_cluster(&url), &[], "example_user");
    assert_eq!(handle(&slow.send("genSymKey -t 31 -s 16 -l session -sess"), "Key Handle"), 6);
    for line in ["genECCKeyPair -i 2 -l slow", "setAttribute -o 6 -a 1\n1"] {
        thread::scope(|scope| {
            let gate = proxy.close();
            proxy.lose(Commit::NeverArrives);
            let slow = scope.spawn(|| slow.send(line));
            wait_until(|| proxy.has_lost());
            assert_eq!(code(&fast.send("genECCKeyPair -i 2 -l fast")), 0);
            drop(gate);
            let reply = slow.join().unwrap();
            assert_eq!(code(&reply), 0, "{reply}");
        });
    }
    assert_eq!(found(&fast.send("findKey")), [6, 7, 8, 9, 10, 11, 12]);
}

#[test]
fn session_opened_before_a_cluster_reset_fails_afterward() {
    let server = Server::common();
    let scratch = Scratch::on_cluster(&server.url("replaced", ""));
    let mut old = Repl::logged_in(&scratch, &[], "example_user");
    assert_eq!(scratch.run(&["cluster", "reset", "--yes"], "").status(), 0);
    assert_ne!(code(&old.send("findKey")), 0);
    let mut new = Repl::logged_in(&scratch, &[], "example_user");
    assert_eq!(handle(&new.send("genSymKey -t 31 -s 16 -l new"), "Key Handle"), 6);
    for line in ["findKey", "deleteKey -k 6", "genSymKey -t 31 -s 16 -l old"] {
        assert_ne!(code(&old.send(line)), 0, "{line}");
    }
    assert_eq!(found(&new.send("findKey")), [6]);
    assert!(old.finish().contains("was deleted; restart kmu"));
}

#[test]
fn running_client_cannot_open_sessions_after_its_cluster_is_deleted_or_recreated() {
    let server = Server::common();
    let url = server.url("renewed", "");
    let scratch = Scratch::on_cluster(&url);
    let location = Location::parse(url.as_ref()).unwrap();
    let timeout = Duration::from_secs(10);
    let store = location.open(timeout).unwrap();
    let cluster = Cluster::open(Settings::default(), store, Clock::System, None).unwrap();
    let _first = cluster.session().unwrap();
    assert_eq!(scratch.run(&["cluster", "reset", "--yes"], "").status(), 0);
    let is_refused =
        || matches!(cluster.session(), Err(StartError::Store(kmu_hsm::store::Error::Deleted(_))));
    assert!(is_refused());
    assert!(!location.exists(timeout).unwrap());
    assert_eq!(scratch.run(&["cluster", "init"], "").status(), 0);
    assert!(is_refused());
}

#[test]
fn failover_to_a_standby_loses_no_keys() {
    let primary = Server::start("fsync = off\n");
    let standby = primary.standby();
    let hosts = format!("127.0.0.1:{},127.0.0.1:{}", primary.port, standby.port);
    let url =
        format!("postgresql://kmu@{hosts}/postgres?cluster=a&target_session_attrs=read-write");
    check(&url, "kmu_a", &standby, || {
        primary.control("stop");
        standby.control("promote");
    });
}
