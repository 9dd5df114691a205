//! Values that only repeat what other manifests show. Almost every edit changes them, so they would
//! make all pull requests conflict, and the redacted manifests leave them out.

use fabkube_model::yaml::{self, Value};
use serde::Serialize;

/// Takes the place of a list or a file.
pub(super) const REPEATED: &str = "(repeats the other manifests)";

/// Only exactly what fabkube has computed counts, so that a change by a template or a patch shows.
#[derive(Clone, Default)]
pub(super) struct Repeats {
    digests: Vec<String>,
    lists: Vec<Value>,
}

impl Repeats {
    pub(super) fn add_digest(&mut self, digest: &str) {
        if !digest.is_empty() {
            self.digests.push(digest.to_owned());
        }
    }

    pub(super) fn add_list(&mut self, list: &[impl Serialize]) {
        if !list.is_empty() {
            self.lists.extend(yaml::value_of(&list));
        }
    }

    /// Those that can occur in an object with this text. Lists are only in Jobs and Roles.
    pub(super) fn of_object(&self, kind: &str, text: &str) -> Self {
        let digests = self.digests.iter().filter(|digest| text.contains(*digest));
        Self {
            digests: digests.cloned().collect(),
            lists: match kind {
                "Job" | "Role" => self.lists.clone(),
                _ => Vec::new(),
            },
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.digests.is_empty() && self.lists.is_empty()
    }

    /// Replaces them wherever they are in an object.
    pub(super) fn leave_out(&self, value: &mut Value) {
        match value {
            Value::Sequence(_) if self.lists.contains(value) => *value = REPEATED.into(),
            Value::Sequence(items) => items.iter_mut().for_each(|item| self.leave_out(item)),
            Value::Mapping(fields) => fields.values_mut().for_each(|field| self.leave_out(field)),
            Value::String(text) => {
                for digest in &self.digests {
                    if let Some(start) = text.strip_suffix(digest) {
                        *text = format!("{start}(digest)");
                    }
                }
            }
            _ => {}
        }
    }
}
