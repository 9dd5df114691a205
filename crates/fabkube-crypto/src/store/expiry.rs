//! Reports the certificates that have expired or will soon, with one command that renews them all.

use super::expired_ca::{start_under_expired_ca, time_shift_help, upgrade_for_expired_tls_ca};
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
use fabkube_network::FabricVersion;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::zip;
use time::{Duration, OffsetDateTime};

/// The period in which one of the project's certificates is valid.
#[derive(Clone, Debug)]
pub struct CertificateValidity {
    /// The common name of the certificate's holder.
    pub holder: String,
    /// The `Domain` of the holder's org.
    pub org: String,
    pub role: EntryRole,
    pub usage: Usage,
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
            org: entry.org.clone(),
            role: entry.role,
            usage: entry.usage,
            not_before: certificate.not_before,
            not_after: certificate.not_after,
            is_self_signed: certificate.subject == certificate.issuer,
        })
    }

    fn is_expired_tls_ca(&self, now: OffsetDateTime) -> bool {
        self.lifetime().is_ca && self.usage == Usage::Tls && self.not_after <= now
    }

    pub fn lifetime(&self) -> Lifetime {
        Lifetime {
            not_before: self.not_before,
            not_after: self.not_after,
            is_ca: matches!(self.role, EntryRole::Ca | EntryRole::NonIssuingCa),
        }
    }
}

/// The help that renews the `selected` ones of all `certificates`, which `selection` has chosen. Its
/// command names each CA among them, because no date selects a CA.
pub fn renewal_help<'a>(
    selection: DateSelection,
    selected: impl IntoIterator<Item = &'a CertificateValidity>,
    certificates: &[CertificateValidity],
    now: OffsetDateTime,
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
    help += advice!("run {}", command::fabkube(arguments));
    if let Some(steps) = time_shift_for_expired_cas(certificates, now) {
        help += advice!(";\nthen {}", steps);
    } else {
        help += advice!(", then {}", command::apply());
    }
    help
}

/// The help for all `certificates` that need a warning. `custom_period` is the user's period for
/// warnings, which can begin before a certificate is due.
pub fn expiry_help(
    certificates: &[CertificateValidity],
    custom_period: Option<Duration>,
    version: FabricVersion,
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
    let help = renewal_help(selection, selected, certificates, now);
    match upgrade_for_expired_tls_ca(version) {
        Some(upgrade) if certificates.iter().any(|ca| ca.is_expired_tls_ca(now)) => {
            advice!("{};\nthen {}", upgrade, help)
        }
        _ => help,
    }
}

/// The steps after a renewal if there are several orderers, and the TLS CAs of all have expired. If
/// only some have, `apply` finds out whether the others are a quorum.
pub(crate) fn time_shift_for_expired_cas(
    certificates: &[CertificateValidity],
    now: OffsetDateTime,
) -> Option<Advice> {
    let expired_ca_of = |org: &str| {
        let mut cas = certificates.iter();
        cas.find(|ca| ca.is_expired_tls_ca(now) && ca.org == org)
    };
    let cas_of_orderers: Vec<_> = certificates
        .iter()
        .filter(|leaf| leaf.role == EntryRole::Orderer && leaf.usage == Usage::Tls)
        .map(|leaf| expired_ca_of(&leaf.org))
        .collect::<Option<_>>()?;
    let ca = cas_of_orderers.iter().min_by_key(|ca| ca.not_after)?;
    let start = start_under_expired_ca(ca.lifetime());
    (cas_of_orderers.len() > 1).then(|| time_shift_help(start, ca.not_after, now))
}

/// The validity of each certificate in use.
pub(crate) fn validities(
    request: &KeyRequest<'_>,
    stored_orgs: &[StoredOrg],
) -> Vec<CertificateValidity> {
    zip(&request.network.orgs, stored_orgs)
        .flat_map(|(org, stored_org)| org_entries(org, stored_org, request.store))
        .filter_map(|entry| CertificateValidity::of(&entry))
        .collect()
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
    let version = request.network.fabric_version;
    problems.push(
        Problem::new(code, message)
            .at(&Place::file(&first_entry.path))
            .help(expiry_help(&certificates, custom_period, version, now)),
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
