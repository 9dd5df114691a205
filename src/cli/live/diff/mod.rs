//! `fabkube diff`: what a change would do to each network, and what it takes to deploy it. It needs
//! the planner, but no cluster.

mod base;
mod copy;
mod groups;
mod report;

use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use crate::cli::{Exit, print, report as messages};
use base::Base;
use clap::ValueEnum;
use fabkube_deploy::forecast::{Files, Forecast, SharedInput, Verdict, forecast};
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{Problem, Problems, Severity, Stop, WarningPolicy};
use fabkube_pipeline::Footprints;
use fabkube_project::{Project, version};
use report::{NetworkForecast, Report};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The files that the network runs with: a git revision, or the folder of a project
    #[arg(default_value = "HEAD")]
    base: String,
    /// Exit with 1 if the verdict is worse than this one, or if the change brings a new warning
    #[arg(long, value_enum, value_name = "VERDICT", ignore_case = true)]
    accept: Option<Accepted>,
    /// The output format
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Text)]
    output: Format,
    #[command(flatten)]
    templates: TemplateArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Accepted {
    /// The change renews certificates of your own nodes or users, and does nothing else
    Renewal,
    /// `fabkube render | kubectl apply -f -` deploys the change
    Pipe,
    /// `fabkube apply --yes` deploys the change
    Apply,
    /// `fabkube apply` deploys the change, with a person's consent
    Destructive,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    Text,
    Json,
    /// For pull requests
    Markdown,
}

/// What the forecasts of all networks have in common.
struct Comparison<'a> {
    shared: SharedInput,
    footprints: Footprints,
    project_args: &'a ProjectArgs,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let projects = project_args.environment_projects()?;
        let base = Base::open(&self.base, &project_args.project())?;
        let comparison = Comparison {
            shared: match (&base, projects.first()) {
                (Ok(base), Some(project)) => self.shared_input(base, project),
                _ => SharedInput::default(),
            },
            footprints: Footprints::default(),
            project_args,
        };
        let report = Report {
            base: &self.base,
            networks: self.forecast_networks(&base, &projects, &comparison)?,
            shared_names: &comparison.shared.names,
            project_args,
        };
        print(match self.output {
            Format::Text => report.text(),
            Format::Json => format!("{:#}\n", report.json()).into(),
            Format::Markdown => report.markdown().into(),
        })?;

        let accepted = match self.accept {
            Some(Accepted::Pipe) => Verdict::Pipe,
            Some(Accepted::Renewal | Accepted::Apply) => Verdict::Apply,
            Some(Accepted::Destructive) | None => Verdict::Destructive,
        };
        let verdict = report.verdict();
        if verdict <= accepted {
            if matches!(self.accept, Some(Accepted::Renewal)) && !report.changes_only_certificates()
            {
                messages::print_error_or_warning("error: this change is more than a renewal");
                return Err(Exit::REFUSED.into());
            }
            let codes = report.blocking_codes();
            if self.accept.is_none() || codes.is_empty() {
                return Ok(());
            }
            messages::print_error_or_warning(format!(
                "error: this change brings new warnings: correct them, or accept them with \
                 `allow: [{}]` in values.yaml, or with `--allow`",
                list_all(codes.iter())
            ));
            return Err(Exit::REFUSED.into());
        }
        // The report may have gone to a file, so the log of CI needs the reason too.
        if !matches!(self.output, Format::Text) {
            messages::print_error_or_warning(format!("error: {}", report.conclusion()));
        } else if verdict <= Verdict::Destructive {
            messages::print_error_or_warning(
                "error: this verdict is worse than that of `--accept`",
            );
        }
        Err(match verdict {
            Verdict::Unknown => Exit::FAILURE,
            _ => Exit::REFUSED,
        }
        .into())
    }

    fn shared_input(&self, base: &Base, project: &Project) -> SharedInput {
        let mut shared = SharedInput::new(project, |path| base.shares(path));
        if let Some(dir) = &self.templates.templates
            && base.shares(dir)
        {
            shared.names.push(dir.display().to_string());
        }
        shared
    }

    fn forecast_networks(
        &self,
        base: &Result<Base, Problem>,
        projects: &[Project],
        comparison: &Comparison<'_>,
    ) -> Result<Vec<NetworkForecast>, Stop> {
        let mut networks = Vec::new();
        for project in projects {
            let forecast = match base {
                Ok(base) => self.forecast_network(base, project, comparison)?,
                Err(problem) => Forecast::unknown(problem.clone()),
            };
            networks.push(NetworkForecast {
                environment: project.environment.clone(),
                forecast,
            });
        }

        if let Ok(base) = base
            && comparison.project_args.environment.is_none()
        {
            let reason = "your files no longer have this network, which keeps running until you \
                          run `fabkube destroy` with the old ones";
            match base.networks_missing_from(projects) {
                Ok(missing) => {
                    networks.extend(missing.into_iter().map(|environment| NetworkForecast {
                        environment,
                        forecast: Forecast::new(Verdict::Destructive, reason),
                    }));
                }
                Err(problem) => networks.push(NetworkForecast {
                    environment: None,
                    forecast: Forecast::unknown(problem),
                }),
            }
        }
        Ok(networks)
    }

    fn forecast_network(
        &self,
        base: &Base,
        project: &Project,
        comparison: &Comparison<'_>,
    ) -> Result<Forecast, Stop> {
        let Comparison {
            shared,
            footprints,
            project_args,
        } = comparison;
        let head = Files {
            project: Project {
                // Nothing is saved, so nothing is lost with a job of CI.
                is_in_ci: false,
                program_version: None,
                ..project.clone()
            },
            templates_dir: self.templates.templates.clone(),
        };
        let base_files = match base.files_for(&head) {
            Ok(files) => files,
            Err(problem) => return Ok(Forecast::unknown(problem)),
        };

        // Only the warnings that BASE lacks say something about a change.
        let problems = Problems::with_policy(WarningPolicy {
            is_strict: false,
            ..project_args.messages.warning_policy()
        });
        let mut forecast = forecast(base_files.as_ref(), &head, shared, footprints, problems)?;

        // The project's own fabkube may accept other files, and render other manifests.
        let mut version_problems = Problems::new();
        version_problems.guard_deployment();
        version::check(project, &mut version_problems)?;
        for problem in version_problems.iter() {
            if problem.severity == Severity::Error {
                forecast.doubt(problem.clone());
            }
        }
        match &base_files {
            Some(files) => {
                if let Some(problem) = base::other_version_problem(&files.project, project)? {
                    forecast.doubt(problem);
                }
            }
            None if forecast.verdict == Verdict::Pipe => {
                forecast.reason = format!("the network is new, and {}", forecast.reason);
            }
            None => {}
        }
        Ok(forecast)
    }
}
