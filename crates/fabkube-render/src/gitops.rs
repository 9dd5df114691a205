//! Annotations that keep Argo CD, Flux and Helm from harming a network. They are added to the
//! output of templates before it becomes text.

use crate::metadata::annotate;
use fabkube_network::names;
use fabkube_yaml::Value;

/// Annotates an object so that Argo CD, Flux and Helm do not delete it, unless it runs only once.
/// As with kubectl, such objects stay until `fabkube apply` or `destroy` deletes them. The Job is
/// annotated so that controllers may replace it.
pub(crate) fn add_sync_annotations(object: &mut Value, template_name: &str) {
    // Deleting a Namespace deletes its claims, and a Secret is often not in git. The claims that
    // StatefulSets create are never pruned: they have no owner, and only the selector's labels.
    let holds_irreplaceable_data = matches!(
        object["kind"].as_str(),
        Some("Namespace" | "PersistentVolumeClaim" | "Secret")
    );
    // `fabkube apply` finds obsolete objects by this label, so it cannot remove those without it.
    let is_managed_by_fabkube =
        object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "fabkube";
    let runs_once = template_name.starts_with("job/")
        || matches!(object["kind"].as_str(), Some("Job" | "Workflow"));
    let is_pruning_left_to_fabkube = is_managed_by_fabkube && !runs_once;

    if holds_irreplaceable_data || is_pruning_left_to_fabkube {
        for (key, value) in names::KEEP_ANNOTATIONS {
            annotate(object, key, value);
        }
    } else if template_name == "job/job.yaml.j2" {
        // An overlay can change the immutable pod template without renaming the Job, so force its
        // recreation. Argo CD can only force a client-side apply, and `Replace=true` would restart
        // the Job with every sync.
        annotate(
            object,
            names::ARGO_CD_OPTIONS,
            "Force=true,ServerSideApply=false",
        );
        annotate(object, names::FLUX_FORCE, "enabled");
    }
}

/// Disables Flux's variable substitution for an object that contains `${` or `$$`. Call it when the
/// object is complete.
pub(crate) fn disable_flux_substitution(object: &mut Value) {
    if has_variables(object) {
        annotate(object, names::FLUX_SUBSTITUTE, "disabled");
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

/// Whether Flux's substitution would change a text. Flux replaces `${name}`, and turns `$$` into
/// `$`. It leaves `$name` and `$(name)`.
fn has_variable(text: &str) -> bool {
    memchr::memchr_iter(b'$', text.as_bytes())
        .any(|index| text[index + 1..].starts_with(['{', '$']))
}
