//! Warns about the faults that a run never triggered.

use super::Scenario;
use crate::tools::catalog::find_target;
use crate::tools::common::untriggered::untriggered;
use kmu_cluster_setup::read_settings;
use kmu_cluster_setup::read_whole::read_text;
use kmu_cluster_setup::run::Progress;

pub fn warnings(scenario: &Scenario, progress: &Progress) -> Vec<String> {
    // Read the settings again, because the program may have changed the faults file.
    let settings = match read_settings(&scenario.cluster()) {
        Ok(settings) => settings,
        Err(reason) => return vec![reason],
    };

    let lines = fault_lines(scenario);
    let unused = progress.untriggered(&settings.faults);
    let (line_indexes, in_cluster_file) =
        untriggered(&lines, unused, &settings.nodes, progress.elapsed(), find_target);

    let mut warnings = Vec::new();
    for (index, stage) in line_indexes {
        warnings.push(format!("the fault {:?} {}", lines[index], stage.text()));
    }
    for fault in in_cluster_file {
        let stage = fault.stage(&settings.nodes, progress.elapsed());
        warnings.push(format!("the cluster file's {fault} {}", stage.text()));
    }
    warnings
}

/// The values of `--fault`, followed by the lines of the `--faults` file.
fn fault_lines(scenario: &Scenario) -> Vec<String> {
    let mut lines = scenario.session.fault.clone();
    if let Some(file) = &scenario.session.faults
        && let Ok(text) = read_text(file)
    {
        lines.extend(text.lines().map(|line| line.trim().to_owned()));
    }
    lines
}
