//! Adapts a configuration from the files to the running channel. What has the same meaning keeps
//! the channel's bytes, so that an update only contains real changes. Settings that the files
//! cannot contain also stay: `mod_policy` of existing elements, the state of the consensus, and the
//! consortium in which the channel was created.

use crate::config::consensus::{
    consensus_type_of, consenters, replace_consenters, set_bft_block_validation,
};
use crate::config::orgs::public_key_id;
use crate::config::policy::decode_policy;
use crate::inspect::json;
use fabkube_crypto::{Certificate, TrustedItem};
use fabric_proto::configtx::{ConfigGroup, ConfigPolicy};
use fabric_proto::msp::MspConfig;
use fabric_proto::orderer::ConsensusType;
use fabric_proto::smartbft::Consenter;
use prost::Message;
use std::collections::BTreeSet;

/// Adapts `target`, encoded from the files, to the running configuration `current`, so that only
/// real changes remain. `renewed_msp_ids` has the IDs of MSPs whose renewed certificates are part
/// of it; other MSPs keep certificates with the same keys.
pub(crate) fn drop_cosmetic_changes(
    current: &ConfigGroup,
    target: &mut ConfigGroup,
    renewed_msp_ids: &[String],
) {
    // Keep `Consortium`: it has no effect once the channel exists, and removing it would need the
    // members' signatures.
    if let Some(consortium) = current.values.get("Consortium") {
        target
            .values
            .entry("Consortium".to_owned())
            .or_insert_with(|| consortium.clone());
    }

    normalize_consensus(current, target);
    normalize_elements(current, target, renewed_msp_ids);
    reuse_equivalent_values(current, target);

    // BFT's `BlockValidation` is set last, because the steps above may restore the current policy.
    if let Some(orderer) = target.groups.get_mut("Orderer") {
        set_bft_block_validation(orderer);
    }
}

/// Gives `target` the certificates of `earlier` wherever both have the same keys.
pub(crate) fn undo_renewals(earlier: &ConfigGroup, target: &mut ConfigGroup) {
    let renewed_msp_ids = &[];
    reuse_consenter_certs_and_order(earlier, target);
    normalize_elements(earlier, target, renewed_msp_ids);
    if let Some(orderer) = target.groups.get_mut("Orderer") {
        set_bft_block_validation(orderer);
    }
}

/// Gives each value in `target` its bytes from `current` if both have the same content, because
/// tools write maps in any order.
pub(super) fn reuse_equivalent_values(current: &ConfigGroup, target: &mut ConfigGroup) {
    reuse_equivalent_values_at(&mut Vec::new(), current, target);
}

fn reuse_equivalent_values_at<'a>(
    path: &mut Vec<&'a str>,
    current: &'a ConfigGroup,
    target: &mut ConfigGroup,
) {
    for (key, target_entry) in &mut target.values {
        if let Some(current_entry) = current.values.get(key)
            && json::is_same_value(&current_entry.value, &target_entry.value, path, key)
        {
            target_entry.value.clone_from(&current_entry.value);
        }
    }

    for (key, current_subgroup) in &current.groups {
        if let Some(target_subgroup) = target.groups.get_mut(key) {
            path.push(key);
            reuse_equivalent_values_at(path, current_subgroup, target_subgroup);
            path.pop();
        }
    }
}

fn normalize_elements(current: &ConfigGroup, target: &mut ConfigGroup, renewed_msp_ids: &[String]) {
    // The files cannot set a `mod_policy`, so the channel keeps its own.
    target.mod_policy.clone_from(&current.mod_policy);
    for (key, target_value) in &mut target.values {
        if let Some(current_value) = current.values.get(key) {
            target_value
                .mod_policy
                .clone_from(&current_value.mod_policy);
        }
    }

    if let (Some(current_msp), Some(target_msp)) =
        (current.value::<MspConfig>("MSP"), target.value("MSP"))
        && current_msp != target_msp
        && let Some(msp_config) = normalized_msp(&current_msp, &target_msp, renewed_msp_ids)
    {
        target.replace_value("MSP", &msp_config);
    }

    for (key, target_entry) in &mut target.policies {
        let Some(current_entry) = current.policies.get(key) else {
            continue;
        };
        target_entry
            .mod_policy
            .clone_from(&current_entry.mod_policy);
        if is_same_policy(current_entry, target_entry) {
            // Keep the current encoding, so that an equivalent policy is not part of the update.
            target_entry.policy.clone_from(&current_entry.policy);
        }
    }

    for (key, target_subgroup) in &mut target.groups {
        if let Some(current_subgroup) = current.groups.get(key) {
            normalize_elements(current_subgroup, target_subgroup, renewed_msp_ids);
        }
    }
}

/// Whether two policies have the same meaning, although tools number the identities of a rule
/// differently. `false` if one of them cannot be read.
pub(super) fn is_same_policy(left: &ConfigPolicy, right: &ConfigPolicy) -> bool {
    let decode = |policy: &ConfigPolicy| policy.policy.as_ref().and_then(decode_policy);
    decode(left).is_some_and(|policy| decode(right) == Some(policy))
}

/// The `target` MSP with the channel's certificates wherever the new ones have the same keys and
/// are not renewed. `None` unless both are X.509 MSPs.
fn normalized_msp(
    current: &MspConfig,
    target: &MspConfig,
    renewed_msp_ids: &[String],
) -> Option<MspConfig> {
    let mut current_msp = current.fabric_config()?;
    let mut target_msp = target.fabric_config()?;
    let accepts_renewals = renewed_msp_ids.contains(&target_msp.name);

    // Both MSPs return their lists in the same order. Only those of the target are changed.
    let cert_lists = current_msp
        .certificates_mut()
        .into_iter()
        .zip(target_msp.certificates_mut());
    for (current_certs, target_certs) in cert_lists {
        let is_accepted_renewal =
            |certificate: &[u8]| accepts_renewals && is_renewal(current_certs, certificate);
        reuse_current_certs(current_certs, target_certs, is_accepted_renewal);
    }

    // Fabric finds the CA of an OU by comparing bytes, so OUs must use the reused certificates too.
    let ca_certs = [
        target_msp.root_certs.as_slice(),
        &target_msp.intermediate_certs,
    ]
    .concat();
    for ou in target_msp.ou_identifiers_mut() {
        reuse_cert_with_same_key(&ca_certs, &mut ou.certificate);
    }
    Some(MspConfig {
        config: target_msp.encode_to_vec(),
        r#type: target.r#type,
    })
}

/// Replaces each of `target_certs` with the current certificate for the same keys, unless it is an
/// accepted renewal.
fn reuse_current_certs(
    current_certs: &[Vec<u8>],
    target_certs: &mut Vec<Vec<u8>>,
    is_accepted_renewal: impl Fn(&[u8]) -> bool,
) {
    let has_renewal = target_certs
        .iter()
        .any(|target_pem| is_accepted_renewal(target_pem));
    // Keys are compared as sets, because a list may have several certificates for one key.
    if !has_renewal && fingerprint_set(current_certs) == fingerprint_set(target_certs) {
        current_certs.clone_into(target_certs);
        return;
    }

    for target_pem in target_certs {
        if current_certs.contains(target_pem) || is_accepted_renewal(target_pem) {
            continue;
        }
        let fingerprints = key_fingerprints(target_pem);
        let current_with_same_keys = current_certs
            .iter()
            .find(|pem| key_fingerprints(pem) == fingerprints);
        if let Some(current_pem) = current_with_same_keys {
            target_pem.clone_from(current_pem);
        }
    }
}

fn fingerprint_set(certificates: &[Vec<u8>]) -> BTreeSet<Vec<String>> {
    certificates
        .iter()
        .map(|pem| key_fingerprints(pem))
        .collect()
}

/// All keys in an entry of an MSP, so that a TLS CA cannot hide behind a known one.
pub(super) fn key_fingerprints(pem: &[u8]) -> Vec<String> {
    TrustedItem::all_from_pem("", pem)
        .into_iter()
        .map(|trusted| trusted.fingerprint)
        .collect()
}

/// Whether a certificate is newer than all known ones with the same key. It may expire on the same
/// day, together with its CA.
fn is_renewal(current_certs: &[Vec<u8>], certificate: &[u8]) -> bool {
    // Of two certificates that expire at the same time, the one that starts later is newer.
    let expiry_and_start = |pem: &[u8]| {
        let parsed = Certificate::parse(pem).ok()?;
        Some((parsed.not_after, parsed.not_before))
    };
    let key_id = public_key_id(certificate);
    let Some(newest_current) = current_certs
        .iter()
        .filter(|pem| public_key_id(pem) == key_id)
        .filter_map(|pem| expiry_and_start(pem))
        .max()
    else {
        return false;
    };
    expiry_and_start(certificate).is_some_and(|candidate| candidate > newest_current)
}

/// Replaces a certificate by the first known one with the same key.
fn reuse_cert_with_same_key(current_certs: &[impl AsRef<[u8]>], certificate: &mut Vec<u8>) {
    let key = public_key_id(certificate);
    let with_same_key = current_certs
        .iter()
        .map(AsRef::as_ref)
        .find(|pem| public_key_id(pem) == key);
    if let Some(pem) = with_same_key {
        *certificate = pem.to_vec();
    }
}

/// Adapts the consenters in `target` to those in `current`. Remaining consenters keep their
/// certificates and their order; new ones come last. A change to BFT requires this too. The state
/// stays, because the files do not contain it.
fn normalize_consensus(current: &ConfigGroup, target: &mut ConfigGroup) {
    let (Some(current_consensus), Some(target_consensus)) =
        (consensus_type_of(current), consensus_type_of(target))
    else {
        return;
    };

    // The files cannot set maintenance mode, so the channel keeps its current state.
    if let Some(orderer) = target.groups.get_mut("Orderer") {
        let consensus = ConsensusType {
            state: current_consensus.state,
            ..target_consensus
        };
        orderer.replace_value("ConsensusType", &consensus);
    }
    reuse_consenter_certs_and_order(current, target);
}

fn reuse_consenter_certs_and_order(current: &ConfigGroup, target: &mut ConfigGroup) {
    let current_consenters = consenters(current);
    let mut target_consenters = consenters(target);
    if target_consenters.is_empty() || target_consenters == current_consenters {
        return;
    }

    for consenter in &mut target_consenters {
        if let Some(index) = consenter_position(&current_consenters, consenter) {
            let counterpart = &current_consenters[index];
            let client_cert = &counterpart.client_tls_cert;
            let server_cert = &counterpart.server_tls_cert;
            reuse_cert_with_same_key(&[&counterpart.identity], &mut consenter.identity);
            // Both TLS certificates can share a key, so the one with the same use is preferred.
            reuse_cert_with_same_key(&[client_cert, server_cert], &mut consenter.client_tls_cert);
            reuse_cert_with_same_key(&[server_cert, client_cert], &mut consenter.server_tls_cert);
        }
    }

    // Existing consenters keep their order, and new ones come last.
    target_consenters.sort_by_key(|consenter| {
        consenter_position(&current_consenters, consenter).unwrap_or(usize::MAX)
    });
    replace_consenters(target, target_consenters);
}

/// Finds a consenter by its key, or else by its address or ID.
fn consenter_position(list: &[Consenter], consenter: &Consenter) -> Option<usize> {
    list.iter()
        .position(|candidate| has_same_key(candidate, consenter))
        .or_else(|| {
            list.iter()
                .position(|candidate| has_same_address_or_id(candidate, consenter))
        })
}

/// Whether two consenters have the same key. BFT identifies orderers by their signing certificate,
/// Raft by their client certificate (fabric `orderer/consensus/etcdraft/membership.go`).
fn has_same_key(left: &Consenter, right: &Consenter) -> bool {
    let is_raft = left.msp_id.is_empty();
    if is_raft {
        public_key_id(&left.client_tls_cert) == public_key_id(&right.client_tls_cert)
    } else {
        public_key_id(&left.identity) == public_key_id(&right.identity)
    }
}

/// Whether two consenters have the same address for Raft, or the same ID for BFT, whose consenters
/// keep their IDs when their address changes.
fn has_same_address_or_id(left: &Consenter, right: &Consenter) -> bool {
    let is_raft = left.msp_id.is_empty();
    if is_raft {
        left.address() == right.address()
    } else {
        left.id == right.id
    }
}
