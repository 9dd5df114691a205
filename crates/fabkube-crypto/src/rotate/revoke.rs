//! Revokes keys, and takes their certificates out of `admincerts`.

use super::checks::unknown_member_problem;
use super::revocation_lists::NewLists;
use super::{has_verifiably_signed, open_issuer};
use crate::msp::folder::PemFile;
use crate::msp::revocations::Revocations;
use crate::store::check::orphans::orphaned_user_dirs;
use crate::store::layout;
use crate::store::missing::IssuingObstacle;
use crate::store::own_ca::{RevocationTarget, is_from_fabric_ca, revocation_steps};
use crate::store::reader::{self, StoredOrg};
use crate::store::request::KeyRequest;
use crate::store::users::{OrgUsers, recorded_serials};
use crate::x509::certificate::Certificate;
use crate::x509::issue::Issuer;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::Org;
use fabkube_project::store::Store;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Whose certificates to revoke.
#[derive(Clone, Copy, Debug)]
pub struct RevocationSelection<'a> {
    /// The names of users, or of former nodes or users, or the paths of certificates.
    pub names: &'a [String],
    /// Whether to add all certificates of users that have left the files.
    pub includes_removed_users: bool,
}

/// The result of revoking the certificates of one node or user.
#[derive(Debug)]
pub struct Revoked {
    /// The common name of the node or user.
    pub holder: String,
    /// The number of certificates that this run has revoked, without those that were already
    /// revoked.
    pub certificate_count: usize,
    /// The path of the new revocation list; `None` if this run has revoked no certificate.
    pub crl_path: Option<PathBuf>,
    /// Whether the holder keeps its rights until its CA has revoked it too.
    pub needs_revocation_at_ca: bool,
}

/// A revocation that is not written yet.
pub(super) struct Revocation<'a> {
    pub org: &'a Org,
    pub stored_org: &'a StoredOrg,
    pub holder_name: String,
    /// The certificates to revoke, including those that are already revoked.
    pub certificates: Vec<Certificate>,
    /// The serial numbers that a list must have. Of some, only the lock file may be left.
    pub serials: BTreeSet<Vec<u8>>,
}

impl<'a> Revocation<'a> {
    /// A revocation whose list has those of the certificates that the org's MSP accepts.
    pub(super) fn new(
        org: &'a Org,
        stored_org: &'a StoredOrg,
        holder_name: &str,
        certificates: Vec<Certificate>,
    ) -> Self {
        Self {
            serials: certificates
                .iter()
                .filter(|certificate| stored_org.msp.has_issued(certificate, Usage::Identity))
                .map(|certificate| certificate.serial.clone())
                .collect(),
            ..Self::without_crl(org, stored_org, holder_name, certificates)
        }
    }

    /// A revocation without a list, which only takes the certificates out of `admincerts`.
    pub(super) fn without_crl(
        org: &'a Org,
        stored_org: &'a StoredOrg,
        holder_name: &str,
        certificates: Vec<Certificate>,
    ) -> Self {
        Self {
            org,
            stored_org,
            holder_name: holder_name.to_owned(),
            certificates,
            serials: BTreeSet::new(),
        }
    }

    /// The warning that a Fabric CA would give the holder a new certificate. It ignores the lists
    /// in channels, and accepts each certificate that its own database does not list as revoked
    /// (fabric-ca `lib/serverrequestcontext.go`, `verifyX509Token`). `None` if no Fabric CA has
    /// issued any of the certificates.
    pub(super) fn reenrollment_warning(&self, store: &Store) -> Option<Problem> {
        let enrolled_certs: Vec<_> = self
            .certificates
            .iter()
            .filter(|certificate| is_from_fabric_ca(self.org, certificate))
            .collect();
        if enrolled_certs.is_empty() {
            return None;
        }

        let message = format!(
            "`{}` can get a new certificate from its Fabric CA, unless it is revoked there too",
            self.holder_name
        );
        Some(
            Problem::new(Code::CanEnrollAgain, message)
                .at(&self.org.place)
                .help(identity_revocation_steps(store, self.org, &enrolled_certs)),
        )
    }

    /// Takes the certificates out of `admincerts`, where `new_cert` replaces them. `lists` are
    /// already written.
    pub(super) fn finish(
        &self,
        store: &Store,
        lists: &NewLists,
        new_cert: Option<&Certificate>,
    ) -> Result<Revoked, Stop> {
        self.replace_in_admincerts(store, new_cert)?;
        let (certificate_count, crl_path) = lists.outcome_of(self);
        Ok(Revoked {
            holder: self.holder_name.clone(),
            certificate_count,
            crl_path: crl_path.map(|path| store.path(path)),
            needs_revocation_at_ca: self
                .certificates
                .iter()
                .any(|certificate| is_from_fabric_ca(self.org, certificate)),
        })
    }

    /// Removes the revoked certificates from all `admincerts`, and lists `new_cert` in their place.
    fn replace_in_admincerts(
        &self,
        store: &Store,
        new_cert: Option<&Certificate>,
    ) -> Result<(), Stop> {
        // A user's MSP lists that user in `admincerts`, as in cryptogen. That folder must not
        // become empty, so it stays unless there is a new certificate.
        let member_msps = self
            .stored_org
            .members_of(self.org)
            .filter(|(member, _)| new_cert.is_some() || !matches!(member, Member::User(_)))
            .map(|(member, stored)| (layout::member_msp_dir(self.org, member), &stored.msp));
        let org_msp = (layout::org_msp_dir(self.org), &self.stored_org.msp);

        for (dir, msp) in std::iter::once(org_msp).chain(member_msps) {
            // The new certificate is listed once, even if it replaces several old ones.
            let mut unwritten_cert = new_cert;
            for file in msp.admincerts.iter().filter(|file| self.revokes(file)) {
                let path = dir.join("admincerts").join(&file.name);
                match unwritten_cert.take() {
                    Some(certificate) => store.replace(&path, &certificate.pem)?,
                    None => store.remove(&path)?,
                }
            }
        }
        Ok(())
    }

    fn revokes(&self, file: &PemFile) -> bool {
        file.certificate().is_ok_and(|listed_cert| {
            self.certificates
                .iter()
                .any(|revoked_cert| revoked_cert.is_same_as(listed_cert))
        })
    }
}

/// The problem of a holder whose current certificate no CA of the MSP has certainly signed. A pull
/// request can replace a certificate with a forgery that has another serial number, and revoking
/// that one would leave the real certificate valid.
pub(super) fn possible_forgery_problem(
    org: &Org,
    stored_org: &StoredOrg,
    holder_name: &str,
) -> Option<Problem> {
    let (_, stored_member) = stored_org
        .members_of(org)
        .find(|(member, _)| member.has_name(holder_name))?;
    let current_cert = stored_member.identity.certificate()?;
    let is_verified = stored_org
        .msp
        .issuers(Usage::Identity)
        .any(|ca| has_verifiably_signed(ca, current_cert));
    if is_verified {
        return None;
    }

    let message = format!(
        "the certificate of `{holder_name}` cannot be verified, so its real one may stay valid"
    );
    let help = advice!(
        "if the history of git has another certificate in its `signcerts`, revoke that one too: {}",
        command::fabkube("crypto revoke FILE")
    );
    Some(
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&org.place)
            .help(help),
    )
}

/// The steps that revoke the enrollment IDs of some certificates at a Fabric CA.
fn identity_revocation_steps(store: &Store, org: &Org, certificates: &[&Certificate]) -> Advice {
    let enrollment_ids = certificates
        .iter()
        .map(|certificate| certificate.common_name.as_str());
    revocation_steps(store, org, enrollment_ids.map(RevocationTarget::Identity))
}

/// Opens a CA that has to sign, or says why it cannot.
pub(super) fn require_issuer(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    usage: Usage,
) -> Result<Issuer, Problem> {
    let default_help =
        "run this command where the CA's key is, or is unsealed (`fabkube explain leak`)";
    let renewed_ca = None;
    open_issuer(org, stored_org, usage, renewed_ca).map_err(|IssuingObstacle { reason, help }| {
        let message = format!("`{}` cannot sign: {reason}", usage.ca_name(org));
        let place = store.place(&stored_org.ca_pair(usage).certificate_path);
        Problem::new(Code::CaCannotIssue, message)
            .at(&place)
            .help(help.unwrap_or_else(|| default_help.into()))
    })
}

/// The certificates that a run revokes for one holder of an org.
#[derive(Default)]
struct Target<'a> {
    certificates: Vec<Certificate>,
    /// The serial numbers that the lock file has, in hex.
    recorded_serials: Vec<&'a str>,
}

/// Revokes all certificates of some keys. Checks everything before it writes the first file.
pub fn revoke(
    request: &KeyRequest<'_>,
    selection: RevocationSelection<'_>,
    problems: &mut Problems,
) -> Result<Vec<Revoked>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let stored_orgs = reader::read_orgs(network, store, problems)?;
    let mut unmatched: BTreeSet<_> = selection.names.iter().collect();
    let files: BTreeMap<_, _> = unmatched
        .iter()
        .filter_map(|&path| Some((path, try_read_certificate(store, path)?)))
        .collect();

    let mut revocations = Vec::new();
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        let revoked = Revocations::from_msp(&stored_org.msp);
        let users = OrgUsers::from_stored(org, stored_org, &revoked, store);
        let mut targets = BTreeMap::new();
        if selection.includes_removed_users {
            targets = removed_users(request, org, &users)?;
        }

        for name in selection.names {
            let (holder_name, target) = match files.get(name) {
                Some(certificate) if stored_org.msp.has_issued(certificate, Usage::Identity) => {
                    let target = Target {
                        certificates: vec![certificate.clone()],
                        ..Target::default()
                    };
                    (certificate.common_name.as_str(), target)
                }
                Some(_from_other_ca) => continue,
                None => {
                    let member = Member::all(org).find(|member| member.has_name(name));
                    let name = member.map_or(name.as_str(), Member::common_name);
                    (name, Target::for_holder(request, org, &users, name)?)
                }
            };
            if !target.certificates.is_empty() || !target.recorded_serials.is_empty() {
                unmatched.remove(name);
                problems.extend(possible_forgery_problem(org, stored_org, name));
                let whole: &mut Target<'_> = targets.entry(holder_name.to_owned()).or_default();
                whole.certificates.extend(target.certificates);
                whole.recorded_serials.extend(target.recorded_serials);
            }
        }
        revocations.extend(prepare(org, stored_org, &users, targets, problems)?);
    }
    for name in unmatched {
        problems.push(if files.contains_key(name) {
            unknown_issuer_problem(Path::new(name))
        } else {
            unknown_holder_problem(name, request)
        });
    }
    let lists = NewLists::sign(store, revocations.iter(), problems)?;
    lists.write(store)?;

    let no_new_cert = None;
    // Sync and warn before returning an error, because earlier writes may have succeeded.
    let write_result = revocations
        .iter()
        .map(|revocation| revocation.finish(store, &lists, no_new_cert))
        .collect();
    store.sync_to_disk()?;
    for revocation in &revocations {
        if let Some(problem) = revocation.reenrollment_warning(store) {
            problems.push(problem);
        }
    }
    write_result
}

impl<'a> Target<'a> {
    /// All certificates of a holder that the store or the lock file has.
    fn for_holder(
        request: &KeyRequest<'a>,
        org: &Org,
        users: &OrgUsers<'_>,
        name: &str,
    ) -> Result<Self, Stop> {
        let org_lock = request.org_lock(org).into_iter();
        Ok(Self {
            certificates: users.issued()?.for_holder(name),
            recorded_serials: org_lock
                .flat_map(|org_lock| recorded_serials(org_lock, name))
                .map(String::as_str)
                .collect(),
        })
    }
}

/// The valid certificates of an org's users that have left the files, by name.
fn removed_users<'a>(
    request: &KeyRequest<'a>,
    org: &Org,
    users: &OrgUsers<'_>,
) -> Result<BTreeMap<String, Target<'a>>, Stop> {
    let mut targets = BTreeMap::new();
    for leaver in users.leavers(&request.org_lock(org).cloned().unwrap_or_default())? {
        let mut target = Target::for_holder(request, org, users, &leaver.name)?;
        if leaver.is_listed {
            target.certificates.clear();
            let serials = &mut target.recorded_serials;
            serials.retain(|serial| leaver.serials.contains(*serial));
        }
        targets.insert(leaver.name, target);
    }
    for name in orphaned_user_dirs(org, request.store)? {
        if !users.valid_certificates(&name)?.is_empty() {
            let target = Target::for_holder(request, org, users, &name)?;
            targets.insert(name, target);
        }
    }
    Ok(targets)
}

/// The revocations of some holders of an org. Reports those that the network needs.
fn prepare<'a>(
    org: &'a Org,
    stored_org: &'a StoredOrg,
    users: &OrgUsers<'_>,
    targets: BTreeMap<String, Target<'_>>,
    problems: &mut Problems,
) -> Result<Vec<Revocation<'a>>, Stop> {
    let issued = users.issued()?;
    let by_serial: BTreeMap<_, _> = issued
        .certificates()
        // A planted copy with the same serial number must not prevent a revocation.
        .filter(|certificate| {
            let mut usages = Usage::BOTH.into_iter();
            usages.any(|usage| stored_org.msp.has_issued(certificate, usage))
        })
        .map(|certificate| (&certificate.serial, certificate))
        .collect();

    let mut revocations = Vec::new();
    for (name, mut target) in targets {
        let mut bare_serials = Vec::new();
        for serial in target.recorded_serials.iter().flat_map(hex::decode) {
            // A pull request can write the serial number of a node into the lock file.
            match by_serial.get(&serial) {
                Some(&certificate) => target.certificates.push(certificate.clone()),
                None => bare_serials.push(serial),
            }
        }
        let certificates = issued.including_same_key_certs(target.certificates);
        if let Err(problem) = check_revocable(org, stored_org, &certificates) {
            problems.push(problem);
            continue;
        }
        let mut revocation = Revocation::new(org, stored_org, &name, certificates);
        revocation.serials.extend(bare_serials);
        revocations.push(revocation);
    }
    Ok(revocations)
}

fn try_read_certificate(store: &Store, path: &str) -> Option<Certificate> {
    let bytes = fabkube_fs::named::read(&store.dir().user_path_in_project(path)).ok()??;
    Certificate::parse(&fabkube_fs::text::decode_if_marked(path.as_ref(), bytes).ok()?).ok()
}

/// The problem of a name without a certificate in the store. The users of a Fabric CA have none,
/// and the lock file may still know those of a holder whose folder was deleted.
fn unknown_holder_problem(name: &str, request: &KeyRequest<'_>) -> Problem {
    let KeyRequest { network, store, .. } = *request;
    for org in &network.orgs {
        if let Some(org_lock) = request.org_lock(org)
            && let Some(holder_lock) = org_lock.holders.get(name)
        {
            let message = format!("`{name}` cannot be revoked here: its folder was not found");
            // Revoke by common name, which a Fabric CA sets to the enrollment ID.
            let identities = holder_lock
                .certificates
                .iter()
                .map(|certificate| RevocationTarget::Identity(&certificate.common_name));
            let steps = revocation_steps(store, org, identities);
            return Problem::new(Code::CannotRevoke, message)
                .at(&org.place)
                .help(advice!("have the CA revoke it; {}", steps));
        }
    }

    let mut problem = unknown_member_problem(name);
    if let Some(help) = &mut problem.help {
        *help += advice!(
            "\nif a `git revert` has removed the user, {} with the deployed commit says how to get \
             the certificate back",
            command::fabkube("diff COMMIT")
        );
    }
    if network.orgs.iter().any(|org| org.fabric_ca.is_some())
        && let Some(help) = &mut problem.help
    {
        *help += format!(
            "\nfor a user of a Fabric CA, run `fabric-ca-client revoke -e {}`, and deploy the CA's \
             list (`fabkube explain fabric-ca`)",
            command::shell_quoted(name)
        );
    }
    problem
}

fn unknown_issuer_problem(file: &Path) -> Problem {
    let message = "this is not a signing certificate of one of your organizations";
    let help = "use a file from a `signcerts` folder; only the company that has issued a \
                certificate can revoke it";
    let place = Place::file(file);
    Problem::new(Code::CannotRevoke, message)
        .at(&place)
        .help(help)
}

/// Fails if one of the certificates belongs to a CA, or has the current key of a node or of
/// `Admin`: revoking it would stop the node, or lock out the administrator.
fn check_revocable(
    org: &Org,
    stored_org: &StoredOrg,
    certificates: &[Certificate],
) -> Result<(), Problem> {
    let refusal_problem =
        |message: String| Problem::new(Code::CannotRevoke, message).at(&org.place);
    if let Some(ca) = certificates.iter().find(|certificate| certificate.is_ca) {
        let name = &ca.common_name;
        let help = advice!(
            "replace it with {}",
            command::fabkube(format!("crypto renew --new-key --ca {name}"))
        );
        return Err(refusal_problem(format!("`{name}` is a CA, not a node or a user")).help(help));
    }

    for (member, stored_member) in stored_org.members_of(org) {
        if member.is_node_or_admin()
            && let Some(current_key) = stored_member.identity.key_fingerprint()
            && certificates
                .iter()
                .any(|cert| cert.key_fingerprint == current_key)
        {
            let name = member.common_name();
            let help = advice!(
                "replace its key, which revokes the old one: {}",
                command::fabkube(format!("crypto renew --new-key --node {name}"))
            );
            return Err(
                refusal_problem(format!("the network cannot work without `{name}`")).help(help),
            );
        }
    }
    Ok(())
}
