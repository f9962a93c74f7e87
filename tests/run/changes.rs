//! Whatever a program changes for good appears under "Changes", and a sweep compares it.

use kmu_hsm::crypto::certificate::{Issuer, Statement, issue};
use kmu_hsm::crypto::pem;
use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, Scratch, keys};
use serde_json::{Value, json};

use crate::{command, kmu, pkcs11, scratch_with, write_script};

const FUNCTIONS: &str = r#"
user() { CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd cloudhsm-cli "$@"; }
admin() { CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:admin_pwd cloudhsm-cli "$@"; }
aes() { user key generate-symmetric aes --key-length-bytes 16 --label "$@"; }
anchor() { admin cluster mtls register-trust-anchor --path "$FILES/$1.crt"; }
no_anchor() { admin cluster mtls deregister-trust-anchor --certificate-reference 1; }
quorum() { admin quorum token-sign set-quorum-value --service "$1" --value 2; }
"#;

/// A scratch directory with the cluster `base`, which has one of each kind of object.
fn prepared() -> Scratch {
    let scratch = scratch_with("");
    for name in ["alice", "bob"] {
        let (subject, (private_key, public_key)) = (&format!("CN={name}"), &keys::der(name));
        let statement = Statement { subject, public_key, authority: Some(1) };
        let der = issue(&statement, &Issuer { name: subject, private_key }).unwrap();
        scratch.write(&format!("{name}.crt"), pem::write("CERTIFICATE", &der).unwrap());
        for file in ["pub", "pem"].map(|extension| format!("{name}.{extension}")) {
            scratch.write(&file, keys::file(&file));
        }
        scratch.write(&format!("{name}.sig"), keys::sign(name, b"token"));
    }
    scratch.write("token", "token");
    write(
        &scratch,
        r#"set -e; aes key; aes wrapper --attributes wrap=true unwrap=true; anchor alice
        p11 certificate site 1; p11 data note 1; p11 private secret 1
        admin user create --username second --role admin --password admin_pwd
        register() { printf '%s\n' "loginHSM CO $1 admin_pwd" \
            "registerQuorumPubKey CO $1 token $2.sig $2.pub" y quit | cloudhsm_mgmt_util --strict; }
        register admin alice; register second bob
        kmu cluster copy "$KMU_STATE" base"#,
    );
    let run = kmu(&scratch, &["run", "--", "./script"]);
    assert_eq!(run.status(), 0, "{}{}", run.stdout(), run.stderr());
    scratch
}

fn write(scratch: &Scratch, body: &str) {
    let (files, p11) = (scratch.path(""), pkcs11::function());
    write_script(scratch, &format!("FILES='{}'\n{p11}{FUNCTIONS}{body}", files.display()));
}

fn on_base(scratch: &Scratch, arguments: &[&str], body: &str) -> Finished {
    write(scratch, body);
    kmu(scratch, &[arguments, &["--from", "base", "--", "./script"]].concat())
}

/// The lines under "Changes".
fn changes(run: &Finished) -> Vec<String> {
    let report = run.stderr();
    let lines = report.split_once("\nChanges\n").unwrap().1.lines();
    lines.map_while(|line| line.strip_prefix("  ").map(str::to_owned)).collect()
}

#[test]
fn each_kind_of_change_is_listed() {
    let scratch = prepared();
    let enforce = "kmu install --root root; PATH=$PWD/root/opt/cloudhsm/bin:$PATH
        root/opt/cloudhsm/bin/configure-cli --client-cert-hsm-tls-file alice.crt --client-key-hsm-tls-file alice.pem
        admin cluster mtls set-enforcement --level cluster";
    for (body, expected) in [
        ("p11 list; p11 data brief 1; p11 destroy brief", "none"),
        (
            "p11 destroy site; p11 certificate site 2",
            "- certificate \"site\", ID 0xa1\n+ certificate \"site\", ID 0xa1",
        ),
        ("p11 edit note 2", "- data object \"note\"\n+ data object \"note\""),
        ("p11 destroy secret", "- data object \"secret\", private to example_user"),
        (
            "quorum cluster",
            "- quorum value 1 for the cluster service\n+ quorum value 2 for the cluster service",
        ),
        ("no_anchor; anchor bob", "- trust anchor 1\n+ trust anchor 1"),
        (
            "echo node 1 down > f; export KMU_FAULTS=f; anchor bob",
            "+ trust anchor 2, only on nodes 0 and 2",
        ),
        (enforce, "- mutual TLS enforcement (off)\n+ mutual TLS enforcement (on)"),
    ] {
        let run = on_base(&scratch, &["run"], body);
        assert_eq!(changes(&run).join("\n"), expected, "{}{}", run.stdout(), run.stderr());
    }
    let run =
        on_base(&scratch, &["run", "--output", "json"], "anchor bob; aes k --attributes id=0xb2");
    let report: Value = serde_json::from_str(&run.stderr()).unwrap();
    let anchor = json!({ "kind": "trust_anchor", "reference": 2, "only_on": null });
    assert_eq!(report["others"], json!({ "removed": [], "added": [anchor] }));
    assert_eq!(report["keys"]["added"][0]["id"], "0xb2");
}

#[test]
fn changes_are_noticed_in_a_cluster_that_kmu_cannot_unlock() {
    let scratch = prepared();
    let set = "user key set-attribute --filter attr.label=key --name encrypt --value true";
    for body in ["p11 list", "p11 edit secret 2", "quorum user", set] {
        write(&scratch, body);
        let mut run = command(&scratch, &["run", "--from", "base", "--", "./script"]);
        let run = Finished(run.env("KMU_USER", "nobody").output().unwrap());
        assert_eq!(changes(&run) == ["none"], body == "p11 list", "{}", run.stderr());
    }
}

#[test]
fn changes_are_empty_only_if_the_tools_list_the_same() {
    const LIST: &str = "list() { user key list --verbose && admin user list && p11 list &&
        admin quorum token-sign list-quorum-values && admin cluster mtls list-trust-anchors; }";
    let scratch = prepared();
    on_base(&scratch, &["run"], &format!("{LIST}; list > before")).succeeded();
    let mut random = Rng::from_environment("PROPTEST_RNG_SEED", 1);
    let mut has_changed = false;
    for _ in 0..repetitions(40) {
        let steps: Vec<_> = (0..=random.below(2)).map(|_| random_step(&mut random)).collect();
        let run =
            on_base(&scratch, &["run"], &format!("{LIST}; {}; list > after", steps.join("; ")));
        let is_same = scratch.read("before") == scratch.read("after");
        assert!(is_same || changes(&run) != ["none"], "{steps:?}");
        has_changed |= !is_same;
    }
    assert!(has_changed, "no command changed anything");
}

fn random_step(random: &mut Rng) -> String {
    let [label, other] = [(); 2].map(|()| *random.pick(&["key", "site", "note", "secret", "new"]));
    let actions = ["certificate", "data", "private", "destroy", "copy", "rename", "edit"];
    let attributes = ["id --value 0xfe", "encrypt --value true", "modifiable --value false"];
    let key = "--filter attr.label=key";
    match random.below(12) {
        0 => format!("user key delete {key}; aes key"),
        1 => format!("user key set-attribute {key} --name {}", random.pick(&attributes)),
        2 => format!(
            "user key {} {key} --username bob --role crypto-user",
            random.pick(&["share", "unshare"])
        ),
        3 => format!("quorum {}", random.pick(&["user", "quorum", "cluster"])),
        4 => format!("no_anchor; anchor {}", random.pick(&["alice", "bob", "missing"])),
        5 => format!(
            "admin user {} --role crypto-user --username {}",
            random.pick(&["delete", "create --password example_pwd"]),
            random.pick(&["bob", "carol"])
        ),
        6 => format!("p11 destroy site; p11 certificate site {other}"),
        _ => format!("p11 {} {label} {other}", random.pick(&actions)),
    }
}

#[test]
fn stop_after_makes_the_same_change_as_a_call_that_succeeds() {
    let scratch = prepared();
    for (target, body) in [
        ("C_DestroyObject", "p11 destroy key"),
        ("C_DestroyObject", "p11 destroy site"),
        ("C_CopyObject", "p11 copy key new"),
        ("C_CopyObject", "p11 copy note new"),
        ("C_SetAttributeValue", "p11 rename key new"),
        ("C_SetAttributeValue", "p11 rename site new"),
        ("C_CreateObject", "p11 certificate new 1"),
        ("C_UnwrapKey", "p11 unwrap wrapper key"),
        ("C_SetPIN", "p11 password"),
        ("key delete", "user key delete --filter attr.label=key"),
        ("set", "quorum user"),
        ("create", "anchor bob"),
    ] {
        let normal = on_base(&scratch, &["run"], body);
        assert_eq!(normal.status(), 0, "{body}: {}", normal.stdout());
        let stopped =
            on_base(&scratch, &["run", "--fault", &format!("{target}: stop after")], body);
        assert_ne!(stopped.status(), 0, "{body}");
        assert_eq!(changes(&stopped), changes(&normal), "{body}: {}", stopped.stderr());
    }
}

#[test]
fn sweep_compares_more_than_keys_and_users() {
    let scratch = prepared();
    for (body, flaw) in [
        ("quorum user", "missing: the quorum value 2 for the user service"),
        ("p11 certificate new $$", "missing: the certificate \"new\""),
        ("p11 edit note $$", "the data object \"note\" (value)"),
    ] {
        let sweep = on_base(&scratch, &["sweep"], &format!("{body}; exit 0"));
        assert!(sweep.status() == 1 && sweep.stdout().contains(flaw), "{}", sweep.stdout());
    }
    // The new value differs in each run.
    on_base(&scratch, &["sweep"], "p11 edit note $$").succeeded();
}

/// If this fails, add the new kind of data to `kmu_hsm::inventory`, or explain here why it stays out.
#[test]
fn every_table_and_record_is_accounted_for() {
    let compared =
        ["keys", "users", "certificates", "private objects of", "m values", "mutual TLS"];
    let containers = ["blobs", "settings"];
    let temporary = ["tokens", "audit_log"];
    let bookkeeping =
        ["handles", "key_groups", "m_values", "public key", "public keys copied", "users digest"];
    let configuration = ["hsm_type"];
    let known = [&compared[..], &containers, &temporary, &bookkeeping, &configuration].concat();

    let scratch = prepared();
    let body = "hsm genECCKeyPair -i 2 -l k; quorum user; kmu cluster copy \"$KMU_STATE\" full";
    on_base(&scratch, &["run"], body).succeeded();
    let database =
        rusqlite::Connection::open(&kmu_hsm::store::Store::files(&scratch.path("full"))[0])
            .unwrap();
    let query = "SELECT rtrim(name, ' 0123456789') FROM (SELECT name FROM sqlite_schema
        WHERE type = 'table' UNION SELECT name FROM blobs UNION SELECT name FROM settings)";
    let mut query = database.prepare(query).unwrap();
    let mut names: Vec<String> = query.query_map([], |row| row.get(0)).unwrap().flatten().collect();
    assert!(compared.iter().all(|it| names.iter().any(|name| name == it)), "{names:?}");
    names.retain(|name| !known.contains(&name.as_str()));
    assert!(names.is_empty(), "{names:?}");
}
