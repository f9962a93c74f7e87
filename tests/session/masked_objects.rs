//! A masked object restores a key with its attributes, except `OBJ_ATTR_TRUSTED`. It works only on
//! the original cluster or a clone.

use serde_json::{Value, json};

use crate::support::repl::Repl;
use crate::support::{LOGIN, Scratch};

fn run(scratch: &Scratch, state: &str, lines: &str) -> String {
    scratch.run(&["--state", state], format!("{LOGIN}\n{lines}\n")).succeeded()
}

#[test]
fn masked_object_is_rejected_if_it_is_corrupt_or_from_another_cluster() {
    let scratch = Scratch::new();
    run(&scratch, "one", "genSymKey -t 31 -s 16 -l x\nextractMaskedObject -o 6 -out object");
    let refused = "Cfm3InsertMaskedObject returned: 0xbe";
    assert!(run(&scratch, "two", "insertMaskedObject -f object").contains(refused));
    let object = std::fs::read(scratch.path("object")).unwrap();
    for at in [0, 10, 30, 60, object.len() - 1] {
        let mut changed = object.clone();
        changed[at] ^= 1;
        scratch.write("changed", changed);
        assert!(run(&scratch, "one", "insertMaskedObject -f changed").contains(refused), "{at}");
    }
    scratch.write("cut", &object[..object.len() / 2]);
    assert!(run(&scratch, "one", "insertMaskedObject -f cut").contains(refused));
    assert!(run(&scratch, "one", "findKey").contains("Total number of keys present 1\n"));
}

#[test]
fn hint_names_the_cause_only_if_a_masked_object_cannot_be_decrypted() {
    let scratch = Scratch::new();
    run(&scratch, "one", "genSymKey -t 31 -s 16 -l x -id x\nextractMaskedObject -o 6 -out object");
    let object = std::fs::read(scratch.path("object")).unwrap();
    scratch.write("cut", &object[..object.len() - 1]);
    scratch.write("zeros", [0; 40]);
    let hint = "the file is damaged, or isn't a masked object from this cluster";

    for (state, file) in [("two", "object"), ("one", "cut"), ("one", "zeros")] {
        let line = format!("insertMaskedObject -f {file}");
        let text = scratch.run(&["--state", state, "--login"], &line);
        assert_eq!(text.stderr(), format!("kmu: line 1: {hint}\n"), "{file}");
        assert!(!text.stdout().contains(hint), "{file}");

        let json = scratch.run(&["--state", state, "--login", "--output", "json"], &line);
        let record: Value = serde_json::from_str(json.stdout().lines().last().unwrap()).unwrap();
        assert_eq!((&record["code"], &record["details"]), (&json!(0xbe), &json!([hint])), "{file}");
    }

    for (line, code) in [
        ("insertMaskedObject -f object", "0xb4"),
        ("unWrapKey -f zeros -w 6 -m 6 -noheader -kc 4 -kt 31 -l new", "0xbe"),
    ] {
        let finished = scratch.run(&["--state", "one", "--login"], line);
        assert!(finished.stdout().contains(&format!("returned: {code}")), "{line}");
        assert!(!finished.stderr().contains("masked"), "{line}");
    }
}

#[test]
fn inserted_masked_object_is_untrusted_if_the_original_key_is_no_longer_trusted() {
    let scratch = Scratch::new();
    run(&scratch, "one", "genSymKey -t 31 -s 32 -l x");
    let mut officer = Repl::officer(&scratch, &["--state", "one"]);
    let mut trust = |value| officer.send(&format!("setAttribute 6 134 {value}\ny"));
    assert!(trust(1).contains("setAttribute success on server 2"));
    let look = "getAttribute -o 6 -a 134 -out trusted\nextractMaskedObject -o 6 -out object";
    run(&scratch, "one", look);
    assert_eq!(scratch.read("trusted"), "OBJ_ATTR_TRUSTED\n0x00000001\n");
    assert!(trust(0).contains("setAttribute success on server 2"));
    run(&scratch, "one", "insertMaskedObject -f object\ngetAttribute -o 7 -a 134 -out again");
    assert_eq!(scratch.read("again"), "OBJ_ATTR_TRUSTED\n0x00000000\n");
}

#[test]
fn failed_export_of_a_non_extractable_key_suggests_a_masked_object() {
    let scratch = Scratch::new();
    run(&scratch, "one", "genSymKey -t 31 -s 32 -l secret -nex\ngenECCKeyPair -i 2 -l pair -nex");
    let hint = "kmu: line 1: this key isn't extractable, but its owner can back it up with \
                extractMaskedObject\n";
    for line in [
        "wrapKey -k @secret -w 4 -m 4 -out backup",
        "exSymKey -k @secret -w 4 -out backup",
        "exportPrivateKey -k @pair -w 4 -out backup",
    ] {
        let finished = scratch.run(&["--state", "one", "--login"], line);
        assert!(finished.stdout().contains("returned: 0xba"), "{line}");
        assert_eq!(finished.stderr(), hint, "{line}");
    }
}
