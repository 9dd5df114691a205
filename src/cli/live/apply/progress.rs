//! The progress of `apply` on stderr: a line for each finished step, and what the run waits for.

use super::text;
use crate::cli::live::status;
use crate::cli::progress::spinner;
use crate::cli::report::{self, Reporter};
use crate::cli::terminal::one_line;
use fabkube_deploy::controller::RunEvent;
use fabkube_diagnostics::Code;
use fabkube_diagnostics::words::{and_more, list_at_most};
use fabkube_reconcile::action::Step;
use indicatif::ProgressBar;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// How long a wait must last to be printed when there is no terminal. Most waits are brief.
const MIN_REPORTED_WAIT: Duration = Duration::from_secs(3);

/// The message that this run waits for `holder`, another run that holds the network's Lease.
pub(crate) fn lease_wait_message(holder: &str) -> String {
    format!(
        "waiting for another run of fabkube ({}); a killed one takes 15 seconds",
        one_line(holder)
    )
}

/// A line about what the run waits for, and when that wait began.
struct CurrentWait {
    line: String,
    started_at: Instant,
}

impl CurrentWait {
    fn start(line: String) -> Self {
        Self {
            line,
            started_at: Instant::now(),
        }
    }
}

/// Prints the events of the loop to stderr, each with the seconds since the run began.
pub(crate) struct Printer {
    reporter: Reporter,
    started_at: Instant,
    /// The bottom line in a terminal, which shows what the run waits for.
    spinner: ProgressBar,
    current_wait: RefCell<CurrentWait>,
    /// The keys of the lines that are printed only once, and have been printed.
    printed_keys: RefCell<BTreeSet<String>>,
}

impl Printer {
    pub(crate) fn new(reporter: Reporter) -> Self {
        Self {
            reporter,
            started_at: Instant::now(),
            spinner: spinner(),
            current_wait: RefCell::new(CurrentWait::start(String::new())),
            printed_keys: RefCell::default(),
        }
    }

    pub(crate) fn show(&self, event: RunEvent<'_>) {
        match event {
            RunEvent::WaitingForLease(holder) => self.print_line(&lease_wait_message(holder)),
            // The plan that the user has seen can lack these warnings, and so can the last one.
            RunEvent::Planned(_, plan) => {
                for warning in &plan.warnings {
                    if matches!(
                        warning.code,
                        Code::SnapshotPeerLacksData | Code::ExpiredCaInChannel
                    ) {
                        let line = format!("warning: {} ({})", warning.message, warning.code);
                        self.print_once(warning.message.clone(), &line);
                    }
                }
            }
            // Only agents delete servers outside of a plan's steps.
            RunEvent::ServerDeleted(_) | RunEvent::ServerKept(_) => {}
            RunEvent::Done(steps) => self.show_done(steps),
            RunEvent::Failed(step, reason) => {
                let dedup_key = step.label();
                self.print_once(
                    dedup_key,
                    &format!("trying again: {}: {reason}", step.label()),
                );
            }
            RunEvent::PodFault(finding) => {
                let text = status::format_finding(&finding.clone().into_warning(), &self.reporter);
                self.spinner.suspend(|| report::line(text.trimmed()));
            }
            RunEvent::Waiting(wait_lines) => self.show_wait(&wait_lines),
        }
    }

    fn show_done(&self, steps: &[&Step]) {
        const MAX_LISTED_SUBJECTS: usize = 4;

        let changes: Vec<_> = steps
            .iter()
            .copied()
            .filter(|step| step.is_change())
            .collect();
        let is_alike =
            |left: &Step, right: &Step| left.title == right.title && left.reason == right.reason;

        for group in text::group_steps(&changes, is_alike) {
            let subjects =
                list_at_most(MAX_LISTED_SUBJECTS, group.iter().map(|step| &step.subject));
            let Step { title, reason, .. } = group[0];
            let reason_suffix = if reason.is_empty() {
                String::new()
            } else {
                format!(" ({reason})")
            };
            self.print_line(&one_line(&format!(
                "done: {title}: {subjects}{reason_suffix}"
            )));
            self.spinner.set_message("");
        }
    }

    /// Shows the most common reason why the run waits. Each line has the form `subject:
    /// reason`.
    fn show_wait(&self, wait_lines: &[&str]) {
        let Some(line) = summarize_waits(wait_lines) else {
            return;
        };

        let mut wait = self.current_wait.borrow_mut();
        if wait.line != line {
            *wait = CurrentWait::start(line.clone());
        }
        if !self.spinner.is_hidden() {
            self.spinner.set_message(line);
        } else if wait.started_at.elapsed() >= MIN_REPORTED_WAIT {
            let dedup_key = line.clone();
            self.print_once(dedup_key, &line);
        }
    }

    /// Prints a line, unless one with the same `key` has been printed.
    fn print_once(&self, key: String, text: &str) {
        if self.printed_keys.borrow_mut().insert(key) {
            self.print_line(&one_line(text));
        }
    }

    fn print_line(&self, text: &str) {
        let seconds = self.started_at.elapsed().as_secs();
        self.spinner
            .suspend(|| self.reporter.print_line(format!("{seconds:>3}s {text}")));
    }
}

impl Drop for Printer {
    fn drop(&mut self) {
        self.spinner.finish_and_clear();
    }
}

/// One line about the commonest reason among lines of the form `SUBJECT: REASON`.
fn summarize_waits(wait_lines: &[&str]) -> Option<String> {
    let mut subjects_by_reason = BTreeMap::<_, BTreeSet<_>>::new();
    for (subject, reason) in wait_lines.iter().filter_map(|line| line.split_once(": ")) {
        subjects_by_reason
            .entry(reason)
            .or_default()
            .insert(subject);
    }
    let (commonest_reason, subjects) = subjects_by_reason
        .iter()
        .max_by_key(|(_, subjects)| subjects.len())?;

    let first_subject = subjects.first()?;
    let listed_count = 1;
    let more_subjects = and_more(subjects.len(), listed_count);
    Some(one_line(&format!(
        "waiting: {first_subject}{more_subjects}: {commonest_reason}"
    )))
}
