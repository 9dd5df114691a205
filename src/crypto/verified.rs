//! Avoids verifying the same signatures in every run.
//!
//! `fabkube.lock` has a digest of each org's certificates and of the keys that signed them. It only says that these signatures are
//! valid, which cannot change over time. If the digest differs, they are verified again. Dates, names and private keys are checked in
//! every run, and `crypto verify` ignores the digest. It detects changed files, but anyone who can edit the lock file can forge it.

use super::certificate::Certificate;
use super::found::FoundOrg;
use super::plan::Usage;
use super::signature::Signed;
use crate::lock::{self, Lock};
use crate::network::Org;
use sha2::{Digest, Sha256};

/// The digest for the lock file. `None` unless all certificates of the org's nodes and users have a valid signature.
pub(super) fn digest(org: &Org, found: &FoundOrg) -> Option<String> {
    let all = issued(org, found)?;
    let is_valid = |one: &Issued<'_>| one.certificate.signed_by(&one.issuer) == Signed::Yes;
    all.iter().all(is_valid).then(|| digest_of(&all))
}

/// Marks the signatures of an org's nodes and users as valid, if the lock file has their digest.
pub(super) fn recall(org: &Org, found: &FoundOrg, lock: &Lock) {
    if let Some(known) = lock.orgs.get(&lock::key(&org.dir()))
        && let Some(all) = issued(org, found)
        && digest_of(&all) == known.verified
    {
        for one in all {
            one.certificate.signature.mark_valid(&one.issuer);
        }
    }
}

/// A certificate, and the CA that it names as its issuer.
struct Issued<'a> {
    certificate: &'a Certificate,
    issuer: Certificate,
}

/// The existing certificates of the org's nodes and users. `None` if one of them names no CA of the org.
fn issued<'a>(org: &Org, found: &'a FoundOrg) -> Option<Vec<Issued<'a>>> {
    let mut all = Vec::new();
    for usage in Usage::BOTH {
        let authorities = found.authorities(usage);
        // The other members depend on values.yaml, so the digest would change between deployments.
        let members = found.members.iter().take(org.nodes.len() + org.users.len());
        for certificate in members.filter_map(|member| member.pair(usage).certificate()) {
            let issuer = authorities.iter().find(|ca| certificate.names_issuer(ca))?;
            all.push(Issued {
                certificate,
                issuer: issuer.clone(),
            });
        }
    }
    Some(all)
}

/// DER starts with its length, and all fingerprints have the same length, so the parts need no separators.
fn digest_of(all: &[Issued<'_>]) -> String {
    let mut hash = Sha256::new();
    for one in all {
        hash.update(&one.certificate.der);
        hash.update(&one.issuer.key_fingerprint);
    }
    format!("sha256:{}", hex::encode(hash.finalize()))
}
