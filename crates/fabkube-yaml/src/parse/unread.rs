//! Finds the text of a file that does not reach its tree, so that nothing is dropped silently.

use super::{FileKind, NO_ANCHOR, OpenCollection, TreeBuilder};
use fabkube_diagnostics::{Code, Place, Problem};
use granit_parser::{Event, ScalarStyle, ScanError, Span};

impl TreeBuilder<'_> {
    /// The problem of any content among the events after the first value. Comments and empty
    /// documents hide nothing.
    pub(super) fn problem_in_rest<'e>(
        &self,
        events: impl Iterator<Item = Result<(Event<'e>, Span), ScanError>>,
    ) -> Option<Problem> {
        let code = match self.kind {
            FileKind::Own => Code::UnreadText,
            FileKind::Fabric => Code::SeveralDocuments,
        };
        let mut last_marker = None;
        for event in events {
            let line = match event {
                Ok((Event::DocumentStart(true, ..), span)) => {
                    last_marker = Some(self.span_place(span));
                    continue;
                }
                Ok((Event::Scalar(_, ScalarStyle::Plain, NO_ANCHOR, None), span))
                    if span.is_empty() =>
                {
                    continue;
                }
                Ok((
                    Event::DocumentStart(..)
                    | Event::DocumentEnd
                    | Event::Comment(..)
                    | Event::StreamEnd,
                    _,
                )) => continue,
                Ok((_, span)) => span.start.line(),
                Err(error) => error.marker().line().min(self.lines.len()),
            };
            return Some(match last_marker {
                Some(marker) => second_document_problem(code, &marker),
                None => text_after_end_problem(code, &self.line_place(line)),
            });
        }
        None
    }

    /// Whether an event is a key with no `:` after it, as in `{disk:ssd}`. Its value is null, which
    /// removes the entry. A `{{ placeholder }}` has a problem of its own.
    pub(super) fn is_key_without_colon(&self, event: &Event<'_>, span: Span, text: &str) -> bool {
        let mut parents = self.open_collections.iter().rev();
        let rest = span.end.byte_offset().and_then(|end| text.get(end..));
        matches!(event, Event::Scalar(..))
            && parents.next().is_some_and(OpenCollection::expects_key)
            && !parents.next().is_some_and(OpenCollection::expects_key)
            && rest.is_some_and(|rest| !rest.trim_start().starts_with(':'))
    }
}

pub(super) fn missing_colon_problem(place: &Place) -> Problem {
    let message = "this text is ignored, because YAML takes it for a key without a value";
    let help = "write `KEY: VALUE`, with a space after the colon; put a value that contains a \
                comma or braces in quotes";
    Problem::new(Code::UnreadText, message).at(place).help(help)
}

fn second_document_problem(code: Code, marker: &Place) -> Problem {
    let message =
        "everything after this line is ignored: only the first document of a file is read";
    let help = "remove this `---` to use the whole file, or move the rest into another file";
    Problem::new(code, message).at(marker).help(help)
}

fn text_after_end_problem(code: Code, place: &Place) -> Problem {
    let message = "the file is ignored from here on, because its first value has ended";
    let help = "in YAML, indent the first key like the other top-level keys, and remove a `{}` or \
                `...` above this line; in JSON, keep one value, and remove what follows it";
    Problem::new(code, message).at(place).help(help)
}

pub(super) fn placeholder_problem(place: &Place) -> Problem {
    let message = "a key is a map or a list, as in an unfilled `{{ placeholder }}`";
    let help = "replace the placeholder with its value; if the braces are text, put the whole \
                value in quotes";
    Problem::new(Code::UnreadText, message).at(place).help(help)
}

/// The problem of a word that YAML takes for a tag or an anchor, although it was probably meant as
/// a value, such as the password `!secret`, or as a command, such as `!include`. The number is the
/// ID of the anchor. The caller drops the problem if an alias uses that anchor.
pub(super) fn problem_in_event(
    event: &Event<'_>,
    span: Span,
    place: &Place,
) -> Option<(usize, Problem)> {
    const KNOWN_TAGS: [&str; 10] = [
        "binary",
        "bool",
        "float",
        "int",
        "map",
        "merge",
        "null",
        "seq",
        "str",
        "timestamp",
    ];

    let (Event::Scalar(_, _, anchor_id, tag)
    | Event::SequenceStart(_, anchor_id, tag)
    | Event::MappingStart(_, anchor_id, tag)) = event
    else {
        return None;
    };
    let is_empty = matches!(event, Event::Scalar(_, ScalarStyle::Plain, ..)) && span.is_empty();
    let is_unknown_tag = tag.as_ref().is_some_and(|tag| {
        let tag = tag.to_string();
        let name = tag.strip_prefix("tag:yaml.org,2002:");
        name.is_none_or(|name| !KNOWN_TAGS.contains(&name))
    });

    // The word can be a password, so the message does not quote it.
    let (anchor_id, message) = if is_unknown_tag {
        (
            NO_ANCHOR,
            "the word that begins with `!` is ignored, because YAML takes it for a tag",
        )
    } else if is_empty && *anchor_id != NO_ANCHOR {
        (
            *anchor_id,
            "the word that begins with `&` is ignored, because YAML takes it for an anchor",
        )
    } else {
        return None;
    };
    let help =
        "if the word is the value, put it in quotes; otherwise, write the value in its place";
    Some((
        anchor_id,
        Problem::new(Code::UnreadText, message).at(place).help(help),
    ))
}
