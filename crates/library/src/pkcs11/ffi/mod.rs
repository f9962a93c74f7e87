//! The C interface of the PKCS#11 library. Callers' pointers are dereferenced only in this module.
//!
//! Soundness relies on what PKCS#11 requires of callers: a non-NULL pointer refers to as many
//! elements as its length argument says, and those elements don't change during the call.

mod arguments;
mod attributes;
mod calls;
mod functions;
mod initialization;
mod parameters;

pub use initialization::{library_path, reset};
