//! Finds the endorsement policy that a transaction has not met (fabric
//! `core/common/validation/statebased`).

use super::explanation::Explanation;
use super::index::LedgerIndex;
use super::source::Error;
use super::transaction::TransactionDetails;
use fabkube_channel::{
    Verdict, commit_policy, endorsement_rule, implicit_collection_policies, signature_rule,
};
use fabkube_deploy::world_state::LedgerKey;
use fabkube_diagnostics::words::list_at_most;
use fabkube_network::{PrincipalRole, Rule};
use fabric_proto::block::BlockTransaction;
use fabric_proto::configtx::Config;
use fabric_proto::effects::{StateKey, decode_key_policy};
use fabric_proto::names::{IMPLICIT_COLLECTION_PREFIX, LIFECYCLE_CHAINCODE};
use std::collections::BTreeSet;

/// Only this many writes are examined. An invalid transaction can have millions.
const MAX_EXAMINED_KEYS: usize = 1000;

/// Explains `ENDORSEMENT_POLICY_FAILURE`, with the policies and the `config` of that time.
pub(super) fn explain(
    transaction: &BlockTransaction,
    details: &TransactionDetails,
    config: &Config,
    index: &LedgerIndex,
) -> Result<Explanation, Error> {
    let has_unverified_signer = details
        .claimed_signers
        .iter()
        .any(|signer| signer.signature == Verdict::Unverified);
    if has_unverified_signer {
        return Ok(Explanation::new(
            "it does not meet its endorsement policy, and fabkube cannot verify all endorsements",
            "the peers' logs have the details",
        ));
    }

    let endorser_msp_ids = msp_id_of_each_endorser(details);
    let has_started_from_snapshot = index.oldest_block()? > 0;
    if has_started_from_snapshot {
        return Ok(Explanation::new(
            format!(
                "{}, which does not meet its endorsement policy; the peers began from a snapshot, \
                 so that policy is unknown",
                describe_endorsers(&endorser_msp_ids)
            ),
            "use `--org` with an organization that has all blocks",
        ));
    }

    let called_chaincode = &transaction.chaincode;
    let empty_key = StateKey {
        chaincode: called_chaincode.clone(),
        ..StateKey::default()
    };
    let mut keys: Vec<_> = transaction
        .effects
        .writes
        .iter()
        .take(MAX_EXAMINED_KEYS)
        .map(|write| &write.key)
        .collect();
    // The called chaincode's policy applies even without writes, so check it with an empty key.
    let writes_to_called_chaincode = keys.iter().any(|key| key.chaincode == *called_chaincode);
    if !writes_to_called_chaincode {
        keys.push(&empty_key);
    }

    for key in keys {
        if let Some(explanation) =
            explain_key_policy(key, transaction, &endorser_msp_ids, config, index)?
        {
            return Ok(explanation);
        }
    }
    Ok(Explanation::new(
        format!(
            "{}, but peers did not accept enough of these endorsements",
            describe_endorsers(&endorser_msp_ids)
        ),
        "check whether an endorser's certificate has the wrong role; the peers' \
         logs have the details",
    ))
}

/// One MSP ID for each peer with a valid signature. A peer that has signed twice counts once.
fn msp_id_of_each_endorser(details: &TransactionDetails) -> Vec<&str> {
    let distinct_peers: BTreeSet<_> = details
        .signers
        .iter()
        .map(|peer| (peer.msp_id.as_str(), &peer.name))
        .collect();
    distinct_peers
        .into_iter()
        .map(|(msp_id, _)| msp_id)
        .collect()
}

/// Explains how the transaction fails the policy that applies to this key; `None` if it meets it.
fn explain_key_policy(
    key: &StateKey,
    transaction: &BlockTransaction,
    endorsers: &[&str],
    config: &Config,
    index: &LedgerIndex,
) -> Result<Option<Explanation>, Error> {
    let Some(policy_change) = index.policy_before(key, transaction.height)? else {
        return explain_inherited_policy(key, transaction, endorsers, config, index);
    };

    let ledger_key = LedgerKey::new(key);
    let key_name = ledger_key.name_relative_to(&transaction.chaincode);
    if policy_change.height.block == transaction.height.block {
        let message = format!("the endorsement policy of `{key_name}` changed in the same block");
        return Ok(Some(Explanation {
            key: Some(ledger_key),
            invalidated_by: Some(index.summary(policy_change.height)?),
            ..Explanation::new(message, "repeat the call")
        }));
    }

    let key_policy = decode_key_policy(&policy_change.policy);
    let Some(rule) = key_policy.as_ref().and_then(signature_rule) else {
        return explain_inherited_policy(key, transaction, endorsers, config, index);
    };
    let explanation = explain_unmet_rule(endorsers, &format!("the key `{key_name}`"), &rule);
    Ok(explanation.map(|explanation| Explanation {
        key: Some(ledger_key),
        ..explanation
    }))
}

/// Explains how the transaction fails the policy of a key's collection or chaincode, which applies
/// if the key has no policy of its own. `None` if that policy is met or unknown.
fn explain_inherited_policy(
    key: &StateKey,
    transaction: &BlockTransaction,
    endorser_msp_ids: &[&str],
    config: &Config,
    index: &LedgerIndex,
) -> Result<Option<Explanation>, Error> {
    let collection_label = format!("the collection `{}`", key.collection);
    let chaincode_label = format!("the chaincode `{}`", key.chaincode);
    let channel_group = config.channel_group.as_ref();
    let implicit_member = key.collection.strip_prefix(IMPLICIT_COLLECTION_PREFIX);
    let (owner_label, rule) = if let Some(msp_id) = implicit_member {
        let rules_by_msp_id = channel_group
            .map(implicit_collection_policies)
            .unwrap_or_default();
        (collection_label, rules_by_msp_id.get(msp_id).cloned())
    } else if key.chaincode == LIFECYCLE_CHAINCODE {
        (chaincode_label, channel_group.map(commit_policy))
    } else {
        let definition = index.chaincode_definition_before(&key.chaincode, transaction.height)?;
        if let Some(collection) = definition.collection(&key.collection)
            && let Some(policy) = &collection.endorsement_policy
        {
            (collection_label, endorsement_rule(config, policy))
        } else if let Some(policy) = &definition.policy {
            (chaincode_label, endorsement_rule(config, policy))
        } else {
            return Ok(None);
        }
    };

    Ok(rule.and_then(|rule| explain_unmet_rule(endorser_msp_ids, &owner_label, &rule)))
}

/// Explains which endorsements `rule` lacks; `None` if it is satisfied. `endorsers` has the MSP ID
/// of each endorser, and `policy_owner` names what the rule belongs to.
fn explain_unmet_rule(endorsers: &[&str], policy_owner: &str, rule: &Rule) -> Option<Explanation> {
    // `None` means that the endorsers satisfy the rule, so there is nothing to explain.
    let missing_principals = rule.unsatisfied_principals(PrincipalRole::Peer, endorsers)?;
    let missing_names: BTreeSet<_> = missing_principals.iter().map(ToString::to_string).collect();
    let message = format!(
        "{}, which does not meet the endorsement policy of {policy_owner}",
        describe_endorsers(endorsers)
    );
    let help = "let the client collect the missing endorsements; Fabric's gateway does this for \
                most policies";
    Some(Explanation {
        policy: Some(rule.to_string()),
        missing: missing_names.into_iter().collect(),
        ..Explanation::new(message, help)
    })
}

fn describe_endorsers(endorsers: &[&str]) -> String {
    if endorsers.is_empty() {
        return "nobody endorsed it".to_owned();
    }
    let endorsers: BTreeSet<_> = endorsers.iter().collect();
    format!("it was endorsed by {}", list_at_most(10, endorsers.iter()))
}
