//! The observation for a plan, which adds objects, volume claims and records to that of the status.

use crate::cluster::{self, concurrently};
use crate::live::{Deployment, Live};
use crate::reconcile::desired::ObjectKey;
use crate::reconcile::observed::{Inventory, Object};
use crate::reconcile::{Desired, Observed};
use std::collections::{BTreeMap, BTreeSet};

impl Live {
    /// Observes everything that a plan needs. Changes nothing.
    pub async fn survey(&self, deployment: &Deployment) -> Result<Observed, cluster::Error> {
        self.survey_with(deployment, None).await
    }

    /// The same. `objects` are those of an earlier observation, if none was written since.
    pub(in crate::live) async fn survey_with(
        &self,
        deployment: &Deployment,
        objects: Option<BTreeMap<ObjectKey, Object>>,
    ) -> Result<Observed, cluster::Error> {
        let desired = &self.desired;
        let inventory = async {
            let mut inventory = self.inventory().await?;
            inventory.objects = match objects {
                Some(objects) => objects,
                None if desired.objects.is_none() => BTreeMap::new(),
                None => {
                    let namespaces = namespaces(desired, &inventory);
                    self.cluster
                        .objects(&desired.name, &namespaces, &deployment.manifests)
                        .await?
                }
            };
            Ok(inventory)
        };
        let (observed, inventory) =
            tokio::try_join!(super::network(self, &deployment.configs), inventory)?;

        let managed = desired.managed_namespaces();
        if let Some((_, reason)) = observed.hidden.iter().find(|it| managed.contains(&**it.0)) {
            return Err(cluster::Error::Forbidden(reason.clone()));
        }
        Ok(Observed {
            inventory,
            ..observed
        })
    }

    /// Claims and records, without objects.
    pub(in crate::live) async fn inventory(&self) -> Result<Inventory, cluster::Error> {
        let desired = &self.desired;
        let managed = &desired.managed_namespaces();
        let volumes = if desired.objects.is_some() {
            &desired.volumes[..]
        } else {
            &[]
        };
        let answers = desired
            .namespaces()
            .into_iter()
            .map(|namespace| async move {
                let claims = self.cluster.claims(namespace, volumes);
                match tokio::try_join!(claims, self.cluster.records(namespace)) {
                    Err(cluster::Error::Forbidden(_)) if !managed.contains(namespace) => {
                        Ok(Default::default())
                    }
                    answer => answer,
                }
            });

        let mut inventory = Inventory::default();
        for answer in concurrently(answers).await {
            let (claims, records) = answer?;
            inventory.claims.extend(claims);
            for (network, record) in records {
                let known = inventory.records.get(&record.channel);
                if network != desired.name {
                    inventory.other_records.push(record);
                } else if known.is_none_or(|it| it.revision < record.revision) {
                    inventory.records.insert(record.channel.clone(), record);
                }
            }
        }
        Ok(inventory)
    }
}

/// The namespaces that may have objects of the network, including those of removed orgs.
pub(in crate::live) fn namespaces<'a>(
    desired: &'a Desired,
    inventory: &'a Inventory,
) -> BTreeSet<&'a str> {
    let mut namespaces = desired.managed_namespaces();
    if desired.only_org.is_none() {
        let records = inventory.records.values();
        namespaces.extend(records.flat_map(|it| &it.namespaces).map(String::as_str));
    }
    let objects = desired
        .objects
        .iter()
        .flatten()
        .map(|it| &*it.key.namespace);
    namespaces.extend(objects.filter(|it| !it.is_empty()));
    namespaces
}
