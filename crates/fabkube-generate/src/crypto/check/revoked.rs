//! Checks that the network uses no revoked certificate, and that named users have the rights that
//! the files give them.

use super::Check;
use crate::crypto::found::{FoundMember, FoundPair};
use crate::crypto::layout;
use crate::crypto::plan::Member;
use fabkube_model::diag::{Code, Place, Problem, Severity};

fn new_key(name: &str) -> String {
    format!("run `fabkube crypto renew --new-key --node {name}`")
}

impl Check<'_> {
    /// All problems of a member, if it is revoked. An ordinary user has none: that is what was
    /// wanted.
    pub(super) fn revoked(&self, member: Member<'_>, found: &FoundMember) -> Option<Vec<Problem>> {
        let (certificate, name) = (found.identity.certificate()?, member.common_name());
        if !self.revocations.has(certificate) {
            // One checkout has revoked the key, and another has renewed its certificate.
            return self
                .found
                .revoked
                .has_key(&certificate.key_fingerprint)
                .then(|| {
                    let message = format!(
                        "the key of `{name}` is revoked, but has another certificate that is \
                         still valid"
                    );
                    let help = match member.is_essential() {
                        true => new_key(name),
                        false => format!("run `fabkube crypto revoke {name}`"),
                    };
                    vec![
                        Problem::new(Code::FK0370, message)
                            .at(&self.place(&found.identity))
                            .help(help),
                    ]
                });
        }
        let mut problem = Problem::new(
            Code::FK0370,
            format!("the certificate of `{name}` is revoked"),
        );
        // Nodes run without an administrator, unless they list it. `apply` refuses.
        if !member.is_server() && !self.org.node_ous.lists_admins() {
            problem.severity = Severity::Warning;
        }
        let problem = problem.at(&self.place(&found.identity)).help(new_key(name));
        Some(
            member
                .is_essential()
                .then_some(problem)
                .into_iter()
                .collect::<Vec<_>>(),
        )
    }

    /// Fabric refuses an MSP that lists a revoked administrator (`fabric/msp/mspimplsetup.go`,
    /// `postSetupV142`).
    pub(super) fn revoked_administrators(&self) -> Option<Problem> {
        if self.found.msp.crls.is_empty() {
            return None;
        }
        let members = || Member::all(self.org).zip(&self.found.members);
        let of_nodes = members().filter(|(member, _)| member.is_server());
        let of_nodes =
            of_nodes.map(|(member, found)| (layout::member_msp(self.org, member), &found.msp));
        let mut folders = [(layout::org_msp(self.org), &self.found.msp)]
            .into_iter()
            .chain(of_nodes);
        // The certificate of `Admin` is reported with it.
        let essential = members().filter(|(member, _)| member.is_essential());
        let own: Vec<_> = essential
            .filter_map(|(_, found)| found.identity.certificate())
            .collect();
        folders.find_map(|(dir, msp)| {
            let (file, listed) = msp.admincerts.iter().find_map(|file| {
                let listed = file.certificate().ok()?;
                (self.revocations.has(listed)
                    && !own.iter().any(|certificate| certificate.is_same_as(listed)))
                .then_some((file, listed))
            })?;
            let path = self.store.path(&dir.join("admincerts").join(&file.name));
            let message = format!(
                "the administrator `{}` is revoked, so Fabric would refuse this MSP",
                listed.common_name
            );
            let help = format!(
                "remove it from all MSPs with `fabkube crypto revoke {}`",
                path.display()
            );
            Some(
                Problem::new(Code::FK0370, message)
                    .at(&Place::file(&path))
                    .help(help),
            )
        })
    }

    /// A certificate keeps its role and its attributes until it is revoked.
    pub(super) fn named_user(&self, member: Member<'_>, pair: &FoundPair) -> Option<Problem> {
        let (named, certificate) = member.named().zip(pair.certificate())?;
        // A Fabric CA adds attributes of its own.
        let attributes = certificate.attributes.iter();
        let attributes = attributes
            .filter(|(key, _)| !key.starts_with("hf.") || named.attributes.contains_key(*key));
        let what = if !attributes.eq(&named.attributes) {
            "other attributes"
        } else if certificate
            .role()
            .is_some_and(|role| role != named.role.as_str())
        {
            "another role"
        } else {
            return None;
        };
        let name = member.common_name();
        let message = format!("the certificate of `{name}` has {what} than values.yaml");
        let help = format!("{}, which also revokes the old certificate", new_key(name));
        Some(
            Problem::new(Code::FK0373, message)
                .at(&named.place)
                .at(&self.place(pair))
                .help(help),
        )
    }
}
