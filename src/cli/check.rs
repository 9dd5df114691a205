//! `fabkube check`: reports the problems that `render` would find, and files with keys that git
//! would commit. It writes nothing.

use super::formats::{self, Format};
use super::print;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use fabkube_diagnostics::command::ProjectSelection;
use fabkube_diagnostics::{Problem, Problems, Stop};
use fabkube_pipeline::{Footprints, RenderedObjects, commands};
use fabkube_project::Project;
use fabkube_render::Manifest;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// How to print problems
    #[arg(short, long, value_enum, ignore_case = true, default_value_t = Format::Text)]
    output: Format,
    #[command(flatten)]
    templates: TemplateArgs,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let mut problems = project_args.new_problems();
        problems.guard_deployment();
        let result = self.check_environments(project_args, &mut problems);
        let result = problems.report_refusal(result);
        print(formats::format_problems(
            self.output,
            &problems,
            &project_args.reporter,
        )?)?;

        let summary = result?;
        if self.output == Format::Text && problems.is_empty() {
            print(summary)?;
        }
        Ok(())
    }

    /// Checks each environment, and returns what to print if there are no problems.
    fn check_environments(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<String, Stop> {
        let mut summary = String::new();
        let mut merged_problems = Vec::new();
        let mut rendered_objects = RenderedObjects::default();
        let footprints = Footprints::default();
        let mut overall_result = Ok(());
        let projects = project_args.environment_projects()?;
        for project in &projects {
            let mut environment_problems = project_args.new_problems();
            let result = self.check_project(project, &footprints, &mut environment_problems);
            match environment_problems.report_refusal(result) {
                Ok(manifests) => {
                    if let Some(environment) = &project.environment {
                        rendered_objects.add_and_check_conflicts(environment, &manifests, problems);
                        summary += &format!("{environment}: ");
                    }
                    let object_count = manifests.len();
                    summary += &format!("no problems; {object_count} objects would be rendered\n");
                }
                // Keep an earlier failure, which may not have been reported yet.
                Err(Stop::Reported) if overall_result.is_err() => {}
                Err(stop) => overall_result = Err(stop),
            }

            match &project.environment {
                Some(environment) => merge_problems(
                    &mut merged_problems,
                    &environment_problems,
                    environment,
                    project_args,
                ),
                None => problems.append(environment_problems),
            }
        }

        for merged in merged_problems {
            problems.push(prefixed_with_environments(merged));
        }

        overall_result?;
        // All environments have the same project folder.
        if let Some(project) = projects.first() {
            commands::check_committable_files(project, problems)?;
        }
        problems.stop_on_errors()?;
        Ok(summary)
    }

    fn check_project(
        &self,
        project: &Project,
        footprints: &Footprints,
        problems: &mut Problems,
    ) -> Result<Vec<Manifest>, Stop> {
        let templates = self.templates.load(project, problems)?;
        commands::check(project, &templates, footprints, problems)
    }
}

/// A problem, and the environments that have it.
struct MergedProblem {
    /// The problem as it reads for the first of these environments.
    problem: Problem,
    /// The problem as it reads for several environments.
    shared_problem: Problem,
    environments: Vec<String>,
}

/// Adds the problems of an environment to `merged_problems`. Equal problems are merged, so that a
/// mistake in a shared file is reported once.
fn merge_problems(
    merged_problems: &mut Vec<MergedProblem>,
    problems: &Problems,
    environment: &str,
    project_args: &ProjectArgs,
) {
    let selection = project_args.command_options(Some(environment));
    let mut shared_selection = selection.clone();
    shared_selection.environment_values_file =
        Some("the values.yaml of each of these environments".to_owned());

    for problem in problems.iter() {
        let shared_problem = with_rendered_help(problem, &shared_selection);
        match merged_problems.iter_mut().find(|merged| {
            covers(&merged.shared_problem, &shared_problem)
                || covers(&shared_problem, &merged.shared_problem)
        }) {
            Some(merged) => {
                merged.environments.push(environment.to_owned());
                if covers(&shared_problem, &merged.shared_problem) {
                    merged.shared_problem = shared_problem;
                }
            }
            None => merged_problems.push(MergedProblem {
                problem: with_rendered_help(problem, &selection),
                shared_problem,
                environments: vec![environment.to_owned()],
            }),
        }
    }
}

/// Whether `other` is the same problem, apart from a hint for its environment before the help.
fn covers(problem: &Problem, other: &Problem) -> bool {
    let help_of = |problem: &Problem| {
        problem
            .help
            .clone()
            .unwrap_or_default()
            .text_without_options()
    };
    problem.code == other.code
        && problem.message == other.message
        && problem.places == other.places
        && help_of(other).ends_with(&help_of(problem))
}

/// Renders the help now, so that its commands and files are those of `selection`.
fn with_rendered_help(problem: &Problem, selection: &ProjectSelection) -> Problem {
    let mut problem = problem.clone();
    problem.help = problem.help.map(|help| help.text(selection).into());
    problem
}

fn prefixed_with_environments(merged: MergedProblem) -> Problem {
    let mut problem = match merged.environments.len() {
        1 => merged.problem,
        _ => merged.shared_problem,
    };
    problem.message = format!("{}: {}", merged.environments.join(", "), problem.message);
    problem
}
