//! Tests fault injection in `cloudhsm-cli`. A fault can name a command as another tool does: for
//! example, `sign: down` also affects `crypto sign`.

use super::{ADMIN, Cluster, OWNER, Response, User};
use crate::support::{Finished, LOGIN};

/// Runs a single command, passing each of `faults` as a `--fault` option.
fn run(cluster: &Cluster, faults: &[&str], (role, pin): User, line: &str) -> Finished {
    let options = faults.iter().flat_map(|fault| ["--fault", fault]);
    let words: Vec<_> = options.chain(["cloudhsm-cli"]).chain(line.split(' ')).collect();
    let mut command = cluster.scratch.command(&words);
    command.env("CLOUDHSM_ROLE", role).env("CLOUDHSM_PIN", pin);
    Finished(command.output().unwrap())
}

/// This holds whether the fault calls the command `sign`, `crypto sign` or `use`.
#[test]
fn each_signing_command_triggers_only_one_injected_fault() {
    let cluster = Cluster::new();
    let pair = "key generate-asymmetric-pair ec --curve secp256r1 --public-label a --private-label b \
                --private-attributes sign=true";
    cluster.succeed(OWNER, pair);
    let sign = "crypto sign ecdsa --key-filter attr.label=b --hash-function sha256 --data AAAA\n";
    let login = "login --username example_user --role crypto-user --password example_pwd\n";
    for name in ["sign", "crypto sign", "use"] {
        let (pass, break_it) = (format!("{name}: pass"), format!("{name}: code 0xbc"));
        let options = ["--fault", &pass, "--fault", &break_it, "cloudhsm-cli", "interactive"];
        let finished = cluster.scratch.run(&options, login.to_owned() + &sign.repeat(3));
        let text = finished.stdout();
        let codes: Vec<_> = text
            .split_inclusive("\n}\n")
            .map(|text| Response::new(text.to_owned()).json["error_code"].as_u64().unwrap())
            .collect();
        assert_eq!(codes, [0, 0, 1, 0], "{name}: {text}");
        assert_eq!(finished.stderr(), "", "{name}");
    }
}

#[test]
fn lost_session_requires_a_new_login() {
    let login = "login --username admin --role admin --password admin_pwd\n";
    let create = "user create --role crypto-user --password long_enough --username dan\n";
    for (fault, losing) in [("user create", create), ("user list", "user list\n")] {
        let fault = format!("{fault}: session lost");
        let options = ["--fault", &fault, "cloudhsm-cli", "interactive"];
        let text = Cluster::new()
            .scratch
            .run(&options, [login, losing, create, login, create].concat())
            .stdout();
        let answers: Vec<_> =
            text.split_inclusive("\n}\n").map(|text| Response::new(text.to_owned()).json).collect();
        assert_eq!(answers[1]["data"], "HSM is disconnected", "{text}");
        assert!(answers[2]["data"].as_str().unwrap().starts_with("Login is required"), "{text}");
        assert_eq!([3, 4].map(|at| answers[at]["error_code"].as_u64()), [Some(0); 2], "{text}");
    }
}

#[test]
fn fault_makes_user_creation_fail_on_all_nodes_or_on_the_named_node() {
    let cluster = Cluster::new();
    let create = "user create --role crypto-user --password long_enough --username";
    for (number, fault) in
        ["createUser: code 5", "user create: down", "create: stop before"].into_iter().enumerate()
    {
        let line = format!("{create} user{number}");
        assert_eq!(run(&cluster, &[fault], ADMIN, &line).status(), 1, "{fault}");
        // The failed command had no effect, so a retry succeeds.
        cluster.succeed(ADMIN, &line);
    }
    run(&cluster, &["user create: node 1 code 5"], ADMIN, &format!("{create} dan")).succeeded();
    let users = cluster.succeed(ADMIN, "user list").json["data"]["users"].clone();
    let dan = users.as_array().unwrap().iter().find(|user| user["username"] == "dan").unwrap();
    assert_eq!(dan["cluster-coverage"], "inconsistent");
}

#[test]
fn command_takes_effect_even_if_its_response_is_lost() {
    let cluster = Cluster::new();
    cluster.aes_key("x", "extractable=true");
    let delete = "key delete --filter attr.label=x";
    assert_eq!(run(&cluster, &["key delete: stop after"], OWNER, delete).status(), 1);
    assert!(cluster.fail(Some(OWNER), delete).contains("matched 0 keys"));
}

#[test]
fn untriggered_fault_is_reported() {
    let cluster = Cluster::new();
    let told = |finished: &Finished| finished.stderr();
    let faults = ["key list: delay 1", "node 1 up", "sign: down"];
    let finished = run(&cluster, &faults[..2], OWNER, "key list");
    assert_eq!(told(&finished), "");
    let finished = run(&cluster, &[faults[0], faults[2]], OWNER, "key list");
    assert_eq!(told(&finished), "kmu: --fault \"sign: down\" was never triggered\n");
    // `key_mgmt_util` and `cloudhsm_mgmt_util` also warn about a `--fault` that no command
    // triggered.
    let options = ["--fault", "sign: down", "--fault", "findKey: delay 1"];
    let finished = cluster.scratch.run(&options, format!("{LOGIN}\nfindKey\n"));
    assert!(told(&finished).ends_with("kmu: --fault \"sign: down\" was never triggered\n"));
    let options = ["--fault", "listUsers: down", "cloudhsm_mgmt_util"];
    let finished = cluster.scratch.run(&options, "quit\n");
    assert!(told(&finished).ends_with("kmu: --fault \"listUsers: down\" was never triggered\n"));
    // There is no such warning for a fault in the `--faults` file, because the file may be shared
    // with other runs that do trigger it.
    cluster.scratch.write("faults", "sign: down\n");
    let options = ["--faults", "faults", "cloudhsm-cli", "user", "list"];
    assert_eq!(told(&cluster.scratch.run(&options, "")), "");
}
