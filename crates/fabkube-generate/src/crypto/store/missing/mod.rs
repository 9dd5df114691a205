//! Finds missing keys, certificates and MSP files, and checks whether they can be generated.

pub(crate) mod msp_files;

use super::layout;
use super::own_ca::{CertificateOrder, KeysToCertify, is_generated};
use super::reader::{self, Pair, StoredMember, StoredOrg};
use super::request::{KeyRequest, PrivateKeys};
use crate::crypto::x509::issue::{self, Issuer};
use crate::crypto::x509::profile::{CertProfile, Member, Usage};
use crate::crypto::x509::reissue::OldNames;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Place, Problem, Problems, start_again_or};
use fabkube_model::network::Org;
use fabkube_model::words::and_more;
use fabkube_model::{advice, command};
use msp_files::MspFiles;
use std::path::{Path, PathBuf};

/// The CAs, certificates and MSP files that an org lacks in the store.
#[derive(Debug, Default)]
pub(crate) struct Missing {
    /// The usages for which the org has no CA yet.
    pub authorities: Vec<Usage>,
    /// Members that lack something.
    pub members: Vec<MissingOfMember>,
    /// The files that the org's own MSP folder lacks.
    pub files: Vec<PublicFile>,
}

/// The certificates and public files that a member lacks in the store.
#[derive(Debug)]
pub(crate) struct MissingOfMember {
    /// The member's index in [`Member::all`].
    pub index: usize,
    /// The usages for which the member needs a new key and a certificate.
    pub pairs: Vec<Usage>,
    /// The public files that the member's folders `msp` and `tls` lack.
    pub files: Vec<PublicFile>,
}

/// A public file to add.
#[derive(Debug)]
pub(crate) struct PublicFile {
    pub path: PathBuf,
    pub content: FileSource,
}

/// The content of a public file.
#[derive(Clone, Debug)]
pub(crate) enum FileSource {
    Bytes(Vec<u8>),
    /// The certificate of the org's CA for this usage, which may not exist yet.
    Authority(Usage),
    /// The signing certificate of the member at this index in [`Member::all`].
    Member(usize),
}

/// The usages for which a member has a certificate, or has to get one. A certificate that nothing
/// needs is expected only if fabkube can generate it, so the result can be empty for a user.
pub(crate) fn expected_pairs(
    org: &Org,
    found: &StoredOrg,
    member: Member<'_>,
    stored: &StoredMember,
) -> Vec<Usage> {
    let is_new = stored.identity.lacks_certificate();
    let is_expected = |usage: &Usage| {
        let ca = found.authority(*usage);
        // The key of a generated CA may only be sealed, so a new user needs it like any member.
        let can_generate = ca.key().is_some()
            || ca
                .certificate()
                .is_none_or(|ca| is_new && is_generated(org, ca));
        member.needs(*usage) || !stored.pair(*usage).lacks_certificate() || can_generate
    };
    if matches!(member, Member::User(_)) && !is_expected(&Usage::Identity) {
        return Vec::new();
    }
    member.pairs().iter().copied().filter(is_expected).collect()
}

impl Missing {
    pub(crate) fn of(org: &Org, found: &StoredOrg) -> Self {
        let authorities = Usage::BOTH
            .into_iter()
            .filter(|a| found.authority(*a).lacks_certificate())
            .collect();
        let shape = MspFiles::of(org, found);
        let mut members = Vec::new();
        for (index, (member, stored)) in found.members_of(org).enumerate() {
            let mut pairs = expected_pairs(org, found, member, stored);
            if pairs.is_empty() {
                continue;
            }
            pairs.retain(|usage| {
                member.pairs_on_disk().contains(usage) && stored.pair(*usage).lacks_certificate()
            });
            let files = shape.files(org, index, member, stored);
            if !pairs.is_empty() || !files.is_empty() {
                members.push(MissingOfMember {
                    index,
                    pairs,
                    files,
                });
            }
        }
        Self {
            authorities,
            members,
            files: shape.missing,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.authorities.is_empty() && self.members.is_empty() && self.files.is_empty()
    }

    /// Reports every missing file, or only the folder if all of it is missing.
    pub(crate) fn report(&self, request: &KeyRequest<'_>, org: &Org, problems: &mut Problems) {
        let mut report = |path: &Path, what: &str| {
            let message = format!("{what} is missing, and this command does not generate it");
            let help = advice!(
                "on the machine with the network's keys, run {}, or {} without `--frozen` or \
                 `--check`",
                command::apply(),
                command::fabkube("render")
            );
            let place = request.store.place(path);
            problems.report_at(Code::MissingKeys, &place, message, help);
        };
        let members: Vec<Member<'_>> = Member::all(org).collect();
        let bare = self
            .members
            .iter()
            .filter(|missing| missing.pairs.len() == members[missing.index].pairs().len())
            .count();
        if self.authorities.len() == Usage::BOTH.len() && bare == members.len() {
            let what = format!("the crypto material of `{}`", org.domain);
            return report(&org.dir(), &what);
        }
        for authority in &self.authorities {
            let path = layout::authority_certificate(org, *authority);
            report(&path, "the certificate of the CA");
        }
        for file in &self.files {
            report(&file.path, "the file");
        }
        for missing in &self.members {
            let member = members[missing.index];
            let name = member.common_name();
            match missing.pairs.as_slice() {
                [] => {
                    for file in &missing.files {
                        report(&file.path, "the file");
                    }
                }
                [Usage::Identity] => report(
                    &layout::certificate(org, member, Usage::Identity),
                    "the signing certificate",
                ),
                [Usage::Tls] => report(
                    &layout::certificate(org, member, Usage::Tls),
                    "the TLS certificate",
                ),
                _ => report(
                    &layout::member_dir(org, member),
                    &format!("the crypto material of `{name}`"),
                ),
            }
        }
    }

    /// Checks that everything missing can be generated: names must be valid, and CAs must be able
    /// to issue.
    pub(crate) fn check(
        &self,
        request: &KeyRequest<'_>,
        org: &Org,
        found: &StoredOrg,
        problems: &mut Problems,
    ) {
        self.check_names(org, problems);
        for authority in Usage::BOTH {
            let pair = found.authority(authority);
            let place = request.store.place(&pair.path);
            if matches!(pair.pair, Pair::Missing) {
                let mut pairs = found.members.iter().map(|member| member.pair(authority));
                let Some(orphan) = pairs.find(|pair| pair.certificate().is_some()) else {
                    continue;
                };
                let message = format!(
                    "a CA of `{}` is missing, but certificates that it issued exist",
                    org.domain
                );
                let orphan = request.store.place(&orphan.path);
                let help = start_again_or("restore the CA from a backup");
                let places = [&place, &orphan];
                problems.report_at_both(Code::CaCannotIssue, places, message, help);
                continue;
            }
            let members: Vec<_> = found.members_of(org).collect();
            let wanted: Vec<_> = self
                .members
                .iter()
                .filter(|missing| missing.pairs.contains(&authority))
                .map(|missing| members[missing.index])
                .collect();
            let Some((first, _)) = wanted.first() else {
                continue;
            };
            let Some(Obstacle { reason, help }) = obstacle(request, found, authority) else {
                continue;
            };
            let order = CertificateOrder {
                store: request.store,
                org,
                found,
                usage: authority,
                keys: KeysToCertify::New,
                old_names: OldNames::Kept,
            };
            let help = help.unwrap_or_else(|| order.help(wanted.iter().copied()));
            let others = and_more(wanted.len(), 1);
            let message = format!(
                "the CA in the org's folder cannot issue a certificate for `{}`{others}: {reason}",
                first.common_name()
            );
            let missing = wanted
                .iter()
                .map(|(member, _)| layout::certificate(org, *member, authority))
                .map(|path| request.store.place(&path));
            let problem = Problem::new(Code::CaCannotIssue, message).at(&place);
            problems.push(problem.at_all(missing).help(help));
        }
    }

    /// The members for which everything missing can be generated.
    pub(crate) fn makeable(
        &self,
        request: &KeyRequest<'_>,
        found: &StoredOrg,
    ) -> impl Iterator<Item = &MissingOfMember> {
        let stuck: Vec<Usage> = Usage::BOTH
            .into_iter()
            .filter(|authority| obstacle(request, found, *authority).is_some())
            .collect();
        self.members
            .iter()
            .filter(move |missing| !missing.pairs.iter().any(|usage| stuck.contains(usage)))
    }

    fn check_names(&self, org: &Org, problems: &mut Problems) {
        let members: Vec<Member<'_>> = Member::all(org).collect();
        let mut report = |checked: Result<(), String>, place: &Place| {
            if let Err(reason) = checked {
                let help = "change the name in crypto-config.yaml";
                problems.report_at(Code::InvalidSubjectName, place, reason, help);
            }
        };
        for &authority in &self.authorities {
            let profile = CertProfile::of_authority(org, authority);
            report(layout::check_name(&org.domain), &org.place);
            report(layout::check_name(&authority.ca_name(org)), &org.place);
            report(issue::check(&profile), &org.place);
        }
        for missing in &self.members {
            let member = members[missing.index];
            let place = match member {
                Member::Node(node) => &node.place,
                Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => &org.place,
            };
            report(layout::check_name(member.common_name()), place);
            for &usage in &missing.pairs {
                report(
                    issue::check(&CertProfile::of_member(org, member, usage)),
                    place,
                );
            }
        }
    }
}

/// The reason why a CA cannot issue, and the remedy.
pub(crate) struct Obstacle {
    pub reason: String,
    /// The remedy; `None` if it is to ask the CA itself, which depends on what the caller needs.
    pub help: Option<Advice>,
}

impl Obstacle {
    pub(crate) fn new(reason: impl Into<String>, help: impl Into<Advice>) -> Self {
        Self {
            reason: reason.into(),
            help: Some(help.into()),
        }
    }

    /// The obstacle of a CA that fabkube cannot use, but that can still issue and revoke by itself.
    pub(crate) fn elsewhere(reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            help: None,
        }
    }
}

/// The reason why an existing CA cannot issue.
fn obstacle(request: &KeyRequest<'_>, found: &StoredOrg, authority: Usage) -> Option<Obstacle> {
    let pair = found.authority(authority);
    match &pair.pair {
        Pair::WithKey(..) | Pair::Certificate(_) if !found.msp_knows_issuer(authority) => {
            Some(Obstacle::new(
                "the org's MSP does not contain this CA",
                "restore the org's own CA; or, to issue certificates with this new CA, add its \
             certificate to `cacerts` (TLS: `tlscacerts`) in the org's `msp` folder",
            ))
        }
        Pair::Certificate(_) if request.private_keys == PrivateKeys::Unopened => None,
        Pair::Certificate(_) => Some(
            match pair.encrypted.as_ref().map(|path| request.store.path(path)) {
                Some(encrypted) => Obstacle::new(
                    "the CA's private key is encrypted",
                    reader::decryption_help(&encrypted),
                ),
                None => Obstacle::elsewhere("the CA's private key was not found"),
            },
        ),
        Pair::WithKey(certificate, key) => Issuer::open(certificate, key)
            .err()
            .map(Obstacle::elsewhere),
        Pair::Missing | Pair::Broken => None,
    }
}
