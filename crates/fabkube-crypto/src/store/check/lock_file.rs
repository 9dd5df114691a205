//! Compares the `crypto-config` folder with the lock file, and with the keys that stored blocks
//! name.

use super::old_keys;
use crate::store::layout;
use crate::store::reader::{PairState, StoredOrg};
use crate::store::request::{ConsenterKeyKind, KeyRequest, OrgInBlock};
use crate::x509::profile::Usage;
use fabkube_diagnostics::{
    Code, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_network::{Org, OrgId, OrgKind, Role};
use fabkube_project::lock::{self, OrgLock};
use fabkube_project::store::Store;
use std::collections::{BTreeMap, BTreeSet};

/// Whether further checks can rely on the CAs of an org.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CaStatus {
    Usable,
    /// A CA is missing or only partly replaced, which has been reported.
    Unusable,
}

/// Reports keys that differ from those in the lock file or in stored blocks, or that two holders
/// share. Returns the IDs of the orgs whose CA is missing or partly replaced, for which nothing
/// else is worth reporting.
pub(crate) fn check_recorded_keys(
    request: &KeyRequest<'_>,
    stored_orgs: &[StoredOrg],
    problems: &mut Problems,
) -> Result<BTreeSet<OrgId>, Stop> {
    let mut unusable_orgs = BTreeSet::new();
    for (org, stored_org) in request.network.orgs.iter().zip(stored_orgs) {
        if check_org(request, org, stored_org, problems) == CaStatus::Unusable {
            unusable_orgs.insert(org.id);
        }
    }

    // An unusable orderer org is already reported, so do not also report its consenters' keys.
    let has_unusable_orderer_org = unusable_orgs
        .iter()
        .any(|&id| request.network.org(id).is_ordering_org());
    if !has_unusable_orderer_org {
        check_consenters_in_blocks(request, stored_orgs, problems)?;
    }

    for org_in_block in request.orgs_in_blocks {
        if unusable_orgs.contains(&org_in_block.org) {
            continue;
        }
        let stored_org = &stored_orgs[org_in_block.org.index()];
        let ca_status = require_cas_of_org_in_block(request, org_in_block, stored_org, problems);
        if ca_status == CaStatus::Unusable {
            unusable_orgs.insert(org_in_block.org);
        }
    }
    check_shared_keys(request, stored_orgs, problems);
    Ok(unusable_orgs)
}

/// Reports members with the key of another member, or of a CA. Orgs can share their company's CA.
fn check_shared_keys(request: &KeyRequest<'_>, stored_orgs: &[StoredOrg], problems: &mut Problems) {
    let mut paths_by_fingerprint = BTreeMap::new();
    let ca_pairs = stored_orgs
        .iter()
        .flat_map(|org| [&org.ca.pair, &org.tlsca.pair]);
    for pair in ca_pairs {
        if let Some(fingerprint) = pair.key_fingerprint() {
            paths_by_fingerprint.insert(fingerprint, &pair.certificate_path);
        }
    }

    for (org, stored_org) in request.network.orgs.iter().zip(stored_orgs) {
        for (member, stored_member) in stored_org.members_of(org) {
            // A member may use one key for signing and TLS, so its keys are deduplicated first.
            let member_paths: BTreeMap<_, _> = [&stored_member.identity, &stored_member.tls]
                .into_iter()
                .filter_map(|pair| Some((pair.key_fingerprint()?, &pair.certificate_path)))
                .collect();
            for (fingerprint, path) in member_paths {
                let Some(other_holder_path) = paths_by_fingerprint.insert(fingerprint, path) else {
                    continue;
                };
                let message = format!(
                    "`{}` has the same key as another holder",
                    member.common_name()
                );
                let places = [path, other_holder_path].map(|path| request.store.place(path));
                let help = "restore the certificate that was replaced, or move the copy out of \
                            `crypto-config` to get a new key";
                problems.push(
                    Problem::new(Code::SharedKey, message)
                        .at_places(places)
                        .help(help),
                );
            }
        }
    }
}

/// Reports a missing CA of an org that a stored block contains.
fn require_cas_of_org_in_block(
    request: &KeyRequest<'_>,
    org_in_block: &OrgInBlock,
    stored_org: &StoredOrg,
    problems: &mut Problems,
) -> CaStatus {
    let org = request.network.org(org_in_block.org);
    let missing_ca_usage = Usage::BOTH
        .into_iter()
        .find(|&usage| matches!(stored_org.ca_pair(usage).state, PairState::Missing));
    let Some(usage) = missing_ca_usage else {
        return CaStatus::Usable;
    };

    let message = format!(
        "the genesis block of channel `{}` contains a CA of `{}`, but this CA was not found",
        org_in_block.channel, org.msp_id
    );
    problems.push(
        Problem::new(Code::BlockWithOtherCas, message)
            .at(&org_in_block.place)
            .at(&request.store.place(&layout::ca_dir(org, usage)))
            .help(help_with_new_network_hint(
                "undo any change of the org's `Domain`, or else restore the CA from a backup; if \
                 the keys are in another folder, add `--crypto-dir DIR`",
            )),
    );
    CaStatus::Unusable
}

/// Compares an org's keys with the lock file. Its CAs are unusable if one is missing or only
/// partly replaced.
fn check_org(
    request: &KeyRequest<'_>,
    org: &Org,
    stored_org: &StoredOrg,
    problems: &mut Problems,
) -> CaStatus {
    let Some(org_lock) = request.org_lock(org) else {
        return CaStatus::Usable;
    };

    let store = request.store;
    let is_ca_partly_replaced = request
        .recorded_rotation(org)
        .is_some_and(|rotation| !rotation.unfinished_ca_keys.is_empty());
    if is_ca_partly_replaced {
        let message = format!("a CA of `{}` was only partly replaced", org.domain);
        let help = advice!(
            "finish that with {}, whichever CA it was",
            command::fabkube(format!(
                "crypto renew --new-key --ca {}",
                Usage::Identity.ca_name(org)
            ))
        );
        problems.report_at(Code::CaPartlyReplaced, &lock::place(), message, help);
        return CaStatus::Unusable;
    }
    if check_ca_keys(store, org, stored_org, org_lock, problems) == CaStatus::Unusable {
        return CaStatus::Unusable;
    }

    problems.extend(changed_consenter_problems(store, org, stored_org, org_lock));
    if let Some(problem) = changed_admin_problem(store, org, stored_org, org_lock) {
        problems.push(problem);
    }
    problems.extend(old_keys::reused_key_problems(
        store, org, stored_org, org_lock,
    ));
    problems.extend(old_keys::unrevoked_cert_problems(
        store, org, stored_org, org_lock,
    ));
    CaStatus::Usable
}

/// Reports CAs whose keys are not the recorded ones. They are unusable if one is missing.
fn check_ca_keys(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    org_lock: &OrgLock,
    problems: &mut Problems,
) -> CaStatus {
    for usage in Usage::BOTH {
        let (ca_kind, recorded_key) = match usage {
            Usage::Identity => ("CA", &org_lock.ca_key),
            Usage::Tls => ("TLS CA", &org_lock.tlsca_key),
        };
        let pair = stored_org.ca_pair(usage);
        let stored_key = pair.key_fingerprint();
        let is_recorded = !recorded_key.is_empty();
        let is_unchanged = stored_key.as_ref() == Some(recorded_key);
        if !is_recorded || is_unchanged {
            continue;
        }
        // A broken pair was already reported when the store was read.
        if pair.is_broken() {
            continue;
        }

        if stored_key.is_none() {
            let dir = layout::ca_dir(org, usage);
            let message = format!(
                "the keys of this network are missing: `fabkube.lock` lists `{}`, but its \
                 {ca_kind} was not found",
                org.domain
            );
            let help = help_with_new_network_hint(
                "copy the `crypto-config` folder from the machine where the keys were generated, \
                 or select another folder with `--crypto-dir DIR`",
            );
            problems.report_at(Code::KeysElsewhere, &store.place(&dir), message, help);
            return CaStatus::Unusable;
        }

        // An MSP may contain several CAs: the recorded one need not be the one that issues.
        let has_recorded_ca_too = stored_org.msp_accepts_issuing_ca(usage)
            && stored_org.has_ca_with_key(usage, recorded_key);
        if has_recorded_ca_too {
            continue;
        }

        let message = format!(
            "the key of the {ca_kind} of `{}` differs from the one in `fabkube.lock`",
            org.domain
        );
        let help = help_with_new_network_hint(
            "restore the org's folders `ca`, `tlsca` and `msp` from a backup; if a colleague has \
             replaced the CA, get their `fabkube.lock`",
        );
        problems.report_at(
            Code::ChangedCa,
            &store.place(&pair.certificate_path),
            message,
            help,
        );
    }
    CaStatus::Usable
}

/// The problems of consenters whose keys are not the recorded ones.
fn changed_consenter_problems(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    org_lock: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    // The stored members begin with the nodes, in the same order.
    for (node, stored_member) in org.all_nodes().iter().zip(&stored_org.members) {
        let name = &node.common_name;
        let Some(recorded_tls_key) = org_lock.consenter_tls_keys.get(name) else {
            continue;
        };
        let holder_signing_key = org_lock.holders.get(name).map(|holder| &holder.signing_key);
        let recorded_signing_key = org_lock
            .consenter_signing_keys
            .get(name)
            .or(holder_signing_key);

        let changed_key_problem = |key_kind: ConsenterKeyKind, recorded_key: &str| {
            let pair = stored_member.pair(key_kind.usage());
            let detail = match pair.key_fingerprint() {
                Some(stored_key) if stored_key == recorded_key => return None,
                // `old_keys::reused_key_problems` reports a replaced key.
                Some(stored_key) if org_lock.replaced_keys.contains(&stored_key) => return None,
                Some(_) => "differs from the one in `fabkube.lock`",
                None if pair.is_broken() => return None,
                None => "is recorded in `fabkube.lock`, but was not found",
            };
            let message = format!(
                "the {} of the consenter `{name}` {detail}",
                key_kind.as_str()
            );
            Some(
                Problem::new(Code::ChangedConsenterKey, message)
                    .at(&store.place(&pair.certificate_path)),
            )
        };

        // One command replaces both keys, so only the first is reported.
        let problem = changed_key_problem(ConsenterKeyKind::Tls, recorded_tls_key).or_else(|| {
            recorded_signing_key.and_then(|key| changed_key_problem(ConsenterKeyKind::Signing, key))
        });
        if let Some(problem) = problem {
            problems.push(problem.help(help_with_new_network_hint(advice!(
                "restore the certificate and its key from a backup, because the channel \
                 identifies the orderer by them; if they are lost or have leaked, or if your own \
                 CA has certified a new key, run {}",
                command::fabkube(format!("crypto renew --new-key --node {name}"))
            ))));
        }
    }
    problems
}

/// The problem of an `Admin` whose key is not the recorded one.
fn changed_admin_problem(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    org_lock: &OrgLock,
) -> Option<Problem> {
    let (admin, stored_admin) = stored_org
        .members_of(org)
        .find(|(member, _)| member.is_org_admin())?;
    let pair = &stored_admin.identity;
    let is_key_recorded = !org_lock.admin_key.is_empty();
    let is_key_unchanged = pair.key_fingerprint().as_ref() == Some(&org_lock.admin_key);
    if !is_key_recorded || is_key_unchanged {
        return None;
    }
    // Avoid duplicates: a broken pair is already reported, and `old_keys::unrevoked_cert_problems`
    // covers an administrator who is in `holders`.
    if pair.is_broken() || org_lock.holders.contains_key(admin.common_name()) {
        return None;
    }

    let message = format!(
        "the key of `{}` in `fabkube.lock` was not found, but can still be used",
        admin.common_name()
    );
    let help = advice!(
        "if somebody else may have the old key, revoke its certificate: {}",
        command::fabkube("crypto revoke FILE")
    );
    let place = store.place(&pair.certificate_path);
    Some(
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&place)
            .help(help),
    )
}

/// Reports consenter keys that a stored block names, but that no orderer in the store has or had.
fn check_consenters_in_blocks(
    request: &KeyRequest<'_>,
    stored_orgs: &[StoredOrg],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut orderer_keys = BTreeSet::new();
    for (org, stored_org) in request.network.orgs.iter().zip(stored_orgs) {
        // The stored members begin with the nodes, in the same order.
        for (node, stored_member) in org.all_nodes().iter().zip(&stored_org.members) {
            if node.role != Role::Orderer {
                continue;
            }
            // A broken pair (already reported) may hold any key, so none is known to be missing.
            if stored_member.tls.is_broken() || stored_member.identity.is_broken() {
                return Ok(());
            }
            let pairs = [&stored_member.tls, &stored_member.identity];
            orderer_keys.extend(pairs.iter().filter_map(|pair| pair.key_fingerprint()));
        }
    }
    // Genesis blocks can still name keys that have been replaced since.
    for org_lock in request.lock.orgs.values() {
        orderer_keys.extend(org_lock.replaced_keys.iter().cloned());
    }

    let mut missing_keys: Vec<_> = request
        .consenter_keys_in_blocks
        .iter()
        .filter(|key| !orderer_keys.contains(&key.fingerprint))
        .collect();
    let is_already_reported =
        problems.has_code(Code::ChangedConsenterKey) || problems.has_code(Code::ReplacedKey);
    if missing_keys.is_empty() || is_already_reported {
        return Ok(());
    }

    // An orderer removed from the user's files may still have its folder, so look there too.
    let keys_on_disk = orderer_key_fingerprints_on_disk(request.store)?;
    missing_keys.retain(|key| !keys_on_disk.contains(&key.fingerprint));
    for key in missing_keys {
        let message = format!(
            "the genesis block identifies the consenter `{}` by a {} that was not found",
            key.consenter_address,
            key.kind.as_str()
        );
        let mut help = help_with_new_network_hint(format!(
            "restore the orderer's `{}` folder from a backup, or the channel's original block",
            key.kind.folder()
        ));
        if key.place.source_name().contains("replaced-") {
            help += "\nif the network has never run with this replaced block, delete its folder";
        }
        problems.report_at(Code::BlockNamesMissingKey, &key.place, message, help);
    }
    Ok(())
}

/// The key fingerprints of all nodes in the store that may be orderers, even of those that the
/// network lacks.
fn orderer_key_fingerprints_on_disk(store: &Store) -> Result<BTreeSet<String>, Stop> {
    let mut parent_dirs = Vec::new();
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for domain in store.list(&layout::orgs_dir(kind))? {
            parent_dirs.extend(layout::NODE_FOLDERS.map(|folder| kind.dir(&domain).join(folder)));
        }
    }

    let mut fingerprints = BTreeSet::new();
    for parent_dir in parent_dirs {
        for node in store.list(&parent_dir)? {
            let [tls_cert_path, signcerts_dir] =
                layout::orderer_tls_cert_and_signcerts(&parent_dir.join(node));
            let signing_cert_paths = store
                .list(&signcerts_dir)?
                .into_iter()
                .map(|name| signcerts_dir.join(name));
            for cert_path in signing_cert_paths.chain([tls_cert_path]) {
                if let Some(bytes) = store.read(&cert_path)?
                    && let Some(fingerprint) = crate::key_fingerprint(&bytes)
                {
                    fingerprints.insert(fingerprint);
                }
            }
        }
    }
    Ok(fingerprints)
}
