//! Tests that a command reads about the same amount of data when the cluster has ten times as many
//! keys. These tests count read calls and rows; the `scale` benchmark times the same commands.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used)]

use std::sync::{Mutex, PoisonError};

use kmu_test_support::scale::{CASES, Case, FullCluster};
use kmu_test_support::{kmu, library_path};

/// The number of keys in the small and the large cluster. The large one is above 3,300 on purpose:
/// beyond that count, the key limit depends on the HSM type.
const SIZES: [usize; 2] = [600, 6_000];

/// Serializes the tests, because they change environment variables and read process-wide counters.
static SERIAL: Mutex<()> = Mutex::new(());

fn fill(url: Option<String>, keys: usize) -> FullCluster {
    FullCluster::new(&kmu(), &library_path(), url, keys, keys / 20)
}

/// Asserts that no operation in `CASES` costs over 50% more in the large cluster than in the small
/// one. `cost` runs an operation and returns a count, such as the number of rows read.
fn assert_constant_cost(clusters: &[FullCluster; 2], cost: impl Fn(&dyn Fn()) -> u64) {
    let mut report = String::new();
    for case in CASES {
        // SAFETY: `SERIAL` keeps the other test from using the environment.
        let run = |cluster: &FullCluster, case: Case| unsafe { cluster.run(case, 1) };
        let [small, large] = clusters.each_ref().map(|it| cost(&|| run(it, *case)));
        println!("{small:>6} {large:>6}  {}", case.name());
        // Tab completion reads up to 200 keys of each kind. The small cluster has fewer key pairs
        // than that, which makes `small` misleadingly low, so raise it to at least 500 reads.
        let floor = if case.name().starts_with("Tab") { 500 } else { 0 };
        if large > small.max(floor) * 3 / 2 {
            report += &format!("{}: {small} and {large}\n", case.name());
        }
    }
    assert_eq!(report, "");
}

/// Checks that a larger SQLite database doesn't make commands read many more pages. Each case
/// starts with an empty cache, so the number of read system calls approximates the pages read.
#[test]
fn sqlite_page_reads_stay_nearly_constant_as_the_key_count_grows() {
    let _serial = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    // Counts this process's read system calls, including those of child processes that have exited.
    let read_calls = || -> u64 {
        let counters = std::fs::read_to_string("/proc/self/io").unwrap();
        counters.lines().find_map(|line| line.strip_prefix("syscr: ")).unwrap().parse().unwrap()
    };
    assert_constant_cost(&SIZES.map(|keys| fill(None, keys)), |run| {
        let before = read_calls();
        run();
        read_calls() - before
    });
}

#[test]
#[cfg(feature = "postgres")]
#[ignore = "needs PostgreSQL"]
fn postgres_row_reads_stay_nearly_constant_as_the_key_count_grows() {
    use kmu_test_support::postgres::Server;
    use kmu_test_support::repl::wait_until;

    let _serial = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let server = Server::start("fsync = off\nautovacuum = off\n");
    let clusters = SIZES.map(|keys| fill(Some(server.url(&format!("keys{keys}"), "")), keys));
    let number = |sql| server.sql(sql).trim().parse::<u64>().unwrap();
    let rows_read = || {
        // A PostgreSQL backend reports its statistics when it exits, so wait for the other
        // connections to close.
        let clients = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'";
        wait_until(|| number(clients) == 1);
        number(
            "SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)
                  + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)",
        )
    };
    // The server picks different query plans once it has statistics.
    for maintenance in ["VACUUM (INDEX_CLEANUP ON)", "ANALYZE"] {
        server.sql(maintenance);
        let last = std::cell::Cell::new(rows_read());
        assert_constant_cost(&clusters, |run| {
            run();
            let now = rows_read();
            now - last.replace(now)
        });
    }
}
