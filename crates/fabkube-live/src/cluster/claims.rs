//! Reads volume claims.

use super::labels::FORMER_OWNER;
use super::manifests::collection;
use super::write::Mode;
use super::{Cluster, Error, objects};
use crate::reconcile::observed::Claim;
use fabkube_generate::desired::{Key, Volume};
use fabkube_model::quantity;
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
        let listed = self.list(path, &ListParams::default()).await?;
        for objects::PersistentVolumeClaim { metadata, spec, .. } in listed {
            let key = Key::new(namespace, &metadata.name);
            let size = spec.resources.requests.get("storage");
            let mut claim = Claim {
                size: size.cloned().unwrap_or_default(),
                class: spec.storage_class_name,
                app: metadata.label("app").to_owned(),
                network: metadata.label(FORMER_OWNER).to_owned(),
                refusal: None,
            };
            if let Some(wanted) = sizes.get(&key)
                && quantity(wanted) > quantity(&claim.size)
            {
                match self.grow(&key, wanted, Mode::DryRun).await {
                    Err(Error::Forbidden(reason) | Error::Rejected(reason)) => {
                        claim.refusal = Some(reason);
                    }
                    tried => tried?,
                }
            }
            claims.insert(key, claim);
        }
        Ok(claims)
    }
}
