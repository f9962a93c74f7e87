//! A cluster's audit log, as far as all sessions of this process share it.

use std::sync::atomic::{AtomicBool, AtomicU32};

#[derive(Default)]
pub struct AuditStatus {
    pub is_kept: AtomicBool,
    /// The number of events since the limit was last checked.
    pub written: AtomicU32,
}
