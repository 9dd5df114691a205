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
use super::reader::{Pair, StoredMember, StoredOrg};
use super::request::{KeyRequest, PrivateKeys};
use crate::crypto::msp::folder::{MspFolder, PemFile};
use crate::crypto::msp::ou_config::OuConfig;
use crate::crypto::x509::certificate::key_fingerprint;
use crate::crypto::x509::profile::{Member, Usage};
use fabkube_model::diag::{Code, Problem, Stop};
use fabkube_model::lock::{self, CaRotation, Lock, RotationStage};
use fabkube_model::network::{Network, Org};
use fabkube_model::{advice, command};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a member gets a new TLS key along with a new signing key. That holds for BFT consenters,
/// because plans notice their new signing key by the TLS key.
pub(crate) fn changes_both_keys(network: &Network, member: Member<'_>) -> bool {
    matches!(member, Member::Node(node) if network.is_signing_consenter(node.id))
}

/// The former CAs among `all` that the network still trusts, and the stage of their replacement.
/// `None` if the lock file records no replacement for this org.
pub(crate) fn pending(
    lock: &Lock,
    org: &Org,
    all: &[RetiredCa],
) -> Option<(Vec<RetiredCa>, RotationStage)> {
    let replacing = lock.replacing.get(&lock::key(&org.dir()))?;
    let pending = all.iter().filter(|ca| replacing.former.contains(ca.key()));
    Some((pending.cloned().collect(), replacing.stage))
}

/// Changes the material of all orgs, in memory, to what their stage of a CA replacement needs: MSPs
/// also trust the former CAs, and in the first stage members have their old keys. Fails if a
/// required old key is missing.
pub(crate) fn rewind(request: &KeyRequest<'_>, all: &mut [StoredOrg]) -> Result<(), Stop> {
    for (org, found) in request.network.orgs.iter().zip(all) {
        let Some((mut pending, stage)) = pending(request.lock, org, &found.retired_cas) else {
            continue;
        };
        // The TLS CA comes last: with both, only its keys are certainly from the old one.
        pending.sort_by_key(|former| former.usage == Usage::Tls);
        for former in &pending {
            trust(&mut found.msp, former, stage, &former.msp.admincerts);
            found.msp.crls.extend_from_slice(&former.msp.crls);
            for (member, found) in Member::all(org).zip(&mut found.members) {
                if member.pairs().contains(&Usage::Identity) {
                    rewind_member(request, org, member, found, former)?;
                }
            }
        }
        for former in &mut found.retired_cas {
            former.is_in_use =
                stage == RotationStage::Trust && pending.iter().any(|ca| ca.has_same_key(former));
        }
    }
    Ok(())
}

fn rewind_member(
    request: &KeyRequest<'_>,
    org: &Org,
    member: Member<'_>,
    found: &mut StoredMember,
    former: &RetiredCa,
) -> Result<(), Stop> {
    let KeyRequest { network, store, .. } = *request;
    let kept = retired::kept_by(store, org, member, former)?;
    // A member that is newer than the CA needs the old administrators too.
    let own = kept.as_ref().map(|kept| &kept.msp.admincerts);
    let listed = own.unwrap_or(&former.msp.admincerts);
    trust(&mut found.msp, former, RotationStage::Switch, listed);
    if let (Usage::Tls, Some(roots)) = (former.usage, &mut found.tls_ca) {
        roots.extend(former.certificate.block().bytes());
    }

    let replacing = request.lock.replacing.get(&lock::key(&org.dir()));
    let is_early = replacing.is_some_and(|replacing| replacing.stage == RotationStage::Trust);
    let kept = match kept {
        Some(kept) if is_early => kept,
        _ => return Ok(()),
    };
    let is_needed = request.private_keys == PrivateKeys::Required && member.has_secret();
    if is_needed
        && member.pairs_on_disk().contains(&former.usage)
        && !matches!(kept.pair.pair, Pair::WithKey(..))
    {
        let message = format!(
            "`{}` needs its old private key until channels trust the new CA",
            member.common_name()
        );
        let help = advice!(
            "run {}, or copy this folder `renewed-…` with its keys",
            command::fabkube("crypto unseal -i KEY")
        );
        let problem =
            Problem::new(Code::MissingPrivateKey, message).at(&store.place(&kept.pair.path));
        return Err(problem.help(help).into());
    }
    match former.usage {
        Usage::Tls => found.tls = kept.pair,
        Usage::Identity => {
            if changes_both_keys(network, member)
                && let Some(tls) = retired::pair(store, org, member, Usage::Tls, &kept.dir)?
            {
                found.tls = tls;
            }
            found.msp.signcerts = kept.msp.signcerts;
            found.identity = kept.pair;
        }
    }
    Ok(())
}

/// Adds a former CA to an MSP, with the administrators that it has `listed`. It comes first in the
/// first stage, which [`stage_in_cluster`] relies on.
fn trust(msp: &mut MspFolder, former: &RetiredCa, stage: RotationStage, listed: &[PemFile]) {
    let renamed = |name: &str, bytes: &[u8]| PemFile::new(format!("former-{name}"), bytes.to_vec());
    let roots = match former.usage {
        Usage::Identity => &mut msp.cacerts,
        Usage::Tls => &mut msp.tlscacerts,
    };
    let name = layout::certificate_name(layout::authority_folder(former.usage));
    let index = match stage {
        RotationStage::Trust => 0,
        RotationStage::Switch => roots.len(),
    };
    roots.insert(index, renamed(&name, &former.certificate.pem));

    if former.usage == Usage::Identity {
        let unlisted = listed.iter().filter(|file| !msp.admincerts.contains(file));
        let old: Vec<_> = unlisted
            .map(|file| renamed(&file.name, &file.bytes))
            .collect();
        msp.admincerts.extend(old);
        let config = msp.config.take();
        let other = format!("cacerts/former-{name}");
        msp.config =
            config.map(|file| OuConfig::read_unchecked(Some(&file)).with_second_ca(&other));
    }
}

/// The stage that a CA replacement has reached in a cluster, from the data of an org's Secret.
/// `current` and `former` are the key fingerprints of the org's CAs. `None` if the Secret has no
/// former CA.
pub fn stage_in_cluster(
    secret: &BTreeMap<String, Vec<u8>>,
    current: &BTreeSet<String>,
    former: &BTreeSet<String>,
) -> Option<CaRotation> {
    let keys: BTreeSet<_> = secret
        .values()
        .filter_map(|pem| key_fingerprint(pem))
        .collect();
    let first = ["cacert.pem", "tlscacert.pem"].map(|name| key_fingerprint(secret.get(name)?));
    let is_trusted = current.is_subset(&keys);
    let has_switched = is_trusted && !first.iter().flatten().any(|key| former.contains(key));
    let replacing = CaRotation {
        former: &keys & former,
        unfinished: BTreeSet::new(),
        stage: if has_switched {
            RotationStage::Switch
        } else {
            RotationStage::Trust
        },
    };
    (!replacing.former.is_empty()).then_some(replacing)
}
