//! Tries the loop in the guide to golden tests where it must fail.

use crate::documents::read;
use crate::reader::Reader;

#[test]
fn loop_checks_every_script_and_fails_if_one_differs_or_there_are_none() {
    let guide = read("docs/guides/golden-tests.md");
    let mut blocks = guide.split("```sh\n").filter_map(|rest| rest.split("```").next());
    let the_loop = blocks.find(|block| block.contains("\nfor script in ")).unwrap();
    assert!(the_loop.lines().count() <= 8);

    let reader = Reader::new();
    reader.scratch.write("loop.sh", the_loop);
    let run_loop = || reader.run("sh loop.sh 2>&1 || echo failed", "the loop");
    reader.run("mkdir -p tests/scripts tests/golden", "the setup");
    assert!(run_loop().ends_with("\nfailed\n"));

    for name in ["a b", "c"] {
        let script = format!("tests/scripts/{name}.txt");
        reader.scratch.write(&script, "genSymKey -t 31 -s 32 -l a\n");
        let record = format!("kmu --ephemeral --login --strict record 'tests/golden/{name}.txt'");
        reader.run(&format!("{record} < '{script}'"), "the setup");
    }
    assert_eq!(run_loop(), "ok    tests/golden/a b.txt\nok    tests/golden/c.txt\n");

    reader.scratch.write("tests/scripts/a b.txt", "genSymKey -t 31 -s 16 -l a\n");
    let printed = run_loop();
    assert!(printed.contains("FAIL  tests/golden/a b.txt"), "{printed}");
    assert!(printed.ends_with("\nok    tests/golden/c.txt\nfailed\n"), "{printed}");
}
