//! Plans and the status for a channel that still has an expired CA.

use super::*;
use fabkube_crypto::{CertificateValidity, EntryRole, ExpiredCa, Usage};
use fabkube_reconcile::status::{Cause, Status};
use time::{Duration, OffsetDateTime};

const CA_END: OffsetDateTime = OffsetDateTime::UNIX_EPOCH;
const REFUSED: [Code; 1] = [Code::ExpiredCaInChannel];

fn expired_ca(usage: Usage) -> ExpiredCa {
    ExpiredCa {
        msp_id: "o".into(),
        name: "ca.example.com".into(),
        usage,
        key_fingerprint: "ca".into(),
        not_after: CA_END,
    }
}

/// A network whose nodes must restart, a day after the orderers' CAs have expired. The files have
/// renewed CAs, and certificates that start at `start`.
fn renewed(start: OffsetDateTime) -> Case {
    let mut case = Case::new(|world| world.files.setting += 1);
    let org = &mut case.input.desired.orgs[0];
    org.msp_id = "o".into();
    org.admin = "admin".into();

    let project = &mut case.input.project;
    project.expired_cas = Usage::BOTH.map(expired_ca).into();
    for holder in ["admin", "o0", "o1", "o2"] {
        project
            .certificates
            .extend(Usage::BOTH.map(|usage| CertificateValidity {
                holder: holder.into(),
                org: "o".into(),
                role: EntryRole::Orderer,
                usage,
                not_before: start,
                not_after: CA_END + Duration::days(999),
                is_self_signed: false,
            }));
    }
    case.observed.time = Some(CA_END + Duration::DAY);
    case.observed.channels.get_mut("one").unwrap().expired_cas = project.expired_cas.clone();
    case
}

impl Case {
    fn shift_clocks(&mut self, hours: i64) {
        let shifts = ["o0", "o1", "o2"].map(|name| (key(name), Duration::hours(hours)));
        self.input.project.tls_time_shifts = shifts.into();
    }

    fn refusal_text(&mut self) -> String {
        assert_eq!(self.refusals(), REFUSED);
        self.plan().refusals[0].to_string()
    }

    /// Makes the channel unreadable, because each node answers with `error`.
    fn fail_with(&mut self, error: &Error) {
        self.observed.channels.clear();
        for node in self.observed.nodes.values_mut() {
            node.ledgers = Err(error.clone());
        }
    }
}

#[test]
fn orderers_restart_only_with_a_fitting_time_shift() {
    let mut case = renewed(CA_END - Duration::days(30));
    assert!(case.refusal_text().contains("TimeShift: 384h"));
    for (hours, fits) in [(24, false), (26, true), (384, true), (800, false)] {
        case.shift_clocks(hours);
        assert_eq!(case.refusals().is_empty(), fits, "{hours}");
    }
}

#[test]
fn a_needless_time_shift_is_named() {
    let mut case = renewed(CA_END - Duration::days(30));
    case.shift_clocks(384);
    let names_it = |plan: Plan| plan.warnings[0].message.contains("no channel needs");
    assert!(!names_it(case.plan()));
    case.observed
        .channels
        .get_mut("one")
        .unwrap()
        .expired_cas
        .clear();
    assert!(names_it(case.plan()));
}

#[test]
fn certificates_that_start_too_late_are_renewed_first() {
    let mut case = renewed(CA_END + Duration::HOUR);
    let renewal = "`fabkube crypto renew --ca ca.example.com --org o`";
    assert!(case.refusal_text().contains(renewal));
    case.fail_with(&Error::Denied("access denied".into()));
    assert!(case.refusal_text().contains(renewal));

    let now = CA_END + Duration::DAY;
    let status = Status::new(case.input.scope(), &case.input.project, &case.observed, now);
    let mut findings = status.problems.iter();
    let finding = findings.find(|finding| finding.cause == Cause::CertificateExpired);
    assert_eq!(finding.unwrap().subjects, ["one"]);
}

#[test]
fn expired_nodes_suggest_an_expired_ca_only_if_they_have_not_outlived_it() {
    for (start, refusals) in [(-30, &REFUSED[..]), (1, &[])] {
        let mut case = renewed(CA_END + Duration::days(start));
        case.fail_with(&Error::CertificateExpired);
        assert_eq!(case.refusals(), refusals);
        case.input.project.allows_expired_cas = true;
        assert_eq!(case.refusals(), []);
    }
}

#[test]
fn an_old_fabric_is_not_restarted() {
    let mut case = renewed(CA_END - Duration::days(30));
    case.shift_clocks(384);
    case.input.desired.version = FabricVersion::new(2, 4, 2);
    for node in case.observed.nodes.values_mut() {
        node.version = Some("2.4.2".into());
    }
    assert!(case.refusal_text().contains("restart no node"));
}
