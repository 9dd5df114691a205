//! Renews certificates for existing keys; `new_keys` replaces keys, `adopt` accepts those that a
//! company's own CA has certified, `new_authority` replaces CAs, and `revoke` revokes keys. Only
//! these replace files of the store.

mod adopt;
mod authority;
mod checks;
mod new_authority;
mod new_keys;
mod pairs;
mod replace;
mod revoke;

use crate::msp::folder::PemFile;
use crate::msp::ou_config::OuConfig;
use crate::store::check::{MissingSans, lock_file};
use crate::store::layout;
use crate::store::missing::IssuingObstacle;
use crate::store::own_ca::{CertificateOrder, KeysToCertify};
use crate::store::reader::{self, PairState, StoredMember, StoredOrg};
use crate::store::request::KeyRequest;
use crate::x509::bundle;
use crate::x509::certificate::Certificate;
use crate::x509::certificate::signature::SignatureStatus;
use crate::x509::issue::{self, Issuer};
use crate::x509::profile::{CertProfile, Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Progress, Stop, advice, command};
use fabkube_network::{NodeOus, Org, OrgKind, Role};
use fabkube_project::store::Store;
pub use new_authority::{CaReplacementSelection, ReplacedCa};
pub use new_keys::{KeyReplacementSelection, ReplacedKeys};
use rayon::prelude::*;
use replace::Replacement;
pub use replace::{archive_and_replace, newer_of_same_holder, newer_with_same_key};
pub use revoke::{Revoked, revoke};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use time::{Duration, OffsetDateTime};

/// The certificates to renew: those that any of the fields except `san_retention` selects.
#[derive(Clone, Debug)]
pub struct RenewalSelection<'a> {
    /// Selects the members' certificates that expire within this time; CAs are only reported.
    /// `None` selects nothing by date.
    pub expiring_within: Option<Duration>,
    /// Whether to renew the TLS certificates that lack a name by which their holder is dialled.
    pub adds_missing_sans: bool,
    /// Whether to add NodeOUs to the orgs that enable them, but were generated without. Their
    /// signing certificates are renewed with the OU of their role.
    pub adds_missing_roles: bool,
    /// The names of the nodes and users whose certificates are renewed.
    pub member_names: &'a [String],
    /// The names of the orgs in which the certificates of all nodes and of `Admin` are renewed.
    pub org_names: &'a [String],
    /// The names of the CAs whose own certificates are renewed, such as `ca.org1.example.com`.
    pub ca_names: &'a [String],
    pub san_retention: SanRetention,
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
    Ca(OrgKind),
    Node(Role),
    User,
    FabricCa,
    Chaincode,
}

/// Renews the chosen certificates. Checks and issues everything before it writes the first file.
pub fn renew(
    request: &KeyRequest<'_>,
    selection: &RenewalSelection<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<Renewed>, Stop> {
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
    for (org, stored_org, renewed_cas) in &usable_orgs {
        tasks.extend(renewal.plan_tasks(org, stored_org, renewed_cas, problems));
    }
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
    Ok(renewed)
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
    now: OffsetDateTime,
}

/// A certificate to renew.
struct RenewalTask<'a> {
    org: &'a Org,
    stored_org: &'a StoredOrg,
    member: Member<'a>,
    stored_member: &'a StoredMember,
    usage: Usage,
    /// The OU of the role to add to the subject; `None` if the subject stays the same.
    role_to_add: Option<&'static str>,
    old_cert: &'a Certificate,
    path: &'a Path,
}

impl<'a> Renewal<'a> {
    /// The certificates of an org's members to renew, each with its CA. A CA that is renewed in the
    /// same run issues with its new certificate.
    fn plan_tasks(
        &self,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        renewed_cas: &RenewedCas,
        problems: &mut Problems,
    ) -> Vec<(RenewalTask<'a>, Arc<Issuer>)> {
        self.report_revoked_members(org, stored_org, problems);
        if self.enables_node_ous(org, stored_org) {
            self.check_can_enable_node_ous(org, stored_org, problems);
        }

        let mut tasks = Vec::new();
        for usage in Usage::BOTH {
            let selected_tasks = self.selected_tasks(org, stored_org, usage);
            if selected_tasks.is_empty() {
                continue;
            }
            let issuer = match open_issuer(org, stored_org, usage, renewed_cas.get(usage)) {
                Ok(issuer) => Arc::new(issuer),
                Err(obstacle) => {
                    self.report_obstacle(obstacle, &selected_tasks, problems);
                    continue;
                }
            };

            for task in selected_tasks {
                if has_verifiably_signed(&issuer.certificate, task.old_cert) {
                    tasks.push((task, issuer.clone()));
                } else {
                    let path = self.request.store.path(task.path);
                    problems.push(issued_by_other_ca_problem(task.old_cert, &path));
                }
            }
        }

        for (task, _) in &tasks {
            self.check_task(task, problems);
        }
        tasks
    }

    /// Reports why the CA that all of `tasks` share cannot issue their certificates.
    fn report_obstacle(
        &self,
        obstacle: IssuingObstacle,
        tasks: &[RenewalTask<'a>],
        problems: &mut Problems,
    ) {
        let Some(first_task) = tasks.first() else {
            return;
        };
        let RenewalTask {
            org,
            stored_org,
            usage,
            ..
        } = *first_task;

        let first_name = first_task.member.common_name();
        let named_count = 1;
        let and_others = and_more(tasks.len(), named_count);
        let message = format!(
            "`{first_name}`{and_others} cannot be renewed: {}",
            obstacle.reason
        );
        let help = obstacle.help.unwrap_or_else(|| {
            let external_ca_order = CertificateOrder {
                store: self.request.store,
                org,
                stored_org,
                usage,
                keys: KeysToCertify::Current,
                san_retention: self.selection.san_retention,
            };
            external_ca_order.help(tasks.iter().map(|task| (task.member, task.stored_member)))
        });
        let place = self
            .request
            .store
            .place(&stored_org.ca_pair(usage).certificate_path);
        problems.report_at(Code::CaCannotIssue, &place, message, help);
    }

    /// The chosen certificates of an org's members for one usage, except those of revoked keys.
    fn selected_tasks(
        &self,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        usage: Usage,
    ) -> Vec<RenewalTask<'a>> {
        let adds_roles = usage == Usage::Identity && self.enables_node_ous(org, stored_org);
        let mut tasks = Vec::new();
        for (member, stored_member) in stored_org.members_of(org) {
            let pair = stored_member.pair(usage);
            let Some(old_cert) = pair.certificate() else {
                continue;
            };
            let is_renewable =
                member.usages().contains(&usage) && !is_revoked(stored_org, stored_member);
            if !is_renewable {
                continue;
            }
            let needs_role = adds_roles && old_cert.role().is_none();
            if needs_role || self.is_selected(stored_org, member, stored_member, usage) {
                tasks.push(RenewalTask {
                    org,
                    stored_org,
                    member,
                    stored_member,
                    usage,
                    role_to_add: needs_role.then(|| member.role(org.node_ous)),
                    old_cert,
                    path: &pair.certificate_path,
                });
            }
        }
        tasks
    }

    /// Reports revoked members that the user has named, or that the network needs.
    fn report_revoked_members(&self, org: &Org, stored_org: &StoredOrg, problems: &mut Problems) {
        for (member, stored_member) in stored_org.members_of(org) {
            if !is_revoked(stored_org, stored_member) {
                continue;
            }
            let has_selected_cert =
                self.is_selected(stored_org, member, stored_member, Usage::Identity)
                    || self.is_selected(stored_org, member, stored_member, Usage::Tls);
            let needs_renewal = self.is_selected_by_name(member)
                || (member.is_node_or_admin() && has_selected_cert);
            if needs_renewal {
                let name = member.common_name();
                let message =
                    format!("the key of `{name}` is revoked, so it gets no new certificate");
                let help = advice!(
                    "run {}",
                    command::fabkube(format!("crypto renew --new-key --node {name}"))
                );
                let place = self
                    .request
                    .store
                    .place(&stored_member.identity.certificate_path);
                problems.report_at(Code::RevokedButNeeded, &place, message, help);
            }
        }
    }

    /// Whether to switch an org to NodeOUs. Its MSP changes last, so that a killed run can be
    /// repeated.
    fn enables_node_ous(&self, org: &Org, stored_org: &StoredOrg) -> bool {
        self.selection.adds_missing_roles
            && org.node_ous != NodeOus::Off
            && !stored_org.msp.cacerts.is_empty()
            && !OuConfig::parse_or_default(stored_org.msp.config_yaml.as_ref()).has_node_ous()
    }

    fn is_selected(
        &self,
        stored_org: &StoredOrg,
        member: Member<'_>,
        stored_member: &StoredMember,
        usage: Usage,
    ) -> bool {
        let Some(certificate) = stored_member.pair(usage).certificate() else {
            return false;
        };

        let time_left = certificate.not_after - self.now;
        let is_expiring = self
            .selection
            .expiring_within
            .is_some_and(|window| time_left <= window);
        // Without the CA's key, the user has to order the certificate from an external CA. That is
        // not worth the effort for optional names.
        let has_ca_key = stored_org.ca_pair(usage).key().is_some();
        let mut sans_to_add = MissingSans::find(member, certificate);
        if !has_ca_key {
            sans_to_add.optional.clear();
        }
        let needs_more_sans =
            self.selection.adds_missing_sans && usage == Usage::Tls && !sans_to_add.is_empty();
        is_expiring || needs_more_sans || self.is_selected_by_name(member)
    }

    fn is_selected_by_name(&self, member: Member<'_>) -> bool {
        self.selection
            .member_names
            .iter()
            .any(|name| member.has_name(name))
    }

    fn issue_replacement(
        &self,
        task: &RenewalTask<'_>,
        issuer: &Issuer,
    ) -> Result<Replacement, Stop> {
        let mut profile = CertProfile::for_member(task.org, task.member, task.usage);
        // Clear the attributes so that `reissue` keeps the old ones. New attributes could not take
        // rights away anyway, because the old certificate stays valid until it is revoked.
        profile.attributes.clear();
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

/// The problem of a certificate from another CA than the org's own. Only the CA that issued a
/// certificate may renew it, because the MSP may not contain another CA's chain.
fn issued_by_other_ca_problem(old_cert: &Certificate, path: &Path) -> Problem {
    let message = format!(
        "`{}` cannot be renewed here: it was issued by another CA, whose key is not here",
        old_cert.common_name
    );
    Problem::new(Code::CaCannotIssue, message)
        .at(&Place::file(path))
        .help(
            "put the certificate and the key of the CA that issued it into the org's `ca` or \
             `tlsca`; or have that CA reissue it for the same key, for NodeOUs with the OU of its \
             role: `admin`, `client`, `orderer` or `peer`",
        )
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
