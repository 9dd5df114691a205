//! Parses the first document of a file into a tree. It expands aliases, and limits the size of the
//! result.

mod line_ends;
#[cfg(test)]
mod tests;
mod unread;

use crate::node::{Scalar, Style, YamlContent, YamlNode};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use fabkube_fs::conflict::MergeConflict;
use granit_parser::{ErrorKind, Event, Options, Parser, ScalarStyle, ScanError, Span};
use line_ends::UnusualLineEnds;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;

/// The size of a file with expanded aliases, which can grow exponentially (go-yaml limits it, too).
const MAX_EXPANDED_MEBIBYTES: usize = 64;
/// The same size in bytes. It also limits `--set`, and the output of a template.
pub const MAX_EXPANDED_BYTES: usize = MAX_EXPANDED_MEBIBYTES << 20;
/// What each value adds to that size besides its text, so that there are at most a million.
pub const BYTES_PER_VALUE: usize = 64;
/// The most levels of nested values. It also limits the recursion of all functions on trees.
pub const MAX_DEPTH: usize = 100;
/// The anchor ID that the parser gives a value without an anchor.
const NO_ANCHOR: usize = 0;
const END_OF_LINE: usize = usize::MAX;
pub(crate) const NO_BREAK_SPACE: char = '\u{a0}';

/// Decodes a file, and then reads it like [`parse`].
pub fn parse_bytes(file: &Path, bytes: &[u8], problems: &mut Problems) -> Option<YamlNode> {
    parse(file, &problems.decode(file, bytes)?, problems)
}

/// Parses the first document of a file; an empty one is null. Returns `None` for invalid YAML
/// (FK0101) and unknown anchors (FK0111). Any text that the tree lacks, such as a second document,
/// is an error of deployments (FK1200).
pub fn parse(file: &Path, text: &str, problems: &mut Problems) -> Option<YamlNode> {
    parse_as(FileKind::Own, file, text, problems)
}

/// Parses a file that Fabric's programs read too. Unlike [`parse`], it accepts what they skip, and
/// only warns of text after the first document (FK0109).
pub fn parse_fabric_file(file: &Path, text: &str, problems: &mut Problems) -> Option<YamlNode> {
    parse_as(FileKind::Fabric, file, text, problems)
}

/// Whose format a file has, which decides how strictly it is read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FileKind {
    Own,
    Fabric,
}

fn parse_as(kind: FileKind, file: &Path, text: &str, problems: &mut Problems) -> Option<YamlNode> {
    let result = if let Some(conflict) = MergeConflict::find(text.as_bytes()) {
        Err(Problem::merge_conflict(file, conflict.line).into())
    } else {
        let text = line_ends::without_trailing(text);
        TreeBuilder::new(kind, file, &text).build(&text, problems)
    };
    result.map_err(|problem| problems.push(*problem)).ok()
}

type Result<T> = std::result::Result<T, Box<Problem>>;

/// A complete value, and its size with expanded aliases.
#[derive(Clone)]
struct MeasuredNode {
    node: YamlNode,
    size: usize,
    depth: usize,
}

impl MeasuredNode {
    fn new(content: YamlContent, place: Place, text_bytes: usize) -> Self {
        Self {
            node: YamlNode { content, place },
            size: BYTES_PER_VALUE + text_bytes,
            depth: 1,
        }
    }
}

/// A list or map whose end has not been parsed yet.
struct OpenCollection {
    measured: MeasuredNode,
    /// The last key, if its value has not been read yet.
    pending_key: Option<YamlNode>,
    anchor_id: usize,
}

impl OpenCollection {
    /// Whether the next child is the key of a map.
    fn expects_key(&self) -> bool {
        self.pending_key.is_none() && matches!(self.measured.node.content, YamlContent::Mapping(_))
    }

    /// Adds the next item of a list, or the next key or value of a map.
    fn add_child(&mut self, child: MeasuredNode) {
        self.measured.size += child.size;
        self.measured.depth = self.measured.depth.max(child.depth + 1);

        let mut node = child.node;
        match &mut self.measured.node.content {
            YamlContent::Sequence(items) => items.push(node),
            YamlContent::Mapping(entries) => {
                let Some(key) = self.pending_key.take() else {
                    self.pending_key = Some(node);
                    return;
                };
                if let YamlContent::Scalar(scalar) = &node.content
                    && scalar.text.is_empty()
                    && scalar.style == Style::Plain
                {
                    // An omitted value has no text, so messages point to its key.
                    node.place = key.place.clone();
                }
                entries.push((key, node));
            }
            YamlContent::Scalar(_) => {}
        }
    }
}

struct TreeBuilder<'a> {
    kind: FileKind,
    lines: Vec<&'a str>,
    file_place: Place,
    open_collections: Vec<OpenCollection>,
    anchors: BTreeMap<usize, MeasuredNode>,
    size: usize,
    /// The problems of text that has no effect, each with the anchor whose use would excuse it.
    unread: Vec<(usize, Problem)>,
    used_anchors: BTreeSet<usize>,
}

impl<'a> TreeBuilder<'a> {
    fn new(kind: FileKind, file: &Path, text: &'a str) -> Self {
        Self {
            kind,
            lines: text.lines().collect(),
            file_place: Place::file(file),
            open_collections: Vec::new(),
            anchors: BTreeMap::new(),
            size: 0,
            unread: Vec::new(),
            used_anchors: BTreeSet::new(),
        }
    }

    fn line_place(&self, line: usize) -> Place {
        self.file_place
            .with_line(u32::try_from(line).unwrap_or(u32::MAX))
    }

    /// The lines in a range with their numbers, which are counted from 1.
    fn numbered_lines(&self, range: RangeInclusive<usize>) -> impl Iterator<Item = (usize, &str)> {
        range.map_while(|number| Some((number, *self.lines.get(number.checked_sub(1)?)?)))
    }

    fn build(mut self, text: &str, problems: &mut Problems) -> Result<YamlNode> {
        let mut options = Options::default();
        // Go's parser adds no line end that the file does not have.
        options.block_scalar_eof_without_line_feed = true;
        options.emit_unresolved_aliases = true;
        let mut parser = Parser::new_from_str_with_options(text, options);

        let mut line_ends = UnusualLineEnds::find(text, &self.file_place);
        let mut last_line = 1;
        while let Some(event_result) = parser.next_event() {
            let (event, span) = match event_result {
                Ok(spanned_event) => spanned_event,
                Err(error) => {
                    line_ends.check_before(error.marker().index() + 1)?;
                    self.check_indentation(last_line..=error.marker().line())?;
                    return Err(self.syntax_problem(&error).into());
                }
            };
            line_ends.check_event(&event, span)?;
            last_line = span.end.line();

            let place = self.span_place(span);
            if self.kind == FileKind::Own {
                self.unread
                    .extend(unread::problem_in_event(&event, span, &place));
                if self.is_key_without_colon(&event, span, text) {
                    let problem = unread::missing_colon_problem(&place);
                    self.unread.push((NO_ANCHOR, problem));
                }
            }
            if let Some(root) = self.handle_event(event, span, place)? {
                let rest = self.problem_in_rest(std::iter::from_fn(|| parser.next_event()));
                if rest.is_none() {
                    line_ends.check_before(usize::MAX)?;
                }
                self.unread
                    .retain(|(anchor_id, _)| !self.used_anchors.contains(anchor_id));
                problems.extend(
                    self.unread
                        .into_iter()
                        .map(|(_, problem)| problem)
                        .chain(rest),
                );
                return Ok(root);
            }
        }
        Ok(YamlNode::null(self.line_place(1)))
    }

    /// The place of an event, which ends with its first line.
    fn span_place(&self, Span { start, end, .. }: Span) -> Place {
        let is_one_line = start.line() == end.line();
        let columns = start.col()..if is_one_line { end.col() } else { END_OF_LINE };
        self.line_place(start.line()).with_columns(columns)
    }

    /// Adds an event to the tree. Returns the root if the event completes it.
    fn handle_event(
        &mut self,
        event: Event<'_>,
        span: Span,
        place: Place,
    ) -> Result<Option<YamlNode>> {
        match event {
            Event::Scalar(text, style, anchor_id, tag) => {
                let (style, text) = match style {
                    // The parser writes `~` for an omitted value.
                    ScalarStyle::Plain if span.is_empty() => (Style::Plain, String::new()),
                    ScalarStyle::Plain => (Style::Plain, text.into_owned()),
                    _ => (Style::Quoted, text.into_owned()),
                };
                // The short form is that of go-yaml's `shortTag`.
                let tag = tag.map(|tag| tag.to_string().replace("tag:yaml.org,2002:", "!!"));
                let text_bytes = text.len() + tag.as_ref().map_or(0, String::len);
                let scalar = decode_binary(Scalar { text, style, tag }, &place)?;
                self.check_spaces(&scalar, span, &place)?;

                let measured = MeasuredNode::new(YamlContent::Scalar(scalar), place, text_bytes);
                self.size += measured.size;
                self.add_value(measured, anchor_id)
            }
            Event::UnresolvedAlias(name) if name.contains(NO_BREAK_SPACE) => {
                refuse_no_break(&place)
            }
            Event::UnresolvedAlias(name) => {
                let message = format!("unknown anchor: `*{name}` needs `&{name}` above it");
                let help = self.anchor_help(&name, span.start.line());
                let problem = Problem::new(Code::InvalidAlias, message);
                Err(problem.at(&place).help(help).into())
            }
            Event::Alias(anchor_id) => {
                // An anchor that only the parser knows belongs to a collection that is still open.
                let Some(anchored_value) = self.anchors.get(&anchor_id).cloned() else {
                    let message = "this alias refers to the value that contains it";
                    return Err(Problem::new(Code::InvalidAlias, message).at(&place).into());
                };
                self.used_anchors.insert(anchor_id);
                self.size += anchored_value.size;
                self.add_value(anchored_value, NO_ANCHOR)
            }
            Event::SequenceStart(_, anchor_id, _) | Event::MappingStart(_, anchor_id, _) => {
                let content = match event {
                    Event::SequenceStart(..) => YamlContent::Sequence(Vec::new()),
                    _ => YamlContent::Mapping(Vec::new()),
                };
                self.size += BYTES_PER_VALUE;
                self.open_collections.push(OpenCollection {
                    measured: MeasuredNode::new(content, place, 0),
                    pending_key: None,
                    anchor_id,
                });
                Ok(None)
            }
            Event::SequenceEnd | Event::MappingEnd => match self.open_collections.pop() {
                Some(collection) => self.end_collection(collection, &place),
                None => Ok(None),
            },
            _ => Ok(None),
        }
    }

    /// Completes a collection. Its place reaches to its bracket, or to the end of its first line.
    fn end_collection(
        &mut self,
        mut collection: OpenCollection,
        closing_bracket: &Place,
    ) -> Result<Option<YamlNode>> {
        let opening_place = collection.measured.node.place;
        let start_column = opening_place.columns().start;
        let end_column = if opening_place.line() == closing_bracket.line() {
            closing_bracket.columns().end
        } else {
            END_OF_LINE
        };
        collection.measured.node.place = opening_place.with_columns(start_column..end_column);
        self.add_value(collection.measured, collection.anchor_id)
    }

    /// Adds a complete value to the current collection, or returns it if it is the whole document.
    fn add_value(&mut self, measured: MeasuredNode, anchor_id: usize) -> Result<Option<YamlNode>> {
        self.check_limits(&measured)?;
        if anchor_id != NO_ANCHOR {
            // The anchor keeps a copy, which counts towards the limit too.
            self.size += measured.size;
            self.anchors.insert(anchor_id, measured.clone());
        }

        let Some(parent) = self.open_collections.last_mut() else {
            return Ok(Some(measured.node));
        };
        // Fabric's files may have such a key where nothing reads it; `read` reports the others.
        if self.kind == FileKind::Own && parent.expects_key() && measured.node.text().is_none() {
            let problem = unread::placeholder_problem(&measured.node.place);
            self.unread.push((NO_ANCHOR, problem));
        }
        parent.add_child(measured);
        Ok(None)
    }

    fn check_limits(&self, value: &MeasuredNode) -> Result<()> {
        let message = if self.size > MAX_EXPANDED_BYTES {
            format!("the file expands to over a million values or {MAX_EXPANDED_MEBIBYTES} MiB")
        } else if self.open_collections.len() + value.depth > MAX_DEPTH {
            format!("values are nested more than {MAX_DEPTH} levels deep")
        } else {
            return Ok(());
        };
        let problem = Problem::new(Code::InvalidYaml, message).at(&value.node.place);
        Err(problem.help("use fewer aliases, or less nesting").into())
    }

    /// Refuses a no-break space in a key, or around an unquoted value. YAML takes it for a letter.
    fn check_spaces(&self, scalar: &Scalar, span: Span, place: &Place) -> Result<()> {
        if !scalar.text.contains(NO_BREAK_SPACE) {
            return Ok(());
        }
        let is_plain = scalar.style == Style::Plain;
        let parent = self.open_collections.last();
        let is_key = parent.is_some_and(OpenCollection::expects_key);
        if is_plain {
            self.check_indentation(span.start.line()..=span.end.line())?;
        }
        let text = &scalar.text;
        let is_beside_value = text.trim_matches(NO_BREAK_SPACE) != text || text.contains("\u{a0}#");
        if is_key || (is_plain && is_beside_value) {
            return refuse_no_break(place);
        }
        Ok(())
    }

    /// Refuses a no-break space at the start of a line, or after its dash or the colon of its key.
    fn check_indentation(&self, lines: RangeInclusive<usize>) -> Result<()> {
        for (number, line) in self.numbered_lines(lines) {
            let start = line.trim_start_matches([' ', '\t', '-']);
            let first_word = start.split([' ', ',', '#', '"', '\'']).next().unwrap_or("");
            if first_word.starts_with(NO_BREAK_SPACE) || first_word.contains(":\u{a0}") {
                let column = line.chars().take_while(|c| *c != NO_BREAK_SPACE).count();
                return refuse_no_break(&self.line_place(number).with_columns(column..column + 1));
            }
        }
        Ok(())
    }

    fn syntax_problem(&self, error: &ScanError) -> Problem {
        let line = error.marker().line();
        let column = error.marker().col();
        // An error at the end of a file is reported at its last line.
        let mut place = match self.lines.len() {
            last_line if line > last_line => self.line_place(last_line.max(1)),
            _ => self.line_place(line).with_columns(column..column + 1),
        };
        let help = match error.kind() {
            ErrorKind::UnexpectedCharacter { .. } | ErrorKind::BomInsideDocument => "remove it",
            ErrorKind::CommentNotSeparated => "put a space before `#`",
            ErrorKind::UnclosedQuotedScalar | ErrorKind::UnclosedFlowCollection { .. } => {
                "close it; if the file ends too early, restore the rest"
            }
            _ if error.info().contains("tab") => {
                // The scanner reports where the token starts, not the line with the tab.
                let mut lines = self.numbered_lines(line..=usize::MAX);
                let has_tab = |text: &str| text.trim_start_matches(' ').starts_with('\t');
                if let Some((number, _)) = lines.find(|(_, text)| has_tab(text)) {
                    place = self.line_place(number);
                }
                "indent with spaces: YAML does not allow tabs there"
            }
            _ => {
                "check this line and the lines above it for a missing space after `:` or `-`, \
                 wrong indentation, or a quote or bracket that is not closed"
            }
        };
        Problem::new(Code::InvalidYaml, format!("invalid YAML: {}", error.info()))
            .at(&place)
            .help(help)
    }

    /// The remedy for an alias on this line that has no anchor above it. The anchor may be below,
    /// because files for Fabric 1.0 have their profiles first.
    fn anchor_help(&self, name: &str, alias_line: usize) -> String {
        let anchor = format!("&{name}");
        let later_definition = self
            .numbered_lines(alias_line + 1..=usize::MAX)
            .find(|(_, text)| text.split_whitespace().any(|word| word == anchor));
        let Some((anchor_line, _)) = later_definition else {
            return format!("write `{anchor}` before the value that `*{name}` refers to");
        };

        let remedy = match (self.section_at(alias_line), self.section_at(anchor_line)) {
            // `Profiles` refers to all other sections and none refers to it, so it belongs last.
            (Some("Profiles"), _) => "move the section `Profiles` to the end of the file",
            (Some(alias_section), Some(anchor_section)) if alias_section != anchor_section => {
                &format!("move the section `{anchor_section}` above `{alias_section}`")
            }
            _ => "move its value above this line",
        };
        format!("`{anchor}` is on line {anchor_line}: {remedy}")
    }

    /// The top-level key that a line belongs to; lines are counted from 1.
    fn section_at(&self, line: usize) -> Option<&str> {
        let mut lines = self.lines.iter().take(line);
        let heading = lines.rfind(|text| text.starts_with(|c: char| c.is_ascii_alphabetic()))?;
        Some(heading.split_once(':')?.0)
    }
}

/// The line of the first `!!binary` value in a text, which serde_yaml would not decode.
pub(crate) fn line_of_binary_value(text: &str) -> Option<usize> {
    memchr::memmem::find(text.as_bytes(), b"!!binary")?;
    let mut parser = Parser::new_from_str(text);
    std::iter::from_fn(|| parser.next_event()?.ok()).find_map(|(event, span)| match event {
        Event::Scalar(.., Some(tag)) if tag.to_string().ends_with(":binary") => {
            Some(span.start.line())
        }
        _ => None,
    })
}

/// Replaces a `!!binary` scalar with the text that it encodes, as Go's YAML libraries do.
fn decode_binary(scalar: Scalar, place: &Place) -> Result<Scalar> {
    if scalar.tag.as_deref() != Some("!!binary") {
        return Ok(scalar);
    }
    let encoded: String = scalar.text.split_whitespace().collect();
    let bytes = BASE64_STANDARD.decode(encoded).ok();
    let Some(text) = bytes.and_then(|bytes| String::from_utf8(bytes).ok()) else {
        let message = "this `!!binary` value is not UTF-8 text in base64";
        let help = "remove `!!binary`, and write the text that the setting needs";
        let problem = Problem::new(Code::InvalidYaml, message);
        return Err(problem.at(place).help(help).into());
    };
    Ok(Scalar::untagged(text, Style::Quoted))
}

fn refuse_no_break<T>(place: &Place) -> Result<T> {
    let message = "this line has a no-break space (U+00A0), which is not a space in YAML";
    let help = "replace each one with a normal space, or quote the value that needs it";
    let problem = Problem::new(Code::InvalidYaml, message);
    Err(problem.at(place).help(help).into())
}
