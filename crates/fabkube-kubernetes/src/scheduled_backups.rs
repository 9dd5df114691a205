//! Reads the CronJob for backups, and its Jobs.

use crate::current_job::last_termination_message;
use crate::manifests::resource_api;
use crate::{Cluster, Error, objects};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_reconcile::observed::{ObservedCronJob, ObservedJob, ScheduledBackups};
use kube::api::ListParams;
use std::cmp::Reverse;
use time::OffsetDateTime;

impl Cluster {
    /// The state of the backups that the CronJob `key` makes.
    pub async fn scheduled_backups(&self, key: &NamespacedName) -> Result<ScheduledBackups, Error> {
        match self.observe_cron_job(key).await {
            Ok(Some(cron_job)) => Ok(ScheduledBackups::Deployed(cron_job)),
            Ok(None) => Ok(ScheduledBackups::Missing),
            Err(Error::Forbidden(_)) => Ok(ScheduledBackups::Forbidden),
            Err(error) => Err(error),
        }
    }

    async fn observe_cron_job(
        &self,
        key: &NamespacedName,
    ) -> Result<Option<ObservedCronJob>, Error> {
        let api = resource_api("batch/v1", "CronJob", &key.namespace);
        let Some(cron_job) = self
            .get_optional::<objects::CronJob>(&api, &key.name)
            .await?
        else {
            return Ok(None);
        };
        let no_success_since = cron_job
            .status
            .last_successful_time
            .or(cron_job.metadata.creation_timestamp)
            .unwrap_or_else(|| self.now());

        let jobs_newest_first = self.backup_jobs(key).await?;
        let mut unresolved_jobs = Vec::new();
        for job in jobs_newest_first
            .iter()
            .filter(|job| is_unresolved(job, no_success_since))
        {
            let state = self
                .incomplete_job_state(&key.namespace, job, first_error_line)
                .await?;
            let name = job.metadata.name.clone();
            unresolved_jobs.push(ObservedJob { name, state });
        }

        Ok(Some(ObservedCronJob {
            schedule: cron_job.spec.schedule,
            is_suspended: cron_job.spec.suspend,
            no_success_since,
            last_run: jobs_newest_first
                .first()
                .and_then(|job| job.metadata.creation_timestamp),
            unresolved_jobs,
        }))
    }

    /// The Jobs of a CronJob for backups, the newest first.
    async fn backup_jobs(&self, cron_job: &NamespacedName) -> Result<Vec<objects::Job>, Error> {
        let selector = format!("{}={}", names::COMPONENT_LABEL, names::BACKUP);
        let list_params = ListParams::default().labels(&selector);
        let path = resource_api("batch/v1", "Job", &cron_job.namespace).url_path;
        let mut jobs: Vec<objects::Job> = self.list(path, &list_params).await?;

        jobs.retain(|job| {
            job.metadata
                .owner_references
                .iter()
                .any(|owner| owner.name == cron_job.name)
        });
        jobs.sort_by_key(|job| Reverse(job.metadata.creation_timestamp));
        Ok(jobs)
    }
}

/// Whether a Job has failed since the last success, or is unfinished. Even an older unfinished Job
/// matters, because it keeps the CronJob from starting the next one.
fn is_unresolved(job: &objects::Job, last_success: OffsetDateTime) -> bool {
    if job.active_condition("Failed").is_some() {
        job.metadata.creation_timestamp >= Some(last_success)
    } else {
        job.active_condition("Complete").is_none()
    }
}

/// The first line of the error with which a backup has ended.
fn first_error_line(pods: &[objects::Pod]) -> Option<&str> {
    last_termination_message(pods)?
        .lines()
        .rfind(|line| line.starts_with("error"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_later_success_resolves_a_failed_job_but_not_an_unfinished_one() {
        let last_success = OffsetDateTime::UNIX_EPOCH + time::Duration::DAY;
        for (day, condition, expected) in [
            (1, "Failed", false),
            (2, "Failed", true),
            (1, "Suspended", true),
            (3, "Complete", false),
        ] {
            let job = json!({
                "metadata": {"creationTimestamp": format!("1970-01-0{day}T00:00:00Z")},
                "status": {"conditions": [{"type": condition, "status": "True"}]},
            });
            let job: objects::Job = serde_json::from_value(job).unwrap();
            assert_eq!(
                is_unresolved(&job, last_success),
                expected,
                "{day} {condition}"
            );
        }
    }
}
