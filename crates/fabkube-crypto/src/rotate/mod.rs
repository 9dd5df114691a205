//! Renews certificates for existing keys; `new_keys` replaces keys, `adopt` accepts those that a
//! company's own CA has certified, `new_authority` replaces CAs, and `revoke` revokes keys. Only
//! these replace files of the store.

mod adopt;
mod authority;
mod backdating;
mod checks;
mod new_authority;
mod new_keys;
mod pairs;
mod replace;
mod revocation_lists;
mod revoke;
mod skipped;
mod tasks;

use crate::msp::folder::PemFile;
use crate::store::check::lock_file;
use crate::store::expiry::{time_shift_for_expired_cas, validities};
use crate::store::layout;
use crate::store::missing::IssuingObstacle;
use crate::store::reader::{self, PairState, StoredMember, StoredOrg};
use crate::store::request::KeyRequest;
use crate::x509::bundle;
use crate::x509::certificate::Certificate;
use crate::x509::certificate::signature::SignatureStatus;
use crate::x509::issue::{self, Issuer};
use crate::x509::lifetime::DateSelection;
use crate::x509::profile::{CertProfile, Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::{Problem, Problems, Progress, Stop, advice, command};
use fabkube_network::{Org, Role, Rule};
use fabkube_project::store::Store;
pub use new_authority::{CaReplacementSelection, ReplacedCa};
pub use new_keys::{KeyReplacementSelection, ReplacedKeys};
use rayon::prelude::*;
use replace::Replacement;
pub use replace::{archive_and_replace, newer_of_same_holder, newer_with_same_key};
pub use revoke::{RevocationSelection, Revoked, revoke};
use skipped::Skipped;
use std::path::{Path, PathBuf};
use time::OffsetDateTime;

/// The certificates to renew: those that any of the fields except `san_retention` selects.
#[derive(Clone, Debug)]
pub struct RenewalSelection<'a> {
    /// Selects the members' certificates by their end; CAs are only reported.
    pub by_date: Option<DateSelection>,
    /// Whether to renew the TLS certificates that lack a name by which their holder is dialled.
    pub adds_missing_sans: bool,
    /// Whether to add NodeOUs to the orgs that enable them, but were generated without. Their
    /// signing certificates are renewed with the OU of their role, and so are those of orderers that
    /// cryptogen has made peers.
    pub adds_missing_roles: bool,
    /// The names of the nodes and users whose certificates are renewed.
    pub member_names: &'a [String],
    /// The names of the orgs in which the certificates of all nodes and of `Admin` are renewed.
    pub org_names: &'a [String],
    /// The names of the CAs whose own certificates are renewed, such as `ca.org1.example.com`.
    pub ca_names: &'a [String],
    pub san_retention: SanRetention,
}

/// What a renewal has done, and what it has left to a person.
#[derive(Debug)]
pub struct RenewalOutcome {
    pub renewed: Vec<Renewed>,
    /// The errors that say which certificates were skipped, and how to renew them.
    pub skipped: Vec<Problem>,
}

/// A certificate that was renewed, or the `config.yaml` of an MSP that got NodeOUs.
#[derive(Debug)]
pub struct Renewed {
    /// The path of the file that was replaced.
    pub path: PathBuf,
    /// The new path of the old certificate, or the folder with the old `admincerts`.
    pub archive_path: PathBuf,
    /// The number of other files in which the old certificate was replaced.
    pub copy_count: usize,
    /// The number of `admincerts` folders to which the new certificate was added, next to the old
    /// one.
    pub admincerts_count: usize,
    /// TLS names that only the new certificate contains.
    pub added_sans: Vec<String>,
    /// TLS names that only the old certificate contains.
    pub removed_sans: Vec<String>,
    pub holder: CertificateHolder,
}

impl Renewed {
    fn new(store: &Store, replacement: &Replacement, archive_path: &Path) -> Self {
        Renewed {
            path: store.path(&replacement.cert_path),
            archive_path: store.path(archive_path),
            copy_count: replacement.copy_paths.len(),
            admincerts_count: replacement.admincerts_dirs.len(),
            added_sans: sans_not_in(&replacement.new_cert, &replacement.old_cert),
            removed_sans: sans_not_in(&replacement.old_cert, &replacement.new_cert),
            holder: replacement.holder,
        }
    }
}

/// The TLS names of a certificate that another one lacks.
fn sans_not_in(certificate: &Certificate, other_certificate: &Certificate) -> Vec<String> {
    let other_sans = other_certificate.sans();
    let mut sans = certificate.sans();
    sans.retain(|san| !other_sans.contains(san));
    sans
}

/// The holder of a renewed certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateHolder {
    /// A CA of an org of this kind.
    Ca,
    Node(Role),
    User,
    FabricCa,
    Chaincode,
}

/// Renews the chosen certificates. Checks and issues everything before it writes the first file.
/// It renews no signing certificate that would then count twice for one of `multi_signer_rules`.
pub fn renew(
    request: &KeyRequest<'_>,
    selection: &RenewalSelection<'_>,
    multi_signer_rules: &[&Rule],
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<RenewalOutcome, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let stored_orgs = reader::read_orgs(network, store, problems)?;
    let orgs_with_unusable_ca = lock_file::check_recorded_keys(request, &stored_orgs, problems)?;

    let mut member_names = selection.member_names.to_vec();
    for org_name in selection.org_names {
        let org = network.select_org(org_name, problems)?;
        for (member, _) in stored_orgs[org.id.index()].members_of(org) {
            if member.is_node_or_admin() {
                member_names.push(member.common_name().to_owned());
            }
        }
    }
    let renewal = Renewal {
        request,
        selection: &RenewalSelection {
            member_names: &member_names,
            ..*selection
        },
        multi_signer_rules,
        renews_early: false,
        now: issue::now(),
    };
    renewal.check_names(&stored_orgs, problems);

    let mut usable_orgs = Vec::new();
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        if orgs_with_unusable_ca.contains(&org.id) {
            continue;
        }
        let renewed_cas = RenewedCas {
            identity: renewal.renew_ca_if_selected(org, stored_org, Usage::Identity, problems),
            tls: renewal.renew_ca_if_selected(org, stored_org, Usage::Tls, problems),
        };
        usable_orgs.push((org, stored_org, renewed_cas));
    }

    let mut tasks = Vec::new();
    let mut skipped = Skipped::default();
    for (org, stored_org, renewed_cas) in &usable_orgs {
        if renewal.enables_node_ous(org, stored_org) {
            renewal.check_can_enable_node_ous(org, stored_org, problems);
        }
        tasks.extend(renewal.plan_tasks(org, stored_org, renewed_cas, &mut skipped));
    }
    let skipped = skipped.report(request, selection, &stored_orgs, problems);
    problems.stop_on_errors()?;

    let time_shift = time_shift_for_expired_cas(&validities(request, &stored_orgs), renewal.now);
    for (org, stored_org, renewed_cas) in &usable_orgs {
        for usage in Usage::BOTH {
            if renewed_cas.get(usage).is_some() {
                let steps = time_shift.as_ref();
                problems.extend(renewal.old_ca_in_channels_problem(org, stored_org, usage, steps)?);
            }
        }
    }
    // `--deny-warnings` turns these into errors.
    problems.stop_on_errors()?;

    let mut replacements: Vec<Replacement> = Vec::new();
    for (org, stored_org, renewed_cas) in &usable_orgs {
        replacements.extend(renewed_cas.replacements(org, stored_org));
    }
    let member_replacements: Vec<_> = tasks
        .par_iter()
        .map(|(task, issuer)| renewal.issue_replacement(task, issuer))
        .collect::<Result<_, Stop>>()?;
    replacements.extend(member_replacements);

    let archive_paths = replace::archive_old_certificates(store, &replacements, renewal.now)?;
    store.sync_to_disk()?;
    replace::write_replacements(store, &replacements, renewal.now, progress)?;

    let mut renewed = Vec::new();
    for (replacement, archive_path) in replacements.iter().zip(&archive_paths) {
        renewed.push(Renewed::new(store, replacement, archive_path));
    }
    for (org, stored_org, _) in &usable_orgs {
        if renewal.enables_node_ous(org, stored_org) {
            renewed.push(replace::enable_node_ous(store, org, stored_org)?);
        }
    }
    store.sync_to_disk()?;
    Ok(RenewalOutcome { renewed, skipped })
}

/// The new certificates of an org's CAs. `None` for a CA that is not renewed.
struct RenewedCas {
    identity: Option<Certificate>,
    tls: Option<Certificate>,
}

impl RenewedCas {
    fn get(&self, usage: Usage) -> Option<&Certificate> {
        match usage {
            Usage::Identity => self.identity.as_ref(),
            Usage::Tls => self.tls.as_ref(),
        }
    }

    fn replacements(&self, org: &Org, stored_org: &StoredOrg) -> Vec<Replacement> {
        Usage::BOTH
            .into_iter()
            .filter_map(|usage| Replacement::for_ca(org, stored_org, usage, self.get(usage)?))
            .collect()
    }
}

/// One run of [`renew`].
struct Renewal<'a> {
    request: &'a KeyRequest<'a>,
    selection: &'a RenewalSelection<'a>,
    multi_signer_rules: &'a [&'a Rule],
    /// Whether certificates that are past half their lifetime are selected too.
    renews_early: bool,
    now: OffsetDateTime,
}

/// A certificate to renew.
#[derive(Clone, Copy)]
struct RenewalTask<'a> {
    org: &'a Org,
    stored_org: &'a StoredOrg,
    member: Member<'a>,
    stored_member: &'a StoredMember,
    usage: Usage,
    /// The OU of the role to add to the subject; `None` if the subject stays the same.
    role_to_add: Option<&'static str>,
    /// Whether nothing but its date has selected the certificate.
    is_only_ending: bool,
    old_cert: &'a Certificate,
    path: &'a Path,
}

impl Renewal<'_> {
    fn issue_replacement(
        &self,
        task: &RenewalTask<'_>,
        issuer: &Issuer,
    ) -> Result<Replacement, Stop> {
        let mut profile = CertProfile::for_member(task.org, task.member, task.usage);
        // Clear the attributes so that `reissue` keeps the old ones. New attributes could not take
        // rights away anyway, because the old certificate stays valid until it is revoked.
        profile.attributes.clear();
        // Nobody may read this change, so it must not add a host name.
        if self.is_unattended() && task.is_only_ending {
            profile.sans = task.old_cert.sans();
        }
        self.backdate_if_needed(task, &issuer.certificate, &mut profile)?;
        let new_cert = issuer.reissue(
            task.old_cert,
            &profile,
            task.role_to_add,
            self.selection.san_retention,
            self.now,
        )?;

        let admincerts_dirs = match task.usage {
            Usage::Identity => admincerts_dirs_containing(task.org, task.stored_org, task.old_cert),
            Usage::Tls => Vec::new(),
        };
        let holder = match task.member {
            Member::Node(node) => CertificateHolder::Node(node.role),
            Member::User(_) => CertificateHolder::User,
            Member::FabricCa(_) => CertificateHolder::FabricCa,
            Member::Chaincode(_) => CertificateHolder::Chaincode,
        };
        Ok(Replacement {
            holder_dir: layout::member_dir(task.org, task.member),
            holder_name: task.member.common_name().to_owned(),
            cert_path: task.path.to_path_buf(),
            old_cert: task.old_cert.clone(),
            new_cert,
            copy_paths: Vec::new(),
            admincerts_dirs,
            holder,
        })
    }
}

/// Whether a CA has certainly signed a certificate. The issuer's name is not enough: anybody can
/// forge it, with an algorithm that fabkube cannot verify.
fn has_verifiably_signed(ca: &Certificate, certificate: &Certificate) -> bool {
    certificate.is_issued_by(ca) && certificate.verify_signed_by(ca) == SignatureStatus::Valid
}

fn is_revoked(org: &StoredOrg, member: &StoredMember) -> bool {
    member
        .identity
        .key_fingerprint()
        .is_some_and(|key| org.revoked_certs.has_key(&key))
}

/// The `admincerts` folders of an org's MSPs that contain a signing certificate.
fn admincerts_dirs_containing(
    org: &Org,
    stored_org: &StoredOrg,
    old_cert: &Certificate,
) -> Vec<PathBuf> {
    let contains_old_cert = |file: &PemFile| {
        bundle::contains_certificate(&file.bytes, |candidate| {
            replace::has_same_key_and_issuer(old_cert, candidate)
        })
    };
    stored_org
        .msps(org)
        .filter(|(_, msp)| msp.admincerts.iter().any(contains_old_cert))
        .map(|(dir, _)| dir.join("admincerts"))
        .collect()
}

/// Opens a CA of an org, with `renewed_cert` if this run gives it one.
fn open_issuer(
    org: &Org,
    stored_org: &StoredOrg,
    usage: Usage,
    renewed_cert: Option<&Certificate>,
) -> Result<Issuer, IssuingObstacle> {
    match &stored_org.ca_pair(usage).state {
        PairState::WithKey(stored_cert, key) => {
            let certificate = renewed_cert.unwrap_or(stored_cert);
            if certificate.not_after <= issue::now() {
                let reason = format!("the CA expired on {}", certificate.not_after.date());
                let help = advice!(
                    "also renew the CA: {}",
                    command::fabkube(format!("crypto renew --ca {}", usage.ca_name(org)))
                );
                return Err(IssuingObstacle::new(reason, help));
            }
            Issuer::new(certificate, key).map_err(IssuingObstacle::needs_external_ca)
        }
        PairState::Missing => Err(IssuingObstacle::new(
            "the CA's certificate was not found",
            "restore the org's folders `ca`, `tlsca` and `msp` from git or from a backup",
        )),
        PairState::CertificateOnly(_) | PairState::Broken => Err(
            IssuingObstacle::needs_external_ca("the CA's private key was not found"),
        ),
    }
}
