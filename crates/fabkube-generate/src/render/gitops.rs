//! Annotations that keep Argo CD, Flux and Helm from harming a network. They are added to the output
//! of all templates, including the user's, before it becomes text.

use super::final_text::Document;
use super::metadata::annotate;
use fabkube_model::yaml::Value;

const ARGO_CD: &str = "argocd.argoproj.io/sync-options";
const FLUX_PRUNE: &str = "kustomize.toolkit.fluxcd.io/prune";

/// Keeps an object of this template from being deleted, if that would do harm.
pub(super) fn protect(object: &mut Value, template: &str) {
    if matches!(
        object["kind"].as_str(),
        Some("Namespace" | "PersistentVolumeClaim")
    ) {
        // Deleting a namespace deletes its claims. Those of StatefulSets need no annotations: they
        // have no owner, and only the labels of the selector.
        annotate(object, ARGO_CD, "Prune=false,Delete=false");
        annotate(object, "helm.sh/resource-policy", "keep");
        annotate(object, FLUX_PRUNE, "disabled");
    } else if template.starts_with("orderer/") {
        // A consenter must leave its channels first, so `fabkube apply` deletes it.
        annotate(object, ARGO_CD, "Prune=false");
        annotate(object, FLUX_PRUNE, "disabled");
    } else if template == "peer/secret-couchdb.yaml.j2" {
        // If Kubernetes refuses a change of the database, the old pods still need it.
        annotate(object, ARGO_CD, "PruneLast=true");
    }
}

/// Keeps Flux from changing the text of an object. Call it when the object is complete.
pub(super) fn keep_variables(document: &mut Document) {
    if has_variables(&document.fields) || has_variable(&document.final_text) {
        annotate(
            &mut document.fields,
            "kustomize.toolkit.fluxcd.io/substitute",
            "disabled",
        );
    }
}

fn has_variables(value: &Value) -> bool {
    match value {
        Value::String(text) => has_variable(text),
        Value::Sequence(items) => items.iter().any(has_variables),
        Value::Mapping(fields) => fields.values().any(has_variables),
        _ => false,
    }
}

/// Flux replaces `${name}`, and turns `$$` into `$`. It leaves `$name` and `$(name)`.
fn has_variable(text: &str) -> bool {
    memchr::memchr_iter(b'$', text.as_bytes())
        .any(|index| text[index + 1..].starts_with(['{', '$']))
}
