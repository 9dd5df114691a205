//! Removes a network from the cluster.

use super::NetworkClient;
use fabkube_desired::{Desired, NamespacedName, ObjectKey};
use fabkube_diagnostics::{Code, Problem};
use fabkube_kubernetes::{
    ComponentLabel, Error, FoundObjects, SearchedNamespaces, run_concurrently,
};
use fabkube_reconcile::Observed;
use fabkube_reconcile::deleted_claims::DeletedClaims;
use fabkube_reconcile::observed::Inventory;
use std::collections::BTreeSet;
use std::time::Duration;

/// Whether destroying a network keeps or deletes its volumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VolumeFate {
    Keep,
    Delete,
}

/// What a network has in the cluster, for [`NetworkClient::destroy`] to delete. Its namespaces
/// stay, because they can contain other things.
pub struct Teardown {
    /// The network's objects to delete. The claims of its nodes are in [`Self::claims`].
    pub objects: Vec<ObjectKey>,
    /// The objects that a user has copied together with the network's labels. They are never
    /// deleted.
    pub copied_objects: BTreeSet<ObjectKey>,
    /// The volume claims of the network's present and former nodes. They are deleted only with
    /// [`VolumeFate::Delete`].
    pub claims: Vec<ObjectKey>,
    /// The claims that somebody has already deleted.
    pub deleted_claims: DeletedClaims,
    /// The volume claims that only a record assigns to the network. They stay, because others may
    /// be able to edit records.
    pub unproven_claims: Vec<NamespacedName>,
    /// The namespaces that records name, but the files do not. Their objects stay, because others
    /// may be able to edit records.
    pub former_namespaces: Vec<String>,
    /// The optional kinds of objects that the user may not list, and that were therefore not
    /// searched.
    pub unlistable_kinds: BTreeSet<&'static str>,
    /// Why the deployed network is not that of the files, although it has the same name; `None` if
    /// it is the same network.
    pub other_network_problem: Option<Problem>,
    /// The namespaces in which the network has objects, volume claims or bookkeeping to delete.
    namespaces: BTreeSet<String>,
}

impl Teardown {
    /// Whether [`NetworkClient::destroy`] would find nothing to delete.
    pub fn has_nothing_to_delete(&self, volumes: VolumeFate) -> bool {
        match volumes {
            VolumeFate::Keep => self.objects.is_empty(),
            VolumeFate::Delete => self.objects.is_empty() && self.namespaces.is_empty(),
        }
    }
}

/// The refusal if a deployed node belongs to a network with another name; otherwise `None`. Users
/// confirm the name of the network that they delete, so such nodes must stay.
fn other_network_name_problem(desired: &Desired, observed: &Observed) -> Option<Problem> {
    let (key, name) = desired
        .nodes
        .iter()
        .filter_map(|node| Some((&node.key, &observed.workloads.get(&node.key)?.network)))
        .find(|(_, name)| **name != desired.name)?;
    let message = format!("`{}` belongs to the network `{name}`", key.qualified());
    let help = format!("to delete that network, add `--set network.name={name}`");
    Some(Problem::new(Code::OtherNetwork, message).help(help))
}

impl NetworkClient {
    /// Finds what destroying the network would delete, and changes nothing. The inner error says
    /// why the network must stay. The files of a new network can delete an earlier one with the
    /// same name, but only together with its volumes.
    pub async fn plan_teardown(
        &self,
        volume_fate: VolumeFate,
    ) -> Result<Result<Teardown, Problem>, Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let observed = self.observe_without_nodes().await?;
        let desired_with_all_cas = observed.desired_with_cas_from_marks(desired);
        let other_network_problem =
            fabkube_reconcile::other_network_problem(&desired_with_all_cas, &observed);
        let refusal = match volume_fate {
            VolumeFate::Keep => other_network_problem.clone(),
            // The user confirms a deletion by the network's name, so only the name must match.
            VolumeFate::Delete => other_network_name_problem(desired, &observed),
        };
        if let Some(refusal) = refusal {
            return Ok(Err(refusal));
        }

        let deletable_objects = self.find_deletable_objects().await?;
        if let Some(ObjectKey { key, .. }) = &deletable_objects.helm_release_object {
            let message = format!("`{}` belongs to a release of Helm", key.qualified());
            let help = "run `helm uninstall` first, which keeps the volumes";
            return Ok(Err(Problem::new(Code::HelmRelease, message).help(help)));
        }

        let inventory = &observed.inventory;
        let former_workloads = observed.workloads_of_protected_claims(&desired.name);
        let workloads = deletable_objects
            .objects
            .keys()
            .filter(|object| object.is_workload())
            .map(|object| &object.key)
            .chain(scope.managed_workloads().map(|workload| &workload.key))
            .chain(&former_workloads);
        let mut teardown = Teardown {
            deleted_claims: observed.deleted_claims(workloads),
            objects: deletable_objects.objects.into_keys().collect(),
            copied_objects: deletable_objects.copied_objects,
            claims: Vec::new(),
            unproven_claims: Vec::new(),
            former_namespaces: inventory
                .former_namespaces(scope)
                .into_iter()
                .map(str::to_owned)
                .collect(),
            unlistable_kinds: deletable_objects.unlistable_kinds,
            namespaces: BTreeSet::new(),
            other_network_problem,
        };

        // Skip other companies' namespaces, where this project has only redirecting Services.
        let mut ownable_namespaces = scope.project_namespaces();
        ownable_namespaces.retain(|namespace| self.project.can_own_namespace(desired, namespace));
        self.add_claims(&ownable_namespaces, &observed, &mut teardown)
            .await?;

        teardown.namespaces = self.used_namespaces(&teardown, inventory);
        teardown
            .namespaces
            .retain(|namespace| ownable_namespaces.contains(namespace.as_str()));
        Ok(Ok(teardown))
    }

    /// The namespaces that have objects or claims of `teardown`, or bookkeeping of this network.
    fn used_namespaces(&self, teardown: &Teardown, inventory: &Inventory) -> BTreeSet<String> {
        let mut namespaces: BTreeSet<_> = teardown
            .objects
            .iter()
            .chain(&teardown.claims)
            .map(|object| object.key.namespace.clone())
            .collect();

        // Leave the bookkeeping alone if it may belong to another project with the same name.
        let owns_all_records = inventory
            .records
            .values()
            .all(|record| record.belongs_to(&self.desired));
        if owns_all_records {
            namespaces.extend(inventory.namespaces_with_bookkeeping.iter().cloned());
        }
        namespaces
    }

    /// Fills in [`Teardown::claims`] and [`Teardown::unproven_claims`].
    async fn add_claims(
        &self,
        namespaces: &BTreeSet<&str>,
        observed: &Observed,
        teardown: &mut Teardown,
    ) -> Result<(), Error> {
        let workloads: BTreeSet<_> = teardown
            .objects
            .iter()
            // A user's workloads are not observed, so their claims stay.
            .filter(|object| object.is_workload() && observed.workloads.contains_key(&object.key))
            .map(|object| &object.key)
            .chain(self.desired.workloads.iter().map(|workload| &workload.key))
            .collect();
        let recorded_nodes: BTreeSet<_> = observed
            .inventory
            .records
            .values()
            .flat_map(|record| &record.nodes)
            .collect();

        for namespace in namespaces {
            for (claim_key, claim) in self.cluster.claims(namespace).await? {
                // Never delete the claim that stores backups, even if it has the network's labels.
                if self.project.backup_claim.as_ref() == Some(&claim_key.name) {
                    continue;
                }
                let workload = NamespacedName::new(namespace, &claim.workload_name);
                let is_named_after_workload = workload.owns_claim(&claim_key.name);
                let belongs_to_network = claim.network == self.desired.name
                    || (is_named_after_workload && workloads.contains(&workload));
                if belongs_to_network {
                    let kind = "PersistentVolumeClaim".to_owned();
                    teardown.claims.push(ObjectKey {
                        kind,
                        key: claim_key,
                    });
                } else if is_named_after_workload && recorded_nodes.contains(&claim.workload_name) {
                    // A record does not prove ownership, because others may be able to edit it.
                    teardown.unproven_claims.push(claim_key);
                }
            }
        }
        Ok(())
    }

    async fn delete_all(&self, objects: impl Iterator<Item = &ObjectKey>) -> Result<(), Error> {
        let deletions = objects.map(|object| self.cluster.delete(object));
        run_concurrently(deletions).await.into_iter().collect()
    }

    /// The objects of this project in the namespaces that the files name.
    async fn find_deletable_objects(&self) -> Result<FoundObjects<ComponentLabel>, Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let namespaces = SearchedNamespaces {
            searched: scope.project_namespaces(),
            required: scope.managed_namespaces(),
        };
        let mut labelled_objects = self
            .cluster
            .components_by_object(&desired.name, &namespaces)
            .await?;
        labelled_objects.objects.retain(|object, component| {
            self.project
                .can_own(desired, &object.key.namespace, component)
        });
        Ok(labelled_objects)
    }

    /// Deletes the objects of a teardown, and waits until their pods are gone. With
    /// [`VolumeFate::Delete`], it then deletes the volume claims and the bookkeeping. `timeout`
    /// limits each wait, and `on_wait` gets the name of another run that holds a Lease.
    pub async fn destroy(
        &self,
        teardown: &Teardown,
        volume_fate: VolumeFate,
        timeout: Duration,
        on_wait: impl Fn(&str),
    ) -> Result<(), Error> {
        let cluster = &self.cluster;
        let network_name = &self.desired.name;
        let namespaces: BTreeSet<_> = teardown.namespaces.iter().map(String::as_str).collect();

        let delete_network = async {
            cluster.delete_jobs(network_name, &namespaces).await?;
            // List again, because the previous holder of the Lease may have added objects.
            let mut objects: BTreeSet<_> = self
                .find_deletable_objects()
                .await?
                .objects
                .into_keys()
                .collect();
            objects.extend(teardown.objects.iter().cloned());
            self.delete_all(objects.iter()).await?;

            // A user's copies have the network's labels, but are never deleted, so their pods stay.
            let kept_workloads = &teardown.copied_objects;
            for namespace in &namespaces {
                cluster
                    .wait_for_no_pods(network_name, namespace, kept_workloads, timeout)
                    .await?;
            }

            if volume_fate == VolumeFate::Delete {
                // Delete the bookkeeping last, because it protects any volumes that remain.
                self.delete_all(teardown.claims.iter()).await?;
                // A deleted claim takes no finalizer again, so no other run can undo this.
                let releases = teardown
                    .claims
                    .iter()
                    .map(|claim| cluster.release_deleted_claim(network_name, &claim.key));
                run_concurrently(releases)
                    .await
                    .into_iter()
                    .collect::<Result<(), _>>()?;
                for namespace in &namespaces {
                    cluster.delete_bookkeeping(network_name, namespace).await?;
                }
            }
            Ok(())
        };
        // A deleted namespace takes no Lease, so no other run can work there either.
        let mut open_namespaces = BTreeSet::new();
        for namespace in &namespaces {
            if !cluster.is_terminating(namespace).await? {
                open_namespaces.insert(*namespace);
            }
        }
        cluster
            .with_leases(&open_namespaces, timeout, on_wait, delete_network)
            .await?
    }
}
