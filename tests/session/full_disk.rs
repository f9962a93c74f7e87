//! A cluster on a full disk isn't reported as damaged. The test mounts a small file system in its
//! own mount namespace.
#![cfg(target_os = "linux")]

use crate::support::{Finished, Scratch, kmu};

const SCRIPT: &str = r#"
mkdir disk
mount -t tmpfs -o size=1m,mode=700 none disk
"$KMU" --state disk/old --login --strict genECCKeyPair -i 2 -l kept > /dev/null
head -c 2M /dev/zero > disk/filler 2> /dev/null || true
for command in '--login findKey' 'cluster keys' 'cluster reset --yes' cloudhsm_mgmt_util; do
    "$KMU" --state disk/old $command > /dev/null && exit 1
done
"$KMU" --state disk/new listUsers > /dev/null && exit 1
rm disk/filler
"$KMU" --state disk/old cluster keys
"#;

#[test]
#[ignore = "needs root"]
fn full_disk_is_named_as_the_cause_as_root() {
    let scratch = Scratch::new();
    let mut unshare = scratch.program("unshare");
    unshare.args(["--mount", "--propagation", "private", "sh", "-ec", SCRIPT]);
    let finished = Finished(unshare.env("KMU", kmu()).output().unwrap());
    assert!(finished.succeeded().contains(" kept "));

    let errors = finished.stderr();
    assert_eq!(errors.lines().count(), 5, "{errors}");
    for error in errors.lines() {
        assert!(error.contains("state disk/") && error.contains("No space left"), "{errors}");
    }
}
