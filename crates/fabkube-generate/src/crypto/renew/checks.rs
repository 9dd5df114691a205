//! Finds what stands in the way of a renewal, before anything is written.

use super::{Job, Renewal, authority};
use crate::crypto::found::FoundOrg;
use crate::crypto::issue;
use crate::crypto::layout;
use crate::crypto::plan::{Member, Profile, Usage};
use fabkube_model::diag::{Code, Place, Problem, Problems};
use fabkube_model::lock;
use fabkube_model::network::{NodeOus, Org};

/// The problem of a name on the command line.
pub(super) fn unknown(name: &str) -> Problem {
    Problem::new(Code::FK0601, format!("unknown node or user `{name}`")).help(
        "use the common name (`peer0.org1.example.com`, `Admin@org1.example.com`) or the name of \
         a node, such as `org1-peer0`; `fabkube crypto list` prints the common names",
    )
}

/// The same for `--ca`.
pub(super) fn unknown_authority(name: &str) -> Problem {
    Problem::new(Code::FK0601, format!("unknown CA `{name}`"))
        .at(&Place::option(&format!("--ca {name}")))
        .help(
            "use a common name that `fabkube crypto list` prints, such as `ca.org1.example.com` or \
             `tlsca.org1.example.com`",
        )
}

impl Renewal<'_> {
    /// Reports names that belong to no certificate.
    pub(super) fn check_names(&self, found: &[FoundOrg], problems: &mut Problems) {
        let network = self.request.network;
        let orgs = || network.orgs.iter().zip(found);
        let authority_called = |name: &str| {
            orgs().find_map(|(org, found)| {
                let is_it = |usage: &Usage| authority::is_called(name, org, found, *usage);
                Some(found.authority(Usage::BOTH.into_iter().find(is_it)?))
            })
        };
        for name in self
            .choice
            .authorities
            .iter()
            .filter(|name| authority_called(name).is_none())
        {
            problems.push(unknown_authority(name));
        }
        for name in self.choice.names {
            if let Some(pair) = authority_called(name) {
                problems.push(
                    Problem::new(
                        Code::FK0601,
                        format!("`{name}` is a CA, not a node or a user"),
                    )
                    .at(&Place::option(&format!("--node {name}")))
                    .at(&Place::file(&self.request.store.path(&pair.path)))
                    .help(format!("to renew this CA, use `--ca '{name}'`")),
                );
                continue;
            }
            let mut members = orgs().flat_map(|(org, found)| Member::all(org).zip(&found.members));
            match members.find(|(member, _)| member.is_called(name)) {
                Some((_, found))
                    if Usage::BOTH
                        .iter()
                        .any(|usage| found.pair(*usage).certificate().is_some()) => {}
                Some((_, found)) => problems.push(
                    Problem::new(
                        Code::FK0601,
                        format!("`{name}` has no certificate to renew"),
                    )
                    .at(&Place::file(&self.request.store.path(&found.identity.path)))
                    .help("run `fabkube crypto generate` to generate missing certificates"),
                ),
                None => problems.push(unknown(name).at(&Place::option(&format!("--node {name}")))),
            }
        }
    }

    /// Checks that an org can get NodeOUs, and that no administrator loses its rights: only the
    /// org's own administrator gets a role here.
    pub(super) fn check_roles(&self, org: &Org, found: &FoundOrg, problems: &mut Problems) {
        if org.node_ous == NodeOus::Early {
            let message = format!("the channels of `{}` are too old for NodeOUs", org.domain);
            problems.push(Problem::new(Code::FK0411, message).at(&org.place).help(
                "first raise their capabilities to `V2_0` (`fabkube explain upgrade`), then run \
                 this command again",
            ));
        }
        let own = Member::all(org)
            .zip(&found.members)
            .find(|(member, _)| matches!(member, Member::User(user) if user.admin))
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
                problems.push(
                    Problem::new(Code::FK0335, message)
                        .at(&Place::file(&self.request.store.path(&path)))
                        .help(
                            "have the org's CA reissue the certificate for the same key, with \
                             `OU=admin` as its only role, and replace it here and in `signcerts`; \
                             if this person is no longer an administrator, move the file out of \
                             `admincerts`",
                        ),
                );
            }
        }
    }

    pub(super) fn check(&self, job: &Job<'_>, problems: &mut Problems) {
        let place = Place::file(&self.request.store.path(job.path));
        if let Err(reason) = issue::check(&Profile::of_member(job.org, job.member, job.usage)) {
            problems.push(
                Problem::new(Code::FK0314, reason)
                    .at(&place)
                    .help("change the name in crypto-config.yaml"),
            );
        }
        if self.is_known_by_certificate(job) {
            let version = self.request.network.fabric_version;
            let message = format!(
                "orderers of Fabric {version} identify the consenter `{}` by its old certificate, \
                 not only by its key",
                job.member.common_name()
            );
            problems.push(Problem::new(Code::FK0347, message).at(&place).help(
                "upgrade Fabric first (Raft: 1.4.9, 2.2.1 or later; BFT: 3.1.2 or later); or \
                 renew one consenter at a time: put its new certificate into every channel with a \
                 config update, then restart it",
            ));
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
            problems.push(Problem::new(Code::FK0335, message).at(&place).help(
                "set `EnableNodeOUs: false` for this organization, because it already uses BFT",
            ));
        }
    }

    /// Whether channels contain a consenter's certificate, and orderers compare all of it instead
    /// of only its key.
    pub(super) fn is_known_by_certificate(&self, job: &Job<'_>) -> bool {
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
