//! The valid names for a recording's `# NAME: VALUE` settings.

/// The settings that describe the cluster and its files. They must come before the first prompt,
/// except for `# copy:`, which can also be written next to the command that needs the copied file.
pub const SETUP_SETTINGS: [&str; 8] =
    ["kmu", "cluster", "fault", "copy", "file", "hex", "before", "server"];

/// The settings that choose how values are compared.
pub const MODE_SETTINGS: [&str; 3] = ["exact", "role", "free"];
