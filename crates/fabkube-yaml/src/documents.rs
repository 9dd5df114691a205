//! Parses rendered templates. Users' files are read by `parse` and `read`, which follow Go's YAML
//! libraries.

use crate::{Dialect, FreeForm, Rules};
use fabkube_diagnostics::{Place, Problems};
use serde::Deserialize;
use serde_yaml::{Deserializer, Mapping, Value};
use std::path::Path;

/// The line number of an error whose position is not known.
const UNKNOWN_LINE: u32 = 0;

/// The line number of a parse error, and its message.
type LineAndMessage = (u32, String);

/// Parses YAML 1.2 into one value per document, without empty documents. Keys become strings, as in
/// Kubernetes, and `<<` is an ordinary key. Fails for invalid YAML, duplicate keys, tags, and keys
/// that are not scalars, with the line (counted from 1, or 0 if it is unknown) and a message.
pub fn parse_documents(text: &str) -> Result<Vec<Value>, LineAndMessage> {
    if let Some(line) = crate::parse::line_of_binary_value(text) {
        let line = u32::try_from(line).unwrap_or(UNKNOWN_LINE);
        return Err((line, "unexpected tag `!!binary`".into()));
    }

    let mut values = Vec::new();
    for document in Deserializer::from_str(text) {
        let mut value = Value::deserialize(document).map_err(|error| line_and_message(&error))?;
        if !value.is_null() {
            normalize(&mut value).map_err(|message| (UNKNOWN_LINE, message))?;
            values.push(value);
        }
    }
    Ok(values)
}

/// Parses a text that a person has written for kubectl into one value per document, without empty
/// documents. kubectl reads YAML 1.1: `0440` is an octal number, `no` is false, and `<<` merges
/// maps. Fails with the line (counted from 1, or 0 if it is unknown) and a message.
pub fn parse_handwritten_documents(text: &str) -> Result<Vec<Value>, LineAndMessage> {
    let begins_document = |line: &str| {
        line.strip_prefix("---")
            .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t']))
    };

    let lines: Vec<_> = text.lines().collect();
    let mut values = Vec::new();
    let mut lines_before = 0;
    for document_lines in lines.chunk_by(|_, next| !begins_document(next)) {
        let document_text = document_lines.join("\n") + "\n";
        let value = parse_handwritten_document(&document_text)
            .map_err(|(line_number, reason)| (line_number.saturating_add(lines_before), reason))?;
        if !value.is_null() {
            values.push(value);
        }
        lines_before += u32::try_from(document_lines.len()).unwrap_or(0);
    }
    Ok(values)
}

/// Parses one handwritten YAML document, as values.yaml is read, and keeps its nulls. Fails with
/// the line (0 if it is unknown) and the message of the first problem.
pub fn parse_handwritten_document(text: &str) -> Result<Value, LineAndMessage> {
    let mut problems = Problems::new();
    problems.guard_deployment();
    // A problem keeps its line only if its file has a name.
    let document = crate::parse(Path::new("document"), text, &mut problems)
        .map(|tree| tree.apply_merges(Dialect::Strict, &mut problems))
        .and_then(|tree| crate::read::<FreeForm>(&tree, Rules::STRICT, &mut problems));
    match problems.iter().next() {
        Some(problem) => {
            let line = problem.places.first().and_then(Place::line);
            Err((line.unwrap_or(UNKNOWN_LINE), problem.message.clone()))
        }
        None => Ok(document.unwrap_or_default().to_value_with_nulls()),
    }
}

fn line_and_message(error: &serde_yaml::Error) -> LineAndMessage {
    let line = error.location().map_or(UNKNOWN_LINE, |location| {
        u32::try_from(location.line()).unwrap_or(u32::MAX)
    });
    (line, error.to_string())
}

/// Turns keys into strings, and fails with a message for what Kubernetes' objects cannot have.
pub fn normalize(value: &mut Value) -> Result<(), String> {
    match value {
        Value::Sequence(items) => items.iter_mut().try_for_each(normalize),
        Value::Mapping(map) => {
            if !map.keys().all(Value::is_string) {
                *map = with_text_keys(std::mem::take(map))?;
            }
            let mut keys = map.keys().filter_map(Value::as_str);
            if keys.any(|key| key.contains(crate::parse::NO_BREAK_SPACE)) {
                return Err("a key or its indentation has a no-break space (U+00A0)".into());
            }
            map.values_mut().try_for_each(normalize)
        }
        Value::Tagged(tagged) => Err(format!("unexpected tag `{}`", tagged.tag)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Ok(()),
    }
}

fn with_text_keys(map: Mapping) -> Result<Mapping, String> {
    let mut converted_map = Mapping::new();
    for (key, value) in map {
        let key = match key {
            Value::String(key) => key,
            Value::Number(key) => key.to_string(),
            Value::Bool(key) => key.to_string(),
            Value::Null | Value::Sequence(_) | Value::Mapping(_) | Value::Tagged(_) => {
                return Err("a key must be a string".into());
            }
        };
        if converted_map.contains_key(&key) {
            return Err(format!("duplicate key `{key}`"));
        }
        converted_map.insert(Value::String(key), value);
    }
    Ok(converted_map)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_are_parsed_and_empty_ones_skipped() {
        let documents = parse_documents("---\na: yes\n---\n# nothing\n---\nb: 1\n").unwrap();
        assert_eq!(documents.len(), 2);
        assert_eq!(documents[0].get("a"), Some(&Value::from("yes")));
        assert_eq!(parse_documents(""), Ok(vec![]));
        assert_eq!(parse_documents("# nothing\n"), Ok(vec![]));
    }

    #[test]
    fn an_error_carries_its_line() {
        assert_eq!(parse_documents("a: 1\nb: [\n").unwrap_err().0, 3);
        let (line, message) = parse_documents("a:\n  b: 1\n  b: 2\n").unwrap_err();
        assert!(
            line > 0 && message.contains("duplicate"),
            "{line} {message}"
        );
    }

    #[test]
    fn keys_are_strings() {
        assert_eq!(
            parse_documents("8080: x\n").unwrap()[0].get("8080"),
            Some(&Value::from("x"))
        );
        assert!(parse_documents("1: x\n'1': y\n").is_err());
        assert!(parse_documents("a: !x y\n").is_err());
        assert_eq!(
            parse_documents("a: '!!binary'\nb: !!binary aGk=")
                .unwrap_err()
                .0,
            2
        );
    }
}
