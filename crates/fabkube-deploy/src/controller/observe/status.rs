//! The observation for the status, which must not blame a node for a failed port-forward.

use crate::controller::{NetworkClient, is_unanswered};
use fabkube_crypto::Certificate;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabkube_reconcile::Observed;
use fabkube_reconcile::history::RunKind;
use fabkube_reconcile::observed::ObservedWorkload;
use fabkube_reconcile::status::PeerLogs;
use fabric_client::Error;
use std::collections::BTreeMap;

impl NetworkClient {
    /// Observes everything that the status needs.
    ///
    /// If the API server drops or stalls a port-forward, that looks like a failure of the node. So
    /// a node has only failed if it gives no answer twice, and if a new port-forward can be opened
    /// afterwards.
    pub async fn observe_for_status(&self) -> Result<Observed, fabkube_kubernetes::Error> {
        let no_desired_configs = BTreeMap::new();
        let mut observed = self.observe(&no_desired_configs).await?;
        let first_attempt_errors = errors_of_silent_nodes(&mut observed);
        if !first_attempt_errors.is_empty() || has_unanswered_channel(&observed) {
            // Ask again over new connections, in case the old ones were at fault.
            self.sessions.borrow_mut().clear();
            observed = self.observe(&no_desired_configs).await?;
        }
        self.blame_broken_routes(&first_attempt_errors, &mut observed)
            .await;

        observed.activity.absent_endorsers = Box::pin(self.absent_endorsers(&observed)).await;
        self.add_activity(&mut observed).await?;
        self.add_missing_mounts(&mut observed).await?;
        let mut services = self.project.services.clone();
        services.extend(observed.all_committed_servers(&self.desired).cloned());
        observed.activity.missing_services = self.missing_objects("Service", &services).await?;
        self.add_certificates(&mut observed).await?;
        if let Some(cron_job) = &self.project.backup_cron_job {
            observed.activity.backups = Some(self.cluster.scheduled_backups(cron_job).await?);
        }
        Ok(observed)
    }

    /// The recent log of each ready peer; empty where the user may not read it.
    pub async fn recent_peer_logs(&self, observed: &Observed) -> PeerLogs {
        let requests = self
            .desired
            .nodes
            .iter()
            .filter(|node| {
                node.role == Role::Peer
                    && observed
                        .workloads
                        .get(&node.key)
                        .is_some_and(ObservedWorkload::is_ready)
            })
            .map(async |peer| {
                (
                    peer.key.clone(),
                    self.cluster
                        .recent_log(&peer.pod(), peer.role.as_str())
                        .await,
                )
            });
        PeerLogs {
            lines: run_concurrently(requests).await.into_iter().collect(),
            time: self.cluster.now(),
        }
    }

    /// Replaces the connection errors of each silent node with an error of the route to it, unless
    /// the route works and the node has also failed in the first observation.
    async fn blame_broken_routes(
        &self,
        first_attempt_errors: &BTreeMap<NamespacedName, Error>,
        observed: &mut Observed,
    ) {
        let second_attempt_errors = errors_of_silent_nodes(observed);
        let silent_nodes = self
            .desired
            .nodes
            .iter()
            .filter(|node| second_attempt_errors.contains_key(&node.key));
        let route_checks = silent_nodes.map(async |node| {
            let was_silent_despite_route = first_attempt_errors
                .get(&node.key)
                .is_some_and(|error| !matches!(error, Error::NoRoute(_)));
            let route_error = match self.check_route(node).await {
                Err(error) => Some(error),
                // The node was silent twice over a working route, so it is itself at fault.
                Ok(()) if was_silent_despite_route => None,
                // The route works now, but the two attempts differed, so it must be flaky.
                Ok(()) => Some(Error::NoRoute("the connection is unreliable".to_owned())),
            };
            (&node.key, route_error)
        });

        for (key, route_error) in run_concurrently(route_checks).await {
            let (Some(route_error), Some(observed_node)) =
                (route_error, observed.nodes.get_mut(key))
            else {
                continue;
            };
            for error in observed_node.errors_mut() {
                if matches!(error, Error::Connection(_) | Error::Timeout(_)) {
                    *error = route_error.clone();
                }
            }
        }
    }

    /// Adds the certificates in the network's Secrets to the observation, if a record lists any
    /// revocation.
    async fn add_certificates(
        &self,
        observed: &mut Observed,
    ) -> Result<(), fabkube_kubernetes::Error> {
        // The certificates are only needed to find revoked ones that are still in use.
        let has_revocations = observed
            .inventory
            .records
            .values()
            .any(|record| !record.revoked.is_empty());
        if !has_revocations {
            return Ok(());
        }

        let certificates_by_holder = &mut observed.activity.certificates;
        for namespace in self.desired.namespaces() {
            let files = default_if_unreadable(
                self.cluster
                    .secret_files(&self.desired.name, namespace)
                    .await,
            )?;
            for certificate in files
                .iter()
                .filter_map(|file| Certificate::parse(file).ok())
            {
                let holder = NamespacedName::new(namespace, &certificate.common_name);
                certificates_by_holder
                    .entry(holder)
                    .or_default()
                    .push(certificate);
            }
        }
        Ok(())
    }

    /// Fails with [`Error::NoRoute`] unless the API server forwards a port of a node now.
    async fn check_route(&self, node: &DesiredNode) -> Result<(), Error> {
        let NamespacedName { namespace, name } = node.pod();
        let port = node.ports.first().map_or(0, |port| port.pod_port);
        let dialer = self.cluster.port_forward_dialer(&namespace, name, port);
        dialer.dial().await.map(drop)
    }

    /// Adds the Lease holders, Jobs, operators' last history entries, pods, volume claims and
    /// records of all namespaces to the observation.
    async fn add_activity(&self, observed: &mut Observed) -> Result<(), fabkube_kubernetes::Error> {
        let cluster = &self.cluster;
        let network = &self.desired.name;
        let namespaces = self.desired.namespaces();
        let requests = namespaces.into_iter().map(async |namespace| {
            let answers = tokio::join!(
                cluster.lease_holder(namespace),
                cluster.history(network, namespace),
                cluster.workloads_by_pod(network, namespace),
                cluster.read_bookkeeping(namespace),
                cluster.current_job(network, namespace),
                cluster.claims(namespace),
            );
            (namespace.to_owned(), answers)
        });

        for (namespace, answers) in run_concurrently(requests).await {
            let (lease_holder, history, workload_by_pod, bookkeeping, job, claims) = answers;
            let activity = &mut observed.activity;
            let read_error = bookkeeping.as_ref().err().or(claims.as_ref().err());
            // A forbidden namespace is reported separately.
            if let Some(error) = read_error
                && !observed.forbidden_namespaces.contains_key(&namespace)
            {
                let reason_and_help = (error.to_string(), error.help());
                activity
                    .unreadable_namespaces
                    .insert(namespace.clone(), reason_and_help);
            }

            if let Some(lease_holder) = default_if_unreadable(lease_holder)? {
                activity
                    .lease_holders
                    .insert(namespace.clone(), lease_holder);
            }
            if let Some(job) = default_if_unreadable(job)? {
                activity.jobs.insert(namespace.clone(), job);
            }
            let last_operator_run = default_if_unreadable(history)?
                .into_iter()
                .rfind(|entry| entry.command == RunKind::Operator);
            if let Some(entry) = last_operator_run {
                activity.last_operator_runs.insert(namespace, entry);
            }
            activity
                .workload_by_pod
                .extend(default_if_unreadable(workload_by_pod)?);

            let claims = default_if_unreadable(claims)?;
            let bookkeeping = default_if_unreadable(bookkeeping)?
                .without_abandoned_networks(&self.desired, &claims);
            let inventory = &mut observed.inventory;
            inventory.claims.extend(claims);
            inventory
                .stopped_by_backup
                .extend(bookkeeping.stopped_by_backup);
            inventory.channel_digests.extend(bookkeeping.digests);
            for (record_network, record) in bookkeeping.records {
                if record_network == *network {
                    inventory.records.insert(record.channel.clone(), record);
                }
            }
        }
        Ok(())
    }
}

/// Turns a forbidden request or an unreadable record into the default value, for facts that the
/// status can do without.
fn default_if_unreadable<T: Default>(
    answer: Result<T, fabkube_kubernetes::Error>,
) -> Result<T, fabkube_kubernetes::Error> {
    match answer {
        Err(
            fabkube_kubernetes::Error::Forbidden(_)
            | fabkube_kubernetes::Error::UnreadableRecord(_),
        ) => Ok(T::default()),
        answer => answer,
    }
}

/// The nodes to which a question got no answer, each with the first such error.
fn errors_of_silent_nodes(observed: &mut Observed) -> BTreeMap<NamespacedName, Error> {
    observed
        .nodes
        .iter_mut()
        .filter_map(|(key, node)| {
            let error = node
                .errors_mut()
                .into_iter()
                .find(|error| is_unanswered(error))?;
            Some((key.clone(), error.clone()))
        })
        .collect()
}

fn has_unanswered_channel(observed: &Observed) -> bool {
    observed.channels.values().any(|channel| {
        matches!(&channel.config, Some(Err(error)) if is_unanswered(error))
            || channel
                .chaincodes
                .values()
                .any(|chaincode| chaincode.as_ref().is_err_and(is_unanswered))
    })
}
