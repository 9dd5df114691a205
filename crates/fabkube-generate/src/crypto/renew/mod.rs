//! Renews certificates for existing keys; `new_keys` replaces keys, `new_authority` replaces CAs,
//! and `revoke` revokes keys. Only these replace files of the store.

mod authority;
mod checks;
mod new_authority;
mod new_keys;
mod pairs;
mod replace;
mod revoke;

use super::bundle;
use super::certificate::Certificate;
use super::check::missing_names;
use super::found::{self, FoundMember, FoundOrg, Pair};
use super::issue::{self, Issuer};
use super::layout;
use super::missing::Obstacle;
use super::ou_config::OuConfig;
use super::plan::{Member, Profile, Usage};
use super::reissue::OldNames;
use super::{Request, recorded};
use fabkube_model::diag::{Code, Place, Problem, Problems, Progress, Stop, more};
use fabkube_model::network::{NodeOus, Org, OrgKind, Role};
pub use new_authority::{NewAuthorities, NewAuthority};
pub use new_keys::NewKeys;
use rayon::prelude::*;
use replace::Replacement;
pub use replace::{later, newer, retire_admincerts, take_renewed};
pub use revoke::{Revoked, revoke};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use time::{Duration, OffsetDateTime};

/// Which certificates to renew: those that match any of the first four fields.
#[derive(Clone, Debug)]
pub struct Choice<'a> {
    /// Those that expire within this time, except CAs.
    pub expiring: Option<Duration>,
    /// Those of TLS without names by which their nodes are dialled.
    pub missing_sans: bool,
    /// Those of orgs that now have NodeOUs, but were generated without.
    pub missing_roles: bool,
    /// Those of the nodes and users with these names.
    pub names: &'a [String],
    /// The CAs with these names: `ca.org1.example.com`.
    pub authorities: &'a [String],
    pub old_names: OldNames,
}

/// A certificate that was renewed, or the `config.yaml` of an MSP that got NodeOUs.
#[derive(Debug)]
pub struct Renewed {
    /// Its path.
    pub path: PathBuf,
    /// The new path of the old certificate, or the folder with the old `admincerts`.
    pub kept: PathBuf,
    /// The number of other files in which it was replaced.
    pub copies: usize,
    /// The number of `admincerts` folders to which it was added, next to the old one.
    pub admincerts: usize,
    /// TLS names that only the new certificate contains.
    pub gained: Vec<String>,
    /// TLS names that only the old certificate contains.
    pub lost: Vec<String>,
    pub holder: Holder,
}

/// The holder of a renewed certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holder {
    /// A CA of an org of this kind.
    Authority(OrgKind),
    Node(Role),
    User,
    FabricCa,
    Chaincode,
}

/// Renews the chosen certificates. Checks and issues everything before it writes the first file.
pub fn renew(
    request: &Request<'_>,
    choice: &Choice<'_>,
    problems: &mut Problems,
    progress: &dyn Progress,
) -> Result<Vec<Renewed>, Stop> {
    let Request { network, store, .. } = *request;
    let found = found::read(network, store, problems)?;
    let without_ca = recorded::check(request, &found, problems)?;
    let renewal = Renewal {
        request,
        choice,
        now: issue::now(),
    };
    renewal.check_names(&found, problems);
    let here: Vec<(&Org, &FoundOrg, [Option<Certificate>; 2])> = network
        .orgs
        .iter()
        .zip(&found)
        .enumerate()
        .filter(|(index, _)| !without_ca.contains(index))
        .map(|(_, (org, found))| (org, found, renewal.authorities(org, found, problems)))
        .collect();
    let mut jobs = Vec::new();
    for (org, found, authorities) in &here {
        jobs.extend(renewal.jobs(org, found, authorities, problems));
    }
    problems.stop_on_errors()?;
    let mut replacements: Vec<Replacement> = Vec::new();
    for (org, found, authorities) in &here {
        for (authority, new) in Usage::BOTH.into_iter().zip(authorities) {
            let replacement = new
                .as_ref()
                .and_then(|new| renewal.replace_authority(org, found, authority, new));
            replacements.extend(replacement);
        }
    }
    replacements.extend(
        jobs.par_iter()
            .map(|job| renewal.issue(job))
            .collect::<Result<Vec<_>, Stop>>()?,
    );
    let kept = replace::keep(store, &replacements, renewal.now)?;
    store.keep()?;
    replace::replace(store, &replacements, renewal.now, progress)?;
    let of_msps: Vec<Renewed> = here
        .iter()
        .filter(|(org, found, _)| renewal.gets_roles(org, found))
        .map(|(org, found, _)| replace::define_by_node_ous(store, org, found))
        .collect::<Result<_, Stop>>()?;
    store.keep()?;
    let renewed = |(replacement, kept): (Replacement, PathBuf)| {
        let (before, after) = (replacement.old.sans(), replacement.new.sans());
        let without = |mut names: Vec<String>, others: &[String]| {
            names.retain(|name| !others.contains(name));
            names
        };
        Renewed {
            path: store.path(&replacement.path),
            kept: store.path(&kept),
            copies: replacement.copies.len(),
            admincerts: replacement.admincerts.len(),
            gained: without(after.clone(), &before),
            lost: without(before, &after),
            holder: replacement.holder,
        }
    };
    let of_certificates = replacements.into_iter().zip(kept).map(renewed);
    Ok(of_certificates.chain(of_msps).collect())
}

struct Renewal<'a> {
    request: &'a Request<'a>,
    choice: &'a Choice<'a>,
    now: OffsetDateTime,
}

/// A certificate to renew.
struct Job<'a> {
    org: &'a Org,
    found: &'a FoundOrg,
    member: Member<'a>,
    usage: Usage,
    /// The role to add.
    role: Option<&'static str>,
    old: &'a Certificate,
    path: &'a Path,
    issuer: Arc<Issuer>,
}

impl<'a> Renewal<'a> {
    /// The certificates of an org's members to renew. A CA that is renewed in the same run issues
    /// with its new certificate.
    fn jobs(
        &self,
        org: &'a Org,
        found: &'a FoundOrg,
        authorities: &'a [Option<Certificate>; 2],
        problems: &mut Problems,
    ) -> Vec<Job<'a>> {
        let is_revoked = |member: &FoundMember| {
            member
                .identity
                .fingerprint()
                .is_some_and(|key| found.revoked.has_key(&key))
        };
        for (member, of_member) in Member::all(org)
            .zip(&found.members)
            .filter(|(_, of_member)| is_revoked(of_member))
        {
            let is_chosen = || {
                Usage::BOTH
                    .iter()
                    .any(|usage| self.is_chosen(member, of_member, *usage))
            };
            if self.is_named(member) || member.is_essential() && is_chosen() {
                let name = member.common_name();
                let problem = Problem::new(
                    Code::FK0370,
                    format!("the key of `{name}` is revoked, so it gets no new certificate"),
                );
                let help = format!("run `fabkube crypto renew --new-key --node {name}`");
                problems.push(
                    problem
                        .at(&Place::file(
                            &self.request.store.path(&of_member.identity.path),
                        ))
                        .help(help),
                );
            }
        }

        let mut jobs = Vec::new();
        let gets_roles = self.gets_roles(org, found);
        if gets_roles {
            self.check_roles(org, found, problems);
        }
        for (authority, renewed) in Usage::BOTH.into_iter().zip(authorities) {
            let place = Place::file(&self.request.store.path(&found.authority(authority).path));
            let lacks_role = |member: &FoundMember| {
                let old = member.identity.certificate();
                gets_roles
                    && authority == Usage::Identity
                    && old.is_some_and(|old| old.role().is_none())
            };
            let chosen: Vec<_> = Member::all(org)
                .zip(&found.members)
                .filter(|(member, of_member)| {
                    member.pairs().contains(&authority)
                        && !is_revoked(of_member)
                        && (lacks_role(of_member) || self.is_chosen(*member, of_member, authority))
                })
                .collect();
            let Some((first, _)) = chosen.first() else {
                continue;
            };
            let others = more(chosen.len(), 1);
            let remedy = "run this command on the machine that has the CA's key; or have the CA \
                          reissue the certificate without changing its key (`fabric-ca-client \
                          reenroll --csr.keyrequest.reusekey`), and copy it into the \
                          `crypto-config` folder";
            match issuer(org, found, authority, renewed.as_ref(), remedy) {
                Ok(issuer) => {
                    let issuer = Arc::new(issuer);
                    for (member, of_member) in chosen {
                        let pair = of_member.pair(authority);
                        let (Some(old), path) = (pair.certificate(), pair.path.as_path()) else {
                            continue;
                        };
                        if old.is_issued_by(&issuer.certificate) {
                            jobs.push(Job {
                                org,
                                found,
                                member,
                                usage: authority,
                                role: lacks_role(of_member).then(|| member.role(org.node_ous)),
                                old,
                                path,
                                issuer: issuer.clone(),
                            });
                        } else {
                            problems.push(issued_by_another(old, &self.request.store.path(path)));
                        }
                    }
                }
                Err(Obstacle { reason, help }) => {
                    let message = format!(
                        "`{}`{others} cannot be renewed: {reason}",
                        first.common_name()
                    );
                    problems.push(Problem::new(Code::FK0308, message).at(&place).help(help));
                }
            }
        }
        for job in &jobs {
            self.check(job, problems);
        }
        jobs
    }

    /// Whether to switch an org to NodeOUs. Its MSP changes last, so that a killed run can be
    /// repeated.
    fn gets_roles(&self, org: &Org, found: &FoundOrg) -> bool {
        self.choice.missing_roles
            && org.node_ous != NodeOus::Off
            && !found.msp.cacerts.is_empty()
            && !OuConfig::read_unchecked(found.msp.config.as_ref()).has_node_ous()
    }

    fn is_chosen(&self, member: Member<'_>, found: &FoundMember, usage: Usage) -> bool {
        let Some(certificate) = found.pair(usage).certificate() else {
            return false;
        };
        let lacks_names = || usage == Usage::Tls && !missing_names(member, certificate).is_empty();
        let choice = self.choice;
        choice
            .expiring
            .is_some_and(|span| certificate.not_after - self.now <= span)
            || (choice.missing_sans && lacks_names())
            || self.is_named(member)
    }

    fn is_named(&self, member: Member<'_>) -> bool {
        self.choice.names.iter().any(|name| member.is_called(name))
    }

    fn issue(&self, job: &Job<'_>) -> Result<Replacement, Stop> {
        let profile = Profile::of_member(job.org, job.member, job.usage);
        let old_names = self.choice.old_names;
        let new = job
            .issuer
            .reissue(job.old, &profile, job.role, old_names, self.now)?;
        let admincerts = match job.usage {
            Usage::Identity => admincerts(job.org, job.found, job.old),
            Usage::Tls => Vec::new(),
        };
        let holder = match job.member {
            Member::Node(node) => Holder::Node(node.role),
            Member::User(_) => Holder::User,
            Member::FabricCa(_) => Holder::FabricCa,
            Member::Chaincode(_) => Holder::Chaincode,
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

/// The `admincerts` folders of an org's MSPs that contain a signing certificate.
fn admincerts(org: &Org, found: &FoundOrg, old: &Certificate) -> Vec<PathBuf> {
    let holds = |file: &super::PemFile| {
        bundle::holds(&file.bytes, |other| replace::is_of_same_line(old, other))
    };
    found
        .msps(org)
        .filter(|(_, msp)| msp.admincerts.iter().any(holds))
        .map(|(dir, _)| dir.join("admincerts"))
        .collect()
}

/// Only the CA that issued a certificate may renew it, because the MSP may not contain another CA's
/// chain.
fn issued_by_another(old: &Certificate, path: &Path) -> Problem {
    let message = format!(
        "`{}` cannot be renewed here: it was issued by another CA, whose key is not here",
        old.common_name
    );
    Problem::new(Code::FK0308, message)
        .at(&Place::file(path))
        .help(
            "put the certificate and the key of the CA that issued it into the org's `ca` or \
             `tlsca`; or have that CA reissue it for the same key, for NodeOUs with the OU of its \
             role: `admin`, `client`, `orderer` or `peer`",
        )
}

/// Opens a CA of an org, with its `renewed` certificate if this run gives it one. `remedy` is for a
/// CA whose key is elsewhere.
fn issuer(
    org: &Org,
    found: &FoundOrg,
    usage: Usage,
    renewed: Option<&Certificate>,
    remedy: &str,
) -> Result<Issuer, Obstacle> {
    match &found.authority(usage).pair {
        Pair::Whole(certificate, key) => match renewed.unwrap_or(certificate) {
            ended if ended.not_after <= issue::now() => Err(Obstacle::new(
                format!("the CA expired on {}", ended.not_after.date()),
                format!(
                    "also renew the CA: `fabkube crypto renew --ca {}`",
                    usage.ca_name(org)
                ),
            )),
            certificate => {
                Issuer::open(certificate, key).map_err(|reason| Obstacle::new(reason, remedy))
            }
        },
        Pair::Missing | Pair::Key(_) => {
            Err(Obstacle::new("the CA's certificate was not found", remedy))
        }
        Pair::Certificate(_) | Pair::Broken => {
            Err(Obstacle::new("the CA's private key was not found", remedy))
        }
    }
}
