//! Asks the discovery of our own peers whether the peers of other companies still endorse.
//!
//! Never call a partner through a gateway for this. If such a call times out, the gateway closes
//! its only connection to that peer, and aborts the transactions of all its clients there.

use crate::controller::NetworkClient;
use fabkube_desired::DesiredChannel;
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabkube_reconcile::Observed;
use fabkube_reconcile::observed::ObservedDefinition;
use fabric_client::Error;
use fabric_client::peer::{EndorserGroup, PeerClient};
use std::collections::{BTreeMap, BTreeSet};

/// The MSP IDs of the orgs that each chaincode lacks, by channel and chaincode.
type AbsentEndorsers = BTreeMap<(String, String), Result<BTreeSet<String>, Error>>;

impl NetworkClient {
    /// The committed chaincodes of shared channels for which none of our peers knows enough
    /// endorsers, each with the members of which the last of these peers knows no peer.
    pub(super) async fn absent_endorsers(&self, observed: &Observed) -> AbsentEndorsers {
        let mut requests = Vec::new();
        for channel in &self.desired.channels {
            // A member that the files have dropped counts until the channel has removed it.
            let has_partners = observed.membership(&channel.name).is_some_and(|running| {
                (running.anchor_peer_counts.keys()).any(|msp_id| self.is_partner(msp_id))
            });
            if !has_partners {
                continue;
            }
            for chaincode in &channel.chaincodes {
                if let Some(committed) = observed.committed(&channel.name, &chaincode.name) {
                    let name = &chaincode.name;
                    requests.push(async move {
                        let absent = self.absent_at_all_peers(channel, name, committed, observed);
                        Some(((channel.name.clone(), name.clone()), absent.await?))
                    });
                }
            }
        }
        let answers = run_concurrently(requests.into_iter()).await;
        answers.into_iter().flatten().collect()
    }

    fn is_partner(&self, msp_id: &str) -> bool {
        self.desired.orgs.iter().all(|org| org.msp_id != msp_id)
    }

    /// The absent members that a chaincode lacks. `None` if one of our peers can serve its clients,
    /// and an error if none answers.
    async fn absent_at_all_peers(
        &self,
        channel: &DesiredChannel,
        chaincode: &str,
        committed: &ObservedDefinition,
        observed: &Observed,
    ) -> Option<Result<BTreeSet<String>, Error>> {
        let peers = self
            .desired
            .nodes_of(channel)
            .filter(|node| node.role == Role::Peer && channel.may_write(&node.msp_id))
            .filter(|node| observed.ledger(node, &channel.name).is_some())
            .filter(|node| committed.approvals.get(&node.msp_id) != Some(&false))
            .filter_map(|node| self.peer_as_admin(node).ok());
        let mut partners = observed.endorsing_orgs(&channel.name, committed);
        partners.retain(|msp_id| self.is_partner(msp_id));

        let mut absent = None;
        for peer in peers {
            match absent_at(&peer, &channel.name, chaincode, &partners).await {
                Ok(None) => return None,
                Ok(Some(lacking)) => absent = Some(Ok(lacking)),
                Err(error) => absent = absent.or(Some(Err(error))),
            }
        }
        absent
    }
}

/// The `partners` of which `peer` knows no peer. `None` if it knows enough endorsers nevertheless.
async fn absent_at(
    peer: &PeerClient,
    channel: &str,
    chaincode: &str,
    partners: &BTreeSet<String>,
) -> Result<Option<BTreeSet<String>>, Error> {
    let layouts = match peer.endorsers(channel, chaincode).await {
        Err(Error::NoEndorsers(_)) => Vec::new(),
        answer => answer?,
    };
    let absent = match peer.present_orgs(channel).await {
        Ok(present) => partners - &present,
        // The lack of endorsers is certain, even if their names are not.
        Err(_) if layouts.is_empty() => BTreeSet::new(),
        Err(error) => return Err(error),
    };
    Ok((!can_endorse_without(&layouts, &absent)).then_some(absent))
}

/// Whether any layout has enough peers of other orgs than these.
fn can_endorse_without(layouts: &[Vec<EndorserGroup>], msp_ids: &BTreeSet<String>) -> bool {
    let has_enough_peers = |group: &EndorserGroup| {
        let peers = group.peers.iter();
        let remaining = peers.filter(|peer| !msp_ids.contains(&peer.mspid)).count();
        remaining >= group.needed as usize
    };
    layouts
        .iter()
        .any(|layout| layout.iter().all(has_enough_peers))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabric_proto::msp::SerializedIdentity;

    #[test]
    fn one_layout_without_the_absent_orgs_is_enough() {
        let layout = |msp_ids: [&str; 2]| {
            let group = |msp_id: &str| EndorserGroup {
                needed: 1,
                peers: vec![SerializedIdentity {
                    mspid: msp_id.to_owned(),
                    id_bytes: Vec::new(),
                }],
            };
            msp_ids.map(group).to_vec()
        };
        let layouts = [layout(["A", "B"]), layout(["A", "C"])];
        assert!(can_endorse_without(&layouts, &["B".into()].into()));
        assert!(!can_endorse_without(
            &layouts,
            &["B".into(), "C".into()].into()
        ));
    }
}
