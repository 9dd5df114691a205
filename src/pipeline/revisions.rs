//! Finds the changes that kubectl cannot apply, by digests in the lock file.

use super::{Generated, bundle};
use crate::channel;
use crate::diag::{Problems, Stop};
use crate::lock::{Lock, LockPolicy};
use crate::network::Rollout;
use crate::network::populate::chaincodes::defined;
use crate::project::Project;
use crate::reconcile::desired::digest;
use crate::render::Object;
use std::collections::{BTreeMap, BTreeSet};

/// What has changed since the last run, and needs more than kubectl: names, by what must happen.
pub type Pending = BTreeMap<String, Vec<String>>;

/// See [`Lock::revisions`].
pub type Revisions = BTreeMap<String, String>;

/// Those of the files. This encodes all channels.
pub fn revisions(generated: &Generated, objects: &[Object]) -> Revisions {
    let network = &generated.network;
    let mut all = BTreeMap::new();
    let mut add = |namespace: &str, what: String, content: &[u8]| {
        all.insert(Lock::deployed_key(namespace, &what), digest(content));
    };

    let ordered = network.nodes().filter(|it| it.rollout == Rollout::Ordered);
    let ordered = BTreeSet::from_iter(ordered.map(|it| (&*it.namespace, &*it.name)));
    for set in objects.iter().filter(|it| it.kind == "StatefulSet") {
        let namespace = set.namespace.as_deref().unwrap_or_default();
        if ordered.contains(&(namespace, &*set.name)) {
            add(
                namespace,
                format!("node {}", set.name),
                set.pod_template().as_bytes(),
            );
        }
    }

    let home = network.orgs.first().map_or("", |it| &it.namespace);
    for (name, config) in bundle::configs(generated, &mut Problems::new()).unwrap_or_default() {
        add(home, format!("channel {name}"), &config.to_bytes());
    }
    for it in defined(&Vec::from_iter(&network.chaincodes), None) {
        let definition = channel::definition_digest(&channel::definition(it.chaincode, it.of));
        let what = format!("chaincode {} in {}", it.chaincode.name, it.of.name);
        add(home, what, definition.as_bytes());
    }
    all
}

/// The changes since the lock file was written. The operator handles all but removals.
pub fn pending(generated: &Generated, now: &Revisions) -> Pending {
    let (network, known) = (&generated.network, &generated.previous.revisions);
    let mut pending = Pending::new();
    let mut add = |verb: &str, name: &str| {
        pending
            .entry(verb.to_owned())
            .or_default()
            .push(name.to_owned())
    };
    for name in &generated.node_changes.removed {
        add("remove", name);
    }

    for (key, old) in known.iter().filter(|it| network.has_key(it.0)) {
        let what = key.split_once('/').map_or("", |it| it.1);
        match (now.get(key), what.strip_prefix("node ")) {
            (None, _) if what.starts_with("channel ") => add("remove", what),
            (Some(new), node) if new != old && network.agents.operator.is_none() => match node {
                Some(node) => add("restart", node),
                None => add("update", what),
            },
            _ => {}
        }
    }
    pending
}

/// Writes the revisions to the lock file, if they have changed.
pub fn remember_revisions(
    project: &Project,
    generated: &Generated,
    now: Revisions,
) -> Result<(), Stop> {
    let file = project.lock_file();
    let mut lock = Lock::load(&file, LockPolicy::Use, &mut Problems::new())?;
    let known = lock.revisions.clone();
    lock.revisions
        .retain(|key, _| !generated.network.has_key(key));
    lock.revisions.extend(now);
    if lock.revisions != known {
        lock.save(&file)?;
    }
    Ok(())
}
