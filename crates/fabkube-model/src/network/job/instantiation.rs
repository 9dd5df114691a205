//! Chaincodes of Fabric 1.4, which one org instantiates or upgrades in each channel.

use super::chaincodes::{Defined, given_collections, initialization};
use super::variables::with_peers;
use crate::network::{Content, Endorsement, Network, Org};

/// A line of fields separated by `|`. `None` if the org's peers do not run the chaincode in the
/// channel.
pub(super) fn instantiation(
    network: &Network,
    Defined { chaincode, of }: &Defined<'_>,
    org: &Org,
) -> Option<String> {
    let running: Vec<&Org> = with_peers(network, &of.orgs).collect();
    let language = chaincode
        .installs
        .iter()
        .find_map(|install| match &install.content {
            Content::Source { language, .. } => Some(language.as_str()),
            Content::Service { .. } | Content::Job { .. } => None,
        })?;
    if !running.iter().any(|member| member.id == org.id) {
        return None;
    }
    let policy = match &of.endorsement {
        Some(Endorsement::Signature(policy)) => policy.to_string(),
        Some(Endorsement::Channel(_)) | None => String::new(),
    };
    let fields = [
        of.name.clone(),
        chaincode.name.clone(),
        chaincode.version.clone(),
        language.to_owned(),
        initialization(chaincode),
        chaincode.plugins.endorsement.clone().unwrap_or_default(),
        chaincode.plugins.validation.clone().unwrap_or_default(),
        given_collections(chaincode),
        if running[0].id == org.id {
            "instantiates"
        } else {
            "waits"
        }
        .to_owned(),
        policy,
    ];
    Some(fields.join("|"))
}
