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
    ("include \"", "write `{% include \"_NAME.yaml.j2\" %}`"),
];

/// What to write instead of the first of Helm's expressions in a line; `None` if it has none.
pub(super) fn equivalent(line: &str) -> Option<&'static str> {
    line.split("{{").skip(1).find_map(|rest| {
        let expression = rest.split("}}").next()?;
        let has = |word: &str| {
            expression
                .match_indices(word)
                .any(|(start, _)| start == 0 || expression[..start].ends_with([' ', '(', '$', '-']))
        };
        EQUIVALENTS
            .iter()
            .find(|(word, _)| has(word))
            .map(|(_, help)| *help)
    })
}

/// The problems of a plain manifest whose expressions would be deployed as text.
pub(super) fn problems_in_manifest(manifest: &Template) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (number, line) in (1..).zip(manifest.text.lines()) {
        if !line.trim_start().starts_with('#')
            && let Some(equivalent) = equivalent(line)
        {
            let message = format!("`{}` has an expression of Helm", manifest.name);
            let help = format!(
                "give the file the ending `.yaml.j2`; {equivalent}\n\
                 to keep the braces as text there, put them between `{{% raw %}}` and `{{% endraw %}}`"
            );
            problems.push(
                Problem::new(Code::TemplateFailed, message)
                    .at(&manifest.place().with_line(number))
                    .help(help),
            );
        }
    }
    problems
}
