//! Reasons to change nothing at all: another network, missing keys, or a jump between versions.

use super::planner::Planner;
use crate::observed::ObjectState;
use crate::owner::{LedgerVerdict, VolumeOwner, fetch_genesis_help, other_network_help};
use crate::{Observed, PlanInput};
use fabkube_channel::Membership;
use fabkube_desired::{Desired, DesiredNode};
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::{FabricVersion, Role};
use fabric_client::Error;
use std::collections::BTreeSet;

/// The problem to report if the cluster has another network, or a node has another channel with the
/// same name; otherwise `None`. The ledgers outweigh the genesis blocks in the marks.
pub fn other_ledgers_problem(input: &PlanInput, observed: &Observed) -> Option<Problem> {
    let desired = &input.desired;
    let VolumeOwner::OtherGenesisBlocks(volume) = observed.volume_owner(desired) else {
        return other_network_problem(desired, observed)
            .or_else(|| other_genesis_problem(input, observed));
    };

    // The volume's mark names other genesis blocks, but it may be wrong, so the ledgers decide.
    if let Some(problem) = other_genesis_problem(input, observed) {
        return Some(problem);
    }
    match observed.ledger_verdict(input) {
        LedgerVerdict::OtherNetwork => {
            Some(Problem::new(Code::OtherNetwork, volume.message()).help(volume.help()))
        }
        LedgerVerdict::ThisNetwork | LedgerVerdict::Pending(_) => {
            let evidence = foreign_object_evidence(desired, observed)?;
            Some(Problem::new(Code::OtherNetwork, evidence).help(other_network_help()))
        }
    }
}

/// The problem to report if the cluster has another project's network; otherwise `None`. If nodes
/// were asked for their genesis blocks, use `other_ledgers_problem`.
pub fn other_network_problem(desired: &Desired, observed: &Observed) -> Option<Problem> {
    let ca_evidence = match observed.volume_owner(desired) {
        VolumeOwner::OtherNetwork(volume) => {
            let problem = Problem::new(Code::OtherNetwork, volume.message());
            return Some(problem.help(volume.help()));
        }
        VolumeOwner::OtherGenesisBlocks(volume) => {
            let problem = Problem::new(Code::OtherNetwork, volume.message());
            return Some(problem.help(volume.other_genesis_blocks_help(desired)));
        }
        VolumeOwner::ThisNetwork => None,
        VolumeOwner::Unknown => foreign_ca_evidence(desired, observed),
    };
    let evidence = ca_evidence.or_else(|| foreign_object_evidence(desired, observed))?;
    Some(Problem::new(Code::OtherNetwork, evidence).help(other_network_help()))
}

/// The evidence of another network in Secrets, TLS certificates and records, as a message. It is
/// used only if no volume has a mark.
fn foreign_ca_evidence(desired: &Desired, observed: &Observed) -> Option<String> {
    if let Some(org) = desired
        .orgs
        .iter()
        .find(|org| observed.secret_has_only_unknown_cas(org))
    {
        return Some(format!(
            "the namespace `{}` contains another project's network: the CAs in its Secret `{}` \
             are not in your `crypto-config`",
            org.msp_secret.namespace, org.msp_secret
        ));
    }

    // Matching Secrets do not prove ownership, because kubectl may just have overwritten them, so a
    // record must match too.
    let has_read_org_secret = !observed.ca_fingerprints_by_secret.is_empty();
    let is_ownership_proven = has_read_org_secret
        && observed
            .inventory
            .records
            .values()
            .any(|record| record.belongs_to(desired));
    let node_with_unknown_ca = observed
        .nodes
        .iter()
        .find(|(_, node)| matches!(node.ledgers, Err(Error::UnknownAuthority)));
    if !is_ownership_proven && let Some((node, _)) = node_with_unknown_ca {
        return Some(format!(
            "the TLS certificate of `{node}` is not from a CA in your `crypto-config`"
        ));
    }
    foreign_volume_evidence(desired, observed)
}

fn foreign_volume_evidence(desired: &Desired, observed: &Observed) -> Option<String> {
    let inventory = &observed.inventory;
    let foreign_nodes: BTreeSet<_> = inventory
        .records
        .values()
        .chain(&inventory.foreign_records)
        .filter(|record| !record.belongs_to(desired))
        .flat_map(|record| &record.nodes)
        .collect();
    let claim = desired
        .nodes
        .iter()
        .filter(|node| foreign_nodes.contains(&node.key.name))
        .map(|node| node.key.data_claim())
        .find(|claim| inventory.claims.contains_key(claim))?;
    Some(format!(
        "the volume `{}/{}` belongs to another project's network, with other CAs",
        claim.namespace, claim.name
    ))
}

fn foreign_object_evidence(desired: &Desired, observed: &Observed) -> Option<String> {
    for (object, state) in &observed.inventory.objects {
        if let ObjectState::InOtherNetwork(network) = state {
            return Some(format!(
                "the {} `{}/{}` belongs to the network `{network}`, but `network.name` in your \
                 files is `{}`",
                object.kind, object.key.namespace, object.key.name, desired.name
            ));
        }
    }

    // A network with the same name is another project's if it shares no node or org with the files.
    let (deployed_node, _) = observed
        .workloads
        .iter()
        .find(|(_, workload)| workload.is_node && workload.network == desired.name)?;
    let has_own_node = desired
        .nodes
        .iter()
        .any(|node| observed.workloads.contains_key(&node.key));
    let has_own_org_secret = !observed.ca_fingerprints_by_secret.is_empty();
    if has_own_node || has_own_org_secret {
        return None;
    }
    Some(format!(
        "the namespace `{}` contains another project's network, with nodes such as \
         `{deployed_node}`",
        deployed_node.namespace
    ))
}

/// The problem to report if a node has a channel whose genesis block differs from the one in the
/// files; otherwise `None`.
pub(super) fn other_genesis_problem(input: &PlanInput, observed: &Observed) -> Option<Problem> {
    input.desired.channels.iter().find_map(|channel| {
        let expected_hash = &input.channels.genesis.get(&channel.name)?.data_hash;
        let differing_node = input.desired.nodes_of(channel).find(|node| {
            observed
                .ledger(node, &channel.name)
                .and_then(|ledger| ledger.genesis_data_hash.as_ref())
                .is_some_and(|hash| hash != expected_hash)
        })?;

        let name = &channel.name;
        let message = format!(
            "`{}` has another channel `{name}`: its genesis block is not the one in your \
             `channel-artifacts`",
            differing_node.key
        );
        Some(Problem::new(Code::OtherNetwork, message).help(advice!(
            "{}; or restore `channel-artifacts` and `fabkube.lock` from git; to delete all ledgers \
             and start again, run {}",
            fetch_genesis_help(channel),
            command::on_cluster("destroy --delete-volumes")
        )))
    })
}

/// The problem to report if an agent finds a mark with another genesis block; otherwise `None`. The
/// agent may have older files than the run that wrote the mark, so only a person corrects one.
pub(super) fn mark_conflict_problem(input: &PlanInput, observed: &Observed) -> Option<Problem> {
    if !input.scope().is_agent() {
        return None;
    }
    let conflict = observed.mark_conflicts(input).into_iter().next()?;
    let message = format!(
        "the volume `{}` has the genesis block {} for `{}`, but your files have another",
        conflict.claim.qualified(),
        conflict.marked_block,
        conflict.channel
    );
    Some(Problem::new(Code::OtherNetwork, message).help(advice!(
        "run {} with the newest files; to delete all ledgers and start again, run {}",
        command::apply(),
        command::on_cluster("destroy --delete-volumes")
    )))
}

impl Planner<'_> {
    /// The refusals for administrators whose certificates are revoked, or whose keys cannot be
    /// used. Without an administrator, a node's state stays unknown.
    pub(super) fn unusable_admin_problems(&self) -> Vec<Problem> {
        let mut problems = Vec::new();
        let locked_out_orgs = self
            .scope
            .managed_orgs()
            .filter(|org| self.facts.is_locked_out(org));
        for org in locked_out_orgs {
            let message = format!(
                "your files revoke `{}`, which would lock you out",
                org.admin
            );
            let help = advice!(
                "run {}",
                command::fabkube(format!("crypto renew --new-key --node {}", org.admin))
            );
            problems.push(Problem::new(Code::RevokedButNeeded, message).help(help));
        }

        let credentials_errors: BTreeSet<_> = self
            .managed_nodes()
            .filter_map(|node| self.observed.nodes.get(&node.key))
            .filter_map(|observed_node| observed_node.credentials_error.as_ref())
            .collect();
        for error in credentials_errors {
            let help = advice!(
                "run {}, renew the certificate with {}, or select another organization with \
                 `--org`",
                command::fabkube("crypto unseal"),
                command::fabkube("crypto renew")
            );
            problems.push(Problem::new(Code::MissingPrivateKey, error).help(help));
        }
        problems
    }

    /// The refusal if a node cannot change directly to the Fabric version in the files.
    pub(super) fn version_jump_problem(&self) -> Option<Problem> {
        let desired_version = self.desired.version;
        let recorded_version = self
            .observed
            .inventory
            .records
            .values()
            .filter_map(|record| FabricVersion::parse_reported(record.fabric_version.as_ref()?))
            .max();

        self.managed_nodes().find_map(|node| {
            let has_pod = self.pod(node).is_some();
            let current_version = match self.observed.version(node) {
                Some(version) => version,
                // After `destroy`, the volumes remain, and only the record has their version.
                None if !has_pod && !self.is_new(node) => recorded_version?,
                None => return None,
            };
            let is_pending_downgrade = current_version.major > desired_version.major
                && (self.is_outdated(node) || !has_pod);
            let remedy = if is_pending_downgrade {
                advice!(
                    "set `fabric.version` to {current_version} or later in {}",
                    ValuesFile
                )
            } else {
                self.unmet_upgrade_prerequisite(node, current_version)?
                    .into()
            };

            let message = format!(
                "`{}` cannot change from Fabric {current_version} to {desired_version}",
                node.key
            );
            let help = advice!(
                "{}, and run {} (`fabkube explain upgrade`)",
                remedy,
                command::apply()
            );
            Some(Problem::new(Code::UpgradeSkipsStage, message).help(help))
        })
    }

    fn unmet_upgrade_prerequisite(
        &self,
        node: &DesiredNode,
        running_version: FabricVersion,
    ) -> Option<&'static str> {
        match (running_version.major, self.desired.version.major) {
            (1, 3..) => Some("first upgrade to Fabric 2.5"),
            (1, 2) if !self.desired.has_system_channel() => {
                Some("keep the system channel during the upgrade")
            }
            (2, 3..) => self.advice_before_fabric_3(node),
            _ => None,
        }
    }

    fn advice_before_fabric_3(&self, node: &DesiredNode) -> Option<&'static str> {
        if node.role == Role::Peer {
            return None;
        }

        let has_solo_or_kafka = self
            .observed
            .channels
            .keys()
            .filter_map(|channel| self.observed.membership(channel))
            .any(Membership::is_solo_or_kafka);
        if has_solo_or_kafka {
            return Some("keep Fabric 2.5, change to Raft");
        }
        self.has_former_system_channel(node)
            .then_some("keep Fabric 2.5, remove the system channel")
    }

    /// Whether an orderer still has the system channel that the files no longer have.
    pub(super) fn has_former_system_channel(&self, orderer: &DesiredNode) -> bool {
        self.facts
            .former_system_channel
            .as_ref()
            .is_some_and(|name| self.observed.ledger(orderer, name).is_some())
    }
}
