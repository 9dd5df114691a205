//! The interface through which the loop observes and changes a network.

use super::execute;
use fabkube_desired::ObjectKey;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::observed::ObjectState;
use fabkube_reconcile::{Observed, PlanInput, UnusedServer};
use std::collections::BTreeMap;
use std::time::Duration;

/// The state of each desired Kubernetes object, and of all others with the network's labels.
pub type ObjectStates = BTreeMap<ObjectKey, ObjectState>;

/// The loop's access to a cluster and its network, or to a simulation of them.
#[expect(async_fn_in_trait, reason = "the loop runs on one thread")]
pub trait Driver {
    /// The input that plans compare with each observation.
    fn input(&self) -> &PlanInput;

    /// Observes everything that a plan needs. If `objects` has the object states of an earlier
    /// observation, it may reuse them instead of comparing the objects again.
    async fn observe(
        &self,
        objects: Option<ObjectStates>,
    ) -> Result<Observed, fabkube_kubernetes::Error>;

    /// Carries out a step that was planned from `observed`.
    async fn execute(&self, step: &Step, observed: &Observed) -> Result<(), execute::Error>;

    /// Deletes the Deployment and the Service of a server. Fails with [`execute::Error::Outdated`]
    /// if other manifests were applied than those of this run, because they may need the server.
    async fn delete_server(&self, server: &UnusedServer) -> Result<(), execute::Error>;

    /// Runs `work` while this run holds the Leases. It waits for them for at most `limit`, and
    /// meanwhile passes the name of their holder to `on_wait`.
    async fn with_leases<T>(
        &self,
        limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = Result<T, fabkube_kubernetes::Error>>,
    ) -> Result<T, fabkube_kubernetes::Error>;
}
