//! Tests sharing a cluster between machines. Each simulated machine has its own home directory, and
//! connects to the same PostgreSQL URL.

use std::process::Command;
use std::time::{Duration, Instant};

use kmu_hsm::store::{KeyFilter, KeyIndex, KeyRow, Location};

use crate::concurrency::mix;
use crate::support::repl::{Repl, code, found};
use crate::support::rng::env_or;
use crate::support::{Scratch, handle};

#[test]
fn users_and_keys_are_shared_between_machines() {
    let here = Scratch::on_postgres();
    let url = here.cluster().unwrap();
    let there = Scratch::on_cluster(url);
    let mut officer = Repl::officer(&here, &[]);
    let question = "Do you want to continue(y/n)?";
    assert!(officer.send_until("createUser CU carol carol_pwd", question).contains("CAUTION"));
    let reply = officer.send("y");
    assert!(reply.contains("createUser success on server 2"), "{reply}");

    let mut carol = Repl::start(&there, &[]);
    assert_eq!(code(&carol.send("loginHSM -u CU -s carol -p carol_pwd")), 0);
    let key = handle(&carol.send("genECCKeyPair -i 2 -l hers"), "private key handle");
    let mut again = Repl::start(&here, &[]);
    assert_eq!(code(&again.send("loginHSM -u CU -s carol -p carol_pwd")), 0);
    here.write("message", "message");
    let sign = format!("sign -f message -k {key} -m 17 -out signature");
    assert_eq!(code(&again.send(&sign)), 0);
    there.write("message", "message");
    std::fs::copy(here.path("signature"), there.path("signature")).unwrap();
    let verify = format!("verify -f message -s signature -k {} -m 17", key - 1);
    assert_eq!(code(&carol.send(&verify)), 0);

    assert_eq!(code(&carol.send(&format!("deleteKey -k {key}"))), 0);
    assert_eq!(code(&carol.send(&format!("deleteKey -k {}", key - 1))), 0);
    // Deleting a user on one machine immediately logs them out on the other.
    let reply = officer.send("deleteUser CU carol");
    assert!(reply.contains("deleteUser success on server 2"), "{reply}");
    assert_eq!(code(&carol.send("findKey")), 0xa0);
}

#[test]
fn no_key_is_lost_or_duplicated_with_sixteen_concurrent_clients() {
    let time = Duration::from_secs(env_or("KMU_SECONDS", 5));
    let begin = Instant::now();
    let commands = mix(&Scratch::on_postgres(), 16, |done| done >= 2 && begin.elapsed() > time);
    assert!(commands > 16);
}

/// Earlier versions of kmu accepted a NUL in a label, which PostgreSQL can't store.
#[test]
fn label_with_a_nul_byte_round_trips_between_sqlite_and_postgres() {
    let scratch = Scratch::on_postgres();
    let url = scratch.cluster().unwrap();
    let wait = Duration::from_secs(10);
    let places = [scratch.path("one").into_os_string(), url.into(), scratch.path("two").into()];
    let places = places.map(|place| Location::parse(&place).unwrap());
    let created = Command::new(env!("CARGO_BIN_EXE_kmu"))
        .arg("--state")
        .arg(scratch.path("one"))
        .args(["cluster", "init"])
        .output();
    assert!(created.unwrap().status.success());
    let mut stores = places.map(|place| place.open(wait).unwrap());
    let index = KeyIndex {
        handle: 6,
        serial: 6,
        class: 4,
        key_type: 31,
        label: String::from("my\0key\0"),
        id: b"\0\xff".to_vec(),
        owner: 3,
        shared_with: Vec::new(),
        check_value: Vec::new(),
        modulus: Vec::new(),
        created: 0,
    };
    let key = KeyRow { index, sealed: vec![0] };
    let change = stores[0].change().unwrap();
    change.insert_key(&key).unwrap();
    change.commit().unwrap();
    for at in 0..2 {
        let (source, target) = stores.split_at_mut(at + 1);
        source[at].copy_to(&mut target[0]).unwrap();
    }
    let filter = KeyFilter { label: Some(key.index.label.clone()), ..KeyFilter::default() };
    for store in stores {
        assert_eq!(store.read().find_keys(&filter).unwrap(), [6]);
        assert!(store.read().key(6).unwrap() == Some(key.clone()));
    }
}

#[test]
fn cluster_can_be_copied_between_a_directory_and_a_database() {
    let scratch = Scratch::on_postgres();
    let url = scratch.cluster().unwrap();
    let run = |arguments: &[&str], input: &str| {
        let mut command = scratch.command(arguments);
        let command = command.env_remove("KMU_STATE");
        scratch.write("input", input);
        let input = std::fs::File::open(scratch.path("input")).unwrap();
        let output = command.stdin(input).output().unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let copy = format!("{url}_copy");
    let login = "loginHSM -u CU -s example_user -p example_pwd\n";
    run(&[], &format!("{login}genSymKey -t 31 -s 16 -l mine\n"));
    let home = scratch.path(".local/share/kmu");
    let copied = run(&["cluster", "copy", home.to_str().unwrap(), &copy], "");
    assert!(copied.contains("was copied") && copied.contains("are public"), "{copied}");
    let back = run(&["cluster", "copy", &copy, "back"], "");
    assert!(back.contains("was copied"), "{back}");
    // Copying never overwrites an existing cluster.
    let again = run(&["cluster", "copy", &copy, "back"], "");
    assert!(again.contains("a cluster already exists in back"), "{again}");
    std::fs::remove_dir_all(&home).unwrap();
    std::fs::rename(scratch.path("back"), &home).unwrap();
    assert_eq!(found(&run(&[], &format!("{login}findKey -l mine\n"))), [6]);
}
