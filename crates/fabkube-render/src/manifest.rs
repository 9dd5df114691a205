//! A Kubernetes object with its name and namespace. Its text is canonical YAML.

use crate::BinaryFile;
use crate::templates::is_built_in_name;
use fabkube_diagnostics::Place;
use fabkube_network::names;
use fabkube_yaml::{Mapping, Value};
use std::borrow::Cow;
use std::ops::Range;

/// A Kubernetes object as text.
#[derive(Clone, Debug)]
pub struct Manifest {
    pub kind: String,
    pub name: String,
    /// The object's namespace; `None` for cluster-wide objects.
    pub namespace: Option<String>,
    /// The name of the template that rendered the object, such as `peer/statefulset.yaml.j2`.
    pub template: String,
    /// The template's file, as the place at which problems with this object are reported.
    pub place: Place,
    text: String,
    /// The files whose placeholders are in `text`.
    pub(crate) binary_files: Vec<BinaryFile>,
}

impl Manifest {
    /// Whether the object comes from a template in `job/`: a Job, or one of its ConfigMaps.
    pub fn belongs_to_job(&self) -> bool {
        self.template.starts_with("job/")
    }

    /// Whether the object comes from a template that the user has added, and that replaces none.
    pub fn is_from_added_template(&self) -> bool {
        !is_built_in_name(&self.template)
    }

    /// Creates an object from a rendered document, or returns why it is not an object.
    pub fn new(value: &Value, template: String, place: Place) -> Result<Self, String> {
        let metadata = &value["metadata"];
        if non_empty_field(value, "apiVersion").is_none() {
            return Err("it has no `apiVersion`".to_owned());
        }
        let kind = non_empty_field(value, "kind").ok_or("it has no `kind`")?;
        let name = non_empty_field(metadata, "name").ok_or("it has no `metadata.name`")?;
        let namespace = non_empty_field(metadata, "namespace");

        if !kind.chars().all(|c| c.is_ascii_alphanumeric()) {
            return Err(format!("`{kind}` is not a valid kind in Kubernetes"));
        }
        if let Some(namespace) = &namespace {
            check_name(namespace)?;
        }
        check_name(&name)?;

        Ok(Self {
            kind,
            name,
            namespace,
            template,
            place,
            // The copy has no spare capacity.
            text: fabkube_yaml::to_text(value).as_str().to_owned(),
            binary_files: Vec::new(),
        })
    }

    /// Whether the object is a Kubernetes Secret, and not a custom resource of the same kind.
    pub fn is_secret(&self) -> bool {
        // A custom resource can have the same kind.
        self.kind == "Secret" && self.text.lines().any(|line| line == "apiVersion: v1")
    }

    /// Whether the object is a StatefulSet or a Deployment.
    pub fn is_workload(&self) -> bool {
        matches!(&*self.kind, "StatefulSet" | "Deployment")
    }

    /// Adds the annotation [`names::MANIFEST_CHECKSUM`].
    pub(crate) fn add_checksum(&mut self, checksum: &str) {
        let metadata = section_range(&self.text, "", "metadata");
        let annotations = section_range(&self.text[metadata.clone()], "  ", "annotations");
        let metadata_text = &self.text[metadata.clone()];
        // Parsing is slow, and most objects have annotations to which a line can be added.
        let annotations_text = &metadata_text[annotations.clone()];
        let is_map =
            !annotations_text.is_empty() && !annotations_text.starts_with("  annotations:\n    - ");
        let annotated_text = if !is_map || annotations_text.contains(names::MANIFEST_CHECKSUM) {
            let mut section = parse(metadata_text);
            crate::metadata::annotate(&mut section, names::MANIFEST_CHECKSUM, checksum);
            fabkube_yaml::to_text(&section)
        } else {
            let (before, after) = metadata_text.split_at(annotations.end);
            format!(
                "{before}    {}: {checksum}\n{after}",
                names::MANIFEST_CHECKSUM
            )
        };
        // Unlike `replace_range`, `concat` leaves no spare capacity in the text.
        self.text = [
            &self.text[..metadata.start],
            &annotated_text,
            &self.text[metadata.end..],
        ]
        .concat();
    }

    /// Applies `change` to the object's fields. This is slow, because it parses the text again.
    pub(crate) fn edit(&mut self, change: impl FnOnce(&mut Value)) {
        let mut value = parse(&self.text);
        change(&mut value);
        self.text = fabkube_yaml::to_text(&value);
    }

    /// Appends the top-level map `field`, which the object must not have yet. Does nothing if
    /// `entries` is empty.
    pub(crate) fn append(&mut self, field: &str, entries: Mapping) {
        if !entries.is_empty() {
            let fields = [(field.into(), entries.into())].into_iter().collect();
            // Unlike `push_str`, this reserves no spare memory.
            self.text = [&*self.text, &fabkube_yaml::to_text(&Value::Mapping(fields))].concat();
        }
    }

    /// The object as canonical YAML, ending with a newline.
    pub fn text(&self) -> Cow<'_, str> {
        let mut text = Cow::from(&self.text);
        for file in &self.binary_files {
            text = text.replacen(&file.placeholder, &file.scalar, 1).into();
        }
        text
    }

    /// Like [`Self::text`], but each binary file of a Job is only named by its digest.
    pub(crate) fn text_with_placeholders(&self) -> &str {
        &self.text
    }

    /// The bytes that the binary files add to [`Self::text_with_placeholders`].
    pub(crate) fn binary_size(&self) -> usize {
        let files = self.binary_files.iter();
        files.map(|file| file.scalar.len()).sum()
    }

    /// The object as data, parsed on each call. Only the text is stored, because data takes ten
    /// times as much memory.
    pub fn to_value(&self) -> Value {
        parse(&self.text())
    }
}

/// The byte range of the map `key` in canonical YAML: its line with this indentation, and the
/// deeper lines below it. Empty, at the end of the text, if there is no such line.
fn section_range(text: &str, indentation: &str, key: &str) -> Range<usize> {
    let header_line = format!("{indentation}{key}:\n");
    let mut lines = text.split_inclusive('\n');
    // `take_while` also consumes `header_line`, so `lines` continues with the body.
    let start: usize = lines
        .by_ref()
        .take_while(|line| *line != header_line)
        .map(str::len)
        .sum();
    let is_deeper = |line: &&str| {
        *line == "\n"
            || line
                .strip_prefix(indentation)
                .is_some_and(|rest| rest.starts_with(' '))
    };
    let body_length: usize = lines.take_while(is_deeper).map(str::len).sum();
    start..text.len().min(start + header_line.len() + body_length)
}

pub(crate) fn parse(text: &str) -> Value {
    let mut documents = fabkube_yaml::parse_documents(text).unwrap_or_default();
    documents.pop().unwrap_or_default()
}

/// The text of a field, unless it is missing or empty.
fn non_empty_field(map: &Value, key: &str) -> Option<String> {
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

    fn object(text: &str) -> Result<Manifest, String> {
        let document = fabkube_yaml::parse_documents(text).unwrap().remove(0);
        Manifest::new(&document, "org/own.yaml.j2".to_owned(), Place::default())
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
    fn a_checksum_is_added_as_if_the_object_had_had_it() {
        for annotations in [
            "null",
            "{}",
            "{a: b}",
            "{a: \"b\\n\\n\"}",
            "{checksum/manifest: own}",
            "[a]",
        ] {
            let metadata = format!("{{name: a, annotations: {annotations}, labels: {{c: d}}}}");
            let mut manifest = object(&format!(
                "{{apiVersion: v1, kind: Pod, metadata: {metadata}, spec: {{e: f}}}}"
            ))
            .unwrap();
            let mut expected = manifest.to_value();
            crate::metadata::annotate(&mut expected, names::MANIFEST_CHECKSUM, "sha256-0a");
            manifest.add_checksum("sha256-0a");
            assert_eq!(manifest.text(), fabkube_yaml::to_text(&expected));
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
