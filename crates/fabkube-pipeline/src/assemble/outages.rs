//! Notices the edits whose manifests would stop a running network. kubectl applies them before the
//! Job refuses the edit, and each pod gets them when it next restarts.
//!
//! The last render stands for the running network, so the note ends with the render that records
//! the edit in the lock file.

use super::genesis_edits;
use crate::Generated;
use fabkube_channel::{BlockContent, KeptBlock, read_genesis_block};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{HostPort, Listener, Network, Node, PreviousNode, previous_nodes};
use fabkube_project::lock::{Lock, REMOVED_STATE, folder_key};

/// Why the manifests would stop a network that runs as it was last rendered.
pub(super) struct Outage {
    reason: String,
    /// Whether `apply` makes the edit safely, in one run.
    pub can_be_applied: bool,
}

impl Outage {
    /// Compares a network with its last render; `None` if a refusal of the Job would do no harm.
    pub(super) fn find(generated: &Generated, kept_blocks: &[KeptBlock]) -> Option<Self> {
        let edit = Edit::new(generated, kept_blocks);
        let permanent_reason = edit
            .changed_msp_id()
            .or_else(|| edit.unknown_capability())
            .or_else(|| edit.closed_port())
            .or_else(|| edit.moved_orderer_host());
        let can_be_applied = permanent_reason.is_none();
        let reason = permanent_reason
            .or_else(|| edit.override_to_new_orderer())
            .or_else(|| edit.closed_anchor_port())
            .or_else(|| edit.lost_host())
            .or_else(|| edit.excluded_namespace());
        reason.map(|reason| Self {
            reason,
            can_be_applied,
        })
    }

    pub(super) fn note(&self) -> Problem {
        let message = format!(
            "a running network must not get this edit by `kubectl apply`: {}",
            self.reason
        );
        let remedy: Advice = if self.can_be_applied {
            advice!("make the edit with {}", command::apply())
        } else {
            "undo the edit; `fabkube explain FK1122` has other ways, also for a new network".into()
        };
        Problem::new(Code::HarmfulEdit, message).help(advice!(
            "if the network runs with your earlier files, {}",
            remedy
        ))
    }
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
    generated: &'a Generated,
    network: &'a Network,
    old_lock: &'a Lock,
    /// The nodes of the last render that the manifests still have.
    remaining_nodes: Vec<PreviousNode<'a>>,
    /// The other nodes of the last render, which kubectl leaves running.
    removed_nodes: Vec<PreviousNode<'a>>,
    /// The genesis blocks of the last render, except those of followed channels.
    old_blocks: Vec<BlockContent>,
    /// Whether the files differ from these blocks in a new way that the Job cannot deploy.
    is_refused: bool,
}

impl<'a> Edit<'a> {
    fn new(generated: &'a Generated, kept_blocks: &[KeptBlock]) -> Self {
        let Generated {
            network,
            stores,
            artifacts,
            ..
        } = generated;
        let old_lock = &stores.old_lock;
        let is_replaced = |channel: &String| stores.additions.replaced_blocks.contains_key(channel);
        let is_old = |hash: &String| {
            old_lock
                .channels
                .values()
                .any(|entry| entry.block_hash == *hash)
        };

        let mut old_blocks = Vec::new();
        for block in &artifacts.blocks {
            // A block that the user has copied back is new to the lock file, and is the running
            // one.
            if block.newest_block.is_none()
                && !is_replaced(&block.channel)
                && old_lock.channels.contains_key(&block.channel)
            {
                old_blocks.extend(read_genesis_block(&block.bytes));
            }
        }
        for block in kept_blocks {
            if is_replaced(&block.content.channel) && is_old(&block.fingerprint) {
                old_blocks.push(block.content.clone());
            }
        }

        let (remaining_nodes, removed_nodes) = previous_nodes(old_lock)
            .into_iter()
            .partition(|old| network.nodes().any(|node| old.is_same_workload(node)));
        Self {
            generated,
            network,
            old_lock,
            remaining_nodes,
            removed_nodes,
            old_blocks,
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

    /// Finds a channel that would lose the ports of all its anchor peers. One is enough for gossip.
    fn closed_anchor_port(&self) -> Option<String> {
        self.old_blocks.iter().find_map(|block| {
            let orderer_addresses = block.orderer_addresses();
            let mut anchors = block.addresses.clone();
            anchors.retain(|address| !orderer_addresses.contains(address));
            let first_anchor = anchors.first()?;
            (self.is_refused && anchors.iter().all(|address| self.is_closed(address))).then(|| {
                format!("its peers may still dial the anchor peer `{first_anchor}`, which would lose that port")
            })
        })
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
            return is_own_host && !is_in_files && !self.removes_orderer();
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

    /// The hosts that have led to a node of the last render with `addressing: domain`.
    fn old_hosts(&self, node: &PreviousNode<'a>) -> Vec<&'a str> {
        let service = format!("{}/{}", node.namespace, node.name);
        let mut hosts = vec![node.common_name];
        for (host, old_service) in &self.old_lock.orderer_hosts {
            if *old_service == service {
                hosts.push(host);
            }
        }
        hosts
    }

    fn removes_orderer(&self) -> bool {
        self.removed_nodes.iter().any(PreviousNode::is_orderer)
    }

    fn override_to_new_orderer(&self) -> Option<String> {
        let overrides = self.generated.artifacts.orderer_history.overrides();
        overrides.iter().find_map(|entry| {
            let from: HostPort = entry.from.parse().ok()?;
            let successor = self.network.node_at(&entry.to.parse().ok()?)?;
            let is_same_node = self
                .network
                .node_at(&from)
                .is_some_and(|node| node.id == successor.id);
            let is_harmful = !is_same_node
                && self.old_blocks.iter().any(|block| {
                    self.has_dialled(block, &from) && !self.has_had_channel(successor, block)
                });
            is_harmful.then(|| {
                format!(
                    "a restarted peer would dial `{}` in place of `{from}`, before it has the channel",
                    successor.name
                )
            })
        })
    }

    /// Whether a channel had an orderer's address in the last render.
    fn has_dialled(&self, block: &BlockContent, address: &HostPort) -> bool {
        // The history also has the address of an orderer that had left the channel and returned.
        let history = self.old_lock.orderer_history.get(&block.channel);
        let is_in_history = history.is_some_and(|states| states.contains_key(&address.to_string()));
        let is_removed_now = self.removed_nodes.iter().any(|node| {
            address.host.starts_with(&format!("{}.", node.name))
                || self.old_hosts(node).contains(&address.host.as_str())
        });
        (is_in_history && is_removed_now) || self.old_orderer_addresses(block).contains(address)
    }

    /// Whether an orderer has been in a channel from its start. The Job joins no later one.
    fn has_had_channel(&self, orderer: &Node, block: &BlockContent) -> bool {
        self.remaining_nodes
            .iter()
            .any(|old| old.is_same_workload(orderer))
            && block.orderer_addresses().iter().any(|address| {
                self.network
                    .node_at(address)
                    .is_some_and(|node| node.id == orderer.id)
            })
    }

    /// Finds an orderer whose host would lead to another StatefulSet, with an empty volume.
    fn moved_orderer_host(&self) -> Option<String> {
        let hosts = self.network.hosts_to_resolve();
        self.removed_nodes
            .iter()
            .filter(|old| old.is_orderer())
            .find_map(|old| {
                let old_hosts = self.old_hosts(old);
                let (host, new) = old_hosts
                    .iter()
                    .find_map(|host| hosts.get_key_value(host))?;
                Some(format!(
                    "`{host}` would lead to `{}`, which lacks the ledgers of `{}`",
                    new.name, old.name
                ))
            })
    }

    /// Finds a removed node that a channel may need, and whose host the pods would lose.
    fn lost_host(&self) -> Option<String> {
        if !self.old_lock.has_domain_addressing() {
            return None;
        }
        let former_hosts = &self.generated.artifacts.former_hosts;
        let node = self.removed_nodes.iter().find(|node| {
            let org_dir = &node.deployed_org.org_dir;
            let org_stays = self
                .network
                .orgs
                .iter()
                .any(|org| folder_key(&org.dir()) == *org_dir);
            let is_everyday_edit = org_stays && !self.is_refused;
            !is_everyday_edit && !former_hosts.contains_key(node.common_name)
        })?;
        Some(format!(
            "its pods would lose the host `{}`",
            node.common_name
        ))
    }

    fn excluded_namespace(&self) -> Option<String> {
        let namespaces = &self.network.namespaces;
        let has_policies = namespaces
            .iter()
            .any(|namespace| !namespace.network_policies.is_empty());
        let name = self.old_lock.namespaces().find(|old| {
            has_policies && namespaces.iter().all(|namespace| namespace.name != *old)
        })?;
        Some(format!(
            "its network policies would shut out the nodes in the namespace `{name}`"
        ))
    }
}
