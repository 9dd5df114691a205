//! The questions about one channel, which any of its nodes can answer.

use super::concurrently;
use super::node::{Client, Probe};
use crate::channel::Membership;
use crate::network::Lifecycle;
use crate::reconcile::desired;
use crate::reconcile::observed::{Chaincode, Channel, Definition, Fact};
use fabric_client::{Approvals, Error, Peer, Position};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Asks the nodes with the highest ledgers.
pub(super) async fn observe(
    probes: &[Probe<'_>],
    desired: &desired::Channel,
    height: u64,
) -> Channel {
    let name = &desired.name;
    let height_of = |probe: &Probe<'_>| Some(probe.ledgers().find(|it| it.0 == name)?.1.height);
    let mut members = Vec::from_iter(probes.iter().filter(|it| height_of(it).is_some()));
    // Peers are already connected.
    members.sort_by_key(|it| Reverse((height_of(it), it.desired.role)));

    let mut config = None;
    for probe in &members {
        let answer = match &probe.client {
            Ok(Client::Peer(peer)) => peer.config(name).await,
            Ok(Client::Orderer(orderer, _)) => orderer
                .blocks(name)
                .get(Position::Config)
                .await
                .and_then(|it| it.config()),
            _ => continue,
        };
        config = Some(answer.map(|it| Membership::of(&it)));
        break;
    }

    let mut orgs = BTreeSet::new();
    let peers = Vec::from_iter(members.iter().filter_map(|probe| match &probe.client {
        Ok(Client::Peer(peer)) if orgs.insert(&probe.desired.msp_id) => Some(peer),
        _ => None,
    }));
    let mut chaincodes = BTreeMap::new();
    if let Some(first) = peers.first() {
        let answers = desired
            .chaincodes
            .iter()
            .map(|it| async { (it.name.clone(), chaincode(first, &peers, name, it).await) });
        chaincodes.extend(concurrently(answers).await);
    }
    Channel {
        height,
        config,
        chaincodes,
    }
}

/// `of_orgs` has one peer of each org, because only its own peers can read an org's approval.
async fn chaincode(
    peer: &Peer,
    of_orgs: &[&Peer],
    channel: &str,
    desired: &desired::Chaincode,
) -> Fact<Chaincode> {
    let mut found = Chaincode::default();
    if desired.lifecycle == Lifecycle::Instantiation {
        let mut all = peer.instantiated(channel).await?.into_iter();
        found.committed = all.find(|it| it.name == desired.name).map(|it| Definition {
            version: it.version,
            ..Definition::default()
        });
        return Ok(found);
    }

    let mut next = 1;
    match peer.committed(channel, &desired.name).await {
        Ok(committed) => {
            next = committed.definition.sequence.saturating_add(1);
            found.committed = Some(Definition::new(committed.definition, committed.approvals));
        }
        Err(Error::NotFound(_)) => {}
        Err(error) => return Err(error),
    }
    if found.committed.as_ref().is_some_and(|it| it.is(desired)) {
        return Ok(found);
    }

    // If these questions fail, the chaincode is still reported as not committed.
    let approved = concurrently(
        of_orgs
            .iter()
            .map(|it| it.approved(channel, &desired.name, next)),
    )
    .await;
    let mut approved = approved
        .into_iter()
        .flatten()
        .map(|it| Definition::new(it, Approvals::new()));
    if let Some(pending) = approved.find(|it| it.is(desired))
        && let Some(content) = &pending.content
        && let Ok(approvals) = peer.commit_readiness(channel, content).await
    {
        found.pending = Some(Definition {
            approvals,
            ..pending
        });
    }
    Ok(found)
}
