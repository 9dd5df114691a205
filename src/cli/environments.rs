//! Runs a stage for each environment, and reports a problem that several of them have once.

use super::project_args::ProjectArgs;
use fabkube_diagnostics::command::ProjectSelection;
use fabkube_diagnostics::{Problem, Problems, Stop};
use fabkube_project::Project;

/// Runs `stage` for each selected environment, or for the project if it has none. Fails after the
/// last one if it has failed for any.
pub(super) fn run_for_each<T>(
    project_args: &ProjectArgs,
    problems: &mut Problems,
    mut stage: impl FnMut(&Project, &mut Problems) -> Result<T, Stop>,
) -> Result<Vec<(Project, T)>, Stop> {
    let mut results = Vec::new();
    let mut merged_problems = Vec::new();
    let mut overall_result = Ok(());
    for project in project_args.environment_projects()? {
        let mut environment_problems = project_args.new_problems();
        let result = stage(&project, &mut environment_problems);
        let result = environment_problems.report_refusal(result);
        match &project.environment {
            Some(environment) => merge_problems(
                &mut merged_problems,
                &environment_problems,
                environment,
                project_args,
            ),
            None => problems.append(environment_problems),
        }
        match result {
            Ok(value) => results.push((project, value)),
            // Keep an earlier failure, which may not have been reported yet.
            Err(Stop::Reported) if overall_result.is_err() => {}
            Err(stop) => overall_result = Err(stop),
        }
    }
    problems.extend(merged_problems.into_iter().map(prefixed_with_environments));
    overall_result.map(|()| results)
}

/// The beginning of a line about a network: the name of its environment, if it has one.
pub(super) fn prefix(project: &Project) -> String {
    let name = project.environment.as_ref();
    name.map(|name| format!("{name}: ")).unwrap_or_default()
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
