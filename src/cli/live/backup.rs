//! `fabkube backup`: saves and restores the volumes of a running network.

use super::apply::PlanArgs;
use super::user::Terminal;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::table::Table;
use crate::cli::template_args::TemplateArgs;
use crate::cli::{duration, print, report};
use fabkube_backup::plan::{BackupIndex, SCHEDULED_PREFIX, SeriesFinder, VolumeIds};
use fabkube_backup::{BackupAccess, BackupSession, transfer};
use fabkube_deploy::{AppliedBy, Message, UserInterface};
use fabkube_diagnostics::words::timestamp;
use fabkube_diagnostics::{Problem, ValuesFile, advice, command};
use fabkube_reconcile::PlanInput;
use std::time::Duration;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Save the volumes of all peers, Fabric CAs and one orderer
    ///
    /// Copies what is new while the nodes run, and stops one node at a time for the rest. Backups go
    /// to the store in `backup` in values.yaml; by default, to the folder `backups`. They are
    /// encrypted with `crypto-config/backup.key`, and do not include `crypto-config`.
    #[command(after_help = "Examples:\n  fabkube backup create friday")]
    Create {
        /// A new name for the backup (default: the current time)
        #[arg(value_parser = parse_name)]
        name: Option<String>,
        #[command(flatten)]
        options: Options,
    },
    /// List the backups in the store
    #[command(after_help = "Examples:\n  fabkube backup list")]
    List(ClusterArgs),
    /// Read a whole backup, and check that it is intact and fits your files
    #[command(after_help = "Examples:\n  fabkube backup verify friday")]
    Verify {
        /// The name of the backup
        #[arg(value_parser = parse_name)]
        name: String,
        #[command(flatten)]
        cluster_args: ClusterArgs,
    },
    /// Replace the data of the nodes with a backup
    ///
    /// Verifies the backup, deploys missing nodes, stops all, and replaces their data. Everything
    /// since the backup is lost. If it is interrupted, run it again.
    #[command(after_help = "Examples:\n  fabkube backup restore friday")]
    Restore(Restore),
    /// Delete a backup from the store
    #[command(after_help = "Examples:\n  fabkube backup delete friday")]
    Delete {
        /// The name of the backup
        #[arg(value_parser = parse_name)]
        name: String,
        /// Do not ask before deleting it
        #[arg(short, long)]
        yes: bool,
        #[command(flatten)]
        cluster_args: ClusterArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct Restore {
    /// The name of the backup
    #[arg(value_parser = parse_name)]
    name: String,
    /// Do not ask before deleting the current data
    #[arg(short, long)]
    yes: bool,
    /// Restore despite damaged or skipped copies; such peers start empty, without private data
    #[arg(long)]
    allow_destructive: bool,
    /// Wait for another tool to deploy missing nodes, such as Helm, Argo CD or Flux
    #[arg(long)]
    skip_manifests: bool,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    options: Options,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Only the peers and the Fabric CA of this organization
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// How long a pod can take to stop or start; copying has no limit
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse_timeout)]
    timeout: Duration,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

/// Checks a backup's name, which is a folder in the store.
fn parse_name(text: &str) -> Result<String, &'static str> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if text.chars().all(is_plain) && !text.is_empty() && !text.starts_with('.') {
        Ok(text.to_owned())
    } else {
        Err("use letters, digits, `-`, `_` and `.`, and do not start with `.`")
    }
}

impl Command {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let (backup_access, cluster_args) = match self {
            Self::Create { options, .. } => (BackupAccess::Create, &options.cluster_args),
            Self::List(cluster_args) | Self::Verify { cluster_args, .. } => {
                (BackupAccess::Read, cluster_args)
            }
            Self::Restore(restore) => (BackupAccess::Restore, &restore.options.cluster_args),
            Self::Delete { cluster_args, .. } => (BackupAccess::Delete, cluster_args),
        };
        let terminal = self.terminal(project_args);

        let prepared_project = self.plan_args().prepare_despite_faults(project_args)?;
        let network = &prepared_project.generated.network;
        project_args.run_and_report(|problems| {
            network.warn_of_external_databases(problems);
            Ok(())
        })?;

        cluster_args
            .access(network)
            .run_with_optional_cluster(project_args, async |cluster| {
                let mut session = Box::pin(BackupSession::open(
                    prepared_project,
                    backup_access,
                    cluster,
                ))
                .await?;
                let result = self.run_in_session(&mut session, &terminal).await;
                session.store.close().await;
                result
            })
    }

    fn plan_args(&self) -> PlanArgs {
        let defaults = PlanArgs {
            skip_manifests: true,
            frozen: true,
            ..PlanArgs::default()
        };
        match self {
            Self::Create { options, .. } => PlanArgs {
                org: options.org.clone(),
                ..defaults
            },
            Self::Restore(restore) => PlanArgs {
                org: restore.options.org.clone(),
                templates: restore.templates.clone(),
                ..defaults
            },
            Self::List(_) | Self::Verify { .. } | Self::Delete { .. } => defaults,
        }
    }

    fn terminal<'a>(&self, project_args: &'a ProjectArgs) -> Terminal<'a> {
        let mut terminal = Terminal::new(project_args);
        match self {
            Self::Create { options, .. } => terminal.timeout = options.timeout,
            Self::Restore(restore) => {
                terminal.timeout = restore.options.timeout;
                terminal.assume_yes = restore.yes;
            }
            Self::Delete { yes, .. } => terminal.assume_yes = *yes,
            Self::List(_) | Self::Verify { .. } => {}
        }
        terminal
    }

    async fn run_in_session(
        &self,
        session: &mut BackupSession,
        terminal: &Terminal<'_>,
    ) -> anyhow::Result<()> {
        match self {
            Self::Create { name, .. } => {
                let name = name.clone().unwrap_or_else(timestamp);
                Box::pin(session.create(&name, terminal)).await?;
            }
            Self::List(_) => list_backups(session, terminal).await?,
            Self::Verify { name, .. } => session.verify(name, terminal).await?,
            Self::Restore(restore) => {
                let plan_args = PlanArgs {
                    skip_manifests: restore.skip_manifests,
                    ..self.plan_args()
                };
                let applied_by = if plan_args.must_skip_manifests(terminal.project_args) {
                    AppliedBy::OtherTool
                } else {
                    AppliedBy::Fabkube
                };
                let unusable_copies = if restore.allow_destructive {
                    transfer::UnusableCopies::Accept
                } else {
                    transfer::UnusableCopies::Refuse
                };
                Box::pin(session.restore(&restore.name, applied_by, unusable_copies, terminal))
                    .await?;
            }
            Self::Delete { name, .. } => {
                session.delete(name, terminal).await?;
                report::line(format!("deleted `{name}`"));
            }
        }
        Ok(())
    }
}

/// A backup in the list. Only this is kept, because each index of a large network has megabytes.
#[derive(Default)]
struct Row {
    name: String,
    /// When the backup began, in seconds since 1970; `None` if its index is unusable.
    created: Option<i64>,
    created_text: String,
    volume_ids: VolumeIds,
    /// The backup's series, where 0 is the newest; `None` if `keep` never counts the backup.
    series_age: Option<usize>,
    heights: Vec<String>,
    content: String,
}

impl Row {
    fn new(backup: BackupIndex, input: &PlanInput) -> Self {
        let mut content = match backup.check_network(input) {
            Ok(()) => backup.summary(),
            Err(problem) => describe_problem(&backup.name, &problem),
        };
        for flaw in &backup.flaws {
            content += &format!("; warning: {flaw}");
        }
        Self {
            created: Some(backup.created),
            created_text: backup.formatted_time(),
            heights: backup
                .heights
                .iter()
                .map(|(channel, height)| format!("{channel}={height}"))
                .collect(),
            name: backup.name,
            volume_ids: backup.volume_ids,
            series_age: None,
            content,
        }
    }

    fn is_scheduled(&self) -> bool {
        self.name.starts_with(SCHEDULED_PREFIX)
    }
}

fn describe_problem(name: &str, problem: &Problem) -> String {
    problem
        .message
        .replace(&format!("the backup `{name}` "), "")
}

async fn list_backups(session: &mut BackupSession, terminal: &Terminal<'_>) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    for name in session.store.backup_names().await? {
        rows.push(match session.store.open_index(&name).await {
            Ok(index) => {
                session.adopt_blocks_of(&index)?;
                Row::new(index, &session.input)
            }
            Err(transfer::Error::Refused(problem)) => Row {
                content: describe_problem(&name, &problem),
                name,
                ..Row::default()
            },
            Err(error) => return Err(error.into()),
        });
    }
    if rows.is_empty() {
        terminal.project_args.reporter.print_line(advice!(
            "the store has no backups; `backup` in {} says where it is",
            ValuesFile
        ));
        return Ok(());
    }

    rows.sort_by_key(|row| row.created);
    assign_series_ages(&mut rows);
    let has_earlier_series = rows.iter().any(|row| {
        let has_usable_index = row.created.is_some();
        let is_in_newest_series = row.series_age == Some(0);
        row.is_scheduled() && has_usable_index && !is_in_newest_series
    });

    let has_incomplete_backup = rows
        .iter()
        .any(|row| row.content == BackupIndex::INCOMPLETE);

    print(backup_table(rows).text())?;
    if has_incomplete_backup {
        terminal.show(Message::Advice(&advice!(
            "note: an incomplete backup cannot be restored; unless it is still being written, \
             remove it with {}",
            command::on_cluster("backup delete NAME")
        )));
    }
    if has_earlier_series {
        terminal.show(Message::Advice(&advice!(
            "note: a new series begins when a volume is replaced, emptied or restored; `keep` \
             counts only the current one, and other backups stay until you run {}",
            command::on_cluster("backup delete NAME")
        )));
    }
    Ok(())
}

fn assign_series_ages(rows_oldest_first: &mut [Row]) {
    // The series that is found first, which is the newest, has the age 0.
    let mut series_finder = SeriesFinder::default();
    for row in rows_oldest_first.iter_mut().rev() {
        let has_series = row.is_scheduled() && !row.volume_ids.is_empty();
        if has_series {
            row.series_age = Some(series_finder.assign_series_number(&row.volume_ids));
        }
    }
}

/// The table of backups, in which the oldest series has the number 1.
fn backup_table(rows: Vec<Row>) -> Table {
    let series_count = rows
        .iter()
        .filter_map(|row| row.series_age)
        .max()
        .map_or(0, |oldest_age| oldest_age + 1);
    let mut table = Table::new(&["NAME", "CREATED", "SERIES", "HEIGHTS", "CONTENT"]);
    for row in rows {
        // Ages count from the newest series (0), but users see numbers from the oldest (1).
        let series_number = row
            .series_age
            .map_or("-".to_owned(), |age| (series_count - age).to_string());
        table.add_row(&[
            row.name,
            row.created_text,
            series_number,
            row.heights.join(","),
            row.content,
        ]);
    }
    if series_count == 0 {
        table.remove_column("SERIES");
    }
    table
}
