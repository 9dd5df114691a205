//! Finds out which network the ledgers in the volumes belong to. The marks of the volumes show
//! that; the Secrets do not, because kubectl overwrites them with those of any project. Where a
//! mark has our CAs but other genesis blocks, the ledger decides.

use crate::observed::ObservedLedger;
use crate::{Observed, PlanInput};
use fabkube_desired::{Desired, DesiredChannel, DesiredNode, NamespacedName, VolumeMark};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{CreatedBy, SYSTEM_BLOCK_FILE};
use fabric_client::Error;

/// The network that the volumes belong to, according to their marks.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum VolumeOwner {
    /// The volumes have the network of the files.
    ThisNetwork,
    /// At least one volume has the ledgers of another network.
    OtherNetwork(ForeignVolume),
    /// All marks have the CAs of the files, but at least one has only other genesis blocks. Either
    /// the files or the mark can be wrong.
    OtherGenesisBlocks(ForeignVolume),
    /// The volumes have no marks, as when they are new, or cannot be listed.
    Unknown,
}

/// What the ledgers say about marks that have our CAs, but other genesis blocks.
pub(crate) enum LedgerVerdict<'a> {
    /// No volume has such a mark, or a ledger starts with one of the project's genesis blocks.
    ThisNetwork,
    /// A volume has only other channels, or none has a ledger that could outweigh its mark.
    OtherNetwork,
    /// These nodes have not shown their genesis blocks yet.
    Pending(Vec<&'a DesiredNode>),
}

/// The first volume with the mark of another network.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ForeignVolume {
    pub claim: NamespacedName,
    /// The node of this volume, if other volumes have the network of the files.
    stray_node: Option<NamespacedName>,
}

impl ForeignVolume {
    pub(crate) fn message(&self) -> String {
        format!(
            "the volume `{}` has the ledgers of another network, with other genesis blocks or CAs",
            self.claim.qualified()
        )
    }

    pub(crate) fn help(&self) -> Advice {
        let Some(node) = &self.stray_node else {
            return other_network_help();
        };
        advice!(
            "the other volumes match your files: restore the keys of `{node}` and its \
             organization; to give up its ledgers instead, see `fabkube explain teardown`"
        )
    }

    /// The help for [`VolumeOwner::OtherGenesisBlocks`], from a command that reads no genesis block.
    pub(crate) fn other_genesis_blocks_help(&self, desired: &Desired) -> Advice {
        let Some(channel) = desired.channels.first() else {
            return self.help();
        };
        advice!(
            "{}; if you have that block, or the nodes are stopped, only run {}, which compares the \
             ledgers with your files; otherwise, {}",
            fetch_genesis_help(channel),
            command::apply(),
            self.help()
        )
    }
}

/// How to replace a wrong genesis block in the project by that of the running channel.
pub(crate) fn fetch_genesis_help(channel: &DesiredChannel) -> Advice {
    let name = &channel.name;
    let file = match channel.created_by {
        CreatedBy::SystemBlock => SYSTEM_BLOCK_FILE.to_owned(),
        CreatedBy::Block | CreatedBy::Transaction => format!("{name}.block"),
    };
    advice!(
        "to fetch the real genesis block, delete `{file}` and its entry under `channels` in \
         `fabkube.lock`, and in the folder of the lock file, run {}",
        fetch_genesis_command(name, &file)
    )
}

/// The command that saves the genesis block of a running channel as `file`. It must run in the
/// folder of the lock file.
pub(crate) fn fetch_genesis_command(channel: &str, file: &str) -> command::SuggestedCommand {
    command::on_cluster(format!(
        "channel fetch 0 --channel {} -o {}",
        command::shell_quoted(channel),
        command::shell_quoted(format!("channel-artifacts/{file}"))
    ))
    .without_user_option("-C")
}

/// The help for a cluster that has another network: keep that network, or delete its ledgers.
pub(crate) fn other_network_help() -> Advice {
    advice!(
        "to keep that network, deploy its own files again, or select another project with `-C` or \
         cluster with `--context`; to delete all its ledgers and start again, run {}",
        command::on_cluster("destroy --delete-volumes")
    )
}

/// The commands that start a network again whose orderers have already read the genesis block of
/// their system channel.
pub(crate) fn recreate_network_help() -> Advice {
    advice!(
        "{}, then {}",
        command::on_cluster("destroy --delete-volumes"),
        command::piped_to_kubectl("render --new-network")
    )
}

impl Observed {
    /// The problem of the network's claims whose marks cannot be read, if there are any. Without
    /// its mark, a volume of another network could pass for a new one.
    pub(crate) fn unreadable_mark_problem(&self, desired: &Desired) -> Option<Problem> {
        let is_of_node = |key: &NamespacedName| {
            desired
                .nodes
                .iter()
                .any(|node| node.key.data_claim() == *key)
        };
        let claims: Vec<_> = self
            .inventory
            .claims
            .iter()
            .filter(|(_, claim)| claim.has_unreadable_mark)
            .filter(|(key, claim)| claim.network == desired.name || is_of_node(key))
            .map(|(key, _)| key)
            .collect();
        let first = claims.first()?;
        let names: Vec<_> = claims
            .iter()
            .filter(|claim| claim.namespace == first.namespace)
            .map(|claim| claim.name.as_str())
            .collect();

        let message = format!(
            "the mark of the volume `{}` is damaged, or from a newer fabkube",
            first.qualified()
        );
        let removal = format!("annotate pvc {} fabkube/ledgers-", names.join(" "));
        Some(Problem::new(Code::UnreadableMark, message).help(advice!(
            "use the fabkube that has last changed this network; if the mark is damaged, remove it \
             with {}, and deploy again, which compares the ledgers with your files",
            command::kubectl_in(&first.namespace, &removal)
        )))
    }

    /// A copy of `desired` for the comparisons of `destroy`, in which orgs without a CA get the CAs
    /// from the marks of volumes with the same genesis blocks. After an edit of its `Domain`, an
    /// org has no CA yet, which is no sign of another network.
    pub fn desired_with_cas_from_marks(&self, desired: &Desired) -> Desired {
        let cas_from_marks: Vec<_> = self
            .inventory
            .claims
            .values()
            .filter(|claim| claim.network == desired.name)
            .filter_map(|claim| claim.mark.as_ref())
            .filter(|mark| shares_genesis_block(mark, desired))
            .flat_map(|mark| mark.ca_fingerprints.clone())
            .collect();

        let mut desired_with_cas = desired.clone();
        for org in &mut desired_with_cas.orgs {
            if org.ca_fingerprints.is_empty() {
                org.ca_fingerprints.extend(cas_from_marks.clone());
            }
        }
        desired_with_cas
    }

    /// Compares the marks of the volume claims with the genesis blocks and CAs in the files.
    pub(crate) fn volume_owner(&self, desired: &Desired) -> VolumeOwner {
        if desired.genesis_fingerprints.is_empty() {
            return VolumeOwner::Unknown;
        }

        let claims = &self.inventory.claims;
        let mut matching_nodes = Vec::new();
        let mut foreign_marks = Vec::new();
        for node in &desired.nodes {
            if let Some(claim) = claims.get(&node.key.data_claim())
                && let Some(mark) = &claim.mark
                && let Some(desired_mark) = desired.volume_mark(node)
            {
                if desired_mark.matches(mark) {
                    matching_nodes.push(&node.key);
                } else {
                    foreign_marks.push((node, mark));
                }
            }
        }

        // A foreign mark has other CAs, or only other genesis blocks. Prefer the first kind, which
        // is conclusive: with the second, the ledgers may still prove to be this network's.
        let mark_with_other_cas = foreign_marks
            .iter()
            .find(|(node, _)| !self.is_marked_with_other_genesis(desired, node));
        if let Some(&(node, mark)) = mark_with_other_cas.or(foreign_marks.first()) {
            return self.foreign_volume_owner(desired, node, mark, &matching_nodes);
        }
        if !matching_nodes.is_empty() {
            return VolumeOwner::ThisNetwork;
        }

        // Another network's nodes may all have different names, so check the remaining claims.
        for (key, claim) in claims {
            if let Some(mark) = &claim.mark
                && claim.network == desired.name
                && !shares_genesis_block(mark, desired)
            {
                return VolumeOwner::OtherNetwork(ForeignVolume {
                    claim: key.clone(),
                    stray_node: None,
                });
            }
        }
        VolumeOwner::Unknown
    }

    /// The owner of the volume of `node`, whose `mark` differs from the files, unlike those of
    /// `nodes_with_own_volume`.
    fn foreign_volume_owner(
        &self,
        desired: &Desired,
        node: &DesiredNode,
        mark: &VolumeMark,
        nodes_with_own_volume: &[&NamespacedName],
    ) -> VolumeOwner {
        // A foreign volume is a stray if other volumes belong to this network. Volumes in other
        // namespaces count only if the mark shares a genesis block with the files, because each
        // namespace's Job marks its volumes independently.
        let counts_other_namespaces = shares_genesis_block(mark, desired);
        let is_stray = nodes_with_own_volume.iter().any(|other_node| {
            counts_other_namespaces || other_node.namespace == node.key.namespace
        });
        let volume = ForeignVolume {
            claim: node.key.data_claim(),
            stray_node: is_stray.then(|| node.key.clone()),
        };
        if self.is_marked_with_other_genesis(desired, node) {
            VolumeOwner::OtherGenesisBlocks(volume)
        } else {
            VolumeOwner::OtherNetwork(volume)
        }
    }

    /// Whether the mark of a node's volume has a CA of the files, but none of their genesis blocks.
    fn is_marked_with_other_genesis(&self, desired: &Desired, node: &DesiredNode) -> bool {
        self.inventory
            .claims
            .get(&node.key.data_claim())
            .and_then(|claim| claim.mark.as_ref())
            .zip(desired.volume_mark(node))
            .is_some_and(|(mark, desired_mark)| {
                mark.genesis_fingerprints
                    .is_disjoint(&desired_mark.genesis_fingerprints)
                    && !mark
                        .ca_fingerprints
                        .is_disjoint(&desired_mark.ca_fingerprints)
            })
    }

    /// A node's ledgers that begin with a genesis block of the files.
    pub(crate) fn matching_ledgers<'a>(
        &'a self,
        input: &'a PlanInput,
        node: &'a DesiredNode,
    ) -> impl Iterator<Item = &'a ObservedLedger> {
        input
            .channels
            .genesis
            .iter()
            .filter_map(move |(channel, genesis)| {
                self.ledger(node, channel)
                    .filter(|ledger| ledger.genesis_data_hash.as_ref() == Some(&genesis.data_hash))
            })
    }

    /// Judges the marks that have other genesis blocks by the ledgers. It assumes that no node has
    /// shown another genesis block for a channel of the files.
    pub(crate) fn ledger_verdict<'a>(&self, input: &'a PlanInput) -> LedgerVerdict<'a> {
        let desired = &input.desired;
        let mut suspect_nodes: Vec<_> = desired
            .nodes
            .iter()
            .filter(|node| self.is_marked_with_other_genesis(desired, node))
            .collect();

        let has_only_other_channels = |node: &DesiredNode| {
            self.ledgers(node).is_some_and(|ledgers| {
                !ledgers.is_empty() && ledgers.keys().all(|name| desired.channel(name).is_none())
            })
        };
        if suspect_nodes.iter().copied().any(has_only_other_channels) {
            return LedgerVerdict::OtherNetwork;
        }

        // A node on a new volume has its genesis block from the files, so that block alone says
        // nothing about the other volumes.
        let proves_ownership = |node: &DesiredNode| {
            self.matching_ledgers(input, node).any(|ledger| {
                let has_grown_past_genesis = ledger.height > 1;
                has_grown_past_genesis || self.is_marked_with_other_genesis(desired, node)
            })
        };
        if suspect_nodes.is_empty() || desired.nodes.iter().any(proves_ownership) {
            return LedgerVerdict::ThisNetwork;
        }

        let has_known_genesis = |channel: &String| input.channels.genesis.contains_key(channel);
        let may_still_prove_ownership = |node: &DesiredNode| {
            self.ledgers(node)
                .is_none_or(|ledgers| ledgers.keys().any(has_known_genesis))
        };
        suspect_nodes.retain(|node| may_still_prove_ownership(node));
        if suspect_nodes.is_empty() {
            LedgerVerdict::OtherNetwork
        } else {
            LedgerVerdict::Pending(suspect_nodes)
        }
    }

    /// Whether a node of this network has started with the Secrets of another one. If its org has
    /// replaced a CA, only the records tell that from a node that has not had its turn yet.
    pub(crate) fn has_foreign_key(&self, desired: &Desired, node: &DesiredNode) -> bool {
        let error = self
            .nodes
            .get(&node.key)
            .and_then(|node| node.ledgers.as_ref().err().or(node.admin_error.as_ref()));
        matches!(error, Some(Error::UnknownAuthority))
            && desired
                .orgs
                .iter()
                .any(|org| org.name == node.org && org.retired_cas.is_empty())
            && self.volume_owner(desired) == VolumeOwner::ThisNetwork
    }
}

fn shares_genesis_block(mark: &VolumeMark, desired: &Desired) -> bool {
    !mark
        .genesis_fingerprints
        .is_disjoint(&desired.genesis_fingerprints)
}
