//! Finds missing keys, certificates and MSP files, and checks whether they can be generated.

pub(crate) mod msp_files;

use super::layout;
use super::own_ca::{CertificateOrder, KeysToCertify};
use super::reader::{self, PairState, StoredMember, StoredOrg};
use super::request::{KeyRequest, KeyRequirement};
use crate::x509::issue::{self, Issuer};
use crate::x509::profile::{CertProfile, Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{
    Code, Place, Problem, Problems, advice, command, help_with_new_network_hint,
};
use fabkube_network::Org;
use msp_files::MspFiles;
use std::path::{Path, PathBuf};

/// The CAs, certificates and MSP files that an org lacks in the store.
#[derive(Debug, Default)]
pub(crate) struct MissingMaterial {
    /// The usages for which the org has no CA yet.
    pub usages_without_ca: Vec<Usage>,
    /// Members that lack something.
    pub incomplete_members: Vec<IncompleteMember>,
    /// The files that the org's own MSP folder lacks.
    pub org_msp_files: Vec<PublicFile>,
}

/// The certificates and public files that a member lacks in the store.
#[derive(Debug)]
pub(crate) struct IncompleteMember {
    /// The member's index in [`Member::all`].
    pub index: usize,
    /// The usages for which the member needs a new key and a certificate.
    pub missing_usages: Vec<Usage>,
    /// The public files that the member's folders `msp` and `tls` lack.
    pub missing_files: Vec<PublicFile>,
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
    CaCert(Usage),
    /// The signing certificate of the member at this index in [`Member::all`].
    MemberCert(usize),
}

/// The usages for which a member has a certificate, or has to get one. A certificate that nothing
/// needs is expected only if fabkube can generate it, so the result can be empty for a user.
pub(crate) fn expected_usages(
    org: &Org,
    stored_org: &StoredOrg,
    member: Member<'_>,
    stored_member: &StoredMember,
) -> Vec<Usage> {
    let is_new_member = stored_member.identity.lacks_certificate();
    let is_expected = |usage: &Usage| {
        let ca = stored_org.ca_pair(*usage);
        let can_generate = match &ca.state {
            // A missing CA is generated first, and a damaged one is reported.
            PairState::WithKey(..) | PairState::Missing | PairState::Broken => true,
            // If fabkube has generated the CA, its key exists somewhere, perhaps sealed.
            PairState::CertificateOnly(ca_cert) => {
                is_new_member && ca_cert.looks_generated_for(&org.domain)
            }
        };
        let has_certificate = !stored_member.pair(*usage).lacks_certificate();
        member.needs_certificate(*usage) || has_certificate || can_generate
    };

    // A user without an identity needs no TLS certificate either.
    if matches!(member, Member::User(_)) && !is_expected(&Usage::Identity) {
        return Vec::new();
    }
    member
        .usages()
        .iter()
        .copied()
        .filter(is_expected)
        .collect()
}

impl MissingMaterial {
    pub(crate) fn for_org(org: &Org, stored_org: &StoredOrg) -> Self {
        let usages_without_ca = Usage::BOTH
            .into_iter()
            .filter(|usage| stored_org.ca_pair(*usage).lacks_certificate())
            .collect();

        let msp_files = MspFiles::for_org(org, stored_org);
        let mut incomplete_members = Vec::new();
        for (member_index, (member, stored_member)) in stored_org.members_of(org).enumerate() {
            let usages = expected_usages(org, stored_org, member, stored_member);
            // A user who gets no certificates needs no MSP files either.
            if usages.is_empty() {
                continue;
            }
            let missing_usages: Vec<_> = usages
                .into_iter()
                .filter(|usage| member.usages_with_key_file().contains(usage))
                .filter(|usage| stored_member.pair(*usage).lacks_certificate())
                .collect();
            let missing_files =
                msp_files.missing_for_member(org, member_index, member, stored_member);
            if !missing_usages.is_empty() || !missing_files.is_empty() {
                incomplete_members.push(IncompleteMember {
                    index: member_index,
                    missing_usages,
                    missing_files,
                });
            }
        }

        Self {
            usages_without_ca,
            incomplete_members,
            org_msp_files: msp_files.missing_files,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.usages_without_ca.is_empty()
            && self.incomplete_members.is_empty()
            && self.org_msp_files.is_empty()
    }

    /// Reports every missing file, or only the folder if all of it is missing.
    pub(crate) fn report(&self, request: &KeyRequest<'_>, org: &Org, problems: &mut Problems) {
        let mut report_missing = |path: &Path, subject: &str| {
            let message = format!("{subject} is missing, and this command does not generate it");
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
        if self.lacks_all_pairs(&members) {
            let subject = format!("the crypto material of `{}`", org.domain);
            report_missing(&org.dir(), &subject);
            return;
        }

        for usage in &self.usages_without_ca {
            let path = layout::ca_cert_path(org, *usage);
            report_missing(&path, "the certificate of the CA");
        }
        for file in &self.org_msp_files {
            report_missing(&file.path, "the file");
        }
        for incomplete_member in &self.incomplete_members {
            let member = members[incomplete_member.index];
            let name = member.common_name();
            match incomplete_member.missing_usages.as_slice() {
                [] => {
                    for file in &incomplete_member.missing_files {
                        report_missing(&file.path, "the file");
                    }
                }
                [Usage::Identity] => report_missing(
                    &layout::certificate_path(org, member, Usage::Identity),
                    "the signing certificate",
                ),
                [Usage::Tls] => report_missing(
                    &layout::certificate_path(org, member, Usage::Tls),
                    "the TLS certificate",
                ),
                _both_usages => report_missing(
                    &layout::member_dir(org, member),
                    &format!("the crypto material of `{name}`"),
                ),
            }
        }
    }

    /// Whether both CAs and all pairs of the org's `members` are missing.
    fn lacks_all_pairs(&self, members: &[Member<'_>]) -> bool {
        let lacks_both_cas = self.usages_without_ca.len() == Usage::BOTH.len();
        let are_all_members_incomplete = self.incomplete_members.len() == members.len();
        let has_no_pair = |incomplete_member: &IncompleteMember| {
            let member = members[incomplete_member.index];
            incomplete_member.missing_usages.len() == member.usages().len()
        };
        lacks_both_cas
            && are_all_members_incomplete
            && self.incomplete_members.iter().all(has_no_pair)
    }

    /// Checks that everything missing can be generated: names must be valid, and CAs must be able
    /// to issue.
    pub(crate) fn check_can_generate(
        &self,
        request: &KeyRequest<'_>,
        org: &Org,
        stored_org: &StoredOrg,
        problems: &mut Problems,
    ) {
        self.check_names(org, problems);
        for usage in Usage::BOTH {
            let stored_ca = stored_org.ca_pair(usage);
            if matches!(stored_ca.state, PairState::Missing) {
                check_no_orphaned_certs(request, org, stored_org, usage, problems);
                continue;
            }

            let members: Vec<_> = stored_org.members_of(org).collect();
            let uncertified_members: Vec<_> = self
                .incomplete_members
                .iter()
                .filter(|incomplete_member| incomplete_member.missing_usages.contains(&usage))
                .map(|incomplete_member| members[incomplete_member.index])
                .collect();
            let Some((first_member, _)) = uncertified_members.first() else {
                continue;
            };
            let Some(obstacle) = issuing_obstacle(request, stored_org, usage) else {
                continue;
            };

            let external_ca_order = CertificateOrder {
                store: request.store,
                org,
                stored_org,
                usage,
                keys: KeysToCertify::New,
                san_retention: SanRetention::KeepOldHosts,
            };
            let external_ca_help = || external_ca_order.help(uncertified_members.iter().copied());
            let help = obstacle.help.unwrap_or_else(external_ca_help);
            let shown_count = 1;
            let and_others = and_more(uncertified_members.len(), shown_count);
            let message = format!(
                "the CA in the org's folder cannot issue a certificate for `{}`{and_others}: {}",
                first_member.common_name(),
                obstacle.reason
            );
            let certificate_places = uncertified_members
                .iter()
                .map(|(member, _)| layout::certificate_path(org, *member, usage))
                .map(|path| request.store.place(&path));
            problems.push(
                Problem::new(Code::CaCannotIssue, message)
                    .at(&request.store.place(&stored_ca.certificate_path))
                    .at_places(certificate_places)
                    .help(help),
            );
        }
    }

    /// The members for which everything missing can be generated.
    pub(crate) fn members_ready_to_generate(
        &self,
        request: &KeyRequest<'_>,
        stored_org: &StoredOrg,
    ) -> impl Iterator<Item = &IncompleteMember> {
        let blocked_usages: Vec<Usage> = Usage::BOTH
            .into_iter()
            .filter(|usage| issuing_obstacle(request, stored_org, *usage).is_some())
            .collect();
        self.incomplete_members
            .iter()
            .filter(move |incomplete_member| {
                !incomplete_member
                    .missing_usages
                    .iter()
                    .any(|usage| blocked_usages.contains(usage))
            })
    }

    fn check_names(&self, org: &Org, problems: &mut Problems) {
        let members: Vec<Member<'_>> = Member::all(org).collect();
        let mut report_if_invalid = |result: Result<(), String>, place: &Place| {
            if let Err(reason) = result {
                let help = "change the name in crypto-config.yaml";
                problems.report_at(Code::InvalidSubjectName, place, reason, help);
            }
        };

        for &usage in &self.usages_without_ca {
            let profile = CertProfile::for_ca(org, usage);
            report_if_invalid(layout::check_name(&org.domain), &org.place);
            report_if_invalid(layout::check_name(&usage.ca_name(org)), &org.place);
            report_if_invalid(issue::check_profile(&profile), &org.place);
        }
        for incomplete_member in &self.incomplete_members {
            let member = members[incomplete_member.index];
            let place = match member {
                Member::Node(node) => &node.place,
                Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => &org.place,
            };
            report_if_invalid(layout::check_name(member.common_name()), place);
            for &usage in &incomplete_member.missing_usages {
                report_if_invalid(
                    issue::check_profile(&CertProfile::for_member(org, member, usage)),
                    place,
                );
            }
        }
    }
}

/// The reason why a CA cannot issue, and the remedy.
pub(crate) struct IssuingObstacle {
    pub reason: String,
    /// The remedy; `None` if it is to ask the CA itself, which depends on what the caller needs.
    pub help: Option<Advice>,
}

impl IssuingObstacle {
    pub(crate) fn new(reason: impl Into<String>, help: impl Into<Advice>) -> Self {
        Self {
            reason: reason.into(),
            help: Some(help.into()),
        }
    }

    /// The obstacle of a CA that fabkube cannot use, but that can still issue and revoke by itself.
    pub(crate) fn needs_external_ca(reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            help: None,
        }
    }
}

/// The reason why an existing CA cannot issue.
fn issuing_obstacle(
    request: &KeyRequest<'_>,
    stored_org: &StoredOrg,
    usage: Usage,
) -> Option<IssuingObstacle> {
    let stored_ca = stored_org.ca_pair(usage);
    if stored_ca.certificate().is_some() && !stored_org.msp_accepts_issuing_ca(usage) {
        return Some(IssuingObstacle::new(
            "the org's MSP does not contain this CA",
            "restore the org's own CA; or, to issue certificates with this new CA, add its \
             certificate to `cacerts` (TLS: `tlscacerts`) in the org's `msp` folder",
        ));
    }

    match &stored_ca.state {
        // This run does not read private keys, so the CA's key may well exist.
        PairState::CertificateOnly(_) if request.private_keys == KeyRequirement::NeverRead => None,
        PairState::CertificateOnly(_) => Some(match &stored_ca.encrypted_key_path {
            Some(key_path) => IssuingObstacle::new(
                "the CA's private key is encrypted",
                reader::decryption_help(&request.store.path(key_path)),
            ),
            None => IssuingObstacle::needs_external_ca("the CA's private key was not found"),
        }),
        PairState::WithKey(certificate, key) => Issuer::new(certificate, key)
            .err()
            .map(IssuingObstacle::needs_external_ca),
        // A missing CA is generated, and a damaged one has been reported.
        PairState::Missing | PairState::Broken => None,
    }
}

/// Reports a missing CA whose certificates still exist, because a new CA would not match them.
fn check_no_orphaned_certs(
    request: &KeyRequest<'_>,
    org: &Org,
    stored_org: &StoredOrg,
    usage: Usage,
    problems: &mut Problems,
) {
    let Some(orphan) = stored_org
        .members
        .iter()
        .map(|member| member.pair(usage))
        .find(|pair| pair.certificate().is_some())
    else {
        return;
    };

    let message = format!(
        "a CA of `{}` is missing, but certificates that it issued exist",
        org.domain
    );
    let help = help_with_new_network_hint("restore the CA from a backup");
    let ca_place = request
        .store
        .place(&stored_org.ca_pair(usage).certificate_path);
    let orphan_place = request.store.place(&orphan.certificate_path);
    let places = [&ca_place, &orphan_place];
    problems.report_at_both(Code::CaCannotIssue, places, message, help);
}
