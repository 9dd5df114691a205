//! Finds who gains or loses access with a change. A user's certificate is in no manifest.

use super::Side;
use fabkube_crypto::{Access, Certificate, RecipientList, Revocations, SealedFile, sealed_files};
use fabkube_diagnostics::Stop;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A change of somebody's access.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct AccessChange {
    pub change: AccessEdit,
    /// What the holder may do, such as `admin`, or `client, role=treasurer`. Empty for a key.
    pub role: String,
    /// The holder's common name or the serial number of its certificate, a recipient's name and
    /// key, or the path of a key.
    pub name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum AccessEdit {
    NewIdentity,
    NewKey,
    RemovedIdentity,
    RevokedIdentity,
    /// A revocation list no longer has a certificate whose CA is still trusted.
    RestoredIdentity,
    NewRecipient,
    RemovedRecipient,
    /// The sealed file of a key has changed, although the list of recipients has not.
    ResealedKey,
    DeletedSealedKey,
}

/// The role and the signing certificate of each node and user, by common name.
fn identities(side: &Side) -> BTreeMap<&str, (String, &Certificate)> {
    let generated = &side.build.generated;
    let mut identities = BTreeMap::new();
    for org in &generated.network.orgs {
        let certs = generated.material.public().org(org.id);
        for (node, node_certs) in org.all_nodes().iter().zip(&certs.nodes) {
            let role = node.role.as_str().to_owned();
            identities.insert(node.common_name.as_str(), (role, &node_certs.signing_cert));
        }
        for (user, user_certs) in certs.users_with_certificates(org) {
            // The certificate decides, whatever values.yaml says.
            let certificate = &user_certs.signing_cert;
            let mut role = if user.has_admin_rights() || certs.msp.lists_admin(certificate) {
                "admin".to_owned()
            } else {
                certificate.role().unwrap_or("client").to_owned()
            };
            for (name, value) in &certificate.attributes {
                if !name.starts_with("hf.") {
                    role += &format!(", {name}={value}");
                }
            }
            identities.insert(user.common_name.as_str(), (role, certificate));
        }
    }
    identities
}

/// The changes from `base`, which is `None` for a new network, to `head`.
pub(super) fn changes(base: Option<&Side>, head: &Side) -> Result<BTreeSet<AccessChange>, Stop> {
    let mut changes = identity_changes(base, head);
    changes.extend(sealing_changes(base, head)?);
    Ok(changes)
}

/// The changes of who can unseal the keys.
fn sealing_changes(base: Option<&Side>, head: &Side) -> Result<Vec<AccessChange>, Stop> {
    let [old, new] =
        [base, Some(head)].map(|side| side.map(|side| &side.build.generated.stores.keys));
    // BASE may have the damaged list that this change mends.
    let old_list = old
        .and_then(|store| RecipientList::read(store).ok().flatten())
        .unwrap_or_default();
    let new_list = new
        .map(RecipientList::read)
        .transpose()?
        .flatten()
        .unwrap_or_default();
    let mut changes = Vec::new();
    for (change, list, other) in [
        (AccessEdit::NewRecipient, &new_list, &old_list),
        (AccessEdit::RemovedRecipient, &old_list, &new_list),
    ] {
        for entry in list.entries() {
            if entry.access != Access::Removed && other.get(&entry.key) != Some(entry) {
                changes.push(AccessChange {
                    change,
                    role: entry.access.as_str().to_owned(),
                    name: format!("{} ({})", entry.name, entry.key),
                });
            }
        }
    }

    let has_other_recipients = !changes.is_empty();
    let mut add = |change, file: &SealedFile| {
        changes.push(AccessChange {
            change,
            role: String::new(),
            name: fabkube_fs::to_slash_path(&file.key_path),
        });
    };
    let old_files = old.map(sealed_files).transpose()?.unwrap_or_default();
    let new_files = new.map(sealed_files).transpose()?.unwrap_or_default();
    let new_ids: BTreeSet<_> = new_files.iter().map(|file| &file.key_id).collect();
    for file in old_files
        .iter()
        .filter(|file| !new_ids.contains(&file.key_id))
    {
        add(AccessEdit::DeletedSealedKey, file);
    }
    let old_audiences: BTreeSet<_> = old_files.iter().map(|file| &file.audience).collect();
    let old_contents: BTreeMap<_, _> = old_files
        .iter()
        .map(|file| {
            (
                (&file.key_path, &file.key_id, &file.environment),
                &file.content,
            )
        })
        .collect();
    for file in &new_files {
        let old_content = old_contents.get(&(&file.key_path, &file.key_id, &file.environment));
        let is_resealed = !old_audiences.contains(&file.audience)
            || old_content.is_some_and(|old| **old != file.content);
        if is_resealed && !has_other_recipients {
            add(AccessEdit::ResealedKey, file);
        }
    }
    Ok(changes)
}

fn identity_changes(base: Option<&Side>, head: &Side) -> BTreeSet<AccessChange> {
    let old = base.map(identities).unwrap_or_default();
    let new = identities(head);
    let mut changes = BTreeSet::new();
    let mut add = |change, role: &str, name: &str| {
        changes.insert(AccessChange {
            change,
            role: role.to_owned(),
            name: name.to_owned(),
        });
    };

    for (name, (role, certificate)) in &new {
        match old.get(name) {
            Some((old_role, old_certificate)) if old_role == role => {
                if old_certificate.key_fingerprint != certificate.key_fingerprint {
                    add(AccessEdit::NewKey, role, name);
                }
            }
            _ => add(AccessEdit::NewIdentity, role, name),
        }
    }
    for (name, (role, _)) in &old {
        if new.get(name).is_none_or(|(new_role, _)| new_role != role) {
            add(AccessEdit::RemovedIdentity, role, name);
        }
    }

    let Some(base) = base else {
        return changes;
    };
    let holders = holders_by_serial([base, head]);
    let trusted_cas: BTreeSet<_> = orgs(head).map(|org| &org.ca.key_fingerprint).collect();
    let [old_revoked, new_revoked] = [base, head].map(|side| {
        orgs(side)
            .map(|org| &org.revocations)
            .flat_map(Revocations::serials_with_issuers)
            .filter(|(_, ca)| trusted_cas.contains(&ca.key_fingerprint))
            .map(|(serial, _)| serial)
            .collect::<BTreeSet<_>>()
    });
    for serial in old_revoked.symmetric_difference(&new_revoked) {
        let change = if new_revoked.contains(serial) {
            AccessEdit::RevokedIdentity
        } else {
            AccessEdit::RestoredIdentity
        };
        match holders.get(serial) {
            Some((role, name)) => add(change, role, name),
            None => add(change, "unknown role", serial),
        }
    }
    changes
}

fn orgs(side: &Side) -> impl Iterator<Item = &fabkube_crypto::OrgCerts> {
    side.build.generated.material.public().orgs.iter()
}

/// The role and the name of each signing certificate that the sides know, by its serial number.
fn holders_by_serial(sides: [&Side; 2]) -> BTreeMap<String, (String, String)> {
    let mut holders = BTreeMap::new();
    for side in sides {
        for org_lock in side.build.generated.stores.old_lock.orgs.values() {
            for (name, entries) in &org_lock.users {
                let role = if org_lock.admin_serials.contains_key(name) {
                    "admin"
                } else {
                    "client"
                };
                for entry in entries {
                    holders.insert(entry.serial.clone(), (role.to_owned(), name.clone()));
                }
            }
        }
        for certificate in orgs(side).flat_map(|org| &org.revoked_certs) {
            let role = certificate.role().unwrap_or("member").to_owned();
            let holder = (role, certificate.common_name.clone());
            holders.entry(certificate.serial_in_hex()).or_insert(holder);
        }
    }
    for (name, (role, certificate)) in sides.into_iter().flat_map(identities) {
        holders.insert(certificate.serial_in_hex(), (role, name.to_owned()));
    }
    holders
}
