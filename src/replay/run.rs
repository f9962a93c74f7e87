//! Runs the steps of a recording in order on a fresh in-memory cluster.

use super::context::ReplayContext;
use super::plan::Plan;
use super::playback::Playback;
use super::player::Player;
use super::prepared_keys::Guesses;
use super::setup;
use crate::harness::scratch_dir::ScratchDir;
use crate::harness::{Diagnostic, system_error};

/// How many times `run` retries a recording with different guesses about its key handles (see
/// `PreparedKeys`).
const MAX_RETRIES: usize = 50;

/// Runs every step and compares its output with the recording.
///
/// Keys from setup commands (`# before:` lines) may have other handles than in the recording, so
/// the replay may have to guess which is which. After a mismatch, it starts over with another
/// guess. The result is the attempt that got furthest before its first mismatch.
pub fn run(plan: &Plan, context: &ReplayContext<'_>) -> Result<Playback, Diagnostic> {
    let mut best = run_once(plan, context, Guesses::default())?;
    let mut guesses = best.next_guesses(plan);
    for _ in 0..MAX_RETRIES {
        let Some(next) = guesses else { break };
        let attempt = run_once(plan, context, next)?;
        guesses = attempt.next_guesses(plan);
        if attempt.first_difference() > best.first_difference() {
            best = attempt;
        }
    }
    Ok(best)
}

/// Replays `plan` on a new cluster in a new scratch directory, with one set of `guesses` about the
/// keys that the `# before:` commands create.
fn run_once(
    plan: &Plan,
    context: &ReplayContext<'_>,
    guesses: Guesses,
) -> Result<Playback, Diagnostic> {
    let directory = ScratchDir::enter(context.start_dir)?;
    let setup = setup::start(plan, context, &directory)?;
    let clock = setup.opened.cluster.clock();
    let start_time = clock.now();

    let mut player = Player::new(plan, &setup)?;
    player.prepared.guesses = guesses;
    if let Err(error) = player.prepare(plan) {
        // If a system problem, such as a full disk, is the real cause, report that instead.
        system_error::check(player.system_error.take(), error.line)?;
        return Err(error);
    }

    let mut steps = Vec::with_capacity(plan.steps.len());
    for step in &plan.steps {
        steps.push(player.play(step, &directory, context)?);
    }

    let elapsed = clock.now().saturating_sub(start_time);
    let nodes = &setup.opened.settings.nodes;
    let faults = setup.faults.untriggered_in(&setup.opened.cluster, nodes, elapsed);
    let warnings = setup.warnings;
    Ok(Playback {
        steps,
        users: player.users,
        warnings,
        faults,
        roles: player.roles,
        guesses: player.prepared.guesses,
    })
}
