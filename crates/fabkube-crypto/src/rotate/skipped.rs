//! Reports the certificates that a renewal leaves to a person, with one message for each reason.

use super::authority::ca_has_name;
use super::{RenewalSelection, RenewalTask};
use crate::store::check::counted_twice::new_key_command;
use crate::store::expiry::{CertificateValidity, renewal_help, validities};
use crate::store::inventory::{EntryRole, org_entries};
use crate::store::reader::StoredOrg;
use crate::store::request::KeyRequest;
use crate::x509::issue;
use crate::x509::lifetime::DateSelection;
use fabkube_diagnostics::words::{and_more, count};
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use fabkube_network::Rule;
use std::collections::BTreeSet;
use std::iter::zip;

/// The selected certificates that a renewal does not replace.
#[derive(Default)]
pub(super) struct Skipped<'a> {
    /// The name of the CA of each certificate that was skipped because it already expires when its
    /// CA does. A renewal could not extend such a certificate.
    pub limiting_cas: Vec<String>,
    /// The signing certificates whose holder could sign twice for a rule after a renewal.
    pub counted_twice: Vec<(RenewalTask<'a>, &'a Rule)>,
    /// The certificates by which orderers identify a consenter.
    pub pinned_consenters: Vec<RenewalTask<'a>>,
    /// All other obstacles, such as a missing key of a CA, and warnings.
    pub problems: Problems,
}

impl Skipped<'_> {
    /// Adds to `problems` the warnings, and the errors that stop the run before it writes. Returns
    /// the errors that fail it after it has renewed the other certificates.
    pub(super) fn report(
        self,
        request: &KeyRequest<'_>,
        selection: &RenewalSelection<'_>,
        stored_orgs: &[StoredOrg],
        problems: &mut Problems,
    ) -> Vec<Problem> {
        let mut late_errors = Vec::new();
        if let Some(problem) = self.ending_cas_problem(request, selection, stored_orgs) {
            match problem.code {
                Code::CaExpiresSoon => problems.push(problem),
                _ => late_errors.push(problem),
            }
        }

        let has_named_member = self.counted_twice.iter().any(|(task, _)| {
            let names = selection.member_names;
            names.iter().any(|name| task.member.has_name(name))
        });
        if has_named_member {
            problems.extend(self.counted_twice_problem(request));
        } else {
            late_errors.extend(self.counted_twice_problem(request));
        }

        late_errors.extend(self.pinned_consenters_problem(request));
        if selection.by_date == Some(DateSelection::Due) {
            late_errors.extend(self.problems.iter().cloned());
            late_errors.extend(missing_certificates_problem(request, stored_orgs));
        } else {
            problems.append(self.problems);
        }
        late_errors
    }

    /// The problem of the CAs that end within the selected time, and that this run does not renew.
    fn ending_cas_problem(
        &self,
        request: &KeyRequest<'_>,
        selection: &RenewalSelection<'_>,
        stored_orgs: &[StoredOrg],
    ) -> Option<Problem> {
        let by_date = selection.by_date?;
        let now = issue::now();
        let mut ending_cas = Vec::new();
        let mut places = Vec::new();
        for (org, stored_org) in zip(&request.network.orgs, stored_orgs) {
            for entry in org_entries(org, stored_org, request.store) {
                let Some(ca) = CertificateValidity::of(&entry) else {
                    continue;
                };
                let is_renewed = ca.role == EntryRole::Ca
                    && selection
                        .ca_names
                        .iter()
                        .any(|name| ca_has_name(name, org, stored_org, entry.usage));
                // A long period, which selects all certificates, also includes new CAs.
                let ends_soon = by_date.includes(ca.lifetime(), now)
                    && DateSelection::Due.includes(ca.lifetime(), now);
                let is_ending =
                    ca.lifetime().is_ca && (ends_soon || self.limiting_cas.contains(&ca.holder));
                if is_ending && !is_renewed {
                    places.push(Place::file(&entry.path));
                    ending_cas.push(ca);
                }
            }
        }

        let (first_ca, place) = zip(&ending_cas, &places).min_by_key(|(ca, _)| ca.not_after)?;
        let verb = if first_ca.not_after > now {
            "expires"
        } else {
            "expired"
        };
        let day = first_ca.not_after.date();
        let mut message = format!("the CA `{}` {verb} on {day}", first_ca.holder);
        if ending_cas.len() > 1 {
            let named_count = 1;
            message += &format!(",{} soon after", and_more(ending_cas.len(), named_count));
        }
        if !self.limiting_cas.is_empty() {
            let certificates = count(self.limiting_cas.len(), "certificate");
            message += &format!("; skipped {certificates}, because none can outlive its CA");
        }

        let needs_person = by_date == DateSelection::Due || !self.limiting_cas.is_empty();
        let code = if needs_person {
            Code::CaNeedsRenewal
        } else {
            Code::CaExpiresSoon
        };
        let help = renewal_help(by_date, &ending_cas, &validities(request, stored_orgs), now);
        Some(Problem::new(code, message).at(place).help(help))
    }

    fn counted_twice_problem(&self, request: &KeyRequest<'_>) -> Option<Problem> {
        let (first_task, rule) = self.counted_twice.first()?;
        let named_count = 1;
        let message = format!(
            "`{}`{} cannot be renewed with the same key: the old and the new certificate would \
             count as two signers for `{rule}`",
            first_task.member.common_name(),
            and_more(self.counted_twice.len(), named_count)
        );
        let names = self
            .counted_twice
            .iter()
            .map(|(task, _)| task.member.common_name());
        let help = advice!(
            "run {}, which revokes the old one, then {}",
            new_key_command(names),
            command::apply()
        );
        let place = request.store.place(first_task.path);
        Some(
            Problem::new(Code::RenewalWouldCountTwice, message)
                .at(&place)
                .help(help),
        )
    }

    fn pinned_consenters_problem(&self, request: &KeyRequest<'_>) -> Option<Problem> {
        let first_task = self.pinned_consenters.first()?;
        let names: BTreeSet<_> = self
            .pinned_consenters
            .iter()
            .map(|task| task.member.common_name())
            .collect();
        let named_count = 1;
        let message = format!(
            "`{}`{} cannot be renewed with the same key: orderers of Fabric {} identify a \
             consenter by its whole certificate",
            first_task.member.common_name(),
            and_more(names.len(), named_count),
            request.network.fabric_version
        );
        let help = advice!(
            "upgrade Fabric (Raft: 1.4.9, 2.2.1 or later; BFT: 3.1.2 or later), and renew again; \
             or run {}, then {}",
            new_key_command(names.into_iter()),
            command::apply()
        );
        let place = request.store.place(first_task.path);
        Some(
            Problem::new(Code::RenewalBreaksConsenter, message)
                .at(&place)
                .help(help),
        )
    }
}

/// The problem of expected certificates that do not exist. They must not count as "nothing is due".
fn missing_certificates_problem(
    request: &KeyRequest<'_>,
    stored_orgs: &[StoredOrg],
) -> Option<Problem> {
    let places: Vec<_> = zip(&request.network.orgs, stored_orgs)
        .flat_map(|(org, stored_org)| org_entries(org, stored_org, request.store))
        .filter(|entry| entry.certificate.is_none())
        .map(|entry| Place::file(&entry.path))
        .collect();
    let place = places.first()?;
    let message = format!(
        "cannot renew {}",
        count(places.len(), "missing certificate")
    );
    let help = advice!(
        "restore the folder from git; for a new node or user, run {}",
        command::fabkube("render")
    );
    Some(
        Problem::new(Code::MissingKeys, message)
            .at(place)
            .help(help),
    )
}
