//! Counts the certificates that a change renews, and tells whether it does anything else. Only such
//! a change is safe to merge unread, so every other difference counts, however harmless.

use super::differences::Difference;
use super::fields::{Edit as FieldEdit, FieldChange};
use super::{Change, Side};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_channel::Edit;
use fabkube_crypto::{Certificate, MspFolder, OrgCerts};
use fabkube_diagnostics::Problems;
use fabkube_network::OrgKind;
use fabkube_reconcile::action::{Action, Effect, Step};
use fabkube_render::Manifest;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use time::OffsetDateTime;

/// The templates whose objects describe certificates, or repeat their dates.
const DESCRIBING_TEMPLATES: [&str; 3] = [
    "descriptions/configmap.yaml.j2",
    "network/prometheusrule.yaml.j2",
    "org/prometheusrule.yaml.j2",
];

/// The certificates that a change renews.
#[derive(Clone, Debug, Default)]
pub struct Renewal {
    /// The number of certificates that are replaced by others for the same keys.
    pub count: usize,
    /// Whether the change does nothing but renew certificates of members, possibly none.
    pub changes_nothing_else: bool,
    /// The first end of a renewed certificate that a channel lists as that of an administrator.
    /// Only `apply` replaces it there, and it must sign before that time.
    pub listed_admin_expiry: Option<OffsetDateTime>,
}

impl Renewal {
    /// Compares both sides of a change, whose plan has these steps.
    pub(super) fn find(change: &Change, steps: &[Step]) -> Self {
        let head = &change.head;
        let Some(base) = &change.base else {
            return Self::default();
        };
        let old_by_key: BTreeMap<_, _> = certificates(base)
            .map(|old| ((&old.key_fingerprint, &old.subject), old))
            .collect();
        let mut renewals = BTreeMap::new();
        for new in certificates(head) {
            if let Some(&old) = old_by_key.get(&(&new.key_fingerprint, &new.subject))
                && old.der != new.der
            {
                renewals.insert(&old.der, (old, new));
            }
        }

        let listed_admin_expiry = orgs(base)
            .flat_map(|org| &org.msp.admincerts)
            .filter_map(|file| renewals.get(&file.certificate().ok()?.der))
            .map(|(old, _)| old.not_after)
            .min()
            .and_then(|expiry| steps.iter().any(updates_msp).then_some(expiry));
        let only_extends = renewals
            .values()
            .all(|(old, new)| !new.is_ca && new.not_after >= old.not_after);
        let renewed = Renewed::new(
            renewals.values().flat_map(|&(old, new)| [old, new]),
            [base, head],
        );
        let changes_nothing_else = only_extends
            && steps.iter().all(|step| is_step_of_renewal(step, head))
            && base.input_files == head.input_files
            && renewed.explains_objects(change)
            && renewed.explains_channels(base, head)
            && has_same_network(base, head)
            && has_same_identities(base, head)
            && has_same_partners(base, head);
        Self {
            count: renewals.len(),
            changes_nothing_else,
            listed_admin_expiry,
        }
    }
}

fn orgs(side: &Side) -> impl Iterator<Item = &OrgCerts> {
    side.build.generated.material.public().orgs.iter()
}

/// The certificates of all CAs, nodes, users and servers, in the order of the files.
fn certificates(side: &Side) -> impl Iterator<Item = &Certificate> {
    orgs(side).flat_map(|org| {
        let mut certificates = vec![&org.ca, &org.tlsca];
        for node in &org.nodes {
            certificates.extend([&node.signing_cert, &node.tls.certificate]);
        }
        for user in org.users.iter().flatten() {
            certificates.push(&user.signing_cert);
            certificates.extend(&user.tls_cert);
        }
        let servers = org.fabric_ca.iter().chain(&org.chaincodes);
        certificates.extend(servers.map(|server| &server.certificate));
        certificates
    })
}

/// The MSP folders of all orgs, nodes and users, in the order of the files.
fn msps(side: &Side) -> impl Iterator<Item = &MspFolder> {
    orgs(side).flat_map(|org| {
        let nodes = org.nodes.iter().map(|node| &node.msp);
        let users = org.users.iter().flatten().map(|user| &user.msp);
        std::iter::once(&org.msp).chain(nodes).chain(users)
    })
}

/// Whether all keys stay, with their rights, and all MSPs trust the same CAs and administrators.
fn has_same_identities(base: &Side, head: &Side) -> bool {
    let without_members = |msp: &MspFolder| MspFolder {
        admincerts: Vec::new(),
        signcerts: Vec::new(),
        ..msp.clone()
    };
    let is_same_msp = |(old, new): (&MspFolder, &MspFolder)| {
        without_members(old) == without_members(new)
            && has_only_admins_of(old, new)
            && has_only_admins_of(new, old)
    };
    certificates(base).count() == certificates(head).count()
        && certificates(base)
            .zip(certificates(head))
            .all(|(old, new)| old.has_same_identity(new))
        && msps(base).zip(msps(head)).all(is_same_msp)
}

fn has_only_admins_of(msp: &MspFolder, other: &MspFolder) -> bool {
    msp.admincerts.iter().all(|file| {
        other.admincerts.iter().any(|other_file| {
            matches!((file.certificate(), other_file.certificate()),
                (Ok(admin), Ok(other_admin)) if admin.has_same_identity(other_admin))
        })
    })
}

/// Whether agents get the same network, apart from its certificates.
fn has_same_network(base: &Side, head: &Side) -> bool {
    let describe = |side: &Side| {
        let input = &side.input;
        serde_json::json!([input.desired, input.facts.packages, input.facts.backup_key])
    };
    describe(base) == describe(head)
}

fn updates_msp(step: &Step) -> bool {
    matches!(&step.action, Action::UpdateConfig { edit: Edit::Settings(keys), .. }
        if keys.iter().any(|key| key.is_value_named("MSP")))
}

/// Whether the MSP folders of other companies stay the same.
fn has_same_partners(base: &Side, head: &Side) -> bool {
    let read = |side: &Side| -> Option<Vec<MspFolder>> {
        [OrgKind::Orderer, OrgKind::Peer]
            .into_iter()
            .flat_map(|kind| side.build.generated.network.external_members(kind))
            .map(|(_, dir)| MspFolder::read_external(dir, &mut Problems::new()).ok())
            .collect()
    };
    read(base).is_some_and(|msps| Some(msps) == read(head))
}

fn is_step_of_renewal(step: &Step, head: &Side) -> bool {
    let is_expected = match &step.action {
        Action::Apply(_) | Action::Restart { .. } => true,
        Action::UpdateConfig {
            channel,
            edit: Edit::Settings(keys),
            ..
        } => {
            let channel = head.build.generated.network.channel(channel);
            let own_groups: Vec<_> = channel
                .iter()
                .flat_map(|channel| channel.config.orgs())
                .filter(|(_, org)| org.local_org_id().is_some())
                .map(|(_, org)| Some(&org.name))
                .collect();
            keys.iter().all(|key| {
                key.is_consenter()
                    || (key.is_value_named("MSP") && own_groups.contains(&key.group.last()))
            })
        }
        _ => false,
    };
    is_expected && step.hazards.is_empty() && step.effect == Effect::Change
}

/// The old and new versions of our own renewed certificates, as [`pem_blocks`] returns them.
struct Renewed(BTreeSet<String>);

impl Renewed {
    /// Adds the copies of the administrators' certificates in MSPs and for the admin ports of
    /// orderers. [`has_same_identities`] checks that the administrators stay the same.
    fn new<'a>(certificates: impl Iterator<Item = &'a Certificate>, sides: [&Side; 2]) -> Self {
        let first_block = |file: &[u8]| pem_blocks(file).into_iter().next();
        let mut blocks: BTreeSet<_> = certificates
            .filter_map(|certificate| first_block(&certificate.pem))
            .collect();
        for side in sides {
            let admins = msps(side).flat_map(|msp| &msp.admincerts);
            blocks.extend(admins.filter_map(|file| first_block(&file.bytes)));
            for (certs, org) in orgs(side).zip(&side.build.generated.network.orgs) {
                blocks.extend(pem_blocks(&certs.admin_tls_pem_bundle(org)));
            }
        }
        Self(blocks)
    }

    /// Whether two files have the same PEM blocks, apart from these certificates.
    fn explains_files(&self, old: &[u8], new: &[u8]) -> bool {
        let [old, new] =
            [old, new].map(|file| pem_blocks(file).into_iter().collect::<BTreeSet<_>>());
        old.symmetric_difference(&new)
            .all(|block| self.0.contains(block))
    }

    /// Whether all channels keep their blocks, and get no other certificates than these.
    fn explains_channels(&self, base: &Side, head: &Side) -> bool {
        let [old, new] = [base, head].map(|side| &side.build.public_bundle().payload);
        let has_same_newest_block = |channel: &str| {
            let [old_block, new_block] = [base, head].map(|side| {
                let block = side.build.generated.artifacts.newest_block(channel);
                block.map(|block| &block.bytes)
            });
            old_block == new_block
        };
        old.genesis_artifacts == new.genesis_artifacts
            && new.configs.iter().all(|(channel, config)| {
                has_same_newest_block(channel)
                    && old.configs.get(channel).is_some_and(|old_config| {
                        self.explains_files(&old_config.to_bytes(), &config.to_bytes())
                    })
            })
    }

    /// Whether objects change only in these certificates, and in what follows from them.
    fn explains_objects(&self, change: &Change) -> bool {
        change.differences.iter().all(|(object, difference)| {
            match (difference, change.head.manifests.get(object)) {
                (Difference::Edited(edit), Some(comparable)) => edit
                    .own_changes
                    .iter()
                    .all(|field| self.explains_field(&comparable.manifest, field)),
                _ => false,
            }
        })
    }

    fn explains_field(&self, manifest: &Manifest, field: &FieldChange) -> bool {
        let keys: Vec<_> = field.path.keys().collect();
        match (&keys[..], &field.edit) {
            (["data", _], FieldEdit::Value { old, new }) if manifest.is_secret() => {
                match (pem_file(old.as_ref()), pem_file(new.as_ref())) {
                    (Some(old), Some(new)) => self.explains_files(&old, &new),
                    _ => false,
                }
            }
            // Without NodeOUs, nodes and Jobs mount one more certificate of the administrator.
            _ if keys.windows(2).any(|pair| pair == ["secret", "items"]) => {
                !manifest.is_from_added_template()
            }
            (["data" | "spec", ..], _) => DESCRIBING_TEMPLATES.contains(&&*manifest.template),
            _ => false,
        }
    }
}

/// The content of a Secret's entry, which is empty if the entry is missing. `None` if it is private,
/// or has no PEM.
fn pem_file(entry: Option<&Value>) -> Option<Vec<u8>> {
    let Some(entry) = entry else {
        return Some(Vec::new());
    };
    let file = BASE64_STANDARD.decode(entry.as_str()?).ok()?;
    (!pem_blocks(&file).is_empty()).then_some(file)
}

/// The text of each PEM block in a file or a protobuf message, without white space.
fn pem_blocks(bytes: &[u8]) -> Vec<String> {
    String::from_utf8_lossy(bytes)
        .split("-----BEGIN")
        .skip(1)
        .map(|rest| {
            let block = rest.split("-----END").next().unwrap_or(rest);
            block.split_whitespace().collect()
        })
        .collect()
}
