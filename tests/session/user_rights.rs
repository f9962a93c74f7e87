//! Tests which types of user may run key commands in `key_mgmt_util`.

use crate::support::{LOGIN, Scratch, keys, user_entry};

/// Commands that create or use keys and print a return code. The test creates their input files, so
/// that a missing file can't hide whether the user type is allowed to run the command.
const KEY_COMMANDS: [&str; 30] = [
    "genRSAKeyPair -m 2048 -e 65537 -l x",
    "genDSAKeyPair -m 2048 -l x",
    "genECCKeyPair -i 2 -l x",
    "genSymKey -t 31 -s 16 -l x",
    "createPublicKey -l x -m MODULUS -e 65537",
    "importPubKey -l x -f public.pem",
    "exportPubKey -k 6 -out f",
    "importPrivateKey -l x -f private.pem -w 4",
    "exportPrivateKey -k 7 -out f -w 4",
    "imSymKey -l x -t 31 -f plain -w 4",
    "exSymKey -k 8 -out f -w 4",
    "wrapKey -k 8 -w 4 -out f",
    "unWrapKey -f plain -w 4 -l x",
    "unWrapKeyWithSize -f plain -w 4 -t 31 -s 16 -l x",
    "deleteKey -k 8",
    "getKeyInfo -k 8",
    "findKey",
    "findSingleKey -k 8",
    "getAttribute -o 8 -a 512 -out f",
    "extractMaskedObject -o 8 -out f",
    "insertMaskedObject -f plain",
    "sign -f plain -k 7 -m 17 -out f",
    "verify -f plain -s plain -k 6 -m 17",
    "aesWrapUnwrap -f plain -w 8 -m 1",
    "aesUnwrapPkcs8Buffer -f plain -w 8",
    "getToken -n 5 -k 8 -u admin -f f",
    "delToken -f 4",
    "approveToken -af template",
    "listTokens",
    "setAttribute -o 8 -a 1\n1",
];

const USERS: [(&str, &str); 5] = [
    ("admin", "PCO"),
    ("officer", "CO"),
    ("appliance", "AU"),
    ("example_user", "CU"),
    ("first", "PRECO"),
];

fn prepared() -> Scratch {
    let scratch = Scratch::new();
    scratch.write("private.pem", keys::file("rsa.pem"));
    scratch.write("public.pem", keys::file("rsa.pub"));
    scratch.write("plain", [7; 96]);
    scratch.write("sig", [7; 256]);
    scratch.write(
        "template",
        "Token File Path: plain\nMulti Token File Path: plain\nNumber of Approvals: 1\n\
         Approver Type: 1\nApprover Name: example_user\nApproval File: sig\n",
    );
    scratch.write("cluster.toml", USERS.map(|(name, kind)| user_entry(name, kind)).concat());
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\ngenSymKey -t 31 -s 16 -l y\n");
    let output = scratch.run(&["--cluster", "cluster.toml"], lines).stdout();
    assert!(output.contains("Key Handle: 8"), "{output}");
    scratch
}

/// Runs `login` and then `commands`, and returns each command with its output.
fn outputs(
    scratch: &Scratch,
    login: &str,
    commands: &[&'static str],
) -> Vec<(&'static str, String)> {
    let lines: String = commands.iter().map(|line| format!("{line}\n")).collect();
    let lines = lines.replace("MODULUS", &format!("{}1", "c".repeat(255)));
    let finished = scratch.run(&["--cluster", "cluster.toml"], format!("{login}\n{lines}"));
    let output = finished.stdout();
    let printed: Vec<_> = output.split("\nCommand:  ").map(str::to_owned).collect();
    // Splitting at the prompts gives one piece per command, plus three: the text before the first
    // prompt, the login's output, and the text after the last prompt.
    assert_eq!(printed.len(), commands.len() + 3, "{output}");
    commands.iter().copied().zip(printed.into_iter().skip(2)).collect()
}

#[test]
fn only_crypto_users_can_run_key_commands() {
    let scratch = prepared();
    for (login, code) in [
        ("loginHSM -u CO -s admin -p example_pwd", "0xdb"),
        ("loginHSM -u CO -s officer -p example_pwd", "0xdb"),
        ("loginHSM -u AU -s appliance -p example_pwd", "0xdb"),
        ("loginHSM -u PRECO -s first -p example_pwd", "0xdb"),
        ("loginStatus", "0xa0"),
    ] {
        for (line, output) in outputs(&scratch, login, &KEY_COMMANDS) {
            let refusal = format!(": {code} : HSM Error");
            assert!(output.contains(&refusal), "{login}: {line}: {output}");
            assert!(!scratch.path("f").exists(), "{login}: {line}");
        }
    }
    let lines = format!("{LOGIN}\nfindKey\n");
    let output = scratch.run(&["--cluster", "cluster.toml"], lines).stdout();
    assert!(output.contains("\n6, 7, 8\n"), "nothing was made or deleted: {output}");
    for (line, output) in outputs(&scratch, LOGIN, &KEY_COMMANDS) {
        let refused =
            ["0xdb", "0xa0"].iter().any(|code| output.contains(&format!(": {code} : HSM Error")));
        assert!(!refused && output.contains(": 0x"), "{line}: {output}");
    }
}

#[test]
fn crypto_user_who_sets_trusted_is_told_who_can() {
    let scratch = Scratch::new();
    scratch.as_user(&[], "genSymKey -t 31 -s 32 -l kek");
    let cli = &["cloudhsm-cli", "interactive"][..];
    let generate = "key generate-symmetric aes --label a --key-length-bytes 32";
    for (tool, line, hint) in [
        (&[][..], "setAttribute -o 6 -a 134", "only an admin (a crypto officer) can trust a key"),
        (&["cloudhsm_mgmt_util"], "setAttribute 6 134 1\ny\nA", "this needs a crypto officer"),
        (
            cli,
            "key set-attribute --filter attr.label=kek --name trusted --value true",
            "only an admin can set trusted",
        ),
        (cli, &format!("{generate} --attributes trusted=true"), "only an admin can set trusted"),
    ] {
        let finished = scratch.run(&[&["--login"], tool].concat(), format!("{line}\n"));
        assert!(finished.stderr().contains(hint), "{line}: {}", finished.stderr());
        assert!(!finished.stdout().contains(hint), "{line}");
    }
}
