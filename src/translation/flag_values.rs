//! The values of a `key_mgmt_util` command's flags. Only literal values are validated, because the
//! shell expands the others at run time, and files may not exist yet.

use super::key_names::reject_key_name;
use super::word::ShellWord;
use crate::tools::key_mgmt_util::language::{AnyFlag, Argument, Command, ValueHint};

pub struct Flags(Vec<(&'static str, ShellWord)>);

impl Flags {
    /// Reads the arguments that follow the name of `command`.
    pub fn read(command: &'static Command, words: &[ShellWord]) -> Result<Self, String> {
        let mut flags = Vec::new();
        for Argument { flag, value, .. } in command.walk(words) {
            let flag = flag.ok_or_else(|| rejected("one of its arguments"))?;
            check_value(flag, value)?;
            let declaration = flag.declaration();
            let name = declaration.name;
            if !declaration.repeats && flags.iter().any(|(given, _)| *given == name) {
                return Err(rejected(&format!("a second {name}")));
            }
            // A switch gets an empty value.
            flags.push((name, value.cloned().unwrap_or_else(|| ShellWord::literal(""))));
        }

        let flags = Self(flags);
        for flag in command.required {
            let declaration = flag.declaration();
            let is_conditionally_required = declaration.requirement.is_some();
            if !is_conditionally_required && !flags.has(declaration.name) {
                return Err(format!("{} is missing.", declaration.name));
            }
        }
        Ok(flags)
    }

    /// The value of an optional flag. If the flag is repeated, the last value wins.
    pub fn get(&self, name: &str) -> Option<&ShellWord> {
        self.0.iter().rev().find(|(flag, _)| *flag == name).map(|(_, value)| value)
    }

    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Returns a required flag's value as shell source text, such as `"$LABEL"`, ready to be copied
    /// into the translated script. Fails if the flag is missing.
    pub fn written(&self, name: &str) -> Result<&str, String> {
        self.get(name)
            .map(|word| word.written.as_str())
            .ok_or_else(|| format!("{name} is missing."))
    }

    /// Looks up a flag's numeric value in `choices`, using `default` if the flag is missing.
    pub fn choice<T: Copy>(
        &self,
        name: &str,
        default: &str,
        choices: &[(&str, T)],
        advice: &str,
    ) -> Result<T, String> {
        let number = if self.has(name) { self.literal_value(name)? } else { default };
        match choices.iter().find(|(choice, _)| *choice == number) {
            Some((_, translation)) => Ok(*translation),
            None => Err(format!("cloudhsm-cli has no equivalent of {name} {number}. {advice}")),
        }
    }

    /// Fails if a flag has a literal value that `cloudhsm-cli` would reject. `valid` describes the
    /// numbers that it accepts.
    pub fn check(&self, name: &str, valid: &str, accepts: fn(u32) -> bool) -> Result<(), String> {
        match self.get(name).and_then(|word| word.value.as_deref()) {
            Some(value) if !value.parse().is_ok_and(accepts) => {
                Err(format!("cloudhsm-cli rejects {name} {value}. It accepts only {valid}."))
            }
            _ => Ok(()),
        }
    }

    /// Returns the literal value of a flag, or an empty string if the flag is missing. Fails if the
    /// value isn't known until the script runs, as with `$SIZE`.
    pub fn literal_value(&self, name: &str) -> Result<&str, String> {
        let Some(word) = self.get(name) else { return Ok("") };
        word.value.as_deref().ok_or_else(|| {
            format!(
                "The translation depends on {name}, which is {} here. Replace it with a literal \
                 value and translate the line again.",
                word.written
            )
        })
    }
}

/// Fails if a flag lacks its value, or has a literal value that the old tool rejects.
fn check_value(flag: &dyn AnyFlag, value: Option<&ShellWord>) -> Result<(), String> {
    let declaration = flag.declaration();
    let name = declaration.name;
    let invalid = || rejected(&format!("the value of {name}"));
    if value.is_none() && !declaration.is_switch() {
        return Err(invalid());
    }

    if declaration.hint == ValueHint::Handle
        && let Some(handle) = value
    {
        reject_key_name(handle)?;
    }

    let Some(literal) = value.and_then(|word| word.value.as_deref()) else { return Ok(()) };
    // A file isn't checked, because it may not exist until the script runs.
    if declaration.hint != ValueHint::File && flag.read(literal).is_err() {
        return Err(invalid());
    }
    Ok(())
}

fn rejected(what: &str) -> String {
    format!("The old tool rejects {what}. Correct the line and translate it again.")
}
