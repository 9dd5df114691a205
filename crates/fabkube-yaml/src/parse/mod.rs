//! Parses the first document of a file into a tree. It expands aliases, and limits the size of the
//! result.

#[cfg(test)]
mod tests;

use crate::node::{Scalar, Style, YamlContent, YamlNode};
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use fabkube_fs::conflict::MergeConflict;
use saphyr_parser::{Event, Parser, ScalarStyle, ScanError, Span, Tag};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

/// The maximum number of values in a file with expanded aliases. It stops files that grow
/// exponentially (go-yaml has such a limit, too).
const MAX_VALUES: usize = 1_000_000;
/// The most levels of nested values. It also limits the recursion of all functions on trees.
const MAX_DEPTH: usize = 100;
/// The anchor ID that the parser gives a value without an anchor.
const NO_ANCHOR: usize = 0;
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Parses the first document of a file; an empty one is null. Returns `None` for invalid YAML
/// (FK0101) and unknown anchors (FK0111). Warns of further documents, which Fabric ignores
/// (FK0109).
pub fn parse(file: &Path, text: &str, problems: &mut Problems) -> Option<YamlNode> {
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    if let Some(conflict) = MergeConflict::find(text.as_bytes()) {
        problems.push(Problem::merge_conflict(file, conflict.line));
        return None;
    }

    let text = text.replace("\r\n", "\n");
    match TreeBuilder::new(file, &text).build() {
        Ok(Document {
            node,
            next_document_start,
        }) => {
            if let Some(place) = next_document_start {
                let message = "everything after this line is ignored: only the first document of \
                               a file is read";
                let help = "remove this `---` to use the whole file, or move the rest into \
                            another file";
                problems.report_at(Code::SeveralDocuments, &place, message, help);
            }
            Some(node)
        }
        Err(problem) => {
            problems.push(*problem);
            None
        }
    }
}

/// The first document of a file, and the place where a second one begins.
struct Document {
    node: YamlNode,
    next_document_start: Option<Place>,
}

type Result<T> = std::result::Result<T, Box<Problem>>;

/// A complete value, and its size with expanded aliases.
#[derive(Clone)]
struct MeasuredNode {
    node: YamlNode,
    value_count: usize,
    depth: usize,
}

impl MeasuredNode {
    fn new(content: YamlContent, place: Place) -> Self {
        Self {
            node: YamlNode { content, place },
            value_count: 1,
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
    /// Adds the next item of a list, or the next key or value of a map.
    fn add_child(&mut self, child: MeasuredNode) {
        self.measured.value_count += child.value_count;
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
    file_text: &'a str,
    file_place: Place,
    open_collections: Vec<OpenCollection>,
    anchors: BTreeMap<usize, MeasuredNode>,
    value_count: usize,
}

impl<'a> TreeBuilder<'a> {
    fn new(file: &Path, text: &'a str) -> Self {
        Self {
            file_text: text,
            file_place: Place::file(file),
            open_collections: Vec::new(),
            anchors: BTreeMap::new(),
            value_count: 0,
        }
    }

    fn line_place(&self, line: usize) -> Place {
        // An error at the end of a file is reported at its last line.
        let last_line = self.file_text.lines().count().max(1);
        self.file_place
            .with_line(u32::try_from(line.clamp(1, last_line)).unwrap_or(u32::MAX))
    }

    fn build(mut self) -> Result<Document> {
        self.check_characters()?;

        let mut parser = Parser::new_from_str(self.file_text);
        let mut root = None;
        while let Some(event_result) = parser.next_event() {
            let (event, span) = match event_result {
                Ok(spanned_event) => spanned_event,
                // Fabric does not read beyond the first document.
                Err(_) if root.is_some() => break,
                Err(error) => return Err(self.syntax_problem(&error).into()),
            };
            let place = self
                .file_place
                .with_line(u32::try_from(span.start.line()).unwrap_or(u32::MAX))
                .with_columns(first_line_columns(span));

            // A document that starts after the root is complete is the second one.
            if matches!(event, Event::DocumentStart(_))
                && let Some(node) = root
            {
                // A trailing `---` starts an empty document, which needs no warning.
                let next_event = parser.next_event();
                let is_next_document_empty =
                    matches!(next_event, Some(Ok((Event::Scalar(text, ..), _))) if text.is_empty());
                return Ok(Document {
                    node,
                    next_document_start: (!is_next_document_empty).then_some(place),
                });
            }

            if let Some(completed_root) = self.handle_event(event, span, place)? {
                root = Some(completed_root);
            }
        }

        Ok(Document {
            node: root.unwrap_or_else(|| YamlNode::null(self.file_place.with_line(1))),
            next_document_start: None,
        })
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
                let scalar = self.build_scalar(text.into_owned(), style, tag.as_deref(), span);
                self.value_count += 1;
                self.add_value(
                    MeasuredNode::new(YamlContent::Scalar(scalar), place),
                    anchor_id,
                )
            }
            Event::Alias(anchor_id) => {
                // The parser rejects unknown anchors, so an anchor that is missing here belongs
                // to a collection that is still open.
                let Some(anchored_value) = self.anchors.get(&anchor_id).cloned() else {
                    let message = "this alias refers to the value that contains it";
                    return Err(Problem::new(Code::InvalidAlias, message).at(&place).into());
                };
                self.value_count += anchored_value.value_count;
                self.add_value(anchored_value, NO_ANCHOR)
            }
            Event::SequenceStart(anchor_id, _) => {
                self.begin_collection(YamlContent::Sequence(Vec::new()), anchor_id, &place)?;
                Ok(None)
            }
            Event::MappingStart(anchor_id, _) => {
                self.begin_collection(YamlContent::Mapping(Vec::new()), anchor_id, &place)?;
                Ok(None)
            }
            Event::SequenceEnd | Event::MappingEnd => match self.open_collections.pop() {
                Some(collection) => self.end_collection(collection, &place),
                None => Ok(None),
            },
            _ => Ok(None),
        }
    }

    fn build_scalar(
        &self,
        mut text: String,
        style: ScalarStyle,
        tag: Option<&Tag>,
        span: Span,
    ) -> Scalar {
        // If the file ends in a block scalar without a final newline, the scanner wrongly adds one.
        let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
        let reaches_end_of_file = || span.end.index() >= self.file_text.chars().count();
        if is_block
            && text.ends_with('\n')
            && !self.file_text.ends_with('\n')
            && reaches_end_of_file()
        {
            text.pop();
        }

        let style = match style {
            ScalarStyle::Plain => Style::Plain,
            _ => Style::Quoted,
        };
        let tag = tag.map(short_tag);
        Scalar { text, style, tag }
    }

    fn begin_collection(
        &mut self,
        content: YamlContent,
        anchor_id: usize,
        place: &Place,
    ) -> Result<()> {
        self.value_count += 1;
        self.open_collections.push(OpenCollection {
            measured: MeasuredNode::new(content, place.clone()),
            pending_key: None,
            anchor_id,
        });
        // The new collection is still empty.
        let content_depth = 0;
        self.check_limits(content_depth, place)
    }

    /// Completes a collection. Its place reaches to its bracket, or to the end of its first line.
    fn end_collection(
        &mut self,
        mut collection: OpenCollection,
        closing_bracket: &Place,
    ) -> Result<Option<YamlNode>> {
        const END_OF_LINE: usize = usize::MAX;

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
        self.check_limits(measured.depth, &measured.node.place)?;
        if anchor_id != NO_ANCHOR {
            // The anchor keeps a copy, which counts towards the limit too.
            self.value_count += measured.value_count;
            self.anchors.insert(anchor_id, measured.clone());
        }

        let Some(parent) = self.open_collections.last_mut() else {
            let root = measured.node;
            return Ok(Some(root));
        };
        parent.add_child(measured);
        Ok(None)
    }

    fn check_limits(&self, content_depth: usize, place: &Place) -> Result<()> {
        let message = if self.value_count > MAX_VALUES {
            format!("the file has more than {MAX_VALUES} values when its aliases are expanded")
        } else if self.open_collections.len() + content_depth > MAX_DEPTH {
            format!("values are nested more than {MAX_DEPTH} levels deep")
        } else {
            return Ok(());
        };
        Err(Box::new(
            Problem::new(Code::InvalidYaml, message)
                .at(place)
                .help("use fewer aliases, or nest values less deeply"),
        ))
    }

    fn check_characters(&self) -> Result<()> {
        let Some((offset, c)) = self
            .file_text
            .char_indices()
            .find(|(_, c)| is_forbidden(*c))
        else {
            return Ok(());
        };

        let text_before = &self.file_text[..offset];
        let line = text_before.matches('\n').count() + 1;
        let column = text_before.chars().rev().take_while(|c| *c != '\n').count();
        let place = self.line_place(line).with_columns(column..column + 1);
        let message = format!("control character U+{:04X} in this line", u32::from(c));
        Err(Box::new(
            Problem::new(Code::InvalidYaml, message)
                .at(&place)
                .help("remove it"),
        ))
    }

    fn syntax_problem(&self, error: &ScanError) -> Problem {
        let is_tab_error = error.info().contains("tab");
        let is_unknown_anchor = error.info().contains("unknown anchor");
        let is_truncated = error.info().contains("end of stream");

        let scanner_line = error.marker().line();
        let line = if is_tab_error {
            // The scanner reports where the token starts, not the line with the tab.
            self.first_tab_indented_line(scanner_line)
                .unwrap_or(scanner_line)
        } else {
            scanner_line
        };

        let mut place = self.line_place(line);
        let column = error.marker().col();
        // The scanner's column means nothing on another line.
        let is_on_scanner_line = place.line() == u32::try_from(scanner_line).ok();
        if is_on_scanner_line {
            place = place.with_columns(column..column + 1);
        }

        if is_unknown_anchor {
            let name = self.alias_name_at(scanner_line, column);
            let alias_width = "*".len() + name.chars().count();
            let place = place.with_columns(column..column + alias_width);
            let message = format!("unknown anchor: `*{name}` needs `&{name}` above it");
            let help = self.anchor_help(&name, line);
            return Problem::new(Code::InvalidAlias, message)
                .at(&place)
                .help(help);
        }

        // Go's parser accepts the first five of these, so Fabric's tools never objected to them.
        let mut lines_from_error = self.file_text.lines().skip(line.saturating_sub(1));
        let line_text = lines_from_error.next().unwrap_or_default().trim_start();
        let next_line = lines_from_error.next().unwrap_or_default().trim_start();
        let is_before_bracket = [line_text, next_line]
            .iter()
            .any(|text| text.starts_with([']', '}']));
        let help = if line_text.contains(":\t") || line_text.starts_with("-\t") {
            "replace the tab after `:` or `-` with a space"
        } else if is_before_bracket && error.info().contains("indent") {
            "indent the closing `]` or `}` further than its key"
        } else if error.info().contains("indent") && error.info().contains("quoted") {
            "close the quote; if the text or its list continues, indent those lines further than \
             their key"
        } else if error.info().contains("comments must be separated") {
            "put a space before `#`"
        } else if error.info().contains("indent") && self.has_open_bracket_before(line) {
            "indent the items and the closing bracket further than their key, or close the bracket"
        } else if is_tab_error {
            "indent with spaces: YAML does not allow tabs there"
        } else if is_truncated {
            "the file ends too early: it was cut off, or a quote or bracket is not closed"
        } else {
            "check this line and the lines above it for a missing space after `:` or `-`, wrong \
             indentation, or a quote or bracket that is not closed"
        };
        Problem::new(Code::InvalidYaml, format!("invalid YAML: {}", error.info()))
            .at(&place)
            .help(help)
    }

    /// Whether the lines before `line` have more opening than closing brackets.
    fn has_open_bracket_before(&self, line: usize) -> bool {
        let count = |brackets: [char; 2]| -> usize {
            let lines = self.file_text.lines().take(line.saturating_sub(1));
            lines.map(|text| text.matches(brackets).count()).sum()
        };
        count(['[', '{']) > count([']', '}'])
    }

    /// The number of the first line from `start_line` on that has a tab in its indentation.
    fn first_tab_indented_line(&self, start_line: usize) -> Option<usize> {
        (1..)
            .zip(self.file_text.split('\n'))
            .skip_while(|(number, _)| *number < start_line)
            .find(|(_, text)| text.trim_start_matches(' ').starts_with('\t'))
            .map(|(number, _)| number)
    }

    /// The remedy for an alias on this line that has no anchor above it. The anchor may be below,
    /// because files for Fabric 1.0 have their profiles first.
    fn anchor_help(&self, name: &str, alias_line: usize) -> String {
        let anchor = format!("&{name}");
        let later_definition = (1..)
            .zip(self.file_text.split('\n'))
            .skip_while(|&(line, _)| line <= alias_line)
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
        let lines: Vec<&str> = self.file_text.split('\n').take(line).collect();
        let (key, _) = lines
            .into_iter()
            .rfind(|text| text.starts_with(|c: char| c.is_ascii_alphabetic()))?
            .split_once(':')?;
        Some(key)
    }

    fn alias_name_at(&self, line: usize, column: usize) -> String {
        self.file_text
            .split('\n')
            .nth(line.saturating_sub(1))
            .unwrap_or_default()
            .chars()
            .skip(column)
            .skip_while(|c| *c == '*')
            .take_while(|c| !c.is_whitespace() && !matches!(c, ',' | '[' | ']' | '{' | '}'))
            .collect()
    }
}

/// The columns of an event in its first line.
fn first_line_columns(span: Span) -> Range<usize> {
    if span.start.line() == span.end.line() {
        span.start.col()..span.end.col()
    } else {
        span.start.col()..usize::MAX
    }
}

/// Whether go-yaml refuses a character, as it does control characters other than tabs and line ends
/// (readerc.go).
fn is_forbidden(c: char) -> bool {
    (c.is_control() && !matches!(c, '\t' | '\n' | '\r' | '\u{85}'))
        || matches!(c, '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// The short form of a tag, like go-yaml's `shortTag`: `!!str` for `tag:yaml.org,2002:str`.
fn short_tag(tag: &Tag) -> String {
    let full_tag = format!("{}{}", tag.handle, tag.suffix);
    match full_tag.strip_prefix("tag:yaml.org,2002:") {
        Some(name) => format!("!!{name}"),
        None => full_tag,
    }
}
