//! Compares the `crypto-config` folder with the lock file, and with the keys that stored blocks
//! name.

use super::found::{FoundOrg, Pair};
use super::layout;
use super::plan::{Member, Usage};
use super::{PinnedKey, Request, Rooted};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::lock;
use fabkube_model::network::{Org, OrgKind, Role};
use fabkube_model::store::Store;
use std::collections::BTreeSet;
use std::path::Path;

/// Reports recorded keys that are missing. Returns the indexes of orgs without their CA, for which
/// nothing else is worth reporting.
pub(super) fn check(
    request: &Request<'_>,
    found: &[FoundOrg],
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
        check_pinned(request, found, problems)?;
    }
    for rooted in request.rooted {
        let index = rooted.org.index();
        if !without_ca.contains(&index) && !check_rooted(request, rooted, &found[index], problems) {
            without_ca.insert(index);
        }
    }
    Ok(without_ca)
}

/// Returns false if a CA that the block contains is missing.
fn check_rooted(
    request: &Request<'_>,
    rooted: &Rooted,
    found: &FoundOrg,
    problems: &mut Problems,
) -> bool {
    let org = request.network.org(rooted.org);
    let gone = |authority: &Usage| matches!(found.authority(*authority).pair, Pair::Missing);
    let Some(authority) = Usage::BOTH.into_iter().find(gone) else {
        return true;
    };
    let message = format!(
        "the genesis block of channel `{}` contains a CA of `{}`, but this CA was not found",
        rooted.channel, org.domain
    );
    problems.push(
        Problem::new(Code::FK0407, message)
            .at(&rooted.place)
            .at(&Place::file(
                &request.store.path(&layout::authority_dir(org, authority)),
            ))
            .help(
                "restore the CA from a backup, because the channel accepts no other CA; if the \
                 keys are in another folder, add `--crypto-dir DIR`; to start a new network, move \
                 `channel-artifacts` away and run `fabkube render --new-network`",
            ),
    );
    false
}

/// Returns false if the org's CA is missing.
fn check_org(request: &Request<'_>, org: &Org, found: &FoundOrg, problems: &mut Problems) -> bool {
    let Some(known) = request.lock.orgs.get(&lock::key(&org.dir())) else {
        return true;
    };
    let place = |below: &Path| Place::file(&request.store.path(below));
    let replacing = request.lock.replacing.get(&lock::key(&org.dir()));
    if replacing.is_some_and(|replacing| !replacing.unfinished.is_empty()) {
        let message = format!("a CA of `{}` was only partly replaced", org.domain);
        let help = format!(
            "finish that with `fabkube crypto renew --new-key --ca {}`, whichever CA it was",
            Usage::Identity.ca_name(org)
        );
        problems.push(
            Problem::new(Code::FK0378, message)
                .at(&lock::place())
                .help(help),
        );
        return false;
    }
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
        let is_here = || {
            found
                .authorities(authority)
                .iter()
                .any(|certificate| &certificate.key_fingerprint == remembered)
        };
        if here.is_some() && found.msp_knows_issuer(authority) && is_here() {
            continue;
        }
        if here.is_none() {
            let dir = layout::authority_dir(org, authority);
            let message = format!(
                "the keys of this network are missing: `fabkube.lock` lists `{}`, but its {what} \
                 was not found",
                org.domain
            );
            let help = "copy the `crypto-config` folder from the machine where the keys were \
                        generated, or select another folder with `--crypto-dir DIR`; to start a \
                        new network, use `--new-network`";
            problems.push(
                Problem::new(Code::FK0302, message)
                    .at(&place(&dir))
                    .help(help),
            );
            return false;
        }
        let message = format!(
            "the key of the {what} of `{}` differs from the one in `fabkube.lock`",
            org.domain
        );
        problems.push(
            Problem::new(Code::FK0303, message)
                .at(&place(&pair.path))
                .help(
                    "if a colleague has replaced the CA, get their `fabkube.lock`; otherwise, \
                     restore the org's folders `ca`, `tlsca` and `msp` from a backup; to start a \
                     new, separate network with this CA instead, use `--new-network`",
                ),
        );
    }
    let of_consenters = [
        (PinnedKey::Tls, Usage::Tls, &known.consenters),
        (PinnedKey::Signing, Usage::Identity, &known.signers),
    ];
    for (key, usage, remembered) in of_consenters {
        for (name, remembered) in remembered {
            let mut members = org.nodes.iter().zip(&found.members);
            let Some((_, member)) = members.find(|(node, _)| &node.common_name == name) else {
                continue;
            };
            let pair = member.pair(usage);
            let what = match pair.fingerprint() {
                Some(here) if &here == remembered => continue,
                Some(_) => "differs from the one in `fabkube.lock`",
                None if pair.is_broken() => continue,
                None => "is recorded in `fabkube.lock`, but was not found",
            };
            problems.push(
                Problem::new(
                    Code::FK0304,
                    format!("the {} of the consenter `{name}` {what}", key.as_str()),
                )
                .at(&place(&pair.path))
                .help(format!(
                    "restore the certificate and its key from a backup, because the channel \
                     identifies the orderer by them; if they are lost or have leaked, run \
                     `fabkube crypto renew --new-key --node {name}`"
                )),
            );
        }
    }
    let mut members = Member::all(org).zip(&found.members);
    if let Some((admin, found)) =
        members.find(|(member, _)| matches!(member, Member::User(user) if user.admin))
        && !known.admin.is_empty()
        && !found.identity.is_broken()
        && found.identity.fingerprint().as_ref() != Some(&known.admin)
    {
        let message = format!(
            "the key of `{}` in `fabkube.lock` was not found, but can still be used",
            admin.common_name()
        );
        let help = "if somebody else may have the old key, revoke its certificate: `fabkube \
                    crypto revoke FILE`";
        problems.push(
            Problem::new(Code::FK0372, message)
                .at(&place(&found.identity.path))
                .help(help),
        );
    }
    true
}

fn check_pinned(
    request: &Request<'_>,
    found: &[FoundOrg],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let orgs = request.network.orgs.iter().zip(found);
    let orderers = orgs
        .flat_map(|(org, found)| org.nodes.iter().zip(&found.members))
        .filter(|(n, _)| n.role == Role::Orderer);
    if orderers
        .clone()
        .any(|(_, member)| member.tls.is_broken() || member.identity.is_broken())
    {
        return Ok(());
    }
    let is_reported = problems.iter().any(|problem| problem.code == Code::FK0304);
    let replaced = request
        .lock
        .orgs
        .values()
        .flat_map(|org| org.replaced.iter().cloned());
    let here: BTreeSet<String> = orderers
        .flat_map(|(_, member)| [member.tls.fingerprint(), member.identity.fingerprint()])
        .flatten()
        .chain(replaced)
        .collect();
    let gone: Vec<_> = request
        .pinned
        .iter()
        .filter(|pinned| !here.contains(&pinned.fingerprint))
        .collect();
    if gone.is_empty() || is_reported {
        return Ok(());
    }
    let strays = strays(request.store)?;
    for pinned in gone
        .into_iter()
        .filter(|pinned| !strays.contains(&pinned.fingerprint))
    {
        problems.push(
            Problem::new(
                Code::FK0305,
                format!(
                    "the genesis block identifies the consenter `{}` by a {} that was not found",
                    pinned.holder,
                    pinned.key.as_str()
                ),
            )
            .at(&pinned.place)
            .help(format!(
                "restore the orderer's `{}` folder from a backup; if this block belongs to \
                 another network, move the block file to another folder",
                pinned.key.folder()
            )),
        );
    }
    Ok(())
}

/// The keys of all orderers in the store, even of those that are not nodes of the network.
fn strays(store: &Store) -> Result<BTreeSet<String>, Stop> {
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
                keys.extend(bytes.and_then(|bytes| super::key_fingerprint(&bytes)));
            }
        }
    }
    Ok(keys)
}
