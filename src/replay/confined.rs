//! Keeps a replay's commands inside its scratch directory.
//!
//! File paths are checked in the arguments that the tool finally receives. Checking the recorded
//! line wouldn't be enough, because both the replay and the shell rewrite it first.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;

use crate::shell::completion::Completer;
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;
use crate::shell::output::progress::ProgressHook;
use crate::shell::tool::{AfterPrompt, Console, Outcome, Tool};

/// Validates the paths in a command's arguments and in the responses to its prompts.
pub type CheckPaths = fn(&[Word], &str) -> Result<(), String>;

/// The state that a replay shares with its `Confined` tools, which check each command's paths.
#[derive(Default)]
pub struct Confinement {
    /// The prompt responses available to the next command, one per line.
    pub answers: RefCell<String>,
    /// Why the last command wasn't run.
    pub refusal: Cell<Option<String>>,
}

/// A wrapper that refuses to run a command if `check` rejects a file path in its arguments or
/// prompt responses. It forwards only the optional `Tool` methods that a replay uses.
pub struct Confined<T> {
    pub tool: T,
    pub check: CheckPaths,
    pub confinement: Rc<Confinement>,
}

impl<T: Tool> Tool for Confined<T> {
    fn run(&mut self, words: &[Word], console: &mut dyn Console) -> Outcome {
        if let Err(reason) = (self.check)(words, &self.confinement.answers.borrow()) {
            self.confinement.refusal.set(Some(reason));
            return Outcome::Refused;
        }
        self.tool.run(words, console)
    }

    fn prompt(&self) -> String {
        self.tool.prompt()
    }

    fn after_prompt(&self) -> AfterPrompt {
        self.tool.after_prompt()
    }

    fn greeting(&self) -> String {
        self.tool.greeting()
    }

    fn introduction(&self) -> String {
        self.tool.introduction()
    }

    fn refuse(&mut self, reason: &str, console: &mut dyn Console) {
        self.tool.refuse(reason, console);
    }

    fn command_name(&self, words: &[Word]) -> Option<String> {
        self.tool.command_name(words)
    }

    fn secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        self.tool.secrecy(words)
    }

    fn masked_comment(&self, text: &str) -> String {
        self.tool.masked_comment(text)
    }

    fn nearest_command(&self, name: &str) -> Option<&'static str> {
        self.tool.nearest_command(name)
    }

    fn completer(&self) -> Completer {
        self.tool.completer()
    }

    fn report_progress(&mut self, hook: ProgressHook) {
        self.tool.report_progress(hook);
    }

    fn sync(&mut self) -> io::Result<()> {
        self.tool.sync()
    }
}
