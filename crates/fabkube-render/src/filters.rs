//! How templates write values, and their own functions, filters and tests.

use crate::Templates;
use crate::overlay::overlay;
use minijinja::value::Value;
use minijinja::{Error, ErrorKind, Output, State};
use std::collections::BTreeMap;

/// The template test `is none`. Unlike Jinja's own, it fails for an undefined value.
pub(crate) fn is_none(value: &Value) -> Result<bool, Error> {
    if value.is_undefined() {
        Err(Error::from(ErrorKind::UndefinedError))
    } else {
        Ok(value.is_none())
    }
}

/// Writes a value as JSON. The output of macros and blocks is written unchanged.
pub(crate) fn write_value(out: &mut Output, _: &mut State, value: &Value) -> Result<(), Error> {
    if value.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    let is_already_yaml = value.is_safe();
    if is_already_yaml {
        return Ok(out.write_str(value.as_str().unwrap_or_default())?);
    }

    let json = serde_json::to_string(value)
        .map_err(|error| Error::new(ErrorKind::BadSerialization, error.to_string()))?;
    // JSON escapes every ASCII control character except DEL.
    let is_printable_ascii = json.is_ascii() && !json.contains('\x7f');
    if is_printable_ascii {
        return Ok(out.write_str(&json)?);
    }

    // Escape the characters that JSON allows, but that YAML rejects or reads as line breaks.
    let mut written_up_to = 0;
    for (offset, c) in json
        .char_indices()
        .filter(|(_, c)| !fabkube_yaml::is_printable(*c))
    {
        out.write_str(&json[written_up_to..offset])?;
        write!(out, "\\u{:04x}", u32::from(c))?;
        written_up_to = offset + c.len_utf8();
    }
    Ok(out.write_str(&json[written_up_to..])?)
}

/// Creates the template function and filter `script(name)`, which returns the text of a script
/// without its comment lines, and fails for an unknown name.
pub(crate) fn script_lookup(
    templates: &Templates,
) -> impl Fn(&str) -> Result<Value, Error> + use<> {
    let scripts: BTreeMap<String, Value> = templates
        .iter()
        .filter(|file| file.is_script())
        .map(|file| {
            let text = with_sourced_scripts(&file.text, templates);
            (file.name.clone(), without_comments(&text).into())
        })
        .collect();
    move |name| match scripts.get(name) {
        Some(script) => Ok(script.clone()),
        None => Err(invalid_operation(format!("unknown script `{name}`"))),
    }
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
    let overrides = fabkube_yaml::to_value(overrides)
        .map_err(|reason| invalid_operation(format!("`overlaid` needs a map: {reason}")))?;
    let mut document = parse_single_document(text, "overlaid")?;
    overlay(&mut document, overrides);
    Ok(fabkube_yaml::to_text(&document))
}

/// `map | properties`: the content of a Java properties file (`java.util.Properties.load`).
pub(crate) fn properties(map: &Value) -> Result<String, Error> {
    let mut file = String::new();
    for key in map.try_iter()? {
        let value = escape_property(&map.get_item(&key)?.to_string(), &[]);
        let key = escape_property(&key.to_string(), &[' ', '=', ':', '#', '!']);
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
    let reason = match fabkube_yaml::parse_documents(text) {
        Ok(mut documents) if documents.len() == 1 => return Ok(documents.remove(0)),
        Ok(_) => "the text must contain exactly one document".to_owned(),
        Err((line, reason)) => format!("line {line}: {reason}"),
    };
    Err(invalid_operation(format!(
        "`{filter}` needs valid YAML: {reason}"
    )))
}

fn invalid_operation(message: String) -> Error {
    Error::new(ErrorKind::InvalidOperation, message)
}
