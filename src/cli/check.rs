//! `fabkube check`: reports the problems that `render` would find, and files with keys that git
//! would commit. It writes nothing.

use super::formats::{self, Format};
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use super::{environments, print};
use fabkube_diagnostics::{Problems, Stop};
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
        let footprints = Footprints::default();
        let results = environments::run_for_each(project_args, problems, |project, problems| {
            self.check_project(project, &footprints, problems)
        })?;

        let mut summary = String::new();
        let mut rendered_objects = RenderedObjects::default();
        for (project, manifests) in &results {
            if let Some(environment) = &project.environment {
                rendered_objects.add_and_check_conflicts(environment, manifests, problems);
                summary += &format!("{environment}: ");
            }
            summary += &format!(
                "no problems; {} objects would be rendered\n",
                manifests.len()
            );
        }
        // All environments have the same project folder.
        if let Some((project, _)) = results.first() {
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
        let (network, manifests) = commands::check(project, &templates, footprints, problems)?;
        super::pipeline::check_renewal(project, &network, problems)?;
        Ok(manifests)
    }
}
