//! The observation for a plan: the nodes and channels, and also objects, volume claims and records.

use crate::controller::{ApplyInputs, NetworkClient, ObjectStates};
use fabkube_crypto::key_fingerprint;
use fabkube_desired::{Desired, NamespacedName, ObjectKey, ProjectFacts};
use fabkube_kubernetes::run_concurrently;
use fabkube_network::names;
use fabkube_reconcile::observed::{Inventory, ObjectState, ObservedChannel};
use fabkube_reconcile::record::Record;
use fabkube_reconcile::{Observed, RunScope};
use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

impl NetworkClient {
    /// Observes everything that a plan needs, and changes nothing. Fails if the cluster does not
    /// answer, or hides a namespace that this run may change.
    pub async fn observe_for_plan(
        &self,
        apply_inputs: &ApplyInputs,
    ) -> Result<Observed, fabkube_kubernetes::Error> {
        let mut observed = self
            .observe_for_plan_reusing_objects(apply_inputs, None)
            .await?;

        // The loop does not repeat these trials, because pods that come and go would distort them.
        // An agent may not create pods, so it cannot try one.
        let scope = self.scope();
        if !scope.is_agent() {
            let outdated_nodes: Vec<_> = scope
                .managed_nodes()
                .filter(|node| observed.pod(node).is_some_and(|pod| pod.is_outdated))
                .map(|node| &node.key)
                .collect();
            let no_manifests = fabkube_kubernetes::Manifests::default();
            let manifests = if scope.applies_manifests() {
                &apply_inputs.manifests
            } else {
                &no_manifests
            };
            self.cluster
                .add_restart_refusals(&outdated_nodes, manifests, &mut observed.inventory.objects)
                .await?;
            observed.inventory.foreign_fields =
                self.cluster.foreign_fields(&apply_inputs.manifests).await?;
            if !scope.applies_manifests() {
                self.add_clashing_budgets(&mut observed.inventory).await?;
            }
        }
        Ok(observed)
    }

    /// Fills [`Inventory::clashing_budgets`], where this run may list budgets.
    async fn add_clashing_budgets(
        &self,
        inventory: &mut Inventory,
    ) -> Result<(), fabkube_kubernetes::Error> {
        for namespace in self.scope().managed_namespaces() {
            let request = self
                .cluster
                .budgets_with_own_maximum(&self.desired.name, namespace);
            let names = match request.await {
                Err(fabkube_kubernetes::Error::Forbidden(_)) => continue,
                answer => answer?,
            };
            let budgets = names
                .iter()
                .map(|name| NamespacedName::new(namespace, name));
            inventory.clashing_budgets.extend(budgets);
        }
        Ok(())
    }

    /// Observes everything that a plan needs. `cached_objects` are the states from an earlier
    /// observation, to reuse if no object was written since; with `None`, they are compared anew.
    pub(in crate::controller) async fn observe_for_plan_reusing_objects(
        &self,
        apply_inputs: &ApplyInputs,
        cached_objects: Option<ObjectStates>,
    ) -> Result<Observed, fabkube_kubernetes::Error> {
        let scope = self.scope();
        let inventory_request = async {
            let mut inventory = self.read_inventory().await?;
            self.add_running_hosts(&mut inventory).await?;
            if !scope.applies_manifests() {
                inventory.bundle_checksums = self.read_bundle_checksums().await?;
            }
            inventory.objects = match cached_objects {
                Some(cached_objects) => cached_objects,
                None if !scope.applies_manifests() => BTreeMap::new(),
                None => self.compare_objects(apply_inputs, &inventory).await?,
            };
            Ok(inventory)
        };
        let (mut observed, mut inventory) = tokio::try_join!(
            self.observe(&apply_inputs.payload.configs),
            inventory_request
        )?;

        check_managed_namespaces_visible(scope, &observed)?;

        // Only a node that restarts can fail for a missing Secret or ConfigMap.
        let has_outdated_pod = scope
            .managed_nodes()
            .any(|node| observed.pod(node).is_some_and(|pod| pod.is_outdated));
        if has_outdated_pod {
            self.add_missing_mounts(&mut observed).await?;
        }

        // A signature only counts if it is valid for the channel's current configuration.
        inventory.signatures.retain(|signature| {
            let compared_config = observed
                .channels
                .get(&signature.channel)
                .and_then(ObservedChannel::compared_config);
            let desired_config = apply_inputs.payload.configs.get(&signature.channel);
            let (Some(compared_config), Some(desired_config)) = (compared_config, desired_config)
            else {
                return false;
            };
            compared_config.sequence == signature.sequence
                && signature.is_genuine(&compared_config.current, desired_config)
        });
        observed.inventory = inventory;
        Box::pin(self.add_private_data(&mut observed)).await?;
        Ok(observed)
    }

    /// Fills [`Inventory::running_hosts`].
    async fn add_running_hosts(
        &self,
        inventory: &mut Inventory,
    ) -> Result<(), fabkube_kubernetes::Error> {
        let scope = self.scope();
        if scope.is_agent() || self.desired.hosts.is_empty() {
            return Ok(());
        }
        for namespace in scope.managed_namespaces() {
            if !inventory.recorded_hosts.contains_key(namespace) {
                let lines = self
                    .cluster
                    .running_hosts(&self.desired.name, namespace)
                    .await?;
                inventory.running_hosts.insert(namespace.to_owned(), lines);
            }
        }
        Ok(())
    }

    /// The network's objects that are not among the `rendered` ones, and that `apply` would delete.
    /// What cannot be listed is left out.
    pub async fn leftover_objects(
        &self,
        rendered: &BTreeSet<ObjectKey>,
        inventory: &Inventory,
    ) -> Vec<ObjectKey> {
        let Self {
            desired, project, ..
        } = self;
        let mut searched = self.scope().project_namespaces();
        searched.extend(inventory.former_namespaces(self.scope()));
        let namespaces = fabkube_kubernetes::SearchedNamespaces {
            searched,
            required: BTreeSet::new(),
        };
        // Without manifests, every object is extra, and none is compared.
        let no_manifests = fabkube_kubernetes::Manifests::default();
        let mut objects = self
            .cluster
            .object_states(&desired.name, &namespaces, &no_manifests)
            .await
            .unwrap_or_default();
        objects.retain(|object, state| {
            matches!(state, ObjectState::Extra { component, .. } if project.can_own(desired, &object.key.namespace, component))
                && !rendered.contains(object)
                && !is_extra_object_for_jobs(desired, project, object, state)
        });
        objects.into_keys().collect()
    }

    /// Compares the cluster's objects with the manifests, for [`Inventory::objects`].
    async fn compare_objects(
        &self,
        apply_inputs: &ApplyInputs,
        inventory: &Inventory,
    ) -> Result<ObjectStates, fabkube_kubernetes::Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let mut searched = scope.project_namespaces();
        for namespace in inventory.former_namespaces(scope) {
            if self.may_have_own_objects(namespace, apply_inputs).await? {
                searched.insert(namespace);
            }
        }

        let namespaces = fabkube_kubernetes::SearchedNamespaces {
            searched,
            required: scope.managed_namespaces(),
        };
        let mut objects = self
            .cluster
            .object_states(&desired.name, &namespaces, &apply_inputs.manifests)
            .await?;
        // Objects that `render` or `flow` prints for Jobs have no manifest here, yet are wanted.
        objects.retain(|object, state| {
            !is_extra_object_for_jobs(desired, &self.project, object, state)
        });
        Ok(objects)
    }

    /// Whether a namespace that only a record names can have objects of this project. Others may
    /// be able to edit records, and another project's network can have the same name.
    async fn may_have_own_objects(
        &self,
        namespace: &str,
        apply_inputs: &ApplyInputs,
    ) -> Result<bool, fabkube_kubernetes::Error> {
        let network = &self.desired.name;
        let files = match self.cluster.secret_files(network, namespace).await {
            Err(fabkube_kubernetes::Error::Forbidden(_)) => return Ok(false),
            result => result?,
        };

        let fingerprints: BTreeSet<_> = files
            .iter()
            .filter_map(|file| key_fingerprint(file))
            .collect();
        let has_own_ca = !fingerprints.is_disjoint(&apply_inputs.ca_fingerprints);
        let is_owner_unknown = fingerprints.is_empty();
        Ok(has_own_ca || is_owner_unknown)
    }

    /// Observes the workloads, volume claims and records, without any call to a node. Fails if a
    /// namespace that this run may change is hidden.
    pub async fn observe_without_nodes(&self) -> Result<Observed, fabkube_kubernetes::Error> {
        let mut observed = super::observe_cluster(self).await?;
        check_managed_namespaces_visible(self.scope(), &observed)?;
        observed.inventory = self.read_inventory().await?;
        Ok(observed)
    }

    /// Reads the volume claims and fabkube's bookkeeping, such as records and signatures.
    /// Leaves [`Inventory::objects`] and [`Inventory::bundle_checksums`] empty.
    pub async fn read_inventory(&self) -> Result<Inventory, fabkube_kubernetes::Error> {
        let desired = &self.desired;
        let scope = self.scope();
        let managed_namespaces = &scope.managed_namespaces();
        let volumes_to_resize = if scope.applies_manifests() {
            &self.project.volumes[..]
        } else {
            &[]
        };

        let requests = readable_namespaces(scope).map(|namespace| async move {
            let claims = async {
                if scope.is_partner_namespace(namespace) {
                    Ok(BTreeMap::new())
                } else {
                    self.cluster
                        .claims_with_resize_check(namespace, volumes_to_resize)
                        .await
                }
            };
            // An agent must also know what its partners have recorded.
            let must_be_readable = managed_namespaces.contains(namespace) || scope.is_agent();
            let answer = match tokio::try_join!(claims, self.cluster.read_bookkeeping(namespace)) {
                Err(fabkube_kubernetes::Error::Forbidden(_)) if !must_be_readable => {
                    Ok(Default::default())
                }
                answer => answer,
            };
            (namespace, answer)
        });

        let mut inventory = Inventory::default();
        if let Some(namespace) = scope.namespace_of_only_brokers() {
            // Manifests from `--org` can lack the brokers, and the Role in their namespace.
            inventory.claims = match self.cluster.claims(namespace).await {
                Err(fabkube_kubernetes::Error::Forbidden(_)) => BTreeMap::new(),
                answer => answer?,
            };
        }
        let mut own_records = Vec::new();
        for (namespace, answer) in run_concurrently(requests).await {
            let (claims, bookkeeping) = answer?;
            let mut bookkeeping = bookkeeping.without_abandoned_networks(desired, &claims);
            inventory.claims.extend(claims);
            if bookkeeping.networks.contains(&desired.name) {
                inventory
                    .namespaces_with_bookkeeping
                    .insert(namespace.to_owned());
            }

            if let Some(lines) = bookkeeping
                .hosts
                .remove(&names::hosts_record(&desired.name))
            {
                inventory.recorded_hosts.insert(namespace.to_owned(), lines);
            }

            let digests_name_prefix = names::channel_config_map_prefix(&desired.name);
            inventory.channel_digests.extend(
                bookkeeping
                    .digests
                    .into_iter()
                    .filter(|(key, _)| key.name.starts_with(&digests_name_prefix)),
            );
            inventory
                .stopped_by_backup
                .extend(bookkeeping.stopped_by_backup);

            for (network, record) in bookkeeping.records {
                if network == desired.name {
                    own_records.push((namespace, record));
                } else {
                    inventory.foreign_records.push(record);
                }
            }

            // Accept only the signatures of the orgs in this namespace.
            let signatures = bookkeeping
                .signatures
                .into_iter()
                .filter(|(network, _)| *network == desired.name)
                .flat_map(|(_, signatures)| signatures)
                .filter(|signature| {
                    msp_ids_in(desired, namespace).any(|id| id == signature.msp_id)
                });
            inventory.signatures.extend(signatures);
        }

        inventory.records = newest_records(scope, &self.project, own_records);
        Ok(inventory)
    }

    /// Reads the checksums of the operators' bundles and of this run's bundle, by the bundle's key.
    async fn read_bundle_checksums(
        &self,
    ) -> Result<BTreeMap<NamespacedName, String>, fabkube_kubernetes::Error> {
        let scope = self.scope();
        let operator_name = names::operator(&self.desired.name);
        let mut bundle_keys: BTreeSet<_> = readable_namespaces(scope)
            .map(|namespace| NamespacedName::new(namespace, &operator_name))
            .collect();
        if let Some(agent_bundle) = scope.agent_bundle_key() {
            bundle_keys.insert(agent_bundle.clone());
        }

        let requests = bundle_keys.into_iter().map(|key| async move {
            let must_be_readable =
                scope.is_agent() || scope.managed_namespaces().contains(key.namespace.as_str());
            match self.cluster.bundle_checksum(&key).await {
                Err(fabkube_kubernetes::Error::Forbidden(_)) if !must_be_readable => Ok(None),
                Err(error) => Err(error),
                Ok(checksum) => Ok(checksum.map(|checksum| (key, checksum))),
            }
        });
        run_concurrently(requests)
            .await
            .into_iter()
            .filter_map(Result::transpose)
            .collect()
    }
}

/// Whether an object without a manifest is one that `render` or `flow` prints for Jobs.
fn is_extra_object_for_jobs(
    desired: &Desired,
    project: &ProjectFacts,
    object: &ObjectKey,
    state: &ObjectState,
) -> bool {
    let ObjectState::Extra { component, .. } = state else {
        return false;
    };
    let job_secrets = &project.job_secrets;
    // The rendered Jobs share this label with flows, so only the name identifies a flow.
    if component == names::FLOW {
        let flow_prefix = format!("{}-{}", desired.name, names::FLOW);
        let uses_jobs = !job_secrets.is_empty();
        return uses_jobs || object.key.name.starts_with(&flow_prefix);
    }
    object.kind == "Secret" && job_secrets.contains(&object.key)
}

/// Selects one record for each channel, by channel name, from the records of all namespaces.
fn newest_records(
    scope: RunScope<'_>,
    project: &ProjectFacts,
    mut records: Vec<(&str, Record)>,
) -> BTreeMap<String, Record> {
    // Agents number their revisions independently, so with agents the namespace decides first.
    let is_agent = scope.is_agent();
    let has_operator = !scope.desired.operator_namespaces().is_empty();
    let prefers_own_namespace = is_agent || project.jobs_run_fabkube || has_operator;
    let own_namespace = scope.record_namespace();
    records.sort_by_key(|(namespace, record)| {
        let is_preferred = prefers_own_namespace && *namespace == own_namespace;
        // Provisional records come last: another agent may update a new channel before this one has
        // seen it work.
        (
            record.is_provisional,
            Reverse(is_preferred),
            Reverse(record.revision),
        )
    });

    let mut newest_by_channel = BTreeMap::new();
    for (_, record) in records {
        match newest_by_channel.entry(record.channel.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(record);
            }
            Entry::Occupied(mut entry) => {
                if !is_agent {
                    entry.get_mut().fill_gaps_from(&record);
                }
            }
        }
    }
    newest_by_channel
}

/// The MSP IDs of the orgs in a namespace.
fn msp_ids_in<'a>(desired: &'a Desired, namespace: &str) -> impl Iterator<Item = &'a str> {
    desired
        .orgs
        .iter()
        .filter(move |org| org.msp_secret.namespace == namespace)
        .map(|org| &*org.msp_id)
}

/// Fails with `Forbidden` if the run could not observe a namespace that it may change.
fn check_managed_namespaces_visible(
    scope: RunScope<'_>,
    observed: &Observed,
) -> Result<(), fabkube_kubernetes::Error> {
    let hidden_reason = scope
        .managed_namespaces()
        .into_iter()
        .find_map(|namespace| observed.forbidden_namespaces.get(namespace));
    match hidden_reason {
        Some(reason) => Err(fabkube_kubernetes::Error::Forbidden(reason.clone())),
        None => Ok(()),
    }
}

/// The namespaces whose bookkeeping this run reads: all except partners' namespaces without an org.
/// An agent has no rights in a namespace that has only Kafka.
fn readable_namespaces(scope: RunScope<'_>) -> impl Iterator<Item = &str> {
    scope
        .desired
        .namespaces()
        .into_iter()
        .filter(move |namespace| {
            !scope.is_partner_namespace(namespace)
                || msp_ids_in(scope.desired, namespace).next().is_some()
        })
}
