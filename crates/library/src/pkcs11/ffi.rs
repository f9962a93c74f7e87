//! The border to C: the functions that programs call. Pointers are dereferenced only here.
//!
//! This is sound because of the standard's demands on the caller: a pointer that isn't NULL leads
//! to as many elements as the number beside it says, and they don't change during the call.

mod arguments;
mod attributes;
mod calls;
mod functions;
mod initialization;
mod parameters;

pub use initialization::{library_path, reset};
