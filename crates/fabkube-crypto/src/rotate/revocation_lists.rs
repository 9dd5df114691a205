//! Signs revocation lists. Each run adds one for each CA, so that those of several people and of a
//! Fabric CA add up without conflicts.

use super::open_issuer;
use super::revoke::Revocation;
use crate::msp::revocations::Revocations;
use crate::store::layout;
use crate::store::own_ca::{RevocationTarget, key_recovery_help, revocation_steps};
use crate::x509::issue;
use crate::x509::profile::Usage;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::FileMode;
use fabkube_network::{Org, OrgId};
use fabkube_project::store::{Store, dated_name};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The most bytes in all lists of an org. A Secret holds 1 MiB of base64, and the Secret of an MSP
/// also has its certificates, and the names of the lists.
const MAX_LIST_BYTES: usize = 700 * 1024;

/// The signed lists of one run, which are not written yet.
pub(super) struct NewLists(BTreeMap<OrgId, NewList>);

struct NewList {
    path: PathBuf,
    pem: String,
    serials: BTreeSet<Vec<u8>>,
}

impl NewLists {
    /// Signs a list for each org with certificates that are not revoked yet. Fails if one of them is
    /// from a CA whose key is not here, or if `problems` has an error.
    pub(super) fn sign<'r>(
        store: &Store,
        revocations: impl Iterator<Item = &'r Revocation<'r>>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut by_org = BTreeMap::<_, Vec<_>>::new();
        for revocation in revocations {
            by_org
                .entry(revocation.org.id)
                .or_default()
                .push(revocation);
        }

        let mut lists = BTreeMap::new();
        for (id, mut revocations) in by_org {
            let revoked = Revocations::from_msp(&revocations[0].stored_org.msp);
            let is_new = |serial: &&Vec<u8>| !revoked.is_serial_revoked(&hex::encode(serial));
            revocations
                .retain(|revocation| revocation.serials.iter().any(|serial| is_new(&serial)));
            let serials: BTreeSet<_> = revocations
                .iter()
                .flat_map(|revocation| revocation.serials.iter().filter(is_new))
                .cloned()
                .collect();
            if serials.is_empty() {
                continue;
            }
            match sign_list(store, &revocations, &serials) {
                Ok(pem) => {
                    let path = unused_path(store, &revocations)?;
                    lists.insert(id, NewList { path, pem, serials });
                }
                Err(problem) => problems.push(problem),
            }
        }
        problems.stop_on_errors()?;
        Ok(Self(lists))
    }

    pub(super) fn write(&self, store: &Store) -> Result<(), Stop> {
        for list in self.0.values() {
            store.add(&list.path, list.pem.as_bytes(), FileMode::Public)?;
        }
        Ok(store.sync_to_disk()?)
    }

    /// How many certificates of a revocation these lists have, and which list has them.
    pub(super) fn outcome_of(&self, revocation: &Revocation<'_>) -> (usize, Option<&Path>) {
        let Some(list) = self.0.get(&revocation.org.id) else {
            return (0, None);
        };
        let count = revocation.serials.intersection(&list.serials).count();
        (count, (count > 0).then_some(&list.path))
    }
}

/// The list with these serial numbers, as PEM. There is at least one revocation, and all are of
/// one org.
fn sign_list(
    store: &Store,
    revocations: &[&Revocation<'_>],
    serials: &BTreeSet<Vec<u8>>,
) -> Result<String, Problem> {
    let Revocation {
        org, stored_org, ..
    } = revocations[0];
    let refusal = |reason: &str| {
        let names = revocations
            .iter()
            .map(|one| format!("`{}`", one.holder_name));
        let message = format!(
            "{} cannot be revoked here: {reason}",
            list_at_most(3, names)
        );
        Problem::new(Code::CannotRevoke, message).at(&org.place)
    };
    let revoke_at_ca_help = || {
        // At a Fabric CA, the common name in a certificate is the enrollment ID.
        let enrollment_ids = revocations.iter().flat_map(|revocation| {
            let mut ids: Vec<_> = revocation
                .certificates
                .iter()
                .map(|one| &one.common_name)
                .collect();
            if ids.is_empty() {
                ids.push(&revocation.holder_name);
            }
            ids
        });
        let targets = enrollment_ids.map(|id| RevocationTarget::Identity(id));
        advice!(
            "have the CA revoke it; {}",
            revocation_steps(store, org, targets)
        )
    };

    let renewed_ca_cert = None;
    let issuer =
        open_issuer(org, stored_org, Usage::Identity, renewed_ca_cert).map_err(|obstacle| {
            let mut default_help = key_recovery_help(org, stored_org, Usage::Identity);
            default_help += revoke_at_ca_help();
            refusal(&obstacle.reason).help(obstacle.help.unwrap_or(default_help))
        })?;
    let is_issuer_of_all = revocations
        .iter()
        .flat_map(|revocation| &revocation.certificates)
        .filter(|certificate| serials.contains(&certificate.serial))
        .filter(|certificate| stored_org.msp.has_issued(certificate, Usage::Identity))
        .all(|certificate| certificate.is_issued_by(&issuer.certificate));
    if !is_issuer_of_all {
        return Err(refusal("another CA has issued it").help(revoke_at_ca_help()));
    }

    let pem = issuer
        .issue_revocation_list(serials, issue::now())
        .map_err(|stop| refusal(&stop.to_string()))?;
    let old_size: usize = stored_org.msp.crls.iter().map(|crl| crl.bytes.len()).sum();
    if old_size + pem.len() > MAX_LIST_BYTES {
        let reason = "the organization's revocation lists would not fit into a Secret";
        return Err(refusal(reason).help(advice!(
            "replace its CA, which ends all old certificates: {} (`fabkube explain leak`)",
            replace_ca_command(org)
        )));
    }
    Ok(pem)
}

fn replace_ca_command(org: &Org) -> command::SuggestedCommand {
    let name = command::shell_quoted(Usage::Identity.ca_name(org));
    command::fabkube(format!("crypto renew --new-key --ca {name}"))
}

/// A new file that is named after the first holder, so that other branches choose other names.
fn unused_path(store: &Store, revocations: &[&Revocation<'_>]) -> Result<PathBuf, Stop> {
    let first = revocations[0];
    // A common name can contain any character, so sanitize it for use in a file name.
    let is_safe = |c: char| c.is_ascii_alphanumeric() || "@-_.".contains(c);
    let safe_name = first.holder_name.replace(|c: char| !is_safe(c), "_");
    let others = if revocations.len() > 1 {
        "-and-others"
    } else {
        ""
    };
    let stem = format!("{}{others}-revoked", safe_name.trim_start_matches('.'));
    let today = issue::now().date();

    let mut number = 1;
    loop {
        let path = layout::org_msp_dir(first.org)
            .join(format!("crls/{}.pem", dated_name(&stem, today, number)));
        if !store.exists(&path)? {
            return Ok(path);
        }
        number += 1;
    }
}
