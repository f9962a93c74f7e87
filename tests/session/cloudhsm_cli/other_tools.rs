//! All tools share the same keys and users.

use std::thread;

use super::{Cluster, OWNER};
use crate::support::LOGIN;

#[test]
fn keys_are_the_same_in_all_tools() {
    let cluster = Cluster::new();
    let key = cluster.succeed(
        OWNER,
        "key generate-symmetric aes --label new --key-length-bytes 16 --attributes id=0x6162",
    );
    let reference = key.text_at("/data/key/key-reference");
    let handle = u64::from_str_radix(&reference[2..], 16).unwrap();
    // `cloudhsm-cli` allows a duplicate ID, but `key_mgmt_util` rejects one.
    cluster.aes_key("same", "id=0x6162");
    let lines = format!(
        "{LOGIN}\ngetAttribute -o {handle} -a 512 -out attributes\ngetKeyInfo -k {handle}\n\
         genSymKey -t 31 -s 16 -l taken -id ab\ngenSymKey -t 31 -s 16 -l old\nexit\n"
    );
    let output = cluster.scratch.run(&[], lines).stdout();
    assert!(output.contains("Owned by user 3"), "{output}");
    assert!(output.contains("A key with this ID already exists"), "{output}");
    let attributes = cluster.scratch.read("attributes");
    assert!(attributes.contains("\nnew\n"), "{attributes}");
    let check_value = key.text_at("/data/key/attributes/check-value");
    assert!(attributes.contains(&check_value), "{check_value}: {attributes}");
    let old = cluster.succeed(OWNER, "key list -v --filter attr.label=old");
    let old = &old.json["data"]["matched_keys"][0];
    // `key_mgmt_util` has different default usage attributes.
    assert_eq!(
        (&old["attributes"]["encrypt"], &old["attributes"]["sign"]),
        (&true.into(), &false.into())
    );
    assert_eq!(old["key-info"]["key-owners"][0]["username"], "example_user");
    let officer = "loginHSM CO admin admin_pwd\nfindAllKeys 3 0\nquit\n";
    let output = cluster.scratch.run(&["cloudhsm_mgmt_util"], officer).stdout();
    assert!(output.contains(&handle.to_string()), "{output}");
}

/// The number of key pairs or users that each of the eight processes creates.
const EACH: usize = 25;

#[test]
fn concurrent_writes_from_all_three_tools_are_not_lost() {
    let cluster = Cluster::new();
    let lines = |begin: &str, line: &dyn Fn(usize) -> String, end: &str| {
        begin.to_owned() + &(0..EACH).map(line).collect::<String>() + end
    };
    thread::scope(|scope| {
        for process in 0..8 {
            let scratch = &cluster.scratch;
            scope.spawn(move || {
                let (arguments, input) = match process {
                    0..3 => {
                        let line = |it| format!("genECCKeyPair -i 2 -l old{process}-{it}\n");
                        (&[][..], lines(&format!("{LOGIN}\n"), &line, "exit\n"))
                    }
                    3..6 => {
                        let line = |it| {
                            format!(
                                "key generate-asymmetric-pair ec --curve prime256v1 --public-label \
                                 new{process}-{it} --private-label new{process}-{it}\n"
                            )
                        };
                        let login = "login --username example_user --role crypto-user \
                                     --password example_pwd\n";
                        (&["cloudhsm-cli", "interactive"][..], lines(login, &line, "quit\n"))
                    }
                    _ => {
                        let line = |it| format!("createUser CU u{process}_{it} example_pwd\ny\n");
                        let login = "loginHSM CO admin admin_pwd\n";
                        (&["cloudhsm_mgmt_util"][..], lines(login, &line, "quit\n"))
                    }
                };
                assert_eq!(scratch.run(arguments, input).status(), 0);
            });
        }
    });
    let keys = cluster.succeed(OWNER, "key list --max-items 1");
    assert_eq!(keys.json["data"]["total_key_count"], 6 * 2 * EACH);
    let users = cluster.run(None, "user list").stdout();
    assert_eq!(users.matches("\"username\": \"u").count(), 2 * EACH);
}
