//! Makes the objects that a user adds part of the network, so that they leave the cluster with
//! their files, whichever tool deploys them.

use crate::{Scope, Template, TemplateOrigin, metadata};
use fabkube_network::{Network, names};
use fabkube_yaml::Value;

/// The kinds that stay as the user wrote them. The first two hold data. Git may ignore the file of
/// a Secret, so that a fresh clone would delete it. Network policies trust pods by their labels.
const UNOWNED_KINDS: [&str; 5] = [
    "Namespace",
    "PersistentVolumeClaim",
    "Secret",
    "ExternalSecret",
    "Pod",
];

/// Whether the user has added an object to a namespace of the network, and it may be deleted with
/// its file. The replacement of a built-in object does not count.
pub(crate) fn is_user_object(object: &Value, template: &Template, network: &Network) -> bool {
    if let TemplateOrigin::BuiltIn(_) = template.origin {
        return false;
    }
    let is_replacement = template.has_built_in_name() && has_owner_label(object, network);
    let is_in_network = network
        .namespaces
        .iter()
        .any(|namespace| object["metadata"]["namespace"] == namespace.name);
    let kind = object["kind"].as_str().unwrap_or_default();
    let deletes_its_claims =
        object["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] == "Delete";
    is_in_network && !is_replacement && !deletes_its_claims && !UNOWNED_KINDS.contains(&kind)
}

/// Gives a user's object the labels by which fabkube finds it, unless it sets one of them itself.
/// Returns its `API_VERSION/KIND`.
pub(crate) fn adopt(object: &mut Value, scope: &Scope, network: &Network) -> Option<String> {
    if !has_owner_label(object, network) {
        for (key, text) in names::owner_labels(&network.name) {
            metadata::label(object, &key, &text);
        }
        // `apply` does not render the objects of Jobs and flows, and spares them by their
        // component. With `--org`, it selects objects by their org.
        for (variable, key) in [("agent", names::COMPONENT_LABEL), ("org", "org")] {
            if let Some(text) = label_of(scope, variable, key) {
                metadata::label(object, key, &text);
            }
        }
    }
    let api_version = object["apiVersion"].as_str()?;
    Some(format!("{api_version}/{}", object["kind"].as_str()?))
}

fn has_owner_label(object: &Value, network: &Network) -> bool {
    names::owner_labels(&network.name)
        .keys()
        .any(|key| object["metadata"]["labels"].get(key).is_some())
}

fn label_of(scope: &Scope, variable: &str, key: &str) -> Option<String> {
    let labels = scope.variables.get(variable)?.get_attr("labels").ok()?;
    labels.get_attr(key).ok()?.as_str().map(str::to_owned)
}
