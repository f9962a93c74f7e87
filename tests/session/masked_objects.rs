//! A masked object restores a key with its attributes, except `OBJ_ATTR_TRUSTED`. It works only on
//! the original cluster or a clone.

use crate::support::repl::Repl;
use crate::support::{LOGIN, Scratch};

fn run(scratch: &Scratch, state: &str, lines: &str) -> String {
    scratch.run(&["--state", state], format!("{LOGIN}\n{lines}\n")).succeeded()
}

#[test]
fn masked_object_round_trip_keeps_attributes_and_sharing() {
    let scratch = Scratch::new();
    let output = run(
        &scratch,
        "one",
        "genECCKeyPair -i 12 -l masked -nex -u 4,5 -m_value 1 -id m1\n\
         getAttribute -o 7 -a 512 -out before\n\
         extractMaskedObject -o 7 -out object\n\
         deleteKey -k 6\n\
         deleteKey -k 7\n\
         insertMaskedObject -f object\n\
         getAttribute -o 8 -a 512 -out after\n\
         getKeyInfo -k 8\n\
         insertMaskedObject -f object",
    );
    assert!(
        output.contains("\n        Object was masked and written to file \"object\" \n"),
        "{output}"
    );
    assert!(output.contains("Cfm3InsertMaskedObject returned: 0x00 : HSM Return: SUCCESS\n        New Key Handle: 8 \n\n        Cluster"), "{output}");
    assert!(output.contains("also, shared to following 2 user(s)"), "{output}");
    assert!(output.contains("Cfm3InsertMaskedObject returned: 0xb4"), "the id is taken: {output}");
    assert_eq!(scratch.read("before"), scratch.read("after"));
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
fn only_the_owner_can_extract_and_insert_a_masked_object() {
    let scratch = Scratch::new();
    run(&scratch, "one", "genSymKey -t 31 -s 16 -l x -u 4\nextractMaskedObject -o 6 -out object");
    let alice = "loginHSM -u CU -s alice -p example_pwd\nextractMaskedObject -o 6 -out never\n\
                 insertMaskedObject -f object\n";
    let output = scratch.run(&["--state", "one"], alice).stdout();
    assert!(output.contains("Cfm3ExtractMaskedObject returned: 0xc6"), "{output}");
    assert!(output.contains("Cfm3InsertMaskedObject returned: 0xc6"), "{output}");
    assert!(!scratch.path("never").exists());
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
