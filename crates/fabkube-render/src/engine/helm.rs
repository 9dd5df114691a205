//! Recognizes Helm's expressions in the user's templates, and translates them.

use crate::Template;
use fabkube_diagnostics::{Code, Problem};

/// Helm's objects and functions, each with what to write instead. Prometheus and Argo use the same
/// braces, but none of these.
const EQUIVALENTS: &[(&str, &str)] = &[
    (
        ".Values",
        "for `.Values.NAME`, write `{{ custom.NAME }}`, and set it under `custom` in values.yaml",
    ),
    (
        ".Release.Namespace",
        "leave `metadata.namespace` out; for other fields, write `{{ namespace.name }}`, and move \
         the file to `templates/namespace/`",
    ),
    (
        ".Release.",
        "for `.Release.Name`, write `{{ network.name }}`",
    ),
    (
        ".Chart.",
        "for the chart's name, write `{{ network.name }}`",
    ),
    (
        ".Files.",
        "write `{% include \"_NAME.yaml.j2\" %}`, or put the text under `custom` in values.yaml",
    ),
    (
        ".Capabilities.",
        "`render` does not see the cluster, so test a value under `custom` instead",
    ),
    ("include \"", "write `{% include \"_NAME.yaml.j2\" %}`"),
];

/// Variables of fabkube that no other program's expressions have.
const OWN_VARIABLES: [&str; 3] = ["custom.", "network.name", "namespace.name"];

/// The text of each expression in a line.
fn expressions(line: &str) -> impl Iterator<Item = &str> {
    line.split("{{")
        .skip(1)
        .filter_map(|rest| rest.split("}}").next())
}

/// Whether a word of an expression in `line` begins with `start`.
fn has_in_expression(line: &str, start: &str) -> bool {
    expressions(line).any(|expression| {
        expression
            .match_indices(start)
            .any(|(index, _)| index == 0 || expression[..index].ends_with([' ', '(', '$', '-']))
    })
}

fn begins_with_own_variable(expression: &str) -> bool {
    let expression = expression.trim_start_matches(['-', ' ']);
    OWN_VARIABLES
        .iter()
        .any(|name| expression.starts_with(name))
}

/// What to write instead of Helm's expression in a line; `None` if it has none.
pub(super) fn equivalent(line: &str) -> Option<&'static str> {
    EQUIVALENTS
        .iter()
        .find(|(word, _)| has_in_expression(line, word))
        .map(|(_, help)| *help)
}

/// The problems of a plain manifest whose expressions would be deployed as text.
pub(super) fn problems_in_manifest(manifest: &Template) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (number, line) in (1..).zip(manifest.text.lines()) {
        if line.trim_start().starts_with('#') {
            continue;
        }
        let (language, next_step) = match equivalent(line) {
            Some(equivalent) => ("Helm", format!("; {equivalent}")),
            None if expressions(line).any(begins_with_own_variable) => ("Jinja", String::new()),
            None => continue,
        };

        let message = format!("`{}` has an expression of {language}", manifest.name);
        let help = format!(
            "give the file the ending `.yaml.j2`{next_step}\n\
             to keep the braces as text there, put them between `{{% raw %}}` and `{{% endraw %}}`"
        );
        problems.push(
            Problem::new(Code::TemplateFailed, message)
                .at(&manifest.place().with_line(number))
                .help(help),
        );
    }
    problems
}
