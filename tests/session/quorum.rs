//! Quorum tokens for key use, with valid and invalid approvals.

use crate::support::repl::Repl;
use crate::support::{LOGIN, Scratch, keys, user_entry};

/// Returns a two-node cluster file in which every user except carol has a quorum public key. Keys
/// take 601 seconds to reach node 1, so a test can wait for that to expire a ten-minute token.
fn cluster_file() -> String {
    let nodes = "[[node]]\nid = 0\n[[node]]\nid = 1\nsynchronization_delay = 601000\n";
    let key = |name| format!("quorum_public_key = '{name}.pem'\n");
    let users = ["example_user", "alice", "bob", "carol", "trent"].map(|name| match name {
        "carol" => user_entry(name, "CU"),
        _ => user_entry(name, "CU") + &key(name),
    });
    [nodes, &users.concat(), &user_entry("officer", "CO"), &key("alice")].concat()
}

const QUORUM_NOT_MET: &str = ": 0xb9 : HSM Error";

/// Each approver's name, and the name of their key in tests/support/keys.
const KEYS: [(&str, &str); 4] =
    [("example_user", "rsa"), ("alice", "alice"), ("bob", "bob"), ("trent", "trent")];

struct Quorum {
    scratch: Scratch,
}

impl Quorum {
    fn new() -> Self {
        let scratch = Scratch::new();
        for (user, key) in KEYS {
            scratch.write(&format!("{user}.pem"), keys::file(&format!("{key}.pub")));
        }
        scratch.write("cluster.toml", cluster_file());
        scratch.write("message", "to be signed");
        Self { scratch }
    }

    /// Starts a new process, logged in as `user`.
    fn session(&self, user: &str) -> Repl {
        let arguments = ["--cluster", "cluster.toml", "--clock", "virtual"];
        Repl::logged_in(&self.scratch, &arguments, user)
    }

    /// Logs in as `example_user` and generates a key pair (handles 6 and 7) that needs `m_value`
    /// approvals. The private key is shared with alice, bob and carol.
    fn with_key(&self, m_value: u8) -> Repl {
        let mut session = self.session("example_user");
        let output =
            session.send(&format!("genECCKeyPair -i 2 -l guarded -u 2,3,4 -m_value {m_value}"));
        assert!(output.contains("private key handle: 7"), "{output}");
        session
    }

    /// Signs `file` as `user`, and returns the name of the signature file.
    fn sign(&self, user: &str, file: &str) -> String {
        let (_, key) = KEYS.iter().find(|(name, _)| *name == user).unwrap();
        let message = std::fs::read(self.scratch.path(file)).unwrap();
        let signature = format!("{user}.{file}.sig");
        self.scratch.write(&signature, keys::sign(key, &message));
        signature
    }

    /// Signs a token file as each of `users`, writes the approval template, and returns the
    /// `approveToken` command.
    fn approval(&self, file: &str, users: &[&str]) -> String {
        let approvals: Vec<_> = users.iter().map(|user| (*user, self.sign(user, file))).collect();
        self.template(file, &approvals)
    }

    fn template(&self, file: &str, approvals: &[(&str, String)]) -> String {
        let mut text = format!(
            "Token File Path = ;\nMulti Token File Path = {file};\nNumber of Approvals = {};\n",
            approvals.len()
        );
        for (user, signature) in approvals {
            text += &format!(
                "Approver Type = 1;\nApprover Name = {user};\nApproval File = {signature};\n"
            );
        }
        self.scratch.write("template", text);
        String::from("approveToken -af template")
    }
}

const SIGN: &str = "sign -f message -k 7 -m 17 -out signature";

fn get_token(key: u64, service: u8, file: &str) -> String {
    format!("getToken -n {service} -k {key} -u example_user -f {file}")
}

fn succeeded(output: &str) -> bool {
    output.contains(": 0x00 : HSM Return: SUCCESS")
}

#[test]
fn approved_token_lets_a_key_sign_only_once() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));
    let output = session.send(&get_token(7, 5, "token"));
    assert!(output.contains("Cfm3GetToken returned: 0x00 : HSM Return: SUCCESS\n\n        Token "));
    assert!(output.contains("        Service         : 5 - USE_KEY\n"), "{output}");
    assert!(output.contains("        Approvals       : 0 of 2\n"), "{output}");
    assert_eq!(std::fs::read(quorum.scratch.path("token")).unwrap().len(), 96);
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));

    // The user who requested the token can give one of the two approvals.
    let output = session.send(&quorum.approval("token", &["example_user"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0x00"), "{output}");
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));
    assert!(session.send("listTokens").contains("Approvals       : 1 of 2\n"));

    assert!(succeeded(&session.send(&quorum.approval("token", &["alice"]))));
    assert!(session.send("listTokens").contains("Approvals       : 2 of 2\n"));
    let output = session.send(SIGN);
    assert!(output.contains("Cfm3Sign returned: 0x00"), "{output}");
    let check = session.send("verify -f message -s signature -k 6 -m 17");
    assert!(check.contains("Cfm3Verify returned: 0x00"), "{check}");

    assert!(session.send(SIGN).contains(QUORUM_NOT_MET), "the token is used up");
    assert!(session.send("listTokens").contains("no tokens found\n"));
    let output = session.send(&quorum.approval("token", &["bob"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xc2"), "{output}");
}

#[test]
fn approvals_accumulate_across_processes() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(3);
    assert!(succeeded(&session.send(&get_token(7, 5, "token"))));
    assert!(succeeded(&session.send(&quorum.approval("token", &["alice"]))));
    let mut bob = quorum.session("bob");
    let listed = bob.send("listTokens");
    assert!(listed.contains("Requested by    : 1 example_user\n"), "{listed}");
    assert!(listed.contains("Approvals       : 1 of 3\n"), "{listed}");
    assert!(succeeded(&bob.send(&quorum.approval("token", &["bob"]))));
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET), "two are not three");
    assert!(succeeded(&bob.send(&quorum.approval("token", &["example_user"]))));
    assert!(bob.send(SIGN).contains(QUORUM_NOT_MET), "the token is another user's");
    assert!(succeeded(&session.send(SIGN)));
}

#[test]
fn user_can_request_and_use_a_quorum_token_for_a_shared_key() {
    let quorum = Quorum::new();
    quorum.with_key(2).finish();
    let mut alice = quorum.session("alice");
    assert!(succeeded(&alice.send("getToken -n 5 -k 7 -u alice -f token")));
    assert!(succeeded(&alice.send(&quorum.approval("token", &["bob", "example_user"]))));
    assert!(succeeded(&alice.send(SIGN)));
}

#[test]
fn invalid_approvals_are_rejected_and_not_counted() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "token"))));
    let cases: [(&[(&str, &str)], &str); 8] = [
        // trent's signature is valid, but he has no access to the key. The command fails whether he
        // approves alone or together with alice.
        (&[("trent", "trent")], "0xc6"),
        (&[("alice", "alice"), ("trent", "trent")], "0xc6"),
        // A signature is submitted under another user's name.
        (&[("alice", "bob")], "0x1b"),
        (&[("alice", "alice"), ("bob", "alice")], "0x1b"),
        // The same user approves twice.
        (&[("alice", "alice"), ("alice", "alice")], "0xc4"),
        (&[("nobody", "alice")], "0x9d"),
        (&[("carol", "alice")], "0xc5"),
        (&[], "0x33"),
    ];
    for (approvals, code) in cases {
        let approvals: Vec<_> =
            approvals.iter().map(|(name, signer)| (*name, quorum.sign(signer, "token"))).collect();
        let output = session.send(&quorum.template("token", &approvals));
        assert!(output.contains(&format!("Cfm3ApproveToken returned: {code}")), "{output}");
        assert!(session.send("listTokens").contains("Approvals       : 0 of 2\n"), "{code}");
    }
    // alice signs the file `message` instead of the token, so her signature doesn't verify.
    let wrong = quorum.sign("alice", "message");
    let output = session.send(&quorum.template("token", &[("alice", wrong)]));
    assert!(output.contains("Cfm3ApproveToken returned: 0x1b"), "{output}");
    // An approval submitted in an officer's name is rejected, although the approval file has a
    // syntax for it (`Approver Type: 2`).
    let signature = quorum.sign("alice", "token");
    quorum.scratch.write(
        "template",
        format!(
            "Token File Path: token\nMulti Token File Path: token\nNumber of Approvals: 1\n\
             Approver Type: 2\nApprover Name: officer\nApproval File: {signature}\n"
        ),
    );
    let output = session.send("approveToken -af template");
    assert!(output.contains("Cfm3ApproveToken returned: 0xdb"), "{output}");
    // alice's first approval succeeds, but repeating it in a second command must fail.
    assert!(succeeded(&session.send(&quorum.approval("token", &["alice"]))));
    let output = session.send(&quorum.approval("token", &["alice"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xc4"), "{output}");
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));
    // A user who can't see the key can't submit approvals for it.
    let output = quorum.session("trent").send(&quorum.approval("token", &["bob"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xa8"), "{output}");
    assert!(quorum.session("trent").send("listTokens").contains("no tokens found\n"));
}

#[test]
fn tampered_token_is_rejected() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "token"))));
    let token = std::fs::read(quorum.scratch.path("token")).unwrap();
    for at in [0, 9, 20, 40, 95] {
        let mut changed = token.clone();
        changed[at] ^= 1;
        quorum.scratch.write("changed", changed);
        let output = session.send(&quorum.approval("changed", &["alice"]));
        assert!(output.contains("Cfm3ApproveToken returned: 0xc1"), "{output}");
    }
    for length in [0, 95] {
        quorum.scratch.write("changed", &token[..length]);
        let output = session.send(&quorum.approval("changed", &["alice"]));
        assert_eq!(output, format!("approveToken(): Invalid Token Size: {length}\n"));
    }
}

#[test]
fn token_expires_after_ten_minutes_and_can_be_replaced() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "token"))));
    assert!(succeeded(&session.send(&quorum.approval("token", &["alice", "bob"]))));
    let output = session.send(&format!("{} -F 4", get_token(7, 5, "again")));
    assert!(output.contains("Cfm3GetToken returned: 0xbb"), "there is one in use: {output}");
    // Waiting for the slow node advances the virtual clock by just over ten minutes.
    let waited = session.send("genECCKeyPair -i 2 -l slow -min_srv 2");
    assert!(waited.contains("Checking private key status (600 seconds)"), "{waited}");

    assert!(session.send(SIGN).contains("Cfm3Sign returned: 0xc3"), "it has timed out");
    assert!(session.send("listTokens").contains("Time left       : timed out\n"));
    let output = session.send(&quorum.approval("token", &["example_user"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xc3"), "{output}");
    let output = session.send(&get_token(7, 5, "again"));
    assert!(output.contains("Cfm3GetToken returned: 0xc3"), "{output}");
    assert!(!quorum.scratch.path("again").exists());
    assert!(succeeded(&session.send(&format!("{} -F 4", get_token(7, 5, "again")))));
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET), "its approvals went with it");
    assert!(succeeded(&session.send(&quorum.approval("again", &["alice", "bob"]))));
    assert!(succeeded(&session.send(SIGN)));
}

#[test]
fn approved_token_survives_logout_and_exit_but_cannot_be_used_by_another_user() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    let approved = |session: &mut Repl| {
        assert!(succeeded(&session.send(&get_token(7, 5, "token"))));
        assert!(succeeded(&session.send(&quorum.approval("token", &["alice", "bob"]))));
    };
    approved(&mut session);
    session.send("logoutHSM");
    assert!(succeeded(&session.send(LOGIN)));
    assert!(succeeded(&session.send(SIGN)));
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));

    approved(&mut session);
    session.finish();
    // Another user of the key needs a token of their own.
    assert!(quorum.session("alice").send(SIGN).contains(QUORUM_NOT_MET));
    let mut session = quorum.session("example_user");
    assert!(succeeded(&session.send(SIGN)));

    approved(&mut session);
    session.kill();
    let mut session = quorum.session("example_user");
    assert!(succeeded(&session.send(SIGN)));
    assert!(session.send("listTokens").contains("no tokens found\n"));
}

#[test]
fn deleting_a_session_key_also_deletes_its_quorum_token() {
    let quorum = Quorum::new();
    let mut session = quorum.session("example_user");
    quorum.scratch.write("secret", [7; 16]);
    // `imSymKey` is the only command that accepts `-sess` together with `-u` for a new key.
    let made = session.send("imSymKey -f secret -l x -t 31 -w 4 -sess -u 2,3 -m_value 2");
    assert!(made.contains("Key Handle: 6"), "{made}");
    assert!(succeeded(&session.send(&get_token(6, 5, "token"))));
    assert!(!session.send("listTokens").contains("no tokens found\n"));
    assert!(session.send("deleteKey -k 6").contains("Cfm3DeleteKey returned: 0x00"));
    assert!(session.send("listTokens").contains("no tokens found\n"));
    let database = quorum.scratch.path(".local/share/kmu/cluster.sqlite");
    let left: u32 = rusqlite::Connection::open(database)
        .unwrap()
        .query_row("SELECT count(*) FROM tokens", [], |row| row.get(0))
        .unwrap();
    assert_eq!(left, 0);
}

#[test]
fn token_for_managing_a_key_does_not_allow_signing_with_it() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    let masked = "extractMaskedObject -o 7 -out masked";
    assert!(session.send(masked).contains(QUORUM_NOT_MET));
    assert!(succeeded(&session.send(&get_token(7, 6, "manage"))));
    assert!(succeeded(&session.send(&quorum.approval("manage", &["alice", "bob"]))));
    assert!(session.send(SIGN).contains(QUORUM_NOT_MET));
    assert!(succeeded(&session.send(masked)));
    assert!(session.send(masked).contains(QUORUM_NOT_MET));
    // The key restored from the masked object has the same quorum requirement as the original.
    let output = session.send("insertMaskedObject -f masked");
    assert!(output.contains("New Key Handle: 8"), "{output}");
    assert!(session.send("getKeyInfo -k 8").contains("2 Users need to approve"));
    assert!(session.send("sign -f message -k 8 -m 17 -out s").contains(QUORUM_NOT_MET));
}

#[test]
fn key_protected_by_a_quorum_needs_a_new_token_for_every_use() {
    let quorum = Quorum::new();
    let mut session = quorum.session("example_user");
    let output = session.send("genSymKey -t 31 -s 32 -l guarded -u 2 -m_value 2");
    assert!(output.contains("Key Handle: 6"), "{output}");
    assert!(session.send("genSymKey -t 31 -s 32 -l free").contains("Key Handle: 7"));
    quorum.scratch.write("plain", [7; 16]);
    for command in [
        "wrapKey -k 7 -w 6 -m 4 -out wrapped",
        "unWrapKey -f wrapped -w 6 -l back",
        "wrapKey -k 7 -w 6 -m 5 -noheader -out bare",
        "unWrapKeyWithSize -f bare -w 6 -t 31 -s 32 -l sized -mech 5 -i A6A6A6A6A6A6A6A6",
        "wrapKey -k 6 -w 7 -m 4 -out wrapped6",
        "wrapKey -k 6 -w 6 -m 4 -out wrapped66",
        "exSymKey -k 6 -w 4 -out exported",
        "exSymKey -k 7 -w 6 -out exported7",
        "imSymKey -f plain -w 6 -t 31 -l in",
        "aesWrapUnwrap -f plain -w 6 -m 1 -i 0102030405060708 -out out",
    ] {
        let output = session.send(command);
        assert!(output.contains(QUORUM_NOT_MET), "{command}: {output}");
        assert!(!output.contains("Key Handle:"), "{command}: {output}");
        assert!(succeeded(&session.send(&get_token(6, 5, "token"))), "{command}");
        assert!(succeeded(&session.send(&quorum.approval("token", &["example_user", "alice"]))));
        let output = session.send(command);
        assert!(succeeded(&output) && !output.contains("0xb9"), "{command}: {output}");
        assert!(session.send("listTokens").contains("no tokens found\n"), "{command}");
    }
    assert!(succeeded(&session.send("deleteKey -k 6")), "its owner deletes it without approvals");
}

#[test]
fn command_using_two_quorum_keys_consumes_both_tokens_or_neither() {
    let quorum = Quorum::new();
    let mut session = quorum.session("example_user");
    session.send("genSymKey -t 31 -s 32 -l one -u 2 -m_value 2");
    session.send("genSymKey -t 31 -s 32 -l two -u 2 -m_value 2");
    let wrap = "wrapKey -k 6 -w 7 -m 4 -out wrapped";
    assert!(succeeded(&session.send(&get_token(6, 5, "one"))));
    assert!(succeeded(&session.send(&quorum.approval("one", &["example_user", "alice"]))));
    assert!(session.send(wrap).contains(QUORUM_NOT_MET));
    assert!(session.send("listTokens").contains("Approvals       : 2 of 2\n"), "it is still there");
    assert!(succeeded(&session.send(&get_token(7, 5, "two"))));
    assert!(succeeded(&session.send(&quorum.approval("two", &["example_user", "alice"]))));
    assert!(succeeded(&session.send(wrap)));
    assert!(session.send("listTokens").contains("no tokens found\n"));
}

#[test]
fn several_tokens_are_approved_with_one_signature() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "use"))));
    assert!(succeeded(&session.send(&get_token(7, 6, "manage"))));
    let read = |name| std::fs::read(quorum.scratch.path(name)).unwrap();
    quorum.scratch.write("both", [read("use"), read("manage")].concat());
    assert!(succeeded(&session.send(&quorum.approval("both", &["alice", "bob"]))));
    assert_eq!(session.send("listTokens").matches("Approvals       : 2 of 2\n").count(), 2);
    assert!(succeeded(&session.send(SIGN)));
    let output = session.send(&quorum.approval("both", &["example_user"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xc2"), "one is used up: {output}");
    assert!(session.send("listTokens").contains("Approvals       : 2 of 2\n"), "all or nothing");
    // Listing a token twice counts as a duplicate approval by the same user.
    quorum.scratch.write("twice", [read("manage"), read("manage")].concat());
    let output = session.send(&quorum.approval("twice", &["example_user"]));
    assert!(output.contains("Cfm3ApproveToken returned: 0xc4"), "{output}");
    assert!(session.send("listTokens").contains("Approvals       : 2 of 2\n"), "all or nothing");
}

#[test]
fn only_the_requester_can_delete_a_token() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "use"))));
    assert!(succeeded(&session.send(&get_token(7, 6, "manage"))));
    let mut alice = quorum.session("alice");
    assert!(alice.send("delToken -tf use").contains("Cfm3DeleteToken returned: 0xc6"));
    assert!(succeeded(&alice.send("delToken -f 4")), "she has none");
    assert_eq!(session.send("listTokens").matches("Service").count(), 2);
    assert!(succeeded(&session.send("delToken -tf use")));
    assert!(session.send("delToken -tf use").contains("Cfm3DeleteToken returned: 0xc2"));
    assert_eq!(session.send("listTokens").matches("Service").count(), 1);
    assert!(succeeded(&session.send(&get_token(7, 5, "use"))));
    assert!(succeeded(&session.send("delToken -f 4")));
    assert!(session.send("listTokens").contains("no tokens found\n"));
}

#[test]
fn tampered_database_rows_are_detected() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    assert!(succeeded(&session.send(&get_token(7, 5, "one"))));
    assert!(succeeded(&session.send(&quorum.approval("one", &["alice", "bob"]))));
    assert!(succeeded(&session.send(&get_token(7, 6, "two"))));
    let database = quorum.scratch.path(".local/share/kmu/cluster.sqlite");
    let database = rusqlite::Connection::open(database).unwrap();
    database.execute_batch("CREATE TABLE saved AS SELECT * FROM tokens").unwrap();
    for change in [
        // Overwrite a token's `approvals` or `record` column with copied or forged data.
        "UPDATE tokens SET approvals = (SELECT approvals FROM tokens WHERE id = 1) WHERE id = 2",
        "UPDATE tokens SET record = (SELECT record FROM tokens WHERE id = 1) WHERE id = 2",
        "UPDATE tokens SET record = zeroblob(96) WHERE id = 2",
        "UPDATE tokens SET approvals = x'00020003' WHERE id = 2",
    ] {
        database.execute_batch(change).unwrap();
        let output = session.send("extractMaskedObject -o 7 -out masked");
        assert!(output.contains("returned: 0xbd"), "{change}: {output}");
        assert!(session.send("listTokens").contains("returned: 0xbd"), "{change}");
        let restore = "DELETE FROM tokens; INSERT INTO tokens SELECT * FROM saved";
        database.execute_batch(restore).unwrap();
    }
    // Replace a user's public key with another user's, and then with garbage.
    for change in [
        "UPDATE users SET quorum_key = (SELECT quorum_key FROM users WHERE id = 3) WHERE id = 1",
        "UPDATE users SET quorum_key = x'00' WHERE id = 1",
    ] {
        database.execute_batch(change).unwrap();
        let output = session.send(&quorum.approval("two", &["example_user"]));
        assert!(output.contains("returned: 0xbd"), "{change}: {output}");
    }
    database.execute_batch("UPDATE tokens SET record = zeroblob(96) WHERE id = 2").unwrap();
    assert!(succeeded(&session.send("delToken -f 4")), "what is damaged can be deleted");
    assert!(session.send("listTokens").contains("no tokens found\n"));
}

#[test]
fn file_that_lists_the_approvals_may_be_indented() {
    let quorum = Quorum::new();
    let mut session = quorum.with_key(2);
    session.send(&get_token(7, 5, "token"));
    let approve = quorum.approval("token", &["alice", "bob"]);
    let template = quorum.scratch.read("template");
    quorum.scratch.write("template", format!("  {}", template.replace('\n', "\n\t ")));
    assert!(succeeded(&session.send(&approve)) && succeeded(&session.send(SIGN)));
}
