//! What the loop needs from the world.

use super::execute;
use crate::cluster;
use crate::reconcile::action::Step;
use crate::reconcile::observed::ObjectState;
use crate::reconcile::{Observed, PlanInput};
use fabkube_generate::desired::ObjectKey;
use std::collections::BTreeMap;
use std::time::Duration;

/// See [`crate::reconcile::observed::Inventory::objects`].
pub(crate) type Objects = BTreeMap<ObjectKey, ObjectState>;

/// The cluster with its network, or a simulation of them.
pub(crate) trait Driver {
    fn input(&self) -> &PlanInput;

    /// Everything that a plan needs. It may reuse the `objects` of an earlier observation.
    async fn observe(&self, objects: Option<Objects>) -> Result<Observed, cluster::Error>;

    /// Takes a step that was planned from this observation.
    async fn execute(&self, step: &Step, observed: &Observed) -> Result<(), execute::Error>;

    /// Runs `work` as the only writer. See [`cluster::Cluster::exclusively`].
    async fn exclusively<T>(
        &self,
        limit: Duration,
        on_wait: impl Fn(&str),
        work: impl Future<Output = Result<T, cluster::Error>>,
    ) -> Result<T, cluster::Error>;
}
