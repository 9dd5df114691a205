//! Judges the files against the network that was there before them. [`Past`] describes that
//! network, whichever command knows of it, and each submodule compares one subject.
//!
//! `render` has only the lock file, so a problem ends with the render that records its edit there.
//! An error prevents that render, and a user stays recorded until the certificate is revoked.

mod databases;
mod names;
mod namespaces;
mod outages;
mod users;

use crate::{Generated, Stores};
use fabkube_channel::{BlockContent, read_genesis_block};
use fabkube_crypto::{Leavers, Material, OrgUsers};
use fabkube_diagnostics::{Problem, Stop};
use fabkube_network::Network;
use fabkube_project::Project;
use fabkube_project::lock::{Lock, folder_key};

/// The network before a change.
pub struct Past<'a> {
    /// What its render has recorded.
    lock: &'a Lock,
    /// Its genesis blocks, except those of followed channels.
    blocks: Vec<BlockContent>,
    source: Source,
    runs: bool,
}

/// What says that there was an earlier network.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    /// The last render, which may never have been deployed.
    LockFile,
    /// The last render, of a network that the cluster has.
    Cluster,
    /// The files that the network runs with, according to the user of `diff`.
    Base,
}

impl<'a> Past<'a> {
    /// The network of the last render, which counts as running if it is meant to last.
    pub(crate) fn of_last_render(generated: &'a Generated) -> Result<Self, Stop> {
        let stores = &generated.stores;
        let lock = &stores.old_lock;
        let is_replaced = |channel: &String| stores.additions.replaced_blocks.contains_key(channel);

        let mut blocks = Vec::new();
        for block in &generated.artifacts.blocks {
            // A block that the user has copied back is new to the lock file, and is the running
            // one.
            if block.newest_block.is_none()
                && !is_replaced(&block.channel)
                && lock.channels.contains_key(&block.channel)
            {
                blocks.extend(read_genesis_block(&block.bytes));
            }
        }
        for block in stores.kept_blocks(&generated.network)? {
            let entry = lock.channels.get(&block.content.channel);
            if is_replaced(&block.content.channel)
                && entry.is_some_and(|entry| entry.block_hash == block.fingerprint)
            {
                blocks.push(block.content);
            }
        }
        Ok(Self {
            lock,
            blocks,
            source: Source::LockFile,
            runs: generated.was_meant_to_last,
        })
    }

    /// The network of the last render, if the cluster has it. `lock` is the lock file of that
    /// render, with the users that the cluster has recorded.
    pub fn in_cluster(generated: &'a Generated, lock: &'a Lock) -> Result<Self, Stop> {
        Ok(Self {
            lock,
            source: Source::Cluster,
            runs: true,
            ..Self::of_last_render(generated)?
        })
    }

    /// The network that runs with the files of `base`. Unlike a lock file, these cannot have
    /// recorded the edit.
    pub fn of_base(base: &'a Generated) -> Self {
        let blocks = base
            .artifacts
            .blocks
            .iter()
            .filter(|block| block.newest_block.is_none())
            .flat_map(|block| read_genesis_block(&block.bytes));
        Self {
            lock: &base.stores.new_lock,
            blocks: blocks.collect(),
            source: Source::Base,
            runs: true,
        }
    }

    /// The problems of the change from this network to `generated`.
    pub fn judge(&self, generated: &Generated) -> Result<Vec<Problem>, Stop> {
        let (network, stores) = (&generated.network, &generated.stores);
        // A new network does not change whose namespaces these are.
        let namespace_lock = stores.replaced_lock.as_ref().unwrap_or(self.lock);

        let mut problems = Vec::new();
        problems.extend(namespaces::problem(namespace_lock, network));
        problems.extend(outages::problem(self, generated));
        problems.extend(names::renamed_network(self, network));
        problems.extend(names::renamed_nodes(self, network));
        problems.extend(databases::problems(self, network, &stores.old_lock));
        problems.extend(users::problems(self, generated)?);
        Ok(problems)
    }

    /// Whether starting again is a remedy that a help should offer.
    fn may_never_have_run(&self) -> bool {
        self.source == Source::LockFile && !self.lock.is_pinned()
    }
}

/// Whether a network is more than an experiment, so that its volumes and its past are guarded.
pub(crate) fn is_meant_to_last(project: &Project, network: &Network, lock: &Lock) -> bool {
    lock.is_pinned() || project.environment.is_some() || network.protects_volumes == Some(true)
}

/// Records in the new lock file what the next change is judged against, apart from the users.
pub(crate) fn record(network: &Network, lock: &mut Lock) {
    lock.network_name.clone_from(&network.name);
    namespaces::record(network, lock);
    network.record_deployed_nodes(lock);
    network.record_state_databases(lock);
    outages::record_msp_ids(network, lock);
}

/// Records the certificates of the users in the new lock file.
pub(crate) fn record_users(
    project: &Project,
    network: &Network,
    material: &Material,
    stores: &mut Stores,
) -> Result<(), Stop> {
    let leavers = if is_meant_to_last(project, network, &stores.old_lock) {
        Leavers::Keep
    } else {
        Leavers::Forget
    };
    for org in &network.orgs {
        let certs = material.public().org(org.id);
        // While a replaced CA is in use, the lock file already has the certificates of the new one.
        if !certs.retired_cas.iter().any(|ca| ca.is_in_use)
            && let Some(org_lock) = stores.new_lock.orgs.get_mut(&folder_key(&org.dir()))
        {
            OrgUsers::new(org, certs, &stores.keys).record(org_lock, leavers)?;
        }
    }
    Ok(())
}
