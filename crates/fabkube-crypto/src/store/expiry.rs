//! Reports the certificates that have expired or will soon, with one command that renews them all.

use super::inventory::{CertificateEntry, EntryRole, org_entries};
use super::reader::StoredOrg;
use super::request::KeyRequest;
use crate::x509::issue;
use crate::x509::lifetime::{DateSelection, Lifetime};
use crate::x509::profile::Usage;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::shell_quoted;
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::zip;
use time::{Duration, OffsetDateTime};

/// The period in which one of the project's certificates is valid.
#[derive(Clone, Debug)]
pub struct CertificateValidity {
    /// The common name of the certificate's holder.
    pub holder: String,
    pub role: EntryRole,
    pub not_before: OffsetDateTime,
    pub not_after: OffsetDateTime,
    pub is_self_signed: bool,
}

impl CertificateValidity {
    /// The validity of a certificate in use; `None` if it is missing or revoked.
    pub fn of(entry: &CertificateEntry) -> Option<Self> {
        let certificate = entry.certificate.as_ref()?;
        (!entry.is_revoked).then(|| Self {
            holder: entry.name.clone(),
            role: entry.role,
            not_before: certificate.not_before,
            not_after: certificate.not_after,
            is_self_signed: certificate.subject == certificate.issuer,
        })
    }

    pub fn lifetime(&self) -> Lifetime {
        Lifetime {
            not_before: self.not_before,
            not_after: self.not_after,
            is_ca: matches!(self.role, EntryRole::Ca | EntryRole::NonIssuingCa),
        }
    }
}

/// The help that renews the `selected` certificates, which `selection` has chosen. Its command
/// names each CA among them, because no date selects a CA.
pub fn renewal_help<'a>(
    selection: DateSelection,
    selected: impl IntoIterator<Item = &'a CertificateValidity>,
) -> Advice {
    let mut arguments = format!("crypto renew {selection}");
    let mut foreign_cas = BTreeSet::new();
    for certificate in selected {
        if certificate.role == EntryRole::Ca && certificate.is_self_signed {
            arguments += &format!(" --ca {}", shell_quoted(&certificate.holder));
        } else if certificate.lifetime().is_ca {
            foreign_cas.insert(format!("`{}`", certificate.holder));
        }
    }

    let mut help = Advice::default();
    if !foreign_cas.is_empty() {
        let names: Vec<_> = foreign_cas.into_iter().collect();
        help += format!(
            "have the issuer of {} renew it, and replace its files (`fabkube explain \
             certificates`); then ",
            names.join(", ")
        );
    }
    help += advice!(
        "run {}, then {}",
        command::fabkube(arguments),
        command::apply()
    );
    help
}

/// The help for all `certificates` that need a warning. `custom_period` is the user's period for
/// warnings, which can begin before a certificate is due.
pub fn expiry_help(
    certificates: &[CertificateValidity],
    custom_period: Option<Duration>,
    now: OffsetDateTime,
) -> Advice {
    let warns_before_due = certificates.iter().any(|certificate| {
        let lifetime = certificate.lifetime();
        lifetime.needs_warning(custom_period, now) && !DateSelection::Due.includes(lifetime, now)
    });
    let selection = match custom_period {
        Some(period) if warns_before_due => DateSelection::Expiring(period),
        _ => DateSelection::Due,
    };
    let selected = certificates
        .iter()
        .filter(|certificate| selection.includes(certificate.lifetime(), now));
    renewal_help(selection, selected)
}

/// Reports all certificates that need a warning in one problem, with the code of the worst.
pub(crate) fn report_expiry(
    request: &KeyRequest<'_>,
    stored_orgs: &[StoredOrg],
    problems: &mut Problems,
) {
    let now = issue::now();
    let custom_period = request.network.monitoring.expiry_warning_period;
    let entries = zip(&request.network.orgs, stored_orgs)
        .flat_map(|(org, stored_org)| org_entries(org, stored_org, request.store));

    let mut certificates = Vec::new();
    let mut ending_by_code = BTreeMap::<Code, Vec<_>>::new();
    for entry in entries {
        let Some(certificate) = CertificateValidity::of(&entry) else {
            continue;
        };
        if let Some(code) = expiry_code(&entry, custom_period, now) {
            let ending = ending_by_code.entry(code).or_default();
            ending.push((certificate.not_after, entry));
        }
        certificates.push(certificate);
    }

    // The codes are ordered from the worst to the mildest. The help covers the milder ones too.
    let Some((code, mut ending)) = ending_by_code.pop_first() else {
        return;
    };
    ending.sort_by_key(|(not_after, _)| *not_after);
    let (first_end, first_entry) = &ending[0];
    let name = &first_entry.name;
    let day = first_end.date();
    let (verb, rest) = match code {
        Code::ExpiresSoon => ("expires", "soon after"),
        _ => ("expired", "since"),
    };
    let mut message = format!("the certificate of `{name}` {verb} on {day}");
    if ending.len() > 1 {
        let named_count = 1;
        message += &format!(",{} {rest}", and_more(ending.len(), named_count));
    }
    problems.push(
        Problem::new(code, message)
            .at(&Place::file(&first_entry.path))
            .help(expiry_help(&certificates, custom_period, now)),
    );
}

/// The code of a certificate that has expired or will soon; `None` if it needs no warning.
pub(crate) fn expiry_code(
    entry: &CertificateEntry,
    custom_period: Option<Duration>,
    now: OffsetDateTime,
) -> Option<Code> {
    let lifetime = CertificateValidity::of(entry)?.lifetime();
    if lifetime.not_after >= now {
        return lifetime
            .needs_warning(custom_period, now)
            .then_some(Code::ExpiresSoon);
    }

    let stops_nodes = match entry.role {
        EntryRole::Orderer | EntryRole::Peer | EntryRole::FabricCa | EntryRole::Chaincode => true,
        EntryRole::Ca => entry.usage == Usage::Tls,
        EntryRole::NonIssuingCa | EntryRole::Admin | EntryRole::Client => false,
    };
    Some(if stops_nodes {
        Code::NodeNotValidToday
    } else {
        Code::NotValidToday
    })
}
