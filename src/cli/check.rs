//! `fabkube check`: reports the problems that `render` would find, without writing anything.

use super::formats::{self, Format};
use super::print;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use fabkube_generate::commands;
use fabkube_generate::pipeline::RenderedObjects;
use fabkube_generate::render::Manifest;
use fabkube_model::diag::{Problem, Problems, Stop};
use fabkube_model::project::Project;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// How to print problems
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
    #[command(flatten)]
    templates: TemplateArgs,
}

impl Args {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let mut problems = project.problems();
        let result = self.check_each(project, &mut problems);
        let result = problems.absorb(result);
        print(formats::text(self.output, &problems, &project.reporter)?)?;
        let summary = result?;
        if self.output == Format::Text && problems.is_empty() {
            print(summary)?;
        }
        Ok(())
    }

    /// Checks each environment, and returns what to print if there are no problems.
    fn check_each(&self, args: &ProjectArgs, problems: &mut Problems) -> Result<String, Stop> {
        let mut summary = String::new();
        let mut found = Vec::new();
        let mut rendered = RenderedObjects::default();
        let mut ended = Ok(());
        for project in args.each_project()? {
            let mut own = args.problems();
            let result = self.check(&project, &mut own);
            match own.absorb(result) {
                Ok(manifests) => {
                    if let Some(name) = &project.environment {
                        rendered.add(name, &manifests, problems);
                        summary += &format!("{name}: ");
                    }
                    let objects = manifests.len();
                    summary += &format!("no problems; {objects} objects would be rendered\n");
                }
                Err(Stop::Reported) => ended = ended.and(Err(Stop::Reported)),
                Err(stop) => ended = Err(stop),
            }
            match &project.environment {
                Some(name) => merge_problems(&mut found, &own, name, args),
                None => problems.append(own),
            }
        }
        for Found {
            mut problem,
            environments,
        } in found
        {
            problem.message = format!("{}: {}", environments.join(", "), problem.message);
            problems.push(problem);
        }
        ended?;
        problems.stop_on_errors()?;
        Ok(summary)
    }

    fn check(&self, project: &Project, problems: &mut Problems) -> Result<Vec<Manifest>, Stop> {
        let templates = self.templates.load(project, problems)?;
        commands::check(project, &templates, problems)
    }
}

/// A problem, and the environments that have it.
struct Found {
    problem: Problem,
    environments: Vec<String>,
}

/// Adds the problems of an environment to `found`. Equal problems are merged, so that a mistake in
/// a shared file is reported once.
fn merge_problems(
    found: &mut Vec<Found>,
    problems: &Problems,
    environment: &str,
    args: &ProjectArgs,
) {
    let selection = args.selection(Some(environment));
    for mut problem in problems.iter().cloned() {
        problem.help = problem.help.map(|help| help.text(&selection).into());
        match found.iter_mut().find(|known| known.problem == problem) {
            Some(known) => known.environments.push(environment.to_owned()),
            None => found.push(Found {
                problem,
                environments: vec![environment.to_owned()],
            }),
        }
    }
}
