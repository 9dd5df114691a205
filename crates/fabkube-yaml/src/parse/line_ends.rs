//! Characters that end a line for Go's parser, but not for ours, for git or for most editors. Text
//! after one would be a setting for Fabric or Helm, and part of a comment or a value for us.

use super::Result;
use fabkube_diagnostics::{Code, Place, Problem};
use granit_parser::{Event, ScalarStyle, Span};
use std::borrow::Cow;
use std::collections::VecDeque;

/// Unicode's next line, line separator and paragraph separator.
const LINE_ENDS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

fn has_any(text: &str) -> bool {
    !text.is_ascii() && text.contains(LINE_ENDS)
}

/// Removes these characters where the line ends anyway.
pub(super) fn without_trailing(text: &str) -> Cow<'_, str> {
    if !has_any(text) {
        return text.into();
    }
    let mut cleaned = String::new();
    for line in text.split_inclusive('\n') {
        let (content, trailing_space) = line.split_at(line.trim_end().len());
        cleaned += content;
        cleaned += &trailing_space.replace(LINE_ENDS, "");
    }
    cleaned.into()
}

fn is_comment_line(text: &str) -> bool {
    text.trim_start_matches([' ', '\t']).starts_with('#')
}

struct LineEnd {
    character: char,
    /// The number of characters before it in the file.
    index: usize,
    place: Place,
}

/// The unusual line ends that the parser has not passed yet. They are only allowed in quotes and
/// between two comments, where they cannot hide a key.
pub(super) struct UnusualLineEnds(VecDeque<LineEnd>);

impl UnusualLineEnds {
    pub(super) fn find(text: &str, file: &Place) -> Self {
        let mut found = VecDeque::new();
        if !has_any(text) {
            return Self(found);
        }
        let mut line = 1;
        let mut is_comment = is_comment_line(text);
        for (index, (offset, character)) in text.char_indices().enumerate() {
            let rest = &text[offset + character.len_utf8()..];
            if character == '\n' {
                line += 1;
                is_comment = is_comment_line(rest);
            } else if LINE_ENDS.contains(&character) && !(is_comment && is_comment_line(rest)) {
                found.push_back(LineEnd {
                    character,
                    index,
                    place: file.with_line(line),
                });
            }
        }
        Self(found)
    }

    /// Fails for a line end before the end of an event, unless it is within quotes.
    pub(super) fn check_event(&mut self, event: &Event<'_>, span: Span) -> Result<()> {
        if let Event::Scalar(_, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted, ..) = event {
            self.check_before(span.start.index())?;
            let is_in_quotes = |line_end: &LineEnd| line_end.index < span.end.index();
            while self.0.front().is_some_and(is_in_quotes) {
                self.0.pop_front();
            }
        }
        self.check_before(span.end.index())
    }

    /// Fails for a line end before the character with this index.
    pub(super) fn check_before(&self, index: usize) -> Result<()> {
        let Some(line_end) = self.0.front().filter(|line_end| line_end.index < index) else {
            return Ok(());
        };
        let message = format!(
            "this line has the invisible character U+{:04X}, which only some programs take for \
             the end of a line",
            u32::from(line_end.character)
        );
        let help = "remove it, or replace it with a normal line break";
        let problem = Problem::new(Code::InvalidYaml, message);
        Err(problem.at(&line_end.place).help(help).into())
    }
}
