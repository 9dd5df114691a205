//! Stale Secrets: another controller owns them, and their data differs from the files. Only the
//! user can update their source, so the steps that need them wait, and all others run.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::Step;
use crate::observed::Controller;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;
use std::collections::BTreeMap;

impl Planner<'_> {
    /// Whether a workload reads a Secret that does not have the data of the files yet.
    pub(super) fn awaits_secret(&self, workload: &NamespacedName) -> bool {
        self.stale_secret_readers.contains(workload)
            || self.observed.outdated_secrets.contains_key(workload)
    }

    /// Waits for the stale Secrets, because a controller needs a moment to sync, and says how to
    /// update them. Those of consenters are requested one consenter at a time: a pod can restart at
    /// any time, and then has no vote until its channels have the new key.
    pub(super) fn plan_stale_secret_waits(&self) -> Plan {
        let mut plan = Plan::default();
        let (postponed_secrets, due_secrets): (BTreeMap<_, _>, BTreeMap<_, _>) = self
            .observed
            .stale_secrets()
            .map(|(secret, stale_secret)| (secret, &stale_secret.controller))
            .partition(|(secret, _controller)| self.must_keep_old_key(secret));
        if due_secrets.is_empty() {
            return plan;
        }

        for (secret, controller) in &due_secrets {
            let reason = format!("its {} has other data than your files", controller.kind);
            plan.add(Step::wait_only(secret, reason));
        }

        let max_listed = 5;
        let message = format!(
            "another controller owns these Secrets, and their data differs from your files: {}",
            list_at_most(max_listed, due_secrets.keys().map(|secret| &secret.name))
        );
        let mut help = Advice::default();
        let mut show_only_args = String::new();
        if !postponed_secrets.is_empty() {
            // The suggested commands must render only the Secrets that are due.
            help += "consenters get their new keys one at a time, so ";
            for secret in due_secrets.keys() {
                show_only_args += " -s ";
                show_only_args += &command::shell_quoted(format!("Secret/{}", secret.name));
            }
        }
        help += update_secrets_help(&due_secrets, &show_only_args);
        plan.obstacles
            .push(Problem::new(Code::StaleSecret, message).help(help));
        plan
    }

    /// Whether a Secret belongs to a consenter whose turn for a new key has not come.
    fn must_keep_old_key(&self, secret: &NamespacedName) -> bool {
        self.key_rotation.held_back_nodes.iter().any(|node| {
            node.role == Role::Orderer
                && self.key_rotation.awaits_turn(node)
                && node.key.namespace == secret.namespace
                && self.facts.secrets_of(node).contains_key(&secret.name)
        })
    }
}

/// How to update these Secrets. `show_only_args` has the options with which `render` prints only
/// them, or is empty if it may print all.
fn update_secrets_help(
    secrets: &BTreeMap<&NamespacedName, &Controller>,
    show_only_args: &str,
) -> Advice {
    let render_command =
        |secrets_mode| command::fabkube(format!("render --secrets {secrets_mode}{show_only_args}"));
    let mut external_secrets = BTreeMap::<_, Vec<_>>::new();
    let mut other_controller_kind = None;
    for (secret, controller) in secrets {
        if controller.kind == "ExternalSecret" {
            let names = external_secrets.entry(&secret.namespace).or_default();
            names.push(command::shell_quoted(&controller.name));
        } else {
            other_controller_kind = Some(&controller.kind);
        }
    }

    let mut help = advice!(
        "write the output of {} to your store",
        render_command("store")
    );
    if let Some(kind) = other_controller_kind {
        help += advice!(
            ", or build each {kind} from that of {}",
            render_command("only")
        );
    }
    // External Secrets reads the store once an hour, or when an annotation changes.
    for (namespace, names) in external_secrets {
        let names = names.join(" ");
        let force_sync =
            format!("annotate --overwrite externalsecrets {names} force-sync=$(date +%s)");
        help += advice!(", run {}", command::kubectl_in(namespace, &force_sync));
    }
    help += ", and apply again (`fabkube explain security`)";
    help
}
