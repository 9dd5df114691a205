//! The embedded templates, and the user's templates, which replace them file by file. `engine`
//! renders them.

use crate::ScopeKind;
use crate::engine::nesting::keyword;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command, resembles};
use fabkube_fs::UserPath;
use fabkube_project::Project;
use include_dir::{Dir, include_dir};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

static EMBEDDED_TEMPLATES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../templates");

/// The extension of templates. Other files in a user's folder are ignored, except for scripts and
/// plain manifests.
const TEMPLATE_EXTENSION: &str = ".j2";

/// The first lines of every printed document, by which fabkube recognizes its own manifests. The
/// name of its template follows.
pub(crate) const SOURCE_HEADER: &str = "---\n# Source: ";

/// Where a template comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TemplateOrigin {
    /// An embedded template, with its name.
    BuiltIn(String),
    /// A user's template, with the path of its file.
    User(PathBuf),
}

impl fmt::Display for TemplateOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TemplateOrigin::BuiltIn(name) => write!(f, "templates/{name}"),
            TemplateOrigin::User(path) => write!(f, "{}", path.display()),
        }
    }
}

/// A template file.
#[derive(Clone, Debug)]
pub struct Template {
    /// The path below the folder of templates, with `/` as separator: `peer/statefulset.yaml.j2`.
    pub name: String,
    pub text: String,
    pub origin: TemplateOrigin,
    /// Whether the file was read through a link. Problems do not show the lines of such a file.
    pub is_behind_symlink: bool,
}

/// Whether a built-in template has this name.
pub(crate) fn is_built_in_name(name: &str) -> bool {
    EMBEDDED_TEMPLATES.contains(name)
}

impl Template {
    /// The template's file, as a place for problems.
    pub(crate) fn place(&self) -> Place {
        Place::cli_option(&self.origin.to_string())
    }

    /// Whether this is a built-in template, or the user's replacement of one.
    pub(crate) fn has_built_in_name(&self) -> bool {
        is_built_in_name(&self.name)
    }

    /// Whether the file name begins with `_`. Such a partial renders no object of its own.
    pub fn is_partial(&self) -> bool {
        is_partial(&self.name)
    }

    /// Whether this is a partial with plain shell or jq code, such as `peer/_start.sh`.
    pub fn is_script(&self) -> bool {
        is_script(&self.name)
    }

    /// Whether this is a plain `.yaml`, `.yml` or `.json` manifest. It is not rendered with Jinja,
    /// so it can contain the template syntax of other tools, as alerts do.
    pub fn is_plain_manifest(&self) -> bool {
        is_plain_manifest(&self.name)
    }

    /// The kind of scope for which the template is rendered, from its folder. As in a Helm chart,
    /// top-level templates and other plain manifests are rendered once for the network. `None` for
    /// a template in an unknown folder, because that is probably a typo.
    pub fn scope(&self) -> Option<ScopeKind> {
        let renders_once = self.is_plain_manifest() || !self.name.contains('/');
        ScopeKind::for_template(&self.name).or(renders_once.then_some(ScopeKind::Network))
    }
}

fn is_plain_manifest(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|extension| {
        ["yaml", "yml", "json"]
            .iter()
            .any(|known| extension.eq_ignore_ascii_case(known))
    })
}

/// Whether a text is a kustomization, or fabkube's own output. Helm's output begins alike, but names
/// no `.j2` file.
fn is_kustomization_or_output(text: &str) -> bool {
    let source = text
        .strip_prefix(SOURCE_HEADER)
        .and_then(|rest| rest.lines().next());
    let versions: Vec<_> = text
        .lines()
        .filter(|line| line.starts_with("apiVersion:"))
        .collect();
    (!versions.is_empty()
        && versions
            .iter()
            .all(|line| line.contains("kustomize.config.k8s.io/")))
        || source.is_some_and(|source| source.ends_with(TEMPLATE_EXTENSION))
}

fn is_partial(name: &str) -> bool {
    name.rsplit('/')
        .next()
        .is_some_and(|name| name.starts_with('_'))
}

fn is_script(name: &str) -> bool {
    is_partial(name)
        && Path::new(name)
            .extension()
            .is_some_and(|extension| extension == "sh" || extension == "jq")
}

fn has_known_extension(name: &str) -> bool {
    name.ends_with(TEMPLATE_EXTENSION) || is_script(name) || is_plain_manifest(name)
}

/// Whether an editor or a merge tool has left this file beside the real one.
fn is_backup(name: &str) -> bool {
    let extension = name.rsplit('.').next().unwrap_or_default().to_lowercase();
    name.ends_with(['~', '#'])
        || ["bak", "backup", "old", "orig", "save", "swo", "swp", "tmp"].contains(&&*extension)
}

/// Whether a text is a manifest, and not a README or a script that contains one.
fn is_manifest(text: &str) -> bool {
    let first_line = text
        .lines()
        .map(str::trim)
        .find(|line| !line.is_empty() && !line.starts_with('#') && !line.starts_with("---"));
    let starts_like_manifest = first_line.is_some_and(|line| {
        ["apiVersion:", "kind:", "metadata:", "data:", "{"]
            .iter()
            .any(|start| line.starts_with(start))
    });
    starts_like_manifest && text.contains("apiVersion") && text.contains("kind")
}

/// Whether a user's folder of templates may also contain files for other tools.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FolderUse {
    /// The user has named the folder, so all its files are for fabkube.
    FabkubeOnly,
    /// The project's `templates/`, which may have files for other tools, such as Ansible.
    Shared,
}

/// All templates of a run: the built-in ones, replaced or extended by the user's.
#[derive(Clone, Debug)]
pub struct Templates {
    files: BTreeMap<String, Template>,
}

impl Templates {
    /// The embedded templates.
    pub fn built_in() -> Self {
        let mut files = BTreeMap::new();
        let mut pending_dirs = vec![&EMBEDDED_TEMPLATES];
        while let Some(dir) = pending_dirs.pop() {
            pending_dirs.extend(dir.dirs());
            for file in dir.files() {
                let name = file.path().to_string_lossy().replace('\\', "/");
                let text = file.contents_utf8().unwrap_or_default().to_owned();
                let origin = TemplateOrigin::BuiltIn(name.clone());
                let template = Template {
                    name: name.clone(),
                    text,
                    origin,
                    is_behind_symlink: false,
                };
                files.insert(name, template);
            }
        }
        Self { files }
    }

    /// Loads the embedded templates and those in a user's folder. A file with the same path
    /// replaces a template; other files are added. A missing folder is reported.
    pub fn load(path: &UserPath, problems: &mut Problems) -> Result<Self, Stop> {
        let dir = fabkube_fs::Dir::from_user_path(path)?;
        if !dir.is_dir(fabkube_fs::Dir::itself())? {
            let path = path.display();
            let message = format!("the template folder `{path}` was not found");
            let help = advice!(
                "create it with {}",
                command::fabkube(format!(
                    "templates eject --output-dir {}",
                    command::shell_quoted_path(&path)
                ))
            );
            problems.push(Problem::new(Code::UnusedTemplate, message).help(help));
            return Ok(Self::built_in());
        }
        Self::read(&dir, FolderUse::FabkubeOnly, problems)
    }

    /// Loads the embedded templates and those in the project's `templates/`, like [`Self::load`].
    /// That folder may be missing, or belong to another tool.
    pub fn for_project(project: &Project, problems: &mut Problems) -> Result<Self, Stop> {
        report_misnamed_folders(project, problems);
        let dir = fabkube_fs::Dir::from_user_path(&project.templates_dir())?;
        let root = fabkube_fs::Dir::itself();
        if !dir.is_dir(root)? {
            return Ok(Self::built_in());
        }

        let has_fabkube_templates = dir.list(root)?.iter().any(|name| {
            name.ends_with(TEMPLATE_EXTENSION)
                || ScopeKind::ALL.iter().any(|kind| kind.folder() == name)
        });
        // `walk` fails on the symlinks that Helm charts use, which must not stop a project that has
        // no templates for fabkube.
        let is_for_other_tool = !has_fabkube_templates && dir.walk(root).is_err();
        if is_for_other_tool {
            return Ok(Self::built_in());
        }
        Self::read(&dir, FolderUse::Shared, problems)
    }

    fn read(
        dir: &fabkube_fs::Dir,
        folder_use: FolderUse,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut templates = Self::built_in();
        let files = dir.walk(fabkube_fs::Dir::itself())?;
        let is_in_helm_chart = dir.real_path().with_file_name("Chart.yaml").exists();
        if !is_in_helm_chart {
            templates.report_misnamed(dir, &files, problems);
        }

        for relative_path in files {
            let name = relative_path.to_string_lossy().replace('\\', "/");
            let is_misnamed = || templates.corrected_name(&name).is_some();
            let is_skipped = is_plain_manifest(&name) && (is_in_helm_chart || is_misnamed());
            if !has_known_extension(&name) || is_skipped {
                continue;
            }

            let path = dir.display_path(&relative_path);
            let Some(text) = read_template_text(dir, &relative_path, problems)? else {
                continue;
            };
            // Skip unchanged copies of built-in templates, as in fabkube's own repository.
            let equals_built_in = templates
                .get(&name)
                .is_some_and(|built_in| built_in.text == text);
            if equals_built_in {
                continue;
            }

            let template = Template {
                name: name.clone(),
                text,
                origin: TemplateOrigin::User(path.clone()),
                is_behind_symlink: dir.is_linked(&relative_path),
            };
            if may_be_for_other_tool(&template, folder_use) {
                if is_kustomization_or_output(&template.text) {
                    continue;
                }
                if !may_have_objects(&template) {
                    problems.push_grouped(skipped_note(), &format!("`{}`", path.display()));
                    continue;
                }
            }
            // A pull request could link to files that git ignores, such as a kubeconfig.
            if template.is_plain_manifest() && template.is_behind_symlink {
                let message = format!("fabkube does not read `{}` through a link", path.display());
                let help = "copy it into the project, or rename it to `NAME.yaml.j2`";
                problems.push(Problem::new(Code::UnreadFile, message).help(help));
                continue;
            }

            let is_never_rendered = template.scope().is_none() && !template.is_partial();
            if is_never_rendered {
                problems.push(never_rendered_problem(&name).at(&Place::file(&path)));
            }
            templates.files.insert(name, template);
        }
        Ok(templates)
    }

    /// Reports files that are not read, or replace no template, because of their names. It is an
    /// error if a built-in template would be deployed in their place.
    fn report_misnamed(&self, dir: &fabkube_fs::Dir, files: &[PathBuf], problems: &mut Problems) {
        for file in files {
            let Some(intended_name) = self.corrected_name(&fabkube_fs::to_slash_path(file)) else {
                problems.extend(unknown_extension_problem(dir, file));
                continue;
            };
            let intended_file = PathBuf::from(&intended_name);
            let code = if is_built_in_name(&intended_name) && !files.contains(&intended_file) {
                Code::MisnamedFile
            } else {
                Code::UnreadFile
            };
            problems.push(misnamed_problem(
                code,
                &dir.display_path(file),
                &dir.display_path(&intended_file),
            ));
        }
    }

    /// The right name of a file with a wrong extension, or of a partial with a typo.
    fn corrected_name(&self, name: &str) -> Option<String> {
        let (stem, extension) = name.rsplit_once('.')?;
        let standard_name = format!(
            "{}.yaml{TEMPLATE_EXTENSION}",
            stem.trim_end_matches(".yaml")
        );
        match extension {
            "jinja" | "jinja2" => Some(standard_name),
            "yaml" | "yml" => {
                let origin = &self.get(&standard_name)?.origin;
                let would_replace_built_in = matches!(origin, TemplateOrigin::BuiltIn(_));
                would_replace_built_in.then_some(standard_name)
            }
            "j2" | "sh" | "jq" if self.get(name).is_none() => self
                .files
                .keys()
                .filter(|candidate| is_partial(candidate))
                .find(|candidate| resembles(name, candidate))
                .cloned(),
            _ => None,
        }
    }

    /// All templates, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = &Template> {
        self.files.values()
    }

    /// The templates that come from the user's folder, sorted by name.
    pub fn user_templates(&self) -> impl Iterator<Item = &Template> {
        self.iter()
            .filter(|template| matches!(template.origin, TemplateOrigin::User(_)))
    }

    /// The template with this name, such as `peer/statefulset.yaml.j2`.
    pub fn get(&self, name: &str) -> Option<&Template> {
        self.files.get(name)
    }

    /// The templates that are rendered for each scope of this kind, sorted by name, without
    /// partials.
    pub fn for_scope(&self, scope: ScopeKind) -> impl Iterator<Item = &Template> {
        self.iter()
            .filter(move |template| template.scope() == Some(scope) && !template.is_partial())
    }
}

/// Reports folders with templates that are almost called `templates`.
fn report_misnamed_folders(project: &Project, problems: &mut Problems) {
    let Ok(project_dir) = project.open_dir() else {
        return;
    };
    let is_template =
        |file: &PathBuf| fabkube_fs::to_slash_path(file).ends_with(TEMPLATE_EXTENSION);
    let has_templates = |subdir: &Path| {
        project_dir
            .walk(subdir)
            .is_ok_and(|files| files.iter().any(is_template))
    };

    for name in project_dir
        .list(fabkube_fs::Dir::itself())
        .unwrap_or_default()
    {
        let is_misspelled = name != "templates" && resembles(&name, "templates");
        if is_misspelled && has_templates(name.as_ref()) {
            let code = if project.templates_dir().exists() {
                Code::UnreadFile
            } else {
                Code::MisnamedFile
            };
            // Without a folder of templates, nothing has read the values yet.
            problems.set_allowed_by_values(fabkube_project::allowed_codes(project));
            problems.push(misnamed_problem(
                code,
                &project.shared_path(name),
                &project.templates_dir(),
            ));
        }
    }
}

/// Reads a user's template. Reports it and returns `None` if its name or encoding is invalid.
fn read_template_text(
    dir: &fabkube_fs::Dir,
    relative_path: &Path,
    problems: &mut Problems,
) -> Result<Option<String>, Stop> {
    let place = Place::file(&dir.display_path(relative_path));
    if relative_path.to_string_lossy().contains(char::is_control) {
        let message = "the name of the template contains a control character";
        let problem = Problem::new(Code::UnusedTemplate, message).at(&place);
        problems.push(problem.help("rename it"));
        return Ok(None);
    }

    dir.check_not_disguised_by_link(relative_path)?;
    let bytes = dir.read_text(relative_path)?.unwrap_or_default();
    Ok(problems.decode(&dir.display_path(relative_path), &bytes))
}

fn may_be_for_other_tool(template: &Template, folder_use: FolderUse) -> bool {
    let is_unscoped = ScopeKind::for_template(&template.name).is_none() && !template.is_partial();
    template.is_plain_manifest() || (folder_use == FolderUse::Shared && is_unscoped)
}

/// Whether a file has a Kubernetes object, or can get one from another template or from `custom`.
fn may_have_objects(template: &Template) -> bool {
    let text = &template.text;
    let renders_yaml = template
        .name
        .strip_suffix(TEMPLATE_EXTENSION)
        .is_some_and(|name| is_plain_manifest(name) || !name.contains('.'));
    let uses_other_template = text
        .split("{%")
        .skip(1)
        .any(|block| matches!(keyword(block), "include" | "import" | "from" | "extends"));
    let mut tags = text
        .split('{')
        .skip(1)
        .filter_map(|rest| Some(rest.split_once('}')?.0));
    let uses_custom = tags.any(|tag| {
        let mut names = tag.split(|c: char| c.is_whitespace() || "([,|".contains(c));
        names.any(|name| name.split('.').next() == Some("custom"))
    });
    let has_key = |key| text.lines().any(|line| line.starts_with(key));
    text.to_ascii_lowercase().contains("apiversion")
        || (has_key("kind:") && has_key("metadata:"))
        || (renders_yaml && (uses_other_template || uses_custom))
}

fn skipped_note() -> Problem {
    let message = "these files are not deployed, because they have no `apiVersion`";
    let help = "if such a file is a manifest, add its `apiVersion`; if it belongs to another tool, \
                you need not act";
    Problem::new(Code::SkippedTemplate, message).help(help)
}

fn misnamed_problem(code: Code, path: &Path, intended_path: &Path) -> Problem {
    let message = format!("fabkube does not read `{}`", path.display());
    let intended_path = fabkube_fs::to_slash_path(intended_path);
    Problem::new(code, message).help(format!("rename it to `{}`", intended_path.escape_debug()))
}

/// The warning for a manifest that is not read because of its extension; `None` for other files.
fn unknown_extension_problem(dir: &fabkube_fs::Dir, file: &Path) -> Option<Problem> {
    let name = fabkube_fs::to_slash_path(file);
    if has_known_extension(&name) || is_backup(&name) {
        return None;
    }
    let bytes = dir.read_text(file).ok()??;
    let text = String::from_utf8_lossy(&bytes);
    if !is_manifest(&text) || is_kustomization_or_output(&text) {
        return None;
    }

    let message = "this manifest is not deployed, because its extension is unknown";
    let help = "end its name with `.yaml`, or with `.yaml.j2` if it is a template; if it should not \
                be deployed, move it out of this folder";
    let place = Place::file(&dir.display_path(file));
    Some(
        Problem::new(Code::UnknownTemplateExtension, message)
            .at(&place)
            .help(help),
    )
}

fn never_rendered_problem(name: &str) -> Problem {
    let folders: Vec<&str> = ScopeKind::ALL.iter().map(|kind| kind.folder()).collect();
    let message =
        format!("the template `{name}` is never rendered, because it is not in a known folder");
    Problem::new(Code::UnusedTemplate, message).help(format!(
        "move it to one of the folders `{}`, or start its name with `_` if other templates \
         include it",
        folders.join("`, `")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_fs::testing::plain_path;

    #[test]
    fn every_embedded_template_is_a_partial_or_has_a_scope() {
        let templates = Templates::built_in();
        assert!(templates.iter().count() > 10);
        for template in templates.iter() {
            assert!(template.is_partial() || template.scope().is_some());
            assert!(template.is_script() || template.name.ends_with(TEMPLATE_EXTENSION));
        }
    }

    #[test]
    fn user_files_replace_and_add_templates() {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [
            ("peer/service.yaml.j2", "one"),
            ("peer/own.yaml.j2", "two"),
            ("README.md", "three"),
            ("deploy.sh", "four"),
        ] {
            fabkube_fs::named::write(
                &plain_path(dir.path().join(name)),
                text.as_bytes(),
                fabkube_fs::FileMode::Public,
            )
            .unwrap();
        }
        let mut problems = Problems::new();
        let templates = Templates::load(&plain_path(dir.path()), &mut problems).unwrap();
        assert!(problems.is_empty());
        assert_eq!(templates.get("peer/service.yaml.j2").unwrap().text, "one");
        assert_eq!(templates.get("peer/own.yaml.j2").unwrap().text, "two");
        assert_eq!(
            templates.iter().count(),
            Templates::built_in().iter().count() + 1
        );
    }

    /// A pipe of Windows PowerShell replaces other characters, and pods verify their scripts.
    #[test]
    fn built_in_templates_and_scripts_are_ascii() {
        for template in Templates::built_in().iter() {
            assert!(template.text.is_ascii(), "{}", template.name);
        }
    }
}
