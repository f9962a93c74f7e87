//! In both tools, a name and its handle give the same output, audit log and keys, even with faults.

use crate::support::Scratch;
use crate::support::rng::{Rng, repetitions};

const CRYPTO_USERS: [&str; 3] = ["example_user", "alice", "bob"];

/// Each user's keys: a label, the command that generates it, and the classes in handle order.
const KEYS: [(&str, &str, &[&str]); 3] = [
    ("pair", "genECCKeyPair -i 2", &["public", "private"]),
    ("env:prod", "genSymKey -t 31 -s 32", &["secret"]),
    // `USER` is replaced, which makes the label unique.
    ("USER/@key", "genSymKey -t 31 -s 16", &["secret"]),
];

/// A command that takes a key.
struct Use {
    /// The command and its answers, with `KEY` in place of the key.
    lines: &'static str,
    /// The classes of key that a name without a class selects.
    implied: &'static [&'static str],
    /// Whether the command may delete or rename the key, which removes it from the candidates.
    removes_key: bool,
}

const fn keeping(lines: &'static str, implied: &'static [&'static str]) -> Use {
    Use { lines, implied, removes_key: false }
}

const KEY_MGMT_UTIL: &[Use] = &[
    keeping("sign -f message -k KEY -m 17 -out signature", &["private"]),
    keeping("wrapKey -k KEY -w 4 -m 4 -out wrapped", &["private", "secret"]),
    keeping("exportPubKey -k KEY -out public.pem", &["public"]),
    keeping("getKeyInfo -k KEY", &["secret"]),
    keeping("findSingleKey -k KEY", &["secret"]),
    Use { lines: "deleteKey -k KEY", implied: &["secret"], removes_key: true },
];

/// `I` ignores a failure. If there is none, it is an unknown command.
const MGMT_UTIL: &[Use] = &[
    keeping("getKeyInfo KEY\nI\nI\nI", &["secret"]),
    keeping("getAttribute KEY 3\nI\nI\nI", &["secret"]),
    keeping("shareKey KEY 6 1\ny\nI\nI\nI", &["private", "secret"]),
    keeping("server 1\nsyncKey KEY 2\nexit", &["secret"]),
    Use {
        lines: "setAttribute KEY 3 renamed\ny\nI\nI\nI",
        implied: &["secret"],
        removes_key: true,
    },
];

/// Each tool's prompt, and output that only a successful command with a `KEY` prints in that tool.
const SUCCESSES: [(&str, &[&str]); 2] = [
    ("Command:", &["Cfm3Sign returned: 0x00", "Key Wrapped", "public key is written"]),
    ("aws-cloudhsm>", &["OBJ_ATTR_LABEL", "shareKey success", "setAttribute success"]),
];

const FAULTS: [&str; 5] = [
    "node 1 read_only",
    "any: code 0xbb times 2",
    "any: code 0xbc node 1 times 3",
    "any: session lost",
    "any: stop after times 2",
];

/// Lets the login and a few commands through before a fault fires.
const LEAD_IN: &str = "any: pass times 5";

struct Key {
    handle: usize,
    owner: &'static str,
    class: &'static str,
    label: String,
}

/// A session's options, and its script with names and with handles.
struct Session {
    options: Vec<&'static str>,
    named: String,
    numbered: String,
}

#[test]
fn name_and_handle_are_interchangeable() {
    let mut all_output = String::new();
    for seed in 0..repetitions(FAULTS.len() as u64) {
        let mut rng = Rng::new(seed);
        let (setup, mut keys) = setup();
        let fault = FAULTS[seed as usize % FAULTS.len()];

        let mut sessions = Vec::new();
        for tool in ["key_mgmt_util", "cloudhsm_mgmt_util"] {
            for user in [*rng.pick(&CRYPTO_USERS), *rng.pick(&["admin", "bob"])] {
                sessions.push(session(tool, user, fault, &mut keys, &mut rng));
            }
        }

        let named = observe(&setup, &sessions, |session| &session.named);
        let numbered = observe(&setup, &sessions, |session| &session.numbered);
        for (one, other) in named.iter().zip(&numbered) {
            assert_eq!(one, other, "seed {seed}");
        }
        assert_eq!(named.len(), numbered.len(), "seed {seed}");
        all_output += &named.concat();
    }

    for (prompt, successes) in SUCCESSES {
        let replies = all_output.split(prompt);
        let count = replies.filter(|reply| successes.iter().any(|it| reply.contains(it))).count();
        assert!(count > 0, "no command with a name succeeded at {prompt}");
    }
    for expected in ["0xa8", "Owned by user", "shareKey success", "0xbb", "Key Handle : 1"] {
        assert!(all_output.contains(expected), "{expected}");
    }
}

/// Returns a script that generates every user's keys, and those keys.
fn setup() -> (String, Vec<Key>) {
    let (mut script, mut keys) = (String::new(), Vec::new());
    for owner in CRYPTO_USERS {
        script += &format!("loginHSM -u CU -s {owner} -p example_pwd\n");
        for (label, command, classes) in KEYS {
            let label = label.replace("USER", owner);
            script += &format!("{command} -l {label}\n");
            for class in classes {
                keys.push(Key { handle: 6 + keys.len(), owner, class, label: label.clone() });
            }
        }
        script += "logoutHSM\n";
    }
    (script, keys)
}

/// Generates a session of `user`. Keys that it may delete or rename are removed from `keys`.
fn session(
    tool: &'static str,
    user: &str,
    fault: &'static str,
    keys: &mut Vec<Key>,
    rng: &mut Rng,
) -> Session {
    let (kind, password) =
        if user == "admin" { ("CO", "admin_pwd") } else { ("CU", "example_pwd") };
    let (login, uses) = match tool {
        "key_mgmt_util" => (format!("loginHSM -u {kind} -s {user} -p {password}\n"), KEY_MGMT_UTIL),
        _ => (format!("loginHSM {kind} {user} {password}\nI\nI\nI\n"), MGMT_UTIL),
    };

    let (mut named, mut numbered) = (login.clone(), login);
    let mut has_removed_key = false;
    for _ in 0..10 {
        let Use { lines, implied, removes_key } = *rng.pick(uses);
        // Leave enough keys for the later sessions.
        if removes_key && has_removed_key {
            continue;
        }

        let index = rng.below(keys.len() as u64) as usize;
        named += &(lines.replace("KEY", &name(&keys[index], user, implied, rng)) + "\n");
        numbered += &(lines.replace("KEY", &keys[index].handle.to_string()) + "\n");
        if removes_key {
            keys.remove(index);
            has_removed_key = true;
        }
    }

    let options = vec!["--seed", "1", "--fault", LEAD_IN, "--fault", fault, tool];
    Session { options, named, numbered }
}

/// Picks one of the ways in which `user` can name `key`.
fn name(key: &Key, user: &str, implied: &[&str], rng: &mut Rng) -> String {
    let Key { owner, class, label, .. } = key;
    let class = if implied.contains(class) && rng.one_in(2) { "" } else { class };
    if *owner == user && rng.one_in(2) {
        return format!("{class}@{label}");
    }
    let owner = if rng.one_in(2) { owner.to_uppercase() } else { owner.to_string() };
    format!("{owner}/{class}@{label}")
}

/// Runs the sessions on a new cluster. Returns their output and files, the keys and the audit log.
fn observe(setup: &str, sessions: &[Session], script: fn(&Session) -> &String) -> Vec<String> {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    scratch.write("cluster.toml", "audit_log = true\n");
    let run = |arguments: &[&str], input: &str| {
        scratch.run(&[&["--cluster", "cluster.toml"], arguments].concat(), input).succeeded()
    };
    run(&["--seed", "2", "--strict"], setup);

    let mut observed = Vec::new();
    for session in sessions {
        observed.push(run(&session.options, script(session)));
        for file in ["signature", "wrapped", "public.pem"] {
            observed.push(format!("{:?}", std::fs::read(scratch.path(file)).ok()));
        }
    }
    observed.push(run(&["cluster", "keys"], ""));

    for event in run(&["cluster", "log"], "").split("\n\n") {
        // The session handle is random even with a seed.
        let mut lines: Vec<_> = event.lines().collect();
        lines.retain(|line| !line.starts_with("Session Handle"));
        // After a lost session, a name isn't looked up, so the log can't show its handle.
        if event.contains("No user is logged in") {
            lines.retain(|line| !line.contains("Key Handle"));
        }
        observed.push(lines.join("\n"));
    }
    observed
}
