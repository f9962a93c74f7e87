//! Tests `kmu translate`, which converts Client SDK 3 scripts to use `cloudhsm-cli`. Many tests run
//! the original on one cluster and the translation on another, then compare the keys.

use serde_json::Value;

use crate::support::{Finished, LOGIN, Scratch, openssl};

/// The attributes that must be the same on both clusters. Handles, generated values and the
/// `private` attribute of public keys may differ.
const COMPARED: [&str; 20] = [
    "key-type", "label", "id", "class", "encrypt", "decrypt", "token", "always-sensitive",
    "derive", "destroyable", "extractable", "local", "never-extractable", "sensitive", "sign",
    "unwrap", "verify", "wrap", "modulus-size-bits", "curve",
];

pub const DEFAULT_STATE_DIR: &str = ".local/share/kmu";

/// Two clusters: one for the old script, and one for the new script.
struct Clusters {
    old: Scratch,
    new: Scratch,
}

impl Clusters {
    fn new() -> Self {
        let clusters = Self { old: Scratch::new(), new: Scratch::new() };
        for cluster in [&clusters.old, &clusters.new] {
            std::fs::create_dir(cluster.path("bin")).unwrap();
            for name in ["key_mgmt_util", "cloudhsm_mgmt_util", "cloudhsm-cli"] {
                cluster.link(&format!("bin/{name}"));
            }
        }
        clusters
    }

    /// Writes a file to the scratch directories of both clusters.
    fn write(&self, name: &str, content: &str) {
        self.old.write(name, content);
        self.new.write(name, content);
    }

    /// Runs `lines` in an SDK 3 tool on the `old` cluster, and the translated session on the `new`
    /// cluster. Checks that both end up with the same keys, and returns the translated script.
    fn compare_session(&self, tool: &[&str], lines: &str) -> String {
        let session =
            self.old.run(&[&["--echo"], tool].concat(), format!("{lines}\nexit\n")).stdout();
        let translation = self.translate(&session).stdout();
        self.run(&translation);
        self.compare_keys();
        translation
    }

    fn translate(&self, script: &str) -> Finished {
        self.new.write("old", script);
        // `translate` needs `--cluster` to turn user IDs into names, or it leaves `# TODO`
        // comments. An empty cluster file gives it the default users.
        self.new.write("cluster.toml", "");
        let finished = self.new.run(&["--cluster", "cluster.toml", "translate", "old"], "");
        assert!(finished.status() < 2, "{}", finished.stderr());
        finished
    }

    /// Runs a translated script on the `new` cluster. Uses `set -e`, so every command must succeed.
    fn run(&self, translation: &str) -> String {
        shell(&self.new, &format!("set -e\n{translation}"))
    }

    fn compare_keys(&self) {
        let (old, new) = (keys(&self.old, "example_user"), keys(&self.new, "example_user"));
        assert_eq!(old.len(), new.len());
        for (old, new) in old.iter().zip(&new) {
            assert_eq!(old, new);
        }
        assert!(!old.is_empty());
    }
}

/// Runs `script` with `sh` in the cluster's scratch directory and returns its output. Panics if the
/// script fails.
fn shell(cluster: &Scratch, script: &str) -> String {
    let output = cluster
        .program("sh")
        .args(["-c", script])
        .envs([("CAROL_PASSWORD", "sesame-sesame"), ("BOB_NEW_PASSWORD", "bobs-secret")])
        .output()
        .unwrap();
    let finished = Finished(output);
    assert_eq!(finished.status(), 0, "{script}\n{}{}", finished.stdout(), finished.stderr());
    finished.stdout()
}

/// Describes every key that `user` can see, as reported by `cloudhsm-cli`.
fn keys(cluster: &Scratch, user: &str) -> Vec<String> {
    keys_in(cluster, DEFAULT_STATE_DIR, user)
}

/// Like `keys`, but for the cluster in the directory `state`.
pub fn keys_in(cluster: &Scratch, state: &str, user: &str) -> Vec<String> {
    let list = ["cloudhsm-cli", "key", "list", "--verbose", "--max-items", "4000"];
    let mut command = cluster.command(&[&["--state", state], &list[..]].concat());
    command.env("CLOUDHSM_ROLE", "crypto-user").env("CLOUDHSM_PIN", format!("{user}:example_pwd"));
    let answer: Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
    let describe = |key: &Value| {
        let attributes = &key["attributes"];
        let mut attributes = attributes.clone();
        if attributes["class"] == "public-key" && attributes["key-type"] == "rsa" {
            // Ignore the `wrap` attribute of RSA public keys. The original and translated scripts
            // may set it differently, because `key_mgmt_util` can wrap even when it is false.
            attributes["wrap"] = true.into();
        }
        let values = COMPARED.map(|name| format!("{name}={}", attributes[name]));
        let is_secret = attributes["class"] == "secret-key";
        let size = if is_secret { attributes["key-length-bytes"].clone() } else { Value::Null };
        let imported = attributes["local"] == false && attributes["class"] == "public-key";
        let check_value = if imported { &attributes["check-value"] } else { &Value::Null };
        let information = &key["key-info"];
        format!(
            "{} {size} {check_value} {} {} {}",
            values.join(" "),
            information["key-owners"],
            information["shared-users"],
            // The quorum values 0 and 1 both mean that no approval is needed.
            information["key-quorum-values"]["use-key-quorum-value"].as_u64().unwrap().max(1)
        )
    };
    let mut keys: Vec<_> =
        answer["data"]["matched_keys"].as_array().into_iter().flatten().map(describe).collect();
    keys.sort();
    keys
}

#[test]
fn original_and_translated_scripts_create_keys_with_the_same_attributes() {
    let clusters = Clusters::new();
    for (name, algorithm) in [("rsa.pem", "RSA"), ("ec.pem", "EC")] {
        let options =
            if algorithm == "RSA" { "rsa_keygen_bits:2048" } else { "ec_paramgen_curve:P-256" };
        let directory = clusters.old.path("");
        openssl(
            &directory,
            &["genpkey", "-algorithm", algorithm, "-pkeyopt", options, "-out", "key"],
        );
        openssl(&directory, &["pkey", "-in", "key", "-pubout", "-out", name]);
        clusters.write(name, &clusters.old.read(name));
    }
    let script = format!(
        "{LOGIN}
        genSymKey -t 31 -s 32 -l aes
        genSymKey -t 31 -s 16 -l 'my aes' -nex -id ab
        genSymKey -t 16 -s 20 -l secret -u 4,5 -m_value 2
        genRSAKeyPair -m 2048 -e 65537 -l rsa -min_srv 2 -timeout 5
        genECCKeyPair -i 2 -l \"it's\" -id x
        genECCKeyPair -i 13 -l p224 -nex
        genECCKeyPair -i 14 -l p384 -u 4
        genECCKeyPair -i 15 -l p521
        importPubKey -f rsa.pem -l rsa-imported
        importPubKey -f ec.pem -l ec-imported
        findKey -c 2 -t 0 -l rsa
        listUsers
        getHSMInfo
        logoutHSM
        exit\n"
    );
    clusters.old.run(&[], &script);
    let translation = clusters.translate(&script);
    // Each of the two keys with an ID needs a check for duplicates.
    assert_eq!(translation.stdout().matches("TODO").count(), 2, "{}", translation.stdout());
    clusters.run(&translation.stdout());
    clusters.compare_keys();
}

#[test]
#[ignore = "needs jq and xxd"]
fn translated_commands_find_the_keys_that_earlier_commands_created() {
    let clusters = Clusters::new();
    clusters.write("message", "text");
    let translation = clusters.compare_session(
        &[],
        &format!(
            "{LOGIN}
genSymKey -t 31 -s 32 -l one
genSymKey -t 31 -s 32 -l two
genRSAKeyPair -m 2048 -e 65537 -l pair
genECCKeyPair -i 2 -l pair
genSymKey -t 31 -s 32 -l deleted
wrapKey -k 6 -w 7 -out w4 -noheader
wrapKey -k 6 -w 7 -out w5 -noheader -m 5
wrapKey -k 9 -w 7 -out w6 -noheader -m 6
wrapKey -k 6 -w 7 -out w10 -noheader -m 10 -iv_file iv -aad message
wrapKey -k 11 -w 7 -out w11 -noheader -m 11 -tag_size 12
wrapKey -k 6 -w 8 -out w7 -noheader -m 7 -t 3
wrapKey -k 6 -w 8 -out w8 -noheader -m 8
unWrapKey -f w7 -w 9 -noheader -kc 4 -kt 31 -l u7 -m 7 -t 3
unWrapKey -f w8 -w 9 -noheader -kc 4 -kt 31 -l u8 -m 8
unWrapKey -f w4 -w 7 -noheader -kc 4 -kt 31 -l u4
unWrapKey -f w5 -w 7 -noheader -kc 4 -kt 31 -l u5 -m 5 -nex
unWrapKey -f w6 -w 7 -noheader -kc 3 -kt 0 -l u6 -m 6
unWrapKey -f w10 -w 7 -noheader -kc 4 -kt 31 -l u10 -m 10 -iv_file iv -aad message
unWrapKey -f w11 -w 7 -noheader -kc 3 -kt 3 -l u11 -m 11 -tag_size 12
deleteKey -k 12
genECCKeyPair -i 2 -l halves
deleteKey -k 21
exportPubKey -k 8 -out public.pem
getCaviumPrivKey -k 9 -out reference.pem
getAttribute -o 6 -a 3 -out label
getAttribute -o 6 -a 512 -out all
getKeyInfo -k 6
findSingleKey -k 6
sign -f message -k 9 -m 1 -out s1
verify -f message -s s1 -k 8 -m 1
sign -f message -k 9 -m 6 -out s6
verify -f message -s s6 -k 8 -m 6
sign -f message -k 11 -m 17 -out s17
verify -f message -s s17 -k 10 -m 17"
        ),
    );
    assert!(!translation.contains("key-reference=6"), "{translation}");
    assert_eq!(clusters.new.read("label"), "one\n");
    let directory = clusters.new.path("");
    let arguments = ["dgst", "-sha256", "-verify", "public.pem", "-signature", "s1", "message"];
    assert!(openssl(&directory, &arguments).contains("Verified OK"));
}

#[test]
#[ignore = "needs jq"]
fn script_with_loops_and_variables_creates_the_same_keys_as_its_translation() {
    let clusters = Clusters::new();
    let script = r#"#!/bin/sh
user=example_user
login="loginHSM -u CU -s $user -p example_pwd"
# Two keys, and the first one is deleted.
for label in a "b c"; do
    key=$(key_mgmt_util singlecmd loginHSM -u CU -s example_user -p example_pwd \
        genSymKey -t 31 -s 32 -l "$label" | grep 'Key Handle' | awk '{print $NF}')
    echo "$key" >> keys
done
key_mgmt_util singlecmd $login deleteKey -k "$(head -n 1 keys)" > /dev/null
out=$(key_mgmt_util singlecmd $login genSymKey -t 31 -s 32 -l short-lived)
handle=$(echo "$out" | grep "Key Handle" | awk '{print $NF}')
key_mgmt_util singlecmd $login deleteKey -k "$handle" > /dev/null
if key_mgmt_util singlecmd loginHSM -u CU -s example_user -p example_pwd findSingleKey -k "$key" | grep -q "Cfm3FindSingleKey returned: 0x00"; then
    key_mgmt_util <<END > /dev/null
loginHSM -u CU -s example_user -p example_pwd
genECCKeyPair -i 2 -l "$label-2"
exit
END
fi
"#;
    shell(&clusters.old, script);
    let translation = clusters.translate(script);
    assert_eq!(translation.status(), 0, "{}", translation.stdout());
    clusters.run(&translation.stdout());
    clusters.compare_keys();
    assert_eq!(keys(&clusters.new, "example_user").len(), 3);
}

#[test]
#[ignore = "needs jq"]
fn translated_admin_session_has_the_same_effect_as_the_original() {
    let clusters = Clusters::new();
    for cluster in [&clusters.old, &clusters.new] {
        cluster.run(&[], format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l shared\nexit\n"));
    }
    clusters.compare_session(
        &["cloudhsm_mgmt_util"],
        "loginHSM CO admin admin_pwd
createUser CU carol sesame-sesame
y
createUser CU dave example_pwd
y
changePswd CU bob bobs-secret
y
deleteUser CU dave
y
listUsers
getUserInfo bob
getMValue 3
listTokens
findAllKeys 3 0 keys
setAttribute 6 134 1
y
logoutHSM
loginHSM CU example_user example_pwd
shareKey 6 4 1
y
setAttribute 6 261 0
y
getAttribute 6 261 decrypt
getKeyInfo 6",
    );
    let login = "CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=carol:sesame-sesame cloudhsm-cli key list";
    for cluster in [&clusters.old, &clusters.new] {
        shell(cluster, login);
        shell(cluster, &login.replace("carol:sesame-sesame", "bob:bobs-secret"));
    }
    let users = |cluster| shell(cluster, "cloudhsm-cli user list");
    assert_eq!(users(&clusters.old), users(&clusters.new));
}

#[test]
fn translated_script_activates_a_new_cluster_by_changing_the_admin_password() {
    let clusters = Clusters::new();
    clusters.new.run(&["cluster", "init", "--factory"], "");
    let translation = clusters.translate(
        "loginHSM PRECO admin password\nchangePswd PRECO admin admin_pwd\ny\nlogoutHSM\n\
         loginHSM CO admin admin_pwd\ncreateUser CU example_user example_pwd\ny\nquit\n",
    );
    clusters.run(&translation.stdout());
    assert!(clusters.new.run(&[], format!("{LOGIN}\nexit\n")).stdout().contains("SUCCESS"));
}

/// The original session doesn't log in again after changing the PRECO's password.
#[test]
fn translated_script_can_create_users_right_after_activating_the_cluster() {
    let clusters = Clusters::new();
    let session = "loginHSM PRECO admin password\nchangePswd PRECO admin admin_pwd\ny\n\
        createUser CU example_user example_pwd\ny\nquit\n";
    let here = format!("#!/bin/sh\ncloudhsm_mgmt_util <<END\n{session}END\n");
    let notes = format!("The first users:\n/opt/cloudhsm/bin/cloudhsm_mgmt_util\n{session}");
    for script in [session, &here, &notes] {
        clusters.new.run(&["cluster", "init", "--factory"], "");
        let translation = clusters.translate(script);
        assert_eq!(translation.status(), 0, "{}", translation.stdout());
        clusters.run(&translation.stdout());
        assert!(clusters.new.run(&[], format!("{LOGIN}\nexit\n")).stdout().contains("SUCCESS"));
        std::fs::remove_dir_all(clusters.new.path(DEFAULT_STATE_DIR)).unwrap();
    }
}

/// Checks that `translate` finds a session in written instructions, where one line starts
/// `key_mgmt_util` and the following lines are the commands to type.
#[test]
fn written_instructions_are_translated_to_a_shell_script() {
    let clusters = Clusters::new();
    let lines = [LOGIN, "genSymKey -t 31 -s 32 -l noted", "exit"];
    let tool = "/opt/cloudhsm/bin/key_mgmt_util";
    let with = |begin: &str| lines.map(|line| format!("{begin}{line}\n")).concat();
    for notes in [
        format!("{tool}\n{}", with("")),
        format!("$ {tool}\n{}echo done\n", with("Command:  ")),
        format!("First, make a key:\n$ sudo {tool}\n{}Then go on.\n", with("> ")),
        format!("1. Make a key:\n2. {tool}\n{}", with("3. ")),
        format!("# Keys\nDon't forget `one`:\n```\n{tool}\n{}```\n", with("")),
        format!("Keys\n<pre>{tool}\n{LOGIN}</pre>\nIt's a key\n<pre>{}</pre>\n", lines[1]),
        format!("{tool}\n{LOGIN}\n{}\necho done\n", lines[1]),
        format!("{tool}\r\n{}", with("").replace('\n', "\r\n")),
    ] {
        let translation = clusters.translate(&notes);
        let text = translation.stdout();
        let command = "cloudhsm-cli key generate-symmetric aes --label noted";
        assert!(translation.status() == 0 && text.matches(command).count() == 1, "{notes}\n{text}");
        assert_eq!(text.contains("\necho done"), notes.contains("\necho done"), "{text}");
        clusters.new.write("result", &text);
        assert!(clusters.new.shell("sh -n result").status.success(), "{text}");
    }
    let open = format!("{tool}\nloginHSM -u CU -s <app user> -p <password>\nfindKey\nexit\n");
    let text = clusters.translate(&open).stdout();
    assert!(text.contains("\"${APP_USER:?Set it first}\"\n"), "{text}");
    assert!(text.contains("CLOUDHSM_PIN=\"$APP_USER\":\"$PASSWORD\"\n"), "{text}");
}

#[test]
fn translation_strips_html_tags_unless_a_script_prints_them() {
    let clusters = Clusters::new();
    let call = format!("key_mgmt_util singlecmd {LOGIN} findKey");
    for source in [
        format!("Keys\n<pre>\nkey_mgmt_util\n{LOGIN}\nfindKey\nexit\n</pre>\n"),
        format!("<pre>{call}</pre>\n"),
        format!("echo '<pre>'\necho '</pre><pre>'\necho '</pre>'\n{call}\n"),
        format!("echo '\n<pre>\n</pre>'\n{call}\n"),
    ] {
        let translation = clusters.translate(&source);
        let text = translation.stdout();
        assert!(translation.status() == 0 && text.contains("cloudhsm-cli key list"), "{text}");
        assert_eq!(text.contains("<pre>"), source.starts_with("echo"), "{text}");
    }
}

#[test]
fn pipeline_is_not_translated_if_its_input_variable_may_have_been_reassigned() {
    let clusters = Clusters::new();
    let set = format!("out=$(key_mgmt_util singlecmd {LOGIN} genSymKey -t 31 -s 32 -l a)");
    let filter = "echo \"$out\" | grep 'Key Handle' | awk '{print $NF}'";
    for (script, is_translated) in [
        ("SET; out=$(cat old); FILTER", false),
        ("SET; out+=more; FILTER", false),
        ("SET; read -r out; FILTER", false),
        ("SET; read -r \"out\"; FILTER", false),
        ("SET; echo Logging out; mkdir out; date > out; FILTER", true),
        ("SET; for out in a b; do FILTER; done", false),
        ("SET; for n in 1 2; do FILTER; out=$(cat old); done", false),
        ("load() { out=$(cat old); }; SET; load; FILTER", false),
        ("SET; show() { FILTER; }; out=$(cat old); show", false),
        ("out=$(cat old); [ -s old ] || SET; FILTER", false),
        ("out=$(cat old); if [ -s old ]; then SET; else FILTER; fi", false),
        ("out=$(cat old); SET; if true; then FILTER; fi; out=$(cat old)", true),
        ("for n in 1 2; do SET; FILTER; out=$(cat old); done", true),
        ("load() { local out=1; }; run() { local out; SET; load; FILTER; }; run", true),
        ("out=''; if true; then SET; fi; FILTER", true),
        ("SET; out=$(FILTER)", true),
        ("SET; for n in 1 2; do FILTER; SET; done", true),
    ] {
        let source = script.replace("SET", &set).replace("FILTER", filter);
        let translation = clusters.translate(&format!("#!/bin/bash\n{source}\n"));
        let text = translation.stdout();
        assert_eq!(translation.status() == 0, is_translated, "{script}\n{text}");
        assert_eq!(text.contains(filter), !is_translated, "{script}\n{text}");
    }
}

#[test]
fn prose_between_commands_is_commented_out_and_shell_commands_are_kept() {
    let clusters = Clusters::new();
    let translated = |line: &str, between: &str| {
        let session = format!("key_mgmt_util\n{between}{LOGIN}\n{between}findKey\nexit\n");
        let translation = clusters.translate(&format!("{line}\n{session}"));
        assert_eq!(translation.status(), 0, "{line}\n{}", translation.stdout());
        translation.stdout()
    };
    for sentence in [
        "then make a key", "make a key", "create users", "keys:", "- log in as alice",
        "don't forget this.", "2. now go on", "wait for the client",
    ] {
        let text = translated(sentence, &format!("{sentence}\n"));
        assert!(text.contains(&format!("# {sentence}\n")) && text.contains("key list"), "{text}");
    }
    for command in [
        "echo this is the end", "cp a backup", "make install", "service nginx start", "mytool a b",
        "du .", "check --all", "sudo make a key",
    ] {
        assert!(translated(command, "").lines().any(|line| line == command), "{command}");
    }
}

/// When `translate` can't convert a command, such as one run through `ssh`, it must not suggest
/// deleting it. Following that advice would drop a step from the script.
#[test]
fn user_is_not_advised_to_delete_an_untranslatable_command() {
    let clusters = Clusters::new();
    let call = "/opt/cloudhsm/bin/cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg";
    for line in [
        format!("ssh admin@client \"{call} < users.txt\""),
        format!("docker exec -i client {call} < users.txt"),
        format!("kubectl exec -i client -- {call} < users.txt"),
        format!("bash -c '{call} < users.txt'"),
        format!("yes | {call}"),
        format!("tmux new -d '{call}'"),
        format!("{call} <<END\nserver 0\nlistUsers\nEND"),
        String::from("cp cloudhsm_mgmt_util.cfg /etc && important"),
    ] {
        let translation = clusters.translate(&format!("#!/bin/sh\n{line}\n"));
        let text = translation.stdout().to_lowercase();
        let advises =
            ["remove this", "remove it", "delete this."].iter().any(|it| text.contains(it));
        assert!(translation.status() == 1 && !advises, "{text}");
    }
}

/// A translation must not run commands that the original session skipped.
#[test]
fn commands_canceled_at_the_confirmation_prompt_or_sent_after_quit_are_omitted() {
    let clusters = Clusters::new();
    let lines = "loginHSM CO admin admin_pwd\ncreateUser CU carol example_pwd\nn\n\
        createUser CU dave example_pwd\ny\nquit\ndeleteUser CU bob\n";
    let recording = clusters.old.run(&["--echo", "cloudhsm_mgmt_util"], lines).stdout();
    for script in [lines, &recording] {
        let translation = clusters.translate(script).stdout();
        assert!(translation.contains("user create --username dave"), "{translation}");
        assert!(!translation.contains("carol") && !translation.contains("bob"), "{translation}");
    }
}

#[test]
fn translated_search_finds_as_many_keys_as_the_original() {
    let clusters = Clusters::new();
    let new = &clusters.new;
    let keys = "genSymKey -t 31 -s 16 -l one -id ab\ngenSymKey -t 16 -s 16 -l two\n\
        genRSAKeyPair -m 2048 -e 65537 -l pair\ngetAttribute -o 8 -a 288 -out modulus\n\
        getAttribute -o 6 -a 371 -out check";
    new.run(&[], format!("{LOGIN}\n{keys}\nexit\n"));
    // `getAttribute` writes the value on the second line of its output file.
    let value = |name: &str| new.read(name).lines().nth(1).unwrap().to_owned();
    new.write("m", value("modulus"));
    let check_value = value("check");
    for (filter, count) in [
        ("", 4),
        ("-c 3", 1),
        ("-c 4 -t 16", 1),
        ("-l pair", 2),
        ("-id ab", 1),
        ("-idx 6162", 1),
        ("-sess 0", 4),
        ("-sess 1", 0),
        ("-m m", 2),
        (&*format!("-kcv {check_value}"), 1),
    ] {
        let lines = format!("{LOGIN}\nfindKey {filter}\nexit\n");
        let old = new.run(&[], &lines).stdout();
        assert!(old.contains(&format!("number of keys present {count}")), "{filter}: {old}");
        let translation = clusters.translate(&lines);
        assert_eq!(translation.status(), 0);
        let printed = clusters.run(&translation.stdout());
        assert!(printed.contains(&format!("\"total_key_count\": {count}")), "{filter}: {printed}");
    }
}

#[test]
fn translation_does_not_allow_shell_injection() {
    let clusters = Clusters::new();
    for script in [
        "key_mgmt_util <<'END'\ngenSymKey -t 31 -s 32 -l $(touch${IFS}pwned)\nEND\n",
        "key_mgmt_util <<END\ngenSymKey -t 31 -s 32 -l 'x\";touch pwned;echo \"$y'\nEND\n",
        "findKey -idx \"1;touch pwned\"\nfindKey -kcv \"$(touch pwned)\"\n",
        "getUserInfo 'a\";touch pwned;\"'\n",
        "echo hi # old: key_mgmt_util singlecmd sign -f m -k 7 -m 1 -out pwned\n",
        "echo 'key_mgmt_util singlecmd getAttribute -o 7 -a 3 -out pwned'\n",
        "key_mgmt_util <<'END'\ngenSymKey -t 31 -s 32 -l \"web shell touch pwned # 2\"\nEND\n",
        "# keys for <<PROJECT>>\nlistUsers\ngenSymKey -t 31 -s 32 -l $(touch${IFS}pwned)\n",
        "# was: key_mgmt_util singlecmd x\ngenSymKey -t 31 -s 32 -l a;touch${IFS}pwned\n",
        "key_mgmt_util <<'END'\nlistUsers\n  END\ntouch pwned\nEND\n",
        "echo 'Usage:\n key_mgmt_util singlecmd deleteKey -k $(touch${IFS}pwned)\n # a'\n",
        "if key_mgmt_util <<END; then\ngetAttribute -o 7 -a 3 -out pwned\nEND\ntrue; fi\n",
    ] {
        let text = clusters.translate(script).stdout();
        clusters.new.shell(&text);
        assert!(!clusters.new.path("pwned").exists(), "{script}\n{text}");
    }
}

/// Conditions, functions, nested quotes and comments around a call must survive its translation.
#[test]
fn translations_are_valid_shell_scripts() {
    let clusters = Clusters::new();
    for script in [
        "if true; then\nkey_mgmt_util <<END\nloginStatus\nexit\nEND\nfi\n",
        "key_mgmt_util singlecmd genRSAKeyPair -m 2048 -e 65537 -l \"$(date \"+%F;%T\")\"\n",
        "key_mgmt_util singlecmd listUsers # log in C:\\tmp\\\necho important\n",
        "f() {\n  key_mgmt_util singlecmd listUsers\n}\nfor a in 1 2; do f; done\n",
    ] {
        let script = format!("#!/bin/sh\n{script}");
        let translation = clusters.translate(&script);
        assert_eq!(translation.status(), 0, "{}", translation.stdout());
        clusters.new.write("result", translation.stdout());
        let checked = clusters.new.shell("sh -n result");
        assert!(checked.status.success(), "{}", translation.stdout());
        let is_important = |text: &str| text.lines().any(|line| line == "echo important");
        assert_eq!(is_important(&translation.stdout()), is_important(&script));
    }
}

#[test]
fn translate_command_does_not_crash_on_malformed_or_pathological_scripts() {
    let clusters = Clusters::new();
    let call =
        "keys=$(key_mgmt_util singlecmd loginHSM -u CU -s bob -p example_pwd findKey -l $v40)";
    for end in ["\nexport", "\nreadonly", "\nunset", ")", " \\", "\ncase \\\na in a) ;; esac"] {
        clusters.translate(&format!("#!/bin/bash\n{call}{end}"));
    }
    // Each variable is twice as long as the one before it.
    let doubled = |at| format!("v{}=$v{at}$v{at}\n", at + 1);
    let variables: String = (0..40).map(doubled).collect();
    clusters.translate(&format!("#!/bin/sh\nv0=ab\n{variables}{call}\n"));
}

#[test]
fn archive_appended_to_a_script_is_preserved() {
    let scratch = Scratch::new();
    let archive = b"\x1f\x8b\x08\0\xff\nkey\0";
    let script = b"#!/bin/sh\nkey_mgmt_util singlecmd listUsers\nexit\n";
    scratch.write("old", [&script[..], archive].concat());
    let translation = scratch.run(&["translate", "old"], "").0.stdout;
    let text = String::from_utf8_lossy(&translation);
    assert!(text.contains("cloudhsm-cli user list") && translation.ends_with(archive), "{text}");
    // The archive at the end must also be preserved if 17 MiB of padding takes the file over the
    // size limit for scripts.
    scratch.write("long", [script, &vec![0; 17 << 20][..], archive].concat());
    let translation = scratch.run(&["translate", "long"], "").0.stdout;
    assert!(translation.len() > 17 << 20 && translation.ends_with(archive));
    scratch.write("program", b"\x7fELF\x02\0key_mgmt_util\n\0");
    assert_eq!(scratch.run(&["translate", "program"], "").status(), 2);
}

#[test]
fn translated_configure_command_keeps_the_hsm_address() {
    let clusters = Clusters::new();
    for option in ["-a", "--cmu"] {
        let old = format!("#!/bin/sh\nsudo -E /opt/cloudhsm/bin/configure {option} 10.0.0.9\n");
        let new = clusters.translate(&old).stdout();
        assert!(new.contains("sudo -E /opt/cloudhsm/bin/configure-cli -a 10.0.0.9\n"), "{new}");
        assert_eq!(new.contains("configure-pkcs11"), option == "-a", "{new}");
    }
}

/// In Client SDK 3, one `configure` call set up both the tools and the libraries. The translation
/// needs a separate call for each library.
#[test]
fn translation_adds_a_configure_call_for_each_library_that_the_script_uses() {
    let clusters = Clusters::new();
    for (program, tool) in [
        ("exec signer --module /opt/cloudhsm/lib/libcloudhsm_pkcs11.so", "configure-pkcs11"),
        ("openssl req -engine cloudhsm -new -key web.key", "configure-dyn"),
        ("exec java -jar signer.jar", "configure-jce"),
    ] {
        for (call, line) in [
            ("configure -a $IP", format!("configure-cli -a $IP &&\n  {tool} -a $IP\n")),
            (
                "configure -a $IP || exit",
                format!("{{ configure-cli -a $IP && {tool} -a $IP; }} || exit\n"),
            ),
            (
                "configure --ssl --pkey key --cert crt",
                format!("{tool} --server-client-cert-file crt --server-client-key-file key\n"),
            ),
        ] {
            let translation = clusters.translate(&format!("#!/bin/sh\n{call}\n{program}\n"));
            let text = translation.stdout();
            assert!(translation.status() == 0 && text.contains(&line), "{text}");
        }
    }
}

#[test]
fn translate_command_fails_if_a_call_cannot_be_converted_safely() {
    let clusters = Clusters::new();
    for line in [
        "key_mgmt_util singlecmd findKey -l a | grep -q 'Total number of keys present 0' && echo x",
        "key_mgmt_util singlecmd deleteKey -k 6 | grep -qv SUCCESS && echo failed",
        "key_mgmt_util singlecmd findKey | grep 'Key Handle' > handles",
        "key_mgmt_util singlecmd listUsers > users",
        "k=`key_mgmt_util singlecmd findKey | grep 'Key Handle'`",
        "key_mgmt_util < commands",
        "ssh host key_mgmt_util <<END\nlistUsers\nEND",
        "k=$(key_mgmt_util singlecmd genRSAKeyPair -m 2048 -e 65537 -l a | grep 'key handle' | tail -1)",
        "[[ $(key_mgmt_util singlecmd findKey -l a) == *SUCCESS* ]]",
        "key_mgmt_util singlecmd getAttribute -o \"$k\" -a 3 -out a | tee b",
        "cloudhsm_mgmt_util singlecmd getUserInfo \"$who\"",
        "# key_mgmt_util singlecmd loginHSM -u CU -s bob -p hunter3 listUsers",
    ] {
        let translation = clusters.translate(&format!("#!/bin/sh\n{line}\n"));
        let text = translation.stdout();
        assert!(translation.status() == 1 && text.contains("# TODO"), "{line}: {text}");
    }
}

#[test]
fn command_without_an_equivalent_gets_a_todo_with_advice() {
    let clusters = Clusters::new();
    for (line, advice) in [
        ("genDSAKeyPair -m 2048 -l x", "support DSA keys"),
        ("genECCKeyPair -i 8 -l x", "prime curve"),
        ("genECCKeyPair -i 1 -l x", "prime curve"),
        ("genSymKey -t 21 -s 24 -l x", "Use AES"),
        ("genSymKey -t 18 -s 24 -l x", "Use AES"),
        ("genSymKey -t 31 -s 32 -l x -u 99", "the name of user 99"),
        ("genSymKey -t 31 -s 32 -l x -sess", "It is now persistent"),
        ("genPBEKey -l x -p se:cret -s salt -c 1000", "passwords"),
        ("imSymKey -f x -w 6 -t 31 -l y", "plaintext"),
        ("exportPrivateKey -k 6 -w 7 -out x", "plaintext"),
        ("wrapKey -k 6 -w 7 -m 9 -out x", "no equivalent of -m 9"),
        ("wrapKey -k 6 -w 4 -out x", "built-in wrapping key"),
        ("deleteKey -k 6", "key 6 is the right key"),
        ("sign -f x -k 6 -m 17 -out s", "r and s"),
        ("getToken -n 5 -k 6 -u x -f y", "--approval"),
        ("genSymKey -t 31 -l x", "-s is missing"),
        ("secret", "Line 1 of the old script doesn't start with a known command"),
        (
            "key_mgmt_util <<END\nlistUsers\nsecret\nEND",
            "Line 2 of the session below doesn't start with a known",
        ),
        ("#!/bin/sh\nkey_mgmt_util scriptfile x", "translate that file"),
        ("key_mgmt_util singlecmd $LOGIN findKey", "Spell it out"),
        ("key_mgmt_util singlecmd findKey | wc -l", "matched_keys"),
        ("key_mgmt_util singlecmd deleteKey -k $1 | wc -l", ".error_code is 0"),
        ("loginHSM -u CU -s x -p se:cret", "colon"),
    ] {
        let translation = clusters.translate(line);
        // Comments are wrapped, so join their lines before searching.
        let text = translation.stdout().replace("\n# ", " ");
        assert!(text.contains("TODO") && text.contains(advice), "{line}: {text}");
        assert!(!text.contains("se:cret") && !text.contains("# secret"), "{text}");
        assert_eq!(translation.status(), 1, "{line}");
    }
    assert_eq!(clusters.new.run(&["translate", "nothing"], "").status(), 2);
}

/// `cloudhsm-cli` lists only ten keys by default.
#[test]
fn translated_search_can_list_more_than_ten_keys() {
    let clusters = Clusters::new();
    let keys: String = (0..12).map(|at| format!("genSymKey -t 31 -s 16 -l {at}\n")).collect();
    let translation = clusters.translate(&format!("{LOGIN}\n{keys}findKey\n"));
    let printed = clusters.run(&translation.stdout());
    assert!(printed.contains("\"returned_key_count\": 12"), "{printed}");
}

/// Translates a script that has one login as carol for each entry in `passwords`.
fn translate_logins(clusters: &Clusters, passwords: &[String]) -> String {
    let call =
        |word| format!("key_mgmt_util singlecmd loginHSM -u CU -s carol -p {word} findKey\n");
    let calls: String = passwords.iter().map(call).collect();
    clusters.translate(&format!("#!/bin/sh\n{calls}")).stdout()
}

/// The translated script must still log in with the same password as the original.
#[test]
fn translation_hides_a_password_that_is_the_default_value_of_a_variable() {
    let clusters = Clusters::new();
    // `shell` sets CAROL_PASSWORD to this password.
    let defaults = ["sesame-sesame", "\"sesame-sesame\""];
    let forms = [
        "${PIN@}",
        "\"${PIN@}$UNSET\"",
        "\"${UNSET@}-${PIN@}\"",
        "\"${PIN@}\"",
        "\"${UNSET:-${PIN@}}\"",
        "\"${UNSET:-\"${PIN@}\"}\"",
    ];
    for operator in ["-", ":-", "=", ":=", "+", ":+"] {
        for (form, default) in forms.iter().flat_map(|form| defaults.map(|it| (form, it))) {
            let word = form.replace('@', &format!("{operator}{default}"));
            let translation = translate_logins(&clusters, std::slice::from_ref(&word));
            assert!(!translation.contains("sesame"), "{translation}");
            let print_pin = "sh -c 'echo \"$CLOUDHSM_PIN\"'";
            let new = translation.replace("cloudhsm-cli key", print_pin);
            let old = format!("CLOUDHSM_PIN=carol:{word} {print_pin}");
            for setting in ["unset PIN", "PIN=", "PIN=override"] {
                let run = |script| clusters.run(&format!("{setting}\n{script}\necho \"$PIN\""));
                assert_eq!(run(&new), run(&old), "{setting}\n{translation}");
            }
        }
    }
}

#[test]
fn translation_replaces_each_distinct_password_with_its_own_variable() {
    let words = ["${A:-hunter2_a}", r"${B:-hunter2\}b}", "hunter2_a"].map(String::from);
    let translation = translate_logins(&Clusters::new(), &words);
    for expected in [
        r#"carol:${A:-"${CAROL_PASSWORD:?}"} "#,
        r#"carol:${B:-"${CAROL_PASSWORD_2:?}"} "#,
        r#"carol:"${CAROL_PASSWORD:?}" "#,
    ] {
        assert!(translation.contains(expected), "{translation}");
    }
}

#[test]
fn translation_keeps_a_shell_expansion_that_contains_no_secret_password() {
    let words = ["${A:-}", "${A:-$B}", "${A:-$(cat pin)}", "${A:?unset}", "${A:-example_pwd}"];
    let words = words.map(|word| format!("\"{word}\""));
    let translation = translate_logins(&Clusters::new(), &words);
    for word in words {
        assert!(translation.contains(&format!("carol:{word} ")), "{translation}");
    }
}

/// A digit, a quote or a percent sign counts as unsafe.
#[test]
fn translation_keeps_a_sed_command_that_adds_an_unsafe_prefix_to_a_handle() {
    let clusters = Clusters::new();
    for (text, is_kept) in [("key-", false), ("%", true), ("1", true), ("'", true)] {
        let script = format!(
            "#!/bin/sh\nkey_mgmt_util singlecmd {LOGIN} genSymKey -t 31 -s 16 -l a \\\n\
             | grep 'Key Handle' | sed \"s/.*: /{text}/\" | tr -d '\\n'\n"
        );
        let translation = clusters.translate(&script).stdout();
        assert_eq!(translation.contains("| sed "), is_kept, "{translation}");
    }
}

#[test]
fn translation_masks_passwords_in_commented_out_commands() {
    let lines = "# loginHSM -u CU -s bob -p hunter2_a\n  #createUser CU eve hunter2_b\nlistUsers\n";
    let translation = Clusters::new().translate(lines).stdout();
    assert!(translation.contains("# loginHSM -u CU -s bob -p ********\n"), "{translation}");
    assert!(!translation.contains("hunter2"), "{translation}");
}

#[test]
fn translated_search_can_list_as_many_keys_as_an_hsm_holds() {
    let translation = Clusters::new().translate("findKey\n").stdout();
    let (_, rest) = translation.split_once("--max-items ").unwrap();
    let limit: u64 = rest.split_whitespace().next().unwrap().parse().unwrap();
    assert!(limit >= kmu_hsm::HsmType::Hsm2m.room_for_keys().0, "{translation}");
}

#[test]
#[ignore = "needs xxd"]
fn translation_passes_a_long_iv_as_a_single_argument() {
    let clusters = Clusters::new();
    clusters.write("iv", &"a".repeat(64));
    let line = "unWrapKey -f wrapped -w 7 -noheader -kc 4 -kt 31 -l x -m 10 -iv_file iv\n";
    let translation = clusters.translate(line).stdout();
    std::fs::remove_file(clusters.new.path("bin/cloudhsm-cli")).unwrap();
    clusters.new.write_script("bin/cloudhsm-cli", "#!/bin/sh\necho \"$@\"\n");
    let arguments =
        clusters.run(&format!("CLOUDHSM_ROLE=unused CLOUDHSM_PIN=unused\n{translation}"));
    assert!(arguments.contains(&"61".repeat(64)), "{arguments}");
}

#[test]
fn default_password_of_an_array_or_indirect_expansion_is_not_copied() {
    let words =
        ["${PINS[0]:-hunter2}", "${!NAME:-hunter2}", "${A:-hunter2${N}}", "${A:-'}hunter2'}"];
    let translation = translate_logins(&Clusters::new(), &words.map(String::from));
    assert!(!translation.contains("hunter2"), "{translation}");
    assert_eq!(translation.matches(":?}\"} cloudhsm-cli").count(), words.len(), "{translation}");
}

#[test]
fn translated_session_reports_a_wrong_password() {
    let clusters = Clusters::new();
    let session = "loginHSM -u CU -s alice -p wrong_pwd\nlistUsers\nfindKey\nexit";
    let script = format!("#!/bin/sh\nkey_mgmt_util <<END\n{session}\nEND\n");
    let translation = clusters.translate(&script).stdout();
    let mut command = clusters.new.program("sh");
    command.args(["-c", &translation]).env("ALICE_PASSWORD", "wrong_pwd");
    let finished = Finished(command.output().unwrap());
    assert_eq!(finished.stderr().matches("\"error_code\": 1").count(), 1, "{translation}");
}

#[test]
fn sentence_that_mentions_a_pre_tag_does_not_start_a_code_block() {
    let runbook = format!(
        "Do not use <pre> tags in this wiki.\n\n$ key_mgmt_util singlecmd {LOGIN} findKey\n"
    );
    let translation = Clusters::new().translate(&runbook).succeeded();
    assert!(translation.contains("# Do not use <pre> tags"), "{translation}");
}

#[test]
fn value_that_resembles_a_command_changes_nothing_else_in_the_translation() {
    let clusters = Clusters::new();
    for (script, value) in [
        ("sign -f 'VALUE' -k 7 -m 1 -out signature\n", "my ecdsa notes"),
        ("verify -f 'VALUE' -k 6 -m 1 -s signature\n", "my ecdsa notes"),
        ("findKey -l 'VALUE'\n", "cloudhsm-cli user list"),
        ("#!/bin/sh\nkey_mgmt_util singlecmd findKey -l 'VALUE' > /dev/null\n", "old > new"),
    ] {
        let translate = |value: &str| {
            clusters.translate(&script.replace("VALUE", value)).stdout().replace(value, "VALUE")
        };
        assert_eq!(translate(value), translate(&value.replace(|it| it != ' ', "x")));
    }
}

#[test]
fn refused_change_of_extractable_does_not_become_one_that_succeeds() {
    let scratch = Scratch::new();
    scratch.write("old.txt", "loginHSM CU alice example_pwd\nsetAttribute 6 354 0\ny\nA\nquit\n");
    let finished = scratch.run(&["translate", "old.txt"], "");
    let script = finished.stdout();
    assert!(finished.status() == 1 && script.contains("permanently"), "{script}");
    assert!(!script.contains("--name extractable"), "{script}");
}
