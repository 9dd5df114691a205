//! Updates that need the signatures of other companies, and travel as files.

use super::{Error, Executor};
use crate::engine::{Deployment, Journal, Live};
use crate::reconcile::Observed;
use crate::reconcile::action::{Action, Step};
use fabkube_generate::channel::{RunningConfig, Signable, Standing};
use fabkube_model::diag::{Place, Problems};
use fabkube_model::network::Role;
use fabric_proto::signer::Signer;
use std::rc::Rc;
use std::time::Duration;

/// How long the submission of a proposal waits for another run to release the Lease.
const TIME_TO_GET_LEASE: Duration = Duration::from_secs(600);

/// Reviews, signs and submits proposals: channel updates that need the signatures of other
/// companies, and travel as files.
pub(crate) struct Proposals<'a>(Executor<'a>);

impl<'a> Proposals<'a> {
    /// Prepares the work on proposals. `observed` shows which nodes serve each channel.
    pub(crate) fn new(
        live: &'a Rc<Live>,
        deployment: &'a Deployment,
        observed: &'a Observed,
    ) -> Self {
        Self(Executor {
            live,
            deployment,
            observed,
        })
    }

    /// Computes the channel update of a step as a proposal without signatures; `None` if the step
    /// is not an update. Fails if the channel has changed since the step was planned.
    pub(crate) async fn unsigned_proposal(&self, step: &Step) -> Result<Option<Signable>, Error> {
        let Action::Update {
            channel,
            sequence,
            edit,
            source,
            ..
        } = &step.action
        else {
            return Ok(None);
        };
        let update = self
            .0
            .compute_update(self.0.node(source)?, channel, *sequence, edit)
            .await?;
        Ok(Signable::from_bytes(&update, Place::option(channel), &mut Problems::new()).ok())
    }

    /// Compares a proposal with the running channel and with the files.
    pub(crate) async fn review(&self, proposal: &Signable) -> Result<Standing, Error> {
        let wanted = self.0.deployment.payload.configs.get(&proposal.channel);
        let current = self.current(&proposal.channel).await?;
        Ok(current.review(proposal, wanted))
    }

    /// Adds the signatures of those of the project's administrators that the proposal still needs
    /// and the channel accepts. Returns the proposal's standing afterwards.
    pub(crate) async fn sign(&self, proposal: &mut Signable) -> Result<Standing, Error> {
        let current = self.current(&proposal.channel).await?;
        let Executor {
            live, deployment, ..
        } = self.0;
        let wanted = deployment.payload.configs.get(&proposal.channel);
        let mut standing = current.review(proposal, wanted);
        let further = deployment.further_admins.iter();
        let admins = deployment
            .administrators
            .iter()
            .map(|admin| (admin as &dyn Signer, admin.certificate()))
            .chain(further.map(|admin| (&**admin as &dyn Signer, &admin.certificate)));
        for (admin, certificate) in admins {
            let id = &admin.identity().mspid;
            let Standing::Open(review) = &standing else {
                break;
            };
            if review.needs_signature_of(id, certificate)
                && live.limits.signers.contains(id)
                && current.accepts_admin(id, certificate)
            {
                proposal
                    .add_signature(admin)
                    .map_err(|error| Error::Outdated(error.to_string()))?;
                standing = current.review(proposal, wanted);
            }
        }
        Ok(standing)
    }

    /// Submits a signed proposal while holding the Leases, and waits until the channel has the
    /// update. `on_wait` gets the name of another run that holds a Lease.
    pub(crate) async fn submit(
        &self,
        proposal: &Signable,
        journal: &Journal,
        on_wait: impl Fn(&str),
    ) -> Result<(), Error> {
        let Executor { live, observed, .. } = self.0;
        // A Lease needs its namespace, and new ones are not created yet.
        let mut namespaces = live.scope().managed_namespaces();
        namespaces.retain(|namespace| {
            observed
                .workloads
                .keys()
                .any(|key| key.namespace == *namespace)
        });
        let work = async {
            live.check_no_restore().await?;
            journal.begin(live).await;
            self.0
                .send(&proposal.channel, proposal.content(), &[])
                .await?;
            journal.add("submit a proposal", &proposal.channel);
            Ok(())
        };
        live.cluster
            .exclusively(&namespaces, TIME_TO_GET_LEASE, on_wait, work)
            .await?
    }

    /// The running configuration of a channel, from the node with the highest ledger.
    async fn current(&self, channel: &str) -> Result<RunningConfig, Error> {
        let nodes = [Role::Orderer, Role::Peer]
            .into_iter()
            .flat_map(|role| self.0.serving(role, channel));
        let newest = nodes.max_by_key(|node| Some(self.0.observed.ledger(node, channel)?.height));
        let node = newest.ok_or_else(|| {
            Error::Outdated(format!("none of your nodes serves the channel `{channel}`"))
        })?;
        let config = self.0.config(node, channel).await?;
        Ok(RunningConfig::new(channel, config))
    }
}
