//! How templates write values, and their own functions, filters and tests.

use crate::engine::expressions::{Expressions, ParseError, scalar_text};
use crate::overlay::overlay;
use crate::{Template, Templates};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_network::EnvVar;
use minijinja::value::{Kwargs, Rest, Value};
use minijinja::{Error, ErrorKind, Output, State};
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

/// Writes a token for a value. The output of macros and blocks is written unchanged.
pub(crate) fn write_value(out: &mut Output, state: &mut State, value: &Value) -> Result<(), Error> {
    // Only `a if b` without `else` gives this value: minijinja refuses other undefined ones.
    if value.is_undefined() {
        return Ok(());
    }
    let is_already_yaml = value.is_safe();
    if is_already_yaml {
        return Ok(out.write_str(value.as_str().unwrap_or_default())?);
    }
    let data = to_data(state, value)?;
    Ok(out.write_str(&Expressions::add(state, data, None))?)
}

fn to_data(state: &State, value: &Value) -> Result<fabkube_yaml::Value, Error> {
    if value.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    Expressions::of(state)
        .to_data(value)
        .map_err(invalid_operation)
}

fn to_text(state: &State, value: &Value) -> Result<String, Error> {
    scalar_text(&to_data(state, value)?).map_err(invalid_operation)
}

/// Gives a filter of Jinja the values of a captured block, where its tokens would lead to a wrong
/// result without an error.
pub(crate) fn with_values(
    filter: Value,
) -> impl Fn(&mut State, Rest<Value>) -> Result<Value, Error> {
    move |state, Rest(mut arguments)| {
        for argument in &mut arguments {
            if argument.as_str().is_some() {
                *argument = to_text(state, argument)?.into();
            }
        }
        filter.call(state, &arguments)
    }
}

/// `value | string`: a value as text. A captured block gets its values, so that any filter can
/// follow.
pub(crate) fn string(state: &State, value: &Value) -> Result<String, Error> {
    match to_data(state, value)? {
        fabkube_yaml::Value::String(text) => Ok(text),
        other => Ok(serde_json::json!(other).to_string()),
    }
}

/// `value | tojson`: JSON inside text, with line breaks if an `indent` is given. As a whole
/// unquoted value, it is the value itself, as YAML would read that JSON.
#[expect(clippy::needless_pass_by_value, reason = "minijinja passes it so")]
pub(crate) fn tojson(
    state: &mut State,
    value: &Value,
    indent: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let indent = indent.or(options.get("indent")?);
    options.assert_all_used()?;
    let data = to_data(state, value)?;
    let json = serde_json::json!(data);
    let text = if indent.is_some_and(|indent| indent.is_true()) {
        format!("{json:#}")
    } else {
        json.to_string()
    };
    Ok(Value::from_safe_string(Expressions::add(
        state,
        data,
        Some(text),
    )))
}

/// `text | sha256`: the hex digest of a text, or of a captured block with its values.
pub(crate) fn sha256(state: &State, text: &str) -> Result<String, Error> {
    let text = Expressions::of(state)
        .to_hashable_text(text)
        .map_err(invalid_operation)?;
    Ok(hex::encode(Sha256::digest(text)))
}

/// `text | b64encode`: a text in standard base64.
pub(crate) fn b64encode(state: &State, text: &Value) -> Result<String, Error> {
    Ok(BASE64_STANDARD.encode(to_text(state, text)?))
}

/// `text | literal`: escapes `$` for a container's `env`, `command` or `args`.
pub(crate) fn literal(state: &State, text: &Value) -> Result<String, Error> {
    Ok(EnvVar::escape(&to_text(state, text)?))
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
        None => Err(invalid_operation(format!("unknown script `{name}`"))),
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
pub(crate) fn canonical(state: &State, text: &str) -> Result<String, Error> {
    parse_single_document(state, text, "canonical").map(|document| fabkube_yaml::to_text(&document))
}

/// `text | overlaid(map)`: merges a map into YAML text, and formats the result in its canonical
/// form.
pub(crate) fn overlaid(state: &State, text: &str, overrides: &Value) -> Result<String, Error> {
    let overrides = Expressions::of(state)
        .to_data(overrides)
        .map_err(|reason| invalid_operation(format!("`overlaid` needs a map: {reason}")))?;
    let mut document = parse_single_document(state, text, "overlaid")?;
    overlay(&mut document, overrides);
    Ok(fabkube_yaml::to_text(&document))
}

/// `map | properties`: the content of a Java properties file (`java.util.Properties.load`).
pub(crate) fn properties(state: &State, map: &Value) -> Result<String, Error> {
    let mut file = String::new();
    for key in map.try_iter()? {
        let value = escape_property(&string(state, &map.get_item(&key)?)?, &[]);
        let key = escape_property(&string(state, &key)?, &[' ', '=', ':', '#', '!']);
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
fn parse_single_document(
    state: &State,
    text: &str,
    filter: &str,
) -> Result<fabkube_yaml::Value, Error> {
    let reason = match Expressions::of(state).parse(text) {
        Ok(mut documents) if documents.len() == 1 => return Ok(documents.remove(0)),
        Ok(_) => "the text must contain exactly one document".to_owned(),
        Err(ParseError::Value(reason)) => reason,
        Err(ParseError::Yaml { line, reason }) => format!("line {line}: {reason}"),
    };
    Err(invalid_operation(format!(
        "`{filter}` needs valid YAML: {reason}"
    )))
}

fn invalid_operation(message: String) -> Error {
    Error::new(ErrorKind::InvalidOperation, message)
}
