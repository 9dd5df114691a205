//! Avoids parsing the same YAML again for every node.
//!
//! A template gives the same text for most nodes, except for the values in it. So it is rendered into a [`Draft`], which has gaps in
//! place of values. Each distinct text is parsed once, into a [`Layout`]: canonical YAML with the same gaps. Filling these gives the
//! same bytes as parsing the text with its values. Where that is not certain, this module returns `None`, and the engine parses the
//! whole text.

use super::{Object, Template, place};
use crate::yaml::{self, Position};
use minijinja::Output;
use minijinja::value::{Value, ValueKind};
use std::cell::Cell;
use std::io;

/// A gap in a draft. UTF-8 never contains this byte.
const GAP: u8 = 0xff;
/// For the parser, a gap is a string of this character (for private use in Unicode) and the index of its value.
const MARK: char = '\u{e000}';

/// In bytes. Parsers refuse keys of more than 1024 characters, and an escaped byte takes up to four.
const LONGEST_KEY: usize = 250;
/// The parser refuses more than 128 levels.
const DEEPEST_LEVEL: usize = 100;

thread_local! {
    /// Passes a value from [`leaves_gap`] to [`Draft`], because minijinja passes only text between them.
    static OFFERED: Cell<Option<Value>> = const { Cell::new(None) };
}

/// Offers a value to the draft behind `out`, and returns whether the draft took it. The output of macros and `{% set %}` blocks does
/// not go to a draft, so filters never see a gap.
pub fn leaves_gap(out: &mut Output, value: &Value) -> bool {
    OFFERED.set(Some(value.clone()));
    let written = out.write_str("");
    OFFERED.take().is_none() && written.is_ok()
}

/// The output of a template, with its values kept apart.
pub struct Draft {
    pub text: Vec<u8>,
    pub values: Vec<Value>,
}

impl Draft {
    /// An empty draft with room for the output of a template.
    pub fn new(template: &Template) -> Self {
        Self {
            text: Vec::with_capacity(template.text.len()),
            values: Vec::new(),
        }
    }
}

impl io::Write for Draft {
    fn write_all(&mut self, text: &[u8]) -> io::Result<()> {
        // Keys and parts of strings stay in the text.
        if text.is_empty()
            && matches!(self.text[..], [.., b':' | b'-', b' '])
            && let Some(value) = OFFERED.take()
        {
            self.text.push(GAP);
            self.values.push(value);
        }
        self.text.write_all(text)
    }

    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        self.write_all(text).map(|()| text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// One document of a draft.
pub struct Layout {
    document: yaml::Value,
    /// Canonical YAML without the values.
    text: String,
    gaps: Vec<Gap>,
}

struct Gap {
    /// In [`Draft::values`].
    index: usize,
    /// In bytes of [`Layout::text`].
    offset: usize,
    position: Position,
}

impl Layout {
    /// The documents of a draft. `None` if it is not valid YAML, or if a gap is not exactly one whole value: it can also be in a comment
    /// or a longer string, or be repeated by an alias.
    pub fn parse(draft: &Draft) -> Option<Vec<Self>> {
        let mut text = String::new();
        for (index, part) in draft.text.split(|byte| *byte == GAP).enumerate() {
            let part = str::from_utf8(part).ok()?;
            // `#` starts a comment right after quotes, but not after a number.
            if part.contains(MARK) || index > 0 && part.starts_with('#') {
                return None;
            }
            text.push_str(part);
            if index < draft.values.len() {
                text.push_str(&format!("\"{MARK}{index}\""));
            }
        }

        let documents = yaml::documents(&text).ok()?;
        let layouts: Vec<Self> = documents.into_iter().map(Self::new).collect();
        let gaps = layouts.iter().flat_map(|layout| &layout.gaps);
        gaps.map(|gap| gap.index)
            .eq(0..draft.values.len())
            .then_some(layouts)
    }

    fn new(document: yaml::Value) -> Self {
        let mut gaps = Vec::new();
        let text = yaml::to_text_with(&document, &mut |position, out, text| match index_of(text) {
            Some(index) => gaps.push(Gap {
                index,
                offset: out.len(),
                position,
            }),
            None => position.string(out, text),
        });
        Self {
            document,
            text,
            gaps,
        }
    }

    /// The object with the values of a draft. `None` if it is not a valid object, or has a value that [`write`] does not support.
    pub fn fill(&self, values: &[Value], template: &Template) -> Option<Object> {
        let mut text = String::with_capacity(16 * 1024);
        let mut copied = 0;
        for gap in &self.gaps {
            text.push_str(&self.text[copied..gap.offset]);
            write(gap.position, &mut text, values.get(gap.index)?)?;
            copied = gap.offset;
        }
        text.push_str(&self.text[copied..]);

        let string = |written: &str| match index_of(written) {
            Some(index) => values.get(index)?.as_str().map(str::to_owned),
            None => Some(written.to_owned()),
        };
        let (name, place) = (template.name.clone(), place(template, 0));
        Object::with_text(&self.document, string, &text, name, place).ok()
    }
}

fn index_of(gap: &str) -> Option<usize> {
    gap.strip_prefix(MARK)?.parse().ok()
}

/// Writes a value as canonical YAML. `None` for rare values that the parser may change or refuse, such as fractions.
fn write(position: Position, out: &mut String, value: &Value) -> Option<()> {
    match value.kind() {
        ValueKind::String => position.string(out, value.as_str()?),
        ValueKind::None => position.plain(out, "null"),
        ValueKind::Bool => position.plain(out, if value.is_true() { "true" } else { "false" }),
        ValueKind::Number if value.is_integer() => {
            position.plain(out, &value.as_i64()?.to_string());
        }
        _ if position.inner_level() > DEEPEST_LEVEL => return None,
        ValueKind::Seq if value.len()? == 0 => position.plain(out, "[]"),
        ValueKind::Map if value.len()? == 0 => position.plain(out, "{}"),
        ValueKind::Seq => {
            for (index, item) in value.as_object()?.try_iter()?.enumerate() {
                write(position.item(out, index), out, &item)?;
            }
        }
        ValueKind::Map => {
            for (index, (key, item)) in value.as_object()?.try_iter_pairs()?.enumerate() {
                let key = key.as_str().filter(|key| key.len() <= LONGEST_KEY)?;
                write(position.key(out, index, key), out, &item)?;
            }
        }
        _ => return None,
    }
    Some(())
}
