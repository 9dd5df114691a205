//! Removes a network from the cluster.

use super::Live;
use super::observe::inventory::namespaces;
use crate::cluster::{Error, concurrently};
use crate::diag::Problem;
use crate::network::Namespace;
use crate::reconcile::desired::ObjectKey;

use std::collections::BTreeSet;
use std::time::Duration;

/// What happens to the volumes of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Volumes {
    Keep,
    Delete,
}

/// What a network has in the cluster. Its namespaces stay, because they can contain other things.
pub struct Teardown {
    pub objects: Vec<ObjectKey>,
    /// The claims of its present and former nodes.
    pub claims: Vec<ObjectKey>,
    namespaces: BTreeSet<String>,
    /// The channels that have a record.
    records: Vec<String>,
}

impl Live {
    /// Finds the objects of a network, or why the cluster has another one. `rendered` also has the
    /// namespaces without workloads.
    pub async fn teardown(
        &self,
        rendered: &[Namespace],
    ) -> Result<Result<Teardown, Problem>, Error> {
        let desired = &self.desired;
        let observed = match self.own_objects().await? {
            Ok(observed) => observed,
            Err(refusal) => return Ok(Err(refusal)),
        };

        let mut all = namespaces(desired, &observed.inventory);
        all.extend(rendered.iter().map(|it| &*it.name));
        let objects = self.cluster.all_objects(&desired.name, &all).await?;
        let workloads = objects
            .iter()
            .filter(|it| it.is_workload())
            .map(|it| &it.key);
        let mut apps = BTreeSet::from_iter(
            workloads
                .chain(desired.workloads.iter().map(|it| &it.key))
                .map(|it| &it.name),
        );
        apps.extend(observed.inventory.records.values().flat_map(|it| &it.nodes));

        let mut claims = Vec::new();
        for namespace in &all {
            let found = self.cluster.claims(namespace, &[]).await?.into_iter();
            claims.extend(
                found
                    .filter(|it| apps.contains(&it.1.app))
                    .map(|(key, _)| ObjectKey {
                        kind: "PersistentVolumeClaim".to_owned(),
                        key,
                    }),
            );
        }
        let used = objects
            .iter()
            .chain(&claims)
            .map(|it| it.key.namespace.clone());
        Ok(Ok(Teardown {
            namespaces: used.collect(),
            records: observed.inventory.records.keys().cloned().collect(),
            objects,
            claims,
        }))
    }

    /// Deletes the objects, and waits until their pods are gone.
    pub async fn destroy(
        &self,
        teardown: &Teardown,
        volumes: Volumes,
        timeout: Duration,
        on_wait: impl Fn(&str),
    ) -> Result<(), Error> {
        let (cluster, network) = (&self.cluster, &self.desired.name);
        let namespaces = BTreeSet::from_iter(teardown.namespaces.iter().map(String::as_str));
        let delete = async |objects: &[ObjectKey]| {
            let deletions = objects.iter().map(|it| cluster.delete(it));
            concurrently(deletions)
                .await
                .into_iter()
                .collect::<Result<(), _>>()
        };
        let work = async {
            cluster.delete_jobs(network, &namespaces).await?;
            // A run that held the Lease before may have added some.
            delete(&cluster.all_objects(network, &namespaces).await?).await?;
            for namespace in &namespaces {
                cluster
                    .wait_for_no_pods(network, namespace, timeout)
                    .await?;
            }
            if volumes == Volumes::Delete {
                delete(&teardown.claims).await?;
                cluster.mark_restore(network, &namespaces, None).await?;
                for (namespace, channel) in namespaces
                    .iter()
                    .flat_map(|it| teardown.records.iter().map(move |of| (it, of)))
                {
                    cluster.delete_record(network, namespace, channel).await?;
                }
            }
            Ok(())
        };
        cluster
            .exclusively(&namespaces, timeout, on_wait, work)
            .await?
    }
}
