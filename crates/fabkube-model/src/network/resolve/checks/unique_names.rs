//! Checks that objects have unique names. `names` builds the names, `orgs` reports duplicate orgs
//! and nodes.

use crate::diag::{Code, Place, Problem};
use crate::network::resolve::context::Context;
use crate::network::{FabricCaSecrets, Namespace, Node, NodeSecrets, Org, OrgSecrets, names};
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

/// Checks that every (kind, namespace, name) is unique. Two orgs can have the same slug, and a
/// hostname can lead to the name of another object. Services in `namespaces` can belong to external
/// nodes.
pub(super) fn check(cx: &Context<'_>, orgs: &[Org], namespaces: &[Namespace]) {
    let mut taken: BTreeMap<(NameScope, &str, String), (&Place, String)> = BTreeMap::new();
    let mut clashes = Vec::new();
    for org in orgs {
        // Two orgs with the same name in one namespace share the names of all their objects. That
        // is one problem.
        let mut before = orgs.iter().take_while(|other| other.id != org.id);
        if let Some(other) =
            before.find(|other| (&other.name, &other.namespace) == (&org.name, &org.namespace))
        {
            cx.report(same_name(org, other));
            continue;
        }
        let whose = format!("the org `{}`", org.short_name);
        let mut owners = vec![(of_org(org), &org.place, whose)];
        for node in &org.nodes {
            let whose = format!("the node `{}`", node.common_name);
            owners.push((of_node(node), &node.place, whose));
        }
        for (objects, place, whose) in owners {
            for (kind, name) in objects {
                let known = match taken.entry((kind, &org.namespace, name)) {
                    Entry::Occupied(known) => known,
                    Entry::Vacant(free) => {
                        free.insert((place, whose.clone()));
                        continue;
                    }
                };
                let (_, _, name) = known.key();
                let (other, others) = known.get();
                let message =
                    format!("{whose} and {others} would both have an object named `{name}`");
                let help = "change the Hostname of the node; if the two are in different orgs, you \
                            can instead rename one org in values.yaml: `orgs: {<Domain>: {name: \
                            …}}`";
                let problem = Problem::new(Code::NameCollision, message)
                    .at(place)
                    .at(other);
                clashes.push(problem.help(help));
            }
        }
    }
    for namespace in namespaces {
        for service in &namespace.external_services {
            let namespace = &namespace.name;
            let name = &service.name;
            if let Some((place, whose)) = taken.get(&(NameScope::Workload, namespace, name.clone()))
            {
                let message =
                    format!("both an external node and {whose} have the name `{name}.{namespace}`");
                let help =
                    "give one of the two networks another namespace: `namespaces: {name: …}`";
                cx.report_at(Code::UnreachableExternalNode, place, message, help);
            }
        }
    }
    for problem in clashes {
        cx.report(problem);
    }
}

fn workload(name: &str) -> (NameScope, String) {
    (NameScope::Workload, name.to_owned())
}

fn secret(name: &str) -> (NameScope, String) {
    (NameScope::Secret, name.to_owned())
}

/// The objects of an org, without those of its nodes.
fn of_org(org: &Org) -> Vec<(NameScope, String)> {
    let OrgSecrets {
        msp,
        admin_msp,
        admin_tls,
    } = &org.secrets;
    let mut all = vec![secret(msp), secret(admin_msp), secret(admin_tls)];
    all.extend(org.service.iter().map(|service| workload(&service.name)));
    all.extend(org.connection_profile.iter().map(|name| workload(name)));
    if let Some(ca) = &org.fabric_ca {
        let FabricCaSecrets {
            keys,
            tls,
            bootstrap,
            config,
        } = &ca.secrets;
        all.extend([keys, tls, bootstrap, config].map(|name| secret(name)));
        all.push(workload(&ca.name));
        all.extend(ca.exposure.iter().map(|exposure| workload(&exposure.name)));
    }
    if let Some(cli) = &org.cli {
        all.extend([workload(&cli.name), secret(&cli.roots_secret)]);
    }
    all.extend(org.docker.iter().map(|docker| workload(&docker.name)));
    if !org.chaincodes.is_empty() {
        all.push(workload(&names::chaincodes(&org.name)));
    }
    for server in &org.chaincodes {
        all.push(workload(&server.name));
        all.extend(server.tls.iter().map(|tls| secret(&tls.secret)));
    }
    all.extend(org.exposure.iter().map(|exposure| workload(&exposure.name)));
    all
}

fn of_node(node: &Node) -> Vec<(NameScope, String)> {
    let NodeSecrets { msp, tls, couchdb } = &node.secrets;
    let mut all = vec![
        secret(msp),
        secret(tls),
        secret(couchdb),
        workload(&node.name),
    ];
    all.extend(
        node.exposure
            .iter()
            .map(|exposure| workload(&exposure.name)),
    );
    all
}

fn same_name(org: &Org, other: &Org) -> Problem {
    let message = format!(
        "the orgs `{}` and `{}` would both have the name `{}` in Kubernetes",
        other.short_name, org.short_name, org.name
    );
    // `orgs.<Domain>` applies to both if they share the Domain.
    let help = if org.domain == other.domain {
        "change the Name of one of them in crypto-config.yaml (certificates do not contain it)"
            .to_owned()
    } else {
        format!(
            "change the name of one of them in values.yaml: `orgs: {{{}: {{name: {}2}}}}`",
            org.domain, org.name
        )
    };
    Problem::new(Code::NameCollision, message)
        .at(&org.place)
        .at(&other.place)
        .help(help)
}
