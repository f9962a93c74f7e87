//! The `cluster mtls` subcommands, which manage trust anchors and the enforcement of mutual TLS.

use super::prelude::*;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::TrustAnchor;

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
            Self::GetEnforcement => {
                let request = context.begin(Operation::Read);
                let is_enforced = request.is_mutual_tls_enforced().into_result()?;
                success(Enforcement {
                    level: if is_enforced {
                        EnforcementLevel::Cluster
                    } else {
                        EnforcementLevel::None
                    },
                })
            }
            Self::ListTrustAnchors => success(Anchors { trust_anchors: list(context)? }),
            Self::RegisterTrustAnchor { path, approval } => {
                let chain = utf8(&context.read(&path)?);
                context.approve_admins(approval.as_deref())?;
                let chain = String::from_utf8_lossy(&chain);
                register(context, &chain).inspect_err(|_| {
                    if let Some(cause) = typography::in_text(&chain) {
                        context.console.warn(&format!("{}: {cause}", path.display()));
                    }
                })
            }
            Self::SetEnforcement { level, approval } => {
                context.approve_admins(approval.as_deref())?;
                context
                    .connection
                    .enforce_mutual_tls(matches!(level, EnforcementLevel::Cluster))?;
                done(match level {
                    EnforcementLevel::None => "Mtls enforcement level set to None successfully",
                    EnforcementLevel::Cluster => {
                        "Mtls enforcement level set to Cluster successfully"
                    }
                })
            }
        }
    }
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

fn register(context: &mut Context<'_>, chain: &str) -> CommandResult {
    let register = |node: &mut kmu_hsm::Admitted<'_>| node.register_trust_anchor(chain);
    let nodes = context.connection.on_each_node(Operation::Create, register)?;
    let count = nodes.iter().filter(|(_, is_new)| *is_new).count();
    if count == 0 {
        return Err(Failure::new("Invalid Certificate: Trust anchor already exists."));
    }
    if count < nodes.len() {
        // Some nodes already had this trust anchor. The real tool reports that as a failure, even
        // though the anchor has now been registered on the other nodes.
        return Err(Failure::new(
            "Certificate error received from Hsm. Trust anchor is already installed in Hsm.",
        ));
    }
    let reference = nodes.first().map(|(reference, _)| format_reference(*reference));
    let mut anchors = list(context)?.into_iter();
    let anchor = anchors.find(|anchor| Some(&anchor.certificate_reference) == reference.as_ref());
    success(OneAnchor { trust_anchor: anchor.ok_or_else(|| Failure::new("The anchor is gone."))? })
}

fn deregister(context: &mut Context<'_>, reference: u8) -> CommandResult {
    let deregister = |node: &mut kmu_hsm::Admitted<'_>| node.deregister_trust_anchor(reference);
    let nodes = context.connection.on_each_node(Operation::Delete, deregister)?;
    let reference = format_reference(reference);
    if !nodes.contains(&true) {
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
    let listed = |anchor: TrustAnchor| {
        let is_everywhere = nodes.iter().all(|node| anchor.nodes.contains(node));
        ListedAnchor {
            certificate_reference: format_reference(anchor.reference),
            certificate: anchor.certificate,
            cluster_coverage: if is_everywhere { "full" } else { "inconsistent" },
        }
    };
    Ok(anchors.into_iter().map(listed).collect())
}
