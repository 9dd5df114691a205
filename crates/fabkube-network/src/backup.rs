//! Where backups are kept, and when they are made.

use crate::kubernetes::cron;
use crate::{Network, StateDatabase};
use fabkube_diagnostics::{Code, Problems};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use time::Duration;

/// The key of the age recipient (the public key) in the Secret of scheduled backups.
pub const RECIPIENT: &str = "recipient";
/// The key of the HMAC key in the Secret of scheduled backups.
pub const HMAC_KEY: &str = "hmacKey";

/// The section `backup` of values.yaml.
#[derive(Clone, Debug)]
pub struct BackupConfig {
    pub location: BackupLocation,
    pub schedule: Option<Schedule>,
}

/// Where backups are stored. Claims and Secrets are in the network's first namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum BackupLocation {
    /// A folder, relative to the project or to its environment.
    Folder { path: PathBuf },
    /// A PersistentVolumeClaim.
    Claim { name: String },
    /// An S3 bucket. `url` includes the bucket; the Secret has `accessKeyId` and `secretAccessKey`.
    S3 {
        url: String,
        region: String,
        secret: Option<String>,
    },
    /// A container in Azure Blob Storage. `url` includes the container; the Secret has `sas`, a
    /// token of a shared access signature.
    Azure { url: String, secret: Option<String> },
}

/// The settings of the backup CronJob.
#[derive(Clone, Debug)]
pub struct Schedule {
    pub cron: String,
    /// How many scheduled backups are kept.
    pub keep: u64,
}

/// How long after its last success a CronJob with this schedule is overdue: the schedule's longest
/// pause, and time for the next backup to finish. `None` if the schedule is invalid.
pub fn overdue_after(schedule: &str) -> Option<Duration> {
    let pause = cron::longest_pause(schedule)?;
    Some(pause + pause.clamp(Duration::minutes(10), Duration::hours(6)))
}

impl Network {
    /// Warns about external state databases, which would be ahead of a restored peer.
    pub fn warn_of_external_databases(&self, problems: &mut Problems) {
        for peer in self.nodes() {
            let has_external_database =
                matches!(peer.state_database, Some(StateDatabase::External(_)));
            // Since Fabric 2.2, the peer empties its database itself after a restore.
            if has_external_database && !self.fabric_version.features().rebuild_empties_couchdb {
                let message = format!(
                    "backups do not contain the external state database of `{}`",
                    peer.name
                );
                let help = "before a restore, stop the peer and empty this database: the peer \
                            rebuilds it from its blocks";
                problems.report_at(Code::DatabaseNotInBackup, &peer.place, message, help);
            }
        }
    }
}
