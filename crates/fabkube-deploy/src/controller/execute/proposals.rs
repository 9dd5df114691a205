//! Updates that need the signatures of other companies, and travel as files.

use super::{Error, Executor};
use crate::controller::{ApplyInputs, Journal, NetworkClient};
use fabkube_channel::{ProposalState, RunningConfig, SignableUpdate};
use fabkube_diagnostics::{Place, Problem, Problems};
use fabkube_network::Role;
use fabkube_reconcile::Observed;
use fabkube_reconcile::action::{Action, Step};
use fabkube_reconcile::plan::proposed_admission_problem;
use fabric_proto::signer::Signer;
use std::rc::Rc;
use std::time::Duration;

/// How long the submission of a proposal waits for another run to release the Lease.
const LEASE_TIMEOUT: Duration = Duration::from_secs(600);

/// Reviews, signs and submits proposals: channel updates that need the signatures of other
/// companies, and travel as files.
pub struct ProposalHandler<'a> {
    executor: Executor<'a>,
}

impl<'a> ProposalHandler<'a> {
    /// Prepares the work on proposals. `observed` shows which nodes serve each channel.
    pub(crate) fn new(
        live: &'a Rc<NetworkClient>,
        apply_inputs: &'a ApplyInputs,
        observed: &'a Observed,
    ) -> Self {
        let executor = Executor {
            live,
            apply_inputs,
            observed,
        };
        Self { executor }
    }

    /// The refusal to sign a proposal that adds a member to this channel now, if there is one.
    pub(crate) fn admission_problem(&self, channel: &str) -> Option<Problem> {
        let Executor { live, observed, .. } = self.executor;
        proposed_admission_problem(&live.desired, channel, observed)
    }

    /// Computes the channel update of a step as a proposal without signatures; `None` if the step
    /// is not an update. Fails if the channel has changed since the step was planned.
    pub(crate) async fn unsigned_proposal(
        &self,
        step: &Step,
    ) -> Result<Option<SignableUpdate>, Error> {
        let Action::UpdateConfig {
            channel,
            sequence,
            edit,
            source,
            ..
        } = &step.action
        else {
            return Ok(None);
        };

        let source_node = self.executor.node(source)?;
        let update_bytes = self
            .executor
            .compute_update(source_node, channel, *sequence, edit)
            .await?;

        let mut ignored_problems = Problems::new();
        let dummy_place = Place::cli_option(channel);
        Ok(SignableUpdate::from_bytes(&update_bytes, dummy_place, &mut ignored_problems).ok())
    }

    /// Compares a proposal with the running channel and with the files.
    pub(crate) async fn review(&self, proposal: &SignableUpdate) -> Result<ProposalState, Error> {
        let desired_config = self
            .executor
            .apply_inputs
            .payload
            .configs
            .get(&proposal.channel);
        let running_config = self.running_config(&proposal.channel).await?;
        Ok(running_config.review(proposal, desired_config))
    }

    /// Adds the signatures of those of the project's administrators that the proposal still needs
    /// and the channel accepts. Returns the proposal's standing afterwards.
    pub(crate) async fn sign(&self, proposal: &mut SignableUpdate) -> Result<ProposalState, Error> {
        let running_config = self.running_config(&proposal.channel).await?;
        let Executor {
            live, apply_inputs, ..
        } = self.executor;
        let desired_config = apply_inputs.payload.configs.get(&proposal.channel);
        let mut proposal_state = running_config.review(proposal, desired_config);

        let additional_admins = apply_inputs
            .additional_admins
            .iter()
            .map(|admin| (admin.as_ref() as &dyn Signer, &admin.certificate));
        let candidate_signers = apply_inputs
            .administrators
            .iter()
            .map(|admin| (admin as &dyn Signer, admin.certificate()))
            .chain(additional_admins);
        for (admin, certificate) in candidate_signers {
            let msp_id = &admin.identity().mspid;
            let ProposalState::Open(review) = &proposal_state else {
                break;
            };
            let may_sign_in_this_run = live.limits.signer_msp_ids.contains(msp_id);
            if review.needs_signature_of(msp_id, certificate)
                && may_sign_in_this_run
                && running_config.accepts_admin(msp_id, certificate)
            {
                proposal
                    .add_signature(admin)
                    .map_err(|error| Error::Outdated(error.to_string()))?;
                proposal_state = running_config.review(proposal, desired_config);
            }
        }
        Ok(proposal_state)
    }

    /// Submits a signed proposal while holding the Leases, and waits until the channel has the
    /// update. `on_wait` gets the name of another run that holds a Lease.
    pub(crate) async fn submit(
        &self,
        proposal: &SignableUpdate,
        journal: &Journal,
        on_wait: impl Fn(&str),
    ) -> Result<(), Error> {
        let Executor { live, observed, .. } = self.executor;
        // Skip namespaces without workloads: they may not exist yet, so cannot hold a Lease.
        let mut existing_namespaces = live.scope().managed_namespaces();
        existing_namespaces.retain(|namespace| {
            observed
                .workloads
                .keys()
                .any(|key| key.namespace == *namespace)
        });

        let work = async {
            live.check_no_unfinished_restore().await?;
            journal.begin(live).await;
            let no_preferred_senders = &[];
            self.executor
                .submit_update(&proposal.channel, proposal.content(), no_preferred_senders)
                .await?;
            journal.add("submit a proposal", &proposal.channel);
            Ok(())
        };
        live.cluster
            .with_leases(&existing_namespaces, LEASE_TIMEOUT, on_wait, work)
            .await?
    }

    /// The running configuration of a channel, from the node with the highest ledger.
    async fn running_config(&self, channel: &str) -> Result<RunningConfig, Error> {
        let node = [Role::Orderer, Role::Peer]
            .into_iter()
            .flat_map(|role| self.executor.serving_nodes(role, channel))
            .max_by_key(|node| Some(self.executor.observed.ledger(node, channel)?.height))
            .ok_or_else(|| {
                Error::Outdated(format!(
                    "none of your nodes serves the channel `{channel}`; to sign without a node, see \
                     `fabkube explain parties#remove-a-company-that-is-gone`"
                ))
            })?;
        let config = self.executor.fetch_config(node, channel).await?;
        Ok(RunningConfig::new(channel, config))
    }
}
