//! Tests that kmu works with PostgreSQL's statement and idle timeouts, and through a connection
//! pooler.

use std::thread;

use crate::broken_connections::check;
use crate::support::Scratch;
use crate::support::postgres::Server;
use crate::support::repl::{Repl, code, wait_until};

#[test]
fn waiting_for_a_lock_is_not_limited_by_the_statement_timeout() {
    let server = Server::common();
    let url = server.url("patient", "&options=-c%20statement_timeout%3D100");
    let mut repl = Repl::logged_in(&Scratch::on_cluster(&url), &[], "example_user");
    thread::scope(|scope| {
        // Lock the cluster row, and release it 300 ms after kmu starts waiting for it. That is
        // three times kmu's `statement_timeout` of 100 ms.
        scope.spawn(|| {
            server.sql(
                "SET statement_timeout = '120s';
                 BEGIN;
                 SELECT FROM kmu_patient.cluster FOR UPDATE;
                 DO $$ BEGIN
                     WHILE NOT EXISTS (
                         SELECT FROM pg_locks WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))
                     ) LOOP PERFORM pg_sleep(0.05); END LOOP;
                 END $$;
                 SELECT pg_sleep(0.3);
                 COMMIT",
            )
        });
        let asleep = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        wait_until(|| !server.sql(asleep).is_empty());
        let reply = repl.send("genSymKey -t 31 -s 16 -l one");
        assert_eq!(code(&reply), 0, "{reply}");
    });
}

#[test]
fn session_reconnects_after_idle_session_timeout() {
    let server = Server::common();
    let url = server.url("idle", "&application_name=idle&options=-c%20idle_session_timeout%3D50");
    for timeout in ["10000", "0"] {
        let options = ["--lock-timeout", timeout];
        let mut repl = Repl::logged_in(&Scratch::on_cluster(&url), &options, "example_user");
        for line in ["findKey", "genSymKey -t 31 -s 16 -l one", "findKey"] {
            let open = "SELECT 1 FROM pg_stat_activity WHERE application_name = 'idle'";
            wait_until(|| server.sql(open).is_empty());
            let reply = repl.send(line);
            assert_eq!(code(&reply), 0, "{line}: {reply}");
        }
    }
}

#[test]
#[ignore = "needs pgbouncer"]
fn clients_share_the_connections_of_a_pooler() {
    let server = Server::start("fsync = off\n");
    let pooler = server.pooler();
    let url = format!("postgresql://kmu@127.0.0.1:{}/postgres", pooler.port);
    check(&format!("{url}?cluster=pooled"), "kmu_pooled", &server, || {});
    // kmu's settings must not leak to the pooler's other clients.
    for (setting, expected) in [("search_path", "\"$user\", public"), ("lock_timeout", "0")] {
        for _ in 0..4 {
            let mut psql = server.program("psql");
            let output =
                psql.args(["-XAt", "-c", &format!("SHOW {setting}"), &url]).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), expected);
        }
    }
}
