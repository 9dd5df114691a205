//! Makes the objects that a user adds part of the network, so that they leave the cluster with their
//! files, whichever tool deploys them.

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
    is_in_network && !is_replacement && !UNOWNED_KINDS.contains(&kind)
}

/// Gives a user's object the labels by which fabkube finds it, unless it sets one of them itself.
/// Returns its `API_VERSION/KIND`.
pub(crate) fn adopt(object: &mut Value, scope: &Scope, network: &Network) -> Option<String> {
    if !has_owner_label(object, network) {
        for (key, text) in names::owner_labels(&network.name) {
            metadata::label(object, &key, &text);
        }
        // `apply` does not render the objects of Jobs and flows, and spares them by their component.
        if let Some(component) = agent_component(scope) {
            metadata::label(object, names::COMPONENT_LABEL, &component);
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

fn agent_component(scope: &Scope) -> Option<String> {
    let labels = scope.variables.get("agent")?.get_attr("labels").ok()?;
    Some(labels.get_attr(names::COMPONENT_LABEL).ok()?.to_string())
}
