//! Reads volume claims.

use super::labels::FORMER_OWNER;
use super::manifests::collection;
use super::write::Mode;
use super::{Cluster, Error, objects};
use crate::reconcile::observed::Claim;
use fabkube_generate::desired::{Key, Volume};
use fabkube_model::network::quantity;
use kube::api::ListParams;
use std::collections::BTreeMap;

impl Cluster {
    /// The volume claims of a namespace. Those that are smaller than in `volumes` get a dry run.
    pub async fn claims(
        &self,
        namespace: &str,
        volumes: &[Volume],
    ) -> Result<BTreeMap<Key, Claim>, Error> {
        let path = collection("v1", "PersistentVolumeClaim", namespace).url_path;
        let sizes: BTreeMap<_, _> = volumes
            .iter()
            .map(|volume| (volume.workload.claim(volume.name), &volume.storage.size))
            .collect();
        let mut claims = BTreeMap::new();
        for mut found in self
            .list::<objects::Claim>(path, &ListParams::default())
            .await?
        {
            let key = Key {
                namespace: namespace.to_owned(),
                name: found.metadata.name,
            };
            let size = found
                .spec
                .resources
                .requests
                .remove("storage")
                .unwrap_or_default();
            let refusal = match sizes
                .get(&key)
                .filter(|wanted| quantity(wanted) > quantity(&size))
            {
                Some(wanted) => match self.grow(&key, wanted, Mode::DryRun).await {
                    Err(Error::Forbidden(reason) | Error::Rejected(reason)) => Some(reason),
                    tried => tried.map(|()| None)?,
                },
                None => None,
            };
            let claim = Claim {
                size,
                class: found.spec.storage_class_name,
                app: found.metadata.labels.remove("app").unwrap_or_default(),
                network: found
                    .metadata
                    .labels
                    .remove(FORMER_OWNER)
                    .unwrap_or_default(),
                refusal,
            };
            claims.insert(key, claim);
        }
        Ok(claims)
    }
}
