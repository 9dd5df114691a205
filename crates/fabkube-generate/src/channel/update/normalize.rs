//! Adapts a configuration from the files to the running channel. What has the same meaning keeps
//! the channel's bytes, so that an update only contains real changes. Settings that the files
//! cannot contain also stay: `mod_policy` of existing elements, the state of the consensus, and the
//! consortium in which the channel was created.

use crate::channel::config::consensus::{
    consensus_type_of, consenters, replace_consenters, set_bft_block_validation,
};
use crate::channel::config::orgs::key_of;
use crate::channel::config::policy::read_policy;
use crate::channel::inspect::json;
use crate::crypto::{Certificate, Trusted};
use fabric_proto::configtx::{ConfigGroup, ConfigPolicy};
use fabric_proto::msp::MspConfig;
use fabric_proto::orderer::ConsensusType;
use fabric_proto::smartbft::Consenter;
use prost::Message;
use std::collections::BTreeSet;

/// Adapts `fresh`, encoded from the files, to the running configuration `current`, so that only
/// real changes remain. `renewed` has the IDs of MSPs whose renewed certificates are part of it;
/// other MSPs keep certificates with the same keys.
pub(crate) fn normalize(current: &ConfigGroup, fresh: &mut ConfigGroup, renewed: &[String]) {
    // The consortium has no effect after the channel's creation, so members should not need to sign
    // a change.
    if let Some(consortium) = current.values.get("Consortium") {
        fresh
            .values
            .entry("Consortium".to_owned())
            .or_insert_with(|| consortium.clone());
    }
    consensus(current, fresh);
    normalize_elements(current, fresh, renewed);
    normalize_values(current, fresh);
    // This comes last, because it replaces the policy that the channel has.
    if let Some(orderer) = fresh.groups.get_mut("Orderer") {
        set_bft_block_validation(orderer);
    }
}

/// Gives each value in `fresh` its bytes from `current` if both have the same content, because
/// tools write maps in any order.
pub(super) fn normalize_values(current: &ConfigGroup, fresh: &mut ConfigGroup) {
    values_below(&mut Vec::new(), current, fresh);
}

fn values_below<'a>(path: &mut Vec<&'a str>, current: &'a ConfigGroup, fresh: &mut ConfigGroup) {
    for (key, value) in &mut fresh.values {
        if let Some(known) = current.values.get(key)
            && json::is_same_value(&known.value, &value.value, path, key)
        {
            value.value.clone_from(&known.value);
        }
    }
    for (key, known) in &current.groups {
        if let Some(fresh) = fresh.groups.get_mut(key) {
            path.push(key);
            values_below(path, known, fresh);
            path.pop();
        }
    }
}

fn normalize_elements(current: &ConfigGroup, fresh: &mut ConfigGroup, renewed: &[String]) {
    fresh.mod_policy.clone_from(&current.mod_policy);
    for (key, value) in &mut fresh.values {
        if let Some(known) = current.values.get(key) {
            value.mod_policy.clone_from(&known.mod_policy);
        }
    }
    if let (Some(known), Some(config)) = (current.value("MSP"), fresh.value("MSP"))
        && let Some(config) = msp(&known, &config, renewed)
    {
        fresh.replace_value("MSP", &config);
    }
    for (key, policy) in &mut fresh.policies {
        let Some(known) = current.policies.get(key) else {
            continue;
        };
        policy.mod_policy.clone_from(&known.mod_policy);
        if is_same_policy(known, policy) {
            policy.policy.clone_from(&known.policy);
        }
    }
    for (key, fresh) in &mut fresh.groups {
        if let Some(current) = current.groups.get(key) {
            normalize_elements(current, fresh, renewed);
        }
    }
}

/// Whether two policies have the same meaning, although tools number the identities of a rule
/// differently. `false` if one of them cannot be read.
pub(super) fn is_same_policy(one: &ConfigPolicy, other: &ConfigPolicy) -> bool {
    let meaning = |policy: &ConfigPolicy| policy.policy.as_ref().and_then(read_policy);
    meaning(one).is_some_and(|one| meaning(other) == Some(one))
}

/// The `fresh` MSP with the channel's certificates wherever the new ones have the same keys and are
/// not renewed. `None` unless both are X.509 MSPs.
fn msp(known: &MspConfig, fresh: &MspConfig, renewed: &[String]) -> Option<MspConfig> {
    let mut known = known.fabric()?;
    let mut msp = fresh.fabric()?;
    let is_added = renewed.contains(&msp.name);
    for (known, fresh) in known
        .certificates_mut()
        .into_iter()
        .zip(msp.certificates_mut())
    {
        let added: Vec<bool> = fresh
            .iter()
            .map(|certificate| is_added && is_renewed(known, certificate))
            .collect();
        // The list may contain both the old and the renewed certificate.
        if keys(known) == keys(fresh) && !added.contains(&true) {
            fresh.clone_from(known);
        }
        for (certificate, added) in fresh.iter_mut().zip(added) {
            if !added && !known.contains(certificate) {
                let wanted = keys_in(certificate);
                if let Some(same) = known.iter().find(|pem| keys_in(pem) == wanted) {
                    certificate.clone_from(same);
                }
            }
        }
    }
    // Fabric finds the CA of a unit by comparing its bytes with the CAs of the MSP.
    let authorities = [msp.root_certs.as_slice(), &msp.intermediate_certs].concat();
    for unit in msp.units_mut() {
        keep(&authorities, &mut unit.certificate);
    }
    Some(MspConfig {
        config: msp.encode_to_vec(),
        r#type: fresh.r#type,
    })
}

fn keys(certificates: &[Vec<u8>]) -> BTreeSet<Vec<String>> {
    certificates.iter().map(|pem| keys_in(pem)).collect()
}

/// All keys in an entry of an MSP, so that a TLS CA cannot hide behind a known one.
fn keys_in(pem: &[u8]) -> Vec<String> {
    let all = Trusted::all("", pem).into_iter();
    all.map(|trusted| trusted.fingerprint).collect()
}

/// Whether a certificate is newer than all known ones with the same key. It may expire on the same
/// day, together with its CA.
fn is_renewed(known: &[Vec<u8>], certificate: &[u8]) -> bool {
    let validity = |certificate: &[u8]| {
        let certificate = Certificate::parse(certificate).ok()?;
        Some((certificate.not_after, certificate.not_before))
    };
    let key = key_of(certificate);
    let known = known.iter().filter(|known| key_of(known) == key);
    let last = known.filter_map(|known| validity(known)).max();
    last.is_some_and(|last| validity(certificate) > Some(last))
}

/// Replaces a certificate by the first known one with the same key.
fn keep(known: &[impl AsRef<[u8]>], certificate: &mut Vec<u8>) {
    let key = key_of(certificate);
    let mut known = known.iter().map(AsRef::as_ref);
    if let Some(same) = known.find(|known| key_of(known) == key) {
        *certificate = same.to_vec();
    }
}

/// Adapts the consenters in `fresh` to those in `current`. Remaining consenters keep their
/// certificates and their order; new ones come last. A change to BFT requires this too. The state
/// stays, because the files do not contain it.
fn consensus(current: &ConfigGroup, fresh: &mut ConfigGroup) {
    let (Some(known), Some(consensus)) = (consensus_type_of(current), consensus_type_of(fresh))
    else {
        return;
    };
    if let Some(orderer) = fresh.groups.get_mut("Orderer") {
        let state = known.state;
        orderer.replace_value("ConsensusType", &ConsensusType { state, ..consensus });
    }
    let known = consenters(current);
    let mut list = consenters(fresh);
    if list.is_empty() {
        return;
    }
    for consenter in &mut list {
        if let Some(known) = position(&known, consenter).map(|i| &known[i]) {
            let client = &known.client_tls_cert;
            let server = &known.server_tls_cert;
            keep(&[&known.identity], &mut consenter.identity);
            keep(&[client, server], &mut consenter.client_tls_cert);
            keep(&[server, client], &mut consenter.server_tls_cert);
        }
    }
    list.sort_by_key(|consenter| position(&known, consenter).unwrap_or(usize::MAX));
    replace_consenters(fresh, list);
}

/// Finds a consenter by its key, or else by its address or ID.
fn position(list: &[Consenter], wanted: &Consenter) -> Option<usize> {
    let by_key = list.iter().position(|known| has_same_key(known, wanted));
    by_key.or_else(|| list.iter().position(|known| has_same_place(known, wanted)))
}

/// Whether two consenters have the same key. BFT identifies orderers by their signing certificate,
/// Raft by their client certificate (fabric `orderer/consensus/etcdraft/membership.go`).
fn has_same_key(one: &Consenter, other: &Consenter) -> bool {
    if one.msp_id.is_empty() {
        key_of(&one.client_tls_cert) == key_of(&other.client_tls_cert)
    } else {
        key_of(&one.identity) == key_of(&other.identity)
    }
}

/// Whether two consenters have the same address for Raft, or the same ID for BFT, whose consenters
/// keep their IDs when their address changes.
fn has_same_place(one: &Consenter, other: &Consenter) -> bool {
    if one.msp_id.is_empty() {
        one.address() == other.address()
    } else {
        one.id == other.id
    }
}
