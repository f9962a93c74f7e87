//! File size limits. Any file that a command writes can be read back, and an oversized file is
//! rejected with an error that states the limit.

use crate::support::{LOGIN, Scratch, keys};

const STRICT: [&str; 2] = ["--ephemeral", "--strict"];

const WRAPPING_KEY: &str = "genSymKey -t 31 -s 32 -l wrapping";

fn bytes(length: usize) -> Vec<u8> {
    (1..=251).cycle().take(length).collect()
}

#[test]
fn files_up_to_the_size_limit_round_trip_through_aes_wrap() {
    for length in [1, 7, 8, 4087, 4088, 4096] {
        let scratch = Scratch::new();
        scratch.write("plain", bytes(length));
        let lines = format!(
            "{WRAPPING_KEY}\n\
             aesWrapUnwrap -m 1 -w 6 -f plain -out wrapped\n\
             aesWrapUnwrap -m 0 -w 6 -f wrapped -out first\n\
             aesUnwrapPkcs8Buffer -w 6 -f wrapped -out second"
        );
        scratch.as_user(&STRICT, &lines);
        let read = |name| std::fs::read(scratch.path(name)).unwrap();
        assert_eq!(read("wrapped").len(), length / 8 * 8 + 16);
        assert_eq!([read("first"), read("second")], [bytes(length), bytes(length)]);
    }
}

#[test]
fn shortest_and_longest_secrets_round_trip_with_every_mechanism() {
    let bare = "-noheader -l copy -kc 4 -kt 16";
    // Each row is (wrapping key, unwrapping key, mechanism, limits with `-noheader`, limits with a
    // header). The limits are the shortest and longest secret, in bytes.
    let mechanisms = [
        (6, 6, "4", [1, 3584], [1, 3584]),
        (6, 6, "5", [16, 3584], [8, 3584]),
        (6, 6, "6", [1, 3584], [1, 3584]),
        (8, 9, "7", [1, 3584], [1, 3584]),
        (8, 9, "8 -t 3", [1, 190], [1, 158]),
        (7, 7, "9", [8, 3584], [4, 3584]),
        (6, 6, "10 -iv_file iv -tag_size 8", [1, 3584], [1, 3584]),
        (6, 6, "11", [1, 3584], [1, 3584]),
        (8, 9, "12", [1, 245], [1, 213]),
    ];
    let mut routes = vec![
        ([1, 3584], String::from("extractMaskedObject -o KEY -out f\ninsertMaskedObject -f f")),
        ([1, 3584], String::from("exSymKey -k KEY -w 6 -out f\nimSymKey -f f -t 16 -l copy -w 6")),
    ];
    for (wrapping, unwrapping, mechanism, bare_limits, limits) in mechanisms {
        let wrap = format!("wrapKey -k KEY -w {wrapping} -out f -m {mechanism}");
        let unwrap = format!("unWrapKey -f f -w {unwrapping} -m {mechanism}");
        routes.push((bare_limits, format!("{wrap} -noheader\n{unwrap} {bare}")));
        routes.push((limits, format!("{wrap}\n{unwrap}")));
    }
    let scratch = Scratch::new();
    let mut lines = format!(
        "{WRAPPING_KEY}\ngenSymKey -t 21 -s 24 -l des\ngenRSAKeyPair -m 2048 -e 65537 -l rsa\n"
    );
    let cases = routes.iter().flat_map(|(limits, route)| limits.map(|length| (length, route)));
    let cases: Vec<_> = (10..).step_by(2).zip(cases).collect();
    for (key, (length, route)) in &cases {
        scratch.write(&format!("in{key}"), bytes(*length));
        let (route, copy) = (route.replace("KEY", &key.to_string()), key + 1);
        lines += &format!(
            "imSymKey -f in{key} -t 16 -l k -w 6\n{route}\nexSymKey -k {copy} -w 6 -out out{key}\n"
        );
    }
    scratch.write("cluster.toml", "fips_mode = false");
    scratch.as_user(&["--ephemeral", "--strict", "--cluster", "cluster.toml"], &lines);
    for (key, (length, route)) in cases {
        let copy = std::fs::read(scratch.path(&format!("out{key}"))).unwrap();
        assert_eq!(copy, bytes(length), "{route}");
    }
}

#[test]
fn oversized_file_error_states_the_size_limit() {
    let scratch = Scratch::new();
    let bundle = |name| [keys::file(name), vec![b'\n'; 64 << 10]].concat();
    scratch.write("private.pem", bundle("rsa.pem"));
    scratch.write("public.pem", bundle("rsa.pub"));
    scratch.write("4097", bytes(4097));
    scratch.write("4113", bytes(4113));
    scratch.write("template", "Token File Path = /dev/zero");
    for (command, limit) in [
        ("aesWrapUnwrap -m 1 -w 6 -f 4097", 4096),
        ("aesWrapUnwrap -m 0 -w 6 -f 4113", 4112),
        ("aesUnwrapPkcs8Buffer -w 6 -f 4113", 4112),
        ("importPrivateKey -l k -w 6 -f private.pem", 64 << 10),
        ("importPrivateKey -l k -w 6 -f /dev/zero", 64 << 10),
        ("IsValidKeyHandlefile -f private.pem", 64 << 10),
        ("importPubKey -l k -f public.pem", 64 << 10),
        ("approveToken -af /dev/zero", 1 << 20),
        ("approveToken -af template", 1 << 20),
    ] {
        let finished = scratch.run(&STRICT, format!("{LOGIN}\n{WRAPPING_KEY}\n{command}\n"));
        let printed = finished.stdout() + &finished.stderr();
        assert!(printed.contains(&format!("longer than {limit} bytes")), "{command}: {printed}");
        assert_ne!(finished.status(), 0, "{command}");
    }
    let lines = "loginHSM CO admin admin_pwd\napproveToken template\n";
    let errors = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util"], lines).stderr();
    assert!(errors.contains("/dev/zero: it is longer than 1048576 bytes"), "{errors}");
}
