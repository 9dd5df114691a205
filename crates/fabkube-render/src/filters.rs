//! The functions, filters and tests of templates. A text that minijinja calls "safe" is YAML: it is
//! written into the manifest as it is, and not as a value.

use crate::engine::expressions::{LastParsed, Rendering, scalar_text};
use crate::overlay::overlay;
use crate::{Template, Templates};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_network::EnvVar;
use fabkube_yaml::{BYTES_PER_VALUE, MAX_DEPTH, MAX_EXPANDED_BYTES};
use minijinja::value::{Kwargs, StringInput, Value, ValueKind};
use minijinja::{Error, ErrorKind, State};
use serde_json::json;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The template test `is none`. Unlike Jinja's own, it fails for an undefined value.
pub(crate) fn is_none(value: &Value) -> Result<bool, Error> {
    if value.is_undefined() {
        Err(Error::from(ErrorKind::UndefinedError))
    } else {
        Ok(value.is_none())
    }
}

/// A value as data whose keys are all text. Fails for an undefined value.
pub(crate) fn to_data(value: &Value) -> Result<fabkube_yaml::Value, Error> {
    to_measured_data(value).map(|(data, _size)| data)
}

/// Like [`to_data`], with the size that the data would have in a file of values.
pub(crate) fn to_measured_data(value: &Value) -> Result<(fabkube_yaml::Value, usize), Error> {
    if value.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    let mut size = 0;
    let mut data = copy_within_limits(value, &mut size, 0)?;
    fabkube_yaml::normalize(&mut data).map_err(invalid_operation)?;
    Ok((data, size))
}

/// Copies a value, and adds its bytes to `size`. A template's lists can share their items, so a
/// small value can have a huge copy.
fn copy_within_limits(
    value: &Value,
    size: &mut usize,
    depth: usize,
) -> Result<fabkube_yaml::Value, Error> {
    *size += BYTES_PER_VALUE + value.as_str().map_or(0, str::len);
    if *size > MAX_EXPANDED_BYTES || depth > MAX_DEPTH {
        return Err(ErrorKind::WriteFailure.into());
    }
    let mut copy = |child: &Value| copy_within_limits(child, size, depth + 1);
    match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => {
            let items = value.try_iter()?.map(|item| copy(&item));
            items
                .collect::<Result<_, _>>()
                .map(fabkube_yaml::Value::Sequence)
        }
        ValueKind::Map => {
            // Most maps have one or two entries, and `collect` would reserve more.
            let mut map = fabkube_yaml::Mapping::with_capacity(value.len().unwrap_or(0));
            for key in value.try_iter()? {
                map.insert(copy(&key)?, copy(&value.get_item(&key)?)?);
            }
            Ok(map.into())
        }
        _ => fabkube_yaml::to_value(value).map_err(invalid_operation),
    }
}

/// `value | string`: a text as it is, and any other value as JSON.
pub(crate) fn to_text(value: &Value) -> Result<String, Error> {
    match value.as_str() {
        Some(text) => Ok(text.to_owned()),
        None => Ok(escape_for_yaml(&json!(to_data(value)?).to_string())),
    }
}

/// Escapes the characters of JSON strings that YAML refuses, or reads as line breaks.
pub(crate) fn escape_for_yaml(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for c in json.chars() {
        if c == '\n' || fabkube_yaml::is_printable(c) {
            escaped.push(c);
        } else {
            escaped.push_str(&format!("\\u{:04x}", u32::from(c)));
        }
    }
    escaped
}

/// `value | tojson`: JSON that is also YAML, with line breaks if an `indent` is given.
#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
pub(crate) fn tojson(
    value: &Value,
    indent: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let indent = indent.or(options.get("indent")?);
    options.assert_all_used()?;
    let json = json!(to_data(value)?);
    let text = if is_true(indent) {
        format!("{json:#}")
    } else {
        json.to_string()
    };
    Ok(Value::from_safe_string(escape_for_yaml(&text)))
}

/// Whether an optional argument is given, and true by Jinja's rules.
fn is_true(argument: Option<Value>) -> bool {
    argument.is_some_and(|value| value.is_true())
}

/// `value | quote`: a value as text in double quotes, as in Helm.
pub(crate) fn quote(state: &mut State, value: &Value) -> Result<Value, Error> {
    state.apply_filter("tojson", &[to_text(value)?.into()])
}

/// `text | indent(width=4, first=false, blank=false)`, as in Jinja2. minijinja's own filter knows
/// only `\n`, so a text could leave its block scalar after another of YAML's line breaks.
#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
pub(crate) fn indent(
    text: String,
    width: Option<Value>,
    first: Option<Value>,
    blank: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    // These are the line breaks of Python's `str.splitlines`, which include all of YAML's.
    const LINE_BREAKS: &str = "\n\r\u{b}\u{c}\u{1c}\u{1d}\u{1e}\u{85}\u{2028}\u{2029}";

    let width = width.or(options.get("width")?).unwrap_or(4.into());
    let prefix = match width.as_str() {
        Some(prefix) => prefix.to_owned(),
        None => " ".repeat(u16::try_from(width)?.into()),
    };
    let first = is_true(first.or(options.get("first")?));
    let blank = is_true(blank.or(options.get("blank")?));
    options.assert_all_used()?;

    let text = format!("{text}\n").replace("\r\n", "\n");
    let mut lines = Vec::new();
    for line in text.split_terminator(|c| LINE_BREAKS.contains(c)) {
        let is_first = lines.is_empty();
        let is_indented = (is_first && first) || (!is_first && (blank || !line.is_empty()));
        lines.push([if is_indented { &prefix } else { "" }, line].concat());
    }
    Ok(Value::from_safe_string(lines.join("\n")))
}

/// `text | replace(old, new, count)`. Unlike with minijinja's own filter, a value stays a value if
/// `new` comes from a macro.
#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
pub(crate) fn replace(
    text: StringInput,
    old: String,
    new: String,
    count: Option<usize>,
    options: Kwargs,
) -> Result<Value, Error> {
    let count = count.or(options.get("count")?).unwrap_or(usize::MAX);
    options.assert_all_used()?;
    Ok(text.preserve_safety(text.as_str().replacen(&old, &new, count)))
}

/// `list | join(separator, attribute)`. Unlike with minijinja's own filter, the result is a value
/// even if an item is YAML, and an undefined list is an error.
pub(crate) fn join(
    state: &mut State,
    list: &Value,
    separator: Option<StringInput>,
    attribute: Option<&str>,
    options: Kwargs,
) -> Result<String, Error> {
    if list.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    Ok(minijinja::filters::join(state, list, separator, attribute, options)?.to_string())
}

/// A string, a number or a boolean as text. A missing value must not become the password `null`.
fn to_scalar_text(value: &Value) -> Result<String, Error> {
    scalar_text(&to_data(value)?).map_err(invalid_operation)
}

/// `text | sha256`: the hex digest of a text.
pub(crate) fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

/// `text | b64encode`: a text in standard base64.
pub(crate) fn b64encode(text: &Value) -> Result<String, Error> {
    Ok(BASE64_STANDARD.encode(to_scalar_text(text)?))
}

/// `text | literal`: escapes `$` for a container's `env`, `command` or `args`.
pub(crate) fn literal(text: &Value) -> Result<String, Error> {
    Ok(EnvVar::escape(&to_scalar_text(text)?))
}

/// Creates the template function and filter `script(name)`, which returns the text of a script
/// without its comment lines, and fails for an unknown name.
pub(crate) fn script_lookup(
    templates: &Templates,
) -> impl Fn(&str) -> Result<Value, Error> + use<> {
    let scripts: BTreeMap<String, Value> = templates
        .iter()
        .filter(|file| file.is_script())
        .map(|file| (file.name.clone(), script_text(file, templates).into()))
        .collect();
    move |name| match scripts.get(name) {
        Some(script) => Ok(script.clone()),
        None => Err(invalid_operation(format!(
            "unknown script `{name}`; its file must be named like `_own.sh`"
        ))),
    }
}

/// A script as pods get it: with the scripts that it sources, and without comment lines.
pub(crate) fn script_text(script: &Template, templates: &Templates) -> String {
    without_comments(&with_sourced_scripts(&script.text, templates))
}

/// Replaces each line `. ./NAME` that names another script by its text. A pod verifies only one
/// file, so that file must have all the code.
fn with_sourced_scripts(script: &str, templates: &Templates) -> String {
    const SOURCE_COMMAND: &str = ". ./";

    let mut text = String::new();
    for line in script.lines() {
        let sourced_script = line.strip_prefix(SOURCE_COMMAND).and_then(|name| {
            templates
                .iter()
                .find(|file| file.is_script() && file.name == name)
        });
        match sourced_script {
            Some(file) => text.push_str(&file.text),
            None => text.push_str(line),
        }
        text.push('\n');
    }
    text
}

/// Removes the comment lines of a script. Otherwise, every node would repeat them, and restart when
/// one is reworded.
fn without_comments(script: &str) -> String {
    script
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| [line, "\n"])
        .collect()
}

/// `text | canonical`: formats YAML text in its canonical form, without comments.
pub(crate) fn canonical(text: &str) -> Result<String, Error> {
    parse_single_document(text, "canonical").map(|document| fabkube_yaml::to_text(&document))
}

/// `text | overlaid(map)`: merges a map into YAML text, and formats the result in its canonical
/// form.
pub(crate) fn overlaid(text: &str, overrides: &Value) -> Result<String, Error> {
    let mut document = parse_single_document(text, "overlaid")?;
    overlay(&mut document, to_data(overrides)?);
    Ok(fabkube_yaml::to_text(&document))
}

/// `map | properties`: the content of a Java properties file (`java.util.Properties.load`).
pub(crate) fn properties(map: &Value) -> Result<String, Error> {
    let mut file = String::new();
    for key in map.try_iter()? {
        let value = escape_property(&to_text(&map.get_item(&key)?)?, &[]);
        let key = escape_property(&to_text(&key)?, &[' ', '=', ':', '#', '!']);
        file.push_str(&format!("{key}={value}\n"));
    }
    Ok(file)
}

fn escape_property(text: &str, special_chars: &[char]) -> String {
    let mut escaped = String::new();
    for (index, c) in text.chars().enumerate() {
        match c {
            '\\' => escaped.push_str("\\\\"),
            '\n' => escaped.push_str("\\n"),
            '\r' => escaped.push_str("\\r"),
            '\t' => escaped.push_str("\\t"),
            ' ' if index == 0 => escaped.push_str("\\ "),
            c if special_chars.contains(&c) => escaped.extend(['\\', c]),
            // Java reads properties as Latin-1, and skips a form feed at the start of a value.
            c if !c.is_ascii() || c.is_control() => {
                for code_unit in c.encode_utf16(&mut [0; 2]) {
                    escaped.push_str(&format!("\\u{code_unit:04x}"));
                }
            }
            c => escaped.push(c),
        }
    }
    escaped
}

/// Parses a text with exactly one YAML document.
fn parse_single_document(text: &str, filter: &str) -> Result<fabkube_yaml::Value, Error> {
    let mut rendering = Rendering::default();
    rendering.text += text;
    let reason = match rendering.parse(&LastParsed::default()) {
        Ok(mut documents) if documents.len() == 1 => return Ok(documents.remove(0)),
        Ok(_) => "the text must contain exactly one document".to_owned(),
        Err(problem) => problem.message,
    };
    Err(invalid_operation(format!(
        "`{filter}` needs valid YAML: {reason}"
    )))
}

fn invalid_operation(message: String) -> Error {
    Error::new(ErrorKind::InvalidOperation, message)
}
