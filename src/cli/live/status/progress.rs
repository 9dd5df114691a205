//! The progress of `status --wait` on stderr: the time, the ready nodes and the Job's latest step.

use super::text;
use crate::cli::progress::spinner;
use crate::cli::report;
use crate::cli::terminal::one_line;
use fabkube_reconcile::status::{Cause, Finding, Status};
use indicatif::{ProgressBar, ProgressFinish};
use std::time::Instant;

/// The progress of `status --wait`. It keeps one line up to date in a terminal, and prints a line
/// for each change in a log.
pub(super) struct WaitProgress {
    started_at: Instant,
    spinner: ProgressBar,
    last_summary: String,
    /// The message of the last problem that was printed.
    last_finding_message: String,
}

impl WaitProgress {
    pub(super) fn new() -> Self {
        Self {
            started_at: Instant::now(),
            spinner: spinner().with_finish(ProgressFinish::AndClear),
            last_summary: String::new(),
            last_finding_message: String::new(),
        }
    }

    /// Shows what has changed since the last call.
    pub(super) fn show(&mut self, status: &Status, worst_finding: &Finding) {
        // The summary already quotes the last line of an unfinished Job.
        let is_in_summary =
            worst_finding.cause == Cause::JobUnfinished && !worst_finding.details.is_empty();
        if !is_in_summary && worst_finding.message != self.last_finding_message {
            self.last_finding_message.clone_from(&worst_finding.message);
            self.print_line(&format!("waiting: {}", text::headline(worst_finding)));
        }

        let summary = progress_summary(status);
        if !self.spinner.is_hidden() {
            self.spinner.set_message(summary);
        } else if summary != self.last_summary {
            self.print_line(&summary);
            self.last_summary = summary;
        }
    }

    /// Prints a warning to stderr, above the progress line.
    pub(super) fn warn(&self, warning: String) {
        self.spinner
            .suspend(|| report::print_error_or_warning(warning));
    }

    fn print_line(&self, text: &str) {
        let seconds = self.started_at.elapsed().as_secs();
        self.spinner
            .suspend(|| report::line(format!("{seconds:>3}s {text}")));
    }
}

/// A line such as `5 of 7 nodes ready; Job: mychannel: the peer at … has joined the channel`.
fn progress_summary(status: &Status) -> String {
    let ready_nodes = status.nodes.iter().filter(|node| node.ready == Some(true));
    let mut summary = match status.nodes.len() {
        0 => "no nodes yet".to_owned(),
        node_count => format!("{} of {node_count} nodes ready", ready_nodes.count()),
    };
    if let Some(line) = status.job_output() {
        summary += &format!("; Job: {:.300}", one_line(without_timestamp(line)));
    }
    summary
}

/// Removes the time from a line of the Job's log, because it would make a repeated line look like a
/// change. Scripts begin their lines with `12:00:00`, and fabkube's image with a timestamp, a
/// level and a module, which are removed too.
fn without_timestamp(line: &str) -> &str {
    match line.split_once(' ') {
        Some((time, rest))
            if time.starts_with(|c: char| c.is_ascii_digit()) && time.contains(':') =>
        {
            let event = rest.trim_start().trim_start_matches("INFO ");
            match event.split_once(": ") {
                Some((module, message)) if module.contains("::") && module.contains("fabkube") => {
                    message
                }
                _ => event,
            }
        }
        _ => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_network::Role;
    use fabkube_reconcile::status::{FindingSeverity, NodeStatus};

    #[test]
    fn the_summary_has_the_ready_nodes_and_the_step_of_the_job() {
        let peer = |ready| NodeStatus {
            name: String::new(),
            namespace: String::new(),
            role: Role::Peer,
            msp_id: String::new(),
            ready,
            version: None,
            restarts: 0,
            outdated: false,
        };
        for line in [
            "12:00:07 a: joined\u{1b}",
            "2026-12-31T12:00:07Z  INFO a: joined\u{1b}",
            "2026-12-31T12:00:07Z  INFO fabkube_deploy::controller::agent: a: joined",
        ] {
            let job = Finding {
                severity: FindingSeverity::Error,
                cause: Cause::JobUnfinished,
                subjects: Vec::new(),
                message: String::new(),
                details: vec![line.to_owned()],
                help: "".into(),
            };
            let status = Status {
                nodes: [Some(true), Some(false), None].map(peer).into(),
                problems: vec![job],
                ..Status::default()
            };
            let summary = progress_summary(&status);
            assert!(
                summary.starts_with("1 of 3 nodes ready; Job: a: joined"),
                "{summary}"
            );
            assert!(!summary.contains('\u{1b}'));
        }
    }
}
