//! The tolerations of a pod, and Kubernetes' rules for them (`ValidateTolerations` in kubernetes
//! `pkg/apis/core/validation`).

use super::labels;
use crate::context::Context;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{Toleration, names};
use fabkube_project::non_empty_text;
use fabkube_project::values::TolerationSettings;
use fabkube_yaml::Spanned;

/// Reads the user's tolerations, and reports those that Kubernetes refuses.
pub(super) fn resolve(
    cx: &Context<'_>,
    settings: &[Spanned<TolerationSettings>],
) -> Vec<Toleration> {
    let without_span = |text: &Spanned<String>| text.value.clone();
    let mut tolerations = Vec::new();
    for setting in settings {
        let toleration = &setting.value;
        let has_valid_fields = check_fields_are_valid(cx, toleration);
        if has_valid_fields {
            check_combination(cx, toleration, &setting.place);
        }
        tolerations.push(Toleration {
            key: toleration.key.as_ref().map(without_span),
            operator: toleration.operator.as_ref().map(without_span),
            value: toleration.value.as_ref().map(without_span),
            effect: toleration.effect.as_ref().map(without_span),
            toleration_seconds: toleration.toleration_seconds,
        });
    }
    tolerations
}

/// Reports each invalid field, and returns whether all are valid.
fn check_fields_are_valid(cx: &Context<'_>, toleration: &TolerationSettings) -> bool {
    let mut is_valid = true;
    let mut report_invalid = |field: &str, text: &Spanned<String>, help: &str| {
        let message = format!("invalid {field} `{text}` in a toleration");
        cx.report_at(Code::UnusableSetting, &text.place, message, help);
        is_valid = false;
    };

    if let Some(key) = non_empty_text(&toleration.key)
        && names::check_qualified_name(key).is_err()
    {
        report_invalid(
            "key",
            key,
            "write only the taint's key, such as `example.com/dedicated`",
        );
    }
    if let Some(operator) = non_empty_text(&toleration.operator)
        && !["Equal", "Exists"].contains(&operator.as_str())
    {
        report_invalid("operator", operator, "write `Equal` or `Exists`");
    }
    if let Some(value) = non_empty_text(&toleration.value)
        && names::check_label_value(value).is_err()
    {
        report_invalid("value", value, labels::INVALID_VALUE_HELP);
    }
    if let Some(effect) = non_empty_text(&toleration.effect)
        && !["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(&effect.as_str())
    {
        report_invalid(
            "effect",
            effect,
            "write `NoSchedule`, `PreferNoSchedule` or `NoExecute`",
        );
    }
    is_valid
}

/// Reports valid fields that do not go together.
fn check_combination(cx: &Context<'_>, toleration: &TolerationSettings, place: &Place) {
    let matches_any_value =
        non_empty_text(&toleration.operator).is_some_and(|operator| operator.value == "Exists");
    let is_for_eviction =
        non_empty_text(&toleration.effect).is_some_and(|effect| effect.value == "NoExecute");
    let has_key = non_empty_text(&toleration.key).is_some();
    let has_value = non_empty_text(&toleration.value).is_some();

    let (fault, help) = if !matches_any_value && !has_key {
        (
            "without a `key`",
            "add the taint's `key`, or write `{operator: Exists}` to tolerate all taints",
        )
    } else if matches_any_value && has_value {
        (
            "with both `operator: Exists` and a `value`",
            "remove `value`",
        )
    } else if !is_for_eviction && toleration.toleration_seconds.is_some() {
        (
            "with `tolerationSeconds`, unless its effect is `NoExecute`",
            "remove `tolerationSeconds`, or write `effect: NoExecute`",
        )
    } else {
        return;
    };
    let message = format!("Kubernetes refuses a toleration {fault}");
    cx.report_at(Code::UnusableSetting, place, message, help);
}
