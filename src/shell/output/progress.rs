//! Shows a spinner on standard error during long operations.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use crate::shell::presentation::Verbosity;
use crate::shell::signals::interrupt::Interrupts;

/// Called repeatedly during a long operation with its description, and with `None` when it ends.
/// Returns true to cancel the operation.
pub type ProgressHook = Box<dyn Fn(Option<&str>) -> bool + Send>;

/// The delay before progress is shown.
const DELAY: Duration = Duration::from_secs(1);

/// A progress line, which disappears when it is dropped.
struct Spinner {
    begin: Instant,
    bar: Option<ProgressBar>,
    template: &'static str,
}

impl Spinner {
    fn new(template: &'static str) -> Self {
        Self { begin: Instant::now(), bar: None, template }
    }

    /// Returns the progress bar, creating it once `DELAY` has passed.
    fn visible_bar(&mut self) -> Option<&ProgressBar> {
        if self.bar.is_none() && self.begin.elapsed() > DELAY {
            let bar = ProgressBar::new_spinner().with_elapsed(self.begin.elapsed());
            // The templates are constants. If one fails to parse, the default style is good enough.
            if let Ok(style) = ProgressStyle::with_template(self.template) {
                bar.set_style(style);
            }
            self.bar = Some(bar);
        }
        self.bar.as_ref()
    }
}

impl Drop for Spinner {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Returns a progress callback that cancels the operation on Ctrl-C. It also shows a spinner if
/// `verbosity` is at least `Verbosity::Spinner`.
pub fn hook(interrupts: Interrupts, verbosity: Verbosity) -> ProgressHook {
    let spinner = RefCell::new(None);
    Box::new(move |operation| {
        if verbosity >= Verbosity::Spinner {
            update_spinner(&mut spinner.borrow_mut(), operation);
        }
        interrupts.is_pending()
    })
}

/// Advances the spinner for a running `operation`, or removes it if there is none.
fn update_spinner(spinner: &mut Option<Spinner>, operation: Option<&str>) {
    let Some(description) = operation else {
        *spinner = None;
        return;
    };

    let spinner = spinner.get_or_insert_with(|| Spinner::new("{spinner} {msg}, {elapsed}"));
    if let Some(bar) = spinner.visible_bar() {
        bar.set_message(description.to_owned());
        bar.tick();
    }
}

/// A progress indicator that shows which line of a script is running. It is used when standard
/// output is redirected to a file.
pub struct LineCounter(Option<Spinner>);

impl LineCounter {
    pub fn begin(verbosity: Verbosity) -> Self {
        if verbosity < Verbosity::LineCount {
            return Self(None);
        }
        Self(Some(Spinner::new("{spinner} line {pos}, {elapsed}")))
    }

    /// Hides the line counter while `print` writes to standard error.
    pub fn suspend(&self, print: impl FnOnce()) {
        match self.0.as_ref().and_then(|spinner| spinner.bar.as_ref()) {
            Some(bar) => bar.suspend(print),
            None => print(),
        }
    }

    pub fn count(&mut self, lines_read: usize) {
        if let Some(bar) = self.0.as_mut().and_then(Spinner::visible_bar) {
            bar.set_position(lines_read as u64);
        }
    }
}
