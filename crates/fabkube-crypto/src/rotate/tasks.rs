//! Chooses the certificates of an org's members that a renewal replaces.

use super::skipped::Skipped;
use super::{Renewal, RenewalTask, RenewedCas, has_verifiably_signed, is_revoked, open_issuer};
use crate::msp::ou_config::OuConfig;
use crate::store::check::MissingSans;
use crate::store::check::counted_twice::rule_counting_twice;
use crate::store::missing::IssuingObstacle;
use crate::store::own_ca::{CertificateOrder, KeysToCertify};
use crate::store::reader::{StoredMember, StoredOrg};
use crate::x509::certificate::Certificate;
use crate::x509::issue::{self, Issuer};
use crate::x509::lifetime::DateSelection;
use crate::x509::profile::{CertProfile, Member, Usage};
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use fabkube_network::{NodeOus, Org, OrgKind};
use std::path::Path;
use std::sync::Arc;

impl<'a> Renewal<'a> {
    /// The certificates of an org's members to renew, each with its CA. A CA that is renewed in the
    /// same run issues with its new certificate.
    pub(super) fn plan_tasks(
        &self,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        renewed_cas: &RenewedCas,
        skipped: &mut Skipped<'a>,
    ) -> Vec<(RenewalTask<'a>, Arc<Issuer>)> {
        let tasks = self.possible_tasks(org, stored_org, renewed_cas, skipped);
        let renews_due_cert = self.is_unattended()
            && tasks
                .iter()
                .any(|(task, _)| DateSelection::Due.includes(task.old_cert.lifetime(), self.now));
        if !renews_due_cert {
            return tasks;
        }

        // Also renew the certificates that will be due next, so that nodes restart only once. They
        // are not due yet, so those that cannot be renewed are skipped without an error.
        let early_renewal = Renewal {
            renews_early: true,
            ..*self
        };
        early_renewal.possible_tasks(org, stored_org, renewed_cas, &mut Skipped::default())
    }

    /// The selected certificates that can be renewed. The others are added to `skipped`.
    fn possible_tasks(
        &self,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        renewed_cas: &RenewedCas,
        skipped: &mut Skipped<'a>,
    ) -> Vec<(RenewalTask<'a>, Arc<Issuer>)> {
        self.report_revoked_members(org, stored_org, &mut skipped.problems);

        let mut tasks = Vec::new();
        for usage in Usage::BOTH {
            let renewed_ca = renewed_cas.get(usage);
            let mut selected_tasks = self.selected_tasks(org, stored_org, usage);
            selected_tasks.retain(|task| self.changes_end(task, renewed_ca, skipped));
            if selected_tasks.is_empty() {
                continue;
            }
            let issuer = match open_issuer(org, stored_org, usage, renewed_ca) {
                Ok(issuer) => Arc::new(issuer),
                Err(obstacle) => {
                    self.report_obstacle(obstacle, &selected_tasks, &mut skipped.problems);
                    continue;
                }
            };

            for task in selected_tasks {
                if self.is_safe(&task, &issuer, skipped) {
                    tasks.push((task, issuer.clone()));
                }
            }
        }
        tasks
    }

    /// Whether the renewal changes a certificate's end, or has another purpose.
    fn changes_end(
        &self,
        task: &RenewalTask<'a>,
        renewed_ca: Option<&Certificate>,
        skipped: &mut Skipped<'a>,
    ) -> bool {
        let stored_ca = task.stored_org.ca_pair(task.usage).certificate();
        let Some(ca) = renewed_ca.or(stored_ca) else {
            return true;
        };
        if !task.is_only_ending {
            return true;
        }

        let profile = CertProfile::for_member(task.org, task.member, task.usage);
        let old_end = task.old_cert.not_after;
        let new_end = issue::leaf_end(ca, &profile, self.now).min(ca.not_after);
        let is_limited_by_ca = new_end == ca.not_after && new_end <= old_end.max(self.now);
        if is_limited_by_ca && renewed_ca.is_none() {
            skipped.limiting_cas.push(task.usage.ca_name(task.org));
        }
        !is_limited_by_ca && new_end != old_end
    }

    /// Whether a plain renewal of this certificate does no harm.
    fn is_safe(&self, task: &RenewalTask<'a>, issuer: &Issuer, skipped: &mut Skipped<'a>) -> bool {
        if !has_verifiably_signed(&issuer.certificate, task.old_cert) {
            let path = self.request.store.path(task.path);
            let problem = issued_by_other_ca_problem(task.old_cert, &path);
            skipped.problems.push(problem);
            return false;
        }

        // NodeOUs reject the old certificate if only the new one has a role.
        let old_cert_stays_valid = task.usage == Usage::Identity && task.role_to_add.is_none();
        if old_cert_stays_valid
            && let Some(rule) = rule_counting_twice(self.multi_signer_rules, task.org, task.member)
        {
            skipped.counted_twice.push((*task, rule));
            return false;
        }
        if self.is_unattended() && self.is_pinned_by_certificate(task) {
            skipped.pinned_consenters.push(*task);
            return false;
        }

        let mut task_problems = Problems::new();
        self.check_task(task, &mut task_problems);
        let is_safe = !task_problems.has_errors();
        skipped.problems.append(task_problems);
        is_safe
    }

    /// Whether the run must do without a person, who could follow a warning.
    pub(super) fn is_unattended(&self) -> bool {
        self.selection.by_date == Some(DateSelection::Due)
    }

    /// Reports why the CA that all of `tasks` share cannot issue their certificates.
    fn report_obstacle(
        &self,
        obstacle: IssuingObstacle,
        tasks: &[RenewalTask<'a>],
        problems: &mut Problems,
    ) {
        let Some(first_task) = tasks.first() else {
            return;
        };
        let RenewalTask {
            org,
            stored_org,
            usage,
            ..
        } = *first_task;

        let first_name = first_task.member.common_name();
        let named_count = 1;
        let and_others = and_more(tasks.len(), named_count);
        let message = format!(
            "`{first_name}`{and_others} cannot be renewed: {}",
            obstacle.reason
        );
        let help = obstacle.help.unwrap_or_else(|| {
            let external_ca_order = CertificateOrder {
                store: self.request.store,
                org,
                stored_org,
                usage,
                keys: KeysToCertify::Current,
                san_retention: self.selection.san_retention,
            };
            external_ca_order.help(tasks.iter().map(|task| (task.member, task.stored_member)))
        });
        let place = self
            .request
            .store
            .place(&stored_org.ca_pair(usage).certificate_path);
        problems.report_at(Code::CaCannotIssue, &place, message, help);
    }

    /// The chosen certificates of an org's members for one usage, except those of revoked keys.
    fn selected_tasks(
        &self,
        org: &'a Org,
        stored_org: &'a StoredOrg,
        usage: Usage,
    ) -> Vec<RenewalTask<'a>> {
        let adds_roles = usage == Usage::Identity && self.enables_node_ous(org, stored_org);
        let mut tasks = Vec::new();
        for (member, stored_member) in stored_org.members_of(org) {
            let pair = stored_member.pair(usage);
            let Some(old_cert) = pair.certificate() else {
                continue;
            };
            let is_renewable =
                member.usages().contains(&usage) && !is_revoked(stored_org, stored_member);
            if !is_renewable {
                continue;
            }
            let has_role_of_other_node = self.selection.adds_missing_roles
                && org.kind == OrgKind::Peer
                && matches!(member, Member::Node(_))
                && matches!(old_cert.role(), Some("peer" | "orderer"))
                && old_cert.role() != Some(member.role(org.node_ous));
            let needs_role = (adds_roles && old_cert.role().is_none())
                || (usage == Usage::Identity && has_role_of_other_node);
            let is_requested = needs_role || self.is_requested(stored_org, member, old_cert, usage);
            if is_requested || self.is_selected_by_date(old_cert) {
                tasks.push(RenewalTask {
                    org,
                    stored_org,
                    member,
                    stored_member,
                    usage,
                    role_to_add: needs_role.then(|| member.role(org.node_ous)),
                    is_only_ending: !is_requested,
                    old_cert,
                    path: &pair.certificate_path,
                });
            }
        }
        tasks
    }

    /// Reports revoked members that the user has named, or that the network needs.
    fn report_revoked_members(&self, org: &Org, stored_org: &StoredOrg, problems: &mut Problems) {
        for (member, stored_member) in stored_org.members_of(org) {
            if !is_revoked(stored_org, stored_member) {
                continue;
            }
            let has_selected_cert =
                self.is_selected(stored_org, member, stored_member, Usage::Identity)
                    || self.is_selected(stored_org, member, stored_member, Usage::Tls);
            let needs_renewal = self.is_selected_by_name(member)
                || (member.is_node_or_admin() && has_selected_cert);
            if needs_renewal {
                let name = member.common_name();
                let message =
                    format!("the key of `{name}` is revoked, so it gets no new certificate");
                let help = advice!(
                    "run {}",
                    command::fabkube(format!("crypto renew --new-key --node {name}"))
                );
                let place = self
                    .request
                    .store
                    .place(&stored_member.identity.certificate_path);
                problems.report_at(Code::RevokedButNeeded, &place, message, help);
            }
        }
    }

    /// Whether to switch an org to NodeOUs. Its MSP changes last, so that a killed run can be
    /// repeated.
    pub(super) fn enables_node_ous(&self, org: &Org, stored_org: &StoredOrg) -> bool {
        self.selection.adds_missing_roles
            && org.node_ous != NodeOus::Off
            && !stored_org.msp.cacerts.is_empty()
            && !OuConfig::parse_or_default(stored_org.msp.config_yaml.as_ref()).has_node_ous()
    }

    fn is_selected(
        &self,
        stored_org: &StoredOrg,
        member: Member<'_>,
        stored_member: &StoredMember,
        usage: Usage,
    ) -> bool {
        stored_member.pair(usage).certificate().is_some_and(|cert| {
            self.is_selected_by_date(cert) || self.is_requested(stored_org, member, cert, usage)
        })
    }

    fn is_selected_by_date(&self, certificate: &Certificate) -> bool {
        let lifetime = certificate.lifetime();
        let by_date = self.selection.by_date;
        by_date.is_some_and(|selection| selection.includes(lifetime, self.now))
            || (self.renews_early && lifetime.is_half_over(self.now))
    }

    /// Whether a certificate is selected whatever its date is.
    fn is_requested(
        &self,
        stored_org: &StoredOrg,
        member: Member<'_>,
        certificate: &Certificate,
        usage: Usage,
    ) -> bool {
        // Without the CA's key, the user has to order the certificate from an external CA. That is
        // not worth the effort for optional names.
        let has_ca_key = stored_org.ca_pair(usage).key().is_some();
        let mut sans_to_add = MissingSans::find(member, certificate);
        if !has_ca_key {
            sans_to_add.optional.clear();
        }
        let needs_more_sans =
            self.selection.adds_missing_sans && usage == Usage::Tls && !sans_to_add.is_empty();
        needs_more_sans || self.is_selected_by_name(member)
    }

    fn is_selected_by_name(&self, member: Member<'_>) -> bool {
        self.selection
            .member_names
            .iter()
            .any(|name| member.has_name(name))
    }
}

/// The problem of a certificate from another CA than the org's own. Only the CA that issued a
/// certificate may renew it, because the MSP may not contain another CA's chain.
fn issued_by_other_ca_problem(old_cert: &Certificate, path: &Path) -> Problem {
    let message = format!(
        "`{}` cannot be renewed here: it was issued by another CA, whose key is not here",
        old_cert.common_name
    );
    Problem::new(Code::CaCannotIssue, message)
        .at(&Place::file(path))
        .help(
            "put the certificate and the key of the CA that issued it into the org's `ca` or \
             `tlsca`; or have that CA reissue it for the same key, for NodeOUs with the OU of its \
             role: `admin`, `client`, `orderer` or `peer`",
        )
}
