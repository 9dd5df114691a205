//! Finds what stands in the way of a renewal, before anything is written.

use super::{Renewal, RenewalTask, authority};
use crate::store::layout;
use crate::store::reader::{StoredOrg, StoredPair};
use crate::x509::issue;
use crate::x509::profile::{CertProfile, Member, Usage};
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use fabkube_network::{NodeOus, Org};
use std::iter::zip;

/// The problem of a name on the command line that belongs to no node or user.
pub(super) fn unknown_member_problem(name: &str) -> Problem {
    Problem::new(Code::UnknownName, format!("unknown node or user `{name}`")).help(advice!(
        "use the common name (`peer0.org1.example.com`, `Admin@org1.example.com`) or the name of \
         a node, such as `org1-peer0`; {} prints the common names",
        command::fabkube("crypto list")
    ))
}

/// The problems of names after `--ca` that belong to no CA.
pub(super) fn unknown_ca_problems(
    names: &[String],
    orgs: &[Org],
    stored_orgs: &[StoredOrg],
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in names {
        if find_ca(name, orgs, stored_orgs).is_none() {
            let message = format!("unknown CA `{name}`");
            let place = Place::cli_option(&format!("--ca {name}"));
            let help = advice!(
                "use a common name that {} prints, such as `ca.org1.example.com` or \
                 `tlsca.org1.example.com`",
                command::fabkube("crypto list")
            );
            problems.push(
                Problem::new(Code::UnknownName, message)
                    .at(&place)
                    .help(help),
            );
        }
    }
    problems
}

fn find_ca<'f>(name: &str, orgs: &[Org], stored_orgs: &'f [StoredOrg]) -> Option<&'f StoredPair> {
    zip(orgs, stored_orgs).find_map(|(org, stored_org)| {
        let usage = authority::usage_of_ca_named(name, org, stored_org)?;
        Some(stored_org.ca_pair(usage))
    })
}

impl Renewal<'_> {
    /// Reports the names after `--node` and `--ca` that belong to no certificate.
    pub(super) fn check_names(&self, stored_orgs: &[StoredOrg], problems: &mut Problems) {
        let store = self.request.store;
        let orgs = &self.request.network.orgs;
        problems.extend(unknown_ca_problems(
            self.selection.ca_names,
            orgs,
            stored_orgs,
        ));

        for name in self.selection.member_names {
            let option_place = Place::cli_option(&format!("--node {name}"));
            if let Some(stored_ca) = find_ca(name, orgs, stored_orgs) {
                let message = format!("`{name}` is a CA, not a node or a user");
                let help = format!("to renew this CA, use `--ca '{name}'`");
                let places = [&option_place, &store.place(&stored_ca.certificate_path)];
                problems.report_at_both(Code::UnknownName, places, message, help);
                continue;
            }

            let named_member = zip(orgs, stored_orgs)
                .flat_map(|(org, stored_org)| stored_org.members_of(org))
                .find(|(member, _)| member.has_name(name));
            let Some((_, stored_member)) = named_member else {
                problems.push(unknown_member_problem(name).at(&option_place));
                continue;
            };
            let has_certificate = stored_member.identity.certificate().is_some()
                || stored_member.tls.certificate().is_some();
            if !has_certificate {
                let message = format!("`{name}` has no certificate to renew");
                let help = advice!(
                    "run {} to generate missing certificates",
                    command::fabkube("crypto generate")
                );
                let place = store.place(&stored_member.identity.certificate_path);
                problems.report_at(Code::UnknownName, &place, message, help);
            }
        }
    }

    /// Checks that an org can get NodeOUs, and that no administrator loses its rights: only the
    /// org's own administrator gets a role here.
    pub(super) fn check_can_enable_node_ous(
        &self,
        org: &Org,
        stored_org: &StoredOrg,
        problems: &mut Problems,
    ) {
        if org.node_ous == NodeOus::ClientsAndPeersOnly {
            let message = format!("the channels of `{}` are too old for NodeOUs", org.domain);
            let help = "first raise their capabilities to `V2_0` (`fabkube explain upgrade`), \
                        then run this command again";
            problems.report_at(Code::UnrecognizedAdmins, &org.place, message, help);
        }

        let org_admin_cert = stored_org
            .members_of(org)
            .find(|(member, _)| member.is_org_admin())
            .and_then(|(_, stored_member)| stored_member.identity.certificate());
        for file in &stored_org.msp.admincerts {
            let Ok(listed_cert) = file.certificate() else {
                continue;
            };
            let keeps_admin_role = match org_admin_cert {
                // The renewal adds the role to the org's `Admin` certificate if it has none.
                Some(admin_cert) if admin_cert.key_fingerprint == listed_cert.key_fingerprint => {
                    admin_cert.role().is_none_or(|role| role == "admin")
                }
                _ => listed_cert.role() == Some("admin"),
            };
            if !keeps_admin_role {
                let message = format!(
                    "the administrator `{}` would lose its rights, because its certificate lacks \
                     `OU=admin`",
                    listed_cert.common_name
                );
                let path = layout::org_msp_dir(org).join("admincerts").join(&file.name);
                let help = "have the org's CA reissue the certificate for the same key, with \
                            `OU=admin` as its only role, and replace it here and in `signcerts`; \
                            if this person is no longer an administrator, move the file out of \
                            `admincerts`";
                let place = self.request.store.place(&path);
                problems.report_at(Code::RefusedIdentity, &place, message, help);
            }
        }
    }

    /// Reports what prevents the renewal of one certificate: an invalid name, a TLS certificate of
    /// another server, or channels that would refuse the new certificate.
    pub(super) fn check_task(&self, task: &RenewalTask<'_>, problems: &mut Problems) {
        let place = self.request.store.place(task.path);
        let profile = CertProfile::for_member(task.org, task.member, task.usage);
        if let Err(reason) = issue::check_profile(&profile) {
            let help = "change the name in crypto-config.yaml";
            problems.report_at(Code::InvalidSubjectName, &place, reason, help);
        }
        Self::check_server_cert_holder(task, &place, problems);
        self.check_consenter_stays_accepted(task, &place, problems);
    }

    fn check_server_cert_holder(task: &RenewalTask<'_>, place: &Place, problems: &mut Problems) {
        // Refuse a certificate that was copied from another member: renewing it would add this
        // member's hosts, and let the other member impersonate this server.
        let name = task.member.common_name();
        let is_server_cert = task.usage == Usage::Tls && task.member.is_server();
        let identifies_member = task.old_cert.common_name == name
            || task.old_cert.is_valid_for_host(name)
            || task
                .member
                .dialled_hosts()
                .any(|host| task.old_cert.is_valid_for_host(host));
        if is_server_cert && !identifies_member {
            let message = format!(
                "`{name}` cannot be renewed: its TLS certificate is that of `{}`",
                task.old_cert.common_name
            );
            let help = advice!(
                "restore its own certificate, or run {}",
                command::fabkube(format!("crypto renew --new-key --node {name}"))
            );
            problems.report_at(Code::CaCannotIssue, place, message, help);
        }
    }

    fn check_consenter_stays_accepted(
        &self,
        task: &RenewalTask<'_>,
        place: &Place,
        problems: &mut Problems,
    ) {
        if self.is_pinned_by_certificate(task) {
            let version = self.request.network.fabric_version;
            let message = format!(
                "orderers of Fabric {version} identify the consenter `{}` by its old certificate, \
                 not only by its key",
                task.member.common_name()
            );
            let help = "upgrade Fabric first (Raft: 1.4.9, 2.2.1 or later; BFT: 3.1.2 or later); \
                        or renew one consenter at a time: put its new certificate into every \
                        channel with a config update, then restart it";
            problems.report_at(Code::PinnedConsenter, place, message, help);
        }

        if let Member::Node(node) = task.member
            && task.role_to_add.is_some()
            && self.request.network.is_signing_consenter(node.id)
        {
            let message = format!(
                "BFT channels would refuse the orderer `{}`, because they contain its certificate \
                 without a role",
                node.common_name
            );
            let help = "set `EnableNodeOUs: false` for this organization, because it already uses \
                        BFT";
            problems.report_at(Code::RefusedIdentity, place, message, help);
        }
    }

    /// Whether channels contain a consenter's certificate, and orderers compare all of it instead
    /// of only its key.
    pub(super) fn is_pinned_by_certificate(&self, task: &RenewalTask<'_>) -> bool {
        let features = self.request.network.fabric_version.features();
        let Some(org_lock) = self.request.org_lock(task.org) else {
            return false;
        };
        let (compares_only_keys, keys_by_consenter) = match task.usage {
            Usage::Tls => (
                features.raft_matches_by_public_key,
                &org_lock.consenter_tls_keys,
            ),
            Usage::Identity => (
                features.bft_matches_by_public_key,
                &org_lock.consenter_signing_keys,
            ),
        };
        let is_consenter = keys_by_consenter.contains_key(task.member.common_name());
        is_consenter && !compares_only_keys
    }
}
