//! Keeps the values of expressions out of the text that is parsed as YAML.
//!
//! Written directly into a manifest, `{{ … }}` gives a token, which is an ordinary word in every
//! position of a document. The values replace their tokens after parsing. So none needs quotes, and
//! none can change the structure. Macros and blocks capture real text, so no template sees a token.

use crate::filters::{escape_for_yaml, to_measured_data, to_text};
use fabkube_diagnostics::{Code, Problem};
use fabkube_yaml::{BYTES_PER_VALUE, MAX_EXPANDED_BYTES, Mapping, Value};
use minijinja::{Error, Output, State};
use std::cell::Cell;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::{LazyLock, RwLock};

/// A token is this text, the index of its value, and [`TYPED`] or [`TEXT`]. Its number is random,
/// so that no value can imitate a token. It never reaches the output.
static START: LazyLock<String> =
    LazyLock::new(|| format!("§{:020}", RandomState::new().hash_one(0)));
/// Marks a token that gives a typed value if it is a whole scalar.
const TYPED: char = 'V';
/// Marks a token that gives text in any position.
const TEXT: char = 'T';

thread_local! {
    /// The value that [`write_value`] offers to the [`Rendering`]. minijinja gives them no other
    /// connection, and does not tell a formatter whether its output is being captured.
    static OFFERED: Cell<Option<Expression>> = const { Cell::new(None) };
}

/// The output of a template: YAML with tokens, and their values.
#[derive(Default)]
pub(crate) struct Rendering {
    pub text: String,
    expressions: Vec<Expression>,
    /// The sum of the sizes of the `expressions`.
    expression_bytes: usize,
    /// Whether `text` may have an alias, which repeats the tokens of its anchor.
    may_repeat_tokens: bool,
}

/// The last text that one template has rendered, with its documents. Only tokens stand for values,
/// so the text is the same for most scopes, and copying is much faster than parsing.
#[derive(Default)]
pub(crate) struct LastParsed(RwLock<Option<(String, Vec<Value>)>>);

impl LastParsed {
    fn get_or_parse(
        &self,
        text: &str,
        parse: impl FnOnce() -> Result<Vec<Value>, Problem>,
    ) -> Result<Vec<Value>, Problem> {
        /// A longer text is a list of the whole network, which no other scope repeats.
        const MAX_LENGTH: usize = 64 << 10;

        if let Ok(last) = self.0.read()
            && let Some((last_text, documents)) = &*last
            && last_text == text
        {
            return Ok(documents.clone());
        }
        let documents = parse()?;
        if text.len() <= MAX_LENGTH
            && let Ok(mut last) = self.0.write()
        {
            *last = Some((text.to_owned(), documents.clone()));
        }
        Ok(documents)
    }
}

struct Expression {
    value: Value,
    /// The form that the value has inside text, if it went through `tojson`.
    json: Option<String>,
    /// The bytes that count towards the limit of a template's output.
    size: usize,
}

impl Expression {
    /// Recognizes a string, a list or a map in JSON, on one line or as `tojson` indents it. As a
    /// token, it also fits between quotes, and in a block scalar with any indentation.
    fn from_json(yaml: &str) -> Option<Self> {
        let data: serde_json::Value = serde_json::from_str(yaml).ok()?;
        let json = [data.to_string(), format!("{data:#}")]
            .into_iter()
            .find(|json| escape_for_yaml(json) == yaml)
            .or_else(|| (!yaml.contains('\n')).then(|| yaml.to_owned()))
            .filter(|json| json.starts_with(['"', '[', '{']))?;
        Some(Self {
            value: fabkube_yaml::to_value(&data).ok()?,
            size: json.len() + json.matches(',').count() * BYTES_PER_VALUE,
            json: Some(json),
        })
    }
}

/// minijinja's formatter. Gives a value to the [`Rendering`], or its text to a macro or a block.
pub(crate) fn write_value(
    out: &mut Output,
    _: &mut State,
    value: &minijinja::Value,
) -> Result<(), Error> {
    // Only `a if b` without `else` gives this value: minijinja refuses other undefined ones.
    if value.is_undefined() {
        return Ok(());
    }
    let expression = match value.as_str() {
        Some(yaml) if value.is_safe() => match Expression::from_json(yaml) {
            Some(expression) => expression,
            None => return Ok(out.write_str(yaml)?),
        },
        _ => {
            let (value, size) = to_measured_data(value)?;
            Expression {
                value,
                json: None,
                size,
            }
        }
    };

    OFFERED.set(Some(expression));
    out.write_str("")?;
    let is_captured = OFFERED.take().is_some();
    if is_captured {
        out.write_str(&to_text(value)?)?;
    }
    Ok(())
}

impl io::Write for Rendering {
    // The default implementation would skip the empty text with which a value is offered.
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        if let Some(expression) = OFFERED.take() {
            self.expression_bytes += expression.size;
            // The parser does not report the style of a scalar, but `"{{ port }}"` must be a
            // string.
            let is_text = self.text.ends_with(['"', '\'']) || ends_with_block_header(&self.text);
            let token = self.add(expression, if is_text { TEXT } else { TYPED });
            self.text += &token;
        }
        self.text += str::from_utf8(bytes).map_err(io::Error::other)?;
        if self.text.len() + self.expression_bytes > MAX_EXPANDED_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Rendering {
    /// Stores a value, and returns its token.
    fn add(&mut self, expression: Expression, kind: char) -> String {
        self.expressions.push(expression);
        format!("{}{}{kind}", *START, self.expressions.len() - 1)
    }

    /// Parses the text into documents, inserts the values, and applies merges (`<<`).
    pub(crate) fn parse(mut self, last_parsed: &LastParsed) -> Result<Vec<Value>, Problem> {
        // A `<<` in quotes is an ordinary key, so a token hides it from the merges.
        let value = "<<".into();
        let token = self.add(
            Expression {
                value,
                json: None,
                size: 0,
            },
            TEXT,
        );
        let mut documents = last_parsed.get_or_parse(&self.text, || {
            let mut text = self.text.replace("<<\"", &format!("{token}\""));
            text = text.replace("<<'", &format!("{token}'"));
            fabkube_yaml::parse_documents(&text).map_err(|(line, reason)| {
                Problem::new(Code::InvalidRenderedYaml, self.with_json(&reason)).help(format!(
                    "line {line} of the output is `{}`; check its indentation, quotes and brackets",
                    self.with_json(super::line_at(&self.text, line))
                ))
            })
        })?;
        self.may_repeat_tokens = self.text.contains('&') && self.text.contains('*');
        for document in &mut documents {
            self.resolve(document).map_err(|(path, reason)| {
                let message = format!("`{}`: {reason}", path.trim_start_matches('.'));
                let help = "a map, a list or none must be a whole value without quotes; inside a text, \
                            convert it with `| tojson`, `| join(\",\")` or `or \"\"`";
                Problem::new(Code::InvalidRenderedYaml, message).help(help)
            })?;
        }
        documents.retain(|document| !document.is_null());
        Ok(documents)
    }

    /// Shows each token as the JSON of its value in braces.
    fn with_json(&self, text: &str) -> String {
        self.replace_tokens(text, |expression| {
            Ok(format!("{{{{ {} }}}}", serde_json::json!(expression.value)))
        })
        .unwrap_or_default()
    }

    fn replace_tokens(
        &self,
        text: &str,
        write: impl Fn(&Expression) -> Result<String, String>,
    ) -> Result<String, String> {
        let mut parts = text.split(&*START);
        let mut output = parts.next().unwrap_or_default().to_owned();
        for (index, after) in parts.filter_map(|part| part.split_once([TYPED, TEXT])) {
            let index = index.parse::<usize>().ok();
            let expression = index.and_then(|index| self.expressions.get(index));
            output += &write(expression.ok_or("unknown token")?)?;
            output += after;
        }
        Ok(output)
    }

    /// The typed value of a scalar that is one unquoted token, or else its text.
    fn take_scalar_value(&mut self, text: &str) -> Result<Value, String> {
        if let Some(token) = text.strip_prefix(&*START)
            && let Some(Ok(index)) = token.strip_suffix(TYPED).map(str::parse::<usize>)
            && let Some(Expression { value, .. }) = self.expressions.get_mut(index)
        {
            // A value can be a list of the whole network, so avoid a copy.
            return Ok(if self.may_repeat_tokens {
                value.clone()
            } else {
                std::mem::take(value)
            });
        }
        let text = self.replace_tokens(text, |expression| match &expression.json {
            Some(json) => Ok(json.clone()),
            None => scalar_text(&expression.value),
        })?;
        Ok(text.into())
    }

    /// Replaces all tokens by their values. Fails with the path of a field and the reason.
    fn resolve(&mut self, value: &mut Value) -> Result<(), (String, String)> {
        let here = |reason| (String::new(), reason);
        match value {
            Value::String(text) if text.contains('§') => {
                *value = self.take_scalar_value(text).map_err(here)?;
            }
            Value::Sequence(items) => {
                for (index, item) in items.iter_mut().enumerate() {
                    self.resolve(item)
                        .map_err(|(path, reason)| (format!("[{index}]{path}"), reason))?;
                }
            }
            Value::Mapping(fields) => {
                for (key, field) in &mut *fields {
                    self.resolve(field).map_err(|(path, reason)| {
                        let key = self.with_json(key.as_str().unwrap_or_default());
                        (format!(".{key}{path}"), reason)
                    })?;
                }
                let is_unresolved = |key: &str| key == "<<" || key.contains('§');
                if fields.keys().filter_map(Value::as_str).any(is_unresolved) {
                    self.resolve_keys(fields).map_err(here)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn resolve_keys(&mut self, fields: &mut Mapping) -> Result<(), String> {
        let merged_maps = match fields.shift_remove("<<") {
            Some(Value::Sequence(maps)) => maps,
            map => map.into_iter().collect(),
        };
        for (key, field) in std::mem::take(fields) {
            let key = scalar_text(&self.take_scalar_value(key.as_str().unwrap_or_default())?)?;
            if fields.insert(key.as_str().into(), field).is_some() {
                return Err(format!("duplicate key `{key}`"));
            }
        }

        // A map's own keys win, and then those of the first merged map (yaml.org/type/merge).
        for map in merged_maps {
            for (key, field) in map.as_mapping().ok_or("`<<` can merge only maps")? {
                fields.entry(key.clone()).or_insert_with(|| field.clone());
            }
        }
        Ok(())
    }
}

/// A string, a number or a boolean as text. Fails for any other value.
pub(crate) fn scalar_text(value: &Value) -> Result<String, String> {
    let kind = match value {
        Value::String(text) => return Ok(text.clone()),
        Value::Number(number) => return Ok(number.to_string()),
        Value::Bool(flag) => return Ok(flag.to_string()),
        Value::Sequence(_) => "a list",
        Value::Mapping(_) | Value::Tagged(_) => "a map",
        Value::Null => "none",
    };
    Err(format!("{kind} cannot be part of a text"))
}

/// Whether a text ends with a line such as `key: |-`, and the indentation of the next one.
fn ends_with_block_header(text: &str) -> bool {
    let Some(lines) = text.trim_end_matches(' ').strip_suffix('\n') else {
        return false;
    };
    let line = lines.rsplit('\n').next().unwrap_or_default();
    line.split_whitespace()
        .take_while(|word| !word.starts_with('#'))
        .last()
        .and_then(|word| word.strip_prefix(['|', '>']))
        .is_some_and(|indicators| indicators.chars().all(|c| "+-123456789".contains(c)))
}
