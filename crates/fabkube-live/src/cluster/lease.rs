//! One writer at a time: an expiring Lease in each namespace.

use super::manifests::collection;
use super::{Backoff, Cluster, Error};
use fabkube_model::network::names::LEASE as NAME;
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

/// Others take a Lease that has not changed for this long. Like client-go, they measure this
/// themselves, because the clocks of laptops differ.
const TIME_TO_EXPIRE: Duration = Duration::from_secs(15);

/// The holder stops after this long without a renewal, well before others take over.
const TIME_TO_RENEW: Duration = Duration::from_secs(10);

const RENEWAL_PERIOD: Duration = Duration::from_secs(2);

/// For one attempt to renew or to release. After a stalled renewal, there is time for another.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(4);

/// The Lease of a namespace, as the cluster has it.
struct Lease(Value);

impl Lease {
    /// Empty if there is none.
    fn holder(&self) -> &str {
        self.0["spec"]["holderIdentity"]
            .as_str()
            .unwrap_or_default()
    }

    /// `None` if the Lease does not exist.
    fn version(&self) -> Option<&str> {
        self.0["metadata"]["resourceVersion"].as_str()
    }
}

impl Cluster {
    /// Runs `work` while this process holds the Leases of these namespaces, which must exist. Stops
    /// it if one is lost. `limit` is for the wait, in which `on_wait` gets the name of another
    /// holder.
    pub async fn exclusively<T>(
        &self,
        namespaces: &BTreeSet<&str>,
        limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = T>,
    ) -> Result<T, Error> {
        let held = RefCell::new(Vec::new());
        let all = async {
            let backoff = Backoff::new(limit);
            // All runs take them in the same order, so none waits for another that waits.
            for namespace in namespaces {
                self.acquire(namespace, &backoff, &on_wait).await?;
                held.borrow_mut().push(*namespace);
            }
            Ok(work.await)
        };
        let result = tokio::select! {
            biased;
            lost = self.renew(&held) => Err(lost),
            result = all => result,
        };

        self.release(namespaces).await;
        result
    }

    /// Gives up those Leases of these namespaces that this process holds. After a failure, they
    /// expire.
    pub async fn release(&self, namespaces: &BTreeSet<&str>) {
        let all = namespaces.iter().map(|name| self.release_one(name));
        let _ = timeout(ATTEMPT_DEADLINE, join_all(all)).await;
    }

    async fn release_one(&self, namespace: &str) {
        // A renewal that was under way can change it once more.
        while let Ok(lease) = self.own_lease(namespace).await {
            let options = DeleteParams::default().preconditions(Preconditions {
                resource_version: lease.version().map(str::to_owned),
                uid: None,
            });
            let deleted =
                self.send_conditional::<IgnoredAny>(leases(namespace).delete(NAME, &options));
            if !matches!(deleted.await, Err(Error::Conflict(_))) {
                return;
            }
        }
    }

    /// The run that changes a namespace now. This goes by the clocks of two machines, so it is
    /// only good for messages.
    pub async fn lease_holder(&self, namespace: &str) -> Result<Option<String>, Error> {
        let lease = self.lease(namespace).await?;
        let renewed = lease.0["spec"]["renewTime"].as_str().unwrap_or_default();
        let is_current = OffsetDateTime::parse(renewed, &Rfc3339)
            .is_ok_and(|renewed| OffsetDateTime::now_utc() - renewed < TIME_TO_EXPIRE);
        Ok(is_current.then(|| lease.holder().to_owned()))
    }

    async fn acquire(
        &self,
        namespace: &str,
        backoff: &Backoff,
        on_wait: &impl Fn(&str),
    ) -> Result<(), Error> {
        // The last version of another run's Lease, and when it was first seen.
        let mut seen: Option<(Lease, Instant)> = None;
        loop {
            let lease = self.lease(namespace).await?;
            let unchanged = seen
                .as_ref()
                .filter(|(known, _)| known.version() == lease.version());
            let is_expired = unchanged.is_some_and(|(_, since)| since.elapsed() > TIME_TO_EXPIRE);
            if lease.holder().is_empty() || lease.holder() == self.holder || is_expired {
                match self.write_lease(namespace, &lease).await {
                    Err(Error::Conflict(_)) => {}
                    written => return written,
                }
            } else if unchanged.is_none() {
                if seen.is_none() {
                    let holder = lease.holder();
                    debug!("waiting for the Lease of `{namespace}`, which {holder} holds");
                    on_wait(holder);
                }
                seen = Some((lease, Instant::now()));
            }

            if !backoff.pause().await {
                return Err(Error::Lease(format!(
                    "another run of fabkube is still changing `{namespace}`"
                )));
            }
        }
    }

    /// Returns only if a Lease is lost.
    async fn renew(&self, held: &RefCell<Vec<&str>>) -> Error {
        let mut renewed = Instant::now();
        loop {
            sleep(RENEWAL_PERIOD).await;
            let attempts = async {
                let backoff = Backoff::new(TIME_TO_RENEW);
                loop {
                    let begun = Instant::now();
                    let held = held.borrow().clone();
                    let all = try_join_all(held.into_iter().map(|namespace| async move {
                        self.write_lease(namespace, &self.own_lease(namespace).await?)
                            .await
                    }));
                    match timeout(ATTEMPT_DEADLINE, all).await {
                        Ok(Ok(_)) => return Ok(begun),
                        Ok(Err(lost @ Error::Lease(_))) => return Err(lost),
                        Ok(Err(_)) | Err(_) => backoff.pause().await,
                    };
                }
            };
            renewed = match timeout_at(renewed + TIME_TO_RENEW, attempts).await {
                Ok(Ok(begun)) => begun,
                Ok(Err(lost)) => return lost,
                Err(_) => {
                    return Error::Lease(
                        "cannot renew the Lease that keeps other runs out".to_owned(),
                    );
                }
            };
        }
    }

    async fn own_lease(&self, namespace: &str) -> Result<Lease, Error> {
        let lease = self.lease(namespace).await?;
        if lease.holder() != self.holder {
            return Err(Error::Lease(format!(
                "another run of fabkube has taken over `{namespace}`"
            )));
        }
        Ok(lease)
    }

    async fn lease(&self, namespace: &str) -> Result<Lease, Error> {
        let found = self.find(&leases(namespace), NAME).await?;
        Ok(Lease(found.unwrap_or_default()))
    }

    /// Fails with [`Error::Conflict`] unless the Lease is still as it was `found`.
    async fn write_lease(&self, namespace: &str, found: &Lease) -> Result<(), Error> {
        let now = OffsetDateTime::now_utc();
        let (hour, minute, second) = now.to_hms();
        let date = now.date();
        let lease = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": NAME, "resourceVersion": found.version()},
            "spec": {
                "holderIdentity": self.holder,
                "leaseDurationSeconds": TIME_TO_EXPIRE.as_secs(),
                "renewTime": format!("{date}T{hour:02}:{minute:02}:{second:02}.{:06}Z", now.microsecond()),
            },
        });
        let options = PostParams::default();
        let body = lease.to_string().into_bytes();
        let request = match found.version() {
            None => leases(namespace).create(&options, body),
            Some(_) => leases(namespace).replace(NAME, &options, body),
        };
        self.send_conditional::<IgnoredAny>(request).await.map(drop)
    }
}

fn leases(namespace: &str) -> Request {
    collection("coordination.k8s.io/v1", "Lease", namespace)
}
