//! The attributes that can be given to a new key or changed later, and how they are printed.

use super::{ADMIN, ALICE, Cluster, OWNER};
use crate::support::LOGIN;

const SET_EXTRACTABLE: &str = "key set-attribute --filter attr.label=k --name extractable --value";

#[test]
fn owner_can_make_a_key_non_extractable_for_good() {
    let cluster = Cluster::new();
    cluster.aes_key("k", "sign=true --share-crypto-users alice");
    cluster.aes_key("kek", "wrap=true unwrap=true");
    let lock = format!("{SET_EXTRACTABLE} false");
    let wrap =
        "key wrap aes-zero-pad --payload-filter attr.label=k --wrapping-filter attr.label=kek";

    cluster.fail(Some(ALICE), &lock);
    cluster.fail(Some(ADMIN), &lock);
    let mgmt_util = ["--login", "--strict", "cloudhsm_mgmt_util"];
    assert_eq!(cluster.scratch.run(&mgmt_util, "setAttribute 6 354 0\ny\n").status(), 1);
    cluster.succeed(OWNER, wrap);

    cluster.succeed(OWNER, &lock);
    assert!(
        cluster.fail(Some(OWNER), &format!("{SET_EXTRACTABLE} true")).contains("cannot be set")
    );
    assert!(cluster.fail(Some(OWNER), wrap).contains("extractable is false"));
    for export in ["wrapKey -k 6 -w 7 -m 6 -out file", "exSymKey -k 6 -w 7 -out file"] {
        let printed = cluster.scratch.run(&[], format!("{LOGIN}\n{export}\n")).stdout();
        assert!(printed.contains("not extractable"), "{printed}");
    }

    let listing = "key list --filter attr.extractable=false attr.never-extractable=false";
    assert_eq!(cluster.succeed(OWNER, listing).json["data"]["total_key_count"], 1);
}

#[test]
fn changing_extractable_needs_hsm2m_a_modifiable_key_and_its_quorum() {
    let quorum =
        "--share-crypto-users alice bob --manage-key-quorum-value 2 --use-key-quorum-value 2";
    for (hsm_type, options, expected) in [
        ("hsm1.medium", "", "cannot be set"),
        ("hsm2m.medium", "modifiable=false", "cannot be set"),
        ("hsm2m.medium", quorum, "Quorum Failed"),
    ] {
        let cluster = Cluster::with_cluster_file(&format!("hsm_type = '{hsm_type}'"));
        cluster.aes_key("k", options);
        let reason = cluster.fail(Some(OWNER), &format!("{SET_EXTRACTABLE} false"));
        assert!(reason.contains(expected), "{hsm_type} {options}: {reason}");
    }
}
