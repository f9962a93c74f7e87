//! `-min_srv` and `-attest` must report a failure when the cluster doesn't satisfy them.

use crate::support::Scratch;

/// The command prints the same output as without `--strict`.
#[test]
fn strict_mode_stops_a_script_if_a_new_key_reaches_too_few_hsms() {
    for (line, fault, found) in [
        ("genECCKeyPair -i 2 -l x -min_srv 4 -timeout 1", "reachable", 3),
        ("genSymKey -t 31 -s 16 -l x -min_srv 4", "reachable", 3),
        ("genSymKey -t 31 -s 16 -l x -min_srv 2 -sess", "reachable", 1),
        ("genSymKey -t 31 -s 16 -l x -min_srv 3 -attest", "node 1 down", 2),
    ] {
        for format in ["text", "json"] {
            let options = ["--ephemeral", "--login", "--fault", fault, "--output", format];
            let strict = [&options[..], &["--strict"]].concat();
            let scratch = Scratch::new();
            let lenient = scratch.run(&options, format!("{line}\n")).succeeded();
            let stopped = scratch.run(&strict, format!("{line}\nloginStatus\n"));
            assert_eq!(stopped.status(), 1, "{line}");
            assert_eq!(stopped.stdout(), lenient.trim_end_matches("\nCommand:  "));
            assert_eq!(lenient.contains(r#""ok":true"#), format == "json");
            let reason = format!("wasn't met: the key is on {found} HSM(s)");
            assert!(stopped.stderr().contains(&reason), "{}", stopped.stderr());
            let single = scratch.run(&[strict, line.split(' ').collect()].concat(), "");
            assert!(single.status() == 1 && single.stderr().contains(&reason), "{line}");
        }
    }
}

#[test]
fn strict_mode_keeps_a_new_key_that_reached_too_few_hsms() {
    let scratch = Scratch::new();
    scratch.write(
        "script",
        "genSymKey -t 31 -s 16 -l x -min_srv 3\ngenSymKey -t 31 -s 16 -l x -min_srv 4\n",
    );
    let stopped = scratch.run(&["--login", "--strict", "scriptfile", "script"], "");
    assert_eq!(stopped.status(), 1);
    assert!(stopped.stderr().contains("stopping because line 2 failed"), "{}", stopped.stderr());
    assert!(scratch.as_user(&[], "findKey -l x").contains("keys present 2"));
}

#[test]
fn replay_passes_even_if_a_key_made_during_setup_reaches_too_few_hsms() {
    let scratch = Scratch::new();
    scratch.run(&["--ephemeral", "--login", "record", "keys.txt"], "listUsers\n").succeeded();
    let before = "# before: loginHSM -u CU -s alice -p example_pwd\n\
                  # before: genSymKey -t 31 -s 16 -l x -min_srv 4\n# before: logoutHSM\n";
    let recording = scratch.read("keys.txt").replacen("Command:", &format!("{before}Command:"), 1);
    scratch.write("keys.txt", recording);
    scratch.run(&["--strict", "replay", "keys.txt"], "").succeeded();
}

#[test]
fn attestation_fails_if_and_only_if_a_reachable_node_was_tampered_with() {
    let scratch = Scratch::new();
    for (tampered, down) in
        [(0, None), (1, None), (2, None), (2, Some(1)), (2, Some(2)), (0, Some(0))]
    {
        let node = |id| {
            format!(
                "[[node]]\nid = {id}\ntampered = {}\nup = {}\n",
                id == tampered,
                Some(id) != down
            )
        };
        scratch.write("cluster.toml", [0, 1, 2].map(node).concat());
        // The public key's handle is 6, or 262150 if node 1 generated it.
        let output = scratch.as_user(
            &["--ephemeral", "--cluster", "cluster.toml"],
            "genECCKeyPair -i 2 -l x -attest\ngenSymKey -t 31 -s 16 -l y -attest\n\
             getAttribute -o 6 -a 3 -out label -attest\n\
             getAttribute -o 262150 -a 3 -out label -attest",
        );
        let verdicts = ["[PASS]", "[FAIL]"].map(|verdict| output.matches(verdict).count());
        let expected = if down == Some(tampered) { [4, 0] } else { [0, 3] };
        assert_eq!(verdicts, expected, "{tampered} {down:?}: {output}");
    }
}
