//! Installs packages, and sends the transactions of both chaincode lifecycles.

use super::{Error, Executor, done};
use crate::cluster::concurrently;
use crate::ledger::Failure;
use crate::live::Caller;
use crate::live::ledger::at;
use crate::reconcile::action::Call;
use fabkube_generate::channel;
use fabkube_generate::desired::Node;
use fabric_client::{Commit, Invocation, Peer};
use fabric_proto::ValidationCode;
use fabric_proto::rpc::lifecycle::Definition;
use std::time::Duration;

/// For calls in which a peer can build a chaincode with Docker. Peers have the same limit.
const BUILD_DEADLINE: Duration = Duration::from_secs(300);

/// For other calls, and for each commit.
const CALL_DEADLINE: Duration = Duration::from_secs(20);

impl Executor<'_> {
    pub(super) async fn install(&self, node: &Node, id: &str) -> Result<(), Error> {
        let package = self.deployment.payload.packages.get(id);
        let package = package.ok_or_else(|| Error::Outdated(format!("unknown package `{id}`")))?;
        let peer = self.peer(node, BUILD_DEADLINE)?;
        match self.live.desired.version.features().lifecycle {
            true => done(node, peer.install(package.clone()).await)?,
            false => done(node, peer.install_legacy(package).await)?,
        }
        Ok(())
    }

    pub(super) async fn call(
        &self,
        channel: &str,
        call: Call,
        definition: &Definition,
        endorsers: &[&Node],
    ) -> Result<(), Error> {
        let channels = self.live.desired.channels.iter();
        let mut all = (channels.filter(|wanted| wanted.name == channel))
            .flat_map(|wanted| &wanted.chaincodes);
        let chaincode = all.find(|chaincode| chaincode.name == definition.name);
        let (Some(chaincode), Some(&first)) = (chaincode, endorsers.first()) else {
            return Err(Error::Outdated(format!(
                "no peer runs `{}`",
                definition.name
            )));
        };
        let admin = self.admin(first)?;
        let arguments = || {
            chaincode
                .init_arguments
                .iter()
                .cloned()
                .map(Vec::from)
                .collect::<Vec<_>>()
        };
        let legacy = || channel::instantiation(definition.clone(), chaincode.language, arguments());

        let (invocation, timeout) = match call {
            Call::Approve => (Invocation::approve(channel, definition), CALL_DEADLINE),
            Call::Commit | Call::CommitWithOthers => {
                (Invocation::commit(channel, definition), CALL_DEADLINE)
            }
            Call::Instantiate => (Invocation::instantiate(channel, &legacy()), BUILD_DEADLINE),
            Call::Upgrade => (Invocation::upgrade(channel, &legacy()), BUILD_DEADLINE),
            Call::Init => {
                let init = Invocation {
                    arguments: arguments(),
                    is_init: true,
                    ..Invocation::new(channel, &chaincode.name, &[])
                };
                (init, BUILD_DEADLINE)
            }
        };
        if matches!(call, Call::Init | Call::CommitWithOthers) {
            let caller = Caller {
                live: self.live.clone(),
                org: first.org.clone(),
                user: admin.clone(),
                channel: channel.to_owned(),
            };
            let outcome = caller.invoke(&invocation, timeout, |_| {}).await?;
            return Ok(valid(first, outcome.commit?)?);
        }

        let proposal = &invocation.sign(&**admin).map_err(at(first))?;
        let answers = endorsers.iter().map(|&node| async move {
            self.peer(node, timeout)?
                .endorse(proposal)
                .await
                .map_err(at(node))
        });
        let mut answers = concurrently(answers).await;
        // One peer is enough. Another may still lack the private data of earlier approvals.
        if call == Call::Approve && answers.iter().any(Result::is_ok) {
            answers.retain(Result::is_ok);
        }
        let answers: Result<Vec<_>, _> = answers.into_iter().collect();
        let transaction = &proposal
            .transaction(&**admin, &answers?)
            .map_err(at(first))?;
        self.submit(transaction).await?;

        let height = self
            .observed
            .channels
            .get(channel)
            .map_or(0, |found| found.height);
        let commit = self
            .peer(first, CALL_DEADLINE)?
            .wait_for_commit(transaction, height)
            .await;
        Ok(valid(first, commit.map_err(at(first))?)?)
    }

    fn peer(&self, node: &Node, timeout: Duration) -> Result<Peer, Failure> {
        let peer = self.live.own_peer(node).map_err(at(node))?;
        Ok(peer.with_timeout(timeout))
    }
}

fn valid(node: &Node, Commit { code, .. }: Commit) -> Result<(), Failure> {
    match code {
        ValidationCode::VALID => Ok(()),
        _ => Err(at(node)(fabric_client::Error::Refused(format!(
            "the transaction is invalid: {code}"
        )))),
    }
}
