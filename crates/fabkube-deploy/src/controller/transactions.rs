//! Calls chaincodes: through the gateway, or directly at peers and orderers where there is none.

use super::ledger::{Caller, POLL_PERIOD, SourceNode, at_node};
use crate::controller::NodeFailure;
use fabkube_desired::DesiredNode;
use fabkube_network::Role;
use fabric_client::Error;
use fabric_client::deliver::Commit;
use fabric_client::peer::PeerClient;
use fabric_client::proposal::{EndorsedTransaction, Invocation, Proposal};
use std::time::{Duration, Instant};

/// How long peers of a new channel may take to find each other.
pub const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// A transaction that was sent to the orderers.
pub struct TransactionOutcome {
    /// The endorsed transaction, with its ID.
    pub transaction: EndorsedTransaction,
    /// The transaction's commit, as a peer reports it. After an error, it is unknown whether the
    /// transaction is or will be committed.
    pub commit: Result<Commit, NodeFailure>,
}

/// A chaincode's answer to a query.
pub struct Reply {
    /// The bytes that the chaincode has returned.
    pub result: Vec<u8>,
    /// The number of keys that the chaincode has tried to write. Also 0 if the answer came through
    /// the peer's gateway, which does not pass on writes.
    pub write_count: usize,
}

/// The peer through which a chaincode is called, with an open connection.
pub struct Gateway<'a> {
    pub node: &'a DesiredNode,
    pub peer: PeerClient,
    /// The height of the peer's ledger when the peer was chosen.
    height: u64,
    /// The time limit for each call to a peer.
    pub timeout: Duration,
}

impl Caller {
    /// Runs a chaincode at a peer, and returns its answer. Sends nothing to the orderers, so no
    /// ledger changes.
    pub async fn query(
        &self,
        invocation: &Invocation,
        timeout: Duration,
    ) -> Result<Reply, NodeFailure> {
        let Gateway { node, peer, .. } = self.connect_gateway(timeout).await?;
        let proposal = invocation.sign(&*self.user).map_err(at_node(node))?;

        // Unlike an evaluation, an endorsement shows whether the call tries to write.
        match peer.endorse(&proposal).await {
            Ok(endorsed) => Ok(Reply {
                write_count: endorsed.effects().unwrap_or_default().writes.len(),
                result: endorsed.result,
            }),
            // The chaincode itself has failed or is too slow, so no other peer is tried.
            Err(error @ (Error::Chaincode(_) | Error::Crashed(_) | Error::Timeout(_))) => {
                Err(error)
            }
            // Fall back to the gateway service, which tries other peers but reports no writes.
            Err(endorse_error) => match peer.evaluate(&proposal).await {
                Ok(result) => Ok(Reply {
                    result,
                    write_count: 0,
                }),
                Err(Error::Unsupported(_)) => Err(endorse_error),
                Err(gateway_error) => Err(gateway_error),
            },
        }
        .map_err(at_node(node))
    }

    /// Sends one transaction, and waits for its commit. An error means that no orderer has accepted
    /// it. `timeout` limits the endorsement and the commit, each. `notify` reports long waits.
    pub async fn invoke(
        &self,
        invocation: &Invocation,
        timeout: Duration,
        notify: fn(&str),
    ) -> Result<TransactionOutcome, NodeFailure> {
        let gateway = self.connect_gateway(timeout).await?;
        let proposal = invocation
            .sign(&*self.user)
            .map_err(at_node(gateway.node))?;
        let transaction = self
            .endorse_waiting_for_discovery(&gateway, invocation, &proposal, notify)
            .await?;

        let commit_deadline = Instant::now() + timeout;
        let submission = match gateway.peer.submit(&transaction).await {
            // Peers before Fabric 2.4 have no gateway service.
            Err(Error::Unsupported(_)) => self.broadcast(&transaction, gateway.node).await,
            result => result.map_err(at_node(gateway.node)),
        };
        if let Err(failure) = &submission {
            if is_refusal(&failure.error) {
                return Err(failure.clone());
            }
            notify(&format!(
                "{failure}; waiting, because an orderer may have received transaction {}",
                transaction.id
            ));
        }

        let commit = self
            .wait_for_commit(gateway, &transaction, commit_deadline)
            .await;
        Ok(TransactionOutcome {
            transaction,
            commit,
        })
    }

    /// Endorses the proposal, and tries again while the peer has not discovered enough endorsers.
    async fn endorse_waiting_for_discovery(
        &self,
        gateway: &Gateway<'_>,
        invocation: &Invocation,
        proposal: &Proposal,
        notify: fn(&str),
    ) -> Result<EndorsedTransaction, NodeFailure> {
        let deadline = Instant::now() + DISCOVERY_TIMEOUT.min(gateway.timeout);
        let mut has_announced_wait = false;
        loop {
            match self
                .endorse_transaction(gateway, invocation, proposal)
                .await
            {
                Err(NodeFailure {
                    error: Error::NoEndorsers(_),
                    ..
                }) if Instant::now() < deadline => {
                    if !has_announced_wait {
                        notify("waiting until the peer has found enough endorsers");
                        has_announced_wait = true;
                    }
                    tokio::time::sleep(POLL_PERIOD).await;
                }
                result => return result,
            }
        }
    }

    /// Connects anew to the org's peer with the highest ledger. Fails if no node of the org answers
    /// for the channel, or if the chosen node is an orderer.
    pub async fn connect_gateway(&self, timeout: Duration) -> Result<Gateway<'_>, NodeFailure> {
        let no_needed_block = None;
        let SourceNode {
            node, height, peer, ..
        } = self.node_with_highest_ledger(no_needed_block).await?;
        let peer = peer.ok_or_else(|| {
            NodeFailure::new(
                node,
                Error::Unsupported("orderers run no chaincodes".to_owned()),
            )
        })?;
        Ok(Gateway {
            node,
            peer: peer.with_timeout(timeout),
            height,
            timeout,
        })
    }

    /// Waits for the commit, at other peers if this one fails.
    async fn wait_for_commit<'a>(
        &'a self,
        mut gateway: Gateway<'a>,
        transaction: &EndorsedTransaction,
        deadline: Instant,
    ) -> Result<Commit, NodeFailure> {
        let initial_height = gateway.height;
        let timeout = gateway.timeout;
        loop {
            let time_left = deadline.saturating_duration_since(Instant::now());
            let request_timeout = time_left.clamp(POLL_PERIOD, fabkube_kubernetes::REQUEST_TIMEOUT);
            let peer = gateway.peer.clone().with_timeout(request_timeout);
            // After a reconnect, the gateway may be a peer that is behind the first one.
            let start_block = initial_height.min(gateway.height);
            match peer.wait_for_commit(transaction, start_block).await {
                Err(error) if error.is_transient() && Instant::now() < deadline => {}
                // Name the channel instead of the peer, because the cause may be that the
                // orderers have lost their quorum.
                Err(Error::Timeout(_)) => {
                    return Err(NodeFailure {
                        node: self.channel.clone(),
                        error: Error::Unavailable(format!(
                            "no block has the transaction after {timeout:?}"
                        )),
                    });
                }
                result => return result.map_err(at_node(gateway.node)),
            }

            tokio::time::sleep(POLL_PERIOD).await;
            gateway = self.connect_gateway(timeout).await.unwrap_or(gateway);
        }
    }

    /// Sends the transaction to the first orderer that works, and to no other.
    async fn broadcast(
        &self,
        transaction: &EndorsedTransaction,
        gateway_node: &DesiredNode,
    ) -> Result<(), NodeFailure> {
        let no_orderer_reason = "the orderers belong to other companies, and fabkube reaches \
                                 them only through the gateway of Fabric 2.4 or later";
        let mut last_failure = NodeFailure::new(
            gateway_node,
            Error::Unsupported(no_orderer_reason.to_owned()),
        );
        for node in self.channel_nodes(Role::Orderer) {
            let orderer = self
                .live
                .orderer_client(node, &self.user)
                .map_err(at_node(node))?;
            match orderer.blocks(&self.channel).is_served().await {
                // A user who may not read blocks may still be allowed to send transactions.
                Ok(true) | Err(Error::Denied(_)) => {
                    return orderer
                        .broadcast(&transaction.envelope)
                        .await
                        .map_err(at_node(node));
                }
                Ok(false) => {
                    last_failure = NodeFailure::new(
                        node,
                        Error::Refused("it cannot order blocks now".to_owned()),
                    );
                }
                Err(error) => {
                    last_failure = NodeFailure::new(node, Error::Refused(error.to_string()));
                }
            }
        }
        Err(last_failure)
    }

    /// The project's nodes that have this role and are in the caller's channel, of all orgs.
    pub fn channel_nodes(&self, role: Role) -> Vec<&DesiredNode> {
        self.live
            .desired
            .nodes
            .iter()
            .filter(|node| node.role == role && node.channels.contains(&self.channel))
            .collect()
    }
}

/// Whether an error from submitting a transaction proves that it will not be committed.
pub fn is_refusal(error: &Error) -> bool {
    matches!(
        error,
        Error::Denied(_) | Error::NotFound(_) | Error::Refused(_) | Error::Unsupported(_)
    )
}
