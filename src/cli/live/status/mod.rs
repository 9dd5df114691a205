//! `fabkube status`: whether the running network works, and why not.

mod progress;
mod text;

pub(super) use text::{format_finding, headline};

use super::live_args;
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::formats::TextOrJson;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{self, Reporter};
use crate::cli::template_args::TemplateArgs;
use crate::cli::terminal::{self, Text, one_line};
use crate::cli::{Exit, duration, print};
use anyhow::anyhow;
use fabkube_crypto::Wallet;
use fabkube_deploy::controller::NetworkClient;
use fabkube_desired::ProjectFacts;
use fabkube_diagnostics::{Problems, Stop, ValuesFile, advice};
use fabkube_network::Network;
use fabkube_project::clock;
use fabkube_project::watch::InputWatcher;
use fabkube_reconcile::Observed;
use fabkube_reconcile::status::{Cause, Health, RenderedFiles, Status};
use progress::WaitProgress;
use serde::Serialize;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// The pause between two observations.
const POLL_PERIOD: Duration = Duration::from_secs(2);

/// How long `--wait` goes on while [`Status::is_stuck`] is true, so that other tools can correct
/// the problem.
const GRACE_PERIOD: Duration = Duration::from_secs(45);

/// How long `--wait` may still look for the cause after it has failed.
const LAST_LOOK: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Keep running, and show the status again whenever it or your files change
    #[arg(short, long, conflicts_with = "wait")]
    watch: bool,
    /// Wait until the network matches your files and is healthy; stop if waiting cannot help
    #[arg(long)]
    wait: bool,
    /// How long `--wait` waits
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = duration::parse_timeout, requires = "wait")]
    timeout: Duration,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = TextOrJson::Text)]
    output: TextOrJson,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

/// Computes the status of one network, as often as needed.
struct Monitor {
    live: NetworkClient,
    /// The rendered project; `None` if it has errors, which only `--wait` reports.
    rendered_files: Option<RenderedFiles>,
    /// Whether the cluster must match the rendered project (`--wait`).
    awaits_files: bool,
    reporter: Reporter,
    format: TextOrJson,
}

/// Renders the project in memory, to compare the cluster with it.
pub(super) fn render(
    templates: &TemplateArgs,
    project_args: &ProjectArgs,
    problems: &mut Problems,
) -> Result<RenderedFiles, Stop> {
    let mut options = fabkube_deploy::DeployOptions::new(project_args.project());
    options.templates = templates.load(&options.project, problems)?.into();
    fabkube_deploy::rendered_files(options, problems)
}

/// The facts of the project that a status needs. `rendered_files` is `None` if they have errors.
pub(super) fn project_facts(
    project_args: &ProjectArgs,
    network: &Network,
    wallets: &[Wallet],
    rendered_files: Option<&RenderedFiles>,
) -> anyhow::Result<ProjectFacts> {
    // A damaged import is left to `check`, and must not hide the state of the network.
    let imported_orderers =
        fabkube_pipeline::imported_orderers(&project_args.project(), network, &mut Problems::new())
            .unwrap_or_default();
    Ok(ProjectFacts {
        kept_blocks: live_args::load_lock(project_args)?.kept_fingerprints(),
        services: rendered_files
            .map(RenderedFiles::services)
            .unwrap_or_default(),
        ..ProjectFacts::new(network, wallets).with_imported_orderers(imported_orderers)
    })
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut input_watcher = InputWatcher::default();
        if self.watch {
            input_watcher.record_baseline(&project_args.project());
        }
        let (network, wallets) =
            live_args::load_network_for(project_args, &|user| user.is_default_admin)?;
        let desired = live_args::desired_network(project_args, &network, &wallets)?;
        let rendered_files =
            if self.wait {
                Some(project_args.run_without_warnings(|problems| {
                    render(&self.templates, project_args, problems)
                })?)
            } else {
                render(&self.templates, project_args, &mut Problems::new()).ok()
            };

        self.cluster_args
            .access(&network)
            .run(project_args, async |cluster| {
                let facts =
                    project_facts(project_args, &network, &wallets, rendered_files.as_ref())?;
                let monitor = Monitor {
                    live: NetworkClient::new(desired, facts, wallets, cluster),
                    rendered_files,
                    awaits_files: self.wait,
                    format: self.output,
                    reporter: project_args.reporter.clone(),
                };

                let deadline = Instant::now() + self.timeout;
                let mut status = monitor.status().await?;
                if self.watch {
                    return monitor
                        .watch(status, input_watcher, self, project_args)
                        .await;
                }
                if self.wait {
                    let timed_out = timeout_at(deadline, monitor.wait_until_healthy(&mut status))
                        .await
                        .is_err();
                    if timed_out {
                        report::print_error_or_warning(format!(
                            "the network is not healthy after {:?}",
                            self.timeout
                        ));
                    }
                    if status.problem_worth_waiting_for().is_some() {
                        status = monitor.complete_after_failed_wait(status).await;
                    }
                }

                print(monitor.format_status(&status)?)?;
                match status.health {
                    Health::Healthy => Ok(()),
                    Health::Waiting => Err(Exit::WAITING_FOR_OTHERS.into()),
                    Health::Unhealthy => Err(Stop::Reported.into()),
                    Health::Unknown => Err(anyhow!("not everything could be checked")),
                }
            })
    }
}

/// Examines the running network once, and returns its status. The commands in its remedies have the
/// user's options.
pub(super) async fn fetch_status(
    live: &NetworkClient,
    reporter: &Reporter,
) -> Result<Status, fabkube_kubernetes::Error> {
    let observed = live.observe_for_status().await?;
    let mut status = Status::new(live.scope(), &live.project, &observed, clock::now());
    let logs = live.recent_peer_logs(&observed).await;
    status.check_connections(&live.desired, &live.project, &observed, &logs);
    Ok(with_user_options(status, reporter))
}

/// Writes the user's options into the remedies, so that JSON and the web page have them, too. The
/// messages of pods get the name of the values file, which pods do not know.
fn with_user_options(mut status: Status, reporter: &Reporter) -> Status {
    let values_file = reporter.format_advice(&advice!("{}", ValuesFile));
    for finding in &mut status.problems {
        finding.help = reporter.format_advice(&finding.help).into();
        for line in &mut finding.details {
            *line = line.replace(ValuesFile::IN_PODS, &values_file);
        }
    }
    status
}

impl Monitor {
    async fn status(&self) -> Result<Status, fabkube_kubernetes::Error> {
        let mut observed = self.live.observe_for_status().await?;
        if let Some(rendered) = &self.rendered_files {
            rendered.ignore_user_workloads(&mut observed);
            self.live
                .add_outdated_secrets_for_status(rendered, &mut observed)
                .await?;
        }
        let now = clock::now();
        let mut status = Status::new(self.live.scope(), &self.live.project, &observed, now);
        if self.awaits_files
            && let Some(rendered) = &self.rendered_files
        {
            status.check_files_are_deployed(rendered, &observed);
        }

        // These checks cost requests, so `--wait` skips them while it waits for something else.
        if !self.awaits_files || status.problem_worth_waiting_for().is_none() {
            self.add_costly_findings(&mut status, &observed).await;
        }
        Ok(with_user_options(status, &self.reporter))
    }

    /// Reports peers that are cut off, and objects that the files no longer have.
    async fn add_costly_findings(&self, status: &mut Status, observed: &Observed) {
        let live = &self.live;
        let logs = live.recent_peer_logs(observed).await;
        status.check_connections(&live.desired, &live.project, observed, &logs);
        if let Some(rendered) = &self.rendered_files {
            let leftovers = live
                .leftover_objects(&rendered.objects, &observed.inventory)
                .await;
            let mut exposures = Vec::new();
            let mut others = Vec::new();
            for object in leftovers {
                if live.cluster.is_exposure(&object).await {
                    exposures.push(object);
                } else {
                    others.push(object);
                }
            }
            status.report_open_exposures(&exposures);
            status.warn_of_leftovers(&others);
        }
    }

    /// Adds the findings that were skipped to the last status of a wait that has failed. A peer
    /// that is cut off can be the cause.
    async fn complete_after_failed_wait(&self, mut status: Status) -> Status {
        let was_checked = status
            .problems
            .iter()
            .any(|problem| matches!(problem.cause, Cause::CutOff | Cause::OpenExposure));
        if was_checked {
            return status;
        }
        let _ = timeout(LAST_LOOK, async {
            if let Ok(observed) = self.live.observe_without_nodes().await {
                self.add_costly_findings(&mut status, &observed).await;
            }
        })
        .await;
        with_user_options(status, &self.reporter)
    }

    /// Pauses, and returns the next status that can be observed. A cluster that has answered before
    /// may come back, so errors only go to `warn`.
    async fn next_status(&self, warn: impl Fn(String)) -> Status {
        loop {
            sleep(POLL_PERIOD).await;
            match self.status().await {
                Ok(status) => return status,
                Err(error) => warn(format!("warning: {}", one_line(&error.to_string()))),
            }
        }
    }

    /// Updates `status` until it is healthy, or until waiting cannot help.
    async fn wait_until_healthy(&self, status: &mut Status) {
        let mut progress = WaitProgress::new();
        let mut stuck_since: Option<Instant> = None;
        while let Some(awaited_finding) = status.problem_worth_waiting_for() {
            if status.is_stuck() {
                let stuck_for = stuck_since.get_or_insert_with(Instant::now).elapsed();
                if stuck_for > GRACE_PERIOD {
                    return;
                }
            } else {
                stuck_since = None;
            }

            progress.show(status, awaited_finding);
            *status = self.next_status(|warning| progress.warn(warning)).await;
        }
    }

    async fn watch(
        mut self,
        mut status: Status,
        mut input_watcher: InputWatcher,
        args: &Args,
        project_args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let mut displayed_text = Text::default();
        loop {
            let text = self.format_status(&status)?;
            if text != displayed_text {
                if self.format == TextOrJson::Text {
                    terminal::clear()?;
                }
                terminal::print_or_exit(text.clone())?;
                displayed_text = text;
            }

            if input_watcher.changed_file().is_some() {
                input_watcher.record_baseline(&project_args.project());
                // If the files have errors, loading prints them, and the last valid network stays.
                if let Ok((network, wallets)) =
                    live_args::load_network_for(project_args, &|user| user.is_default_admin)
                    && let Ok(desired) =
                        live_args::desired_network(project_args, &network, &wallets)
                {
                    self.rendered_files =
                        render(&args.templates, project_args, &mut Problems::new()).ok();
                    let rendered_files = self.rendered_files.as_ref();
                    let facts = project_facts(project_args, &network, &wallets, rendered_files)?;
                    self.live = NetworkClient::new(desired, facts, wallets, self.live.cluster);
                }
            }
            status = self.next_status(report::print_error_or_warning).await;
        }
    }

    fn format_status(&self, status: &Status) -> serde_json::Result<Text> {
        #[derive(Serialize)]
        struct Json<'a> {
            context: &'a str,
            #[serde(flatten)]
            status: &'a Status,
        }

        let context = &self.live.cluster.context;
        Ok(match self.format {
            TextOrJson::Text => text::status_text(status, context, &self.reporter),
            TextOrJson::Json => {
                (serde_json::to_string_pretty(&Json { context, status })? + "\n").into()
            }
        })
    }
}
