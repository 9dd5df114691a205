//! Finds what stands in the way of a renewal, before anything is written.

use super::{Renewal, RenewalTask, authority};
use crate::crypto::store::layout;
use crate::crypto::store::reader::{StoredOrg, StoredPair};
use crate::crypto::x509::issue;
use crate::crypto::x509::profile::{CertProfile, Member, Usage};
use fabkube_model::diag::{Code, Place, Problem, Problems};
use fabkube_model::network::{NodeOus, Org};
use fabkube_model::{advice, command, lock};
use std::iter::zip;

/// The problem of a name on the command line that belongs to no node or user.
pub(super) fn unknown(name: &str) -> Problem {
    Problem::new(Code::UnknownName, format!("unknown node or user `{name}`")).help(advice!(
        "use the common name (`peer0.org1.example.com`, `Admin@org1.example.com`) or the name of \
         a node, such as `org1-peer0`; {} prints the common names",
        command::fabkube("crypto list")
    ))
}

/// The problems of names after `--ca` that belong to no CA.
pub(super) fn unknown_authorities(
    names: &[String],
    orgs: &[Org],
    found: &[StoredOrg],
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in names {
        if authority_called(name, orgs, found).is_none() {
            let message = format!("unknown CA `{name}`");
            let place = Place::option(&format!("--ca {name}"));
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

fn authority_called<'f>(
    name: &str,
    orgs: &[Org],
    found: &'f [StoredOrg],
) -> Option<&'f StoredPair> {
    zip(orgs, found)
        .find_map(|(org, found)| Some(found.authority(authority::called(name, org, found)?)))
}

impl Renewal<'_> {
    /// Reports the names after `--node` and `--ca` that belong to no certificate.
    pub(super) fn check_names(&self, found: &[StoredOrg], problems: &mut Problems) {
        let store = self.request.store;
        let orgs = &self.request.network.orgs;
        problems.extend(unknown_authorities(self.choice.authorities, orgs, found));
        for name in self.choice.names {
            let option = Place::option(&format!("--node {name}"));
            if let Some(pair) = authority_called(name, orgs, found) {
                let message = format!("`{name}` is a CA, not a node or a user");
                let help = format!("to renew this CA, use `--ca '{name}'`");
                let places = [&option, &store.place(&pair.path)];
                problems.report_at_both(Code::UnknownName, places, message, help);
                continue;
            }
            let mut members = zip(orgs, found).flat_map(|(org, found)| found.members_of(org));
            let Some((_, found)) = members.find(|(member, _)| member.is_called(name)) else {
                problems.push(unknown(name).at(&option));
                continue;
            };
            if found.identity.certificate().is_none() && found.tls.certificate().is_none() {
                let message = format!("`{name}` has no certificate to renew");
                let help = advice!(
                    "run {} to generate missing certificates",
                    command::fabkube("crypto generate")
                );
                let place = store.place(&found.identity.path);
                problems.report_at(Code::UnknownName, &place, message, help);
            }
        }
    }

    /// Checks that an org can get NodeOUs, and that no administrator loses its rights: only the
    /// org's own administrator gets a role here.
    pub(super) fn check_roles(&self, org: &Org, found: &StoredOrg, problems: &mut Problems) {
        if org.node_ous == NodeOus::Early {
            let message = format!("the channels of `{}` are too old for NodeOUs", org.domain);
            let help = "first raise their capabilities to `V2_0` (`fabkube explain upgrade`), \
                        then run this command again";
            problems.report_at(Code::UnrecognizedAdmins, &org.place, message, help);
        }
        let own = found
            .members_of(org)
            .find(|(member, _)| member.is_admin())
            .and_then(|(_, found)| found.identity.certificate());
        for file in &found.msp.admincerts {
            let Ok(listed) = file.certificate() else {
                continue;
            };
            let own = own.filter(|own| own.key_fingerprint == listed.key_fingerprint);
            let role = own.map_or(listed.role(), |own| own.role().or(Some("admin")));
            if role != Some("admin") {
                let message = format!(
                    "the administrator `{}` would lose its rights, because its certificate lacks \
                     `OU=admin`",
                    listed.common_name
                );
                let path = layout::org_msp(org).join("admincerts").join(&file.name);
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
    pub(super) fn check(&self, job: &RenewalTask<'_>, problems: &mut Problems) {
        let place = self.request.store.place(job.path);
        if let Err(reason) = issue::check(&CertProfile::of_member(job.org, job.member, job.usage)) {
            let help = "change the name in crypto-config.yaml";
            problems.report_at(Code::InvalidSubjectName, &place, reason, help);
        }
        // A renewal adds the holder's hosts, so a moved certificate could then act as this server.
        let name = job.member.common_name();
        if job.usage == Usage::Tls
            && !matches!(job.member, Member::User(_))
            && job.old.common_name != name
            && !job.old.is_valid_for_host(name)
            && !job
                .member
                .dialled()
                .any(|host| job.old.is_valid_for_host(host))
        {
            let message = format!(
                "`{name}` cannot be renewed: its TLS certificate is that of `{}`",
                job.old.common_name
            );
            let help = advice!(
                "restore its own certificate, or run {}",
                command::fabkube(format!("crypto renew --new-key --node {name}"))
            );
            problems.report_at(Code::CaCannotIssue, &place, message, help);
        }
        if self.is_known_by_certificate(job) {
            let version = self.request.network.fabric_version;
            let message = format!(
                "orderers of Fabric {version} identify the consenter `{}` by its old certificate, \
                 not only by its key",
                job.member.common_name()
            );
            let help = "upgrade Fabric first (Raft: 1.4.9, 2.2.1 or later; BFT: 3.1.2 or later); \
                        or renew one consenter at a time: put its new certificate into every \
                        channel with a config update, then restart it";
            problems.report_at(Code::PinnedConsenter, &place, message, help);
        }
        if let Member::Node(node) = job.member
            && job.role.is_some()
            && self.request.network.is_signing_consenter(node.id)
        {
            let message = format!(
                "BFT channels would refuse the orderer `{}`, because they contain its certificate \
                 without a role",
                node.common_name
            );
            let help = "set `EnableNodeOUs: false` for this organization, because it already uses \
                        BFT";
            problems.report_at(Code::RefusedIdentity, &place, message, help);
        }
    }

    /// Whether channels contain a consenter's certificate, and orderers compare all of it instead
    /// of only its key.
    pub(super) fn is_known_by_certificate(&self, job: &RenewalTask<'_>) -> bool {
        let features = self.request.network.fabric_version.features();
        let Some(known) = self.request.lock.orgs.get(&lock::key(&job.org.dir())) else {
            return false;
        };
        let (by_key, consenters) = match job.usage {
            Usage::Tls => (features.raft_knows_keys, &known.consenters),
            Usage::Identity => (features.bft_knows_keys, &known.signers),
        };
        !by_key && consenters.contains_key(job.member.common_name())
    }
}
