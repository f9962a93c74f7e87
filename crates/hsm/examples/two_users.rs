//! Two users on two threads: one generates and shares a key, and the other signs with it.

use std::error::Error;
use std::thread;

use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::signature::Mechanism;
use kmu_hsm::fault::Operation;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::{Class, Clock, Cluster, KeyTemplate, KeyType, Label, LoginType, PairKind};

fn main() -> Result<(), Box<dyn Error>> {
    let cluster = Cluster::open(Settings::default(), Store::in_memory()?, Clock::System, None)?;

    let mut owner = cluster.session()?;
    let mut request = owner.begin(Operation::Login);
    request.log_in(LoginType::CryptoUser, "example_user", "example_pwd").into_result()?;
    let public = KeyTemplate::initial(Class::Public, KeyType::Ec);
    let mut private = KeyTemplate::initial(Class::Private, KeyType::Ec);
    private.label = Label::new("shared")?;
    // User 4 is alice.
    private.shared_with = vec![4];
    let p256 = PairKind::Ec(curve::by_id(2).ok_or("there is no such curve")?);
    let mut request = owner.begin(Operation::Create);
    let pair = request.generate_key_pair(p256, &public, &private).into_result()?;
    println!("example_user made the keys {} and {}", pair.public, pair.private);

    let mut sharer = cluster.session()?;
    let signing = thread::spawn(move || {
        let mut request = sharer.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result()?;
        let ecdsa_sha256 = Mechanism::from_number(17);
        sharer.begin(Operation::Use).sign(pair.private, ecdsa_sha256, b"a message").into_result()
    });
    let signature = signing.join().map_err(|_| "the thread ended")??;
    println!("alice made a signature of {} bytes", signature.len());
    Ok(())
}
