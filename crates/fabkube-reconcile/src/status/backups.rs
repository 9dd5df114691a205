//! Scheduled backups. Their problems are warnings, because the network works without them.

use super::activity::MAX_REASON_CHARS;
use super::{Cause, Diagnosis, Finding};
use crate::observed::{JobState, ObservedCronJob, ObservedJob, ScheduledBackups};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabkube_network::backup::overdue_after;
use std::slice;
use time::OffsetDateTime;

impl Diagnosis<'_> {
    /// Reports a scheduled backup that has failed or is overdue.
    pub(super) fn check_backups(&mut self, now: OffsetDateTime) {
        let Some(cron_job_key) = &self.project.backup_cron_job else {
            return;
        };
        let Some(backups) = &self.observed.activity.backups else {
            return;
        };

        let finding = match backups {
            ScheduledBackups::Forbidden => Some(Cause::NoAccess.finding(
                "cannot see whether scheduled backups succeed",
                "ask the cluster's administrator for the rights to get CronJobs and to list Jobs",
            )),
            ScheduledBackups::Missing => Some(Cause::BackupOverdue.finding(
                "the CronJob for scheduled backups does not exist",
                advice!("apply your manifests, or run {}", command::apply()),
            )),
            ScheduledBackups::Deployed(cron_job) => {
                let runs = BackupRuns {
                    key: cron_job_key,
                    cron_job,
                };
                cron_job
                    .unresolved_jobs
                    .iter()
                    .find_map(|job| runs.job_finding(job))
                    .or_else(|| runs.schedule_finding(now))
            }
        };
        if let Some(finding) = finding {
            self.report(cron_job_key, finding.into_warning());
        }
    }
}

/// The deployed CronJob for backups, with its runs.
struct BackupRuns<'a> {
    key: &'a NamespacedName,
    cron_job: &'a ObservedCronJob,
}

impl BackupRuns<'_> {
    fn job_finding(&self, job: &ObservedJob) -> Option<Finding> {
        let finding = match &job.state {
            JobState::Failed(reason) => {
                let help = advice!(
                    "correct the cause, which {} shows; then {}",
                    self.logs_command(job),
                    self.next_backup_help()
                );
                Cause::BackupFailed
                    .finding("the last scheduled backup has failed", help)
                    .with_details(slice::from_ref(reason))
            }
            JobState::Stuck(reason) => Cause::BackupFailed.finding(
                format!("the pod of a scheduled backup cannot start: {reason:.MAX_REASON_CHARS$}"),
                advice!(
                    "create what is missing; or deploy corrected files, and {}",
                    self.replace_job_help(job)
                ),
            ),
            JobState::HeldBySidecar(sidecar) => Cause::BackupFailed.finding(
                format!("the sidecar `{sidecar}` keeps a scheduled backup from ending"),
                advice!(
                    "turn off its injection with `jobs.podAnnotations` or `jobs.podLabels` in {}, \
                     deploy your files, and {}",
                    ValuesFile,
                    self.replace_job_help(job)
                ),
            ),
            JobState::Running(_) | JobState::Complete | JobState::Forbidden => return None,
        };
        Some(finding)
    }

    fn schedule_finding(&self, now: OffsetDateTime) -> Option<Finding> {
        if self.cron_job.is_suspended {
            let patch = format!("patch cronjob {} -p 'spec: {{suspend: false}}'", self.key);
            let help = advice!("resume them with {}", self.kubectl(&patch));
            return Some(Cause::BackupOverdue.finding("scheduled backups are suspended", help));
        }

        let since = self.cron_job.no_success_since;
        let max_time_without_success = overdue_after(&self.cron_job.schedule)?;
        if now - since <= max_time_without_success {
            return None;
        }

        let message = format!(
            "a scheduled backup is overdue: none has succeeded since {} {:02}:{:02} UTC",
            since.date(),
            since.hour(),
            since.minute()
        );
        let help = advice!(
            "{}; {} shows why runs were missed",
            self.next_backup_help(),
            self.kubectl(&format!("describe cronjob {}", self.key))
        );
        Some(Cause::BackupOverdue.finding(message, help))
    }

    /// How to get the next successful backup, without starting a second one beside one that runs.
    fn next_backup_help(&self) -> Advice {
        let running_job = self
            .cron_job
            .unresolved_jobs
            .iter()
            .find(|job| matches!(job.state, JobState::Running(_)));
        let Some(job) = running_job else {
            return advice!("start a backup with {}", self.start_command());
        };
        advice!(
            "wait for the running backup, or if {} shows that it hangs, {}",
            self.logs_command(job),
            self.replace_job_help(job)
        )
    }

    fn replace_job_help(&self, job: &ObservedJob) -> Advice {
        let delete_command = self.kubectl(&format!("delete job {}", job.name));
        advice!("run {} and {}", delete_command, self.start_command())
    }

    fn start_command(&self) -> command::SuggestedCommand {
        // Each attempt needs a new name. The current time would make `--watch` print without end.
        let suffix = self
            .cron_job
            .last_run
            .unwrap_or(self.cron_job.no_success_since)
            .unix_timestamp();
        let name = &self.key.name;
        self.kubectl(&format!("create job {name}-{suffix} --from cronjob/{name}"))
    }

    fn logs_command(&self, job: &ObservedJob) -> command::SuggestedCommand {
        self.kubectl(&format!("logs -l job-name={} --tail 50", job.name))
    }

    fn kubectl(&self, arguments: &str) -> command::SuggestedCommand {
        command::kubectl_in(&self.key.namespace, arguments)
    }
}
