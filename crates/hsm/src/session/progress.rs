//! Progress reporting and cancellation for long waits and computations.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use crate::session::{Session, overwrite_stack};
use crate::types::{Milliseconds, Outcome, Refusal, ReturnCode};

/// Called repeatedly during a wait with a description of what is being waited for, and with `None`
/// at the end. Returns `true` to cancel the wait.
pub type ProgressHook = Box<dyn Fn(Option<&str>) -> bool + Send>;

/// How often the progress hook is called.
const TICK: Duration = Duration::from_millis(50);

impl Session {
    /// Sets the hook that is called while waiting for a delayed response or a slow computation,
    /// such as RSA key generation.
    pub fn on_progress(&mut self, hook: ProgressHook) {
        self.progress = Some(hook);
    }

    /// Advances simulated time, or sleeps if the clock is real. The progress hook can cancel a
    /// sleep.
    pub(super) fn wait(&self, description: &str, duration: Milliseconds) -> Outcome<()> {
        let clock = self.clock();
        let hook = match &self.progress {
            Some(hook) if !clock.is_virtual() => hook,
            _ => {
                clock.sleep(duration);
                return Ok(());
            }
        };

        let end = clock.now().saturating_add(duration);
        let mut is_cancelled = false;
        while !is_cancelled && clock.now() < end {
            let tick = Milliseconds::try_from(TICK.as_millis()).unwrap_or(Milliseconds::MAX);
            clock.sleep(tick.min(end.saturating_sub(clock.now())));
            is_cancelled = hook(Some(description));
        }

        // Tell the hook that the wait is over.
        hook(None);
        if is_cancelled { Err(cancelled()) } else { Ok(()) }
    }

    /// Runs a computation that may take seconds, on a separate thread if there is a progress hook.
    /// If the hook cancels, the thread still runs to completion, and its result is dropped.
    pub(crate) fn compute<T: Send + 'static>(
        &self,
        description: &str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Outcome<T> {
        let Some(hook) = &self.progress else { return Ok(work()) };
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || {
            let result = work();
            // The system may reuse this stack for another thread without wiping it.
            overwrite_stack();

            // After a cancellation, there is no receiver.
            let _ = sender.send(result);
        });

        // Call the hook at every tick, and with `None` once the wait is over.
        loop {
            match receiver.recv_timeout(TICK) {
                Ok(result) => {
                    hook(None);
                    return Ok(result);
                }
                Err(RecvTimeoutError::Timeout) => {
                    let is_cancelled = hook(Some(description));
                    if is_cancelled {
                        hook(None);
                        return Err(cancelled());
                    }
                }
                // The thread has panicked.
                Err(RecvTimeoutError::Disconnected) => return Err(ReturnCode::INVALID_STATE.into()),
            }
        }
    }
}

fn cancelled() -> Refusal {
    Refusal::explained(ReturnCode::CANCELLED, String::from("canceled; nothing was changed"))
}
