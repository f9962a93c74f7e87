//! The first byte of an encoded EC point (SEC 1 section 2.3.3, ANSI X9.62).
//!
//! A compressed point has only x, and its prefix selects one of the two possible values of y. A
//! hybrid point has such a prefix as well as both coordinates.

pub const COMPRESSED_EVEN: u8 = 2;
pub const COMPRESSED_ODD: u8 = 3;
pub const UNCOMPRESSED: u8 = 4;
pub const HYBRID_EVEN: u8 = 6;
pub const HYBRID_ODD: u8 = 7;
