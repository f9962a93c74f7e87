//! `--deny-warnings` fails the tests that have a warning about AWS, and no others.

use super::{ROOT, bless, snapshot, suite, test};
use crate::support::Finished;

const SIGN: &str = "sign -f message -k @root -m 17 -out signature\n";

/// A line whose warning `--deny-warnings` ignores.
const EMPTY_LISTING: &str = "$ keys missing\n";

#[test]
fn test_fails_once_its_input_grows_too_large() {
    let scratch = suite(format!("{ROOT}{SIGN}{EMPTY_LISTING}"));
    scratch.write("tests/b.kmu", format!("{ROOT}{EMPTY_LISTING}"));
    let (status, printed) = test(&scratch, &["--bless", "--deny-warnings"]);
    assert!(status == 0 && printed.contains("found no key"), "{printed}");
    assert_eq!(test(&scratch, &["--quiet", "--deny-warnings"]), (0, String::new()));

    scratch.write("tests/message", vec![0; 65_537]);
    let finished = scratch.run(&["test", "--deny-warnings"], "");
    let expected = "FAIL  tests/a.kmu: 1 warning (--deny-warnings)\n\
                    ok    tests/b.kmu\n\
                    1 passed, 1 failed\n\
                    Failed:\n  tests/a.kmu: 1 warning (--deny-warnings)\n";
    assert_eq!((finished.status(), finished.stdout().as_str()), (1, expected));
}

#[test]
fn denied_test_is_not_blessed_and_gets_no_advice_to_bless() {
    for (has_golden, reason) in [(false, "tests/a.golden is missing"), (true, "1 command differs")]
    {
        let scratch = suite(format!("{ROOT}{SIGN}$ keys\n"));
        if has_golden {
            bless(&scratch);
        }
        scratch.write("tests/a.kmu", format!("{ROOT}{SIGN}{EMPTY_LISTING}"));
        scratch.write("tests/message", vec![0; 65_537]);
        let before = snapshot(&scratch);

        for options in [&["--deny-warnings"][..], &["--deny-warnings", "--bless"]] {
            let (status, printed) = test(&scratch, options);
            let last_line = format!("FAIL  tests/a.kmu: {reason}, 1 warning (--deny-warnings)\n");
            assert!(status == 1 && printed.ends_with(&last_line), "{printed}");
            assert!(printed.contains("over 64 KB") && !printed.contains("--bless"), "{printed}");
        }
        assert!(snapshot(&scratch) == before);
    }
}

#[test]
fn only_a_refusal_is_annotated_as_an_error() {
    let scratch = suite(ROOT);
    bless(&scratch);
    scratch.write("tests/a.kmu", format!("{ROOT}{SIGN}{EMPTY_LISTING}"));
    scratch.write("tests/message", vec![0; 65_537]);

    let mut command = scratch.command(&["test", "--deny-warnings"]);
    let printed = Finished(command.env("GITHUB_ACTIONS", "true").output().unwrap()).stdout();
    assert!(printed.contains("::error file=tests/a.kmu,line=3::the real"), "{printed}");
    assert!(printed.contains("::warning file=tests/a.kmu,line=4::$ keys"), "{printed}");
}
