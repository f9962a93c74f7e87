//! The `cluster mtls` subcommands, which manage trust anchors and the enforcement of mutual TLS.

use std::path::Path;

use super::prelude::*;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;

#[derive(Subcommand)]
pub enum Mtls {
    /// Deregister a trust anchor
    DeregisterTrustAnchor {
        /// A hexadecimal or decimal certificate reference
        #[arg(long, value_parser = parse_reference)]
        certificate_reference: u8,
        /// Filepath of signed quorum token file to approve operation
        #[arg(long)]
        approval: Option<PathBuf>,
    },
    /// Get the status of mtls enforcement
    GetEnforcement,
    /// List all trust anchors
    ListTrustAnchors,
    /// Register a trust anchor
    RegisterTrustAnchor {
        /// Filepath of the trust anchor to register
        #[arg(long)]
        path: PathBuf,
        /// Filepath of signed quorum token file to approve operation
        #[arg(long)]
        approval: Option<PathBuf>,
    },
    /// Set mtls enforcement
    SetEnforcement {
        /// Level to be set for mtls in the cluster
        #[arg(long, value_enum)]
        level: EnforcementLevel,
        /// Filepath of signed quorum token file to approve operation
        #[arg(long)]
        approval: Option<PathBuf>,
    },
}

#[derive(Clone, Copy, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum EnforcementLevel {
    /// Nobody needs a certificate
    None,
    /// Every client needs a certificate
    Cluster,
}

#[derive(Serialize)]
struct Enforcement {
    #[serde(rename = "mtls-enforcement-level")]
    level: EnforcementLevel,
}

#[derive(Serialize)]
struct OneAnchor {
    trust_anchor: ListedAnchor,
}

#[derive(Serialize)]
struct Anchors {
    trust_anchors: Vec<ListedAnchor>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct ListedAnchor {
    certificate_reference: String,
    certificate: String,
    cluster_coverage: &'static str,
}

impl Mtls {
    pub fn needs_no_login(&self) -> bool {
        matches!(self, Self::ListTrustAnchors)
    }

    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::DeregisterTrustAnchor { certificate_reference, approval } => {
                context.approve_admins(approval.as_deref())?;
                deregister(context, certificate_reference)
            }
            Self::GetEnforcement => get_enforcement(context),
            Self::ListTrustAnchors => success(Anchors { trust_anchors: list(context)? }),
            Self::RegisterTrustAnchor { path, approval } => {
                register_file(context, &path, approval.as_deref())
            }
            Self::SetEnforcement { level, approval } => {
                context.approve_admins(approval.as_deref())?;
                set_enforcement(context, level)
            }
        }
    }
}

fn get_enforcement(context: &mut Context<'_>) -> CommandResult {
    let is_enforced = context.begin(Operation::Read).is_mutual_tls_enforced().into_result()?;
    let level = if is_enforced { EnforcementLevel::Cluster } else { EnforcementLevel::None };
    success(Enforcement { level })
}

fn set_enforcement(context: &mut Context<'_>, level: EnforcementLevel) -> CommandResult {
    let is_enforced = matches!(level, EnforcementLevel::Cluster);
    context.connection.enforce_mutual_tls(is_enforced)?;
    done(match level {
        EnforcementLevel::None => "Mtls enforcement level set to None successfully",
        EnforcementLevel::Cluster => "Mtls enforcement level set to Cluster successfully",
    })
}

fn parse_reference(text: &str) -> Result<u8, String> {
    let number = match text.strip_prefix("0x") {
        Some(digits) => u8::from_str_radix(digits, 16),
        None => text.parse(),
    };
    number.map_err(|_| String::from("expected a reference such as 0x01"))
}

fn format_reference(reference: u8) -> String {
    format!("{reference:#04x}")
}

/// Registers the trust anchor at `path`. If that fails, also warns about any typographic characters
/// in the file, which are a likely cause.
fn register_file(context: &mut Context<'_>, path: &Path, approval: Option<&Path>) -> CommandResult {
    let contents = utf8(&context.read(path)?);
    let chain = String::from_utf8_lossy(&contents);
    context.approve_admins(approval)?;

    let result = register(context, &chain);
    if result.is_err()
        && let Some(cause) = typography::in_text(&chain)
    {
        context.console.warn(&format!("{}: {cause}", path.display()));
    }
    result
}

/// Registers a PEM certificate chain as a trust anchor on every node.
fn register(context: &mut Context<'_>, chain: &str) -> CommandResult {
    let registrations = context
        .connection
        .on_each_node(Operation::Create, |node| node.register_trust_anchor(chain))?;

    let new_count = registrations.iter().filter(|(_, is_new)| *is_new).count();
    if new_count == 0 {
        return Err(Failure::new("Invalid Certificate: Trust anchor already exists."));
    }
    if new_count < registrations.len() {
        // Some nodes already had this trust anchor. The real tool reports that as a failure, even
        // though the anchor has now been registered on the other nodes.
        return Err(Failure::new(
            "Certificate error received from Hsm. Trust anchor is already installed in Hsm.",
        ));
    }

    // Describe the anchor by the reference that the first node reported.
    let (number, _is_new) = registrations[0];
    success(OneAnchor { trust_anchor: find_anchor(context, number)? })
}

fn find_anchor(context: &mut Context<'_>, number: u8) -> Result<ListedAnchor, Failure> {
    let reference = format_reference(number);
    list(context)?
        .into_iter()
        .find(|anchor| anchor.certificate_reference == reference)
        .ok_or_else(|| Failure::new("The anchor is gone."))
}

fn deregister(context: &mut Context<'_>, reference: u8) -> CommandResult {
    let removals = context
        .connection
        .on_each_node(Operation::Delete, |node| node.deregister_trust_anchor(reference))?;
    let was_registered = removals.contains(&true);

    let reference = format_reference(reference);
    if !was_registered {
        return Err(Failure::new(format!(
            "There is no trust anchor with reference {reference}. Use cluster mtls \
             list-trust-anchors."
        )));
    }
    done(&format!("Trust anchor with reference {reference} deregistered successfully"))
}

fn list(context: &mut Context<'_>) -> Result<Vec<ListedAnchor>, Failure> {
    let nodes = context.connection.node_ids();
    let anchors = context.begin(Operation::Read).trust_anchors().into_result()?;

    let mut listed = Vec::new();
    for anchor in anchors {
        let is_everywhere = nodes.iter().all(|node| anchor.nodes.contains(node));
        listed.push(ListedAnchor {
            certificate_reference: format_reference(anchor.reference),
            certificate: anchor.certificate,
            cluster_coverage: if is_everywhere { "full" } else { "inconsistent" },
        });
    }
    Ok(listed)
}
