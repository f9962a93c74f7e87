//! Runs the code blocks of a page, and compares their output with what the page shows.

use std::process::{Command, Stdio};

use crate::support::Scratch;
use crate::support::pty::Pty;

/// A fenced code block.
pub struct Block<'a> {
    /// The text after the opening fence.
    kind: &'a str,
    /// The block's 1-based line number in the document.
    line: usize,
    pub text: String,
}

pub fn blocks(document: &str) -> Vec<Block<'_>> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (number, line) in (1..).zip(document.lines()) {
        match (line.strip_prefix("```"), &mut open) {
            (Some(kind), None) => {
                open = Some(Block { kind, line: number + 1, text: String::new() });
            }
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (None, Some(block)) => block.text += &format!("{line}\n"),
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "a block has no end");
    blocks
}

/// A shell command that saves the exported variables and the working directory. Each code block
/// runs in a new shell, which restores them first.
const SAVE_SHELL_STATE: &str = "{ export -p; echo \"cd '$PWD'\"; } > \"$HOME/variables\"";

/// A shell environment for running the code blocks of a documentation page in order, as someone
/// following the page would. kmu is on its `PATH`.
pub struct Reader {
    pub scratch: Scratch,
}

impl Reader {
    pub fn new() -> Self {
        let scratch = Scratch::new();
        for name in ["home", "home/programs"] {
            std::fs::create_dir(scratch.path(name)).unwrap();
        }
        scratch.write("home/variables", "");
        for file in [kmu_test_support::kmu(), kmu_test_support::library_path()] {
            let link = scratch.path("home/programs").join(file.file_name().unwrap());
            std::os::unix::fs::symlink(file, link).unwrap();
        }
        Self { scratch }
    }

    /// Runs a script, which must succeed, and returns what it prints.
    pub fn run(&self, script: &str, at: &str) -> String {
        let programs = self.scratch.path("home/programs");
        let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
        let whole = format!(". \"$HOME/variables\"\n{script}\n{SAVE_SHELL_STATE}");
        let output = Command::new("sh")
            .args(["-e", "-c", &whole])
            .current_dir(self.scratch.path(""))
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.scratch.path("home"))
            .envs(std::env::var_os("NODE_PATH").map(|path| ("NODE_PATH", path)))
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{at}: {script}: {errors}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a `console` block: `$` lines followed by their output. `Command:` lines are input for
    /// kmu. If the block shows no output for them, they only have to succeed. `...` matches any
    /// output.
    fn run_console(&self, text: &str, at: &str) {
        for part in format!("\n{text}").split("\n$ ").skip(1) {
            let (line, shown) = part.split_once('\n').unwrap_or((part, ""));
            let typed: Vec<_> =
                shown.lines().filter_map(|it| it.strip_prefix("Command:  ")).collect();
            let printed = if typed.is_empty() {
                self.run(line, at)
            } else {
                let options = line.strip_prefix("kmu").unwrap();
                self.scratch.write("home/typed", typed.join("\n") + "\n");
                let printed = self.run(&format!("kmu --echo --strict{options} < ~/typed"), at);
                if typed.len() == shown.lines().count() {
                    continue;
                }
                printed
            };
            let parts =
                |text: &str| text.split("Command:  ").map(|part| part.trim().to_owned()).collect();
            let (printed, shown): (Vec<String>, Vec<String>) = (parts(&printed), parts(shown));
            assert_eq!(printed.len(), shown.len(), "{at}: {line}");
            for (printed, shown) in printed.iter().zip(&shown) {
                assert_shows(printed, shown, at);
            }
        }
    }

    /// Runs a `console terminal` block: one `$ kmu` line, and the session that an 80x24 terminal
    /// then shows, up to `exit`.
    fn run_on_terminal(&self, text: &str, at: &str) {
        let (line, shown) = text.split_once('\n').unwrap();
        let arguments: Vec<_> = line.strip_prefix("$ kmu").unwrap().split_whitespace().collect();
        let mut command = Command::new(kmu_test_support::kmu());
        command.args(arguments).current_dir(self.scratch.path(""));
        command.env_clear().env("HOME", self.scratch.path("home"));

        let mut pty = Pty::spawn(&mut command, None);
        pty.resize(24, 80);
        for typed in shown.lines().filter_map(|line| line.strip_prefix("Command:  ")) {
            pty.enter(typed);
        }
        assert!(pty.wait().success(), "{at}: {}", pty.screen());
        assert_shows(&pty.screen(), shown, at);
    }

    /// Runs a page's code blocks, except for source excerpts and those marked `not-run`. Panics if
    /// there are none.
    pub fn follow(&self, name: &str, page: &str) {
        let blocks = blocks(page);
        assert!(!blocks.is_empty(), "{name} has no code block");
        let mut printed: Option<String> = None;
        for block in blocks {
            let at = format!("{name}, line {}", block.line);
            let before = printed.take();
            match block.kind {
                "sh" => printed = Some(self.run(&block.text, &at)),
                "console" => self.run_console(&block.text, &at),
                "console terminal" => self.run_on_terminal(&block.text, &at),
                "text" | "json" => {
                    let printed = before.unwrap_or_else(|| panic!("{at}: nothing prints this"));
                    assert_shows(&printed, &block.text, &at);
                }
                "toml" => {
                    self.scratch.write("cluster.toml", &block.text);
                    self.run("kmu --ephemeral --cluster cluster.toml < /dev/null", &at);
                }
                "faults" => {
                    self.scratch.write("faults", &block.text);
                    self.run("kmu --ephemeral --faults faults < /dev/null", &at);
                }
                "rust" => {
                    self.scratch.write("test.rs", &block.text);
                    // Run the `rustc` binary in Cargo's own directory, which works without any
                    // settings from the home directory.
                    let rustc = std::path::Path::new(env!("CARGO")).with_file_name("rustc");
                    let report =
                        self.run(&format!("'{}' --test test.rs; ./test", rustc.display()), &at);
                    assert!(report.contains(" 1 passed"), "{at}: {report}");
                }
                "bats" => {
                    self.scratch.write("test.bats", &block.text);
                    let report = self.run("bats --tap test.bats", &at);
                    assert!(report.contains("\nok 1 "), "{at}: {report}");
                }
                // Skip blocks marked `not-run`, and source excerpts, which `documents.rs` checks.
                kind if kind.starts_with("rust ") || kind.contains(" not-run: ") => {}
                kind => panic!("{at}: unknown kind of block: {kind:?}"),
            }
        }
    }
}

/// Asserts that a command's actual output, `printed`, matches the output in the documentation,
/// `shown`. A `...` line in `shown` matches any number of lines.
fn assert_shows(printed: &str, shown: &str, at: &str) {
    fn matches(printed: &[&str], shown: &[&str]) -> bool {
        match shown.split_first() {
            None => printed.is_empty(),
            Some((&"...", rest)) => (0..=printed.len()).any(|skip| matches(&printed[skip..], rest)),
            Some((line, rest)) => printed.first() == Some(line) && matches(&printed[1..], rest),
        }
    }
    let [actual, expected] = [printed, shown].map(|text| Vec::from_iter(text.trim_end().lines()));
    assert!(matches(&actual, &expected), "{at} shows\n{shown}\nbut the output is\n{printed}");
}
