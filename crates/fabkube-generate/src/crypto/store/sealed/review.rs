//! Finds out, without any private key, whether a clone could unseal what it needs to deploy.

use super::backup_key::BackupPublicFile;
use super::{SealedName, digest, names, not_sealed, warn_of_ignored};
use crate::crypto::store::layout;
use crate::crypto::store::reader::{self, StoredOrg};
use crate::crypto::x509::profile::Usage;
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::network::{Network, Org};
use fabkube_model::store::Store;
use fabkube_model::words::count;
use fabkube_model::{advice, command, fs};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Warns of what would stop a deployer, if the project seals its keys. `ungenerated` names the
/// keys, blocks and ports that the project still lacks.
pub(crate) fn warn_of_undeployable(
    network: &Network,
    store: &Store,
    ungenerated: &[String],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let names = names(store)?;
    if names.is_empty() {
        return Ok(());
    }
    warn_of_ignored(store, problems);
    let found = reader::read(network, store, &mut Problems::new())?;
    if let Some(first) = ungenerated.first() {
        let message = format!("`{first}` is not generated yet, so a clone cannot deploy");
        let help = advice!(
            "run your usual {} where the keys are, seal any new ones, and commit",
            command::fabkube("render")
        );
        problems.push(Problem::new(Code::MissingInClone, message).help(help));
    }

    let current = current(store, &names)?;
    let mut lacking = BTreeSet::new();
    let mut sealed = BTreeSet::new();
    for name in &current {
        sealed.insert((fs::parent(&name.path), &name.id));
        if !name.is_usable(store)? {
            lacking.insert(name.path.clone());
        }
    }
    let public = BackupPublicFile::read(store)?;
    let mut needed = BTreeMap::new();
    if let Some(public) = &public {
        needed.insert(layout::BACKUP_KEY.into(), public.recipient.clone());
    }
    for (org, found) in network.orgs.iter().zip(&found) {
        needed.extend(deployed_keys(org, found));
        problems.extend(withheld_from_fabric_ca(org, &current));
        problems.extend(
            public
                .as_ref()
                .and_then(|public| public.lacks_proof(store, org, found)),
        );
    }
    needed.retain(|path, key| !sealed.contains(&(fs::parent(path), &digest(key))));
    lacking.extend(needed.into_keys());
    problems.extend(not_sealed(store, &lacking));
    problems.extend(other_recipients(store, &current));
    Ok(())
}

/// The sealed files whose keys still belong at their paths. `unseal` opens only these.
pub(super) fn current<'n>(
    store: &Store,
    names: &'n [SealedName],
) -> Result<Vec<&'n SealedName>, Stop> {
    let mut current = Vec::new();
    for name in names {
        if name.is_current(store)? {
            current.push(name);
        }
    }
    Ok(current)
}

/// The fingerprints of the keys that an org's Secrets need, by their usual paths. The keys of other
/// users and of CAs may be kept elsewhere.
fn deployed_keys(org: &Org, found: &StoredOrg) -> BTreeMap<PathBuf, String> {
    let mut keys = BTreeMap::new();
    for (member, found) in found.members_of(org) {
        if member.has_secret() {
            for &usage in member.pairs_on_disk() {
                let path = layout::key(org, member, usage);
                keys.extend(found.pair(usage).fingerprint().map(|key| (path, key)));
            }
        }
    }
    if org.fabric_ca.is_some() {
        for usage in Usage::BOTH {
            let path = layout::authority_dir(org, usage).join(layout::KEY);
            keys.extend(found.authority(usage).fingerprint().map(|key| (path, key)));
        }
    }
    keys
}

fn withheld_from_fabric_ca(org: &Org, current: &[&SealedName]) -> Option<Problem> {
    org.fabric_ca.as_ref()?;
    let audience = |dir: &Path| {
        let name = current.iter().find(|name| name.path.starts_with(dir))?;
        Some(&name.audience)
    };
    let owners = audience(&layout::authority_dir(org, Usage::Identity))?;
    if owners == audience(&layout::admin_msp(&org.dir()))? {
        return None;
    }
    let message = format!(
        "the Fabric CA of `{}` needs the keys of its CAs, which a `--deployer` cannot open",
        org.domain
    );
    let help = advice!(
        "repeat your {} with `--to` in place of `--deployer`; if no deployer applies the Secrets, \
         add `--allow FK1052`",
        command::fabkube("crypto seal")
    );
    Some(
        Problem::new(Code::FabricCaSealed, message)
            .at(&org.place)
            .help(help),
    )
}

/// The problem of keys that are sealed for other recipients than the rest. One `seal` has one
/// audience for the keys of CAs, and one for all others. It is unknown which of several is the
/// right one, so the problem names the files of the rarer ones.
pub(super) fn other_recipients(store: &Store, current: &[&SealedName]) -> Option<Problem> {
    let (deployed, of_cas): (Vec<&SealedName>, Vec<&SealedName>) = current
        .iter()
        .partition(|name| layout::is_deployed(&name.path));
    let mut odd = Vec::new();
    for names in [deployed, of_cas] {
        let mut audiences = BTreeMap::<_, Vec<_>>::new();
        for name in names {
            audiences.entry(&name.audience).or_default().push(name);
        }
        let mut groups: Vec<_> = audiences.into_values().collect();
        groups.sort_by_key(Vec::len);
        groups.pop();
        odd.extend(groups.concat());
    }
    if odd.is_empty() {
        return None;
    }
    let keys = count(odd.len(), "private key");
    let message = format!("{keys} not sealed for the same recipients as the others");
    let help = advice!(
        "whoever has these keys, or can get them with {}, must repeat {} with all current \
         recipients, and commit",
        command::fabkube("crypto unseal"),
        command::fabkube("crypto seal --to …")
    );
    let places = odd.iter().map(|name| store.place(&name.file()));
    Some(
        Problem::new(Code::RecipientsDiffer, message)
            .at_all(places)
            .help(help),
    )
}
