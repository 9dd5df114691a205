//! Collects the endorsements for a call. Fabric chooses the peers, unless its choice is invalid.

use super::ledger::{Caller, at_node};
use super::transactions::Gateway;
use crate::controller::NodeFailure;
use fabkube_channel::{commit_policy, endorsement_rule};
use fabkube_desired::DesiredNode;
use fabkube_network::{Role, Rule};
use fabric_client::Error;
use fabric_client::peer::{EndorserGroup, PeerClient};
use fabric_client::proposal::{EndorsedTransaction, EndorserResponse, Invocation, Proposal};
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::names::LIFECYCLE_CHAINCODE;

impl Caller {
    /// Collects the endorsements for a proposal, and returns the transaction without sending it to
    /// the orderers. If Fabric's choice of endorsers would make it invalid, it chooses others.
    pub(super) async fn endorse_transaction(
        &self,
        gateway: &Gateway<'_>,
        invocation: &Invocation,
        proposal: &Proposal,
    ) -> Result<EndorsedTransaction, NodeFailure> {
        let Gateway { node, peer, .. } = gateway;
        let transaction = match peer.prepare_transaction(proposal).await {
            // Peers before Fabric 2.4 have no gateway service.
            Err(Error::Unsupported(_)) => {
                self.endorse_by_discovery(gateway, invocation, proposal)
                    .await?
            }
            result => result.map_err(at_node(node))?,
        };

        let endorser_msp_ids = transaction.endorser_msp_ids().map_err(at_node(node))?;
        let endorser_msp_ids: Vec<_> = endorser_msp_ids.iter().map(String::as_str).collect();
        match self
            .read_endorsement_rule(peer, &invocation.chaincode)
            .await
        {
            // Fabric's discovery can choose peers of the right orgs that still fail the rule.
            Some(rule) if is_wrong_endorser_choice(&rule, &endorser_msp_ids) => {
                let layouts = self.layouts_for_rule(&rule, invocation, &endorser_msp_ids);
                if layouts.is_empty() {
                    return Err(NodeFailure::new(node, wrong_endorsers_error(&rule)));
                }
                self.endorse_any_layout(gateway, &layouts, proposal).await
            }
            _ => Ok(transaction),
        }
    }

    /// The combinations of the project's peers that satisfy `rule`, and may see the invocation.
    fn layouts_for_rule(
        &self,
        rule: &Rule,
        invocation: &Invocation,
        earlier_endorsers: &[&str],
    ) -> Vec<Vec<EndorserGroup>> {
        let mut candidate_msp_ids: Vec<_> = self
            .channel_nodes(Role::Peer)
            .into_iter()
            .map(|peer| peer.msp_id.as_str())
            .collect();
        if !invocation.transient.is_empty() {
            // Only the orgs that have already seen the transient data may get it.
            candidate_msp_ids.retain(|msp_id| earlier_endorsers.contains(msp_id));
        }

        rule.endorser_sets(&candidate_msp_ids)
            .into_iter()
            .map(|msp_ids| msp_ids.into_iter().map(single_peer_group).collect())
            .collect()
    }

    /// Fails if a gateway has chosen endorsers that would make a transaction invalid.
    pub async fn check_endorsers(
        &self,
        peer: &PeerClient,
        chaincode: &str,
        transaction: &EndorsedTransaction,
    ) -> Result<(), Error> {
        let endorser_msp_ids = transaction.endorser_msp_ids()?;
        let endorser_msp_ids: Vec<_> = endorser_msp_ids.iter().map(String::as_str).collect();
        match self.read_endorsement_rule(peer, chaincode).await {
            Some(rule) if is_wrong_endorser_choice(&rule, &endorser_msp_ids) => {
                Err(wrong_endorsers_error(&rule))
            }
            _ => Ok(()),
        }
    }

    /// The endorsement policy of a chaincode; `None` if this user cannot read it.
    async fn read_endorsement_rule(&self, peer: &PeerClient, chaincode: &str) -> Option<Rule> {
        let config = peer.config(&self.channel).await.ok()?;
        if chaincode == LIFECYCLE_CHAINCODE {
            return config.channel_group.as_ref().map(commit_policy);
        }
        let policy = peer.endorsement_policy(&self.channel, chaincode).await;
        endorsement_rule(&config, &policy.ok()?)
    }

    /// Collects endorsements from the project's peers, as discovery says.
    async fn endorse_by_discovery(
        &self,
        gateway: &Gateway<'_>,
        invocation: &Invocation,
        proposal: &Proposal,
    ) -> Result<EndorsedTransaction, NodeFailure> {
        let Gateway { node, peer, .. } = gateway;
        let mut layouts = match peer.endorsers(&self.channel, &invocation.chaincode).await {
            Ok(layouts) => layouts,
            Err(error) => {
                // Prefer the error of a direct call, which says if the chaincode is unknown.
                peer.endorse(proposal).await.map_err(at_node(node))?;
                return Err(NodeFailure::new(node, error));
            }
        };

        // Prefer the layouts with the fewest other orgs, to limit who sees transient data.
        layouts.sort_by_key(|layout| count_other_orgs(layout, node));
        if !invocation.transient.is_empty() {
            let must_choose_among_other_orgs =
                layouts.len() > 1 && count_other_orgs(&layouts[0], node) > 0;
            if must_choose_among_other_orgs {
                let reason = "the policy lets several other organizations endorse, and only the \
                              gateway of Fabric 2.4 or later knows which may see the transient \
                              data";
                return Err(NodeFailure::new(
                    node,
                    Error::Unsupported(reason.to_owned()),
                ));
            }
            // Falling back to another layout would show the transient data to more peers.
            layouts.truncate(1);
        }
        self.endorse_any_layout(gateway, &layouts, proposal).await
    }

    /// Collects endorsements for one layout after another, until one succeeds or the chaincode
    /// returns an error. A layout says how many peers of which groups must endorse.
    async fn endorse_any_layout(
        &self,
        gateway: &Gateway<'_>,
        layouts: &[Vec<EndorserGroup>],
        proposal: &Proposal,
    ) -> Result<EndorsedTransaction, NodeFailure> {
        // Without any layout, `assemble_transaction` reports that no peer has endorsed.
        let mut last_attempt = Ok(Vec::new());
        for layout in layouts {
            last_attempt = self.endorse_layout(gateway, layout, proposal).await;
            let is_final = match &last_attempt {
                Ok(_) => true,
                // Other endorsers would get the same error from the chaincode.
                Err(failure) => matches!(failure.error, Error::Chaincode(_)),
            };
            if is_final {
                break;
            }
        }
        let responses = last_attempt?;
        proposal
            .assemble_transaction(&*self.user, &responses)
            .map_err(at_node(gateway.node))
    }

    async fn endorse_layout(
        &self,
        gateway: &Gateway<'_>,
        layout: &[EndorserGroup],
        proposal: &Proposal,
    ) -> Result<Vec<EndorserResponse>, NodeFailure> {
        let mut unused_peers = self.channel_nodes(Role::Peer);
        // The gateway's own peer comes first.
        unused_peers.sort_by_key(|node| node.key != gateway.node.key);

        let mut endorsements = Vec::new();
        for group in layout {
            for _ in 0..group.needed {
                let endorsement = self
                    .endorse_by_one_peer(gateway, group, &mut unused_peers, proposal)
                    .await?;
                endorsements.push(endorsement);
            }
        }
        Ok(endorsements)
    }

    /// Asks the peers of a group in turn, until one endorses. Removes each peer that it has asked
    /// from `unused_peers`.
    async fn endorse_by_one_peer(
        &self,
        gateway: &Gateway<'_>,
        group: &EndorserGroup,
        unused_peers: &mut Vec<&DesiredNode>,
        proposal: &Proposal,
    ) -> Result<EndorserResponse, NodeFailure> {
        let mut last_failure = None;
        while let Some(position) = unused_peers
            .iter()
            .position(|node| includes_org_of(group, node))
        {
            let node = unused_peers.remove(position);
            let peer = self
                .live
                .peer_client(node, &self.user)
                .map_err(at_node(node))?;
            match peer.with_timeout(gateway.timeout).endorse(proposal).await {
                Ok(endorsement) => return Ok(endorsement),
                // Another peer would run the same chaincode, so its error is final.
                Err(error @ Error::Chaincode(_)) => return Err(NodeFailure::new(node, error)),
                Err(error) => last_failure = Some(NodeFailure::new(node, error)),
            }
        }

        Err(last_failure.unwrap_or_else(|| {
            let reason = "peers of other companies must endorse, and fabkube reaches them only \
                          through the gateway of Fabric 2.4 or later";
            NodeFailure::new(gateway.node, Error::Unsupported(reason.to_owned()))
        }))
    }
}

/// Whether `endorsers` are of the right orgs, and yet do not satisfy the rule: discovery ignores
/// that a gate takes more signatures than it needs. Peers of other orgs were chosen for the policy
/// of a key or a collection, which replaces this one.
fn is_wrong_endorser_choice(rule: &Rule, endorsers: &[&str]) -> bool {
    !rule.is_endorsed_by(endorsers)
        && endorsers.iter().all(|id| rule.msp_ids().contains(id))
        && rule.is_satisfiable_by(|principal| {
            principal.role.is_satisfied_by_peers() && endorsers.contains(&&*principal.msp_id)
        })
}

/// The error for endorsers that Fabric has chosen, but that do not satisfy `rule`.
fn wrong_endorsers_error(rule: &Rule) -> Error {
    Error::NoEndorsers(format!(
        "the peers that Fabric has chosen do not satisfy `{rule}`, because each signature counts \
         only for the first principal that it fits"
    ))
}

fn single_peer_group(msp_id: &str) -> EndorserGroup {
    let peer = SerializedIdentity {
        mspid: msp_id.to_owned(),
        id_bytes: Vec::new(),
    };
    EndorserGroup {
        needed: 1,
        peers: vec![peer],
    }
}

fn count_other_orgs(layout: &[EndorserGroup], gateway_node: &DesiredNode) -> usize {
    layout
        .iter()
        .filter(|group| !includes_org_of(group, gateway_node))
        .count()
}

fn includes_org_of(group: &EndorserGroup, node: &DesiredNode) -> bool {
    group.peers.iter().any(|peer| peer.mspid == node.msp_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_too_few_peers_of_the_right_orgs_are_replaced() {
        let rules = vec![Rule::member_of("A"); 2];
        let rule = Rule::OutOf { n: 2, rules };
        assert!(is_wrong_endorser_choice(&rule, &["A"]));
        assert!(!is_wrong_endorser_choice(&rule, &["A", "A"]));
        assert!(!is_wrong_endorser_choice(&rule, &["B"]));
        assert!(!is_wrong_endorser_choice(&rule, &["A", "B"]));
    }
}
