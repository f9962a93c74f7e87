//! Tests for quorum authentication of crypto officers, including that one officer can't bypass it.

use crate::support::repl::{Repl, code};
use crate::support::{Scratch, keys};

const STATE: [&str; 2] = ["--state", "s"];

/// Each officer's name, and the name of their key in tests/support/keys.
const OFFICERS: [(&str, &str); 3] = [("admin", "rsa"), ("alice", "alice"), ("bob", "bob")];

/// The error for a change that lacks enough approvals.
const NOT_APPROVED: &str = "failed: RET_MXN_AUTH_FAILED\n";

/// A test cluster with three officers who have registered quorum keys, and a session in which
/// `admin` is logged in.
struct Quorum {
    scratch: Scratch,
    admin: Repl,
}

impl Quorum {
    fn new() -> Self {
        let scratch = Scratch::new();
        let mut admin = Repl::officer(&scratch, &STATE);
        for (name, _) in &OFFICERS[1..] {
            // The default cluster already has a crypto user called `name`. Delete that user so that
            // the new officer can have the name.
            admin.send(&format!("deleteUser CU {name}"));
            admin.send(&format!("createUser CO {name} officer_pwd\ny"));
        }
        let mut quorum = Self { scratch, admin };
        for (name, key) in OFFICERS {
            let register = quorum.register(name, key);
            quorum.change(&register);
        }
        quorum
    }

    /// Returns a `registerQuorumPubKey` command that registers the test key `key` for the officer
    /// `name`. Also writes the files that the command reads.
    fn register(&self, name: &str, key: &str) -> String {
        self.scratch.write("token", name);
        self.scratch.write("token.sig", keys::sign(key, name.as_bytes()));
        self.scratch.write("key.pub", keys::file(&format!("{key}.pub")));
        format!("registerQuorumPubKey CO {name} token token.sig key.pub")
    }

    /// Sends `line`, confirms it, and checks that it succeeds on the last server.
    fn change(&mut self, line: &str) {
        let reply = self.admin.send(&format!("{line}\ny"));
        assert!(reply.contains("success on server 2"), "{line}: {reply}");
    }

    /// Sends and confirms `line`, answers the error prompt with `A` (abort), and checks that the
    /// command failed on server 0.
    fn fail(&mut self, line: &str) -> String {
        let reply = self.admin.send(&format!("{line}\ny\nA"));
        assert!(reply.contains("failed on server 0"), "{line}: {reply}");
        reply
    }

    /// Runs `lines` in server mode on server `number`, then returns to global mode.
    fn on_server(&mut self, number: u8, lines: &str) -> String {
        self.admin.send(&format!("server {number}\n{lines}\nexit"))
    }

    /// Gets a token for `service` and has `officers` approve it.
    fn approve(&mut self, service: u8, officers: &[(&str, &str)]) {
        self.admin.send(&format!("getToken {service} admin admin.token"));
        self.sign("admin.token", officers);
        let reply = self.admin.send("approveToken approval.txt");
        assert!(reply.contains("approveToken success on server 2"), "{reply}");
    }

    /// Signs the token in `file` as each of `officers`. Lists the signatures in `approval.txt`, the
    /// file to pass to `approveToken`.
    fn sign(&self, file: &str, officers: &[(&str, &str)]) {
        let token = std::fs::read(self.scratch.path(file)).unwrap();
        let count = officers.len();
        let mut template = format!(
            "Multi Token File Path = {file};\nToken File Path = ;\nNumber of Approvals = {count};\n"
        );
        for (name, key) in officers {
            self.scratch.write(&format!("{name}.sig"), keys::sign(key, &token));
            template += &format!(
                "Approver Type = 2;\nApprover Name = {name};\nApproval File = {name}.sig;\n"
            );
        }
        self.scratch.write("approval.txt", template);
    }
}

#[test]
fn quorum_size_cannot_exceed_the_number_of_officers() {
    let mut quorum = Quorum::new();
    assert!(quorum.fail("setMValue 3 4").contains("M value is more than the number of officers"));
    quorum.change("setMValue 3 3");
    assert!(quorum.admin.send("getMValue 3").contains("service 3[USER_MGMT] on server 0 : [3]\n"));
    quorum.approve(3, &OFFICERS);
    // Deleting an officer would leave too few to reach the quorum.
    assert!(quorum.admin.send("deleteUser CO bob\nA").contains("number of officers"));
}

#[test]
fn replacing_the_quorum_key_of_another_officer_needs_approval() {
    let mut quorum = Quorum::new();
    let bobs_key_for_alice = quorum.register("alice", "bob");
    quorum.fail(&bobs_key_for_alice);
    quorum.change("setMValue 3 2");
    let new_key = quorum.register("alice", "trent");
    assert!(quorum.fail(&new_key).contains(NOT_APPROVED));
    quorum.approve(3, &OFFICERS[..2]);
    quorum.change(&new_key);
    // `admin`, who is logged in, needs no approval to replace their own quorum public key.
    let own = quorum.register("admin", "alice");
    quorum.change(&own);
    let errors = quorum.admin.finish();
    assert!(errors.contains("bob has registered this key: each user needs another"), "{errors}");
}

#[test]
fn approved_token_is_single_use() {
    let mut quorum = Quorum::new();
    quorum.change("setMValue 3 2");
    assert!(quorum.fail("createUser CU carol carol_pwd").contains(NOT_APPROVED));
    quorum.approve(3, &OFFICERS[..2]);
    assert!(quorum.admin.send("listTokens").contains("approvals : 2\nApprover-0: admin\n"));
    quorum.change("createUser CU carol carol_pwd");
    assert!(quorum.admin.send("listTokens").contains("Num of tokens = 0\n"));

    quorum.approve(3, &OFFICERS[..2]);
    let created = quorum.on_server(0, "createUser CU dave dave_pwd1\ny");
    assert!(created.contains("createUser success\n"), "{created}");
    for line in ["createUser CU eve eve_pwd1\ny", "deleteUser CU carol"] {
        let refused = quorum.on_server(1, line);
        assert!(refused.contains(NOT_APPROVED), "{line}: {refused}");
    }
    let refused = quorum.on_server(0, "syncUser 10 1");
    assert!(refused.contains(NOT_APPROVED), "{refused}");
    quorum.approve(3, &OFFICERS[..2]);
    let copied = quorum.on_server(0, "syncUser 10 1");
    assert!(copied.contains("syncUser success\n"), "{copied}");
}

#[test]
fn one_signature_cannot_approve_two_tokens() {
    let mut quorum = Quorum::new();
    quorum.change("setMValue 3 2");
    quorum.change("setMValue 4 2");
    quorum.admin.send("getToken 3 admin users.token");
    quorum.admin.send("getToken 4 admin quorum.token");
    let tokens = ["users.token", "quorum.token"]
        .map(|file| std::fs::read(quorum.scratch.path(file)).unwrap())
        .concat();
    quorum.scratch.write("both.token", tokens);
    quorum.sign("both.token", &OFFICERS[..2]);
    let refused = quorum.admin.send("approveToken approval.txt\nA");
    assert!(refused.contains("This is not a token"), "{refused}");
}

#[test]
fn lowering_the_quorum_size_needs_approval_from_the_current_quorum() {
    let mut quorum = Quorum::new();
    quorum.change("setMValue 3 3");
    assert!(quorum.fail("setMValue 3 2").contains(NOT_APPROVED));
    quorum.approve(3, &OFFICERS[..2]);
    assert!(quorum.fail("setMValue 3 2").contains(NOT_APPROVED));
    quorum.sign("admin.token", &OFFICERS[2..]);
    quorum.admin.send("approveToken approval.txt");
    quorum.change("setMValue 3 2");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn no_token_is_created_if_its_file_cannot_be_written() {
    let mut quorum = Quorum::new();
    quorum.change("setMValue 3 2");
    for file in ["no/such/directory", "/dev/full"] {
        let refused = quorum.admin.send(&format!("getToken 3 admin {file}"));
        assert!(refused.contains("can't be written"), "{refused}");
        assert!(quorum.admin.send("listTokens").contains("Num of tokens = 0\n"));
    }
}

#[test]
fn user_needed_for_a_key_quorum_cannot_be_deleted_or_lose_access_to_the_key() {
    let scratch = Scratch::new();
    let mut owner = Repl::logged_in(&scratch, &STATE, "example_user");
    assert_eq!(code(&owner.send("genSymKey -t 31 -s 32 -l guarded -u 4,5 -m_value 2")), 0);
    let mut officer = Repl::officer(&scratch, &STATE);
    assert!(officer.send("deleteUser CU alice").contains("success on server 2"));
    let refused = officer.send("deleteUser CU bob\nA");
    assert!(refused.contains("M value is more than the number of users"), "{refused}");
    // Log in as the key's owner, and check that unsharing the key with bob (user 5) also fails. Now
    // that alice is deleted, it would leave too few users for the quorum of two.
    officer.send("logoutHSM");
    officer.send("loginHSM CU example_user example_pwd");
    let refused = officer.send("shareKey 6 5 0\ny\nA");
    assert!(refused.contains("shareKey failed"), "{refused}");
    assert!(officer.finish().contains("key 6 needs 2 approvals"));
}
