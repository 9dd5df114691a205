//! One writer at a time: an expiring Lease in each namespace.

use super::manifests::collection;
use super::{Cluster, Error};
use crate::network::names::LEASE as NAME;
use kube::api::{DeleteParams, GetParams, PostParams, Preconditions};
use kube::core::Request;
use rand_core::{OsRng, RngCore};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use time::OffsetDateTime;
use tokio::time::{sleep, timeout};

/// Others take a Lease that has not changed for this long. Like client-go, they measure this
/// themselves, because the clocks of laptops differ.
const DURATION: Duration = Duration::from_secs(15);

/// The holder stops after this long without a renewal, well before others take over.
const RENEW_DEADLINE: Duration = Duration::from_secs(10);

const PERIOD: Duration = Duration::from_secs(2);

struct Leases<'a> {
    cluster: &'a Cluster,
    held: RefCell<Vec<&'a str>>,
}

/// A name for this process: that of its user or its pod, and a random part.
pub(super) fn holder() -> String {
    let name = ["USER", "HOSTNAME"]
        .into_iter()
        .find_map(|it| std::env::var(it).ok());
    format!(
        "{}-{:08x}",
        name.as_deref().unwrap_or("fabkube"),
        OsRng.next_u32()
    )
}

impl Cluster {
    /// Runs `work` while this process holds the Leases of these namespaces, which must exist. Stops
    /// it if one is lost. `on_wait` gets the name of another holder.
    pub async fn exclusively<T>(
        &self,
        namespaces: &BTreeSet<&str>,
        limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = T>,
    ) -> Result<T, Error> {
        let leases = Leases {
            cluster: self,
            held: RefCell::default(),
        };
        let all = async {
            // All runs take them in the same order, so none waits for another that waits.
            for namespace in namespaces {
                let busy = || {
                    Error::Lease(format!(
                        "another run of fabkube is still changing `{namespace}`"
                    ))
                };
                timeout(limit, leases.acquire(namespace, &on_wait))
                    .await
                    .map_err(|_| busy())??;
            }
            Ok(work.await)
        };
        let result = tokio::select! {
            result = all => result,
            lost = leases.renew() => Err(lost),
        };

        self.release(&leases.held.take().into_iter().collect())
            .await;
        result
    }

    /// Gives up those Leases of these namespaces that this process holds. After a failure, they expire.
    pub async fn release(&self, namespaces: &BTreeSet<&str>) {
        let leases = Leases {
            cluster: self,
            held: RefCell::default(),
        };
        for namespace in namespaces {
            let _ = leases.release(namespace).await;
        }
    }
}

impl<'a> Leases<'a> {
    async fn acquire(&self, namespace: &'a str, on_wait: &impl Fn(&str)) -> Result<(), Error> {
        let mut seen: Option<(Value, Instant)> = None;
        loop {
            let found = self.get(namespace).await?;
            let version = &found["metadata"]["resourceVersion"];
            let holder = found["spec"]["holderIdentity"].as_str().unwrap_or_default();
            let is_expired = seen
                .as_ref()
                .is_some_and(|it| it.0 == *version && it.1.elapsed() > DURATION);
            if holder.is_empty() || holder == self.cluster.holder || is_expired {
                match self.write(namespace, version).await {
                    Err(Error::Conflict(_)) => continue,
                    written => return written.map(|()| self.held.borrow_mut().push(namespace)),
                }
            }

            if seen.is_none() {
                on_wait(holder);
            }
            if seen.as_ref().is_none_or(|it| it.0 != *version) {
                seen = Some((version.clone(), Instant::now()));
            }
            sleep(PERIOD / 4).await;
        }
    }

    /// Returns only if a Lease is lost.
    async fn renew(&self) -> Error {
        let mut renewed = tokio::time::Instant::now();
        loop {
            sleep(PERIOD).await;
            let begun = tokio::time::Instant::now();
            let held = self.held.borrow().clone();
            let renewals = held.into_iter().map(|namespace| async move {
                let version = self.own_version(namespace).await?;
                self.write(namespace, &version).await
            });
            let all = futures_util::future::try_join_all(renewals);
            match tokio::time::timeout_at(renewed + RENEW_DEADLINE, all).await {
                Ok(Ok(_)) => renewed = begun,
                Ok(Err(lost @ Error::Lease(_))) => return lost,
                Ok(Err(_)) if renewed.elapsed() < RENEW_DEADLINE => {}
                _ => {
                    return Error::Lease(
                        "cannot renew the Lease that keeps other runs out".to_owned(),
                    );
                }
            }
        }
    }

    async fn release(&self, namespace: &str) -> Result<(), Error> {
        let version = self.own_version(namespace).await?;
        let options = DeleteParams::default().preconditions(Preconditions {
            resource_version: version.as_str().map(str::to_owned),
            uid: None,
        });
        self.cluster.remove(&leases(namespace), NAME, options).await
    }

    async fn own_version(&self, namespace: &str) -> Result<Value, Error> {
        let found = self.get(namespace).await?;
        match found["spec"]["holderIdentity"] == *self.cluster.holder {
            true => Ok(found["metadata"]["resourceVersion"].clone()),
            false => Err(Error::Lease(format!(
                "another run of fabkube has taken over `{namespace}`"
            ))),
        }
    }

    /// Null if there is none.
    async fn get(&self, namespace: &str) -> Result<Value, Error> {
        match self
            .cluster
            .send(leases(namespace).get(NAME, &GetParams::default()))
            .await
        {
            Err(Error::NotFound(_)) => Ok(Value::Null),
            found => found,
        }
    }

    /// Fails with [`Error::Conflict`] unless the Lease has this version; null means that there is none.
    async fn write(&self, namespace: &str, version: &Value) -> Result<(), Error> {
        let now = OffsetDateTime::now_utc();
        let ((hour, minute, second), date) = (now.to_hms(), now.date());
        let lease = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": NAME, "resourceVersion": version},
            "spec": {
                "holderIdentity": self.cluster.holder,
                "leaseDurationSeconds": DURATION.as_secs(),
                "renewTime": format!("{date}T{hour:02}:{minute:02}:{second:02}.{:06}Z", now.microsecond()),
            },
        });
        let (options, body) = (PostParams::default(), lease.to_string().into_bytes());
        let request = match version {
            Value::Null => leases(namespace).create(&options, body),
            _ => leases(namespace).replace(NAME, &options, body),
        };
        self.cluster.send::<IgnoredAny>(request).await.map(drop)
    }
}

fn leases(namespace: &str) -> Request {
    collection("coordination.k8s.io/v1", "Lease", namespace)
}
