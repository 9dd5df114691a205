//! Renews a CA's own certificate, and finds all files that contain it.

use super::replace::{Replacement, is_of_same_line};
use super::{CertificateHolder, Renewal};
use crate::crypto::store::layout;
use crate::crypto::store::reader::{Pair, StoredCa, StoredOrg};
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::profile::{CertProfile, Usage};
use crate::crypto::x509::{bundle, reissue};
use fabkube_model::diag::{Code, Problem, Problems};
use fabkube_model::network::Org;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Whether an org's CA for this usage has this name, in the user's files or in its certificate. The
/// two can differ for a company's CA.
pub(super) fn is_called(name: &str, org: &Org, found: &StoredOrg, authority: Usage) -> bool {
    let own = found.authority(authority).certificate();
    authority.ca_name(org) == name || own.is_some_and(|own| own.common_name == name)
}

/// The usage of the org's first CA with this name; `None` if neither CA has the name.
pub(super) fn called(name: &str, org: &Org, found: &StoredOrg) -> Option<Usage> {
    Usage::BOTH
        .into_iter()
        .find(|&usage| is_called(name, org, found, usage))
}

impl Renewal<'_> {
    /// Renews an org's chosen CAs in memory, and returns their new certificates in the order of
    /// [`Usage::BOTH`]. `None` for a CA that was not chosen, or that cannot be renewed, which is
    /// reported.
    pub(super) fn authorities(
        &self,
        org: &Org,
        found: &StoredOrg,
        problems: &mut Problems,
    ) -> [Option<Certificate>; 2] {
        Usage::BOTH.map(|authority| {
            let name = authority.ca_name(org);
            let mut chosen = self.choice.authorities.iter();
            if !chosen.any(|name| is_called(name, org, found, authority)) {
                problems.extend(self.expiring(org, found, authority));
                return None;
            }
            let pair = found.authority(authority);
            let place = self.request.store.place(&pair.path);
            let renewed = match &pair.pair {
                Pair::WithKey(old, key) => reissue::renew_root_ca(
                    old,
                    key,
                    &CertProfile::of_authority(org, authority),
                    self.now,
                )
                .map(|new| (old, new)),
                Pair::Missing => Err("its certificate was not found".to_owned()),
                Pair::Certificate(_) | Pair::Broken => {
                    Err("its private key was not found".to_owned())
                }
            };
            match renewed {
                Ok((old, new)) => {
                    problems.push(self.old_ca_in_channels(old, authority).at(&place));
                    Some(new)
                }
                Err(reason) => {
                    let message = format!("the CA `{name}` cannot be renewed here: {reason}");
                    let help = "run this command on the machine that has the CA's key; if it is \
                                an intermediate CA, have its parent CA reissue the certificate for \
                                the same key, with the same subject and start date, and replace \
                                all copies of the old one in the `crypto-config` folder";
                    problems.report_at(Code::CaCannotIssue, &place, message, help);
                    None
                }
            }
        })
    }

    /// The problem of a CA that expires within the requested time.
    fn expiring(&self, org: &Org, found: &StoredOrg, authority: Usage) -> Option<Problem> {
        let pair = found.authority(authority);
        let end = pair.certificate()?.not_after;
        if end - self.now > self.choice.expiring? {
            return None;
        }
        let name = authority.ca_name(org);
        let day = end.date();
        let message = format!("the CA `{name}` of `{}` expires on {day}", org.domain);
        let help = advice!(
            "renew it with {}, then update the channels (`fabkube explain keys`)",
            command::fabkube(format!("crypto renew --ca {name}"))
        );
        let place = self.request.store.place(&pair.path);
        Some(
            Problem::new(Code::CaExpiresSoon, message)
                .at(&place)
                .help(help),
        )
    }

    /// The problem that channels still contain a renewed CA's old certificate, with help on when to
    /// update them.
    fn old_ca_in_channels(&self, old: &Certificate, authority: Usage) -> Problem {
        let has_ended = old.not_after <= self.now;
        let message = format!(
            "channels still contain the old certificate of the CA `{}`, which {} on {}",
            old.common_name,
            if has_ended { "expired" } else { "expires" },
            old.not_after.date()
        );
        let until = match (has_ended, authority) {
            (false, _) => "before that day",
            (true, Usage::Identity) => "now, because channels reject new identities until then",
            (true, Usage::Tls) => "now, because nodes of other orgs refuse connections until then",
        };
        Problem::new(Code::OldCaInChannels, message).help(advice!(
            "add the new certificate with {} {until}",
            command::apply()
        ))
    }
}

impl Replacement {
    /// The replacement of a CA's old certificate in every file of its org.
    pub(super) fn of_authority(
        org: &Org,
        found: &StoredOrg,
        authority: Usage,
        new: &Certificate,
    ) -> Option<Replacement> {
        let pair = found.authority(authority);
        let old = pair.certificate()?.clone();
        let copies: BTreeSet<PathBuf> = files(org, found)
            .into_iter()
            .filter(|(_, bytes)| bundle::holds(bytes, |other| is_of_same_line(&old, other)))
            .map(|(path, _)| path)
            .filter(|path| path != &pair.path)
            .collect();
        Some(Replacement {
            dir: org.dir(),
            name: authority.ca_name(org),
            path: pair.path.clone(),
            copies: copies.into_iter().collect(),
            admincerts: Vec::new(),
            holder: CertificateHolder::Authority(org.kind),
            new: new.clone(),
            old,
        })
    }
}

/// The path and the content of each file of an org that can contain a CA's certificate, including
/// chains after TLS certificates.
pub(super) fn files<'f>(org: &'f Org, found: &'f StoredOrg) -> Vec<(PathBuf, &'f [u8])> {
    let mut files: Vec<(PathBuf, &[u8])> = Vec::new();
    for authority in Usage::BOTH {
        let dir = layout::authority_dir(org, authority);
        let StoredCa {
            pair,
            folder_certificates: above,
        } = found.stored_ca(authority);
        for file in above {
            files.push((dir.join(&file.name), &file.bytes));
        }
        if let Some(certificate) = pair.certificate() {
            files.push((pair.path.clone(), &certificate.pem));
        }
    }
    for (dir, msp) in found.msps(org) {
        let of_chains = msp.signcerts.iter().map(|file| ("signcerts", file));
        for (folder, file) in msp.certificates().chain(of_chains) {
            files.push((dir.join(folder).join(&file.name), &file.bytes));
        }
    }
    for (member, found) in found.members_of(org) {
        if let Some(bytes) = &found.tls_ca {
            files.push((layout::tls_ca(org, member), bytes));
        }
        if let Some(certificate) = found.tls.certificate() {
            files.push((found.tls.path.clone(), &certificate.pem));
        }
    }
    files
}
