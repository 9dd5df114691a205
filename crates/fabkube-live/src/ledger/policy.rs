//! Finds the endorsement policy that a transaction has not met (fabric
//! `core/common/validation/statebased`).

use super::explanation::Explanation;
use super::index::LedgerIndex;
use super::key::LedgerKey;
use super::source::Error;
use super::transaction::TransactionDetails;
use fabkube_generate::channel::{
    Verdict, commit_policy, endorsement_rule, implicit_collection_policies, signature_rule,
};
use fabkube_model::network::{PrincipalRole, Rule};
use fabkube_model::words::list_at_most;
use fabric_proto::block::BlockTransaction;
use fabric_proto::configtx::Config;
use fabric_proto::effects::{StateKey, decode_key_policy};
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

    // A peer that has signed twice counts once.
    let peers: BTreeSet<_> = details
        .signers
        .iter()
        .map(|peer| (peer.msp_id.as_str(), &peer.name))
        .collect();
    let endorser_msp_ids: Vec<_> = peers.into_iter().map(|(msp_id, _)| msp_id).collect();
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
    let placeholder_key = StateKey {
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
    // The policy of the called chaincode applies even if it has written nothing.
    if keys.iter().all(|key| key.chaincode != *called_chaincode) {
        keys.push(&placeholder_key);
    }

    for key in keys {
        if let Some(explanation) = explain_key(key, transaction, &endorser_msp_ids, config, index)?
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

/// Explains how the transaction fails the policy that applies to this key; `None` if it meets it.
fn explain_key(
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
    let name = ledger_key.name_relative_to(&transaction.chaincode);
    if policy_change.height.block == transaction.height.block {
        let message = format!("the endorsement policy of `{name}` changed in the same block");
        return Ok(Some(Explanation {
            key: Some(ledger_key),
            winner: Some(index.summary(policy_change.height)?),
            ..Explanation::new(message, "repeat the call")
        }));
    }

    let key_policy = decode_key_policy(&policy_change.policy);
    let Some(rule) = key_policy.as_ref().and_then(signature_rule) else {
        return explain_inherited_policy(key, transaction, endorsers, config, index);
    };
    let explanation = explain_unmet_rule(endorsers, &format!("the key `{name}`"), &rule);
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
    endorsers: &[&str],
    config: &Config,
    index: &LedgerIndex,
) -> Result<Option<Explanation>, Error> {
    let collection_label = format!("the collection `{}`", key.collection);
    let chaincode_label = format!("the chaincode `{}`", key.chaincode);
    let channel_group = config.channel_group.as_ref();
    if let Some(msp_id) = key.collection.strip_prefix("_implicit_org_") {
        let rule = channel_group
            .and_then(|channel_group| implicit_collection_policies(channel_group).remove(msp_id));
        return Ok(rule.and_then(|rule| explain_unmet_rule(endorsers, &collection_label, &rule)));
    }
    if key.chaincode == "_lifecycle" {
        return Ok(channel_group.and_then(|channel_group| {
            explain_unmet_rule(endorsers, &chaincode_label, &commit_policy(channel_group))
        }));
    }

    let definition = index.definition(&key.chaincode, transaction.height)?;
    let collection_policy = definition
        .collection(&key.collection)
        .and_then(|collection| collection.endorsement_policy.clone());
    let (owner_label, policy) = match collection_policy {
        Some(policy) => (collection_label, Some(policy)),
        None => (chaincode_label, definition.policy),
    };
    let rule = policy.and_then(|policy| endorsement_rule(config, &policy));
    Ok(rule.and_then(|rule| explain_unmet_rule(endorsers, &owner_label, &rule)))
}

/// Explains which endorsements `rule` lacks; `None` if it is satisfied. `endorsers` has the MSP ID
/// of each endorser, and `owner` names what the rule belongs to.
fn explain_unmet_rule(endorsers: &[&str], owner: &str, rule: &Rule) -> Option<Explanation> {
    let missing_principals = rule.principals_missing_after(PrincipalRole::Peer, endorsers)?;
    let missing_names: BTreeSet<_> = missing_principals.iter().map(ToString::to_string).collect();
    let message = format!(
        "{}, which does not meet the endorsement policy of {owner}",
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
