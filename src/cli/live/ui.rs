//! `fabkube ui`: connects the pages of `fabkube_explorer::ui` to the project and its cluster.

use super::apply::{self, PlanArgs};
use super::connect::ANY_FREE_PORT;
use super::{history, ledger, live_args, signals, status};
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use crate::cli::{print, report};
use anyhow::Context;
use fabkube_crypto::Wallet;
use fabkube_deploy::DeployTarget;
use fabkube_deploy::controller::{Caller, NetworkClient};
use fabkube_diagnostics::Problems;
use fabkube_diagnostics::{advice, command};
use fabkube_explorer::ledger::Peers;
use fabkube_explorer::ui::{CertificateRow, NetworkMonitor, NodeNames, PlanText, Server, Site};
use fabkube_fs::{FileMode, UserPath};
use fabkube_kubernetes::Cluster;
use fabkube_network::Network;
use fabkube_pipeline::commands::CallerOptions;
use fabkube_project::watch::InputWatcher;
use fabkube_reconcile::history::HistoryEntry;
use fabkube_reconcile::status::Status;
use fabkube_render::graph::Graph;
use std::process::Stdio;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::OnceCell;

/// How often the project's files are checked for changes.
const POLL_PERIOD: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The port on 127.0.0.1 (default: a free one)
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,
    /// Do not start a browser
    #[arg(long)]
    no_open: bool,
    #[command(flatten)]
    cluster_args: ClusterArgs,
}

/// The project as it was read at one time, and its network.
struct Session<'a> {
    project_args: &'a ProjectArgs,
    live: Rc<NetworkClient>,
    site: Site<Peers>,
    /// The rendered project for the plan page, unless it cannot be deployed. It is computed on
    /// first use, because rendering takes a while and the first page should not wait.
    cached_target: OnceCell<CachedTarget>,
}

/// The result of rendering the project, which holds until its files change.
enum CachedTarget {
    Deployable(Box<DeployTarget>),
    InvalidFiles,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = project_args.project();
        let mut input_watcher = InputWatcher::with_templates(project.templates_dir());
        input_watcher.record_baseline(&project);
        let (network, wallets) =
            live_args::load_network_for(project_args, &|user| user.is_default_admin)?;

        self.cluster_args
            .access(&network)
            .run(project_args, async |cluster| {
                let mut session = Self::open_session(project_args, &network, wallets, &cluster)?;
                let port = self.port.unwrap_or(ANY_FREE_PORT);
                let server = Server::bind(port).await.with_context(|| {
                    format!("cannot listen on port {port}; choose another with `--port`")
                })?;
                print(format!("{}\n", server.url()))?;
                report::line("press Ctrl-C to stop");
                let launch_page_dir = if self.no_open {
                    None
                } else {
                    open_web_browser(&server)
                };

                loop {
                    tokio::select! {
                        () = server.serve(&session.site, &session) => {}
                        () = wait_for_change(&input_watcher) => {}
                        () = signals::interrupted() => break,
                    }

                    input_watcher.record_baseline(&project_args.project());
                    match live_args::load_network_for(project_args, &|user| user.is_default_admin) {
                        Ok((network, wallets)) => {
                            session =
                                Self::open_session(project_args, &network, wallets, &cluster)?;
                        }
                        // The errors are already printed. Pages keep showing the last valid
                        // files, but the plan is computed again, to show the failure.
                        Err(_) => session.cached_target = OnceCell::new(),
                    }
                }

                // Dropped only now, because this deletes the page that the browser was given.
                drop(launch_page_dir);
                Ok(())
            })
    }

    fn open_session<'a>(
        project_args: &'a ProjectArgs,
        network: &Network,
        wallets: Vec<Wallet>,
        cluster: &Cluster,
    ) -> anyhow::Result<Session<'a>> {
        let desired = live_args::desired_network(project_args, network, &wallets)?;
        let templates = TemplateArgs { templates: None };
        let rendered_files = status::render(&templates, project_args, &mut Problems::new()).ok();
        let facts =
            status::project_facts(project_args, network, &wallets, rendered_files.as_ref())?;
        let live = Rc::new(NetworkClient::new(desired, facts, wallets, cluster.clone()));

        let mut ledgers = Vec::new();
        for channel in &live.desired.channels {
            let mut callers = channel_callers(network, &live, &channel.name).into_iter();
            if let Some(first_caller) = callers.next() {
                let mut ledger = ledger::open_ledger(first_caller)?;
                callers.for_each(|caller| ledger.source.add_fallback(caller));
                ledgers.push(ledger);
            }
        }
        let nodes = live.desired.nodes.iter().map(|node| NodeNames {
            name: node.key.name.clone(),
            common_name: node.common_name.clone(),
            namespace: node.key.namespace.clone(),
            msp_id: node.msp_id.clone(),
        });

        let site = Site {
            name: live.desired.name.clone(),
            context: cluster.context.clone(),
            graph: Graph::new(network),
            nodes: nodes.collect(),
            ledgers,
            certificates: live
                .wallets
                .iter()
                .flat_map(|wallet| &wallet.certificates)
                .filter_map(CertificateRow::new)
                .collect(),
            expiry_warning_period: network.monitoring.expiry_warning_period,
        };
        Ok(Session {
            project_args,
            live,
            site,
            cached_target: OnceCell::new(),
        })
    }
}

/// The users who can read a channel from peers: the default one, and then one for each org.
fn channel_callers(network: &Network, live: &Rc<NetworkClient>, channel: &str) -> Vec<Caller> {
    let org_options = network
        .orgs
        .iter()
        .filter(|org| org.has_peers())
        .map(|org| Some(org.name.as_str()));
    std::iter::once(None)
        .chain(org_options)
        .filter_map(|org| {
            let caller_options = CallerOptions {
                channel: Some(channel),
                org,
                user: None,
                chaincode: None,
            };
            let selected_caller = caller_options.select(network, &live.wallets).ok()?;
            Some(Caller::new(live.clone(), selected_caller))
        })
        .filter(Caller::has_peers)
        .collect()
}

impl NetworkMonitor for Session<'_> {
    async fn status(&self) -> Result<Status, String> {
        status::fetch_status(&self.live, &self.project_args.reporter)
            .await
            .map_err(|error| self.message_with_help(&error))
    }

    async fn plan(&self) -> Result<PlanText, String> {
        // A cluster error is not cached, so the next call tries again.
        let cached_target = self
            .cached_target
            .get_or_try_init(|| self.load_target())
            .await?;
        let target = match cached_target {
            CachedTarget::Deployable(target) => target,
            CachedTarget::InvalidFiles => {
                return Err(self.project_args.reporter.format_advice(&advice!(
                    "your files cannot be deployed: {} says why",
                    command::on_cluster("plan")
                )));
            }
        };
        let (plan, _) = target.plan().await.map_err(|error| error.to_string())?;

        let diff = apply::text::diff_lines(&plan, &self.project_args.reporter);
        Ok(PlanText {
            is_empty: diff.is_empty() && !target.is_replacing_ca(),
            summary: if target.is_replacing_ca() {
                "a CA is being replaced".to_owned()
            } else {
                apply::text::plan_summary(&plan)
            },
            lines: diff.lines().map(str::to_owned).collect(),
        })
    }

    async fn runs(&self) -> Result<Vec<HistoryEntry>, String> {
        history::fetch_runs(&self.live.desired, &self.live.cluster)
            .await
            .map_err(|error| self.message_with_help(&error))
    }
}

impl Session<'_> {
    /// Renders the project. Fails only with an error of the cluster.
    async fn load_target(&self) -> Result<CachedTarget, String> {
        let Ok(prepared_project) = PlanArgs::default().prepare_despite_faults(self.project_args)
        else {
            return Ok(CachedTarget::InvalidFiles);
        };

        let mut target = DeployTarget::new(prepared_project, self.live.cluster.clone());
        let adoption = async {
            target.adopt_cluster_ca_stages().await?;
            target.adopt_running_blocks().await
        };
        match adoption.await {
            Ok(()) => Ok(CachedTarget::Deployable(Box::new(target))),
            Err(fabkube_deploy::Error::Cluster(error)) => Err(self.message_with_help(&error)),
            Err(_) => Ok(CachedTarget::InvalidFiles),
        }
    }

    fn message_with_help(&self, error: &fabkube_kubernetes::Error) -> String {
        format!(
            "{error}: {}",
            self.project_args.reporter.format_advice(&error.help())
        )
    }
}

/// Starts a browser with a private file that leads to the page, because other users can see the
/// browser's arguments. The file exists until the result is dropped. `None` if that fails.
fn open_web_browser(server: &Server) -> Option<tempfile::TempDir> {
    let dir = tempfile::tempdir().ok()?;
    let file = UserPath::without_project(dir.path()).join("fabkube.html");
    fabkube_fs::named::write_new(&file, server.launcher_html().as_bytes(), FileMode::Secret)
        .ok()?;

    let program = match std::env::consts::OS {
        "macos" => "open",
        "windows" => "explorer",
        _ => "xdg-open",
    };
    fabkube_fs::process::command(program)
        .arg(file.as_os_str())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .ok()?;
    Some(dir)
}

async fn wait_for_change(input_watcher: &InputWatcher) {
    while input_watcher.changed_file().is_none() {
        tokio::time::sleep(POLL_PERIOD).await;
    }
}
