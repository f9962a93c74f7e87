//! Key handle flags that several commands use, such as `-k` and `-w`. A command can override a
//! flag's help text or error message to match the real `key_mgmt_util`.

use super::prelude::*;
use kmu_hsm::key::Class;

/// Advice for a missing `-w`.
const WRAPPING_KEY_ADVICE: &str =
    "use -w 4, the built-in wrapping key, or generate one: genSymKey -t 31 -s 32 -l wrapping -sess";

pub static KEY: Flag<Handle> = Flag::required(
    "-k",
    "<key handle>",
    "Key handle (-k) is missing.",
    &["Handle of the key"],
    read::handle,
);

pub static OBJECT: Flag<Handle> = Flag::required(
    "-o",
    "<object handle>",
    "Object handle (-o) is missing.",
    &["Handle of the key"],
    read::handle,
);

/// `-w`, the wrapping key's handle, for commands that export a key.
pub static EXPORT_KEY: Flag<Handle> = Flag::required(
    "-w",
    "<wrapping key handle>",
    "Wrapping key handle (-w) is missing.",
    &["Handle of the AES key that wraps it on its way; 4 is the HSM's own"],
    read::handle,
)
.classes(&[Class::Secret])
.advice(WRAPPING_KEY_ADVICE);

/// `-w` for commands that import a key.
pub static IMPORT_KEY: Flag<Handle> = Flag::required(
    "-w",
    "<wrapper key handle>",
    "wrapping key handle (-w) is missing.",
    &["Handle of the AES key that wraps it on its way; 4 is the HSM's own"],
    read::handle,
)
.classes(&[Class::Secret])
.advice(WRAPPING_KEY_ADVICE)
.repeatable();
