//! The warnings about Kubernetes objects, which stop no step.

use crate::Observed;
use crate::observed::ObjectState;
use fabkube_desired::ObjectKey;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};

/// A warning for each budget that stops Flux, which drops the `maxUnavailable: null` of a manifest.
pub(super) fn clashing_budget_warnings(observed: &Observed) -> impl Iterator<Item = Problem> {
    observed.inventory.clashing_budgets.iter().map(|budget| {
        let message = format!(
            "Flux cannot update the PodDisruptionBudget `{}`, because an earlier `apply` has set \
             its `maxUnavailable`",
            budget.name
        );
        let delete = format!("delete pdb {}", command::shell_quoted(&budget.name));
        let help = advice!(
            "run {}, and your tool creates it again",
            command::kubectl_in(&budget.namespace, &delete)
        );
        Problem::new(Code::ClashingBudget, message).help(help)
    })
}

/// A warning for each refusal of a trial pod that may not apply to the real pods.
pub(super) fn trial_pod_warnings(observed: &Observed) -> Vec<Problem> {
    let mut warnings = Vec::new();
    for (ObjectKey { kind, key }, state) in &observed.inventory.objects {
        if let ObjectState::PodRefused(reason) = state
            && kind == "Pod"
        {
            let message = format!("the cluster refuses a trial pod of `{key}`: {reason}");
            let help = advice!(
                "if this also applies to the real pods, correct {} before you apply",
                ValuesFile
            );
            warnings.push(Problem::new(Code::TrialPodRefused, message).help(help));
        }
    }
    warnings
}
