//! Installs packages, and sends the transactions of both chaincode lifecycles.

use super::{Error, Executor, ignore_already_exists};
use crate::controller::ledger::at_node;
use crate::controller::{Caller, NodeFailure};
use fabkube_channel::to_instantiation;
use fabkube_desired::{DesiredChaincode, DesiredNode};
use fabkube_kubernetes::run_concurrently;
use fabkube_reconcile::action::LifecycleCall;
use fabric_client::deliver::Commit;
use fabric_client::peer::PeerClient;
use fabric_client::proposal::{EndorsedTransaction, Invocation};
use fabric_proto::block::ValidationCode;
use fabric_proto::rpc::lifecycle::Definition;
use std::time::Duration;

/// The time limit for calls in which a peer may build a chaincode with Docker. Peers have the same
/// limit.
const CHAINCODE_BUILD_DEADLINE: Duration = Duration::from_secs(300);

/// The time limit for calls that build no chaincode, and for a commit.
const CALL_DEADLINE: Duration = Duration::from_secs(20);

impl Executor<'_> {
    /// Installs the chaincode package with this ID on a peer. Succeeds if it is already installed.
    pub(super) async fn install(&self, node: &DesiredNode, package_id: &str) -> Result<(), Error> {
        let package = self
            .apply_inputs
            .payload
            .packages
            .get(package_id)
            .ok_or_else(|| Error::Outdated(format!("unknown package `{package_id}`")))?;
        let peer = self.peer_client(node, CHAINCODE_BUILD_DEADLINE)?;
        if self.live.desired.version.features().has_v2_lifecycle {
            ignore_already_exists(node, peer.install(package.to_vec()).await)?;
        } else {
            ignore_already_exists(node, peer.install_legacy(package).await)?;
        }
        Ok(())
    }

    /// Sends a lifecycle transaction, such as an approval or a commit, as the administrator of the
    /// first endorser's org, and waits for its commit. Fails if the transaction is invalid.
    pub(super) async fn send_lifecycle_transaction(
        &self,
        channel: &str,
        call: LifecycleCall,
        definition: &Definition,
        endorsers: &[&DesiredNode],
    ) -> Result<(), Error> {
        let chaincode = self
            .live
            .desired
            .channel(channel)
            .and_then(|desired_channel| {
                desired_channel
                    .chaincodes
                    .iter()
                    .find(|chaincode| chaincode.name == definition.name)
            });
        let (Some(chaincode), Some(&first_endorser)) = (chaincode, endorsers.first()) else {
            return Err(Error::Outdated(format!(
                "no peer runs `{}`",
                definition.name
            )));
        };

        let admin = self.admin(first_endorser)?;
        let invocation = lifecycle_invocation(channel, call, definition, chaincode);
        let timeout = match call {
            LifecycleCall::Approve | LifecycleCall::Commit | LifecycleCall::CommitWithOthers => {
                CALL_DEADLINE
            }
            LifecycleCall::Instantiate
            | LifecycleCall::Upgrade
            | LifecycleCall::Init
            | LifecycleCall::Reinit => CHAINCODE_BUILD_DEADLINE,
        };

        let uses_gateway = matches!(
            call,
            LifecycleCall::Init | LifecycleCall::Reinit | LifecycleCall::CommitWithOthers
        );
        if uses_gateway {
            return self
                .invoke_through_gateway(channel, &invocation, first_endorser, timeout)
                .await;
        }

        let proposal = &invocation
            .sign(admin.as_ref())
            .map_err(at_node(first_endorser))?;
        let requests = endorsers.iter().map(|&node| async move {
            let peer = self.peer_client(node, timeout)?;
            peer.endorse(proposal).await.map_err(at_node(node))
        });
        let mut endorsements = run_concurrently(requests).await;

        // A peer may still lack the private data of earlier approvals, so an approval ignores
        // failures if enough other peers have endorsed it.
        let success_count = endorsements.iter().filter(|result| result.is_ok()).count();
        let may_ignore_failures = call == LifecycleCall::Approve
            && self.has_enough_approval_endorsements(
                channel,
                &first_endorser.msp_id,
                success_count,
            );
        if may_ignore_failures {
            endorsements.retain(Result::is_ok);
        }
        let endorsements = endorsements.into_iter().collect::<Result<Vec<_>, _>>()?;
        let transaction = &proposal
            .assemble_transaction(admin.as_ref(), &endorsements)
            .map_err(at_node(first_endorser))?;
        self.submit_and_wait_for_commit(channel, transaction, first_endorser)
            .await
    }

    /// Sends a transaction as the administrator of `peer`'s org, and lets a gateway choose the
    /// endorsers.
    async fn invoke_through_gateway(
        &self,
        channel: &str,
        invocation: &Invocation,
        peer: &DesiredNode,
        timeout: Duration,
    ) -> Result<(), Error> {
        let caller = Caller {
            live: self.live.clone(),
            org: peer.org.clone(),
            user: self.admin(peer)?.clone(),
            channel: channel.to_owned(),
        };
        let ignore_note = |_note: &str| {};
        let outcome = caller.invoke(invocation, timeout, ignore_note).await?;
        check_commit_is_valid(peer, outcome.commit?)?;
        Ok(())
    }

    /// Submits a transaction, and waits until the peer `node` has committed it as valid.
    async fn submit_and_wait_for_commit(
        &self,
        channel: &str,
        transaction: &EndorsedTransaction,
        node: &DesiredNode,
    ) -> Result<(), Error> {
        self.submit(transaction).await?;

        let height_before_submission = self
            .observed
            .channels
            .get(channel)
            .map_or(0, |observed_channel| observed_channel.height);
        let peer = self.peer_client(node, CALL_DEADLINE)?;
        let commit = peer
            .wait_for_commit(transaction, height_before_submission)
            .await
            .map_err(at_node(node))?;
        Ok(check_commit_is_valid(node, commit)?)
    }

    /// Whether the endorsements of this many of an org's peers make its approval valid.
    fn has_enough_approval_endorsements(
        &self,
        channel: &str,
        msp_id: &str,
        peer_count: usize,
    ) -> bool {
        if let Some(observed_channel) = self.observed.channels.get(channel)
            && let Some(Ok(compared_config)) = &observed_channel.comparison
        {
            compared_config.comparison.can_approve(msp_id, peer_count)
        } else {
            peer_count > 0
        }
    }

    /// A client that calls a peer as its org's administrator, with this time limit for each call.
    pub(super) fn peer_client(
        &self,
        node: &DesiredNode,
        timeout: Duration,
    ) -> Result<PeerClient, NodeFailure> {
        let peer = self.live.peer_as_admin(node).map_err(at_node(node))?;
        Ok(peer.with_timeout(timeout))
    }
}

fn lifecycle_invocation(
    channel: &str,
    call: LifecycleCall,
    definition: &Definition,
    chaincode: &DesiredChaincode,
) -> Invocation {
    // The planner only plans an upgrade if `upgrade_arguments` is set.
    let arguments = match call {
        LifecycleCall::Reinit | LifecycleCall::Upgrade => {
            chaincode.upgrade_arguments.as_deref().unwrap_or_default()
        }
        _ => &chaincode.init_arguments,
    };
    let arguments = arguments.iter().cloned().map(String::into_bytes).collect();

    match call {
        LifecycleCall::Approve => Invocation::approve(channel, definition),
        LifecycleCall::Commit | LifecycleCall::CommitWithOthers => {
            Invocation::commit(channel, definition)
        }
        LifecycleCall::Instantiate => {
            let instantiation = to_instantiation(definition.clone(), chaincode.language, arguments);
            Invocation::instantiate(channel, &instantiation)
        }
        LifecycleCall::Upgrade => {
            let instantiation = to_instantiation(definition.clone(), chaincode.language, arguments);
            Invocation::upgrade(channel, &instantiation)
        }
        LifecycleCall::Init | LifecycleCall::Reinit => Invocation {
            arguments,
            is_init: true,
            ..Invocation::new(channel, &chaincode.name, &[])
        },
    }
}

/// Fails unless a committed transaction is valid.
fn check_commit_is_valid(
    node: &DesiredNode,
    Commit { code, .. }: Commit,
) -> Result<(), NodeFailure> {
    match code {
        ValidationCode::VALID => Ok(()),
        _ => Err(NodeFailure::new(
            node,
            fabric_client::Error::Refused(format!("the transaction is invalid: {code}")),
        )),
    }
}
