//! The three tools and their names.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ToolKind {
    KeyMgmtUtil,
    CloudhsmMgmtUtil,
    CloudhsmCli,
}

impl ToolKind {
    /// The tool's name in AWS's packages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::KeyMgmtUtil => "key_mgmt_util",
            Self::CloudhsmMgmtUtil => "cloudhsm_mgmt_util",
            Self::CloudhsmCli => "cloudhsm-cli",
        }
    }
}
