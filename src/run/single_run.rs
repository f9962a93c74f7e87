//! `kmu run`: runs a program once, and prints, saves or compares its report.

use std::path::Path;

use signal_hook::consts::SIGINT;

use super::calls::PARALLEL;
use super::report::{Report, with_current_wording};
use super::testbed::Testbed;
use super::{Error, RunOptions, Scenario, Status, expected, explanation, report_file, stderr};
use crate::files::write_file::{Readers, write_file};
use crate::shell::presentation::Format;
use crate::shell::warn;
use crate::tools::common::untriggered::Stage;

struct FinishedRun {
    report: Report,
    format: Format,
    /// The report in that format.
    text: String,
    status: Status,
    /// Whether a signal to kmu ended the program.
    is_interrupted: bool,
}

/// Runs the program on a temporary cluster, reports what it did, and returns kmu's exit status.
pub fn run(options: &RunOptions, scenario: Scenario, format: Format) -> Result<Status, Error> {
    // Check the files first, so that the program doesn't run in vain.
    let expected = match &options.expect {
        Some(file) => with_current_wording(&expected::read(file)?, format),
        None => String::new(),
    };
    if let Some(file) = &options.report {
        report_file::check(file, options, &scenario)?;
    }

    let testbed = Testbed::prepare(scenario)?;
    let run = execute(&testbed, options, format)?;

    if let Some(file) = &options.report {
        run.save(file)?;
    }
    let status = match &options.expect {
        Some(file) => run.compare(file, &expected),
        None => Status::Exited(run.status.number()),
    };

    let fails_on_warnings = options.deny_warnings && !run.report.warnings.is_empty();
    let shows_report = options.report.is_none() && options.expect.is_none();
    if shows_report {
        run.print();
    } else if fails_on_warnings {
        // The report isn't shown, so say why the run fails.
        for warning in &run.report.warnings {
            warn(warning);
        }
    }

    // With `--expect`, the status is 0 if the program failed just as it was expected to.
    if format == Format::Text && status != Status::SUCCESS && run.has_failed_by_itself() {
        run.explain(&testbed);
    }

    if run.is_interrupted && run.status == Status::Killed(SIGINT) {
        // kmu dies of Ctrl-C too, so that a shell loop around it stops.
        Ok(run.status)
    } else if fails_on_warnings && status == Status::SUCCESS {
        Ok(Status::Exited(1))
    } else {
        Ok(status)
    }
}

fn execute(testbed: &Testbed, options: &RunOptions, format: Format) -> Result<FinishedRun, Error> {
    let copy = testbed.copy_cluster()?;
    let (status, signals) =
        testbed.signals.run_in_foreground(&options.program, &|command| copy.configure(command))?;
    let progress = copy.run.progress()?;
    copy.run.end()?;

    let report = Report::new(testbed, &copy, &testbed.working_directory, &progress, Some(status))?;
    // Compare numbers, because a trap may clean up and then exit with 128 plus the signal.
    let is_interrupted =
        signals.iter().any(|signal| Status::Killed(*signal).number() == status.number());
    Ok(FinishedRun { text: report.render(format), report, format, status, is_interrupted })
}

impl FinishedRun {
    fn print(&self) {
        match self.format {
            Format::Text => stderr::print_text(&format!("\n{}", self.text)),
            Format::Json => stderr::print_json(&self.text),
        }
    }

    fn has_failed_by_itself(&self) -> bool {
        let had_fault = self.report.calls.list.iter().any(|call| call.is_injected);
        self.status != Status::SUCCESS && !self.is_interrupted && !had_fault
    }

    fn explain(&self, testbed: &Testbed) {
        if let Some(failure) = explanation::last_failure(&self.report.calls) {
            warn(&failure);
        }
        if let Some(advice) = explanation::cluster_advice(&self.report.calls, &testbed.before) {
            warn(&advice);
        }
    }

    fn save(&self, file: &Path) -> Result<(), Error> {
        if self.is_interrupted && file.is_file() {
            self.print();
            warn(&format_args!("the program was interrupted, so {} is unchanged", file.display()));
            return Ok(());
        }
        write_file(file, self.text.as_bytes(), Readers::Unrestricted).map_err(Error::in_file(file))
    }

    /// Compares the report with the `expected` one from `file`, and returns kmu's exit status.
    fn compare(&self, file: &Path, expected: &str) -> Status {
        // Older reports describe an unfinished outage as never triggered.
        let old_wording = self.text.replace(Stage::OutageBegun.text(), Stage::NotTriggered.text());
        if self.text == expected || old_wording == expected {
            return Status::SUCCESS;
        }

        let file = file.display();
        let diff = expected::diff(expected, &self.text);
        stderr::print_text(&format!(
            "The report differs from {file}:\n{diff}To accept the change and overwrite {file}, pass \
             it to --report instead of --expect.\n"
        ));
        if self.report.calls.overlapped {
            warn(&PARALLEL);
        }
        Status::Exited(1)
    }
}
