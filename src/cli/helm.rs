//! Leads from the commands and options of Helm to ours. They are not aliases, because Helm's take
//! the name of a release, and ours do not.

use clap::error::{ContextKind, ContextValue};
use clap::{Command, Error};

/// Helm's words, and what to use instead.
const WORDS: [(&str, &str); 13] = [
    ("template", "`fabkube render`"),
    ("lint", "`fabkube check`"),
    ("diff --dry-run", "`fabkube plan`"),
    (
        "install upgrade --install",
        "`fabkube render | kubectl apply -f -`, or `fabkube apply`",
    ),
    ("uninstall delete", "`fabkube destroy`"),
    ("create", "`fabkube init`"),
    ("list ls test", "`fabkube status`"),
    (
        "get",
        "`fabkube render` for the manifests, or `fabkube values` for the settings",
    ),
    ("rollback", "`git revert`, and deploy again"),
    ("--kube-context", "`--context`"),
    ("--kubeconfig", "the variable `KUBECONFIG`"),
    (
        "--create-namespace",
        "only `-n`: the manifests contain the namespace",
    ),
    ("--set-json", "`--set`, or a file with `-f`"),
];

/// Replaces clap's guess if the unknown command or option is one of Helm.
pub(super) fn with_tip(mut error: Error, fabkube: &Command) -> Error {
    // `delete` means something else after `backup`.
    let has_command = std::env::args_os()
        .skip(1)
        .any(|word| fabkube.find_subcommand(word).is_some());
    let unknown = match error.get(ContextKind::InvalidSubcommand) {
        Some(command) if !has_command => Some(command),
        _ => error.get(ContextKind::InvalidArg),
    };
    let Some(ContextValue::String(unknown)) = unknown else {
        return error;
    };
    let mut known = WORDS.iter();
    if let Some((_, ours)) = known.find(|(words, _)| words.split(' ').any(|word| word == unknown)) {
        let tip = format!("instead of Helm's `{unknown}`, use {ours}");
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}
