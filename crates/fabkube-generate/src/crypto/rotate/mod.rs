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

use super::msp::ou_config::OuConfig;
use super::store::check::{lock_file, missing_names, needed_names};
use super::store::layout;
use super::store::missing::Obstacle;
use super::store::own_ca::{CertificateOrder, KeysToCertify};
use super::store::reader::{self, Pair, StoredMember, StoredOrg};
use super::store::request::KeyRequest;
use super::x509::bundle;
use super::x509::certificate::Certificate;
use super::x509::certificate::signature::Signed;
use super::x509::issue::{self, Issuer};
use super::x509::profile::{CertProfile, Member, Usage};
use super::x509::reissue::OldNames;
use fabkube_model::diag::{Code, Place, Problem, Problems, Progress, Stop};
use fabkube_model::network::{NodeOus, Org, OrgKind, Role};
use fabkube_model::store::Store;
use fabkube_model::words::and_more;
use fabkube_model::{advice, command};
pub use new_authority::{NewAuthorities, NewAuthority};
pub use new_keys::{NewKeys, ReplacedKeys};
use rayon::prelude::*;
use replace::Replacement;
pub(crate) use replace::{newer_of_holder, newer_renewal, replace_keeping_copies};
pub use revoke::Revoked;
pub(crate) use revoke::revoke;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use time::{Duration, OffsetDateTime};

/// The certificates to renew: those that any of the fields except `old_names` selects.
#[derive(Clone, Debug)]
pub struct RenewalSelection<'a> {
    /// Selects the members' certificates that expire within this time; CAs are only reported.
    /// `None` selects nothing by date.
    pub expiring: Option<Duration>,
    /// Whether to renew the TLS certificates that lack a name by which their holder is dialled.
    pub missing_sans: bool,
    /// Whether to add NodeOUs to the orgs that enable them, but were generated without. Their
    /// signing certificates are renewed with the OU of their role.
    pub missing_roles: bool,
    /// The names of the nodes and users whose certificates are renewed.
    pub names: &'a [String],
    /// The names of the CAs whose own certificates are renewed, such as `ca.org1.example.com`.
    pub authorities: &'a [String],
    pub old_names: OldNames,
}

/// A certificate that was renewed, or the `config.yaml` of an MSP that got NodeOUs.
#[derive(Debug)]
pub struct Renewed {
    /// The path of the file that was replaced.
    pub path: PathBuf,
    /// The new path of the old certificate, or the folder with the old `admincerts`.
    pub kept: PathBuf,
    /// The number of other files in which the old certificate was replaced.
    pub copies: usize,
    /// The number of `admincerts` folders to which the new certificate was added, next to the old
    /// one.
    pub admincerts: usize,
    /// TLS names that only the new certificate contains.
    pub gained: Vec<String>,
    /// TLS names that only the old certificate contains.
    pub lost: Vec<String>,
    pub holder: CertificateHolder,
}

impl Renewed {
    fn new(store: &Store, replacement: &Replacement, kept: &Path) -> Self {
        Renewed {
            path: store.path(&replacement.path),
            kept: store.path(kept),
            copies: replacement.copies.len(),
            admincerts: replacement.admincerts.len(),
            gained: names_beyond(&replacement.new, &replacement.old),
            lost: names_beyond(&replacement.old, &replacement.new),
            holder: replacement.holder,
        }
    }
}

/// The TLS names of a certificate that another one lacks.
fn names_beyond(certificate: &Certificate, other: &Certificate) -> Vec<String> {
    let others = other.sans();
    let mut names = certificate.sans();
    names.retain(|name| !others.contains(name));
    names
}

/// The holder of a renewed certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateHolder {
    /// A CA of an org of this kind.
    Authority(OrgKind),
    Node(Role),
    User,
    FabricCa,
    Chaincode,
}

/// Renews the chosen certificates. Checks and issues everything before it writes the first file.
pub(crate) fn renew(
    request: &KeyRequest<'_>,
    choice: &RenewalSelection<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<Renewed>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let found = reader::read(network, store, problems)?;
    let without_ca = lock_file::check(request, &found, problems)?;
    let renewal = Renewal {
        request,
        choice,
        now: issue::now(),
    };
    renewal.check_names(&found, problems);
    let mut here = Vec::new();
    for (org, found) in network.orgs.iter().zip(&found) {
        if !without_ca.contains(&org.id.index()) {
            here.push((org, found, renewal.authorities(org, found, problems)));
        }
    }
    let mut jobs = Vec::new();
    for (org, found, authorities) in &here {
        jobs.extend(renewal.jobs(org, found, authorities, problems));
    }
    problems.stop_on_errors()?;

    let mut replacements: Vec<Replacement> = Vec::new();
    for (org, found, authorities) in &here {
        for (authority, new) in Usage::BOTH.into_iter().zip(authorities) {
            if let Some(new) = new {
                replacements.extend(Replacement::of_authority(org, found, authority, new));
            }
        }
    }
    let of_members: Result<Vec<_>, Stop> = jobs
        .par_iter()
        .map(|(job, issuer)| renewal.issue(job, issuer))
        .collect();
    replacements.extend(of_members?);

    let kept = replace::keep(store, &replacements, renewal.now)?;
    store.sync_to_disk()?;
    replace::replace(store, &replacements, renewal.now, progress)?;
    let mut renewed = Vec::new();
    for (replacement, kept) in replacements.iter().zip(&kept) {
        renewed.push(Renewed::new(store, replacement, kept));
    }
    for (org, found, _) in &here {
        if renewal.gets_roles(org, found) {
            renewed.push(replace::define_by_node_ous(store, org, found)?);
        }
    }
    store.sync_to_disk()?;
    Ok(renewed)
}

/// One run of [`renew`].
struct Renewal<'a> {
    request: &'a KeyRequest<'a>,
    choice: &'a RenewalSelection<'a>,
    now: OffsetDateTime,
}

/// A certificate to renew.
struct RenewalTask<'a> {
    org: &'a Org,
    found: &'a StoredOrg,
    member: Member<'a>,
    files: &'a StoredMember,
    usage: Usage,
    /// The OU of the role to add to the subject; `None` if the subject stays the same.
    role: Option<&'static str>,
    old: &'a Certificate,
    path: &'a Path,
}

impl<'a> Renewal<'a> {
    /// The certificates of an org's members to renew, each with its CA. A CA that is renewed in the
    /// same run issues with its new certificate.
    fn jobs(
        &self,
        org: &'a Org,
        found: &'a StoredOrg,
        authorities: &'a [Option<Certificate>; 2],
        problems: &mut Problems,
    ) -> Vec<(RenewalTask<'a>, Arc<Issuer>)> {
        self.check_revoked(org, found, problems);
        if self.gets_roles(org, found) {
            self.check_roles(org, found, problems);
        }
        let mut jobs = Vec::new();
        for (usage, renewed) in Usage::BOTH.into_iter().zip(authorities) {
            let chosen = self.chosen(org, found, usage);
            let Some(first) = chosen.first() else {
                continue;
            };
            let issuer = match issuer(org, found, usage, renewed.as_ref()) {
                Ok(issuer) => Arc::new(issuer),
                Err(Obstacle { reason, help }) => {
                    let order = CertificateOrder {
                        store: self.request.store,
                        org,
                        found,
                        usage,
                        keys: KeysToCertify::Present,
                        old_names: self.choice.old_names,
                    };
                    let members = chosen.iter().map(|job| (job.member, job.files));
                    let help = help.unwrap_or_else(|| order.help(members));
                    let name = first.member.common_name();
                    let others = and_more(chosen.len(), 1);
                    let message = format!("`{name}`{others} cannot be renewed: {reason}");
                    let place = self.request.store.place(&found.authority(usage).path);
                    problems.report_at(Code::CaCannotIssue, &place, message, help);
                    continue;
                }
            };
            for job in chosen {
                if has_certified(&issuer.certificate, job.old) {
                    jobs.push((job, issuer.clone()));
                } else {
                    let path = self.request.store.path(job.path);
                    problems.push(issued_by_another(job.old, &path));
                }
            }
        }
        for (job, _) in &jobs {
            self.check(job, problems);
        }
        jobs
    }

    /// The chosen certificates of an org's members for one usage, except those of revoked keys.
    fn chosen(&self, org: &'a Org, found: &'a StoredOrg, usage: Usage) -> Vec<RenewalTask<'a>> {
        let gets_roles = usage == Usage::Identity && self.gets_roles(org, found);
        let mut jobs = Vec::new();
        for (member, files) in found.members_of(org) {
            let pair = files.pair(usage);
            let Some(old) = pair.certificate() else {
                continue;
            };
            let lacks_role = gets_roles && old.role().is_none();
            if member.pairs().contains(&usage)
                && !is_revoked(found, files)
                && (lacks_role || self.is_chosen(found, member, files, usage))
            {
                jobs.push(RenewalTask {
                    org,
                    found,
                    member,
                    files,
                    usage,
                    role: lacks_role.then(|| member.role(org.node_ous)),
                    old,
                    path: &pair.path,
                });
            }
        }
        jobs
    }

    /// Reports revoked members that the user has named, or that the network needs.
    fn check_revoked(&self, org: &Org, found: &StoredOrg, problems: &mut Problems) {
        for (member, files) in found.members_of(org) {
            if !is_revoked(found, files) {
                continue;
            }
            let is_chosen = self.is_chosen(found, member, files, Usage::Identity)
                || self.is_chosen(found, member, files, Usage::Tls);
            if self.is_named(member) || (member.is_essential() && is_chosen) {
                let name = member.common_name();
                let message =
                    format!("the key of `{name}` is revoked, so it gets no new certificate");
                let help = advice!(
                    "run {}",
                    command::fabkube(format!("crypto renew --new-key --node {name}"))
                );
                let place = self.request.store.place(&files.identity.path);
                problems.report_at(Code::RevokedButNeeded, &place, message, help);
            }
        }
    }

    /// Whether to switch an org to NodeOUs. Its MSP changes last, so that a killed run can be
    /// repeated.
    fn gets_roles(&self, org: &Org, found: &StoredOrg) -> bool {
        self.choice.missing_roles
            && org.node_ous != NodeOus::Off
            && !found.msp.cacerts.is_empty()
            && !OuConfig::read_unchecked(found.msp.config.as_ref()).has_node_ous()
    }

    fn is_chosen(
        &self,
        found: &StoredOrg,
        member: Member<'_>,
        files: &StoredMember,
        usage: Usage,
    ) -> bool {
        let Some(certificate) = files.pair(usage).certificate() else {
            return false;
        };
        let left = certificate.not_after - self.now;
        let is_expiring = self.choice.expiring.is_some_and(|span| left <= span);
        // Nobody should have to ask a CA for names that the network does not use.
        let missing = match found.authority(usage).key() {
            Some(_) => missing_names(member, certificate),
            None => needed_names(member, certificate),
        };
        let lacks_names = self.choice.missing_sans && usage == Usage::Tls && !missing.is_empty();
        is_expiring || lacks_names || self.is_named(member)
    }

    fn is_named(&self, member: Member<'_>) -> bool {
        self.choice.names.iter().any(|name| member.is_called(name))
    }

    fn issue(&self, job: &RenewalTask<'_>, issuer: &Issuer) -> Result<Replacement, Stop> {
        let mut profile = CertProfile::of_member(job.org, job.member, job.usage);
        // The old certificate stays valid, so the new one keeps its attributes. Only a new key,
        // with a revocation, takes rights away.
        profile.attributes.clear();
        let old_names = self.choice.old_names;
        let new = issuer.reissue(job.old, &profile, job.role, old_names, self.now)?;
        let admincerts = match job.usage {
            Usage::Identity => admincerts(job.org, job.found, job.old),
            Usage::Tls => Vec::new(),
        };
        let holder = match job.member {
            Member::Node(node) => CertificateHolder::Node(node.role),
            Member::User(_) => CertificateHolder::User,
            Member::FabricCa(_) => CertificateHolder::FabricCa,
            Member::Chaincode(_) => CertificateHolder::Chaincode,
        };
        Ok(Replacement {
            dir: layout::member_dir(job.org, job.member),
            name: job.member.common_name().to_owned(),
            path: job.path.to_path_buf(),
            old: job.old.clone(),
            new,
            copies: Vec::new(),
            admincerts,
            holder,
        })
    }
}

/// Whether a CA has certainly signed a certificate. The issuer's name is not enough: anybody can
/// forge it, with an algorithm that fabkube cannot verify.
fn has_certified(ca: &Certificate, old: &Certificate) -> bool {
    old.is_issued_by(ca) && old.signed_by(ca) == Signed::Yes
}

fn is_revoked(org: &StoredOrg, member: &StoredMember) -> bool {
    let key = member.identity.fingerprint();
    key.is_some_and(|key| org.revoked.has_key(&key))
}

/// The `admincerts` folders of an org's MSPs that contain a signing certificate.
fn admincerts(org: &Org, found: &StoredOrg, old: &Certificate) -> Vec<PathBuf> {
    let holds = |file: &crate::crypto::PemFile| {
        bundle::holds(&file.bytes, |other| replace::is_of_same_line(old, other))
    };
    found
        .msps(org)
        .filter(|(_, msp)| msp.admincerts.iter().any(holds))
        .map(|(dir, _)| dir.join("admincerts"))
        .collect()
}

/// The problem of a certificate from another CA than the org's own. Only the CA that issued a
/// certificate may renew it, because the MSP may not contain another CA's chain.
fn issued_by_another(old: &Certificate, path: &Path) -> Problem {
    let message = format!(
        "`{}` cannot be renewed here: it was issued by another CA, whose key is not here",
        old.common_name
    );
    Problem::new(Code::CaCannotIssue, message)
        .at(&Place::file(path))
        .help(
            "put the certificate and the key of the CA that issued it into the org's `ca` or \
             `tlsca`; or have that CA reissue it for the same key, for NodeOUs with the OU of its \
             role: `admin`, `client`, `orderer` or `peer`",
        )
}

/// Opens a CA of an org, with its `renewed` certificate if this run gives it one.
fn issuer(
    org: &Org,
    found: &StoredOrg,
    usage: Usage,
    renewed: Option<&Certificate>,
) -> Result<Issuer, Obstacle> {
    match &found.authority(usage).pair {
        Pair::WithKey(certificate, key) => match renewed.unwrap_or(certificate) {
            ended if ended.not_after <= issue::now() => Err(Obstacle::new(
                format!("the CA expired on {}", ended.not_after.date()),
                advice!(
                    "also renew the CA: {}",
                    command::fabkube(format!("crypto renew --ca {}", usage.ca_name(org)))
                ),
            )),
            certificate => Issuer::open(certificate, key).map_err(Obstacle::elsewhere),
        },
        Pair::Missing => Err(Obstacle::new(
            "the CA's certificate was not found",
            "restore the org's folders `ca`, `tlsca` and `msp` from git or from a backup",
        )),
        Pair::Certificate(_) | Pair::Broken => {
            Err(Obstacle::elsewhere("the CA's private key was not found"))
        }
    }
}
