//! Runs trials side by side, with the same results as if they ran one after the other.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

/// Calls `task` for each item on up to `jobs` threads. Returns the results in the order of the items,
/// up to and including the first for which `is_last` is true.
pub fn map<I: Sync, R: Send + Sync>(
    items: &[I],
    jobs: usize,
    task: impl Fn(&I) -> R + Sync,
    is_last: impl Fn(&R) -> bool + Sync,
) -> Vec<R> {
    let results: Vec<OnceLock<R>> = items.iter().map(|_| OnceLock::new()).collect();
    let next = AtomicUsize::new(0);
    let end = AtomicUsize::new(items.len());

    let work = || loop {
        let index = next.fetch_add(1, Ordering::SeqCst);
        if index >= end.load(Ordering::SeqCst) {
            break;
        }
        let result = results[index].get_or_init(|| task(&items[index]));
        if is_last(result) {
            end.fetch_min(index + 1, Ordering::SeqCst);
        }
    };
    thread::scope(|scope| {
        for _ in 1..jobs.min(items.len()) {
            // If the system refuses a thread, the others do its share.
            let _ = thread::Builder::new().spawn_scoped(scope, work);
        }
        work();
    });

    results.into_iter().take(end.into_inner()).filter_map(OnceLock::into_inner).collect()
}
