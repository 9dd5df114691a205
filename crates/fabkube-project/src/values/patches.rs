//! `patches`, with the keys of Kustomize.

use fabkube_yaml::{FreeForm, Spanned};
use serde::Deserialize;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PatchSettings {
    pub target: Option<TargetSettings>,
    /// A strategic merge patch or a JSON patch, written as YAML data or as a string.
    pub patch: Spanned<FreeForm>,
}

/// The `target` of a patch, which selects the objects to change. An empty field matches every
/// object.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TargetSettings {
    pub group: Spanned<String>,
    pub version: Spanned<String>,
    pub kind: Spanned<String>,
    pub name: Spanned<String>,
    pub namespace: Spanned<String>,
    pub label_selector: Spanned<String>,
    pub annotation_selector: Spanned<String>,
}
