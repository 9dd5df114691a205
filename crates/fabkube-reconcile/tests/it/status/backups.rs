//! What `status` says of scheduled backups.

use super::*;
use fabkube_reconcile::observed::{ObservedCronJob, ObservedJob, ScheduledBackups};

fn nightly(hours_since_success: i64, states: Vec<JobState>) -> ObservedCronJob {
    let job = |state| ObservedJob {
        name: "night".into(),
        state,
    };
    ObservedCronJob {
        schedule: "0 3 * * *".into(),
        is_suspended: false,
        no_success_since: NOW - time::Duration::hours(hours_since_success),
        last_run: Some(NOW),
        unresolved_jobs: states.into_iter().map(job).collect(),
    }
}

fn with_backups(backups: ScheduledBackups) -> Case {
    let mut case = healthy();
    case.input.project.backup_cron_job = Some(key("backup"));
    case.observed.activity.backups = Some(backups);
    case
}

fn deployed(cron_job: ObservedCronJob) -> Case {
    with_backups(ScheduledBackups::Deployed(cron_job))
}

#[test]
fn a_failed_backup_is_one_warning_that_nobody_waits_for() {
    let failed = JobState::Failed("error: no bucket".into());
    for (states, remedy) in [
        (vec![failed.clone()], "--from cronjob/backup"),
        (vec![JobState::Running(None), failed], "wait for"),
        (vec![JobState::Stuck("no claim".into())], "delete job night"),
    ] {
        let status = deployed(nightly(48, states)).expect("Healthy; BackupFailed backup");
        assert!(
            status.problems[0]
                .help
                .text_without_options()
                .contains(remedy)
        );
        assert!(status.problem_worth_waiting_for().is_none());
    }
}

#[test]
fn a_nightly_backup_is_overdue_after_30_hours_even_if_it_still_runs() {
    for states in [Vec::new(), vec![JobState::Running(None)]] {
        deployed(nightly(30, states.clone())).expect("Healthy");
        deployed(nightly(31, states)).expect("Healthy; BackupOverdue backup");
    }
}

#[test]
fn a_suspended_missing_or_hidden_cron_job_is_reported_at_once() {
    let suspended = ObservedCronJob {
        is_suspended: true,
        ..nightly(1, Vec::new())
    };
    deployed(suspended).expect("Healthy; BackupOverdue backup");
    with_backups(ScheduledBackups::Missing).expect("Healthy; BackupOverdue backup");
    with_backups(ScheduledBackups::Forbidden).expect("Healthy; NoAccess backup");
}
