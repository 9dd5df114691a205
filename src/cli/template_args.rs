//! `--templates`: the user's own templates beside the built-in ones.

use fabkube_generate::render::{self, Templates};
use fabkube_model::diag::{Problems, Stop};
use std::path::PathBuf;

#[derive(Clone, Debug, Default, clap::Args)]
pub struct TemplateArgs {
    /// A folder with your own templates, which replace or extend the built-in ones
    #[arg(long, value_name = "DIR")]
    pub templates: Option<PathBuf>,
}

impl TemplateArgs {
    /// The templates of a command that renders. Reports problems in the user's own templates.
    pub fn load(&self, problems: &mut Problems) -> Result<Templates, Stop> {
        let templates = Templates::load(self.templates.as_deref(), problems)?;
        render::preflight(&templates, problems)?;
        Ok(templates)
    }
}
