//! Asks our gateways whether the peers of other companies still endorse.

use crate::controller::NetworkClient;
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabkube_pipeline::desired::DesiredChannel;
use fabkube_reconcile::Observed;
use fabric_client::peer::{EndorserGroup, PeerClient};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How long the status waits for the peers of another company. A peer that is slower does not
/// count as absent.
const PARTNER_TIMEOUT: Duration = Duration::from_secs(4);

/// The MSP IDs of the orgs that each chaincode lacks, by channel and chaincode.
type AbsentEndorsers = BTreeMap<(String, String), BTreeSet<String>>;

impl NetworkClient {
    /// The chaincodes of shared channels for which none of our gateways can get enough endorsements,
    /// although discovery lists enough peers.
    pub(super) async fn absent_endorsers(&self, observed: &Observed) -> AbsentEndorsers {
        let requests = self
            .desired
            .channels
            .iter()
            .filter(|channel| !channel.external_msp_ids.is_empty())
            .map(|channel| self.absent_at_all_gateways(channel, observed));
        run_concurrently(requests)
            .await
            .into_iter()
            .flatten()
            .collect()
    }

    async fn absent_at_all_gateways(
        &self,
        channel: &DesiredChannel,
        observed: &Observed,
    ) -> AbsentEndorsers {
        let gateways = self
            .desired
            .nodes_of(channel)
            .filter(|node| node.role == Role::Peer && channel.may_write(&node.msp_id))
            .filter(|node| observed.ledger(node, &channel.name).is_some())
            .filter_map(|node| self.peer_as_admin(node).ok());

        let mut absent = AbsentEndorsers::new();
        let mut chaincodes: Vec<_> = channel
            .chaincodes
            .iter()
            .map(|chaincode| chaincode.name.clone())
            .collect();
        for gateway in gateways {
            let gateway = gateway.with_timeout(PARTNER_TIMEOUT);
            absent = self.absent_at(&gateway, &channel.name, &chaincodes).await;
            // A chaincode works if one gateway can serve it.
            chaincodes = absent.keys().map(|(_, name)| name.clone()).collect();
        }
        absent
    }

    async fn absent_at(
        &self,
        gateway: &PeerClient,
        channel: &str,
        chaincodes: &[String],
    ) -> AbsentEndorsers {
        let requests = chaincodes
            .iter()
            .map(|name| async move { Some((name, gateway.endorsers(channel, name).await.ok()?)) });
        let layouts_by_chaincode: Vec<_> = run_concurrently(requests)
            .await
            .into_iter()
            .flatten()
            .collect();

        let partners: BTreeSet<_> = layouts_by_chaincode
            .iter()
            .flat_map(|(_, layouts)| msp_ids(layouts))
            .filter(|msp_id| self.desired.orgs.iter().all(|org| org.msp_id != *msp_id))
            .collect();
        let requests = partners.into_iter().map(|msp_id| async move {
            let is_unreachable = gateway.is_org_unreachable(channel, &msp_id).await;
            is_unreachable.then_some(msp_id)
        });
        let unreachable: BTreeSet<_> = run_concurrently(requests)
            .await
            .into_iter()
            .flatten()
            .collect();

        let mut absent = AbsentEndorsers::new();
        for (name, layouts) in layouts_by_chaincode {
            let lacking = &msp_ids(&layouts) & &unreachable;
            if !lacking.is_empty() && !can_endorse_without(&layouts, &lacking) {
                absent.insert((channel.to_owned(), name.clone()), lacking);
            }
        }
        absent
    }
}

fn msp_ids(layouts: &[Vec<EndorserGroup>]) -> BTreeSet<String> {
    let peers = layouts.iter().flatten().flat_map(|group| &group.peers);
    peers.map(|peer| peer.mspid.clone()).collect()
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
