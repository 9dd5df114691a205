//! Wraps minijinja. An expression inserts a typed value or a part of a text, and can never change
//! the structure around it: `expressions` says how.

pub(crate) mod expressions;
mod helm;
pub(crate) mod nesting;
#[cfg(test)]
mod tests;

use crate::filters::{self, canonical, is_none, overlaid, properties, script_lookup};
use crate::{Scope, Template, Templates};
use expressions::{LastParsed, Rendering, write_value};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Problems, SourceText, Stop, advice, command};
use fabkube_project::memo::Memo;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Value;
use minijinja::{AutoEscape, Environment, Error, ErrorKind, UndefinedBehavior};
use minijinja_contrib::pycompat;
use serde::de::IgnoredAny;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// The most instructions that a template may run for one scope.
const MAX_STEPS: u64 = 10_000_000;

/// Renders the templates of scopes.
pub(crate) struct Engine<'a> {
    environment: Environment<'static>,
    pub templates: &'a Templates,
    /// The problem of a template that has reached a limit, which each scope would wait for again.
    runaway: OnceLock<Problem>,
    /// What each template has rendered last, by its name.
    last_parsed: Memo<String, Arc<LastParsed>>,
}

impl<'a> Engine<'a> {
    /// Creates an engine. Each template is compiled when it is first used.
    pub(crate) fn new(templates: &'a Templates) -> Result<Self, Stop> {
        let mut environment = Environment::new();
        let syntax = SyntaxConfig::builder()
            .trim_blocks(true)
            .lstrip_blocks(true)
            .keep_trailing_newline(true)
            .build();
        environment.set_syntax(syntax.map_err(|error| Stop::Internal(error.to_string()))?);
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        // This makes errors name the undefined variable. By default, only debug builds do that.
        environment.set_debug(true);
        // `AutoEscape::None` would write the output of macros as quoted text.
        environment.set_auto_escape_callback(|_| AutoEscape::Custom("yaml".into()));
        environment.set_formatter(write_value);
        environment.set_fuel(Some(MAX_STEPS));

        environment.add_function("script", script_lookup(templates));
        environment.add_filter("script", script_lookup(templates));
        // Jinja's own `none` test would accept an undefined value without an error.
        environment.add_test("none", is_none);
        environment.add_filter("canonical", canonical);
        environment.add_filter("overlaid", cached_overlaid_filter());
        environment.add_filter("literal", filters::literal);
        environment.add_filter("properties", properties);
        environment.add_filter("sha256", filters::sha256);
        environment.add_filter("b64encode", filters::b64encode);
        environment.add_filter("string", filters::to_text);
        environment.add_filter("tojson", filters::tojson);
        environment.add_filter("quote", filters::quote);
        environment.add_filter("indent", filters::indent);
        environment.add_filter("replace", filters::replace);
        environment.add_filter("join", filters::join);
        // With our formatter, these would escape nothing.
        environment.remove_filter("e");
        environment.remove_filter("escape");
        environment.set_unknown_method_callback(pycompat::unknown_method_callback);

        let loader_templates = templates.clone();
        // A plain manifest may be a Secret that git ignores, so no template can include one.
        environment.set_loader(move |name| {
            loader_templates
                .get(name)
                .filter(|file| !file.is_plain_manifest())
                .map(|file| nesting::check(file).map(|()| file.text.clone()))
                .transpose()
        });

        Ok(Self {
            environment,
            templates,
            runaway: OnceLock::new(),
            last_parsed: Memo::new(),
        })
    }

    /// Compiles the user's templates and reports those that fail.
    pub(crate) fn check(&self, problems: &mut Problems) {
        for template in self.templates.user_templates() {
            if template.is_plain_manifest() {
                problems.extend(helm::problems_in_manifest(template));
            } else if !template.is_script()
                && let Err(error) = self.environment.get_template(&template.name)
            {
                problems.push(template_problem(&error, template, self.templates));
            }
        }
    }

    /// The documents that a template renders with the `variables` of a scope, without empty ones.
    pub(crate) fn render_documents(
        &self,
        template: &Template,
        scope: &Scope,
        variables: &Value,
    ) -> Result<Vec<fabkube_yaml::Value>, Problem> {
        let documents = if template.is_plain_manifest() {
            parse_manifest(&template.text).map_err(|(line, reason)| {
                let help = "correct it; to use variables, write Jinja in a file that ends with \
                            `.yaml.j2` (`fabkube explain templates`)";
                Problem::new(Code::InvalidRenderedYaml, reason)
                    .at(&template.place().with_line(line))
                    .help(help)
            })
        } else if let Some(problem) = self.runaway.get() {
            return Err(problem.clone());
        } else {
            let mut rendering = Rendering::default();
            self.environment
                .get_template(&template.name)
                .and_then(|compiled| compiled.render_captured_to(variables, &mut rendering))
                .map_err(
                    |error| match template_problem(&error, template, self.templates) {
                        problem if is_past_limit(&error) => {
                            self.runaway.get_or_init(|| problem).clone()
                        }
                        problem => problem,
                    },
                )?;
            let last_parsed = self
                .last_parsed
                .get_or_compute(&template.name, Arc::default);
            rendering
                .parse(&last_parsed)
                .map_err(|problem| problem.at(&template.place()))
        };

        documents.map_err(|problem| Problem {
            message: format!(
                "the template `{}` does not render valid YAML for `{}`: {}",
                template.name, scope.name, problem.message
            ),
            ..problem
        })
    }
}

/// The documents of a plain manifest. Like kubectl, it reads each object of a stream of JSON.
fn parse_manifest(text: &str) -> Result<Vec<fabkube_yaml::Value>, (u32, String)> {
    let mut objects = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let mut documents = Vec::new();
    let mut rest = text;
    let mut lines_before = 0;
    while !rest.is_empty() {
        // The text after the last value of JSON is YAML, as is all of an ordinary manifest.
        let is_json = rest.trim_start().starts_with('{') && matches!(objects.next(), Some(Ok(_)));
        let end = if is_json {
            objects.byte_offset()
        } else {
            text.len()
        };
        let (part, after) = rest.split_at(end - (text.len() - rest.len()));
        documents.extend(
            fabkube_yaml::parse_handwritten_documents(part)
                .map_err(|(line, reason)| (line.saturating_add(lines_before), reason))?,
        );
        lines_before += u32::try_from(part.matches('\n').count()).unwrap_or(0);
        rest = after;
    }
    Ok(documents)
}

fn is_past_limit(error: &Error) -> bool {
    matches!(error.kind(), ErrorKind::OutOfFuel | ErrorKind::WriteFailure)
}

/// The line with this number, counted from 1, without its indentation.
fn line_at(text: &str, line: u32) -> &str {
    text.lines()
        .nth(line.saturating_sub(1) as usize)
        .unwrap_or_default()
        .trim()
}

/// Reports an error at its line, which may be in an included template.
fn template_problem(error: &Error, template: &Template, templates: &Templates) -> Problem {
    const UNKNOWN_LINE: u32 = 0;

    let failed_template = error
        .name()
        .and_then(|name| templates.get(name))
        .unwrap_or(template);
    let reason = error
        .detail()
        .map_or_else(|| error.kind().to_string(), str::to_owned);
    let line = error
        .line()
        .and_then(|line| u32::try_from(line).ok())
        .unwrap_or(UNKNOWN_LINE);

    let message = match error.kind() {
        ErrorKind::UndefinedError if error.detail().is_some() => format!(
            "the template `{}` uses an unknown variable: {reason}",
            failed_template.name
        ),
        _ if is_past_limit(error) => format!("the template `{}` does too much work", template.name),
        _ => format!("the template `{}` failed: {reason}", failed_template.name),
    };
    let columns = error_columns(error, &failed_template.text).unwrap_or_default();
    let place = failed_template
        .place()
        .with_line(line)
        .with_columns(columns);
    let problem = Problem::new(Code::TemplateFailed, message)
        .at(&place)
        .help(template_error_help(
            error,
            &reason,
            line_at(&failed_template.text, line),
        ));
    // A link can lead to a file outside the project, whose lines must not be shown.
    match SourceText::new(&failed_template.text) {
        Some(source) if !failed_template.is_behind_symlink => problem.with_excerpt(&source),
        _ => problem,
    }
}

fn template_error_help(error: &Error, reason: &str, line: &str) -> Advice {
    if is_past_limit(error) {
        return advice!("shorten its loops: it may take {MAX_STEPS} steps, and write 64 MiB");
    }
    if reason.contains(nesting::REASON) {
        return advice!("look the value up in a map, or split the expression with `{{% set %}}`");
    }
    if let Some(equivalent) = helm::equivalent(line) {
        return advice!("templates are Jinja, not Helm's: {equivalent}");
    }
    if error.kind() == ErrorKind::UnknownFilter
        && ["nindent", "toYaml"]
            .iter()
            .any(|name| reason.contains(name))
    {
        return advice!(
            "remove it from a map or a list, which can be a whole value at any indentation; write the \
             text of a macro on its own line, with `| indent(4)` after four spaces; in a block \
             scalar, write `| tojson | canonical`"
        );
    }
    if [ErrorKind::UnknownFilter, ErrorKind::UnknownMethod].contains(&error.kind()) {
        return advice!("use one of the filters that `fabkube explain filters` lists");
    }
    if error.kind() == ErrorKind::TemplateNotFound {
        return advice!(
            "give the file a name like `_own.j2`, and write its path below `templates/`"
        );
    }
    if error.kind() == ErrorKind::UndefinedError && line.contains("custom.") {
        return Advice::from(
            "check its spelling, and set it under `custom` in values.yaml; if it is optional, use \
             `| default(…)` or `is defined`",
        );
    }
    let is_for_other_program = ["{{ $", "{{$", "workflow.", "inputs.", "${#"]
        .iter()
        .any(|text| line.contains(text));
    if is_for_other_program {
        return Advice::from(
            "to leave an expression to Prometheus, Argo or a shell, put it between \
             `{% raw %}` and `{% endraw %}`",
        );
    }
    let looks_like_helm = reason.starts_with("unexpected `.`");
    if looks_like_helm {
        return advice!(
            "templates are Jinja, not Helm's: write `{{{{ network.name }}}}`; {} prints all \
             variables",
            command::fabkube("show -o yaml")
        );
    }
    if error.kind() == ErrorKind::SyntaxError {
        return Advice::from(
            "correct this line; each block needs its end, such as `{% endif %}` or `{% endfor %}`",
        );
    }

    match reason {
        "too many arguments" => advice!("this macro or filter takes fewer arguments"),
        "undefined value" => advice!(
            "a variable on this line is undefined: if it is a parameter of a macro, pass it where \
             your template calls the macro; otherwise, check its spelling"
        ),
        _ => advice!(
            "the variables depend on the template's folder, such as `org/`; {} prints them",
            command::fabkube("show -o yaml")
        ),
    }
}

/// The `overlaid` filter. Most nodes have the same settings, so its results are cached.
fn cached_overlaid_filter() -> impl Fn(&str, &Value) -> Result<Value, Error> {
    let cache = Memo::new();
    move |text, overrides| {
        let compute = || overlaid(text, overrides).map(Value::from);
        let cache_key = format!("{overrides}\n{text}");
        match cache.get_or_compute(&cache_key, || compute().ok()) {
            Some(value) => Ok(value),
            // Errors cannot be cloned, so a failed call is repeated to get its error.
            None => compute(),
        }
    }
}

/// Converts the bytes of a template that an error is about into the columns of their first line.
fn error_columns(error: &Error, text: &str) -> Option<Range<usize>> {
    let bytes = error.range()?;
    let before = text.get(..bytes.start)?.rsplit('\n').next()?;
    let start = before.chars().count();
    Some(start..start + text.get(bytes)?.chars().count())
}
