//! Counts the certificates that a change renews, and tells whether it does anything else. Only such
//! a change is safe to merge unread, so every other difference counts, however harmless.

use super::{Change, Side};
use fabkube_channel::Edit;
use fabkube_crypto::{Certificate, MspFolder, OrgCerts};
use fabkube_desired::ObjectKey;
use fabkube_reconcile::action::{Action, Effect, Step};
use fabkube_reconcile::observed::ObjectState;
use fabkube_render::Manifest;
use std::collections::BTreeMap;
use time::OffsetDateTime;

/// The templates whose objects repeat certificates or their dates, besides those of Secrets.
const TEMPLATES_WITH_CERTIFICATES: [&str; 5] = [
    "agent/configmap.yaml.j2",
    "descriptions/configmap.yaml.j2",
    "job/configmap.yaml.j2",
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
    /// Compares both sides of a change. `objects` and `job_objects` have the states of all objects.
    pub(super) fn find(
        change: &Change,
        steps: &[Step],
        objects: &BTreeMap<ObjectKey, ObjectState>,
        job_objects: &BTreeMap<ObjectKey, ObjectState>,
    ) -> Self {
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
        let manifests = &head.manifests;
        let changes_nothing_else = only_extends
            && steps.iter().all(is_step_of_renewal)
            && base.input_files == head.input_files
            && changes_only_certificates(objects, &manifests.network)
            && changes_only_certificates(job_objects, &manifests.jobs)
            && has_same_network(base, head)
            && has_same_identities(base, head);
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

fn is_step_of_renewal(step: &Step) -> bool {
    let is_expected = match &step.action {
        Action::Apply(_) | Action::Restart { .. } => true,
        Action::UpdateConfig {
            edit: Edit::Settings(keys),
            ..
        } => keys
            .iter()
            .all(|key| key.is_consenter() || key.is_value_named("MSP")),
        _ => false,
    };
    is_expected && step.hazards.is_empty() && step.effect == Effect::Change
}

/// Whether objects change only in certificates, and in the checksums that follow from them.
fn changes_only_certificates(
    states: &BTreeMap<ObjectKey, ObjectState>,
    manifests: &BTreeMap<ObjectKey, Manifest>,
) -> bool {
    states.iter().all(|(object, state)| match state {
        ObjectState::Same => true,
        ObjectState::Changed(change) => manifests.get(object).is_some_and(|manifest| {
            change
                .fields
                .iter()
                .all(|field| follows_from_certificates(manifest, field))
        }),
        _ => false,
    })
}

/// Whether a renewal can change the field that a line of [`ObjectState::Changed`] names.
fn follows_from_certificates(manifest: &Manifest, field: &str) -> bool {
    if field.contains("annotations.checksum/") || field.ends_with("env[CHECKSUM].value") {
        return true;
    }
    // Without NodeOUs, nodes and Jobs mount one more certificate of the administrator.
    if field.contains(".secret.items[") {
        return true;
    }
    if field.contains(".args[") {
        // An agent gets the checksum of its bundle as an argument.
        let text = manifest.text();
        let index = text
            .lines()
            .skip_while(|line| line.trim() != "args:")
            .skip(1)
            .position(|line| line.trim().starts_with("- --checksum="));
        return index.is_some_and(|index| field.ends_with(&format!(".args[{index}]")));
    }

    match manifest.kind.as_str() {
        "Secret" => field.contains(".pem") || field.contains(".crt"),
        "Job" => field.starts_with("metadata.name:"),
        _ => {
            TEMPLATES_WITH_CERTIFICATES.contains(&manifest.template.as_str())
                && !field.starts_with("metadata.")
        }
    }
}
