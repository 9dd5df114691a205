//! Installs packages, and sends the transactions of both chaincode lifecycles.

use super::{Error, Executor, ok_if_exists};
use crate::cluster::concurrently;
use crate::engine::Caller;
use crate::engine::ledger::at;
use crate::ledger::NodeFailure;
use crate::reconcile::action::LifecycleCall;
use fabkube_generate::desired::{DesiredChaincode, DesiredNode};
use fabric_client::deliver::Commit;
use fabric_client::peer::PeerClient;
use fabric_client::proposal::Invocation;
use fabric_proto::block::ValidationCode;
use fabric_proto::rpc::lifecycle::Definition;
use std::time::Duration;

/// The time limit for calls in which a peer may build a chaincode with Docker. Peers have the same
/// limit.
const BUILD_DEADLINE: Duration = Duration::from_secs(300);

/// The time limit for calls that build no chaincode, and for a commit.
const CALL_DEADLINE: Duration = Duration::from_secs(20);

impl Executor<'_> {
    /// Installs the chaincode package with this ID on a peer. Succeeds if it is already installed.
    pub(super) async fn install(&self, node: &DesiredNode, id: &str) -> Result<(), Error> {
        let package = self.deployment.payload.packages.get(id);
        let package = package.ok_or_else(|| Error::Outdated(format!("unknown package `{id}`")))?;
        let peer = self.peer(node, BUILD_DEADLINE)?;
        if self.live.desired.version.features().lifecycle {
            ok_if_exists(node, peer.install(package.clone()).await)?;
        } else {
            ok_if_exists(node, peer.install_legacy(package).await)?;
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
        let channels = &self.live.desired.channels;
        let chaincode = channels
            .iter()
            .filter(|wanted| wanted.name == channel)
            .flat_map(|wanted| &wanted.chaincodes)
            .find(|chaincode| chaincode.name == definition.name);
        let (Some(chaincode), Some(&first)) = (chaincode, endorsers.first()) else {
            return Err(Error::Outdated(format!(
                "no peer runs `{}`",
                definition.name
            )));
        };
        let admin = self.admin(first)?;
        let invocation = invocation(channel, call, definition, chaincode);
        let timeout = match call {
            LifecycleCall::Approve | LifecycleCall::Commit | LifecycleCall::CommitWithOthers => {
                CALL_DEADLINE
            }
            LifecycleCall::Instantiate
            | LifecycleCall::Upgrade
            | LifecycleCall::Init
            | LifecycleCall::Reinit => BUILD_DEADLINE,
        };
        if matches!(
            call,
            LifecycleCall::Init | LifecycleCall::Reinit | LifecycleCall::CommitWithOthers
        ) {
            let caller = Caller {
                live: self.live.clone(),
                org: first.org.clone(),
                user: admin.clone(),
                channel: channel.to_owned(),
            };
            let outcome = caller.invoke(&invocation, timeout, |_| {}).await?;
            return Ok(check_valid(first, outcome.commit?)?);
        }

        let proposal = &invocation.sign(&**admin).map_err(at(first))?;
        let answers = endorsers.iter().map(|&node| async move {
            let peer = self.peer(node, timeout)?;
            peer.endorse(proposal).await.map_err(at(node))
        });
        let mut answers = concurrently(answers).await;
        // A peer may still lack the private data of earlier approvals.
        let found = self.observed.channels.get(channel);
        let compared = found.and_then(|found| found.comparison.as_ref()?.as_ref().ok());
        let peers = answers.iter().flatten().count();
        let are_enough = compared.map_or(peers > 0, |compared| {
            compared.comparison.can_approve(&first.msp_id, peers)
        });
        if call == LifecycleCall::Approve && are_enough {
            answers.retain(Result::is_ok);
        }
        let answers: Result<Vec<_>, _> = answers.into_iter().collect();
        let transaction = &proposal
            .transaction(&**admin, &answers?)
            .map_err(at(first))?;
        self.submit(transaction).await?;

        let height = found.map_or(0, |found| found.height);
        let peer = self.peer(first, CALL_DEADLINE)?;
        let commit = peer.wait_for_commit(transaction, height).await;
        Ok(check_valid(first, commit.map_err(at(first))?)?)
    }

    /// A client that calls a peer as its org's administrator, with this time limit for each call.
    pub(super) fn peer(
        &self,
        node: &DesiredNode,
        timeout: Duration,
    ) -> Result<PeerClient, NodeFailure> {
        let peer = self.live.peer_as_admin(node).map_err(at(node))?;
        Ok(peer.with_timeout(timeout))
    }
}

fn invocation(
    channel: &str,
    call: LifecycleCall,
    definition: &Definition,
    of: &DesiredChaincode,
) -> Invocation {
    // No plan has an upgrade without its arguments.
    let arguments = match call {
        LifecycleCall::Reinit | LifecycleCall::Upgrade => {
            of.upgrade_arguments.as_deref().unwrap_or_default()
        }
        _ => &of.init_arguments,
    };
    let arguments = arguments.iter().cloned().map(Vec::from).collect();
    match call {
        LifecycleCall::Approve => Invocation::approve(channel, definition),
        LifecycleCall::Commit | LifecycleCall::CommitWithOthers => {
            Invocation::commit(channel, definition)
        }
        LifecycleCall::Instantiate => {
            let legacy = fabkube_generate::channel::instantiation(
                definition.clone(),
                of.language,
                arguments,
            );
            Invocation::instantiate(channel, &legacy)
        }
        LifecycleCall::Upgrade => {
            let legacy = fabkube_generate::channel::instantiation(
                definition.clone(),
                of.language,
                arguments,
            );
            Invocation::upgrade(channel, &legacy)
        }
        LifecycleCall::Init | LifecycleCall::Reinit => Invocation {
            arguments,
            is_init: true,
            ..Invocation::new(channel, &of.name, &[])
        },
    }
}

/// Fails unless a committed transaction is valid.
fn check_valid(node: &DesiredNode, Commit { code, .. }: Commit) -> Result<(), NodeFailure> {
    match code {
        ValidationCode::VALID => Ok(()),
        _ => Err(at(node)(fabric_client::Error::Refused(format!(
            "the transaction is invalid: {code}"
        )))),
    }
}
