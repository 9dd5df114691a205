//! Reports files and folders that seem to be meant for fabkube, but have the wrong name or place.

use crate::{ENVIRONMENTS, Project, environments, find};
use fabkube_diagnostics::{Code, Problem, Problems, resembles};
use fabkube_fs::Dir;
use std::path::{Path, PathBuf};

/// Reports each file or folder that seems to be meant for fabkube, but is not read because of its
/// name or place. A wrong name stops deployments if nothing has the right one, because the defaults
/// would be deployed. `crypto_config_files` lists the crypto-config files that are read.
pub(crate) fn report_unread_files(
    project: &Project,
    crypto_config_files: &[PathBuf],
    problems: &mut Problems,
) {
    let loaded_files = crypto_config_files
        .iter()
        .chain(&project.extra_values_files)
        .chain(&project.explicit_configtx_file)
        .chain(&project.explicit_network_file)
        .map(|file| to_absolute_path(file))
        .collect();
    let mut search = UnreadFileSearch {
        project,
        loaded_files,
        problems,
    };

    let project_dir = project.display_dir();
    search.report_misnamed_files(&project_dir);
    search.report_misnamed_environments_dir();
    search.report_unread_in_environments();
}

struct UnreadFileSearch<'a> {
    project: &'a Project,
    /// The absolute paths of files that are read, whatever their names.
    loaded_files: Vec<PathBuf>,
    problems: &'a mut Problems,
}

impl UnreadFileSearch<'_> {
    /// Reports misnamed files in the folder of a project or an environment.
    fn report_misnamed_files(&mut self, folder: &Path) {
        let names = self.list_dir(folder);
        for name in &names {
            let Some(correct_name) = intended_input_file_name(name) else {
                continue;
            };
            let path = folder.join(name);
            if *name == correct_name || !path.is_file() {
                continue;
            }

            // Like configtxgen, fabkube falls back to `configtx.yml`.
            let is_accepted_spelling = name == "configtx.yml";
            let correct_file_exists = names.contains(&correct_name);
            if correct_file_exists {
                let help = format!("move its content to `{correct_name}`, and delete it");
                self.report_if_unread(Code::UnreadFile, &path, &help);
            } else if !is_accepted_spelling {
                let code = if self.has_substitute(&correct_name, &names) {
                    Code::UnreadFile
                } else {
                    Code::MisnamedFile
                };
                self.report_if_unread(code, &path, &format!("rename it to `{correct_name}`"));
            }
        }
    }

    /// Whether fabkube reads another file in place of one that is not among the `names` of a folder.
    fn has_substitute(&self, missing_name: &str, names: &[String]) -> bool {
        match missing_name {
            "configtx.yaml" => {
                self.project.explicit_configtx_file.is_some()
                    || names.iter().any(|name| name == "configtx.yml")
            }
            "crypto-config.yaml" => !self.project.explicit_crypto_config_files.is_empty(),
            "network.yaml" => self.project.explicit_network_file.is_some(),
            _ => false,
        }
    }

    fn report_misnamed_environments_dir(&mut self) {
        let project_dir = self.project.display_dir();
        for name in self.list_dir(&project_dir) {
            let is_typo = resembles(&name, ENVIRONMENTS);
            let has_similar_name = is_typo || name == "env" || name == "envs";
            if name == ENVIRONMENTS || !has_similar_name {
                continue;
            }

            let folder = self.project.shared_path(name);
            let has_values =
                |subfolder: &String| folder.join(subfolder).join("values.yaml").exists();
            if self.list_dir(&folder).iter().any(has_values) {
                let help = "move its folders to `environments` (`fabkube explain environments`)";
                // Other tools have an `env` with values files too.
                let code = if is_typo {
                    self.code_for_skipped_environment()
                } else {
                    Code::UnreadFile
                };
                self.report_if_unread(code, &folder, help);
            }
        }
    }

    /// Searches the selected environment, and everything beside it that is not an environment.
    fn report_unread_in_environments(&mut self) {
        let environments_dir = self.project.shared_path(ENVIRONMENTS);
        let Ok(environment_names) = environments::names(&self.project.dir) else {
            return;
        };

        for name in self.list_dir(&environments_dir) {
            let path = environments_dir.join(&name);
            let is_selected_environment = self.project.environment.as_ref() == Some(&name);
            let is_environment = environment_names.contains(&name);
            let is_hidden = name.starts_with('.');
            if is_selected_environment {
                self.report_misnamed_files(&path);
                let templates = path.join("templates");
                if templates.is_dir() {
                    let help = "all environments share their templates: move them to `templates` \
                                in the project folder";
                    self.report_if_unread(Code::UnreadFile, &templates, help);
                }
            } else if !is_environment && !is_hidden {
                self.report_incomplete_environment(&path);
            }
        }
    }

    fn report_incomplete_environment(&mut self, path: &Path) {
        let extension = path.extension().unwrap_or_default();
        let is_yaml_file = extension == "yaml" || extension == "yml";
        let looks_like_input_file = |name: &String| intended_input_file_name(name).is_some();
        let misplaced_file = if is_yaml_file {
            Some(path.to_owned())
        } else {
            // Search from the end to prefer a values file, which sorts after the other inputs.
            self.list_dir(path)
                .into_iter()
                .rfind(looks_like_input_file)
                .map(|name| path.join(name))
        };

        if let Some(file) = misplaced_file {
            let help = "an environment needs its settings in `environments/NAME/values.yaml`, \
                        which can be empty (`fabkube explain environments`)";
            // A file such as `environments/prod.yaml` may be meant for `-f`.
            let code = if is_yaml_file {
                Code::UnreadFile
            } else {
                self.code_for_skipped_environment()
            };
            self.report_if_unread(code, &file, help);
        }
    }

    /// An error if the project's own settings would be deployed in place of a misnamed environment.
    /// It does not stop another environment, or a run with settings from `-f`.
    fn code_for_skipped_environment(&self) -> Code {
        if self.project.environment.is_none() && self.project.extra_values_files.is_empty() {
            Code::MisnamedFile
        } else {
            Code::UnreadFile
        }
    }

    /// The names in a folder; none if it cannot be read, because it may belong to another tool.
    fn list_dir(&self, folder: &Path) -> Vec<String> {
        Dir::from_user_path(&self.project.user_path(folder))
            .and_then(|dir| dir.list(Dir::itself()))
            .unwrap_or_default()
    }

    fn report_if_unread(&mut self, code: Code, path: &Path, help: &str) {
        let absolute_path = to_absolute_path(path);
        let is_loaded = self
            .loaded_files
            .iter()
            .any(|file| file.starts_with(&absolute_path));
        if !is_loaded {
            let message = format!("fabkube does not read `{}`", path.display());
            self.problems.push(Problem::new(code, message).help(help));
        }
    }
}

fn to_absolute_path(path: &Path) -> PathBuf {
    find::normalize_path(&std::path::absolute(path).unwrap_or_default())
}

/// The name of the project file that `name` equals or misspells, if any. Variants and copies, such
/// as `values2.yaml` and `values.yaml~`, give `None`, because they are named so on purpose.
fn intended_input_file_name(name: &str) -> Option<String> {
    // Editors on Windows can append a `.txt` extension that the user does not see.
    let name = name.strip_suffix(".txt").unwrap_or(name);
    // Only `values` is recognized without a YAML extension: a `network.json` or a `network` script
    // may belong to another tool.
    if name == "values" || name == "values.json" {
        return Some("values.yaml".to_owned());
    }

    let (stem, extensions) = name.split_once('.')?;
    let is_variant_or_copy = name.contains(|c: char| c.is_ascii_digit() || c == '~');
    let looks_like_yaml = extensions
        .split('.')
        .all(|extension| resembles(extension, "yaml"));
    if is_variant_or_copy || !looks_like_yaml {
        return None;
    }
    ["crypto-config", "configtx", "network", "values"]
        .into_iter()
        .find(|correct_stem| resembles(stem, correct_stem))
        .map(|correct_stem| format!("{correct_stem}.yaml"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_are_found_but_variants_are_not() {
        let typos = "values.yml Values.YAML value.yml valeus.yaml values.ymal values.yaml.txt \
                     values.yaml.yaml values.json networks.yaml crypto_config.yaml config-tx.yaml";
        for name in typos.split(' ') {
            assert!(intended_input_file_name(name).is_some(), "{name}");
        }
        let others = "values2.yaml values-a.yaml values.prod.yaml values.yaml~ values.yaml.bak \
                      values.schema.json network.sh network.json config.yaml crypto-config";
        for name in others.split(' ') {
            assert_eq!(intended_input_file_name(name), None, "{name}");
        }
    }
}
