//! Tests that a suite blessed by an earlier version of kmu (533cff18) still passes.
//!
//! Its scripts and golden files end in `.frozen`, so that `kmu test --bless` can't update them.
//! Change one only to correct a wrong result, and list that in docs/guides/upgrading.md.

use crate::support::Scratch;

const SUITE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/promises/golden");

#[test]
fn suite_blessed_by_an_earlier_version_still_passes() {
    let scratch = Scratch::new();
    for entry in std::fs::read_dir(SUITE).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        scratch.write(name.trim_end_matches(".frozen"), std::fs::read(entry.path()).unwrap());
    }

    let finished = scratch.run(&["test", "."], "");
    let printed = finished.stderr() + &finished.stdout();
    assert!(finished.status() == 0 && printed.ends_with("\n3 passed, 0 failed\n"), "{printed}");
}

#[test]
fn kmu_test_does_not_find_the_frozen_suite() {
    let errors = Scratch::new().run(&["test", SUITE], "").stderr();
    assert!(errors.contains("no tests found"), "{errors}");
}
