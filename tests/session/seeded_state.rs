//! Tests `--seed` with a persistent cluster. Later runs must not repeat the random bytes of earlier
//! ones, and a cluster that was set up without a seed must reject the option.

use crate::support::{LOGIN, Scratch};

fn run(scratch: &Scratch, state: &str, seed: &str, lines: &str) -> String {
    scratch.as_user(&["--state", state, "--seed", seed], lines)
}

#[test]
fn seed_option_is_rejected_if_the_cluster_was_created_without_it() {
    let scratch = Scratch::new();
    let keep = format!("{LOGIN}\ngenECCKeyPair -i 2 -l real\n");
    assert_eq!(scratch.run(&["--state", "state"], &keep).status(), 0);
    let refused = scratch.run(&["--state", "state", "--seed", "7"], LOGIN);
    assert_eq!(refused.status(), 255);
    assert!(refused.stderr().contains("set up without --seed"), "{}", refused.stderr());
    assert_eq!(refused.stdout(), "");
    // The rejected run changed nothing: the cluster still opens and has its key pair.
    let found = scratch.run(&["--state", "state"], format!("{LOGIN}\nfindKey -l real\n"));
    assert!(found.stdout().contains("keys present 2\n"), "{}", found.stdout());
}

/// Checks that successive runs on one seeded cluster use different ECDSA nonces, because reusing a
/// nonce reveals the private key. Repeating those runs on a new cluster must give the same nonces.
/// The test compares each signature's `r`, which the nonce determines.
#[test]
fn cluster_does_not_reuse_a_signing_nonce_even_with_a_fixed_seed() {
    let r_of =
        |scratch: &Scratch, file: &str| std::fs::read(scratch.path(file)).unwrap()[4..36].to_vec();
    let runs = |scratch: &Scratch, state: &str| {
        scratch.write("message", "message");
        let mut signatures = Vec::new();
        run(scratch, state, "7", "genECCKeyPair -i 2 -l seeded");
        for (name, sign) in [("one", "7"), ("two", "7"), ("three", "8")] {
            run(scratch, state, sign, &format!("sign -f message -k 7 -m 17 -out {name}"));
            signatures.push(r_of(scratch, name));
        }
        signatures
    };
    let (scratch, other) = (Scratch::new(), Scratch::new());
    let first = runs(&scratch, "state");
    assert!(first[0] != first[1] && first[1] != first[2] && first[0] != first[2]);
    assert_eq!(first, runs(&other, "elsewhere"));
}

#[test]
fn masked_objects_get_different_nonces_in_two_runs_with_the_same_seed() {
    let scratch = Scratch::new();
    run(&scratch, "state", "7", "genSymKey -t 31 -s 32 -l one\ngenSymKey -t 31 -s 32 -l two");
    for (key, name) in [(6, "one"), (7, "two")] {
        run(&scratch, "state", "7", &format!("extractMaskedObject -o {key} -out {name}"));
    }
    let read = |name| std::fs::read(scratch.path(name)).unwrap();
    let (one, two) = (read("one"), read("two"));
    let same = one.iter().zip(&two).take_while(|(a, b)| a == b).count();
    // The two masked objects must have only the format header in common at the start. The nonce
    // comes right after it.
    assert_eq!(same, b"kmu masked object 1\n".len());
}
