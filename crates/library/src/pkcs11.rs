//! CloudHSM's PKCS#11 library.
//!
//! - `ffi` turns the pointers of C into slices, and back. It gives each function a `Call`: its name,
//!   its token and its session.
//! - `Slots` has a `Slot` for each cluster, with its token, its sessions and their login.
//! - `search`, `digest`, `signing`, `encryption`, `wrapping`, `deriving`, `new_keys`, `attributes` and
//!   `stored_objects` are the functions.
//! - `mechanisms` has a row for each mechanism; `rules` says how the real libraries differ, and
//!   `attribute_tables` which attributes they accept and show. `defaults` has what a template leaves out.
//! - `edwards`, `extra_attributes`, `implied_attributes` and `context_login` are only for a plain token,
//!   and `azure` is only for Azure's library.

mod attribute_tables;
mod attributes;
mod azure;
mod call;
mod certificates;
mod cipher_schemes;
mod context_login;
mod defaults;
mod deriving;
mod digest;
mod edwards;
mod encryption;
pub mod error;
mod extra_attributes;
#[allow(unsafe_code)]
pub mod ffi;
mod implied_attributes;
mod key_check;
mod key_kind;
mod log;
pub mod mechanisms;
mod new_keys;
mod objects;
mod parameter;
mod rules;
mod search;
mod secret_values;
mod session;
mod signing;
mod slot;
mod slots;
mod stored_objects;
mod template;
mod template_attribute;
mod token;
mod vendor;
mod wrapping;
