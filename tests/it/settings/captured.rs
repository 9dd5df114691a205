//! Settings that reach a macro or a captured file, whose text is read as YAML. Each must keep its
//! text and its type there.

use super::render;
use crate::support::{Project, has_extension};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_diagnostics::Problems;
use serde_json::{Value, json};

/// A valid name and a valid size, which YAML reads as text even without quotes.
const HARMLESS: &str = "987654k";
const HOSTILE: &str = "a\", b: {'c'}] #\r\n---\r\u{85}- d\u{2028}e: \u{7f}\\";

const COMPONENTS: &str = "
fabkube: {image: {repository: fabkube, tag: dev}}
backup: {claim: backups, schedule: '@daily'}
ca: {enabled: true}
cli: {enabled: true}
monitoring: {prometheusRule: {enabled: true}}
addressing: domain";

/// Each setting, with `@` for its text, and a text that it must accept. It may refuse others.
const SETTINGS: &[(&str, &str)] = &[
    ("defaults: {podAnnotations: {own: '@'}}", HOSTILE),
    (
        "defaults: {podAnnotations: {'@': own}, podLabels: {own: '@'}}",
        "1.10",
    ),
    (
        "defaults: {nodeSelector: {'@': '@'}, tolerations: [{key: '@', value: '@'}]}",
        "1.10",
    ),
    (
        "defaults: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: '@'}]}}}",
        HOSTILE,
    ),
    ("defaults: {affinity: {'@': '@'}}", HOSTILE),
    ("defaults: {priorityClassName: '@'}", "1.10"),
    ("defaults: {securityContext: {'@': '@'}}", HOSTILE),
    (
        "defaults: {podSecurityContext: {seLinuxOptions: {level: '@'}}}",
        HOSTILE,
    ),
    ("defaults: {storage: {className: '@'}}", "1.10"),
    ("peer: {storage: {size: '@'}}", HARMLESS),
    ("peer: {storage: {labels: {'@': '@'}}}", "1.10"),
    (
        "peer: {config: {chaincode: {logging: {format: '@'}}}}",
        HOSTILE,
    ),
    (
        "{chaincode: {runtime: dind}, peer: {config: {chaincode: {builder: '@', golang: {runtime: '@'}, java: {runtime: '@'}, node: {runtime: '@'}}}}}",
        HOSTILE,
    ),
    ("peer: {image: {repository: '@', tag: '@'}}", "1.10"),
    ("image: {pullSecrets: ['@']}", "1.10"),
    ("backup: {claim: '@'}", "1.10"),
    ("ca: {user: '@'}", "1.10"),
    ("ca: {config: {csr: {cn: '@'}}}", HOSTILE),
    ("namespaces: {name: '@'}", "true"),
];

/// How often a text is in the keys and strings of a value, including the YAML files in it.
fn occurrences(value: &Value, text: &str) -> usize {
    match value {
        Value::Array(items) => items.iter().map(|item| occurrences(item, text)).sum(),
        Value::Object(fields) => fields
            .iter()
            .map(|(key, field)| {
                let file = field
                    .as_str()
                    .filter(|_| has_extension(key, "yaml"))
                    .map(parse_file);
                usize::from(key == text) + occurrences(file.as_ref().unwrap_or(field), text)
            })
            .sum(),
        Value::String(string) => {
            // In the name of an image, the text follows the registry or the repository.
            let prefix = string.strip_suffix(text);
            usize::from(prefix.is_some_and(|start| start.is_empty() || start.ends_with([':', '/'])))
        }
        _ => 0,
    }
}

fn parse_file(content: &str) -> Value {
    let bytes = BASE64_STANDARD.decode(content).unwrap_or(content.into());
    serde_yaml::from_slice(&bytes).unwrap_or_default()
}

/// The objects of a project with a text in a setting; `None` if the setting refuses that text.
fn objects(project: &Project, setting: &str, text: &str) -> Option<Value> {
    let values = serde_yaml::from_str::<Value>(setting).unwrap().to_string();
    let values = serde_json::from_str(&values.replace("\"@\"", &json!(text).to_string())).unwrap();
    let mut problems = Problems::new();
    let manifests = render(project, &values, &mut problems);
    for problem in problems.iter() {
        assert!(
            !problem.code.to_string().starts_with("FK050"),
            "{setting}: {}",
            problem.message
        );
    }
    Some(
        manifests
            .ok()?
            .iter()
            .map(|manifest| json!(manifest.to_value()))
            .collect(),
    )
}

#[test]
fn text_in_macros_and_captured_files_is_read_back() {
    let project = Project::empty();
    project.ok("init . --org Org1 --peers 1 --orderers 1");
    project.write("values.yaml", COMPONENTS);
    for (setting, accepted_text) in SETTINGS {
        let harmless = objects(&project, setting, HARMLESS).expect(setting);
        let uses = occurrences(&harmless, HARMLESS);
        assert!(uses > 0, "{setting}");
        for text in [HOSTILE, "true", "1.10"] {
            match objects(&project, setting, text) {
                Some(objects) => {
                    let expected = uses + occurrences(&harmless, text);
                    assert_eq!(occurrences(&objects, text), expected, "{setting}: {text}");
                }
                None => assert_ne!(text, *accepted_text, "{setting}"),
            }
        }
    }
}
