//! kmu: the CloudHSM client tools, answered by an emulated cluster ([`hsm`]).
//!
//! Imports point one way: [`replay`] and [`installation`] use [`tools`], which use [`shell`], which
//! uses [`files`]. All of them use the cluster and [`cluster_setup`], which opens it.

#![deny(unsafe_code)]
// Only the program uses these items, so a comment stands where a name doesn't say enough.
#![allow(missing_docs)]

pub mod administration;
mod arguments;
pub mod cli;
pub mod exit;
pub mod files;
mod help;
mod hints;
pub mod installation;
pub mod manual;
pub mod mode;
pub mod replay;
pub mod session_options;
pub mod shell;
pub mod tools;
pub mod translation;
