//! The interface through which the loop observes and changes a network.

use super::execute;
use crate::cluster;
use crate::reconcile::action::Step;
use crate::reconcile::observed::ObjectState;
use crate::reconcile::{Observed, PlanInput};
use fabkube_generate::desired::ObjectKey;
use std::collections::BTreeMap;
use std::time::Duration;

/// The state of each desired Kubernetes object, and of all others with the network's labels.
pub(crate) type ObjectStates = BTreeMap<ObjectKey, ObjectState>;

/// The loop's access to a cluster and its network, or to a simulation of them.
pub(crate) trait Driver {
    /// The input that plans compare with each observation.
    fn input(&self) -> &PlanInput;

    /// Observes everything that a plan needs. If `objects` has the object states of an earlier
    /// observation, it may reuse them instead of comparing the objects again.
    async fn observe(&self, objects: Option<ObjectStates>) -> Result<Observed, cluster::Error>;

    /// Carries out a step that was planned from `observed`.
    async fn execute(&self, step: &Step, observed: &Observed) -> Result<(), execute::Error>;

    /// Runs `work` while this run holds the Leases. It waits for them for at most `limit`, and
    /// meanwhile passes the name of their holder to `on_wait`.
    async fn with_leases<T>(
        &self,
        limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = Result<T, cluster::Error>>,
    ) -> Result<T, cluster::Error>;
}
