//! Compares the `crypto-config` folder with the lock file, and with the keys that stored blocks
//! name.

use super::old_keys;
use crate::crypto::store::layout;
use crate::crypto::store::reader::{Pair, StoredOrg};
use crate::crypto::store::request::{ConsenterKeyKind, KeyRequest, OrgInBlock};
use crate::crypto::x509::profile::Usage;
use fabkube_model::diag::{Code, Problem, Problems, Stop, start_again_or};
use fabkube_model::lock::{self, OrgLock};
use fabkube_model::network::{Org, OrgKind, Role};
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Reports keys that differ from those in the lock file or in stored blocks, or that two holders
/// share. Returns the indexes of the orgs whose CA is missing or partly replaced, for which nothing
/// else is worth reporting.
pub(crate) fn check(
    request: &KeyRequest<'_>,
    found: &[StoredOrg],
    problems: &mut Problems,
) -> Result<BTreeSet<usize>, Stop> {
    let mut without_ca = BTreeSet::new();
    for (index, (org, found)) in request.network.orgs.iter().zip(found).enumerate() {
        if !check_org(request, org, found, problems) {
            without_ca.insert(index);
        }
    }
    // Blocks name keys of ordering orgs. If such an org is missing as a whole, that has been
    // reported.
    let is_reported = without_ca
        .iter()
        .any(|index| request.network.orgs[*index].kind == OrgKind::Orderer);
    if !is_reported {
        check_consenters_in_blocks(request, found, problems)?;
    }
    for in_block in request.orgs_in_blocks {
        let index = in_block.org.index();
        if !without_ca.contains(&index)
            && !check_org_in_block(request, in_block, &found[index], problems)
        {
            without_ca.insert(index);
        }
    }
    check_shared(request, found, problems);
    Ok(without_ca)
}

/// Reports members with the key of another member, or of a CA. Orgs can share their company's CA.
fn check_shared(request: &KeyRequest<'_>, found: &[StoredOrg], problems: &mut Problems) {
    let mut known = BTreeMap::new();
    for pair in found.iter().flat_map(|org| [&org.ca.pair, &org.tlsca.pair]) {
        known.extend(pair.fingerprint().map(|key| (key, &pair.path)));
    }
    for (org, found) in request.network.orgs.iter().zip(found) {
        for (member, files) in found.members_of(org) {
            let pairs = [&files.identity, &files.tls].into_iter();
            let own: BTreeMap<_, _> = pairs
                .filter_map(|pair| Some((pair.fingerprint()?, &pair.path)))
                .collect();
            for (key, path) in own {
                let Some(other) = known.insert(key, path) else {
                    continue;
                };
                let message = format!(
                    "`{}` has the same key as another holder",
                    member.common_name()
                );
                let places = [path, other].map(|path| request.store.place(path));
                let help = "restore the certificate that was replaced, or move the copy out of \
                            `crypto-config` to get a new key";
                problems.push(
                    Problem::new(Code::SharedKey, message)
                        .at_all(places)
                        .help(help),
                );
            }
        }
    }
}

/// Reports a missing CA of an org that a stored block contains, and returns false in that case.
fn check_org_in_block(
    request: &KeyRequest<'_>,
    in_block: &OrgInBlock,
    found: &StoredOrg,
    problems: &mut Problems,
) -> bool {
    let org = request.network.org(in_block.org);
    let Some(authority) = Usage::BOTH
        .into_iter()
        .find(|&usage| matches!(found.authority(usage).pair, Pair::Missing))
    else {
        return true;
    };
    let message = format!(
        "the genesis block of channel `{}` contains a CA of `{}`, but this CA was not found",
        in_block.channel, org.msp_id
    );
    problems.push(
        Problem::new(Code::BlockWithOtherCas, message)
            .at(&in_block.place)
            .at(&request.store.place(&layout::authority_dir(org, authority)))
            .help(start_again_or(
                "undo any change of the org's `Domain`, or else restore the CA from a backup; if \
                 the keys are in another folder, add `--crypto-dir DIR`",
            )),
    );
    false
}

/// Compares an org's keys with the lock file. Returns false if one of its CAs is missing or only
/// partly replaced.
fn check_org(
    request: &KeyRequest<'_>,
    org: &Org,
    found: &StoredOrg,
    problems: &mut Problems,
) -> bool {
    let Some(known) = request.lock.orgs.get(&lock::key(&org.dir())) else {
        return true;
    };
    let store = request.store;
    let replacing = request.lock.replacing.get(&lock::key(&org.dir()));
    if replacing.is_some_and(|replacing| !replacing.unfinished.is_empty()) {
        let message = format!("a CA of `{}` was only partly replaced", org.domain);
        let help = advice!(
            "finish that with {}, whichever CA it was",
            command::fabkube(format!(
                "crypto renew --new-key --ca {}",
                Usage::Identity.ca_name(org)
            ))
        );
        problems.report_at(Code::CaPartlyReplaced, &lock::place(), message, help);
        return false;
    }
    if !check_authorities(store, org, found, known, problems) {
        return false;
    }
    problems.extend(changed_consenters(store, org, found, known));
    problems.extend(changed_admin(store, org, found, known));
    problems.extend(old_keys::returned(store, org, found, known));
    problems.extend(old_keys::unrevoked(store, org, found, known));
    true
}

/// Reports CAs whose keys are not the recorded ones. Returns false if one is missing.
fn check_authorities(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
    known: &OrgLock,
    problems: &mut Problems,
) -> bool {
    for authority in Usage::BOTH {
        let (what, remembered) = match authority {
            Usage::Identity => ("CA", &known.ca),
            Usage::Tls => ("TLS CA", &known.tlsca),
        };
        let pair = found.authority(authority);
        let here = pair.fingerprint();
        // A damaged CA has been reported.
        if pair.is_broken() || remembered.is_empty() || here.as_ref() == Some(remembered) {
            continue;
        }
        // An MSP may contain several CAs: the recorded one need not be the one that issues.
        if here.is_some()
            && found.msp_knows_issuer(authority)
            && found.has_authority(authority, remembered)
        {
            continue;
        }
        if here.is_none() {
            let dir = layout::authority_dir(org, authority);
            let message = format!(
                "the keys of this network are missing: `fabkube.lock` lists `{}`, but its {what} \
                 was not found",
                org.domain
            );
            let help = start_again_or(
                "copy the `crypto-config` folder from the machine where the keys were generated, \
                 or select another folder with `--crypto-dir DIR`",
            );
            problems.report_at(Code::KeysElsewhere, &store.place(&dir), message, help);
            return false;
        }
        let message = format!(
            "the key of the {what} of `{}` differs from the one in `fabkube.lock`",
            org.domain
        );
        let help = start_again_or(
            "restore the org's folders `ca`, `tlsca` and `msp` from a backup; if a colleague has \
             replaced the CA, get their `fabkube.lock`",
        );
        problems.report_at(Code::ChangedCa, &store.place(&pair.path), message, help);
    }
    true
}

/// The problems of consenters whose keys are not the recorded ones.
fn changed_consenters(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
    known: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (node, member) in org.nodes.iter().zip(&found.members) {
        let name = &node.common_name;
        let Some(tls) = known.consenters.get(name) else {
            continue;
        };
        let of_holder = known.holders.get(name).map(|holder| &holder.key);
        let signing = known.signers.get(name).or(of_holder);
        let keys = [
            (ConsenterKeyKind::Tls, &member.tls, Some(tls)),
            (ConsenterKeyKind::Signing, &member.identity, signing),
        ];
        // One command replaces both keys, so only the first is reported.
        let changed = keys.into_iter().find_map(|(key, pair, remembered)| {
            let remembered = remembered?;
            let what = match pair.fingerprint() {
                // `old_keys::returned` reports a replaced key.
                Some(here) if &here == remembered || known.replaced.contains(&here) => return None,
                Some(_) => "differs from the one in `fabkube.lock`",
                None if pair.is_broken() => return None,
                None => "is recorded in `fabkube.lock`, but was not found",
            };
            let message = format!("the {} of the consenter `{name}` {what}", key.as_str());
            Some(Problem::new(Code::ChangedConsenterKey, message).at(&store.place(&pair.path)))
        });
        problems.extend(changed.map(|problem| {
            problem.help(start_again_or(advice!(
                "restore the certificate and its key from a backup, because the channel \
                 identifies the orderer by them; if they are lost or have leaked, or if your own \
                 CA has certified a new key, run {}",
                command::fabkube(format!("crypto renew --new-key --node {name}"))
            )))
        }));
    }
    problems
}

/// The problem of an `Admin` whose key is not the recorded one.
fn changed_admin(store: &Store, org: &Org, found: &StoredOrg, known: &OrgLock) -> Option<Problem> {
    let (admin, found) = found
        .members_of(org)
        .find(|(member, _)| member.is_admin())?;
    let pair = &found.identity;
    let is_same = pair.fingerprint().as_ref() == Some(&known.admin);
    // `old_keys::unrevoked` reports the certificates of recorded holders.
    let is_holder = known.holders.contains_key(admin.common_name());
    if known.admin.is_empty() || pair.is_broken() || is_same || is_holder {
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
    let place = store.place(&pair.path);
    Some(
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&place)
            .help(help),
    )
}

/// Reports consenter keys that a stored block names, but that no orderer in the store has or had.
fn check_consenters_in_blocks(
    request: &KeyRequest<'_>,
    found: &[StoredOrg],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut here = BTreeSet::new();
    for (org, found) in request.network.orgs.iter().zip(found) {
        for (node, member) in org.nodes.iter().zip(&found.members) {
            if node.role != Role::Orderer {
                continue;
            }
            if member.tls.is_broken() || member.identity.is_broken() {
                return Ok(());
            }
            here.extend(member.tls.fingerprint());
            here.extend(member.identity.fingerprint());
        }
    }
    for org in request.lock.orgs.values() {
        here.extend(org.replaced.iter().cloned());
    }

    let mut gone: Vec<_> = request.consenter_keys.iter().collect();
    gone.retain(|consenter| !here.contains(&consenter.fingerprint));
    let is_reported = problems.has(Code::ChangedConsenterKey) || problems.has(Code::ReplacedKey);
    if gone.is_empty() || is_reported {
        return Ok(());
    }
    let strays = all_orderer_keys(request.store)?;
    gone.retain(|consenter| !strays.contains(&consenter.fingerprint));
    for consenter in gone {
        let message = format!(
            "the genesis block identifies the consenter `{}` by a {} that was not found",
            consenter.holder,
            consenter.key.as_str()
        );
        let help = start_again_or(format!(
            "restore the orderer's `{}` folder from a backup, or the channel's original block",
            consenter.key.folder()
        ));
        problems.report_at(Code::BlockNamesMissingKey, &consenter.place, message, help);
    }
    Ok(())
}

/// The key fingerprints of all orderers in the store, even of those that are not nodes of the
/// network.
fn all_orderer_keys(store: &Store) -> Result<BTreeSet<String>, Stop> {
    let mut keys = BTreeSet::new();
    for org in store.list(Path::new(layout::ORDERER_ORGS))? {
        let orderers = Path::new(layout::ORDERER_ORGS)
            .join(org)
            .join(layout::ORDERERS);
        for orderer in store.list(&orderers)? {
            let [tls, signcerts] = layout::certificates_of_orderer(&orderers.join(orderer));
            let signing = store
                .list(&signcerts)?
                .into_iter()
                .map(|name| signcerts.join(name));
            for file in signing.chain([tls]) {
                let bytes = store.read(&file)?;
                keys.extend(bytes.and_then(|bytes| crate::crypto::key_fingerprint(&bytes)));
            }
        }
    }
    Ok(keys)
}
