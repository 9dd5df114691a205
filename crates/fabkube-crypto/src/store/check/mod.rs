//! Checks existing certificates: issuers, validity, names, and whether their private keys are here.

pub(crate) mod lock_file;
pub(crate) mod gitignore;
pub(crate) mod counted_twice;
pub(crate) mod orphans;
pub(crate) mod old_keys;
mod fabric_ca;
mod folder;
mod identity;
mod names;
mod others;
mod pair;
mod revoked;

use super::layout;
use super::missing::{FileSource, MissingMaterial, PublicFile, expected_usages};
use super::reader::{StoredMember, StoredOrg, StoredPair};
use super::request::{KeyRequest, KeyRequirement};
use crate::msp::chains::Authorities;
use crate::msp::folder::{MspFolder, PemFile};
use crate::msp::ou_config::OuConfig;
use crate::msp::revocations::Revocations;
use crate::x509::certificate::Certificate;
use crate::x509::issue;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{
    Code, Place, Problem, Problems, Severity, advice, command, help_with_new_network_hint,
};
use fabkube_network::{FabricVersion, NodeOus, Org};
use fabkube_project::store::Store;
use folder::{MspCheck, MspFinding};
pub(crate) use names::MissingSans;
pub use others::check_external_msp;
pub(crate) use pair::merge_missing_key_problems;
use pair::reissue_help;
use rayon::prelude::*;
use std::path::Path;
use time::OffsetDateTime;

/// The checks of one org's stored certificates, keys and MSP folders.
pub(crate) struct OrgCheck<'a> {
    store: &'a Store,
    key_requirement: KeyRequirement,
    checks_hosts: bool,
    org: &'a Org,
    stored_org: &'a StoredOrg,
    missing_material: &'a MissingMaterial,
    fabric_version: FabricVersion,
    now: OffsetDateTime,
    /// The org's own MSP, with the certificates that this run adds to it.
    planned_msp: MspFolder,
    /// The signing CAs of `planned_msp`.
    authorities: Authorities,
    /// `config.yaml` of the org's own MSP, which channels contain.
    ou_config: OuConfig,
    /// The problems found while reading `config.yaml`.
    ou_config_problems: Problems,
    /// The problems of the org's own MSP, of which members have copies.
    org_msp_findings: Vec<MspFinding>,
    revocations: Revocations,
}

impl<'a> OrgCheck<'a> {
    pub(crate) fn new(
        request: &KeyRequest<'a>,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        missing_material: &'a MissingMaterial,
    ) -> Self {
        let mut config_problems = Problems::new();
        let msp_dir = layout::org_msp_dir(org);
        let config_path = request.store.path(&msp_dir.join("config.yaml"));
        let ou_config = OuConfig::read(
            &config_path,
            stored_org.msp.config_yaml.as_ref(),
            &mut config_problems,
        );

        let fabric_version = request.network.fabric_version;
        let planned_msp = msp_with_planned_ca_certificates(org, stored_org, missing_material);
        let authorities = Authorities::from_msp(&planned_msp, Usage::Identity);
        let org_msp_findings = MspCheck {
            msp: &planned_msp,
            ou_config: &ou_config,
            will_get_admins: defines_admins(&missing_material.org_msp_files, &msp_dir),
            fabric_version,
        }
        .findings();

        Self {
            store: request.store,
            key_requirement: stored_org.resolve_key_requirement(request.private_keys),
            checks_hosts: request.checks_hosts,
            org,
            stored_org,
            missing_material,
            fabric_version,
            now: issue::now(),
            revocations: Revocations::from_msp(&planned_msp),
            planned_msp,
            authorities,
            ou_config,
            ou_config_problems: config_problems,
            org_msp_findings,
        }
    }

    /// Reports all problems of the org and its members.
    pub(crate) fn run(&self, problems: &mut Problems) {
        self.check_node_ous(problems);
        problems.extend(self.ou_config_problems.iter().cloned());
        self.report_org_msp_findings(problems);
        problems.extend(
            Usage::BOTH
                .into_iter()
                .filter_map(|usage| self.org_msp_lacks_ca_problem(usage)),
        );

        for usage in Usage::BOTH {
            self.check_ca_pair(usage, problems);
        }
        problems.extend(self.revoked_admin_problem());
        problems.extend(self.fabric_ca_problems());

        let members: Vec<_> = self.stored_org.members_of(self.org).enumerate().collect();
        let member_problems: Vec<Problem> = members
            .into_par_iter()
            .flat_map_iter(|(member_index, (member, stored_member))| {
                self.member_problems(member_index, member, stored_member)
            })
            .collect();
        problems.extend(member_problems);
    }

    fn check_ca_pair(&self, usage: Usage, problems: &mut Problems) {
        let pair = self.stored_org.ca_pair(usage);
        let validity_code = match usage {
            Usage::Identity => Code::NotValidToday,
            // An invalid TLS CA breaks connections, so report it like an invalid node certificate.
            Usage::Tls => Code::NodeNotValidToday,
        };
        if let Some(problem) = self.start_problem(pair, validity_code) {
            problems.push(problem);
        }
        if let Some(problem) = self.key_mismatch_problem(pair, Severity::Warning) {
            problems.push(problem);
        }
    }

    fn place(&self, pair: &StoredPair) -> Place {
        self.store.place(&pair.certificate_path)
    }

    fn check_node_ous(&self, problems: &mut Problems) {
        let msp_has_node_ous = self.ou_config.has_node_ous();
        // An MSP with neither NodeOUs nor `admincerts` is incomplete, but does not conflict.
        let msp_lists_admins = !self.stored_org.msp.admincerts.is_empty();
        let (setting, msp_state, help) = match self.org.node_ous {
            NodeOus::On if !msp_has_node_ous && msp_lists_admins => (
                "true",
                "without NodeOUs",
                advice!(
                    "add them with {} (`fabkube explain keys`), or set `EnableNodeOUs: false`",
                    command::fabkube("crypto renew --node-ous")
                ),
            ),
            NodeOus::Off if msp_has_node_ous => (
                "false",
                "with NodeOUs",
                advice!("set `EnableNodeOUs: true`, because fabkube uses the existing MSP"),
            ),
            _ => return,
        };

        let message = format!(
            "`EnableNodeOUs` of `{}` is {setting}, but its existing MSP was generated {msp_state}",
            self.org.domain
        );
        problems.push(
            Problem::new(Code::NodeOusDiffer, message)
                .at(&self.org.place)
                .at(&self.store.place(&layout::org_msp_dir(self.org)))
                .help(help_with_new_network_hint(help)),
        );
    }

    /// Reports the findings about the org's own MSP folder.
    fn report_org_msp_findings(&self, problems: &mut Problems) {
        let dir = layout::org_msp_dir(self.org);
        for finding in &self.org_msp_findings {
            let mut problem = self.finding_to_problem(finding, &dir);
            // If the file is a copy of a CA certificate, also point to the original.
            let affected_file = self
                .planned_msp
                .certificate_files()
                .find(|(folder, file)| Path::new(folder).join(&file.name) == finding.file);
            if let Some((_, file)) = affected_file {
                for usage in Usage::BOTH {
                    let ca_pair = self.stored_org.ca_pair(usage);
                    if ca_pair.certificate().is_some_and(|ca| ca.pem == file.bytes) {
                        problem = problem.at(&self.place(ca_pair));
                    }
                }
            }
            problems.push(problem);
        }
    }

    /// Checks that the org's own MSP folder contains the CA that issued to members.
    fn org_msp_lacks_ca_problem(&self, usage: Usage) -> Option<Problem> {
        let msp = &self.stored_org.msp;
        let [(roots_folder, _), _intermediates] = msp.ca_folders(usage);
        let roots_dir = layout::org_msp_dir(self.org).join(roots_folder);
        let planned_files = &self.missing_material.org_msp_files;
        let will_get_roots = planned_files
            .iter()
            .any(|file| file.path.starts_with(&roots_dir));
        if will_get_roots {
            return None;
        }

        let untrusted_certs: Vec<&Certificate> = self
            .stored_org
            .members_of(self.org)
            .filter(|(member, _)| usage == Usage::Identity || member.is_server())
            .filter_map(|(_, stored_member)| stored_member.pair(usage).certificate())
            .filter(|certificate| {
                !msp.has_issued(certificate, usage) && self.is_issued_by_org_ca(certificate, usage)
            })
            .collect();

        let first_cert = untrusted_certs.first()?;
        let shown_count = 1;
        let and_others = and_more(untrusted_certs.len(), shown_count);
        let message = format!(
            "`msp/{roots_folder}` does not contain the CA that issued the certificate of \
             `{}`{and_others}",
            first_cert.common_name
        );
        let help = "save the certificate of that CA in this folder, because channels trust only \
                    the CAs in the org's `msp` folder";
        Some(
            Problem::new(Code::MspWithoutCa, message)
                .at(&self.store.place(&roots_dir))
                .help(help),
        )
    }

    fn finding_to_problem(&self, finding: &MspFinding, dir: &Path) -> Problem {
        let place = self.store.place(&dir.join(&finding.file));
        Problem::new(finding.code, &finding.message)
            .at(&place)
            .help(&finding.help)
    }

    /// The problems of a member's own MSP folder that its org's folder does not have.
    fn member_msp_problems(
        &self,
        member: Member<'_>,
        stored_member: &StoredMember,
        planned_files: &[PublicFile],
    ) -> Vec<Problem> {
        if !member.has_msp() {
            return Vec::new();
        }
        let member_msp = &stored_member.msp;
        let org_msp = &self.stored_org.msp;
        let has_org_config = member_msp.config_yaml == org_msp.config_yaml;
        // A member's MSP is usually a copy of the org's MSP. It then needs no check of its own,
        // unless files are still to be added.
        let is_copy_of_org_msp = has_org_config
            && member_msp
                .certificate_files()
                .eq(org_msp.certificate_files());
        if self.missing_material.is_empty() && is_copy_of_org_msp {
            return Vec::new();
        }

        let dir = layout::member_msp_dir(self.org, member);
        let mut config_problems = Problems::new();
        let ou_config = if has_org_config {
            self.ou_config.clone()
        } else {
            let config_path = self.store.path(&dir.join("config.yaml"));
            OuConfig::read(
                &config_path,
                member_msp.config_yaml.as_ref(),
                &mut config_problems,
            )
        };
        let findings = MspCheck {
            msp: member_msp,
            ou_config: &ou_config,
            will_get_admins: defines_admins(planned_files, &dir),
            fabric_version: self.fabric_version,
        }
        .findings();

        let msp_problems = findings
            .iter()
            .filter(|finding| !self.org_msp_findings.contains(finding))
            .map(|finding| self.finding_to_problem(finding, &dir));
        config_problems
            .iter()
            .cloned()
            .chain(msp_problems)
            .map(|problem| downgraded_if_user(member, problem))
            .collect()
    }

    /// The problems of one member, whose index in [`MemberCert::all`] is `member_index`.
    pub(crate) fn member_problems(
        &self,
        member_index: usize,
        member: Member<'_>,
        stored_member: &StoredMember,
    ) -> Vec<Problem> {
        if expected_usages(self.org, self.stored_org, member, stored_member).is_empty() {
            return Vec::new();
        }
        if self.is_member_revoked(stored_member) {
            // The other checks do not matter for a revoked member.
            return self
                .revoked_member_problem(member, stored_member)
                .into_iter()
                .collect();
        }

        let files_to_generate = self
            .missing_material
            .incomplete_members
            .iter()
            .find(|incomplete_member| incomplete_member.index == member_index)
            .map(|incomplete_member| incomplete_member.missing_files.as_slice())
            .unwrap_or_default();
        let mut problems = self.member_msp_problems(member, stored_member, files_to_generate);
        if let Some(problem) = self.named_user_mismatch_problem(member, &stored_member.identity) {
            problems.push(problem);
        }
        for &usage in member.usages() {
            problems.extend(self.pair_problems(member, stored_member, usage, files_to_generate));
        }

        if self.checks_hosts {
            problems.extend(self.missing_sans_problem(member, &stored_member.tls));
            if let Member::Node(node) = member {
                problems.extend(self.prometheus_san_problem(node, &stored_member.tls));
            }
        }
        problems
    }

    /// The problems of a member's certificate and key for one usage.
    fn pair_problems(
        &self,
        member: Member<'_>,
        stored_member: &StoredMember,
        usage: Usage,
        planned_files: &[PublicFile],
    ) -> Vec<Problem> {
        let pair = stored_member.pair(usage);
        let validity_code = if member.is_server() {
            Code::NodeNotValidToday
        } else {
            Code::NotValidToday
        };
        let issuer_problem = self.unknown_issuer_problem(pair, usage).map(|problem| {
            // Flows sign as the administrator, so do not downgrade the administrator's problem.
            if member.is_org_admin() {
                problem
            } else {
                downgraded_if_user(member, problem)
            }
        });
        let is_issuer_known = issuer_problem.is_none();

        let mut check_results = vec![issuer_problem, self.start_problem(pair, validity_code)];
        if usage == Usage::Identity && member.has_hsm() {
            check_results.push(self.missing_hsm_cert_problem(member, pair));
        } else {
            check_results.push(self.private_key_problem(member, pair));
        }
        check_results.push(self.extended_usage_problem(member, pair, usage));
        if is_issuer_known {
            check_results.push(self.member_lacks_ca_problem(
                member,
                stored_member,
                usage,
                planned_files,
            ));
        }
        if usage == Usage::Identity {
            check_results.push(self.key_kind_problem(member, pair));
            if is_issuer_known {
                check_results.push(self.chain_or_role_problem(member, pair));
            }
        }
        check_results.into_iter().flatten().collect()
    }

    /// Whether one of the org's CAs issued a certificate.
    fn is_issued_by_org_ca(&self, certificate: &Certificate, usage: Usage) -> bool {
        let issuing_ca = self.stored_org.ca_pair(usage).certificate();
        certificate.is_issued_by_one_of(
            issuing_ca
                .into_iter()
                .chain(self.stored_org.msp.issuers(usage)),
        )
    }
}

/// The problem as it counts for a member: nodes run even if a user's certificates are wrong.
fn downgraded_if_user(member: Member<'_>, mut problem: Problem) -> Problem {
    if matches!(member, Member::User(_)) && problem.severity == Severity::Error {
        problem.severity = Severity::Warning;
    }
    problem
}

/// Whether one of these files names administrators in an MSP folder.
fn defines_admins(files: &[PublicFile], dir: &Path) -> bool {
    files.iter().any(|file| {
        file.path.starts_with(dir.join("admincerts")) || file.path == dir.join("config.yaml")
    })
}

/// An org's own MSP with the existing CA certificates that this run adds to it.
fn msp_with_planned_ca_certificates(
    org: &Org,
    stored_org: &StoredOrg,
    missing: &MissingMaterial,
) -> MspFolder {
    let mut msp = stored_org.msp.clone();
    let msp_dir = layout::org_msp_dir(org);
    for file in &missing.org_msp_files {
        let bytes = match &file.content {
            FileSource::Bytes(bytes) => Some(bytes),
            FileSource::CaCert(usage) => stored_org
                .ca_pair(*usage)
                .certificate()
                .map(|certificate| &certificate.pem),
            FileSource::MemberCert(_) => None,
        };
        let folder_name = file
            .path
            .parent()
            .and_then(|parent| parent.strip_prefix(&msp_dir).ok())
            .and_then(Path::to_str);
        let folder_files = folder_name.and_then(|folder_name| msp.folder_mut(folder_name));
        if let (Some(bytes), Some(folder_files)) = (bytes, folder_files) {
            let name = file.path.file_name().unwrap_or_default().to_string_lossy();
            folder_files.push(PemFile::new(name.into_owned(), bytes.clone()));
        }
    }
    msp
}
