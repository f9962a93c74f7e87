//! Runs the examples on each page of the documentation, usually one test per page.

use crate::documents::{documents, read};
use crate::reader::Reader;

/// Declares tests that run the code blocks in Markdown files.
///
/// Each entry has the form `name: "a.md", "b.md" => "needs jq";`. An entry's files share one
/// simulated shell. The optional text after `=>` becomes the test's `#[ignore]` reason.
macro_rules! pages {
    ($($name:ident: $($page:literal),+ $(=> $needs:literal)?;)*) => {
        const PAGES: &[&str] = &[$($($page),+),*];
        $(
            #[test]
            $(#[ignore = $needs])?
            fn $name() {
                let reader = Reader::new();
                $(reader.follow($page, &read($page));)+
            }
        )*
    };
}

pages! {
    readme: "README.md";
    contributing: "docs/CONTRIBUTING.md";
    administration: "docs/guides/administration.md" => "needs openssl and jq";
    audit_log: "docs/guides/audit-log.md" => "needs jq";
    ci_with_rustc: "docs/guides/golden-tests.md", "docs/guides/ci.md" => "needs bats, and access to the compiler";
    cloudhsm_cli: "docs/guides/cloudhsm-cli.md" => "needs openssl and jq";
    faults: "docs/guides/faults.md" => "needs jq";
    golden_tests: "docs/guides/golden-tests.md";
    install: "docs/guides/install.md" => "needs openssl and jq";
    large_files: "docs/guides/large-files.md" => "needs openssl and jq";
    migrating: "docs/guides/migrating.md" => "needs openssl and jq";
    own_scripts: "docs/guides/own-scripts.md" => "needs openssl";
    prompt: "docs/guides/prompt.md" => "needs openssl";
    quorum_tokens: "docs/guides/quorum-tokens.md" => "needs openssl";
    recipes: "docs/guides/recipes.md" => "needs openssl, libengine-pkcs11-openssl, osslsigncode, apksigner and java";
    record_and_replay: "docs/guides/record-and-replay.md";
    scripts: "docs/guides/scripts.md" => "needs jq";
    shared_cluster: "docs/guides/shared-cluster.md" => "needs openssl";
    users: "docs/guides/users.md" => "needs openssl";
    azure: "docs/libraries/azure.md" => "needs opensc and openssl";
    java: "docs/libraries/java.md" => "needs java";
    pkcs11: "docs/libraries/pkcs11.md", "docs/libraries/pkcs11-examples.md" => "needs opensc, libengine-pkcs11-openssl, java, python-pkcs11, PyKCS11 and pkcs11js";
    plain_token: "docs/libraries/plain-token.md" => "needs opensc";
    web_servers: "docs/libraries/web-servers.md" => "needs nginx, apache2, haproxy and tomcat10-user, and a user other than root";
    cluster_file: "docs/reference/cluster-file.md" => "needs openssl";
    command_line: "docs/reference/command-line.md";
    json: "docs/reference/json.md" => "needs jq";
    performance: "docs/reference/performance.md";
    profiles: "docs/reference/profiles.md";
    return_codes: "docs/reference/return-codes.md";
    shell_additions: "docs/reference/shell-additions.md";
}

const AWS: &str = "docs/examples/aws/README.md";

#[test]
fn every_doc_page_with_shell_examples_is_run_by_a_test() {
    for page in documents().iter().filter(|page| read(page).contains("\n```sh\n")) {
        assert!(page == AWS || PAGES.contains(&page.as_str()), "{page} has no test");
    }
}

/// A script of AWS CLI calls to test in addition to those on the `AWS` page. It starts with
/// `cd /` to check that the calls work from another directory.
const EXTRA_AWS_CALLS: &str = r#"cd /
describe() { aws cloudhsmv2 describe-clusters --query "Clusters[0].$1" --output text; }
id=$(describe ClusterId)
hsm=$(aws cloudhsmv2 create-hsm --cluster-id "$id" --availability-zone eu-central-1b | jq -r .Hsm.HsmId)
aws cloudhsmv2 describe-clusters --query 'Clusters[].Hsms[].EniIp' | jq -c .
describe State
aws cloudhsmv2 delete-hsm --cluster-id "$id" --hsm-id "$hsm" > /dev/null
describe 'Hsms[].EniIp'
aws cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids subnet-1 | jq -r .Cluster.State
aws cloudhsmv2 describe-clusters --filters states=ACTIVE --query 'length(Clusters)'
aws cloudhsmv2 create-hsm --cluster-id none --availability-zone eu-central-1b 2>&1 | grep -c InvalidRequest
aws cloudhsmv2 initialize-cluster --cluster-id "$id" --signed-cert a --trust-anchor b 2>&1 | grep -c InvalidRequest
aws ec2 describe-vpcs --query 'Vpcs[0].State' --output text"#;

/// Runs the examples in the AWS guide, plus `EXTRA_AWS_CALLS`, and checks their output.
#[test]
#[ignore = "needs openssl, jq, awscli and moto"]
fn aws() {
    let page = read(AWS);
    let (setup, end) = page.split_at(page.rfind("```sh").unwrap());
    let reader = Reader::new();
    let docs = concat!(env!("CARGO_MANIFEST_DIR"), "/docs");
    std::os::unix::fs::symlink(docs, reader.scratch.path("docs")).unwrap();
    reader.follow(AWS, setup);
    let printed = reader.run(&format!("(\n{EXTRA_AWS_CALLS}\n) 2>&1 | cat"), "more requests");
    reader.follow(AWS, end);
    let expected =
        "[\"10.0.0.1\",\"10.0.0.2\"]\nACTIVE\n10.0.0.1\nUNINITIALIZED\n1\n1\n1\navailable\n";
    assert_eq!(printed, expected);
}
