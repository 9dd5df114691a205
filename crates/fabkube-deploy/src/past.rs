//! Adds what the cluster knows to the past of the lock file: that the network runs, and which users
//! it has had.

use crate::{Error, Prepared};
use fabkube_diagnostics::Severity;
use fabkube_kubernetes::{Cluster, RecordedUsers};
use fabkube_network::previous_nodes;
use fabkube_pipeline::Past;
use fabkube_project::clock;
use fabkube_project::lock::{Lock, OrgLock, folder_key};
use std::collections::{BTreeMap, BTreeSet};

/// The records of users that a run of `apply` leaves in the cluster.
#[derive(Default)]
pub struct DeployedUsers {
    network: String,
    /// The record as it was read, and the one to write, by namespace.
    records: BTreeMap<String, (RecordedUsers, RecordedUsers)>,
    /// The serial numbers in these records that the files revoke.
    revoked_serials: BTreeSet<String>,
}

impl Prepared {
    /// Judges the files against the network that the cluster has. Writes nothing.
    pub async fn judge_past(&self, cluster: &Cluster) -> Result<DeployedUsers, Error> {
        let generated = &self.generated;
        let network = &generated.network;
        let mut lock = generated.stores.old_lock.clone();
        let mut deployed = DeployedUsers {
            network: network.name.clone(),
            ..DeployedUsers::default()
        };

        let selected_names = self.input.limits.orgs.as_ref();
        for (org, desired_org) in network.orgs.iter().zip(&self.input.desired.orgs) {
            let org_dir = folder_key(&org.dir());
            let is_selected = selected_names.is_none_or(|names| names.contains(&desired_org.name));
            let Some(current) = generated.stores.new_lock.orgs.get(&org_dir) else {
                continue;
            };
            if !is_selected {
                continue;
            }
            if !deployed.records.contains_key(&org.namespace) {
                let record = cluster
                    .recorded_users(&network.name, &org.namespace)
                    .await?;
                let records = (record.clone(), record);
                deployed.records.insert(org.namespace.clone(), records);
            }

            let (old_record, new_record) =
                deployed.records.entry(org.namespace.clone()).or_default();
            let mut users = OrgLock {
                ca_key: current.ca_key.clone(),
                ..OrgLock::default()
            };
            // A later build of this run may generate other keys, and only those are saved.
            if generated.stores.additions.keys.is_empty() {
                users.add_users_of(current);
            }
            if let Some(recorded) = old_record.get(&org_dir) {
                users.add_users_of(recorded);
                if let Some(org_lock) = lock.orgs.get_mut(&org_dir) {
                    org_lock.add_users_of(recorded);
                }
            }

            let revocations = &generated.material.public().org(org.id).revocations;
            let entries = users.users.values().chain(current.users.values()).flatten();
            let serials = entries.map(|entry| &entry.serial);
            let revoked = serials.filter(|serial| revocations.is_serial_revoked(serial));
            deployed.revoked_serials.extend(revoked.cloned());
            new_record.insert(org_dir, users);
        }

        let mut errors = Past::in_cluster(generated, &lock)?.judge(generated)?;
        errors.retain(|problem| {
            let is_allowed = problem.code.is_allowable_error()
                && self.options.allowed_codes.contains(&problem.code);
            problem.severity == Severity::Error && !is_allowed
        });
        let has_record = deployed.records.values().any(|(old, _)| !old.is_empty());
        if !errors.is_empty() && (has_record || has_volumes(cluster, &lock).await?) {
            return Err(Error::Refused(errors));
        }
        Ok(deployed)
    }
}

/// Drops the expired certificates, and all but the last one of each key. A revocation finds those
/// in the project, and the record must stay small.
fn keep_newest_certificates(users: &mut OrgLock) {
    let today = clock::now().date().to_string();
    let mut newest = BTreeMap::new();
    for (name, entries) in &users.users {
        // The entries are sorted by date.
        for entry in entries.iter().filter(|entry| entry.expires >= today) {
            newest.insert((name, &entry.key), entry.clone());
        }
    }
    let kept: BTreeSet<_> = newest.into_values().collect();
    users.retain_certificates(|_, entry| kept.contains(entry));
}

/// Whether the cluster has a volume of the network that `lock` describes.
async fn has_volumes(cluster: &Cluster, lock: &Lock) -> Result<bool, Error> {
    let nodes = previous_nodes(lock);
    for namespace in lock.namespaces().collect::<BTreeSet<_>>() {
        for claim in cluster.claims(namespace).await?.values() {
            // A claim gets the name of its network with its mark.
            let may_be_ours = claim.network.is_empty()
                || lock.network_name.is_empty()
                || claim.network == lock.network_name;
            if may_be_ours && nodes.iter().any(|node| node.name == claim.workload_name) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

impl DeployedUsers {
    /// Adds the users of the lock file that the run has saved.
    pub(crate) fn add_saved(&mut self, lock: &Lock) {
        for (org_dir, users) in self.records.values_mut().flat_map(|(_, record)| record) {
            if let Some(saved) = lock.orgs.get(org_dir) {
                if users.users.is_empty() {
                    users.ca_key.clone_from(&saved.ca_key);
                }
                users.add_users_of(saved);
            }
            keep_newest_certificates(users);
        }
    }

    /// Forgets the revoked certificates, once the network has their revocation.
    pub(crate) fn drop_revoked(&mut self) {
        for (_, record) in self.records.values_mut() {
            for users in record.values_mut() {
                users.retain_certificates(|_, entry| !self.revoked_serials.contains(&entry.serial));
            }
        }
    }

    /// Writes the records that have changed.
    pub(crate) async fn record(&self, cluster: &Cluster) -> Result<(), Error> {
        for (namespace, (old_record, new_record)) in &self.records {
            if new_record != old_record {
                cluster
                    .record_users(&self.network, namespace, new_record)
                    .await?;
            }
        }
        Ok(())
    }
}
