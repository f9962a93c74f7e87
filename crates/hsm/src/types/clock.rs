//! The cluster's clock: real time, or simulated time in which waits return immediately.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use nix::time::{ClockId, clock_gettime};

use crate::forks;

/// A duration, or a time since the Unix epoch, in milliseconds.
pub type Milliseconds = u64;

/// A virtual clock's start time, 2018-03-01. This is the date of the AWS user guide on which kmu
/// bases its emulation of the 2018 client's output.
const VIRTUAL_START: Milliseconds = 1_519_862_400_000;

/// The clock that keeps running while the machine is suspended.
#[cfg(any(target_os = "linux", target_os = "android"))]
const ALWAYS_ON: ClockId = ClockId::CLOCK_BOOTTIME;
#[cfg(not(any(target_os = "linux", target_os = "android")))]
const ALWAYS_ON: ClockId = ClockId::CLOCK_MONOTONIC;

/// The current instant. Unlike [`Instant::now`], it includes time spent suspended.
pub(crate) fn instant() -> Instant {
    /// Simultaneous readings of both clocks, taken at the first call.
    struct Start {
        instant: Instant,
        uptime: Option<Duration>,
    }
    static START: LazyLock<Start> =
        LazyLock::new(|| Start { instant: Instant::now(), uptime: uptime() });

    // The uptime keeps counting while the machine is suspended.
    if let Some(uptime_at_start) = START.uptime
        && let Some(uptime_now) = uptime()
    {
        return START.instant + uptime_now.saturating_sub(uptime_at_start);
    }

    // The `ALWAYS_ON` clock can't be read.
    Instant::now()
}

fn uptime() -> Option<Duration> {
    clock_gettime(ALWAYS_ON).ok().map(Duration::from)
}

/// The system time at the first call, plus the monotonic time since then.
fn steady_system_time() -> SystemTime {
    static START: LazyLock<(SystemTime, Instant)> =
        LazyLock::new(|| (SystemTime::now(), instant()));
    let (start_time, start_instant) = *START;
    start_time + instant().saturating_duration_since(start_instant)
}

/// The cluster's time source, either real or simulated.
#[derive(Debug)]
pub enum Clock {
    /// Real time: the system time at first use, plus the monotonic time since then. Changing the
    /// system clock therefore can't cut a wait or a node outage short.
    System,
    /// Real time, synchronized among the clients of a shared cluster. Holds a reading of the shared
    /// clock and the local instant when it was taken.
    Shared(Milliseconds, Instant),
    /// Simulated time: only sleeping advances it, and sleeps return immediately.
    Virtual(AtomicU64),
}

impl Clock {
    /// Creates a simulated clock that starts on 2018-03-01.
    #[must_use]
    pub fn new_virtual() -> Self {
        Self::Virtual(AtomicU64::new(VIRTUAL_START))
    }

    /// The current time, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now(&self) -> Milliseconds {
        match self {
            Self::System => {
                // A system clock that is set before 1970 reads as 0.
                let elapsed = steady_system_time().duration_since(UNIX_EPOCH).unwrap_or_default();
                Milliseconds::try_from(elapsed.as_millis()).unwrap_or(0)
            }
            Self::Shared(reading, taken_at) => {
                let elapsed = instant().saturating_duration_since(*taken_at);
                reading + Milliseconds::try_from(elapsed.as_millis()).unwrap_or(0)
            }
            Self::Virtual(now) => now.load(Ordering::Relaxed),
        }
    }

    /// Whether time is simulated, so that only sleeping advances it.
    #[must_use]
    pub fn is_virtual(&self) -> bool {
        matches!(self, Self::Virtual(_))
    }

    /// Shorthand for `sleep(1000)`.
    pub fn sleep_a_second(&self) {
        self.sleep(1000);
    }

    /// Advances simulated time by `time`, or blocks for that long if the clock is real.
    pub fn sleep(&self, time: Milliseconds) {
        match self {
            Self::System | Self::Shared(..) => {
                forks::waiting(|| std::thread::sleep(Duration::from_millis(time)));
            }
            Self::Virtual(now) => {
                // Unlike `fetch_add`, this saturates. It can't fail: the closure returns `Some`.
                let _ = now.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |before| {
                    Some(before.saturating_add(time))
                });
            }
        }
    }

    /// Sleeps for one millisecond, so that the next timestamp is later than all previous ones. Keys
    /// and node changes are ordered by timestamp alone.
    pub(crate) fn tick(&self) {
        self.sleep(1);
    }
}
