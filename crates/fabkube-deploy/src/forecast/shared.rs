//! The input that both sides of a change get from the command line. A reader of the repository cannot
//! see it, and it may have passwords, so the result must not quote it.

use super::Forecast;
use fabkube_diagnostics::Problems;
use fabkube_project::Project;
use fabkube_yaml::{SetKind, YamlNode};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Shorter values, such as `2` or `1Gi`, are not treated as secrets: they often match by chance.
const MIN_SECRET_LENGTH: usize = 5;
/// Values of this length are also recognized within other text. Shorter ones can be common words.
const MIN_DISTINCT_LENGTH: usize = 8;

/// The files and options that apply to BASE as well as to the user's files.
#[derive(Default)]
pub struct SharedInput {
    /// Each file as the user has named it, and each option with its key, such as `--set peer.logSpec`.
    pub names: Vec<String>,
    /// Whether any settings are among them. Folders of keys and blocks are not.
    has_settings: bool,
    values: BTreeSet<String>,
}

impl SharedInput {
    /// `is_shared` tells whether BASE has no version of its own of a path from the command line.
    /// Mistakes in the input are left to the build.
    pub fn new(project: &Project, is_shared: impl Fn(&Path) -> bool) -> Self {
        let mut shared = Self::default();
        let mut problems = Problems::new();
        let read = |file: &Path| fabkube_fs::named::read(&project.user_path(file)).ok()?;

        for file in &project.extra_values_files {
            let piped = project.piped_values.get(file).cloned();
            if piped.is_some() || is_shared(file) {
                shared.names.push(format!("-f {}", file.display()));
                let bytes = piped.or_else(|| read(file)).unwrap_or_default();
                if let Some(tree) = fabkube_yaml::parse_bytes(file, &bytes, &mut problems) {
                    shared.add_values(&tree);
                }
            }
        }
        for option in &project.set_options {
            let assignments =
                fabkube_yaml::parse_assignments(&option.text, option.kind, &mut problems);
            for value in assignments.into_iter().flatten().map(|pair| pair.value) {
                let name = value.place.to_string();
                let file = Path::new(value.text().unwrap_or_default());
                if option.kind != SetKind::File {
                    shared.names.push(name);
                    shared.add_values(&value);
                } else if is_shared(file) {
                    shared.names.push(format!("{name}={}", file.display()));
                    shared.add_value(&String::from_utf8_lossy(&read(file).unwrap_or_default()));
                }
            }
        }
        // Chaincodes can get passwords in the arguments of `Init`.
        let shares_network = project
            .explicit_network_file
            .as_deref()
            .is_some_and(&is_shared);
        shared.has_settings = !shared.names.is_empty() || shares_network;

        // BASE lacks a values file that git ignores, but readers cannot see it either.
        for file in project.default_values_files() {
            let name = file.strip_prefix(&project.dir).unwrap_or(&file);
            if project
                .open_dir()
                .is_ok_and(|dir| dir.would_ignore(name) && !dir.tracks(name))
                && let Some(bytes) = read(&file)
            {
                shared.has_settings = true;
                if let Some(tree) = fabkube_yaml::parse_bytes(&file, &bytes, &mut problems) {
                    shared.add_values(&tree);
                }
            }
        }

        let named_dir = project.crypto_dir_override.as_ref();
        let other_paths: Vec<&PathBuf> = project
            .explicit_crypto_config_files
            .iter()
            .chain(&project.explicit_configtx_file)
            .chain(&project.explicit_network_file)
            .chain(named_dir.filter(|_| !project.is_crypto_dir_guessed))
            .chain(&project.artifacts_dir)
            .collect();
        for path in other_paths.into_iter().filter(|path| is_shared(path)) {
            shared.names.push(path.display().to_string());
        }
        shared
    }

    fn add_values(&mut self, node: &YamlNode) {
        self.add_value(node.text().unwrap_or_default());
        let values = node.entries().iter().map(|(_, value)| value);
        for child in values.chain(node.items()) {
            self.add_values(child);
        }
    }

    fn add_value(&mut self, value: &str) {
        let value = value.trim();
        if value.len() >= MIN_SECRET_LENGTH && value != "false" {
            self.values.insert(value.to_owned());
        }
    }

    /// Whether all settings are in the repository.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_settings
    }

    /// Whether a value of a manifest reveals a shared one.
    pub(super) fn is_quoted_by(&self, text: &str) -> bool {
        self.values.iter().any(|value| {
            text == value || (value.len() >= MIN_DISTINCT_LENGTH && text.contains(value))
        })
    }

    /// Removes the shared values from the messages of a forecast.
    pub(super) fn conceal(&self, forecast: &mut Forecast) {
        forecast.reason = self.without_values(&forecast.reason);
        for problem in forecast
            .problems
            .iter_mut()
            .chain(&mut forecast.new_warnings)
        {
            problem.message = self.without_values(&problem.message);
            problem.help.take_if(|help| {
                let text = help.text_without_options();
                self.without_values(&text) != text
            });
        }
    }

    fn without_values(&self, message: &str) -> String {
        let mut message = message.to_owned();
        // A value comes before its own beginning.
        for value in self.values.iter().rev() {
            message = if value.len() >= MIN_DISTINCT_LENGTH {
                message.replace(value, "…")
            } else {
                message.replace(&format!("`{value}`"), "`…`")
            };
        }
        message
    }
}
