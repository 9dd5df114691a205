//! A Kubernetes object with its name and namespace. Its text is canonical YAML.

use fabkube_model::diag::Place;
use fabkube_model::network::names;
use fabkube_model::yaml::{self, Value};
use sha2::{Digest, Sha256};
use std::ops::Range;

/// A rendered Kubernetes object.
#[derive(Clone, Debug)]
pub struct Object {
    pub kind: String,
    pub name: String,
    /// `None` for cluster-wide objects.
    pub namespace: Option<String>,
    /// The template that rendered it: `peer/statefulset.yaml.j2`.
    pub template: String,
    /// The same, for problems.
    pub place: Place,
    /// The value of its annotation [`names::MANIFEST_CHECKSUM`].
    pub checksum: Option<String>,
    text: String,
}

impl Object {
    /// Creates an object from a rendered document, or returns why it is not an object.
    pub fn new(value: &Value, template: String, place: Place) -> Result<Self, String> {
        let metadata = &value["metadata"];
        field(value, "apiVersion").ok_or("it has no `apiVersion`")?;
        let kind = field(value, "kind").ok_or("it has no `kind`")?;
        let name = field(metadata, "name").ok_or("it has no `metadata.name`")?;
        let namespace = field(metadata, "namespace");
        if !kind.chars().all(|c| c.is_ascii_alphanumeric()) {
            return Err(format!("`{kind}` is not a valid kind in Kubernetes"));
        }
        for name in namespace.iter().chain([&name]) {
            check_name(name)?;
        }
        Ok(Self {
            kind,
            name,
            namespace,
            template,
            place,
            checksum: None,
            text: yaml::to_text(value),
        })
    }

    /// Whether it is a Secret.
    pub fn is_secret(&self) -> bool {
        self.kind == "Secret"
    }

    /// Whether it gives a Job or an operator what the other objects say, in a form for programs.
    pub(super) fn has_files_of_agent(&self) -> bool {
        self.kind == "ConfigMap"
            && matches!(
                &*self.template,
                "agent/configmap.yaml.j2" | "job/configmap.yaml.j2"
            )
    }

    /// Whether it has pods that keep running.
    pub fn is_workload(&self) -> bool {
        matches!(&*self.kind, "StatefulSet" | "Deployment")
    }

    /// Adds an annotation with the digest of its text. A Secret gets none, because that would
    /// depend on private keys.
    pub(super) fn add_checksum(&mut self) {
        if self.is_secret() {
            return;
        }
        let checksum = format!("sha256-{}", hex::encode(&Sha256::digest(&self.text)[..10]));
        let range = self.section("metadata:\n");
        let metadata = &self.text[range.clone()];
        // Parsing every object again would be slow, and most have no other annotations.
        let annotated = if metadata.contains("\n  annotations:") {
            let mut value = yaml::documents(metadata)
                .unwrap_or_default()
                .pop()
                .unwrap_or_default();
            super::metadata::annotate(&mut value, names::MANIFEST_CHECKSUM, &checksum);
            yaml::to_text(&value)
        } else {
            format!(
                "{metadata}  annotations:\n    {}: {checksum}\n",
                names::MANIFEST_CHECKSUM
            )
        };
        self.text = [
            &self.text[..range.start],
            &annotated,
            &self.text[range.end..],
        ]
        .concat();
        self.checksum = Some(checksum);
    }

    /// The place of a top-level map in the canonical text: this line, and those below it.
    fn section(&self, first_line: &str) -> Range<usize> {
        let mut lines = self.text.split_inclusive('\n');
        let start: usize = lines
            .by_ref()
            .take_while(|line| *line != first_line)
            .map(str::len)
            .sum();
        let below: usize = lines
            .take_while(|line| line.starts_with([' ', '\n']))
            .map(str::len)
            .sum();
        start..self.text.len().min(start + first_line.len() + below)
    }

    /// Changes the data of an object that contains `key`. Others are skipped, because parsing is
    /// slow.
    pub(super) fn edit(&mut self, key: &str, change: impl FnOnce(&mut Value)) {
        if self.text.contains(key) {
            let mut value = self.value();
            change(&mut value);
            self.text = yaml::to_text(&value);
        }
    }

    /// Replaces the one-line values in `data` for which `change`, given key and value, returns
    /// another. Parsing every Secret again would be slow.
    pub(super) fn edit_data(&mut self, change: impl Fn(&str, &str) -> Option<String>) {
        let range = self.section("data:\n");
        let changed = |line: &str| {
            let (key, value) = line.trim_end().split_once(": ")?;
            let value = change(key.trim_start(), value.trim_matches(['"', '\'']))?;
            Some(format!("{key}: {}\n", yaml::to_text(&value.into()).trim()))
        };
        let lines = self.text[range.clone()].split_inclusive('\n');
        let data: String = lines
            .map(|line| changed(line).unwrap_or_else(|| line.to_owned()))
            .collect();
        self.text.replace_range(range, &data);
    }

    /// Canonical YAML, ending with a newline.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its text; for a Secret, without the values of its data.
    pub(super) fn public_text(&self) -> String {
        if !self.is_secret() {
            return self.text.clone();
        }
        let mut value = self.value();
        for key in ["data", "stringData"] {
            let data = value.get_mut(key).and_then(Value::as_mapping_mut);
            for secret in data.into_iter().flat_map(|data| data.values_mut()) {
                *secret = Value::Null;
            }
        }
        yaml::to_text(&value)
    }

    /// The object as data, parsed on each call. Only the text is stored, because data takes ten
    /// times as much memory.
    pub fn value(&self) -> Value {
        let mut documents = yaml::documents(&self.text).unwrap_or_default();
        documents.pop().unwrap_or_default()
    }
}

/// The text of a field, unless it is missing or empty.
fn field(map: &Value, key: &str) -> Option<String> {
    let text = map.get(key)?.as_str()?;
    (!text.is_empty()).then(|| text.to_owned())
}

/// Checks characters that Kubernetes refuses in every name (apimachinery
/// `pkg/api/validation/path/name.go`). They could also write files outside of the output folder.
fn check_name(name: &str) -> Result<(), String> {
    if name == "." || name == ".." || name.contains(['/', '%']) {
        return Err(format!("`{name}` is not a valid name in Kubernetes"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object(text: &str) -> Result<Object, String> {
        let document = yaml::documents(text).unwrap().remove(0);
        Object::new(&document, "org/own.yaml.j2".to_owned(), Place::default())
    }

    #[test]
    fn an_object_has_a_version_a_kind_and_a_name() {
        let fine =
            object("{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: b}}").unwrap();
        assert!(fine.is_secret() && fine.name == "a" && fine.namespace.as_deref() == Some("b"));
        for wrong in [
            "{kind: Secret, metadata: {name: a}}",
            "{apiVersion: v1, metadata: {name: a}}",
            "{apiVersion: v1, kind: Secret}",
            "[]",
        ] {
            assert!(object(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn object_name_cannot_escape_its_folder() {
        for name in ["..", "../../evil", "a/b", "%2e"] {
            assert!(
                object(&format!(
                    "{{apiVersion: v1, kind: Secret, metadata: {{name: \"{name}\"}}}}"
                ))
                .is_err(),
                "{name}"
            );
        }
    }
}
