//! Fills in the templates. Everything that they insert is escaped.

use fabkube_model::guard;
use http::StatusCode;
use minijinja::value::{Serde, Value};
use minijinja::{AutoEscape, Environment, Error, Output, State, context};

macro_rules! templates {
    ($($name:literal),*) => {
        [$(($name, include_str!(concat!("templates/", $name, ".html")))),*]
    };
}

/// The name and the text of each HTML template.
const TEMPLATES: [(&str, &str); 15] = templates![
    "block",
    "certificates",
    "chaincode",
    "changes",
    "channel",
    "chart",
    "failure",
    "history",
    "invalid",
    "layout",
    "node",
    "overview",
    "parts",
    "search",
    "transaction"
];

/// The deepest indentation of JSON, in levels.
const DEEPEST: usize = 12;

/// A template with its values.
pub(super) struct View {
    pub status: StatusCode,
    pub template: &'static str,
    pub values: serde_json::Value,
}

/// Renders the embedded HTML templates.
pub(super) struct Html(Environment<'static>);

impl Html {
    /// Creates the renderer. `root` is the path prefix of all links.
    pub(super) fn new(root: &str) -> Self {
        let mut environment = Environment::new();
        // By default, the errors of debug builds contain the values of a page.
        environment.set_debug(false);
        environment.add_global("root", Value::from_safe_string(root.to_owned()));
        environment.set_loader(|name| {
            let found = TEMPLATES.iter().find(|(known, _)| *known == name);
            Ok(found.map(|(_, text)| (*text).to_owned()))
        });
        environment.set_auto_escape_callback(|_| AutoEscape::Html);
        environment.set_formatter(write_value);
        environment.add_filter("url", url);
        environment.add_filter("cut", guard::cut);
        environment.add_filter("indented", indented);
        environment.add_filter("number", number);
        environment.add_filter("pieces", |text: &str| -> Vec<String> {
            text.split('`').map(str::to_owned).collect()
        });
        Self(environment)
    }

    /// Renders a view as an HTML page. `frame` has the values that all pages share.
    pub(super) fn render(&self, view: &View, frame: &serde_json::Value) -> Result<String, Error> {
        let values = context! { frame => Serde(frame), ..Value::from(Serde(&view.values)) };
        self.0.get_template(view.template)?.render(values)
    }
}

/// Writes a value with HTML escaping, and makes unprintable characters harmless. Text from a ledger
/// could otherwise hide other text, or change its direction.
fn write_value(out: &mut Output, state: &mut State, value: &Value) -> Result<(), Error> {
    match value.as_str() {
        Some(text) if !value.is_safe() => {
            minijinja::escape_formatter(out, state, &guard::printable(text).into())
        }
        _ => minijinja::escape_formatter(out, state, value),
    }
}

/// Encodes a text for use as a value in the query of a URL.
pub(super) fn url(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Formats a number with thousands separators, such as `1,234,567`.
fn number(number: u64) -> String {
    match number {
        ..1000 => number.to_string(),
        _ => format!("{},{:03}", self::number(number / 1000), number % 1000),
    }
}

/// JSON with one member on each line. Parsing it would round numbers, and drop repeated names.
fn indented(json: &str) -> String {
    let mut text = String::new();
    let mut depth = 0usize;
    let line = |depth: usize| format!("\n{}", "  ".repeat(depth.min(DEEPEST)));
    let mut rest = json.chars().peekable();
    while let Some(c) = rest.next() {
        match c {
            '"' => {
                text.push(c);
                while let Some(c) = rest.next() {
                    text.push(c);
                    match c {
                        '\\' => text.extend(rest.next()),
                        '"' => break,
                        _ => {}
                    }
                }
            }
            '{' | '[' if matches!(rest.peek(), Some('}' | ']')) => {
                text.push(c);
                text.extend(rest.next());
            }
            '{' | '[' => {
                depth += 1;
                text += &format!("{c}{}", line(depth));
            }
            '}' | ']' => {
                depth = depth.saturating_sub(1);
                text += &format!("{}{c}", line(depth));
            }
            ',' => text += &format!(",{}", line(depth)),
            ':' => text += ": ",
            ' ' | '\n' | '\r' | '\t' => {}
            _ => text.push(c),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indenting_keeps_strings_and_numbers() {
        let json = r#"{"a, \"b": [], "n":12345678901234567890123}"#;
        let expected = "{\n  \"a, \\\"b\": [],\n  \"n\": 12345678901234567890123\n}";
        assert_eq!(indented(json), expected);
    }
}
