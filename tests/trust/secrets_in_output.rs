//! Secrets never appear in error messages, on standard error or in `Debug` output.

use crate::support::Scratch;
use kmu::cli::mode::RunMode;
use kmu_hsm::clock::Clock;
use kmu_hsm::names::{Handle, KEY_ENCRYPTION_KEY};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, GenerateSymmetricKey, KeyOptions};

const SECRET: &str = "Quiet-Harbour-7";

#[test]
fn cluster_file_errors_never_quote_a_password() {
    let scratch = Scratch::new();
    let number = "77665544332211";
    for (password, secret) in [
        (format!("'{SECRET}"), SECRET),
        (format!("\"{SECRET}"), SECRET),
        (SECRET.to_owned(), SECRET),
        (format!("['{SECRET}']"), SECRET),
        (format!("{{ text = '{SECRET}' }}"), SECRET),
        (format!("{{ '{SECRET}' = 1 }}"), SECRET),
        (format!("'{SECRET}' '{SECRET}'"), SECRET),
        (format!("'{SECRET}'\npassword = '{SECRET}'"), SECRET),
        (format!("'{SECRET}{SECRET}{SECRET}'"), SECRET),
        (format!("\"{SECRET}\\q\""), SECRET),
        (number.to_owned(), number),
        (format!("{number}.5"), number),
        (format!("-{number}"), number),
    ] {
        let text = format!("[[user]]\nname = 'user'\ntype = 'CU'\npassword = {password}\n");
        scratch.write("cluster.toml", text);
        let finished = scratch.run(&["--ephemeral", "--cluster", "cluster.toml"], "");
        assert_eq!(finished.status(), 255, "{password}");
        assert!(finished.stderr().contains("cluster.toml"), "{}", finished.stderr());
        let shown = finished.stdout() + &finished.stderr();
        assert!(!shown.contains(secret), "{password}: {shown}");
    }
}

#[test]
fn command_errors_never_quote_a_password() {
    let scratch = Scratch::new();
    for line in [
        format!("loginHSM -u CU -s example_user -p {SECRET}"),
        format!("loginHSM -u CU -s nobody -p {SECRET}"),
        format!("loginHSM -u XX -s example_user -p {SECRET}"),
        format!("loginHSM -u CU -p {SECRET}"),
        format!("loginHSM -u CU -s example_user -p {SECRET} -p {SECRET}"),
        format!("loginHSM -u CU -s example_user -p {SECRET} -x {SECRET}"),
        format!("loginHSM -u CU -s example_user -p '{SECRET}"),
        format!("loginHSM -u CU -s example_user -pw {SECRET}"),
        format!("loginHSM -u CU -s example_user -p{SECRET}"),
        format!("loginHSM -u CU -s example_user {SECRET}"),
        format!("genPBEKey -l x {SECRET}"),
        format!("loginHSM -h -p {SECRET}"),
        format!("loginhsm -u CU -s example_user -p {SECRET}"),
        format!("genPBEKey -l x -p {SECRET} -s salt -c 1000"),
        format!("genPBEKey -l x -p {SECRET} -s salt -c x"),
    ] {
        let finished = scratch.run(&["--ephemeral"], format!("{line}\n"));
        let shown = finished.stdout() + &finished.stderr();
        assert!(!shown.contains(SECRET), "{line}: {shown}");
    }
}

#[test]
fn debug_output_contains_no_secrets() {
    let mode = RunMode::from_words(&["singlecmd", "loginHSM", "-p", SECRET].map(Into::into));
    assert!(!format!("{mode:?}").contains(SECRET));

    let store = Store::in_memory().unwrap();
    let clock = Clock::new_virtual();
    let mut hsm =
        Cluster::open(Settings::default(), store, clock, Some(1)).unwrap().session().unwrap();
    hsm.begin_without_fault().log_in(LoginType::CryptoUser, "example_user", "example_pwd");
    let options = KeyOptions {
        label: Default::default(),
        id: Default::default(),
        session: false,
        extractable: true,
        shared_with: Vec::new(),
        m_value: 0,
        minimum_servers: 0,
        wrap_with_trusted: false,
        chosen: None,
    };
    let request = GenerateSymmetricKey { key_type: 31, length: 16, options };
    let key: Handle = hsm.begin_without_fault().generate_symmetric_key(&request).value.unwrap();
    let (_, answer) = hsm.begin_without_fault().export_key(key, KEY_ENCRYPTION_KEY, None);
    let bytes = answer.value.clone().unwrap();
    let text = format!("{answer:?}");
    assert!(!text.contains(&format!("{bytes:?}").replace("Zeroizing(", "").replace(')', "")));
    assert!(!text.contains(&format!("{}, {}", bytes[0], bytes[1])), "{text}");
}
