//! Parses fault lines: the one-line fault injection rules in `--fault`, the `--faults` file and the
//! cluster file. A line either changes the cluster's state, like `node 1 down`, or injects a fault
//! into matching requests, like `sign: code 0xbc`.

use kmu_hsm::fault::{Fault, OPERATIONS, Stop, Target};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::{Node, Settings};

use crate::options::FindCommand;
use crate::run::{Run, numbered_target};
use crate::{cryptoki, ineffective, typography};

/// The Java classes that an injected fault can target, as in `Cipher: down`. The command-line tools
/// and the other libraries ignore such faults.
pub const JAVA_CLASSES: [&str; 10] = [
    "AuthProvider", "Cipher", "KeyAgreement", "KeyFactory", "KeyGenerator", "KeyPairGenerator",
    "KeyStore", "Mac", "SecretKeyFactory", "Signature",
];

/// The fault target for Java's `SecureRandom`, as in `SecureRandom: down`. General targets, such as
/// `any` or `read`, don't match that class.
pub const SECURE_RANDOM: &str = "SecureRandom";

/// Parses one line of fault injection syntax, such as `sign: down` or `node 1 down`, and applies it
/// to `settings`. Blank lines and `#` comments are ignored.
///
/// # Errors
/// If the line is invalid, in which case `settings` is unchanged.
pub fn apply(line: &str, settings: &mut Settings, find_command: FindCommand) -> Result<(), String> {
    apply_trimmed(line.trim(), settings, find_command)
        .map_err(|reason| typography::explain_line(&reason, line))
}

/// Applies a fault such as `sign: down`, or a state such as `node 1 down`.
fn apply_trimmed(
    line: &str,
    settings: &mut Settings,
    find_command: FindCommand,
) -> Result<(), String> {
    if line.is_empty() || line.starts_with('#') {
        return Ok(());
    }
    let Some((target, keywords)) = line.split_once(':') else {
        return change_state(line, settings);
    };

    let fault = parse_fault(target.trim(), keywords, find_command)?;
    if let Some(id) = fault.node
        && !settings.nodes.iter().any(|node| node.id == id)
    {
        return Err(format!("there is no node {id}"));
    }
    settings.faults.push(fault);
    Ok(())
}

/// Applies a line without a colon, such as `node 1 down`.
fn change_state(line: &str, settings: &mut Settings) -> Result<(), String> {
    let mut words = line.split_whitespace();
    match words.next() {
        Some("node") => change_node(&mut words, settings),
        Some("max_keys") => {
            let max_keys = number_after("max_keys", &mut words)?;
            expect_end(words)?;
            settings.max_keys = max_keys;
            Ok(())
        }
        Some(state @ ("unreachable" | "reachable")) => {
            expect_end(words)?;
            settings.unreachable = state == "unreachable";
            Ok(())
        }
        // Don't echo the line: the user may have passed the wrong file, which could contain
        // passwords.
        _ => {
            let expected = "expected a fault with a colon, or a state such as `node 1 down`";
            Err(String::from(expected))
        }
    }
}

/// Suggests a correction if `word` looks like a misspelled fault target: a PKCS#11 function, a Java
/// class, or a request category such as `login`.
///
/// kmu's libraries warn about an unknown target only if there is a suggestion. A word without one
/// may be a valid command of the command-line tools.
#[must_use]
pub fn misspelled_target(word: &str) -> Option<&'static str> {
    let groups = OPERATIONS.map(|(name, _)| name).into_iter().chain(["any"]);
    let known = groups.chain(cryptoki::FUNCTIONS).chain(JAVA_CLASSES).chain([SECURE_RANDOM]);
    ineffective::closest_match(word, known)
}

fn expect_end<'a>(mut words: impl Iterator<Item = &'a str>) -> Result<(), String> {
    match words.next() {
        Some(word) => Err(format!("unexpected word {word:?}")),
        None => Ok(()),
    }
}

/// Applies the words after `node`, such as `1 down`. After an error, the node is unchanged.
fn change_node<'a>(
    words: &mut impl Iterator<Item = &'a str>,
    settings: &mut Settings,
) -> Result<(), String> {
    let id = number_after("node", words)?;
    let mut words = words.peekable();
    if words.peek().is_none() {
        return Err(format!("node {id}: expected a state, such as `down`"));
    }

    let Some(node) = settings.nodes.iter_mut().find(|node| node.id == id) else {
        // Try the words on a scratch node, so that a syntax error is reported first.
        apply_node_states(&mut Node::new(id), words)?;
        return Err(format!("there is no node {id}"));
    };

    let mut changed_node = node.clone();
    apply_node_states(&mut changed_node, words)?;
    changed_node.check()?;
    *node = changed_node;
    Ok(())
}

fn apply_node_states<'a>(
    node: &mut Node,
    mut words: impl Iterator<Item = &'a str>,
) -> Result<(), String> {
    while let Some(word) = words.next() {
        match word {
            "up" | "down" => {
                node.up = word == "up";
                node.down_after = None;
                node.up_after = None;
            }
            "read_only" | "writable" => node.read_only = word == "read_only",
            "down_after" => node.down_after = Some(number_after(word, &mut words)?),
            "up_after" => node.up_after = Some(number_after(word, &mut words)?),
            "synchronization_delay" => node.synchronization_delay = number_after(word, &mut words)?,
            _ => {
                return Err(format!(
                    "unknown word {word:?}; expected up, down, read_only, writable, down_after, \
                     up_after or synchronization_delay"
                ));
            }
        }
    }
    Ok(())
}

/// Parses the part of a fault line before the colon.
fn parse_target(word: &str, find_command: FindCommand) -> Result<Target, String> {
    if word == "any" {
        return Ok(Target::Any);
    }
    if let Some((_, operation)) = OPERATIONS.iter().find(|(name, _)| *name == word) {
        return Ok(Target::Operation(*operation));
    }
    if cryptoki::is_function(word) {
        let unknown = || format!("{word:?} isn't a PKCS#11 function that asks the cluster");
        return cryptoki::function(word).map(Target::Command).ok_or_else(unknown);
    }
    if let Some(class) =
        JAVA_CLASSES.into_iter().chain([SECURE_RANDOM]).find(|class| *class == word)
    {
        return Ok(Target::Command(class));
    }
    // Only `kmu run` numbers the requests, as the target `request N` requires.
    if Run::current().is_some()
        && let Some(request) = numbered_target(word)
    {
        return Ok(Target::Command(request));
    }

    match find_command(word) {
        Some(command) => Ok(Target::Command(command)),
        None => Err(explain_unknown_target(word)),
    }
}

fn explain_unknown_target(word: &str) -> String {
    if numbered_target(word).is_some() {
        return format!("the target {word:?} works only in kmu run");
    }
    if word.starts_with("request") {
        return format!("invalid target {word:?}; expected request N, where N starts at 1");
    }

    let operations = OPERATIONS.map(|(name, _)| name).join(", ");
    format!("unknown command {word:?}; groups of commands are any, {operations}")
}

/// Parses a fault from `target_name`, before the colon, and `keywords`, after it.
///
/// # Errors
/// If a word or a value is invalid, or the keywords can't be combined.
pub(super) fn parse_fault(
    target_name: &str,
    keywords: &str,
    find_command: FindCommand,
) -> Result<Fault, String> {
    let (mut fault, modifiers) = parse_as_written(target_name, keywords, find_command)?;
    check_combination(&fault, &modifiers)?;

    // By default, a fault triggers once.
    if !modifiers.always && fault.times.is_none() {
        fault.times = Some(1);
    }
    fault.check()?;
    Ok(if modifiers.session_lost { fault.losing_session() } else { fault })
}

/// The keywords of a fault line that have no field in [`Fault`].
#[derive(Default)]
struct Modifiers {
    pass: bool,
    always: bool,
    session_lost: bool,
}

/// Parses a fault without checking how its keywords combine. Those that have no field in [`Fault`]
/// are returned as modifiers.
fn parse_as_written(
    target_name: &str,
    keywords: &str,
    find_command: FindCommand,
) -> Result<(Fault, Modifiers), String> {
    let mut fault = Fault {
        target: parse_target(target_name, find_command)?,
        node: None,
        user: None,
        times: None,
        code: None,
        delay: 0,
        down: false,
        stop: None,
    };
    let mut modifiers = Modifiers::default();

    let mut words = keywords.split_whitespace();
    while let Some(word) = words.next() {
        match word {
            "node" => fault.node = Some(number_after(word, &mut words)?),
            "user" => fault.user = Some(value_after(word, &mut words)?.to_owned()),
            "code" => fault.code = Some(code_for(target_name, &mut words)?),
            "delay" => fault.delay = number_after(word, &mut words)?,
            "stop" => fault.stop = Some(parse_stop(value_after(word, &mut words)?)?),
            "session" if words.next() == Some("lost") => modifiers.session_lost = true,
            "times" => fault.times = Some(number_after(word, &mut words)?),
            "down" => fault.down = true,
            "pass" => modifiers.pass = true,
            "always" => modifiers.always = true,
            _ => {
                return Err(format!(
                    "unknown word {word:?}; expected node, user, code, delay, stop, times, down, \
                     session lost, pass or always"
                ));
            }
        }
    }
    Ok((fault, modifiers))
}

fn parse_stop(word: &str) -> Result<Stop, String> {
    match word {
        "before" => Ok(Stop::Before),
        "after" => Ok(Stop::After),
        _ => Err(format!("stop: expected before or after, found {word:?}")),
    }
}

/// Rejects keywords that contradict each other.
fn check_combination(fault: &Fault, modifiers: &Modifiers) -> Result<(), String> {
    let has_node_down_or_stop = fault.node.is_some() || fault.down || fault.stop.is_some();
    let has_code_or_delay = fault.code.is_some() || fault.delay > 0;

    if modifiers.pass && (has_node_down_or_stop || has_code_or_delay) {
        return Err(String::from("pass can't be combined with node, code, delay, down or stop"));
    }
    if modifiers.always && fault.times.is_some() {
        return Err(String::from("times can't be combined with always"));
    }
    if modifiers.session_lost && (has_node_down_or_stop || modifiers.pass) {
        return Err(String::from("session lost can't be combined with node, down, stop or pass"));
    }
    // `Fault` reserves this combination to represent a lost session.
    if fault.loses_session() {
        return Err(String::from("down can't be combined with stop"));
    }
    Ok(())
}

/// Parses the return code in a fault such as `sign: code 0xbc`. If the target `on` is a PKCS#11
/// function, this expects a PKCS#11 error. Otherwise, it expects an HSM return code.
fn code_for<'a>(on: &str, words: &mut impl Iterator<Item = &'a str>) -> Result<ReturnCode, String> {
    if !cryptoki::is_function(on) {
        return Ok(ReturnCode(number_after("code", words)?));
    }

    let word = value_after("code", words)?;
    cryptoki::fault_code(word, parse_number(word))
        .ok_or_else(|| format!("code: expected an error such as CKR_DEVICE_ERROR, found {word:?}"))
}

fn value_after<'a>(
    after: &str,
    words: &mut impl Iterator<Item = &'a str>,
) -> Result<&'a str, String> {
    words.next().ok_or_else(|| format!("{after}: expected a value"))
}

/// Parses the next word as a decimal or `0x` hexadecimal number. `after` is the keyword to show in
/// errors.
fn number_after<'a, N: TryFrom<u64>>(
    after: &str,
    words: &mut impl Iterator<Item = &'a str>,
) -> Result<N, String> {
    let word = value_after(after, words)?;
    parse_number(word).ok_or_else(|| format!("{after}: expected a number, found {word:?}"))
}

fn parse_number<N: TryFrom<u64>>(word: &str) -> Option<N> {
    let number = match word.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16),
        None => word.parse(),
    };
    N::try_from(number.ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::fault::Operation;
    use proptest::prelude::*;

    fn find_command(word: &str) -> Option<&'static str> {
        ["sign", "genECCKeyPair"].into_iter().find(|name| *name == word)
    }

    fn read(line: &str) -> Fault {
        settings(&[line]).faults.remove(0)
    }

    fn settings(lines: &[&str]) -> Settings {
        let mut settings = Settings::default();
        for line in lines {
            apply(line, &mut settings, find_command).unwrap();
        }
        settings
    }

    #[test]
    fn valid_rules_for_injecting_faults_are_parsed() {
        let pass = read("sign: pass");
        assert_eq!(pass, read("sign:"));
        assert_eq!((pass.target, pass.times), (Target::Command("sign"), Some(1)));
        let down = read("genECCKeyPair: node 1 down");
        assert_eq!((down.node, down.down), (Some(1), true));
        let find = read(" find : user alice code 0xbc delay 250 times 3 ");
        assert_eq!(find.target, Target::Operation(Operation::Find));
        assert_eq!((find.code, find.delay, find.times), (Some(ReturnCode(0xbc)), 250, Some(3)));
        assert_eq!(find.user.as_deref(), Some("alice"));
        let always = read("any: stop after code 5 always");
        assert_eq!((always.target, always.times), (Target::Any, None));
        assert_eq!((always.stop, always.code), (Some(Stop::After), Some(ReturnCode(5))));
        let lost = read("sign: session lost code 5 times 2");
        assert_eq!(lost, read("sign: times 2 code 5").losing_session());
        assert!(lost.loses_session() && lost.check().is_ok() && !down.loses_session());
    }

    #[test]
    fn later_cluster_state_directives_override_earlier_ones() {
        let settings = settings(&[
            "node 1 down",
            "node 1 up",
            "node 2 down up_after 0x10 read_only synchronization_delay 7",
            "max_keys 10",
            "unreachable",
            "reachable",
            "sign: down",
        ]);
        assert_eq!(settings.nodes[1], Node::new(1));
        let expected = Node {
            up: false,
            up_after: Some(16),
            read_only: true,
            synchronization_delay: 7,
            ..Node::new(2)
        };
        assert_eq!(settings.nodes[2], expected);
        assert_eq!((settings.max_keys, settings.unreachable), (10, false));
        assert_eq!(settings.faults, [read("sign: down")]);
    }

    #[test]
    fn comments_and_blank_lines_are_ignored() {
        assert_eq!(settings(&[" # node 1 down", "  "]).nodes, Settings::default().nodes);
    }

    #[test]
    fn invalid_fault_rule_is_rejected_with_a_reason() {
        for (line, expected) in [
            ("sing: down", "unknown command \"sing\""),
            ("request 0: down", "expected request N, where N starts at 1"),
            ("request: down", "expected request N"),
            ("request3: down", "expected request N"),
            ("node 1", "node 1: expected a state, such as `down`"),
            ("node one down", "node: expected a number, found \"one\""),
            ("node 1 sideways", "unknown word \"sideways\"; expected up, down"),
            ("node 256 down", "node: expected a number, found \"256\""),
            ("genECCKeyPair node 1 down", "expected a fault with a colon"),
            ("max_keys", "max_keys: expected a value"),
            ("max_keys 1 2", "unexpected word \"2\""),
            ("reachable not", "unexpected word \"not\""),
            ("C_Sing: down", "\"C_Sing\" isn't a PKCS#11 function that asks the cluster"),
            ("C_Sign: code CKR_OK", "expected an error such as CKR_DEVICE_ERROR, found \"CKR_OK\""),
            ("sign: code", "code: expected a value"),
            ("sign: code 0x", "code: expected a number, found \"0x\""),
            ("sign: code 0x100000000", "code: expected a number"),
            ("sign: stop now", "stop: expected before or after, found \"now\""),
            ("sign: pass down", "pass can't be combined with node, code, delay, down or stop"),
            ("sign: pass node 1", "pass can't be combined with node, code, delay, down or stop"),
            ("sign: down times 2 always", "times can't be combined with always"),
            ("sign: down code 5", "neither answers nor stops"),
            ("sign: down stop before", "down can't be combined with stop"),
            ("sign: session", "down, session lost, pass or always"),
            ("sign: lost", "down, session lost, pass or always"),
            ("sign: session lost node 1", "session lost can't be combined with node, down, stop"),
            ("sign: stop after session lost", "session lost can't be combined with"),
            ("sign: fall", "unknown word \"fall\"; expected node"),
            (": down", "unknown command \"\""),
            ("node 9 down", "there is no node 9"),
            ("sign: node 9 down", "there is no node 9"),
            ("node 1 down down_after 5", "makes no sense on a node that is down"),
            ("node 1 down_after 5 up_after 5", "up_after must be later than down_after"),
        ] {
            let reason = apply(line, &mut Settings::default(), find_command).unwrap_err();
            assert!(reason.contains(expected), "{line}: {reason}");
        }
    }

    fn word() -> impl Strategy<Value = String> {
        let known = "node user code delay stop times down pass always up read_only writable \
                     up_after down_after synchronization_delay max_keys unreachable reachable : # \
                     sign: any: create: before after session lost 0 1 0x 0xbc 18446744073709551616 -1 alice";
        let known: Vec<_> = known.split_whitespace().map(str::to_owned).collect();
        prop_oneof![9 => proptest::sample::select(known), 1 => "\\PC{0,8}"]
    }

    proptest! {
        #[test]
        fn applying_arbitrary_text_as_a_fault_rule_never_panics(
            words in proptest::collection::vec(word(), 0..10), text in "\\PC*"
        ) {
            for line in [words.join(" "), text] {
                let _ = apply(&line, &mut Settings::default(), find_command).is_ok();
            }
        }
    }
}
