//! The cluster's clock: real time, or simulated time in which waits return immediately.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use nix::time::{ClockId, clock_gettime};

use crate::forks;

/// Milliseconds since the beginning of 1970.
pub type Milliseconds = u64;

/// The start of a virtual clock: 2018-03-01, the date of the guide that the classic output comes
/// from.
const VIRTUAL_START: Milliseconds = 1_519_862_400_000;

/// The clock that keeps running while the machine is suspended.
#[cfg(any(target_os = "linux", target_os = "android"))]
const ALWAYS_ON: ClockId = ClockId::CLOCK_BOOTTIME;
#[cfg(not(any(target_os = "linux", target_os = "android")))]
const ALWAYS_ON: ClockId = ClockId::CLOCK_MONOTONIC;

/// The current instant. Unlike [`Instant::now`], it includes time spent suspended.
pub(crate) fn instant() -> Instant {
    static START: LazyLock<(Instant, Option<Duration>)> =
        LazyLock::new(|| (Instant::now(), uptime()));
    match (START.1, uptime()) {
        (Some(then), Some(now)) => START.0 + now.saturating_sub(then),
        // Fall back if the system denies access to that clock.
        _ => Instant::now(),
    }
}

fn uptime() -> Option<Duration> {
    clock_gettime(ALWAYS_ON).ok().map(Duration::from)
}

/// The cluster's clock.
#[derive(Debug)]
pub enum Clock {
    /// The system time at first use, plus the monotonic time since then, so that changing the
    /// system clock neither ends a wait nor brings a node up. Sleeping takes real time.
    System,
    /// The clock that all clients of a shared cluster use: its reading at some instant, plus the
    /// time elapsed since then.
    Shared(Milliseconds, Instant),
    /// Simulated time: only sleeping advances it, and sleeps return immediately.
    Virtual(AtomicU64),
}

impl Clock {
    /// A virtual clock at its start.
    #[must_use]
    pub fn new_virtual() -> Self {
        Self::Virtual(AtomicU64::new(VIRTUAL_START))
    }

    /// The current time.
    #[must_use]
    pub fn now(&self) -> Milliseconds {
        match self {
            Self::System => {
                static START: LazyLock<(SystemTime, Instant)> =
                    LazyLock::new(|| (SystemTime::now(), instant()));
                let now = START.0 + instant().saturating_duration_since(START.1);
                // A system clock that is set before 1970 reads as 0.
                let elapsed = now.duration_since(UNIX_EPOCH).unwrap_or_default();
                Milliseconds::try_from(elapsed.as_millis()).unwrap_or(0)
            }
            Self::Shared(then, since) => {
                let elapsed = instant().saturating_duration_since(*since);
                then + Milliseconds::try_from(elapsed.as_millis()).unwrap_or(0)
            }
            Self::Virtual(now) => now.load(Ordering::Relaxed),
        }
    }

    /// Whether only sleeping advances the clock.
    #[must_use]
    pub fn is_virtual(&self) -> bool {
        matches!(self, Self::Virtual(_))
    }

    /// Waits for one second.
    pub fn sleep_a_second(&self) {
        self.sleep(1000);
    }

    /// Waits for some time.
    pub fn sleep(&self, time: Milliseconds) {
        match self {
            Self::System | Self::Shared(..) => {
                forks::waiting(|| std::thread::sleep(Duration::from_millis(time)));
            }
            Self::Virtual(now) => {
                let later = |now: Milliseconds| Some(now.saturating_add(time));
                // This can't fail, because `later` always returns `Some`.
                let _ = now.fetch_update(Ordering::Relaxed, Ordering::Relaxed, later);
            }
        }
    }

    /// Waits for one millisecond, so that whatever follows has a later timestamp than whatever came
    /// before. Keys and node changes are ordered by their timestamps alone.
    pub(crate) fn tick(&self) {
        self.sleep(1);
    }
}
