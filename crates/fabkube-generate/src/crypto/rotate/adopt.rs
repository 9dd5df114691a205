//! Accepts new keys that a company's own CA has certified. A pull request can put any certificate
//! into a member's folder, so a key counts only if the CA in the lock file has certified it for
//! this member's hosts and role.

use super::has_certified;
use super::pairs::{Holder, NewPair};
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::store::check::{Check, needed_names};
use crate::crypto::store::missing::Missing;
use crate::crypto::store::own_ca::{CertificateOrder, KeysToCertify};
use crate::crypto::store::reader::{Issued, StoredOrg};
use crate::crypto::store::request::{KeyRequest, PrivateKeys};
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::profile::{Member, Usage};
use crate::crypto::x509::reissue::OldNames;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem, Severity};
use fabkube_model::lock::OrgLock;
use fabkube_model::{advice, command};

/// A member that gets new keys from a CA whose private key is not in the store.
pub(super) struct Adoption<'a> {
    pub request: &'a KeyRequest<'a>,
    pub holder: Holder<'a>,
    pub found: &'a StoredOrg,
    pub known: &'a OrgLock,
    pub issued: &'a Issued,
    pub old_names: OldNames,
}

impl Adoption<'_> {
    /// The member's certificate for this usage, if its key is new to the project.
    pub(super) fn new_pair(&self, usage: Usage) -> Option<NewPair> {
        let certificate = self.holder.found.pair(usage).certificate()?;
        let key = &certificate.key_fingerprint;
        let is_new = match self.recorded_key(usage) {
            // Until the adoption is complete, the org's MSP still lists an old administrator.
            Some(recorded) => {
                recorded != key || (usage == Usage::Identity && self.is_listed_by_old_key())
            }
            // Without an entry in the lock file, only a valid old certificate shows the change.
            None if usage == Usage::Identity => {
                let revocations = Revocations::of(&self.found.msp);
                let old = self.old_certificates();
                old.iter().any(|old| !revocations.has(old))
            }
            None => false,
        };
        (is_new && !self.known.replaced.contains(key)).then(|| NewPair {
            usage,
            key: None,
            certificate: certificate.clone(),
        })
    }

    fn is_listed_by_old_key(&self) -> bool {
        let old = self.old_certificates();
        old.iter().any(|old| self.found.msp.lists_admin(old))
    }

    /// Whether the lock file has the member's key for this usage.
    pub(super) fn knows(&self, usage: Usage) -> bool {
        self.recorded_key(usage).is_some()
    }

    fn recorded_key(&self, usage: Usage) -> Option<&String> {
        let Self { known, .. } = self;
        let member = self.holder.member;
        let name = member.common_name();
        let holder = known.holders.get(name);
        let recorded = match usage {
            Usage::Identity if member.is_admin() => Some(&known.admin),
            Usage::Identity => known.signers.get(name).or(holder.map(|one| &one.key)),
            Usage::Tls => known.consenters.get(name).or(holder.map(|one| &one.tls)),
        };
        recorded.filter(|key| !key.is_empty())
    }

    /// The member's signing certificates in the org's folder that are for other keys than its
    /// present one. They are in `admincerts`, or in folders `renewed-…`.
    pub(super) fn old_certificates(&self) -> Vec<Certificate> {
        let name = self.holder.member.common_name();
        let holder = self.known.holders.get(name).into_iter();
        let recorded = holder.flat_map(|holder| &holder.certificates);
        let keys = recorded
            .map(|one| &one.key)
            .chain(self.recorded_key(Usage::Identity));
        let mut old = self.issued.of_holder(name);
        old.extend(keys.flat_map(|key| self.issued.of_key(key)));
        let present = self.holder.found.identity.fingerprint();
        old.retain(|one| {
            Some(&one.key_fingerprint) != present.as_ref()
                && self.found.msp.has_issued(one, Usage::Identity)
        });
        self.issued.with_same_keys(old)
    }

    /// The help that says which certificates to get from the CA for these usages, and what to do
    /// then.
    pub(super) fn order(&self, usages: &[Usage]) -> Advice {
        let Holder { org, member, found } = self.holder;
        let mut help = Advice::default();
        for &usage in usages {
            let order = CertificateOrder {
                store: self.request.store,
                org,
                found: self.found,
                usage,
                keys: KeysToCertify::New,
                old_names: self.old_names,
            };
            help += order.help([(member, found)]);
            help += "\n";
        }
        let again = format!("crypto renew --new-key --node {}", member.common_name());
        help += advice!("then adopt the new keys with {}", command::fabkube(again));
        help
    }

    /// The reasons to refuse these `adopted` pairs; empty if they fit the member.
    pub(super) fn refusals(&self, adopted: &[NewPair]) -> Vec<Problem> {
        let Holder { org, member, found } = self.holder;
        let name = member.common_name();
        let mut refusals = Vec::new();
        let mut refuse = |usage: Usage, reason: &str| {
            let message = format!("the new key of `{name}` cannot be adopted: {reason}");
            let place = self.request.store.place(&found.pair(usage).path);
            let problem = Problem::new(Code::CannotAdopt, message).at(&place);
            refusals.push(problem.help(self.order(&[usage])));
        };
        for pair in adopted {
            if let Some(reason) = self.flaw(pair) {
                refuse(pair.usage, &reason);
            }
        }
        if !refusals.is_empty() {
            return refusals;
        }

        // The usual checks find the rest: a missing private key, wrong dates, a revocation.
        let request = KeyRequest {
            private_keys: PrivateKeys::Required,
            checks_hosts: false,
            ..*self.request
        };
        let missing = Missing::of(org, self.found);
        let index = Member::all(org).position(|other| other.common_name() == name);
        let check = Check::new(&request, org, self.found, &missing);
        let mut problems = check.member(index.unwrap_or_default(), member, found);
        for problem in &mut problems {
            if problem.code == Code::WrongRole {
                problem.severity = Severity::Error;
            }
        }
        problems.retain(|problem| problem.severity == Severity::Error);
        problems
    }

    /// Why the certificate of a pair is not one for this member; `None` if it is.
    fn flaw(&self, pair: &NewPair) -> Option<String> {
        let Holder { org, member, .. } = self.holder;
        let NewPair {
            usage, certificate, ..
        } = pair;
        let pinned = match usage {
            Usage::Identity => &self.known.ca,
            Usage::Tls => &self.known.tlsca,
        };
        let authorities = self.found.authorities(*usage);
        let mut recorded = authorities
            .iter()
            .filter(|ca| ca.key_fingerprint == *pinned);
        if !recorded.any(|ca| has_certified(ca, certificate)) {
            return Some("the CA in `fabkube.lock` has not issued its certificate".to_owned());
        }

        let Member::Node(node) = member else {
            return None;
        };
        // Each user of a Fabric CA can ask for a TLS certificate with any host, but not with any
        // role.
        let wanted = node.role.as_str();
        if org.node_ous.has_roles(org.kind)
            && let Some(role) = certificate.role()
            && role != wanted
        {
            return Some(format!(
                "its certificate has the role `{role}`, not `{wanted}`"
            ));
        }
        let lacking = needed_names(member, certificate);
        if *usage == Usage::Tls && !lacking.is_empty() {
            let hosts = lacking.join("`, `");
            return Some(format!("its TLS certificate is not valid for `{hosts}`"));
        }
        None
    }
}
