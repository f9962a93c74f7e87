//! Tests copying a cluster out of PostgreSQL.

use std::thread;

use crate::support::Scratch;
use crate::support::postgres::Server;
use crate::support::repl::{found, wait_until};

/// Creates a cluster with one key, whose handle is 6, and returns its URL.
fn cluster_with_a_key(name: &str) -> String {
    let url = Server::common().url(name, "");
    Scratch::on_cluster(&url).as_user(&["--strict"], "genSymKey -t 31 -s 32 -l kept");
    url
}

/// Copies a cluster to a directory, and returns the handles of the keys in the copy.
fn copied_keys(url: &str) -> Vec<u64> {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "copy", url, "copy"], "").succeeded();
    found(&scratch.as_user(&["--state", "copy"], "findKey"))
}

#[test]
fn role_that_may_only_read_can_copy_a_cluster() {
    let url = cluster_with_a_key("backed_up");
    Server::common().sql(
        "CREATE ROLE backup LOGIN; GRANT USAGE ON SCHEMA kmu_backed_up TO backup;
         GRANT SELECT ON ALL TABLES IN SCHEMA kmu_backed_up TO backup",
    );
    assert_eq!(copied_keys(&url.replace("kmu@", "backup@")), [6]);
    assert_eq!(copied_keys(&format!("{url}&options=-c%20default_transaction_read_only%3Don")), [6]);
}

#[test]
fn copy_is_a_snapshot_even_if_the_source_changes_meanwhile() {
    let (server, url) = (Server::common(), cluster_with_a_key("snapshot"));
    thread::scope(|scope| {
        // Make the copy wait at `tokens`, the last table that it reads, and add a token meanwhile.
        scope.spawn(|| {
            server.sql(
                "SET statement_timeout = '120s';
                 BEGIN;
                 LOCK kmu_snapshot.tokens;
                 DO $$ BEGIN
                     WHILE NOT EXISTS (
                         SELECT FROM pg_locks
                         WHERE relation = to_regclass('kmu_snapshot.tokens') AND NOT granted
                     ) LOOP PERFORM pg_sleep(0.05); END LOOP;
                 END $$;
                 INSERT INTO kmu_snapshot.tokens VALUES (1, '', '');
                 COMMIT",
            )
        });
        let locked = "SELECT 1 FROM pg_locks WHERE relation = to_regclass('kmu_snapshot.tokens')
                      AND mode = 'AccessExclusiveLock'";
        wait_until(|| !server.sql(locked).is_empty());
        let target = server.url("snapshot_copy", "");
        Scratch::new().run(&["cluster", "copy", &url, &target], "").succeeded();
    });
    let tokens = |schema| server.sql(&format!("SELECT count(*) FROM {schema}.tokens"));
    assert_eq!(["kmu_snapshot", "kmu_snapshot_copy"].map(tokens), ["1\n", "0\n"]);
}
