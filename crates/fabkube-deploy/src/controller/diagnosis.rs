//! Asks more questions after a call of a chaincode has failed. They change no ledger.

use super::ledger::Caller;
use crate::world_state::{Disagreement, PeerAnswer};
use fabkube_kubernetes::run_concurrently;
use fabkube_network::Role;
use fabric_client::proposal::Invocation;
use serde_json::Value;
use std::time::Duration;

/// The pause between two runs of a call, so that a chaincode that reads the clock gets another
/// time.
const PAUSE_BETWEEN_CALLS: Duration = Duration::from_secs(1);

impl Caller {
    /// Runs a call twice at each of the project's peers in the channel, and returns how their
    /// answers differ. Peers that fail are left out. A call with transient data goes only to the
    /// caller's own org.
    pub async fn compare_peer_answers(
        &self,
        invocation: &Invocation,
        timeout: Duration,
    ) -> Disagreement {
        let proposal = invocation.sign(&*self.user).ok();
        let mut peers = self.channel_nodes(Role::Peer);
        if !invocation.transient.is_empty() {
            // Other orgs must not see transient data.
            peers.retain(|node| node.org == self.org);
        }

        let requests = peers.into_iter().map(async |node| {
            let peer = self
                .live
                .peer_client(node, &self.user)
                .ok()?
                .with_timeout(timeout);
            let proposal = proposal.as_ref()?;
            let first_response = peer.endorse(proposal).await.ok()?;
            tokio::time::sleep(PAUSE_BETWEEN_CALLS).await;
            let second_response = peer.endorse(proposal).await.ok()?;

            let first_effects = first_response.effects().ok()?;
            let second_effects = second_response.effects().ok()?;
            // The answers may differ if another transaction has changed a key between the calls.
            let has_state_changed = first_effects.has_different_reads(&second_effects);
            Some(PeerAnswer {
                peer: node.key.name.clone(),
                is_repeatable: has_state_changed || first_response.agrees_with(&second_response),
                event: first_response.event().ok()?,
                effects: first_effects,
                result: first_response.result,
            })
        });

        let mut answers: Vec<_> = run_concurrently(requests)
            .await
            .into_iter()
            .flatten()
            .collect();
        answers.sort_by(|left, right| left.peer.cmp(&right.peer));
        Disagreement::new(&invocation.chaincode, &answers)
    }

    /// The functions of a chaincode on Fabric's contract API, as a client calls them. Empty if it
    /// does not describe itself.
    pub async fn chaincode_functions(&self, chaincode: &str, timeout: Duration) -> Vec<String> {
        let function = b"org.hyperledger.fabric:GetMetadata";
        let invocation = Invocation::new(&self.channel, chaincode, &[function]);
        let answer = self.query(&invocation, timeout).await;
        parse_function_names(&answer.map(|answer| answer.result).unwrap_or_default())
    }
}

fn parse_function_names(metadata: &[u8]) -> Vec<String> {
    let metadata: Value = serde_json::from_slice(metadata).unwrap_or_default();
    let system_contract = "org.hyperledger.fabric";
    let contracts: Vec<_> = metadata["contracts"]
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(contract_name, _)| *contract_name != system_contract)
        .collect();

    let mut function_names = Vec::new();
    for (contract_name, contract) in &contracts {
        // The contract APIs of Go and Node.js mark the default contract in different places.
        let is_default = contracts.len() == 1
            || contract["default"] == true
            || contract["contractInstance"]["default"] == true;
        let functions = contract["transactions"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|function| function["name"].as_str());
        for function in functions {
            function_names.push(if is_default {
                function.to_owned()
            } else {
                format!("{contract_name}:{function}")
            });
        }
    }
    function_names.sort();
    function_names
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_functions_of_the_default_contract_have_no_prefix() {
        let metadata = br#"{"contracts": {
            "Cars": {"default": true, "transactions": [{"name": "Read"}]},
            "Boats": {"transactions": [{"name": "Sell"}]},
            "org.hyperledger.fabric": {"transactions": [{"name": "GetMetadata"}]}}}"#;
        assert_eq!(
            super::parse_function_names(metadata),
            ["Boats:Sell", "Read"]
        );
    }
}
