//! `--templates`: the user's own templates beside the built-in ones.

use fabkube_diagnostics::{Problems, Stop};
use fabkube_fs::UserPath;
use fabkube_project::Project;
use fabkube_render::Templates;
use std::path::PathBuf;

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct TemplateArgs {
    /// A folder with your own templates, which replace or extend the built-in ones (default:
    /// `templates` in the project)
    #[arg(long, value_name = "DIR")]
    pub templates: Option<PathBuf>,
}

impl TemplateArgs {
    /// The folder of the user's templates: that of `--templates`, or else the project's.
    pub(super) fn dir_or_default(&self, project: &Project) -> UserPath {
        match &self.templates {
            Some(dir) => project.user_path(dir),
            None => project.templates_dir(),
        }
    }

    /// Reads the built-in templates and the user's own, and checks that they compile. Reports
    /// problems in the user's templates, and warns of outdated ones.
    pub(super) fn load(
        &self,
        project: &Project,
        problems: &mut Problems,
    ) -> Result<Templates, Stop> {
        let templates = self.read(project, problems)?;
        fabkube_render::check_templates(&templates, problems)?;
        templates.warn_of_outdated(problems);
        Ok(templates)
    }

    /// Reads the built-in templates and the user's own, without compiling them. The user's are in
    /// the folder of `--templates`, or else in the project's `templates`.
    pub(super) fn read(
        &self,
        project: &Project,
        problems: &mut Problems,
    ) -> Result<Templates, Stop> {
        // Templates are read before the values, whose `allow` also covers their warnings.
        if self.dir_or_default(project).exists() {
            problems.set_allowed_by_values(fabkube_project::allowed_codes(project));
        }
        match &self.templates {
            Some(dir) => Templates::load(&project.user_path(dir), problems),
            None => Templates::for_project(project, problems),
        }
    }
}
