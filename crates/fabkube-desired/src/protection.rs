//! The finalizer that keeps a network's volume claims, and so its ledgers, when somebody deletes them.
//! It is in no manifest, because the claim templates of a StatefulSet cannot change.

use super::NamespacedName;
use fabkube_network::Network;
use fabkube_network::names::VOLUME_FINALIZER;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// What the files say about the finalizers of volume claims.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct VolumeProtection {
    /// Whether the claims get the finalizer, or lose it.
    pub is_on: bool,
    /// The claims of all StatefulSets of the network.
    pub claims: BTreeSet<NamespacedName>,
}

impl VolumeProtection {
    pub fn new(network: &Network, is_on: bool) -> Self {
        let mut claims = BTreeSet::new();
        for agent_namespace in network.org_namespaces() {
            for (namespace, names) in network.claims_of_agent(agent_namespace) {
                claims.extend(
                    names
                        .iter()
                        .map(|name| NamespacedName::new(&namespace, name)),
                );
            }
        }
        Self { is_on, claims }
    }
}

/// The strategic merge patch that adds the finalizer to a claim, or removes it. It also labels the
/// claim, so that `destroy` finds it when the files no longer have its StatefulSet.
pub fn protection_patch(network: &str, is_on: bool) -> Value {
    let list = if is_on {
        "finalizers"
    } else {
        "$deleteFromPrimitiveList/finalizers"
    };
    json!({"metadata": {"labels": {"fabkube/network": network}, list: [VOLUME_FINALIZER]}})
}
