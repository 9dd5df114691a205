//! Finds the names that have changed, and by which Kubernetes finds a network's objects and volumes.

use super::{Past, Source};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command, help_with_new_network_hint};
use fabkube_network::{Network, Org, PreviousNode, previous_nodes};
use fabkube_project::lock;
use std::collections::BTreeMap;

/// The problem that a running network has got another name.
pub(super) fn renamed_network(past: &Past<'_>, network: &Network) -> Option<Problem> {
    let old_name = &past.lock.network_name;
    if !past.runs || old_name.is_empty() || *old_name == network.name {
        return None;
    }
    let message = format!(
        "the network `{old_name}` would be renamed to `{}`, and lose its records and its objects",
        network.name
    );
    let remedy = advice!("write `network: {{name: {old_name}}}` in {}", ValuesFile);
    let help = refusal_help(past, Code::RenamedNetwork, remedy);
    Some(Problem::new(Code::RenamedNetwork, message).help(help))
}

/// The problems of nodes that would lose their volumes, or get those of another node. Kubernetes
/// finds a volume by the namespace and the name of its node.
pub(super) fn renamed_nodes(past: &Past<'_>, network: &Network) -> Vec<Problem> {
    let previous = previous_nodes(past.lock);
    let mut by_workload = BTreeMap::new();
    let mut by_identity = BTreeMap::new();
    for node in &previous {
        let identity = (node.deployed_org.org_dir.as_str(), node.common_name);
        by_workload.insert((node.namespace, node.name.as_str()), identity);
        by_identity.insert(identity, node);
    }

    let mut problems = Vec::new();
    for org in &network.orgs {
        let org_dir = lock::folder_key(&org.dir());
        let mut new_names = Vec::new();
        let mut first_renamed_node = None;
        let mut reused_names = Vec::new();
        for node in &org.nodes {
            let identity = (org_dir.as_str(), node.common_name.as_str());
            if let Some(owner) = by_workload.get(&(node.namespace.as_str(), node.name.as_str())) {
                if *owner != identity {
                    reused_names.push(node.name.as_str());
                }
            } else if let Some(&previous_node) = by_identity.get(&identity) {
                new_names.push(node.name.as_str());
                first_renamed_node.get_or_insert(previous_node);
            }
        }

        if let Some(previous_node) = first_renamed_node {
            problems.push(renamed_nodes_problem(org, &new_names, previous_node));
        }
        if !reused_names.is_empty() {
            problems.push(reused_names_problem(past, org, &reused_names));
        }
    }
    problems
}

/// The problem of nodes that would get new names and empty volumes. `previous_node` is the first of
/// them as it was rendered before.
fn renamed_nodes_problem(
    org: &Org,
    new_names: &[&str],
    previous_node: &PreviousNode<'_>,
) -> Problem {
    let message = format!(
        "nodes of `{}` would get new names and empty volumes: `{}`",
        org.short_name,
        new_names.join("`, `")
    );
    let is_namespace_changed = previous_node.namespace != org.namespace;
    let is_org_renamed = previous_node.org_name != org.name;
    let remedy = if is_namespace_changed {
        advice!(
            "keep the namespace `{}`, in {} or with the `-f` or `--set` of your last render \
             (`fabkube explain production`)",
            previous_node.namespace,
            ValuesFile
        )
    } else if is_org_renamed {
        advice!(
            "write the old name of the org in {}: `orgs: {{{}: {{name: {}}}}}`",
            ValuesFile,
            org.domain,
            previous_node.org_name
        )
    } else {
        advice!("restore the old Hostnames in crypto-config.yaml")
    };
    Problem::new(Code::RenamedVolumes, message)
        .at(&org.place)
        .help(help_with_new_network_hint(remedy))
}

fn reused_names_problem(past: &Past<'_>, org: &Org, reused_names: &[&str]) -> Problem {
    let message = format!(
        "nodes of `{}` would get the volumes of other nodes, which had these names before: `{}`",
        org.short_name,
        reused_names.join("`, `")
    );
    let help = advice!(
        "give the org another name in {} (`orgs: {{{}: {{name: …}}}}`), or change the Hostnames of \
         the nodes; to give up the ledgers of the old nodes instead, see `fabkube explain \
         teardown`",
        ValuesFile,
        org.domain
    );
    let (code, help) = if past.runs {
        let code = Code::ExchangedVolumes;
        (code, refusal_help(past, code, help))
    } else {
        (Code::RenamedVolumes, help_with_new_network_hint(help))
    };
    Problem::new(code, message).at(&org.place).help(help)
}

/// The help for an edit that a running network must not get. The lock file may also have recorded
/// a mistake that the edit corrects.
fn refusal_help(past: &Past<'_>, code: Code, remedy: Advice) -> Advice {
    if past.source == Source::Base {
        return advice!(
            "{}\nif you have deleted the earlier volumes, add `--allow {code}` to this command",
            remedy
        );
    }
    let mut help = if past.may_never_have_run() {
        help_with_new_network_hint(remedy)
    } else {
        remedy
    };
    help += advice!(
        "\nif the earlier files were never deployed, or you have deleted their volumes, record the \
         edit: {}",
        command::fabkube(format!("render --allow {code} >/dev/null"))
    );
    help
}
