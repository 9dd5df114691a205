//! What a network runs with while a CA is being replaced.
//!
//! The files have only the new CA, and new keys. A running network gets there in three stages, so
//! that everybody trusts everybody at all times:
//!
//! 1. [`RotationStage::Trust`]: MSPs have both CAs, and nodes and users still have their old keys.
//! 2. [`RotationStage::Switch`]: they get their new keys.
//! 3. MSPs drop the old CA, as in the files.
//!
//! Chaincode servers and the Fabric CA change at once, because no channel has to trust them.

use super::layout;
use super::reader::retired::{self, RetiredCa};
use super::reader::{StoredMember, StoredOrg};
use super::request::{KeyRequest, KeyRequirement};
use crate::msp::folder::{MspFolder, PemFile};
use crate::msp::ou_config::OuConfig;
use crate::x509::certificate::key_fingerprint;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_network::{Network, Org};
use fabkube_project::lock::{self, CaRotation, Lock, RotationStage};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a member gets a new TLS key along with a new signing key. That holds for BFT consenters,
/// because plans notice their new signing key by the TLS key.
pub(crate) fn rotates_both_keys(network: &Network, member: Member<'_>) -> bool {
    matches!(member, Member::Node(node) if network.is_signing_consenter(node.id))
}

/// The `retired_cas` that the network still trusts, and the stage of their replacement. `None` if
/// the lock file records no replacement for this org.
pub(crate) fn still_trusted_cas(
    lock: &Lock,
    org: &Org,
    retired_cas: &[RetiredCa],
) -> Option<(Vec<RetiredCa>, RotationStage)> {
    let rotation = lock.ca_rotations.get(&lock::folder_key(&org.dir()))?;
    let trusted_cas = retired_cas
        .iter()
        .filter(|ca| rotation.former_ca_keys.contains(ca.key_fingerprint()));
    Some((trusted_cas.cloned().collect(), rotation.stage))
}

/// Changes the material of all orgs, in memory, to what their stage of a CA replacement needs: MSPs
/// also trust the former CAs, and in the first stage members have their old keys. Fails if a
/// required old key is missing.
pub(crate) fn rewind_to_rotation_stage(
    request: &KeyRequest<'_>,
    stored_orgs: &mut [StoredOrg],
) -> Result<(), Stop> {
    for (org, stored_org) in request.network.orgs.iter().zip(stored_orgs) {
        let Some((mut trusted_retired_cas, stage)) =
            still_trusted_cas(request.lock, org, &stored_org.retired_cas)
        else {
            continue;
        };

        // Rewinding either CA can restore a member's old TLS pair. Rewind the TLS CA last, because
        // only the pair that it restores is certain to be from the old TLS CA.
        trusted_retired_cas.sort_by_key(|retired_ca| retired_ca.usage == Usage::Tls);
        for retired_ca in &trusted_retired_cas {
            add_retired_ca(
                &mut stored_org.msp,
                retired_ca,
                stage,
                &retired_ca.msp.admincerts,
            );
            stored_org.msp.crls.extend_from_slice(&retired_ca.msp.crls);
            for (member, stored_member) in Member::all(org).zip(&mut stored_org.members) {
                if member.has_msp() {
                    rewind_member_to_rotation_stage(
                        request,
                        org,
                        member,
                        stored_member,
                        retired_ca,
                    )?;
                }
            }
        }

        for retired_ca in &mut stored_org.retired_cas {
            let is_still_trusted = trusted_retired_cas
                .iter()
                .any(|ca| ca.has_same_key(retired_ca));
            // In the first stage, nodes still run with the certificates of the retired CA.
            retired_ca.is_in_use = stage == RotationStage::Trust && is_still_trusted;
        }
    }
    Ok(())
}

fn rewind_member_to_rotation_stage(
    request: &KeyRequest<'_>,
    org: &Org,
    member: Member<'_>,
    stored_member: &mut StoredMember,
    retired_ca: &RetiredCa,
) -> Result<(), Stop> {
    let KeyRequest { network, store, .. } = *request;
    let archived = retired::newest_archived_pair_issued_by(store, org, member, retired_ca)?;
    // A member added after the CA was retired has no archive, so use the org's old administrators.
    let old_admincerts = match &archived {
        Some(archived) => &archived.msp.admincerts,
        None => &retired_ca.msp.admincerts,
    };
    // A member's MSP lists the old CA last in every stage, as the org's MSP does in `Switch`.
    add_retired_ca(
        &mut stored_member.msp,
        retired_ca,
        RotationStage::Switch,
        old_admincerts,
    );
    if retired_ca.usage == Usage::Tls
        && let Some(tls_ca_pem) = &mut stored_member.tls_ca_pem
    {
        tls_ca_pem.extend(retired_ca.certificate.pem_block().bytes());
    }

    // Until channels trust the new CA, the member keeps using its old pair.
    let is_trust_stage = request
        .recorded_rotation(org)
        .is_some_and(|rotation| rotation.stage == RotationStage::Trust);
    if !is_trust_stage {
        return Ok(());
    }
    let Some(archived) = archived else {
        return Ok(());
    };

    let needs_private_key = request.private_keys == KeyRequirement::Required
        && member.has_kubernetes_secret()
        && member.usages_with_key_file().contains(&retired_ca.usage);
    if needs_private_key && archived.pair.key().is_none() {
        return Err(missing_old_key_problem(member)
            .at(&store.place(&archived.pair.certificate_path))
            .into());
    }

    match retired_ca.usage {
        Usage::Tls => stored_member.tls = archived.pair,
        Usage::Identity => {
            if rotates_both_keys(network, member)
                && let Some(old_tls_pair) =
                    retired::read_archived_pair(store, org, member, Usage::Tls, &archived.dir)?
            {
                stored_member.tls = old_tls_pair;
            }
            stored_member.msp.signcerts = archived.msp.signcerts;
            stored_member.identity = archived.pair;
        }
    }
    Ok(())
}

fn missing_old_key_problem(member: Member<'_>) -> Problem {
    let message = format!(
        "`{}` needs its old private key until channels trust the new CA",
        member.common_name()
    );
    let help = advice!(
        "run {}, or copy this folder `renewed-…` with its keys",
        command::fabkube("crypto unseal -i KEY")
    );
    Problem::new(Code::MissingPrivateKey, message).help(help)
}

/// Adds a former CA to an MSP, with the `admincerts` that it has issued. It comes first in the
/// first stage, which [`rotation_in_cluster`] relies on.
fn add_retired_ca(
    msp: &mut MspFolder,
    retired_ca: &RetiredCa,
    stage: RotationStage,
    old_admincerts: &[PemFile],
) {
    const FILE_PREFIX: &str = "former-";

    let prefixed_file =
        |name: &str, bytes: &[u8]| PemFile::new(format!("{FILE_PREFIX}{name}"), bytes.to_vec());
    let roots = match retired_ca.usage {
        Usage::Identity => &mut msp.cacerts,
        Usage::Tls => &mut msp.tlscacerts,
    };
    let ca_file_name = layout::certificate_file_name(layout::ca_dir_name(retired_ca.usage));
    let ca_file = prefixed_file(&ca_file_name, &retired_ca.certificate.pem);
    // `rotation_in_cluster` recognizes the stage by which CA comes first.
    match stage {
        RotationStage::Trust => roots.insert(0, ca_file),
        RotationStage::Switch => roots.push(ca_file),
    }

    if retired_ca.usage == Usage::Identity {
        let retired_admincerts: Vec<_> = old_admincerts
            .iter()
            .filter(|file| !msp.admincerts.contains(file))
            .map(|file| prefixed_file(&file.name, &file.bytes))
            .collect();
        msp.admincerts.extend(retired_admincerts);

        if let Some(config) = &mut msp.config_yaml {
            let retired_ca_path = format!("cacerts/{FILE_PREFIX}{ca_file_name}");
            let ou_config = OuConfig::parse_or_default(Some(config));
            *config = ou_config.to_yaml_with_second_ca(&retired_ca_path);
        }
    }
}

/// The stage that a CA replacement has reached in a cluster, from the data of an org's Secret.
/// The keys of the org's current and former CAs are given as fingerprints. `None` if the Secret has
/// no former CA.
pub fn rotation_in_cluster(
    secret_data: &BTreeMap<String, Vec<u8>>,
    current_ca_keys: &BTreeSet<String>,
    former_ca_keys: &BTreeSet<String>,
) -> Option<CaRotation> {
    let keys_in_secret: BTreeSet<_> = secret_data
        .values()
        .filter_map(|pem| key_fingerprint(pem))
        .collect();
    let trusted_former_keys: BTreeSet<_> = keys_in_secret
        .intersection(former_ca_keys)
        .cloned()
        .collect();
    if trusted_former_keys.is_empty() {
        return None;
    }

    // These entries of the Secret hold the first CA and the first TLS CA of the MSP.
    let first_ca_files = ["cacert.pem", "tlscacert.pem"];
    let is_former_ca_first = first_ca_files
        .into_iter()
        .filter_map(|name| key_fingerprint(secret_data.get(name)?))
        .any(|key| former_ca_keys.contains(&key));
    let trusts_current_cas = current_ca_keys.is_subset(&keys_in_secret);
    // At the switch, the new CAs take the first place from the former ones.
    let stage = if trusts_current_cas && !is_former_ca_first {
        RotationStage::Switch
    } else {
        RotationStage::Trust
    };
    Some(CaRotation {
        former_ca_keys: trusted_former_keys,
        unfinished_ca_keys: BTreeSet::new(),
        stage,
    })
}
