//! Stops a plan that cannot replace an expired CA, before it restarts anything.

use super::draft::Plan;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::Action;
use crate::expired_cas::{ExpiredCas, Remedy};
use fabkube_diagnostics::{Code, Problem, Severity};

impl<'a> Planner<'a> {
    /// Adds a refusal or a warning about expired CAs to the finished `plan`. Channels usually have
    /// the same CAs, so only one is named.
    pub(super) fn judge_expired_cas(&self, views: &[ChannelView<'a>], plan: &mut Plan) {
        let Some(now) = self.observed.time else {
            return;
        };
        if self.input.project.allows_expired_cas {
            return;
        }
        let expired_cas = ExpiredCas {
            scope: self.scope,
            project: &self.input.project,
            observed: self.observed,
            now,
        };
        let restarts_nodes = plan
            .steps
            .iter()
            .any(|step| matches!(step.action, Action::Restart { .. }));

        let mut warning = expired_cas
            .needless_time_shift()
            .map(|(message, help)| Problem::new(Code::ExpiredCaInChannel, message).help(help));
        for view in views {
            let Some(mut fault) = expired_cas.fault(view.desired) else {
                continue;
            };
            let must_stop = match fault.remedy {
                Remedy::Upgrade => restarts_nodes,
                Remedy::EarlierCertificates => !fault.is_doubtful,
                // Connections that were opened in time last until a restart.
                Remedy::TimeShift => restarts_nodes || !view.accepts_transactions(),
                Remedy::Update => false,
            };
            if must_stop && self.observed.membership(view.name()).is_none() {
                let code = Code::ExpiredCaInChannel;
                fault.help += format!(
                    "\nif the channel got the renewed CA in time, add `--allow {code}` instead"
                );
            }
            let message = format!("channel `{}` {}", view.name(), fault.message);
            let problem = Problem::new(Code::ExpiredCaInChannel, message).help(fault.help);
            if must_stop {
                return plan.refuse(problem);
            }
            warning.get_or_insert(problem);
        }
        plan.warnings.extend(warning.map(|problem| Problem {
            severity: Severity::Warning,
            ..problem
        }));
    }
}
