//! Tests that try every setting in the schema of values.yaml, so that they cover new settings too.
//! `modes.yaml` lists the networks on which they do so.

mod captured;
mod diff;
mod effects;
mod junk;

use crate::support::{Project, read, root};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_pipeline::{BuildMode, BuildOptions};
use fabkube_project::schema::schema;
use fabkube_render::{Manifest, SecretsMode, Templates};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;

/// The values file with the settings that a test tries.
const TRIED_FILE: &str = "tried.yaml";

/// A leaf of the schema: a scalar, a list, or a map with the user's own keys.
#[derive(Clone)]
struct Setting {
    /// Its keys, joined by dots, such as `orgs.Org1.nodes.peer0.image.tag`.
    path: String,
    schema: Value,
}

impl Setting {
    /// All settings, including those of both orgs, of one node of each, and of one user.
    fn all() -> Vec<Self> {
        let top = Self {
            path: String::new(),
            schema: schema().unwrap(),
        };
        top.leaves()
    }

    fn leaves(self) -> Vec<Self> {
        let entries = |names: &[&str]| -> Vec<Self> {
            names
                .iter()
                .flat_map(|name| {
                    self.child(name, &self.schema["additionalProperties"])
                        .leaves()
                })
                .collect()
        };
        match (self.path.as_str(), self.schema["properties"].as_object()) {
            ("orgs", _) => entries(&["Org1", "Orderer"]),
            ("orgs.Org1.nodes", _) => entries(&["peer0"]),
            ("orgs.Orderer.nodes", _) => entries(&["orderer0"]),
            ("orgs.Org1.users" | "orgs.Orderer.users", _) => entries(&["alice"]),
            (_, Some(properties)) => properties
                .iter()
                .flat_map(|(key, schema)| self.child(key, schema).leaves())
                .collect(),
            (_, None) => vec![self.clone()],
        }
    }

    fn child(&self, key: &str, schema: &Value) -> Self {
        Self {
            path: format!("{}.{key}", self.path)
                .trim_start_matches('.')
                .to_owned(),
            schema: schema.clone(),
        }
    }

    /// Whether the setting is `section`, or is in it.
    fn is_in(&self, section: &str) -> bool {
        self.path
            .strip_prefix(section)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    }

    /// Writes a value for this setting into the tree of a values file, which may be `Null`.
    fn set(&self, values: &mut Value, value: Value) {
        *self
            .path
            .split('.')
            .fold(values, |tree, key| &mut tree[key]) = value;
    }
}

/// An entry of `modes.yaml`: a small network with some components turned on.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Mode {
    name: String,
    /// The folder in `samples/` with the network's files.
    sample: String,
    /// The sections and settings to try.
    sections: Vec<String>,
    /// The content of values.yaml.
    values: Value,
    /// The text of other files that replace those of the sample, by name.
    #[serde(default)]
    files: BTreeMap<String, String>,
}

impl Mode {
    fn all() -> Vec<Self> {
        read_data("modes.yaml")
    }

    fn covers(&self, setting: &Setting) -> bool {
        self.sections.iter().any(|section| setting.is_in(section))
    }

    /// The mode's project, without keys.
    fn project(&self) -> Project {
        let folder = Project::other_sample(&self.sample);
        folder.write("values.yaml", &format!("{:#}", self.values));
        for (name, text) in &self.files {
            folder.write(name, text);
        }
        folder
    }

    /// The mode's project with saved keys and blocks, so that two renders can be compared.
    fn project_with_stores(&self) -> Project {
        let folder = self.project();
        // fabkube issues no certificate for a key in an HSM.
        folder.ok("render --secrets omit --set peer.hsm=null,orderer.hsm=null");
        folder
    }
}

fn read_data<T: DeserializeOwned>(name: &str) -> T {
    serde_yaml::from_str(&read(&root().join("tests/it/settings").join(name))).unwrap()
}

/// Writes `values` to [`TRIED_FILE`], one key per line, and returns the project that reads them.
fn with_values(folder: &Project, values: &Value) -> fabkube_project::Project {
    let mut yaml = format!("{values:#}");
    // JSON can have these characters as they are, but YAML cannot.
    for c in ['\u{7f}', '\u{85}', '\u{2028}'] {
        yaml = yaml.replace(c, &format!("\\u{:04x}", u32::from(c)));
    }
    folder.write(TRIED_FILE, &yaml);
    let mut project = fabkube_project::Project::in_dir(folder.path());
    project.extra_values_files = vec![folder.join(TRIED_FILE)];
    project
}

/// Renders a project with additional values, and saves nothing. Each thread needs its own folder.
fn render(
    folder: &Project,
    values: &Value,
    problems: &mut Problems,
) -> Result<Vec<Manifest>, Stop> {
    let project = with_values(folder, values);
    let network = fabkube_pipeline::load_network(&project, problems)?;
    let secrets = if folder.read("values.yaml").contains("externalSecrets") {
        SecretsMode::External
    } else {
        SecretsMode::Include
    };

    let options = BuildOptions::new(&project, BuildMode::Plan);
    let build = fabkube_pipeline::build_without_deploy_checks(
        options,
        network,
        &Templates::built_in(),
        problems,
    )?;
    let (_, manifests) = build.into_manifests(secrets, problems)?;
    Ok(manifests)
}
