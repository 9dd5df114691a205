//! One writer at a time: an expiring Lease in each namespace.

use crate::manifests::resource_api;
use crate::{Backoff, Cluster, Error};
use fabkube_network::names::LEASE as LEASE_NAME;
use futures_util::future::{join_all, try_join_all};
use kube::api::{DeleteParams, PostParams, Preconditions};
use kube::core::Request;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tracing::debug;

/// How long a Lease must stay unchanged before other runs take it. Like client-go, they measure
/// this themselves, because the clocks of laptops differ.
const LEASE_DURATION: Duration = Duration::from_secs(15);

/// How long the holder continues without a successful renewal. It stops well before others take
/// over.
const RENEW_DEADLINE: Duration = Duration::from_secs(10);

const RENEWAL_PERIOD: Duration = Duration::from_secs(2);

/// The time limit for one attempt to renew or release the Leases. After a stalled renewal, there is
/// time for another.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(4);

/// The Lease of a namespace, as it was read from the cluster; null if it does not exist.
struct Lease(Value);

impl Lease {
    /// The identity of the run that holds the Lease; empty if there is none.
    fn holder(&self) -> &str {
        self.0["spec"]["holderIdentity"]
            .as_str()
            .unwrap_or_default()
    }

    /// The Lease's UID; `None` if the Lease does not exist.
    fn uid(&self) -> Option<&str> {
        self.0["metadata"]["uid"].as_str()
    }

    /// The Lease's `resourceVersion`; `None` if the Lease does not exist.
    fn version(&self) -> Option<&str> {
        self.0["metadata"]["resourceVersion"].as_str()
    }
}

impl Cluster {
    /// Runs `work` while this process holds the Leases of these namespaces, which must exist. If
    /// another run holds one, `on_wait` gets its name. Fails if the Leases are not acquired within
    /// `wait_limit`, or if one is lost, which cancels `work`.
    pub async fn with_leases<T>(
        &self,
        namespaces: &BTreeSet<&str>,
        wait_limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = T>,
    ) -> Result<T, Error> {
        let result = self
            .hold_leases(namespaces, wait_limit, on_wait, Box::pin(work))
            .await;
        self.release_leases(namespaces).await;
        result
    }

    /// Like [`Self::with_leases`], but the caller must release the Leases, or resume them.
    pub async fn hold_leases<T>(
        &self,
        namespaces: &BTreeSet<&str>,
        wait_limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = T>,
    ) -> Result<T, Error> {
        let held_namespaces = RefCell::new(Vec::new());
        let acquire_and_work = async {
            let backoff = Backoff::new(wait_limit);
            // All runs take the Leases in the same order, so they cannot deadlock.
            for namespace in namespaces {
                self.acquire_lease(namespace, &backoff, &on_wait).await?;
                held_namespaces.borrow_mut().push(*namespace);
            }
            Ok(work.await)
        };
        tokio::select! {
            biased;
            error = self.renew_until_lost(&held_namespaces, Instant::now()) => Err(error),
            result = acquire_and_work => result,
        }
    }

    /// Waits up to `wait_limit` until the Leases of [`Self::hold_leases`] can be renewed again, and
    /// runs `work` with them. A run that takes a Lease replaces its holder, so `work` begins only if
    /// none has done so. Fails with [`Error::LeaseTakenOver`] otherwise.
    pub async fn resume_leases<T>(
        &self,
        namespaces: &BTreeSet<&str>,
        wait_limit: Duration,
        work: impl Future<Output = T>,
    ) -> Result<T, Error> {
        let held_namespaces = RefCell::new(namespaces.iter().copied().collect::<Vec<_>>());
        let renewal = self.renew_with_retries(&held_namespaces);
        let renewed_at = match timeout(wait_limit, renewal).await {
            Ok(result) => result?,
            Err(_elapsed) => {
                let message = format!("{}, after {wait_limit:?}", Error::LeaseNotRenewed);
                return Err(Error::Lease(message));
            }
        };
        tokio::select! {
            biased;
            error = self.renew_until_lost(&held_namespaces, renewed_at) => Err(error),
            result = work => Ok(result),
        }
    }

    /// Releases the Leases that this process holds in these namespaces. If that fails, they expire.
    pub async fn release_leases(&self, namespaces: &BTreeSet<&str>) {
        let releases = namespaces
            .iter()
            .map(|namespace| self.release_lease(namespace));
        let _ = timeout(ATTEMPT_DEADLINE, join_all(releases)).await;
    }

    async fn release_lease(&self, namespace: &str) {
        // A renewal that was under way can change the Lease once more.
        while let Ok(lease) = self.read_held_lease(namespace).await {
            let options = DeleteParams::default().preconditions(Preconditions {
                resource_version: lease.version().map(str::to_owned),
                uid: None,
            });
            let request = lease_api(namespace).delete(LEASE_NAME, &options);
            let result = self.send_conditional::<IgnoredAny>(request).await;
            if !matches!(result, Err(Error::Conflict(_))) {
                return;
            }
        }
    }

    /// The name of the run that holds a namespace's Lease; `None` if there is no Lease, or it has
    /// expired. This compares the clocks of two machines, so use it only for messages.
    pub async fn lease_holder(&self, namespace: &str) -> Result<Option<String>, Error> {
        let lease = self.read_lease(namespace).await?;
        let renew_time = lease.0["spec"]["renewTime"].as_str().unwrap_or_default();
        let is_current = OffsetDateTime::parse(renew_time, &Rfc3339)
            .is_ok_and(|renew_time| OffsetDateTime::now_utc() - renew_time < LEASE_DURATION);
        Ok(is_current.then(|| lease.holder().to_owned()))
    }

    async fn acquire_lease(
        &self,
        namespace: &str,
        backoff: &Backoff,
        on_wait: &impl Fn(&str),
    ) -> Result<(), Error> {
        // The last version of another run's Lease, and when it was first seen.
        let mut last_seen: Option<(Lease, Instant)> = None;
        loop {
            let lease = self.read_lease(namespace).await?;
            let unchanged_for = last_seen
                .as_ref()
                .filter(|(seen_lease, _)| seen_lease.version() == lease.version())
                .map(|(_, seen_at)| seen_at.elapsed());
            let is_new_version = unchanged_for.is_none();
            let is_expired = unchanged_for.is_some_and(|duration| duration > LEASE_DURATION);
            let is_available =
                lease.holder().is_empty() || lease.holder() == self.lease_identity || is_expired;

            if is_available {
                match self.write_lease(namespace, &lease).await {
                    // Another run has written the Lease first.
                    Err(Error::Conflict(_)) => {}
                    result => return result,
                }
            } else if is_new_version {
                let is_first_wait = last_seen.is_none();
                if is_first_wait {
                    let holder = lease.holder();
                    debug!("waiting for the Lease of `{namespace}`, which {holder} holds");
                    on_wait(holder);
                }
                last_seen = Some((lease, Instant::now()));
            }

            if !backoff.wait_for_retry().await {
                return Err(Error::Lease(format!(
                    "another run of fabkube is still changing `{namespace}`"
                )));
            }
        }
    }

    /// Keeps renewing the Leases of `held_namespaces`. Returns only if one is lost, with the
    /// reason.
    async fn renew_until_lost(
        &self,
        held_namespaces: &RefCell<Vec<&str>>,
        mut renewed_at: Instant,
    ) -> Error {
        loop {
            sleep(RENEWAL_PERIOD).await;
            let renewal = self.renew_with_retries(held_namespaces);
            renewed_at = match timeout_at(renewed_at + RENEW_DEADLINE, renewal).await {
                Ok(Ok(renewal_started_at)) => renewal_started_at,
                Ok(Err(error)) => return error,
                Err(_elapsed) => return Error::LeaseNotRenewed,
            };
        }
    }

    /// Retries until all Leases are renewed or one is lost. Returns when the last attempt started.
    async fn renew_with_retries(
        &self,
        held_namespaces: &RefCell<Vec<&str>>,
    ) -> Result<Instant, Error> {
        // The retries have no time limit, because the caller enforces the deadline.
        let backoff = Backoff::new(Duration::MAX);
        loop {
            let started_at = Instant::now();
            let namespaces = held_namespaces.borrow().clone();
            let renewals = namespaces.into_iter().map(|namespace| async move {
                let lease = self.read_held_lease(namespace).await?;
                self.write_lease(namespace, &lease).await
            });
            match timeout(ATTEMPT_DEADLINE, try_join_all(renewals)).await {
                Ok(Ok(_)) => return Ok(started_at),
                Ok(Err(error @ Error::LeaseTakenOver(_))) => return Err(error),
                // Any other failure, or a timeout, is retried.
                Ok(Err(_)) | Err(_) => {}
            }
            backoff.wait_for_retry().await;
        }
    }

    /// Reads a namespace's Lease. Fails with [`Error::LeaseTakenOver`] unless this process holds
    /// it.
    async fn read_held_lease(&self, namespace: &str) -> Result<Lease, Error> {
        let lease = self.read_lease(namespace).await?;
        if lease.holder() != self.lease_identity {
            return Err(Error::LeaseTakenOver(namespace.to_owned()));
        }
        Ok(lease)
    }

    async fn read_lease(&self, namespace: &str) -> Result<Lease, Error> {
        let lease = self.get_optional(&lease_api(namespace), LEASE_NAME).await?;
        Ok(Lease(lease.unwrap_or_default()))
    }

    /// Takes or renews a namespace's Lease for this process. Fails with [`Error::MergeConflict`] if
    /// the Lease has changed since `live_lease` was read.
    async fn write_lease(&self, namespace: &str, live_lease: &Lease) -> Result<(), Error> {
        let now = OffsetDateTime::now_utc();
        let (hour, minute, second, microsecond) = now.to_hms_micro();
        let date = now.date();
        // Kubernetes requires exactly six fractional digits.
        let renew_time = format!("{date}T{hour:02}:{minute:02}:{second:02}.{microsecond:06}Z");

        // Without the UID, a delayed renewal would create a Lease that another run has released.
        let uid = live_lease.uid();
        let manifest = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": LEASE_NAME, "uid": uid, "resourceVersion": live_lease.version()},
            "spec": {
                "holderIdentity": self.lease_identity,
                "leaseDurationSeconds": LEASE_DURATION.as_secs(),
                "renewTime": renew_time,
            },
        });

        let options = PostParams::default();
        let body = manifest.to_string().into_bytes();
        let lease_exists = live_lease.version().is_some();
        let request = if lease_exists {
            lease_api(namespace).replace(LEASE_NAME, &options, body)
        } else {
            lease_api(namespace).create(&options, body)
        };
        self.send_conditional::<IgnoredAny>(request).await.map(drop)
    }
}

fn lease_api(namespace: &str) -> Request {
    resource_api("coordination.k8s.io/v1", "Lease", namespace)
}
