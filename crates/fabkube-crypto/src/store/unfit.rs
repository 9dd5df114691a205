//! Decides which keys a new network cannot use, and hides them, so that they are generated again.
//!
//! A key fits if the files still have its holder, they would give it the same kind of certificate,
//! and the checks of the store do not object to it. An org loses as little as possible: single
//! members, or else all members, or else its CAs too.

use super::check::{MissingSans, OrgCheck, orphans};
use super::expiry::expiry_code;
use super::inventory::org_entries;
use super::layout;
use super::missing::MissingMaterial;
use super::reader::{self, StoredMember, StoredOrg};
use super::request::KeyRequest;
use super::sealed::backup_key::backup_key;
use crate::msp::ou_config::OuConfig;
use crate::x509::certificate::{Certificate, KeyKind};
use crate::x509::issue;
use crate::x509::profile::{CertProfile, Member, Usage};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Severity, Stop};
use fabkube_network::addresses::{is_service_fqdn, namespace_of};
use fabkube_network::{KeyAlgorithm, NodeOus, Org, PrincipalRole};
use fabkube_project::store::Store;
use std::path::Path;

/// Hides the stored keys that a new network cannot use, so that they are generated again. The store
/// must be staging.
pub fn hide_unusable_keys(request: &KeyRequest<'_>) -> Result<(), Stop> {
    let KeyRequest { network, store, .. } = *request;
    for dir in orphans::orphaned_dirs(network, store)? {
        if is_own_material(store, &dir)? {
            store.treat_as_missing(&dir)?;
        }
    }

    for org in &network.orgs {
        hide_unusable_keys_in_org(request, org)?;
    }

    // The key for backups is refused unless a remaining administrator confirms it.
    if let Err(Stop::Refused(_)) = backup_key(network, store) {
        store.treat_as_missing(Path::new(layout::BACKUP_KEY))?;
        store.treat_as_missing(Path::new(layout::BACKUP_PUBLIC_KEY))?;
    }
    Ok(())
}

/// Whether `dir` is the folder of a member, or of an org that was not imported from another
/// company.
fn is_own_material(store: &Store, dir: &Path) -> Result<bool, Stop> {
    if layout::is_member_path(dir) {
        return Ok(true);
    }
    let ca_dir = dir.join(layout::ca_dir_name(Usage::Identity));
    Ok(store.exists(&ca_dir)?)
}

/// Whether the certificates of an org's servers, even of former ones, name only Services in other
/// namespaces.
pub fn is_for_other_namespace(org: &Org, store: &Store) -> Result<bool, Stop> {
    let mut service_fqdns = Vec::new();
    for file in store.dir().walk(&org.dir())? {
        if file.ends_with("tls/server.crt")
            && let Ok(certificate) = Certificate::parse(&store.read(&file)?.unwrap_or_default())
        {
            service_fqdns.extend(
                certificate
                    .sans()
                    .into_iter()
                    .filter(|name| is_service_fqdn(name)),
            );
        }
    }

    let has_name_in_org_namespace = service_fqdns
        .iter()
        .any(|name| namespace_of(name) == Some(org.namespace.as_str()));
    Ok(!service_fqdns.is_empty() && !has_name_in_org_namespace)
}

fn hide_unusable_keys_in_org(request: &KeyRequest<'_>, org: &Org) -> Result<(), Stop> {
    let store = request.store;
    let (stored_org, mut problems) = read_and_check_org(request, org)?;
    let has_ca_keys = Usage::BOTH
        .iter()
        .all(|&usage| stored_org.ca_pair(usage).key().is_some());
    // fabkube can only replace generated CAs, so the user must fix any errors in a corporate CA.
    let can_replace_cas =
        ca_certificates(&stored_org).all(|(_, ca)| ca.looks_generated_for(&org.domain));
    if can_replace_cas
        && ca_certificates(&stored_org).any(|(usage, ca)| ca_differs_from_config(org, usage, ca))
    {
        return Ok(store.treat_as_missing(&org.dir())?);
    }

    if !has_ca_keys {
        // Nothing can be reissued without the CA keys, so keep certificates with only warnings.
        problems.retain(|problem| problem.severity == Severity::Error);
    }
    for (member, stored_member) in stored_org.members_of(org) {
        let member_dir = store.path(&layout::member_dir(org, member));
        let has_problem = has_problem_under(&problems, &member_dir);
        if has_problem || (has_ca_keys && member_differs_from_config(org, member, stored_member)) {
            hide_member(store, org, member)?;
        }
    }

    // Check again without the hidden files, so that no more is replaced than necessary.
    let (stored_org, remaining_problems) = read_and_check_org(request, org)?;
    let can_repair = has_ca_keys || can_replace_cas;
    if can_repair
        && (remaining_problems.has_errors() || is_msp_unfit_for_new_members(org, &stored_org))
    {
        hide_stale_msp_entries(store, org, &stored_org)?;
        for member in Member::all(org) {
            hide_member(store, org, member)?;
        }

        let (_, ca_problems) = read_and_check_org(request, org)?;
        if can_replace_cas && ca_problems.has_errors() {
            store.treat_as_missing(&org.dir())?;
        }
    }
    Ok(())
}

fn has_problem_under(problems: &Problems, dir: &Path) -> bool {
    problems
        .iter()
        .flat_map(|problem| &problem.places)
        .any(|place| Path::new(place.source_name()).starts_with(dir))
}

/// What is left of an org, and what a first render would report about it.
fn read_and_check_org(request: &KeyRequest<'_>, org: &Org) -> Result<(StoredOrg, Problems), Stop> {
    let mut problems = Problems::new();
    let stored_org = reader::read_org(org, request.store)?.report_to(&mut problems);
    let missing = MissingMaterial::for_org(org, &stored_org);
    missing.check_can_generate(request, org, &stored_org, &mut problems);
    OrgCheck::new(request, org, &stored_org, &missing).run(&mut problems);
    problems.retain(|problem| problem.code != Code::CertificateLacksSan);
    for entry in org_entries(org, &stored_org, request.store) {
        let custom_period = None;
        if let Some(code) = expiry_code(&entry, custom_period, issue::now()) {
            problems.push(Problem::new(code, "the certificate ends").at(&Place::file(&entry.path)));
        }
    }
    Ok((stored_org, problems))
}

fn hide_member(store: &Store, org: &Org, member: Member<'_>) -> Result<(), Stop> {
    let mut dir = layout::member_dir(org, member);
    if member.has_hsm() {
        // fabkube cannot generate its identity again.
        dir.push("tls");
    }
    Ok(store.treat_as_missing(&dir)?)
}

/// Leaves only the CAs that issue, with their chains and their revocations.
fn hide_stale_msp_entries(store: &Store, org: &Org, stored_org: &StoredOrg) -> Result<(), Stop> {
    let mut stale_msp_entries = vec!["admincerts", "config.yaml"];
    for usage in Usage::BOTH {
        if !stored_org.msp_accepts_issuing_ca(usage) {
            stale_msp_entries.extend(stored_org.msp.ca_folders(usage).map(|(folder, _)| folder));
            if usage == Usage::Identity {
                stale_msp_entries.push("crls");
            }
        }
    }

    for name in stale_msp_entries {
        store.treat_as_missing(&layout::org_msp_dir(org).join(name))?;
    }
    Ok(())
}

fn ca_certificates(stored_org: &StoredOrg) -> impl Iterator<Item = (Usage, &Certificate)> {
    Usage::BOTH
        .into_iter()
        .filter_map(|usage| Some((usage, stored_org.ca_pair(usage).certificate()?)))
}

fn key_algorithm_differs(certificate: &Certificate, algorithm: KeyAlgorithm) -> bool {
    (certificate.key_kind == KeyKind::Ed25519) != (algorithm == KeyAlgorithm::Ed25519)
}

fn ca_differs_from_config(org: &Org, usage: Usage, ca: &Certificate) -> bool {
    let subject = CertProfile::for_ca(org, usage).subject;
    let lacks = |value: &str| !ca.subject_text.contains(&format!("={value}"));
    key_algorithm_differs(ca, org.ca.key_algorithm) || subject.iter().any(|(_, value)| lacks(value))
}

fn member_differs_from_config(org: &Org, member: Member<'_>, stored_member: &StoredMember) -> bool {
    let Some(certificate) = stored_member.tls.certificate() else {
        return false;
    };
    // Keys from other tools stay unless a dialled name is missing, which is a problem of its own.
    let is_from_fabkube = certificate
        .dns_names
        .iter()
        .any(|name| is_service_fqdn(name));
    let stored_role = stored_member
        .identity
        .certificate()
        .and_then(Certificate::role);
    let is_node_of_other_role = matches!(member, Member::Node(_))
        && stored_role.is_some_and(|role| role != member.role(org.node_ous));
    let lacks_sans = !MissingSans::find(member, certificate).is_empty();
    key_algorithm_differs(certificate, member.key_algorithm())
        || (is_from_fabkube && (is_node_of_other_role || lacks_sans))
}

/// Whether the org's MSP has other CAs, roles or administrators than new members would need.
fn is_msp_unfit_for_new_members(org: &Org, stored_org: &StoredOrg) -> bool {
    let msp = &stored_org.msp;
    let ou_config = OuConfig::parse_or_default(msp.config_yaml.as_ref());
    let roles = ou_config.role_ous();
    let has_roles = !roles.is_empty();
    let needs_roles = org.node_ous.has_roles(org.kind);
    let has_admin_role = roles.iter().any(|(role, _)| *role == PrincipalRole::Admin);
    let needs_admin_role = org.node_ous == NodeOus::On;
    let roles_differ = has_roles != needs_roles || has_admin_role != needs_admin_role;

    let lacks_admin_cert = stored_org.members_of(org).any(|(member, stored_member)| {
        member.is_org_admin() && stored_member.identity.lacks_certificate()
    });
    // Without an admin role, an MSP knows its administrators only from `admincerts`.
    let needs_new_admincerts = !has_admin_role && (lacks_admin_cert || msp.admincerts.is_empty());

    let accepts_issuing_cas = Usage::BOTH
        .iter()
        .all(|&usage| stored_org.msp_accepts_issuing_ca(usage));
    !accepts_issuing_cas || roles_differ || needs_new_admincerts
}
