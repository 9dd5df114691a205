//! Commands that messages suggest. Some delete data, so each is printed with the options that
//! select the user's project and cluster.

use std::ffi::OsStr;
use std::fmt;

/// A command to suggest in an [`crate::advice::Advice`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuggestedCommand {
    kind: CommandKind,
    arguments: String,
    /// The name of a user's option that is left out of this command, such as `-n`.
    omitted_option: Option<&'static str>,
    /// The value of an extra `--set`, which is printed after the user's options.
    extra_settings: Option<&'static str>,
}

/// The kind of a suggested command, which decides its program and the options that it gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommandKind {
    Offline,
    OnCluster,
    Kubectl,
    PipedToKubectl,
}

/// Suggests `fabkube ARGUMENTS`, for a subcommand that has no option `--context`.
pub fn fabkube(arguments: impl Into<String>) -> SuggestedCommand {
    SuggestedCommand::new(CommandKind::Offline, arguments.into())
}

/// Suggests `fabkube ARGUMENTS`, for a subcommand that talks to the cluster and takes `--context`.
pub fn on_cluster(arguments: impl Into<String>) -> SuggestedCommand {
    SuggestedCommand::new(CommandKind::OnCluster, arguments.into())
}

/// Suggests `fabkube ARGUMENTS`, with its output piped into `kubectl apply -f -`.
pub fn piped_to_kubectl(arguments: impl Into<String>) -> SuggestedCommand {
    SuggestedCommand::new(CommandKind::PipedToKubectl, arguments.into())
}

/// Suggests `kubectl ARGUMENTS`, with the user's `--context`.
pub fn kubectl(arguments: impl Into<String>) -> SuggestedCommand {
    SuggestedCommand::new(CommandKind::Kubectl, arguments.into())
}

/// Suggests `kubectl -n NAMESPACE ARGUMENTS`, with the user's `--context`.
pub fn kubectl_in(namespace: &str, arguments: &str) -> SuggestedCommand {
    kubectl(format!("-n {namespace} {arguments}"))
}

/// Suggests `fabkube apply`.
pub fn apply() -> SuggestedCommand {
    on_cluster("apply")
}

/// Suggests `fabkube status`.
pub fn status() -> SuggestedCommand {
    on_cluster("status")
}

/// Suggests `fabkube logs NAME`, for a node, a chaincode or an org.
pub fn logs(name: &str) -> SuggestedCommand {
    on_cluster(format!("logs {name}"))
}

impl SuggestedCommand {
    fn new(kind: CommandKind, arguments: String) -> Self {
        Self {
            kind,
            arguments,
            omitted_option: None,
            extra_settings: None,
        }
    }

    /// Leaves out one of the user's options, such as `-n` if the arguments name another namespace.
    pub fn without_user_option(mut self, option: &'static str) -> Self {
        self.omitted_option = Some(option);
        self
    }

    /// Adds `--set SETTINGS` to the command. It follows the user's options, because the last one
    /// wins.
    pub fn with_settings(mut self, settings: &'static str) -> Self {
        self.extra_settings = Some(settings);
        self
    }

    /// The command line to paste into a shell, with the user's options from `selection`.
    pub(crate) fn shell_line(&self, selection: &ProjectSelection) -> String {
        let arguments = &self.arguments;
        // Each option is formatted with a leading space.
        let mut project_options: String = selection
            .options
            .iter()
            .filter(|option| Some(option.name) != self.omitted_option)
            .map(ToString::to_string)
            .collect();
        if let Some(settings) = self.extra_settings {
            project_options += &format!(" --set {settings}");
        }
        let context_option = match &selection.context {
            Some(name) => format!(" --context {}", shell_quoted(name)),
            None => String::new(),
        };

        match self.kind {
            CommandKind::Offline => format!("fabkube {arguments}{project_options}"),
            CommandKind::OnCluster => {
                format!("fabkube {arguments}{context_option}{project_options}")
            }
            CommandKind::Kubectl => format!("kubectl{context_option} {arguments}"),
            CommandKind::PipedToKubectl => {
                format!("fabkube {arguments}{project_options} | kubectl{context_option} apply -f -")
            }
        }
    }
}

/// The options with which the user has selected a project and a cluster. By default, there are
/// none.
#[derive(Clone, Debug, Default)]
pub struct ProjectSelection {
    options: Vec<ProjectOption>,
    /// The context in the kubeconfig; `None` means the current one.
    pub context: Option<String>,
    /// The path of the selected environment's values.yaml; `None` without an environment.
    pub environment_values_file: Option<String>,
}

impl ProjectSelection {
    /// Adds an option that selects the project, once for each of its values.
    pub fn with_option(mut self, name: &'static str, values: &[impl AsRef<OsStr>]) -> Self {
        for value in values {
            let value = value.as_ref().to_string_lossy().into_owned();
            self.options.push(ProjectOption { name, value });
        }
        self
    }

    /// Replaces the values of these options by `...`, for a text that others read.
    pub fn without_values_of(mut self, names: &[&str]) -> Self {
        for option in &mut self.options {
            if names.contains(&option.name) {
                "...".clone_into(&mut option.value);
            }
        }
        self
    }

    /// The options that select the project, quoted for a shell, each with a leading space.
    pub fn shell_options(&self) -> String {
        self.options.iter().map(ToString::to_string).collect()
    }
}

#[derive(Clone, Debug)]
struct ProjectOption {
    name: &'static str,
    value: String,
}

/// Displays the option and its value, quoted for a shell and with a leading space.
impl fmt::Display for ProjectOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // As a word of its own, such a value would be taken for an option.
        let separator = if self.value.starts_with('-') {
            '='
        } else {
            ' '
        };
        write!(f, " {}{separator}{}", self.name, shell_quoted(&self.value))
    }
}

/// A path as one word of a shell that no program takes for an option: `-a b` becomes `'./-a b'`.
/// A pull request can choose such names.
pub fn shell_quoted_path(path: impl fmt::Display) -> String {
    let path = path.to_string();
    let prefix = if path.starts_with('-') { "./" } else { "" };
    shell_quoted(format!("{prefix}{path}"))
}

/// Quotes a text, if necessary, so that a shell reads it as one word.
pub fn shell_quoted(text: impl fmt::Display) -> String {
    let text = text.to_string();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=,:@".contains(c);
    if text.chars().all(is_plain) {
        text
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_not_taken_for_an_option() {
        let selection = ProjectSelection::default().with_option("-C", &["-a b"]);
        assert_eq!(
            fabkube("check").shell_line(&selection),
            "fabkube check -C='-a b'"
        );
    }

    #[test]
    fn each_program_gets_the_options_that_it_knows() {
        let mut selection = ProjectSelection::default()
            .with_option("-C", &["a b"])
            .with_option("-n", &["c"]);
        selection.context = Some("d".to_owned());
        for (command, line) in [
            (fabkube("check"), "fabkube check -C 'a b' -n c"),
            (apply(), "fabkube apply --context d -C 'a b' -n c"),
            (kubectl("get pods"), "kubectl --context d get pods"),
            (
                piped_to_kubectl("render").with_settings("e=f"),
                "fabkube render -C 'a b' -n c --set e=f | kubectl --context d apply -f -",
            ),
            (
                fabkube("show -n e").without_user_option("-n"),
                "fabkube show -n e -C 'a b'",
            ),
        ] {
            assert_eq!(command.shell_line(&selection), line);
        }
    }
}
