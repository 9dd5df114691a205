//! Notices the edits that would stop a running network, and that not even `apply` can make.

use super::{Past, Source};
use crate::Generated;
use crate::assemble::genesis_edits;
use fabkube_channel::BlockContent;
use fabkube_diagnostics::{Code, Problem, Severity, advice, command};
use fabkube_network::addresses::normalize_host;
use fabkube_network::{HostPort, Listener, Network, PreviousNode, previous_nodes};
use fabkube_project::lock::{Lock, REMOVED_STATE, folder_key};

/// The problem that the manifests would stop a network that runs as `past` says. `None` does not
/// mean that they are harmless.
pub(super) fn problem(past: &Past<'_>, generated: &Generated) -> Option<Problem> {
    let edit = Edit::since(generated, past);
    let unknown_capability = edit.unknown_capability();
    // The lock file does not record the version of Fabric.
    let can_be_recorded = unknown_capability.is_none() && past.source != Source::Base;
    let certain_reason = unknown_capability
        .or_else(|| edit.changed_msp_id())
        .or_else(|| edit.moved_orderer_host());
    let stores = &generated.stores;
    // Files that return to earlier genesis blocks usually undo what the Job has refused: a port, or
    // the replacement of orderers.
    let was_edited = can_be_recorded && !past.lock.edits_since_genesis.is_empty();
    let may_be_undo =
        (certain_reason.is_none() || was_edited) && stores.new_lock.edits_since_genesis.is_empty();
    let takes_block_back = stores
        .new_lock
        .channels
        .values()
        .any(|channel| past.lock.kept_fingerprints().contains(&channel.block_hash));
    let reason = certain_reason.or_else(|| edit.closed_port())?;

    let has_drafts = !stores.new_lock.is_pinned() || !stores.additions.replaced_blocks.is_empty();
    let is_note = match past.source {
        // Trying things is free, also in an environment.
        Source::LockFile => has_drafts || may_be_undo,
        Source::Cluster => takes_block_back || may_be_undo,
        Source::Base => false,
    };
    if is_note {
        let message =
            format!("a running network must not get this edit by `kubectl apply`: {reason}");
        let help = "if the network runs with your earlier files, undo the edit; `fabkube explain \
                    FK1122` has other ways, also for a new network";
        return Some(Problem {
            severity: Severity::Note,
            ..Problem::new(Code::HarmfulEdit, message).help(help)
        });
    }

    let mut help =
        advice!("undo the edit; `fabkube explain FK1122` has other ways, also for a new network");
    if can_be_recorded {
        help += advice!(
            "\nif the earlier files had a typo that was never deployed, or the Job has refused them, \
             record the edit: {}",
            command::fabkube("render --allow FK1122 >/dev/null")
        );
    }
    if past.source == Source::LockFile && edit.changed_msp_id().is_some() {
        help += advice!(
            "\nif the genesis blocks have the typo too, and the network has never run, start \
             again instead: {}",
            command::fabkube("render --new-network >/dev/null")
        );
    }
    let message = format!("a running network cannot get this edit: {reason}");
    Some(Problem::new(Code::HarmfulEdit, message).help(help))
}

/// Records the MSP IDs of the channels' members, with which the next render compares its own.
pub(super) fn record_msp_ids(network: &Network, lock: &mut Lock) {
    for org in &network.orgs {
        if let Some(org_lock) = lock.orgs.get_mut(&folder_key(&org.dir()))
            && org_lock.msp_id != org.msp_id
            && network.has_channel_member(&org.msp_id)
        {
            org_lock.msp_id.clone_from(&org.msp_id);
        }
    }
}

/// The network in the files, and what is known of the last render.
struct Edit<'a> {
    network: &'a Network,
    old_lock: &'a Lock,
    /// The nodes of the last render that the manifests still have.
    remaining_nodes: Vec<PreviousNode<'a>>,
    /// The other nodes of the last render, which kubectl leaves running.
    removed_nodes: Vec<PreviousNode<'a>>,
    /// The genesis blocks of the last render, except those of followed channels.
    old_blocks: &'a [BlockContent],
    /// Whether the files differ from these blocks in a new way that the Job cannot deploy.
    is_refused: bool,
}

impl<'a> Edit<'a> {
    fn since(generated: &'a Generated, past: &'a Past<'_>) -> Self {
        let old_lock = past.lock;
        let (network, stores) = (&generated.network, &generated.stores);
        let (remaining_nodes, removed_nodes) = previous_nodes(old_lock)
            .into_iter()
            .partition(|old| network.nodes().any(|node| old.is_same_workload(node)));
        Self {
            network,
            old_lock,
            remaining_nodes,
            removed_nodes,
            old_blocks: &past.blocks,
            is_refused: !stores.additions.replaced_blocks.is_empty()
                || stores.new_lock.edits_since_genesis != old_lock.edits_since_genesis,
        }
    }

    fn changed_msp_id(&self) -> Option<String> {
        let is_in_blocks = |msp_id: &str| {
            self.old_blocks
                .iter()
                .flat_map(|block| &block.org_roots)
                .any(|org| org.msp_id == msp_id)
        };
        self.network.orgs.iter().find_map(|org| {
            let old_id = &self.old_lock.orgs.get(&folder_key(&org.dir()))?.msp_id;
            let is_changed = !old_id.is_empty() && *old_id != org.msp_id;
            let had_nodes = self.old_lock.deployed.contains_key(&org.deployed_key());
            let is_member = self.network.has_channel_member(&org.msp_id) || is_in_blocks(old_id);
            (is_changed && had_nodes && is_member && !is_in_blocks(&org.msp_id)).then(|| {
                format!("the nodes of `{old_id}` would restart as `{}`, which their channels do not know", org.msp_id)
            })
        })
    }

    fn unknown_capability(&self) -> Option<String> {
        let version = self.network.fabric_version;
        let capability = self
            .old_blocks
            .iter()
            .flat_map(BlockContent::capabilities)
            .find(|name| version.predates_capability(name))?;
        Some(format!(
            "its nodes would restart with Fabric {version}, which lacks the capability `{capability}`"
        ))
    }

    fn closed_port(&self) -> Option<String> {
        let address = self
            .old_blocks
            .iter()
            .flat_map(|block| self.old_orderer_addresses(block))
            .find(|address| self.is_refused && self.is_closed(address))?;
        Some(format!(
            "its channels dial `{address}`, but the orderer would lose that port"
        ))
    }

    /// Whether an address has the host of one of our nodes, and a port that none of them offers.
    fn is_closed(&self, address: &HostPort) -> bool {
        let Some(node) = self.network.node_at(address) else {
            // A removed orderer keeps its Service, and a partner can share our external host.
            let is_in_files = self
                .network
                .channels
                .iter()
                .flat_map(|channel| channel.config.addresses())
                .any(|current| *current.deployed_host_port() == *address);
            let is_own_host = self
                .network
                .nodes()
                .any(|node| node.is_external_host(&address.host));
            let removes_orderer = self.removed_nodes.iter().any(PreviousNode::is_orderer);
            return is_own_host && !is_in_files && !removes_orderer;
        };
        !node.is_external_host(&address.host)
            && !node.service_ports.iter().any(|port| {
                port.port == address.port
                    && matches!(port.target, Listener::Grpc | Listener::Cluster)
            })
    }

    /// The addresses of a channel's orderers in the last render: those of its block, with the later
    /// changes.
    fn old_orderer_addresses(&self, block: &BlockContent) -> Vec<HostPort> {
        // The history also keeps removals that were undone, but then no such edit is left.
        let edits = self.old_lock.edits_since_genesis.get(&block.channel);
        let has_lost_orderers = edits.is_some_and(genesis_edits::affect_orderers);

        let mut addresses = block.orderer_addresses();
        let history = self.old_lock.orderer_history.get(&block.channel);
        for (address, states) in history.into_iter().flatten() {
            if !states.contains(REMOVED_STATE) {
                addresses.extend(address.parse::<HostPort>());
            } else if has_lost_orderers {
                addresses.retain(|other| other.to_string() != *address);
            }
        }
        addresses
    }

    /// Finds the host of a removed orderer that would lead to a new StatefulSet, with an empty
    /// volume.
    fn moved_orderer_host(&self) -> Option<String> {
        let removed_orderers = self.removed_nodes.iter().filter(|old| old.is_orderer());
        let mut old_hosts: Vec<_> = removed_orderers
            .map(|old| old.common_name.to_owned())
            .collect();
        if old_hosts.is_empty() {
            return None;
        }
        for block in self.old_blocks {
            let addresses = self.old_orderer_addresses(block);
            old_hosts.extend(
                addresses
                    .iter()
                    .map(|address| normalize_host(&address.host)),
            );
        }

        let hosts = self.network.hosts_to_resolve();
        old_hosts.iter().find_map(|host| {
            let node = hosts.get(host.as_str())?;
            let is_new = !self
                .remaining_nodes
                .iter()
                .any(|old| old.is_same_workload(node));
            is_new.then(|| {
                format!(
                    "`{host}` would lead to `{}`, which lacks that orderer's ledgers",
                    node.name
                )
            })
        })
    }
}
