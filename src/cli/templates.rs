//! `fabkube templates`: the templates of the manifests.

use super::print;
use super::project_args::ProjectArgs;
use super::report::{self, Reporter};
use super::template_args::TemplateArgs;
use clap::Subcommand;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::FileMode;
use fabkube_project::Project;
use fabkube_render::{Template, TemplateOrigin, Templates};
use glob::Pattern;
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// List all templates and where they come from
    #[command(after_help = "Examples:\n  fabkube templates list")]
    List(TemplateArgs),
    /// Copy built-in templates to a folder, where you can change them
    ///
    /// All commands use those in the project's `templates`. Delete copies that you do not change,
    /// or they miss later improvements.
    #[command(after_help = "Examples:\n  fabkube templates eject 'peer/*'\n  \
                      fabkube templates eject 'peer/statefulset.yaml.j2' --output-dir \
                      my-templates")]
    Eject(Eject),
}

#[derive(Debug, clap::Args)]
pub(super) struct Eject {
    /// Templates to copy, such as `peer/*` (default: all)
    names: Vec<Pattern>,
    /// The folder to write to (default: `templates` in the project)
    #[arg(long, value_name = "DIR")]
    output_dir: Option<PathBuf>,
}

impl Command {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = Project::in_dir(project_args.dir());
        let mut problems = Problems::new();
        let reporter = &project_args.reporter;
        match self {
            Self::List(args) => {
                let result = list_templates(args, &project, &mut problems);
                print(&reporter.report_result(&mut problems, result)?)
            }
            Self::Eject(args) => {
                let result = args.run(&project, reporter, &mut problems);
                reporter.report_result(&mut problems, result)
            }
        }
    }
}

fn list_templates(
    args: &TemplateArgs,
    project: &Project,
    problems: &mut Problems,
) -> Result<String, Stop> {
    let templates = args.read(project, problems)?;
    problems.stop_on_errors()?;

    let mut text = String::new();
    for template in templates.iter() {
        let rendered_for = if template.is_partial() {
            "partial".to_owned()
        } else if let Some(scope) = template.scope() {
            format!("one {}", scope.folder())
        } else {
            "never".to_owned()
        };
        let origin = match &template.origin {
            TemplateOrigin::BuiltIn(_) => "built in".to_owned(),
            TemplateOrigin::User(path) => path.display().to_string(),
        };
        text += &format!("{:36} {rendered_for:14} {origin}\n", template.name);
    }
    Ok(text)
}

/// The command that checks the project with the templates in `dir`.
fn check_command(project: &Project, dir: &fabkube_fs::UserPath) -> command::SuggestedCommand {
    if *dir == project.templates_dir() {
        return command::fabkube("check");
    }
    let quoted_dir = command::shell_quoted_path(dir.to_string_lossy());
    command::fabkube(format!("check --templates {quoted_dir}"))
}

impl Eject {
    fn run(
        &self,
        project: &Project,
        reporter: &Reporter,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let dir = project.user_path(
            self.output_dir
                .as_deref()
                .unwrap_or(&project.templates_dir()),
        );
        let templates = Templates::built_in();
        let mut selected_templates: Vec<&Template> = templates.iter().collect();
        if !self.names.is_empty() {
            selected_templates.retain(|template| {
                self.names
                    .iter()
                    .any(|pattern| pattern.matches(&template.name))
            });
        }

        if selected_templates.is_empty() {
            let problem = Problem::new(Code::UnknownName, "no template matches these names");
            problems.push(problem.help("`fabkube templates list` prints all names"));
        }
        for template in &selected_templates {
            let path = dir.join(&template.name);
            if fabkube_fs::named::exists(&path)? {
                let problem = Problem::new(
                    Code::FileExists,
                    format!("`{}` already exists", path.display()),
                );
                problems.push(problem.help(
                    "it may contain your changes: move it away, or use another folder with \
                     `--output-dir`",
                ));
            }
        }
        problems.stop_on_errors()?;

        let mut new_files = Vec::new();
        for template in selected_templates {
            let path = dir.join(&template.name);
            fabkube_fs::named::write_new(
                &path,
                template.ejected_text().as_bytes(),
                FileMode::Public,
            )?;
            new_files.push(path.display().to_string());
        }
        report::list_generated(&new_files);

        reporter.print_line(advice!(
            "next: change them, then run {}",
            check_command(project, &dir)
        ));
        Ok(())
    }
}
