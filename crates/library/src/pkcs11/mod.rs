//! CloudHSM's PKCS#11 library.
//!
//! - `ffi` converts between C pointers and Rust values. It passes each session function a `Call`,
//!   which holds the function's name, token and session.
//! - `slots` holds one `Slot` per cluster, with its token, sessions and login. The clusters come
//!   from CloudHSM's configuration file, and `kmu_cluster_setup::client_file` locates them.
//! - `search`, `digest`, `signing`, `encryption`, `wrapping`, `deriving`, `new_keys`, `attributes`
//!   and `stored_objects` implement the functions.
//! - `mechanisms`, `attribute_tables`, `defaults` and `hints` are tables; `rules` selects from them
//!   for each vendor's library.
//! - `edwards`, `extra_attributes`, `implied_attributes` and `context_login` add the features of a
//!   plain token (`KMU_PKCS11=standard`), and `azure` applies only to Azure's library.

mod attribute_names;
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
mod hints;
mod implied_attributes;
mod key_check;
mod key_kind;
pub mod log;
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
