//! Tests that span several modules.

mod group;
mod interface;
