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
use fabkube_model::words::first_few;
use fabric_proto::block::BlockTransaction;
use fabric_proto::configtx::Config;
use fabric_proto::effects::{StateKey, key_policy};
use std::collections::BTreeSet;

/// Only this many writes are examined. An invalid transaction can have millions.
const MOST_KEYS: usize = 1000;

/// Explains `ENDORSEMENT_POLICY_FAILURE`, with the policies and the `config` of that time.
pub(super) fn explain(
    transaction: &BlockTransaction,
    described: &TransactionDetails,
    config: &Config,
    index: &LedgerIndex,
) -> Result<Explanation, Error> {
    let mut claimed = described.claimed_signers.iter();
    if claimed.any(|signer| signer.signature == Verdict::Unverified) {
        return Ok(Explanation::new(
            "it does not meet its endorsement policy, and fabkube cannot verify all endorsements",
            "the peers' logs have the details",
        ));
    }
    let signers = described.signers.iter();
    // A peer that has signed twice counts once.
    let peers: BTreeSet<_> = signers.map(|peer| (&*peer.msp_id, &peer.name)).collect();
    let orgs: &Vec<_> = &peers.into_iter().map(|(msp_id, _)| msp_id).collect();
    if index.oldest_block()? > 0 {
        return Ok(Explanation::new(
            format!(
                "{}, which does not meet its endorsement policy; the peers began from a snapshot, \
                 so that policy is unknown",
                endorsed(orgs)
            ),
            "use `--org` with an organization that has all blocks",
        ));
    }

    let called = &transaction.chaincode;
    let unwritten = StateKey {
        chaincode: called.clone(),
        ..StateKey::default()
    };
    let writes = transaction.effects.writes.iter().take(MOST_KEYS);
    let mut keys: Vec<_> = writes.map(|write| &write.key).collect();
    // The policy of the called chaincode applies even if it has written nothing.
    if keys.iter().all(|key| key.chaincode != *called) {
        keys.push(&unwritten);
    }

    for key in keys {
        if let Some(explanation) = explain_key(key, transaction, orgs, config, index)? {
            return Ok(explanation);
        }
    }
    Ok(Explanation::new(
        format!(
            "{}, but peers did not accept enough of these endorsements",
            endorsed(orgs)
        ),
        "check whether an endorser's certificate has the wrong role; the peers' \
         logs have the details",
    ))
}

/// Explains how the transaction fails the policy that applies to this key; `None` if it meets it.
fn explain_key(
    key: &StateKey,
    transaction: &BlockTransaction,
    orgs: &[&str],
    config: &Config,
    index: &LedgerIndex,
) -> Result<Option<Explanation>, Error> {
    let Some(own) = index.policy_before(key, transaction.height)? else {
        return inherited(key, transaction, orgs, config, index);
    };
    let name = LedgerKey::new(key).name_in(&transaction.chaincode);
    let found = if own.height.block == transaction.height.block {
        let message = format!("the endorsement policy of `{name}` changed in the same block");
        Some(Explanation {
            winner: Some(index.summary(own.height)?),
            ..Explanation::new(message, "repeat the call")
        })
    } else if let Some(rule) = key_policy(&own.policy).as_ref().and_then(signature_rule) {
        unmet(orgs, &format!("the key `{name}`"), &rule)
    } else {
        return inherited(key, transaction, orgs, config, index);
    };
    let key = Some(LedgerKey::new(key));
    Ok(found.map(|found| Explanation { key, ..found }))
}

/// Explains how the transaction fails the policy of a key's collection or chaincode, which applies
/// if the key has no policy of its own. `None` if that policy is met or unknown.
fn inherited(
    key: &StateKey,
    transaction: &BlockTransaction,
    orgs: &[&str],
    config: &Config,
    index: &LedgerIndex,
) -> Result<Option<Explanation>, Error> {
    let collection = format!("the collection `{}`", key.collection);
    let chaincode = format!("the chaincode `{}`", key.chaincode);
    let root = config.channel_group.as_ref();
    if let Some(msp_id) = key.collection.strip_prefix("_implicit_org_") {
        let rule = root.and_then(|root| implicit_collection_policies(root).remove(msp_id));
        return Ok(rule.and_then(|rule| unmet(orgs, &collection, &rule)));
    }
    if key.chaincode == "_lifecycle" {
        return Ok(root.and_then(|root| unmet(orgs, &chaincode, &commit_policy(root))));
    }

    let definition = index.definition(&key.chaincode, transaction.height)?;
    let of_collection = definition.collection(&key.collection);
    let (owner, policy) = match of_collection.and_then(|found| found.endorsement_policy.clone()) {
        Some(policy) => (collection, Some(policy)),
        None => (chaincode, definition.policy),
    };
    let rule = policy.and_then(|policy| endorsement_rule(config, &policy));
    Ok(rule.and_then(|rule| unmet(orgs, &owner, &rule)))
}

/// Explains which endorsements `rule` lacks; `None` if it is satisfied. `orgs` has the MSP ID of
/// each endorser, and `owner` names what the rule belongs to.
fn unmet(orgs: &[&str], owner: &str, rule: &Rule) -> Option<Explanation> {
    let lacking = rule.lacks_besides(PrincipalRole::Peer, orgs)?;
    let missing: BTreeSet<_> = lacking.iter().map(ToString::to_string).collect();
    Some(Explanation {
        policy: Some(rule.to_string()),
        missing: missing.into_iter().collect(),
        ..Explanation::new(
            format!(
                "{}, which does not meet the endorsement policy of {owner}",
                endorsed(orgs)
            ),
            "let the client collect the missing endorsements; Fabric's gateway does this for \
             most policies",
        )
    })
}

fn endorsed(orgs: &[&str]) -> String {
    if orgs.is_empty() {
        return "nobody endorsed it".to_owned();
    }
    let orgs: BTreeSet<_> = orgs.iter().collect();
    format!("it was endorsed by {}", first_few(10, orgs.iter()))
}
