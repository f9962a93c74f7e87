//! Compares a cluster in PostgreSQL with one in a directory. It measures command latency at several
//! network delays, and key generation throughput with several clients. The times include syncing
//! each new key to disk.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use std::thread;
use std::time::{Duration, Instant};

use kmu_hsm::clock::Clock;
use kmu_hsm::fault::Operation;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Location;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, FindKey, GenerateSymmetricKey, KeyOptions, Session};
use kmu_test_support::postgres::Server;
use kmu_test_support::proxy::Proxy;

const RUNS: usize = 41;
const TIME: Duration = Duration::from_secs(3);

fn session(place: &str) -> Session {
    let store = Location::parse(place.as_ref()).unwrap().open(Duration::from_secs(10)).unwrap();
    let settings = Settings { max_keys: 1_000_000, ..Settings::default() };
    Cluster::open(settings, store, Clock::System, None).unwrap().session().unwrap()
}

fn log_in(session: &mut Session) {
    let answer =
        session.begin(Operation::Login).log_in(LoginType::CryptoUser, "alice", "example_pwd");
    assert!(answer.status.code.is_success(), "{answer:?}");
}

fn make_key(session: &mut Session) {
    let options = KeyOptions::default();
    let request = GenerateSymmetricKey { key_type: 31, length: 32, options };
    let answer = session.begin(Operation::Create).generate_symmetric_key(&request);
    assert!(answer.status.code.is_success(), "{answer:?}");
    session.sync().unwrap();
}

/// Runs `action` repeatedly, and returns its median duration in milliseconds.
fn median(mut action: impl FnMut()) -> f64 {
    let mut times: Vec<_> = (0..RUNS)
        .map(|_| {
            let begin = Instant::now();
            action();
            begin.elapsed().as_secs_f64() * 1000.0
        })
        .collect();
    times.sort_by(f64::total_cmp);
    times[RUNS / 2]
}

/// The total number of keys that `clients` concurrent clients generate per second.
fn throughput(place: &str, clients: usize) -> f64 {
    let mut sessions: Vec<_> = (0..clients).map(|_| session(place)).collect();
    sessions.iter_mut().for_each(log_in);
    let work = |mut session: Session| {
        let (begin, mut keys) = (Instant::now(), 0);
        while begin.elapsed() < TIME {
            make_key(&mut session);
            keys += 1;
        }
        keys
    };
    let clients: Vec<_> = sessions.into_iter().map(|it| thread::spawn(move || work(it))).collect();
    let keys: u32 = clients.into_iter().map(|client| client.join().unwrap()).sum();
    f64::from(keys) / TIME.as_secs_f64()
}

fn main() {
    let server = Server::start("max_connections = 100\n");
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path().join("cluster").display().to_string();
    let mut places = vec![(String::from("directory"), directory.clone())];
    for delay in [0, 1, 10] {
        let proxy = Proxy::start(server.port, Duration::from_micros(delay * 500));
        let url = format!("postgresql://kmu@127.0.0.1:{}/postgres?cluster=d{delay}", proxy.port);
        places.push((format!("database, {delay} ms"), url));
    }
    println!("| cluster | log in | make a key | find a key | keys per second |");
    println!("|---|---|---|---|---|");
    for (name, place) in &places {
        let mut session = session(place);
        let login = median(|| {
            log_in(&mut session);
            assert!(session.begin(Operation::Logout).log_out().status.code.is_success());
        });
        log_in(&mut session);
        let create = median(|| make_key(&mut session));
        let label = Some(String::from("nothing"));
        let request = FindKey { label, ..FindKey::default() };
        let find = median(|| drop(session.begin(Operation::Find).find_key(&request)));
        let rate = throughput(place, 1);
        println!("| {name} | {login:.1} ms | {create:.1} ms | {find:.1} ms | {rate:.0} |");
    }
    println!("\n| clients | directory | database |\n|---|---|---|");
    for clients in [1, 2, 4, 8, 16] {
        let rates = [&directory, &server.url("throughput", "")].map(|it| throughput(it, clients));
        println!("| {clients} | {:.0} | {:.0} |", rates[0], rates[1]);
    }
}
