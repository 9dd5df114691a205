//! Gives each setting a valid value from `effects.yaml`, in each mode, and expects other manifests
//! or a message.

use super::{Mode, Setting, TRIED_FILE, read_data, render, with_values};
use crate::support::Project;
use fabkube_diagnostics::{Code, Problems, Severity};
use fabkube_project::test_sampling;
use fabkube_render::Manifest;
use indoc::indoc;
use rayon::prelude::*;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Stands in valid values for a number that is different for each setting. If the manifests have
/// that number, the setting has an effect, so one render can prove this for a whole section.
const MARKER: usize = 31000;

/// The errors which say that a setting cannot have an effect.
const REFUSALS: [Code; 2] = [Code::InapplicableSetting, Code::RangesWithoutBalancer];

/// The content of `effects.yaml`.
#[derive(Deserialize)]
pub(super) struct Expectations {
    /// Valid values, by the end of a setting's path.
    values: BTreeMap<String, Value>,
    /// Why a setting is not tried, by its path, or by `PATH in MODE`.
    exceptions: BTreeMap<String, String>,
}

/// A setting with a valid value.
pub(super) struct Trial<'a> {
    pub setting: &'a Setting,
    pub value: Value,
    /// The setting's own number, if the value has it.
    marker: Option<String>,
}

impl Expectations {
    /// The trials of one section, without the settings that the mode sets to the same value.
    pub(super) fn trials<'a>(
        &self,
        mode: &Mode,
        section: &str,
        settings: &'a [Setting],
    ) -> Vec<Trial<'a>> {
        settings
            .iter()
            .filter(|setting| setting.is_in(section) && !self.is_exception(setting, mode))
            .zip(MARKER + 1..)
            .map(|(setting, number)| self.trial(setting, number.to_string()))
            .filter(|trial| {
                let pointer = format!("/{}", trial.setting.path.replace('.', "/"));
                mode.values.pointer(&pointer) != Some(&trial.value)
            })
            .collect()
    }

    fn is_exception(&self, setting: &Setting, mode: &Mode) -> bool {
        let mode_suffix = format!(" in {}", mode.name);
        self.exceptions
            .keys()
            .any(|key| setting.is_in(key.trim_end_matches(mode_suffix.as_str())))
    }

    fn trial<'a>(&self, setting: &'a Setting, marker: String) -> Trial<'a> {
        let dotted_path = format!(".{}", setting.path);
        let listed_value = self
            .values
            .iter()
            .filter(|(end, _)| dotted_path.ends_with(&format!(".{end}")))
            .max_by_key(|(end, _)| end.len());
        let word = format!("x{MARKER}");
        let template = match (listed_value, setting.schema["type"][0].as_str()) {
            (Some((_, value)), _) => value.clone(),
            (None, Some("boolean")) => json!(setting.schema["default"] != json!(true)),
            (None, Some("integer")) => json!(MARKER),
            (None, Some("object")) => json!({"key": word}),
            (None, Some("array")) => json!([word]),
            (None, _) => json!(word),
        };

        let text = template.to_string().replace(&MARKER.to_string(), &marker);
        Trial {
            setting,
            value: serde_json::from_str(&text).unwrap(),
            marker: text.contains(&marker).then_some(marker),
        }
    }
}

fn values_of(trials: &[&Trial<'_>]) -> Value {
    let mut values = json!({});
    for trial in trials {
        trial.setting.set(&mut values, trial.value.clone());
    }
    values
}

/// The text of all manifests; `None` if there are errors.
fn manifests(folder: &Project, trials: &[&Trial<'_>]) -> Option<String> {
    let manifests = render(folder, &values_of(trials), &mut Problems::new()).ok()?;
    Some(manifests.iter().map(Manifest::text).collect())
}

/// Renders all trials with markers at once, and returns those whose effect this does not prove.
fn unproven<'a>(mode: &Mode, mut trials: Vec<Trial<'a>>) -> Vec<Trial<'a>> {
    let marked: Vec<_> = trials
        .iter()
        .filter(|trial| trial.marker.is_some())
        .collect();
    if marked.len() > 1
        && let Some(text) = manifests(&mode.project(), &marked)
    {
        trials.retain(|trial| {
            trial
                .marker
                .as_ref()
                .is_none_or(|marker| !text.contains(marker))
        });
    }
    trials
}

/// A trial can also make a value of its mode useless, so the warning's place matters.
fn says_trial_is_ignored(problems: &Problems) -> bool {
    problems
        .iter()
        .filter(|problem| problem.code == Code::IgnoredKey)
        .flat_map(|problem| &problem.places)
        .any(|place| place.source_name().ends_with(TRIED_FILE))
}

fn findings(mode: &Mode, trials: &[Trial<'_>]) -> Vec<String> {
    let folder = mode.project_with_stores();
    let original = manifests(&folder, &[]);
    assert!(original.is_some(), "cannot render the mode `{}`", mode.name);

    let mut findings = Vec::new();
    let mut ignored = Vec::new();
    for trial in trials {
        let name = format!("{} in {}", trial.setting.path, mode.name);
        let mut problems = Problems::new();
        let _ = fabkube_pipeline::load_network(
            &with_values(&folder, &values_of(&[trial])),
            &mut problems,
        );

        if let Some(error) = problems
            .iter()
            .find(|problem| problem.severity == Severity::Error)
        {
            if !REFUSALS.contains(&error.code) {
                findings.push(format!("{name} needs a valid value: {}", error.message));
            }
        } else if says_trial_is_ignored(&problems) {
            ignored.push(trial);
        } else if manifests(&folder, &[trial]) == original {
            // A conflict with the saved keys or blocks counts as an effect.
            findings.push(format!("{name} is silently ignored"));
        }
    }

    if manifests(&folder, &ignored) != original {
        findings.push(format!(
            "in {}, one of these has an effect despite its warning: {}",
            mode.name,
            values_of(&ignored)
        ));
    }
    findings
}

#[test]
fn each_setting_has_an_effect_or_a_message() {
    let expectations: Expectations = read_data("effects.yaml");
    let settings = Setting::all();

    let all_findings: Vec<String> = test_sampling::cases(Mode::all(), 8)
        .par_iter()
        .flat_map(|mode| {
            let trials: Vec<_> = test_sampling::cases(&mode.sections, 8)
                .into_iter()
                .flat_map(|section| unproven(mode, expectations.trials(mode, section, &settings)))
                .collect();
            findings(mode, &trials)
        })
        .collect();
    assert!(all_findings.is_empty(), "\n{}", all_findings.join("\n"));
}

#[test]
fn each_setting_is_in_a_mode() {
    let modes = Mode::all();
    let missing: Vec<String> = Setting::all()
        .into_iter()
        // Both orgs have the same schema.
        .filter(|setting| !setting.is_in("orgs.Orderer"))
        .filter(|setting| !modes.iter().any(|mode| mode.covers(setting)))
        .map(|setting| setting.path)
        .collect();
    assert!(missing.is_empty(), "add these to modes.yaml: {missing:?}");
}

#[test]
fn settings_of_components_that_are_off_stay_quiet() {
    let folder = Project::sample().with_values(indoc! {"
        peer: {stateDatabase: leveldb, expose: {type: none, className: nginx}}
        couchdb: {storage: {size: 1Gi}}
        chaincode: {runtime: none, replicas: 2}
        ca: {expose: {host: ca.example.net}}
        kafka: {heap: 1g}
        networkPolicies: {enabled: false, clients: [{podSelector: {}}]}
    "});
    assert_lacks!(folder.stderr("show -f own.yaml"), "FK0105");
}
