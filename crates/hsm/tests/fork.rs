//! Tests sessions in a forked child. This test binary has a single test, because a fork is only
//! safe while no other thread uses a cluster.
#![allow(clippy::unwrap_used)]

use std::sync::Arc;
use std::time::Duration;

use kmu_hsm::clock::Clock;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, FindKey, KeyTemplate, Session};
use nix::libc;
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{ForkResult, fork};

fn session_with_new_key(cluster: &Arc<Cluster>) -> Session {
    let mut session = cluster.session().unwrap();
    let mut request = session.begin(Operation::Create);
    request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result().unwrap();
    let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
    request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
    session
}

#[test]
fn forked_child_can_discard_inherited_sessions_without_affecting_its_parent() {
    // Makes glibc overwrite freed memory, so that a use after free crashes.
    #[cfg(target_env = "gnu")]
    // SAFETY: no other thread is allocating.
    assert_eq!(unsafe { libc::mallopt(libc::M_PERTURB, 0xa5) }, 1);

    let scratch = tempfile::tempdir().unwrap();
    let directory = scratch.path().join("state");
    let store = Store::open(&directory, Duration::from_secs(10)).unwrap();
    let cluster = Cluster::open(Settings::default(), store, Clock::System, None).unwrap();
    let mut sessions: Vec<_> = (0..4).map(|_| session_with_new_key(&cluster)).collect();
    sessions.push(cluster.guest_session().unwrap());

    // SAFETY: the only other thread is the test harness, which is waiting for this one.
    match unsafe { fork() }.unwrap() {
        ForkResult::Child => {
            let outcome = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                sessions.into_iter().for_each(Session::abandon);
                drop(session_with_new_key(&cluster));
            }));
            // SAFETY: `_exit` has no preconditions. The child must exit here, or it would return to
            // its copy of the test harness.
            unsafe { libc::_exit(outcome.is_err().into()) }
        }
        ForkResult::Parent { child } => {
            assert_eq!(waitpid(child, None), Ok(WaitStatus::Exited(child, 0)));
            assert!(directory.join("cluster.sqlite-wal").exists());
            let found = sessions[0].begin(Operation::Find).find_key(&FindKey::default());
            assert_eq!(found.into_result().unwrap().len(), 5);
        }
    }
}
