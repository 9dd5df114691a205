//! Tips that suggest fabkube's equivalent of a Helm command or option. They are not aliases,
//! because Helm's commands take the name of a release, and fabkube's do not.

use super::terminal::one_line;
use clap::error::{ContextKind, ContextValue};
use clap::{Command, Error};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use std::path::PathBuf;

/// What to use instead of a Helm command or option. `None` if the word is not a known one.
fn fabkube_equivalent(helm_word: &str) -> Option<Advice> {
    Some(match helm_word {
        "values" => command::fabkube("values").into(),
        "package" => "a folder of manifests (`fabkube explain gitops`)".into(),
        "--reuse-values" => "values.yaml, or the same options as before".into(),
        "template" | "get" => command::fabkube("render").into(),
        "lint" => command::fabkube("check").into(),
        "--dry-run" => command::on_cluster("plan").into(),
        "install" | "upgrade" | "--install" => {
            advice!(
                "{}, or {}",
                command::piped_to_kubectl("render"),
                command::apply()
            )
        }
        "uninstall" | "delete" => command::on_cluster("destroy").into(),
        "create" => command::fabkube("init").into(),
        "list" | "ls" | "test" => command::status().into(),
        "rollback" => "`git revert`, and deploy again".into(),
        "--atomic" | "--wait" => advice!("{} afterwards", command::on_cluster("status --wait")),
        "--kube-context" => "`--context`".into(),
        "--kubeconfig" => "the variable `KUBECONFIG`".into(),
        "--create-namespace" => "only `-n`: the manifests contain the namespace".into(),
        "--set-json" => "`--set`, or a file with `-f`".into(),
        _ => return None,
    })
}

/// The tip for an unknown word on the command line, if a user of Helm would write it.
fn helm_tip(unknown_word: &str) -> Option<String> {
    if let Some(equivalent) = fabkube_equivalent(unknown_word) {
        let equivalent = equivalent.text_without_options();
        return Some(format!(
            "instead of Helm's `{unknown_word}`, use {equivalent}"
        ));
    }
    // Users of kubectl guess this command, for which clap would suggest `destroy`.
    if unknown_word == "restart" {
        return Some("`fabkube explain restart a node` has the steps".to_owned());
    }
    if unknown_word.starts_with('-') {
        return None;
    }

    // The chart is the unknown word or the next one, as in `helm template NAME DIR`.
    let chart_dir = std::env::args_os()
        .skip_while(|word| word != unknown_word)
        .take(2)
        .map(PathBuf::from)
        .find(|path| path.is_dir())?;
    Some(format!(
        "select the project's folder with `-C {}`",
        one_line(&command::shell_quoted_path(chart_dir.display()))
    ))
}

/// Replaces clap's suggestion in a usage error with a tip, if the unknown word is a Helm command or
/// option, or looks like Helm's release name or chart folder.
pub(super) fn with_tip(mut error: Error, root_command: &Command) -> Error {
    // Only a top-level command gets a tip: `backup delete` is not Helm's `delete`.
    let follows_subcommand = |unknown_word: &str| {
        std::env::args_os()
            .skip(1)
            .take_while(|argument| argument != unknown_word)
            .any(|argument| root_command.find_subcommand(argument).is_some())
    };
    let unknown_word = match error.get(ContextKind::InvalidSubcommand) {
        Some(command) if !follows_subcommand(&command.to_string()) => Some(command),
        _ => error.get(ContextKind::InvalidArg),
    };
    let Some(ContextValue::String(unknown_word)) = unknown_word else {
        return error;
    };

    if let Some(tip) = helm_tip(unknown_word) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}
