//! `fabkube images`: the container images of a network.

use super::print;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use fabkube_pipeline::commands;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    templates: TemplateArgs,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let images = project_args.run_and_report(|problems| {
            let project = project_args.project();
            let templates = self.templates.load(&project, problems)?;
            commands::required_images(&project, &templates, problems)
        })?;
        for image in images {
            print(format!("{image}\n"))?;
        }
        Ok(())
    }
}
