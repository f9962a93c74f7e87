//! Rewords phrases from the built-in help for the command reference, as listed in `wording.txt`.

/// The entries of `wording.txt`: a phrase from the built-in help, its replacement in the command
/// reference, and whether the entry has been used.
pub struct Rewording(Vec<(&'static str, &'static str, bool)>);

impl Rewording {
    pub fn load() -> Self {
        let lines = include_str!("wording.txt").lines();
        let entries = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
        let pairs = entries.map(|line| line.split_once(" => ").expect(line));
        Self(pairs.map(|(help, reference)| (help, reference, false)).collect())
    }

    /// Returns the replacement that `wording.txt` gives for these lines of built-in help.
    ///
    /// If there is none, a single line is kept, but multiline text causes a panic. Such text is
    /// laid out for a terminal, and joining its lines can garble it.
    pub fn of(&mut self, lines: &[&str]) -> String {
        let help = lines.join(" ").split_whitespace().collect::<Vec<_>>().join(" ");
        let Some((_, reference, is_used)) = self.0.iter_mut().find(|it| it.0 == help) else {
            assert!(lines.len() == 1, "add a line to wording.txt for: {help}");
            return help;
        };
        *is_used = true;
        (*reference).to_owned()
    }

    pub fn unused(&self) -> Vec<&str> {
        self.0.iter().filter(|(.., is_used)| !is_used).map(|(help, ..)| *help).collect()
    }
}
