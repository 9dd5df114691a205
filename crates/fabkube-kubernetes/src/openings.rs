//! Notices the changes of objects that open a running network to more clients.

use crate::labels::{NETWORK_LABEL, array_items};
use fabkube_network::names;
use fabkube_reconcile::hazard::Opening;
use serde_json::Value;

/// The variable that makes a node require client certificates, and the one with their CAs.
const CLIENT_AUTH_VARIABLES: [[&str; 2]; 2] = [
    [
        "CORE_PEER_TLS_CLIENTAUTHREQUIRED",
        "CORE_PEER_TLS_CLIENTROOTCAS_FILES",
    ],
    [
        "ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED",
        "ORDERER_GENERAL_TLS_CLIENTROOTCAS",
    ],
];

/// What applying `manifest` to the object `old` would open.
pub(crate) fn opening(old: &Value, manifest: &Value) -> Option<Opening> {
    match manifest["kind"].as_str()? {
        "StatefulSet" if has_mutual_tls(old) && !has_mutual_tls(manifest) => {
            Some(Opening::EndsMutualTls)
        }
        "NetworkPolicy" if drops_sources(&old["spec"], &manifest["spec"]) => {
            Some(Opening::AdmitsEverybody)
        }
        _ => None,
    }
}

fn has_mutual_tls(node: &Value) -> bool {
    let variable = |name: &str| {
        array_items(&node["spec"]["template"]["spec"]["containers"])
            .flat_map(|container| array_items(&container["env"]))
            .find(|variable| variable["name"] == name)
    };
    CLIENT_AUTH_VARIABLES
        .iter()
        .any(|[switch, roots]| match variable(switch) {
            // These are the spellings of Go's `strconv.ParseBool`.
            Some(switch) => switch["value"]
                .as_str()
                .is_some_and(|value| matches!(&*value.to_lowercase(), "true" | "t" | "1")),
            // If the user's core.yaml or orderer.yaml has the switch, fabkube sets only the CAs.
            None => variable(roots).is_some(),
        })
}

/// Whether the `new` spec of a NetworkPolicy admits everybody where the `old` one has not. A new
/// port does not count, because nothing has listened there.
fn drops_sources(old: &Value, new: &Value) -> bool {
    let restricts_ingress = |spec: &Value| {
        let mut types = array_items(&spec["policyTypes"]).peekable();
        types.peek().is_none() || types.any(|name| name == "Ingress")
    };
    if !restricts_ingress(old) || !restricts_ingress(new) {
        return restricts_ingress(old);
    }

    let is_open = |rule: &&Value| array_items(&rule["from"]).next().is_none();
    let old_rules = || array_items(&old["ingress"]);
    // A rule without ports applies to all of them, for which null stands here.
    let ports_of = |rule: &Value| -> Vec<Value> {
        let ports = array_items(&rule["ports"]).map(|port| port["port"].clone());
        let mut ports: Vec<_> = ports.collect();
        if ports.is_empty() {
            ports.push(Value::Null);
        }
        ports
    };
    let covers = |rule: &Value, port: &Value| {
        let ports = ports_of(rule);
        ports.contains(port) || ports.contains(&Value::Null)
    };

    array_items(&new["ingress"])
        .filter(is_open)
        .flat_map(ports_of)
        .any(|port| {
            let was_open = old_rules().filter(is_open).any(|rule| covers(rule, &port));
            !was_open && (port.is_null() || old_rules().any(|rule| covers(rule, &port)))
        })
}

/// Whether deleting a NetworkPolicy would expose pods. `remaining` are the manifests of its
/// namespace, and `leaving` the objects that are deleted there too.
pub(crate) fn guards_pods<'a>(
    policy: &Value,
    remaining: impl IntoIterator<Item = &'a Value>,
    leaving: impl IntoIterator<Item = &'a Value>,
) -> bool {
    let selector = &policy["spec"]["podSelector"]["matchLabels"];
    // Expressions only narrow the selection, so leaving them out errs on the safe side.
    let is_selected = |object: &Value| {
        let template = ["/spec/template", "/spec/jobTemplate/spec/template"]
            .iter()
            .find_map(|pointer| object.pointer(pointer));
        template.is_some_and(|template| {
            let mut wanted_labels = selector.as_object().into_iter().flatten();
            wanted_labels.all(|(key, value)| template["metadata"]["labels"][key] == *value)
        })
    };
    // A user's own policy can be for pods that no manifest shows.
    let is_for_own_pods = !selector[NETWORK_LABEL].is_null()
        || selector[names::COMPONENT_LABEL] == names::CHAINCODE
        || leaving.into_iter().any(is_selected);
    !is_for_own_pods || remaining.into_iter().any(is_selected)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_rule_that_loses_its_sources_opens_a_policy() {
        let open = |port: u16| json!({"ports": [{"port": port}]});
        let closed = |port: u16| json!({"ports": [{"port": port, "protocol": "TCP"}], "from": [{"podSelector": {}}]});
        for (old, new, opens) in [
            (json!([closed(1)]), json!([open(1)]), true),
            (json!([closed(1)]), json!([{"from": []}]), true),
            (json!([closed(1), open(2)]), json!([open(2), open(1)]), true),
            (json!([]), json!([{}]), true),
            (json!([open(1)]), json!([closed(1)]), false),
            (
                json!([closed(1), open(2)]),
                json!([open(3), closed(1)]),
                false,
            ),
            (json!([{}]), json!([open(1)]), false),
        ] {
            let [old, new] = [old, new].map(|rules| json!({"ingress": rules}));
            assert_eq!(drops_sources(&old, &new), opens, "{old} → {new}");
        }
        assert!(drops_sources(
            &json!({}),
            &json!({"policyTypes": ["Egress"]})
        ));
    }

    #[test]
    fn a_policy_of_the_user_leaves_only_with_its_pods() {
        let labels = json!({"app": "shop"});
        let policy = json!({"spec": {"podSelector": {"matchLabels": labels}}});
        let shop = json!({"spec": {"template": {"metadata": {"labels": labels}}}});
        assert!(guards_pods(&policy, [&shop], []));
        assert!(guards_pods(&policy, [], []));
        assert!(!guards_pods(&policy, [], [&shop]));
    }
}
