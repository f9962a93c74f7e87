//! Warns about the faults that a run never triggered.

use super::Scenario;
use crate::tools::untriggered::untriggered;
use kmu_cluster_setup::read_settings;
use kmu_cluster_setup::read_whole::read_text;
use kmu_cluster_setup::run::Progress;

pub fn warnings(scenario: &Scenario, progress: &Progress) -> Vec<String> {
    // Read the settings again, because the program may have changed the faults file.
    let settings = match read_settings(&scenario.cluster()) {
        Ok(settings) => settings,
        Err(reason) => return vec![reason],
    };

    let mut lines = scenario.session.fault.clone();
    if let Some(file) = &scenario.session.faults
        && let Ok(text) = read_text(file)
    {
        lines.extend(text.lines().map(|line| line.trim().to_owned()));
    }

    let unused = progress.untriggered(&settings.faults);
    let (indexes, others) = untriggered(&lines, unused, &settings.nodes, progress.elapsed());
    let listed = indexes.into_iter().map(|index| format!("the fault {:?}", lines[index]));
    let others = others.iter().map(|fault| format!("the cluster file's {fault}"));
    listed.chain(others).map(|fault| format!("{fault} was never triggered")).collect()
}
