//! Checks the `cloudhsm-cli` table in tests/trust/access.md by running each command as each user.

use super::mutual_tls::certificate;
use super::{ADMIN, ALICE, Cluster, OWNER, User};
use crate::support::keys;

const COLUMNS: [(&str, Option<User>); 5] = [
    ("owner", Some(OWNER)),
    ("sharer", Some(ALICE)),
    ("stranger", Some(("crypto-user", "bob:example_pwd"))),
    ("admin", Some(ADMIN)),
    ("nobody", None),
];

/// Splits a row of a Markdown table into its trimmed cells.
fn cells(row: &str) -> Vec<&str> {
    row.trim_matches('|').split('|').map(str::trim).collect()
}

#[test]
fn each_role_has_the_documented_permissions() {
    let cluster = Cluster::new();
    let share = "--share-crypto-users alice";
    let aes = "key generate-symmetric aes --key-length-bytes 32 --label";
    cluster.succeed(OWNER, &format!("{aes} SECRET {share}"));
    cluster.succeed(OWNER, &format!("{aes} WRAPPING --attributes wrap=true {share}"));
    cluster.succeed(
        OWNER,
        &format!(
            "key generate-asymmetric-pair ec --curve prime256v1 --public-label PUBLIC \
             --private-label PRIVATE --private-attributes sign=true --public-attributes \
             verify=true {share}"
        ),
    );
    let sign =
        "crypto sign ecdsa --key-filter attr.label=PRIVATE --hash-function sha256 --data AAAA";
    let signature = cluster.succeed(OWNER, sign).text_at("/data/signature");
    cluster.scratch.write("ca.crt", certificate("rsa", "rsa"));
    cluster.succeed(ADMIN, "cluster mtls register-trust-anchor --path ca.crt");
    cluster.scratch.write("new.crt", certificate("alice", "alice"));
    cluster.scratch.write("public.pem", keys::file("rsa.pub"));
    let kept = cluster.scratch.shell("cp -r .local/share/kmu kept");
    assert!(kept.status.success());

    let text = include_str!("../../trust/access.md");
    let is_heading = |line: &&str| cells(line)[1..] == COLUMNS.map(|column| column.0);
    let rows = text.lines().skip_while(|line| !is_heading(line)).skip(2);
    let rows: Vec<_> = rows.take_while(|line| line.starts_with('|')).map(cells).collect();
    assert!(rows.len() > 20);
    let mut differences = Vec::new();
    for row in rows {
        let line = row[0].trim_matches('`').replace("SIGNATURE", &signature);
        for ((name, user), expected) in COLUMNS.iter().zip(&row[1..]) {
            let fresh =
                cluster.scratch.shell("rm -r .local/share/kmu && cp -r kept .local/share/kmu");
            assert!(fresh.status.success());
            let finished = cluster.run(*user, &line);
            let found = if finished.status() == 0 { "yes" } else { "no" };
            if found != *expected {
                differences.push(format!("{line}, {name}: {found} {}", finished.stdout()));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
