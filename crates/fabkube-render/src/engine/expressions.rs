//! Keeps the values of expressions out of the text that is parsed as YAML.
//!
//! `{{ … }}` writes a token, which is an ordinary word in every position of a document. The values
//! replace their tokens after parsing. So none needs quotes, and none can change the structure.

use fabkube_yaml::{Mapping, Value};
use minijinja::State;
use std::borrow::Cow;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

/// The first and the last character of a token, by which a part of one is recognized after a slice
/// or a filter. It is a random one of Unicode's private use area A, so that values do not have it.
static EDGE: LazyLock<char> = LazyLock::new(|| {
    let offset = RandomState::new().hash_one(0) % 0xFFFE;
    u32::try_from(0xF0000 + offset)
        .ok()
        .and_then(char::from_u32)
        .unwrap_or('\u{F0000}')
});
/// A token is this text, the index of its value, [`TYPED`] or [`TEXT`], and [`EDGE`]. Its number is
/// random, so that no value can imitate a token. It never reaches the output.
static START: LazyLock<String> =
    LazyLock::new(|| format!("{}{:020}", *EDGE, RandomState::new().hash_one(0)));
/// Marks a token that gives a typed value if it is a whole scalar.
const TYPED: char = 'V';
/// Marks a token that gives text in any position.
const TEXT: char = 'T';

/// The values that one run of a template has written, in the order of their tokens.
#[derive(Default)]
pub(crate) struct Expressions(Vec<Expression>);

struct Expression {
    value: Value,
    /// The form that the value has inside text, if it went through `tojson`.
    json: Option<String>,
}

/// Why the output of a template cannot be read.
pub(crate) enum ParseError {
    /// The text is not YAML. The line is counted from 1, or is 0 if it is unknown.
    Yaml { line: u32, reason: String },
    /// A value does not fit its position. The text names the field.
    Value(String),
}

impl Expressions {
    /// The values that a template has written so far.
    pub(crate) fn of<'a>(state: &'a State) -> &'a Self {
        static EMPTY: Expressions = Expressions(Vec::new());
        state.get_extension().unwrap_or(&EMPTY)
    }

    /// Stores a value, and returns its token. Inside text, the token becomes `json` if that is set.
    pub(crate) fn add(state: &mut State, value: Value, json: Option<String>) -> String {
        let Self(expressions) = state.get_or_insert_extension_with(Self::default);
        expressions.push(Expression { value, json });
        format!("{}{}{TYPED}{}", *START, expressions.len() - 1, *EDGE)
    }

    /// Converts a template's value to data. Captured blocks in it become text with their values.
    pub(crate) fn to_data(&self, value: &minijinja::Value) -> Result<Value, String> {
        let mut data = fabkube_yaml::to_value(value)?;
        self.resolve(&mut data, &|text| Ok(self.to_text(text)?.into()))
            .map_err(|(_, reason)| reason)?;
        Ok(data)
    }

    /// Parses the output of a template or a block, and inserts the values.
    pub(crate) fn parse(&self, text: &str) -> Result<Vec<Value>, ParseError> {
        let mut documents = fabkube_yaml::parse_documents(&mark_quoted_tokens(text)).map_err(
            |(line, reason)| ParseError::Yaml {
                line,
                reason: self.with_json(&reason),
            },
        )?;
        for document in &mut documents {
            self.resolve(document, &|text| self.to_scalar_value(text))
                .map_err(|(field, reason)| {
                    ParseError::Value(format!("`{}`: {reason}", field.trim_start_matches('.')))
                })?;
        }
        documents.retain(|document| !document.is_null());
        Ok(documents)
    }

    /// Replaces each token by the text of its value. Fails for a map, a list or none.
    pub(crate) fn to_text(&self, text: &str) -> Result<String, String> {
        self.replace_tokens(text, |expression| match &expression.json {
            Some(json) => Ok(json.clone()),
            None => scalar_text(&expression.value),
        })
    }

    /// Like [`Self::to_text`], but writes a map, a list or none as JSON, for checksums.
    pub(crate) fn to_hashable_text(&self, text: &str) -> Result<String, String> {
        self.to_text(text)
            .or_else(|_| self.replace_tokens(text, Expression::to_json))
    }

    /// Shows each token as the JSON of its value in braces, for messages and the keys of caches.
    pub(crate) fn with_json(&self, text: &str) -> String {
        self.replace_tokens(text, |expression| {
            Ok(format!("{{{{ {} }}}}", expression.to_json()?))
        })
        .unwrap_or_else(|_| text.replace(&*START, "").replace(*EDGE, ""))
    }

    fn replace_tokens(
        &self,
        text: &str,
        write: impl Fn(&Expression) -> Result<String, String>,
    ) -> Result<String, String> {
        let mut output = String::new();
        let mut rest = text;
        while let Some(position) = rest.find(*EDGE) {
            let (before, token) = rest.split_at(position);
            let Some((expression, _kind, after)) = self.split_token(token) else {
                return Err(
                    "a slice or a filter has changed a captured block; put `| string` before it"
                        .into(),
                );
            };
            output += before;
            output += &write(expression)?;
            rest = after;
        }
        Ok(output + rest)
    }

    /// The expression of the token at the start of `text`, its [`TYPED`] or [`TEXT`], and the rest
    /// of the text; `None` unless the token is complete.
    fn split_token<'t>(&self, text: &'t str) -> Option<(&Expression, char, &'t str)> {
        let (content, rest) = text.strip_prefix(&*START)?.split_once(*EDGE)?;
        let index: usize = content.strip_suffix([TYPED, TEXT])?.parse().ok()?;
        Some((self.0.get(index)?, content.chars().next_back()?, rest))
    }

    /// The typed value of a scalar that is one unquoted token, or else its text.
    fn to_scalar_value(&self, text: &str) -> Result<Value, String> {
        match self.split_token(text) {
            Some((expression, TYPED, "")) => Ok(expression.value.clone()),
            _ => Ok(self.to_text(text)?.into()),
        }
    }

    /// Makes all keys text, and replaces each string that has tokens by the result of `convert`.
    /// Fails with the path of a field and the reason.
    fn resolve(
        &self,
        value: &mut Value,
        convert: &dyn Fn(&str) -> Result<Value, String>,
    ) -> Result<(), (String, String)> {
        let here = |reason| (String::new(), reason);
        match value {
            Value::String(text) if text.contains(*EDGE) => {
                *value = convert(text).map_err(here)?;
            }
            Value::Sequence(items) => {
                for (index, item) in items.iter_mut().enumerate() {
                    self.resolve(item, convert)
                        .map_err(|(path, reason)| (format!("[{index}]{path}"), reason))?;
                }
            }
            Value::Mapping(fields) => {
                if fields
                    .keys()
                    .any(|key| key.as_str().is_none_or(|key| key.contains(*EDGE)))
                {
                    *fields = self.with_text_keys(std::mem::take(fields)).map_err(here)?;
                }
                for (key, field) in fields {
                    self.resolve(field, convert).map_err(|(path, reason)| {
                        (
                            format!(".{}{path}", key.as_str().unwrap_or_default()),
                            reason,
                        )
                    })?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn with_text_keys(&self, fields: Mapping) -> Result<Mapping, String> {
        let mut resolved = Mapping::new();
        for (key, field) in fields {
            let key = self.to_text(&scalar_text(&key)?)?;
            if resolved.insert(key.as_str().into(), field).is_some() {
                return Err(format!("duplicate key `{key}`"));
            }
        }
        Ok(resolved)
    }
}

impl Expression {
    fn to_json(&self) -> Result<String, String> {
        serde_json::to_string(&self.value).map_err(|error| error.to_string())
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

/// Gives the mark [`TEXT`] to each token that begins a quoted or a block scalar. The parser does
/// not report the style of a scalar, but `"{{ port }}"` must be a string.
fn mark_quoted_tokens(text: &str) -> Cow<'_, str> {
    let mut marked = Cow::Borrowed(text);
    for token_start in memchr::memmem::find_iter(text.as_bytes(), START.as_bytes()) {
        let before = &text[..token_start];
        let start = token_start + START.len();
        if (before.ends_with(['"', '\'']) || ends_with_block_header(before))
            && let Some(length) = text[start..].find(|c: char| !c.is_ascii_digit())
            && text[start + length..].starts_with(TYPED)
        {
            marked
                .to_mut()
                .replace_range(start + length..=start + length, &TEXT.to_string());
        }
    }
    marked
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
