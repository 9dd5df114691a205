//! Checks that objects have unique names. `names` builds the names, `orgs` reports duplicate orgs
//! and nodes.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem, ValuesFile, advice};
use fabkube_network::{FabricCaSecrets, Namespace, Node, NodeSecrets, Org, OrgSecrets, names};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// A group of object kinds within which names must be unique.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NameScope {
    /// Service, StatefulSet, ConfigMap, ServiceAccount, PodDisruptionBudget and NetworkPolicy of a
    /// node or an org.
    Workload,
    Secret,
}

/// The org or node that an object belongs to.
#[derive(Clone)]
struct Owner<'a> {
    description: String,
    place: &'a Place,
}

/// The owner of each object, by its scope, namespace and name.
type OwnersByName<'a> = BTreeMap<(NameScope, &'a str, String), Owner<'a>>;

/// Checks that every (kind, namespace, name) is unique. Two orgs can have the same slug, and a
/// hostname can lead to the name of another object. Services in `namespaces` can belong to external
/// nodes.
pub(super) fn check(cx: &Context<'_>, orgs: &[Org], namespaces: &[Namespace]) {
    let mut owners_by_name = OwnersByName::new();
    let mut clashes = Vec::new();
    for (index, org) in orgs.iter().enumerate() {
        // If two orgs in a namespace have the same name, all their objects clash. Report the orgs
        // once instead of each object.
        let org_with_same_name = orgs[..index]
            .iter()
            .find(|earlier| earlier.name == org.name && earlier.namespace == org.namespace);
        if let Some(earlier_org) = org_with_same_name {
            cx.report(same_name_problem(org, earlier_org));
            continue;
        }

        for (owner, names) in object_names_by_owner(org) {
            for (scope, name) in names {
                match owners_by_name.entry((scope, &org.namespace, name.clone())) {
                    Entry::Occupied(entry) => {
                        clashes.push(clash_problem(&name, &owner, entry.get()));
                    }
                    Entry::Vacant(entry) => {
                        entry.insert(owner.clone());
                    }
                }
            }
        }
    }

    for namespace in namespaces {
        check_external_services(cx, namespace, &owners_by_name);
    }
    for problem in clashes {
        cx.report(problem);
    }
}

/// The objects of an org, and then those of each of its nodes.
fn object_names_by_owner(org: &Org) -> Vec<(Owner<'_>, Vec<(NameScope, String)>)> {
    let org_owner = Owner {
        description: format!("the org `{}`", org.short_name),
        place: &org.place,
    };
    let mut names_by_owner = vec![(org_owner, org_object_names(org))];
    for node in org.all_nodes() {
        let node_owner = Owner {
            description: format!("the node `{}`", node.common_name),
            place: &node.place,
        };
        names_by_owner.push((node_owner, node_object_names(node)));
    }
    names_by_owner
}

fn clash_problem(name: &str, owner: &Owner<'_>, first_owner: &Owner<'_>) -> Problem {
    let message = format!(
        "{} and {} would both have an object named `{name}`",
        owner.description, first_owner.description
    );
    let help = advice!(
        "change the Hostname of the node; if the two are in different orgs, you can instead \
         rename one org in {}: `orgs: {{<Domain>: {{name: …}}}}`",
        ValuesFile
    );
    Problem::new(Code::NameCollision, message)
        .at(owner.place)
        .at(first_owner.place)
        .help(help)
}

fn check_external_services(
    cx: &Context<'_>,
    namespace: &Namespace,
    owners_by_name: &OwnersByName<'_>,
) {
    for service in &namespace.external_services {
        let key = (
            NameScope::Workload,
            namespace.name.as_str(),
            service.name.clone(),
        );
        if let Some(owner) = owners_by_name.get(&key) {
            let message = format!(
                "both an external node and {} have the name `{}.{}`",
                owner.description, service.name, namespace.name
            );
            let help = advice!(
                "give one of the two networks another namespace: `namespaces: {{name: …}}` in {}",
                ValuesFile
            );
            cx.report_at(Code::UnreachableExternalNode, owner.place, message, help);
        }
    }
}

fn in_workload_scope(name: &str) -> (NameScope, String) {
    (NameScope::Workload, name.to_owned())
}

fn in_secret_scope(name: &str) -> (NameScope, String) {
    (NameScope::Secret, name.to_owned())
}

/// The objects of an org, without those of its nodes.
fn org_object_names(org: &Org) -> Vec<(NameScope, String)> {
    let OrgSecrets {
        msp,
        admin_msp,
        admin_tls,
    } = &org.secrets;
    let mut object_names = vec![
        in_secret_scope(msp),
        in_secret_scope(admin_msp),
        in_secret_scope(admin_tls),
    ];
    if let Some(secret) = org.prometheus_secret() {
        object_names.push(in_secret_scope(&secret));
    }
    for service in org.services() {
        object_names.push(in_workload_scope(&service.name));
    }
    if let Some(profile_name) = &org.connection_profile {
        object_names.push(in_workload_scope(profile_name));
    }

    if let Some(ca) = &org.fabric_ca {
        let FabricCaSecrets {
            keys,
            tls,
            bootstrap,
            config,
        } = &ca.secrets;
        object_names.extend([keys, tls, bootstrap, config].map(|name| in_secret_scope(name)));
        object_names.push(in_workload_scope(&ca.name));
        if let Some(exposure) = &ca.exposure {
            object_names.push(in_workload_scope(&exposure.name));
        }
    }
    if let Some(cli) = &org.cli {
        object_names.extend([
            in_workload_scope(&cli.name),
            in_secret_scope(&cli.roots_secret),
        ]);
    }
    if let Some(docker) = &org.docker {
        object_names.push(in_workload_scope(&docker.name));
    }

    if !org.chaincode_servers.is_empty() {
        object_names.push(in_workload_scope(&names::chaincode_servers(&org.name)));
    }
    for server in &org.chaincode_servers {
        object_names.push(in_workload_scope(&server.name));
        if let Some(tls) = &server.tls {
            object_names.push(in_secret_scope(&tls.secret));
        }
    }
    if let Some(exposure) = &org.exposure {
        object_names.push(in_workload_scope(&exposure.name));
    }
    object_names
}

fn node_object_names(node: &Node) -> Vec<(NameScope, String)> {
    let NodeSecrets { msp, tls, couchdb } = &node.secrets;
    let mut objects = vec![
        in_secret_scope(msp),
        in_secret_scope(tls),
        in_secret_scope(couchdb),
        in_workload_scope(&node.name),
    ];
    if let Some(exposure) = &node.exposure {
        objects.push(in_workload_scope(&exposure.name));
    }
    objects
}

fn same_name_problem(org: &Org, earlier_org: &Org) -> Problem {
    let message = format!(
        "the orgs `{}` and `{}` would both have the name `{}` in Kubernetes",
        earlier_org.short_name, org.short_name, org.name
    );
    // values.yaml identifies orgs by Domain, so it cannot rename just one of two that share it.
    let help = if org.domain == earlier_org.domain {
        advice!(
            "change the Name of one of them in crypto-config.yaml (certificates do not contain it)"
        )
    } else {
        let suggested_name = format!("{}2", org.name);
        advice!(
            "change the name of one of them in {}: `orgs: {{{}: {{name: {suggested_name}}}}}`",
            ValuesFile,
            org.domain
        )
    };
    Problem::new(Code::NameCollision, message)
        .at(&org.place)
        .at(&earlier_org.place)
        .help(help)
}
