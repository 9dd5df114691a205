//! `fabkube check`: reports the problems that `render` would find, without writing anything.

use super::formats::{self, Format};
use super::print;
use super::project_args::ProjectArgs;
use super::template_args::TemplateArgs;
use fabkube_generate::pipeline::{self, Checked};
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::project::Project;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// How to print problems
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
    #[command(flatten)]
    templates: TemplateArgs,
}

impl Args {
    pub fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let mut problems = project.problems();
        let result = self.check(&project.project(None), &mut problems);
        let result = problems.absorb(result);
        print(formats::text(self.output, &problems)?)?;
        let checked = result?;
        if self.output == Format::Text && problems.is_empty() {
            let objects = checked.objects;
            print(format!(
                "no problems; {objects} objects would be rendered\n"
            ))?;
        }
        // The program ends here, and freeing a large network takes time.
        std::mem::forget(checked);
        Ok(())
    }

    fn check(&self, project: &Project, problems: &mut Problems) -> Result<Checked, Stop> {
        let templates = self.templates.load(problems)?;
        let checked = pipeline::check(project, &templates, problems)?;
        problems.stop_on_errors()?;
        Ok(checked)
    }
}
