//! Types for declaring commands, and the argument parser.

pub mod arguments;
mod declaration;
mod example;
mod flag;
mod parse;
pub mod read;
mod valid;
mod value;

pub use arguments::{Arguments, Usage};
pub use declaration::{Argument, Check, Command, Ending, Group, Handler, PartitionQuery, Words};
pub use example::{AES_KEY, EC_PAIR, Example, GUARDED_PAIR, LOGIN, RSA_PAIR, TOKEN, WRAPPING_KEY};
pub use flag::{
    AnyFlag, Choices, Declaration, Flag, IfUnreadable, Message, Rejection, UnreadableFile,
};
pub use parse::parse;
pub use valid::Valid;
pub use value::{FileContent, FlagValue, ValueHint};
