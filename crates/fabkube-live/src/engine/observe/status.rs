//! The observation for the status, which must not blame a node for a failed port-forward.

use crate::cluster::{self, concurrently};
use crate::engine::{Live, is_unanswered};
use crate::reconcile::Observed;
use crate::reconcile::history::RunKind;
use fabkube_generate::crypto::Certificate;
use fabkube_generate::desired::{DesiredNode, Key};
use fabric_client::Error;
use std::collections::BTreeMap;

impl Live {
    /// Observes everything that the status needs.
    ///
    /// If the API server drops or stalls a port-forward, that looks like a failure of the node. So
    /// a node has only failed if it gives no answer twice, and if a new port-forward can be opened
    /// afterwards.
    pub async fn observe_for_status(&self) -> Result<Observed, cluster::Error> {
        let mut observed = self.observe(&BTreeMap::new()).await?;
        let first = unanswered(&mut observed);
        if !first.is_empty() || has_unanswered_channel(&observed) {
            self.sessions.take();
            observed = self.observe(&BTreeMap::new()).await?;
        }

        let second = unanswered(&mut observed);
        let failed = self
            .desired
            .nodes
            .iter()
            .filter(|node| second.contains_key(&node.key));
        let checks = failed.map(async |node| {
            let is_twice = first
                .get(&node.key)
                .is_some_and(|error| !matches!(error, Error::NoRoute(_)));
            let excuse = match self.check_route(node).await {
                Err(error) => Some(error),
                Ok(()) => {
                    (!is_twice).then(|| Error::NoRoute("the connection is unreliable".to_owned()))
                }
            };
            (&node.key, excuse)
        });
        for (key, excuse) in concurrently(checks).await {
            let (Some(excuse), Some(found)) = (excuse, observed.nodes.get_mut(key)) else {
                continue;
            };
            for error in found.errors() {
                if matches!(error, Error::Connection(_) | Error::Timeout(_)) {
                    *error = excuse.clone();
                }
            }
        }

        self.add_activity(&mut observed).await?;
        self.add_missing_mounts(&mut observed).await?;
        self.add_certificates(&mut observed).await?;
        Ok(observed)
    }

    /// Notes the Secrets and ConfigMaps that workloads mount, but that do not exist. A pod keeps
    /// running without them, so its state does not show their loss.
    async fn add_missing_mounts(&self, observed: &mut Observed) -> Result<(), cluster::Error> {
        let mut mounts = BTreeMap::<_, Vec<&String>>::new();
        for workload in &self.desired.workloads {
            let Some(found) = observed.workloads.get(&workload.key) else {
                continue;
            };
            let namespace = workload.key.namespace.as_str();
            for (kind, name) in &found.mounts {
                mounts.entry((*kind, namespace)).or_default().push(name);
            }
        }
        for ((kind, namespace), names) in mounts {
            let existing = match self.cluster.object_names(kind, namespace).await {
                Err(cluster::Error::Forbidden(_)) => continue,
                existing => existing?,
            };
            for name in names {
                if !existing.contains(name) {
                    observed
                        .activity
                        .missing_mounts
                        .insert((kind, Key::new(namespace, name)));
                }
            }
        }
        Ok(())
    }

    /// Adds the certificates in the network's Secrets to the observation, if a record lists any
    /// revocation.
    async fn add_certificates(&self, observed: &mut Observed) -> Result<(), cluster::Error> {
        let mut records = observed.inventory.records.values();
        if records.all(|record| record.revoked.is_empty()) {
            return Ok(());
        }
        let all = &mut observed.activity.certificates;
        for namespace in self.desired.namespaces() {
            let files = optional(
                self.cluster
                    .secret_files(&self.desired.name, namespace)
                    .await,
            )?;
            for certificate in files.iter().flat_map(|file| Certificate::parse(file)) {
                let holder = Key::new(namespace, &certificate.common_name);
                all.entry(holder).or_default().push(certificate);
            }
        }
        Ok(())
    }

    /// Fails with [`Error::NoRoute`] unless the API server forwards a port of a node now.
    async fn check_route(&self, node: &DesiredNode) -> Result<(), Error> {
        let Key { namespace, name } = node.pod();
        let port = node.ports.first().map_or(0, |port| port.of_pod);
        let dialer = self.cluster.forward(&namespace, name, port);
        dialer.dial().await.map(drop)
    }

    /// Adds the Lease holders, Jobs, operators' last history entries, pods, volume claims and
    /// records of all namespaces to the observation.
    async fn add_activity(&self, observed: &mut Observed) -> Result<(), cluster::Error> {
        let cluster = &self.cluster;
        let network = &self.desired.name;
        let namespaces = self.desired.namespaces();
        let answers = namespaces.into_iter().map(async |namespace| {
            let answers = tokio::join!(
                cluster.lease_holder(namespace),
                cluster.history(network, namespace),
                cluster.pods(network, namespace),
                cluster.notes(namespace),
                cluster.last_job(network, namespace),
                cluster.claims(namespace, &[]),
            );
            (namespace.to_owned(), answers)
        });
        for (namespace, (holder, history, pods, notes, job, claims)) in concurrently(answers).await
        {
            let activity = &mut observed.activity;
            // A hidden namespace has a finding of its own.
            if let Some(error) = notes.as_ref().err().or(claims.as_ref().err())
                && !observed.hidden.contains_key(&namespace)
            {
                let reason = (error.to_string(), error.help());
                activity
                    .unreadable_namespaces
                    .insert(namespace.clone(), reason);
            }
            if let Some(holder) = optional(holder)? {
                activity.lease_holders.insert(namespace.clone(), holder);
            }
            if let Some(job) = optional(job)? {
                activity.jobs.insert(namespace.clone(), job);
            }
            let last = optional(history)?
                .into_iter()
                .rfind(|entry| entry.command == RunKind::Operator);
            if let Some(entry) = last {
                activity.operators.insert(namespace, entry);
            }
            activity.pods.extend(optional(pods)?);
            let claims = optional(claims)?;
            let notes = optional(notes)?.without_abandoned(&self.desired, &claims);
            observed.inventory.claims.extend(claims);
            observed.inventory.stopped.extend(notes.stopped);
            observed.inventory.digests.extend(notes.digests);
            let own = notes.records.into_iter().filter(|(of, _)| of == network);
            observed
                .inventory
                .records
                .extend(own.map(|(_, record)| (record.channel.clone(), record)));
        }
        Ok(())
    }
}

/// Turns a forbidden request or an unreadable record into the default value, for facts that the
/// status can do without.
fn optional<T: Default>(answer: Result<T, cluster::Error>) -> Result<T, cluster::Error> {
    match answer {
        Err(cluster::Error::Forbidden(_) | cluster::Error::Record(_)) => Ok(T::default()),
        answer => answer,
    }
}

/// The nodes to which a question got no answer, each with the first such error.
fn unanswered(observed: &mut Observed) -> BTreeMap<Key, Error> {
    let nodes = observed.nodes.iter_mut().filter_map(|(key, node)| {
        let error = node
            .errors()
            .into_iter()
            .find(|error| is_unanswered(error))?;
        Some((key.clone(), error.clone()))
    });
    nodes.collect()
}

fn has_unanswered_channel(observed: &Observed) -> bool {
    observed.channels.values().any(|channel| {
        let mut chaincodes = channel.chaincodes.values();
        matches!(&channel.config, Some(Err(error)) if is_unanswered(error))
            || chaincodes.any(|found| found.as_ref().is_err_and(is_unanswered))
    })
}
