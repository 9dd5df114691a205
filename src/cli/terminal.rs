//! The only writer to stdout and stderr. Certificates, ledgers, logs and the files of others can
//! contain any text, so it escapes control characters, and removes private keys.

#![expect(
    clippy::disallowed_methods,
    reason = "all output goes through this module"
)]

use annotate_snippets::renderer::DEFAULT_TERM_WIDTH;
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use anstream::adapter::strip_str;
use anstyle::{AnsiColor, Style};
use console::Term;
use fabkube_diagnostics::Place;
use fabkube_fs::key_detection;
use std::cell::RefCell;
use std::fmt::{self, Write as _};
use std::io::{self, IsTerminal, Write};
use std::ops::Range;

/// The columns that an excerpt reserves for its line number and the text around its mark.
const EXCERPT_MARGIN: usize = 30;

thread_local! {
    /// The text that waits for stderr while a [`DeferredMessages`] exists.
    static DEFERRED_TEXT: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Text that is safe to print. Its only escape sequences are those of [`Text::paint`] and
/// [`Text::excerpt`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Text(String);

impl Text {
    /// Appends text. A plain string is made safe to print first.
    pub(super) fn push(&mut self, text: impl Into<Text>) -> &mut Self {
        self.0.push_str(&text.into().0);
        self
    }

    /// Appends text in a style, which is dropped where colors are not wanted.
    pub(super) fn paint(&mut self, style: Style, text: &str) -> &mut Self {
        let _ = write!(self.0, "{style}{}{style:#}", Text::from(text).0);
        self
    }

    /// An excerpt of a file for a problem: the place, and its `line` with the place's columns
    /// marked as rustc marks them.
    pub(super) fn excerpt(place: &Place, line: &str, style: Style) -> Self {
        let width = stderr_width()
            .or_else(stdout_width)
            .unwrap_or(DEFAULT_TERM_WIDTH);
        let mark_columns = marked_columns(place, line);

        // Split the line before escaping it, because escaping shifts the columns.
        let mut chars = line.chars();
        let mut take_escaped =
            |count| key_detection::printable(&chars.by_ref().take(count).collect::<String>());
        let before_mark = take_escaped(mark_columns.start);
        let marked_text = take_escaped(mark_columns.len());
        let after_mark = take_escaped(usize::MAX);

        // The renderer truncates a long line, but never its marked part, so limit that here. With
        // tabs expanded, a limit in bytes also limits the columns.
        let marked_text = marked_text.replace('\t', "    ");
        let max_mark_length = width.saturating_sub(EXCERPT_MARGIN);
        let mark_length = ceil_char_boundary(&marked_text, max_mark_length);
        let mark_bytes = before_mark.len()..before_mark.len() + mark_length;

        let snippet = Snippet::source([before_mark, marked_text, after_mark].concat())
            .path(one_line(place.source_name()))
            .line_start(place.line().unwrap_or(1) as usize)
            .annotation(AnnotationKind::Primary.span(mark_bytes));
        let renderer = Renderer::styled()
            .term_width(width.max(EXCERPT_MARGIN))
            .line_num(AnsiColor::Blue.on_default())
            .error(style);
        Self(renderer.render(&[Group::with_level(Level::ERROR).element(snippet)]))
    }

    /// A copy of the text without white space and line breaks at its end.
    pub(super) fn trimmed(&self) -> Self {
        Self(self.0.trim_end().to_owned())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The text with its lines broken between words to fit `width` columns, except in code, which
    /// users copy. With `None`, nothing changes, because programs search logs by line.
    pub(super) fn wrapped(self, width: Option<usize>) -> Self {
        let Some(width) = width else { return self };
        let mut is_in_code_block = false;
        let lines = self.0.split('\n').map(|line| {
            if line.trim_start().starts_with("```") {
                is_in_code_block = !is_in_code_block;
            }
            wrap_line(line, if is_in_code_block { usize::MAX } else { width })
        });
        Self(lines.collect::<Vec<_>>().join("\n"))
    }
}

/// The columns of a place that are in its line; if there are none, all but the indentation.
fn marked_columns(place: &Place, line: &str) -> Range<usize> {
    let length = line.trim_end().chars().count();
    let Range { start, end } = place.columns();
    if start < end.min(length) {
        start..end.min(length)
    } else {
        length - line.trim().chars().count()..length
    }
}

/// Breaks a line between words to fit `width` columns, but not between backticks. Later lines are
/// indented past a label, a number or a bullet.
fn wrap_line(line: &str, width: usize) -> String {
    let indent = continuation_indent(line);

    let mut text = String::new();
    let mut column = 0;
    for word in split_outside_backticks(line) {
        let overflows = column + visible_width(word.trim_end()) > width;
        let is_extra_space = word == " ";
        let can_break = !is_extra_space && column > indent;
        if overflows && can_break {
            text.truncate(text.trim_end().len());
            text.push('\n');
            text += &" ".repeat(indent);
            column = indent;
        }
        text += word;
        column += visible_width(word);
    }
    text
}

fn continuation_indent(line: &str) -> usize {
    let content = line.trim_start_matches(' ');
    let line_indent = line.len() - content.len();
    let first_word = strip_str(content.split(' ').next().unwrap_or_default()).to_string();
    let is_label = first_word.ends_with(':');
    let is_list_number = first_word.starts_with(char::is_numeric);
    let is_bullet = !first_word.contains(char::is_alphabetic);

    // Continuation lines begin after a label or a bullet, and the space that follows it.
    if is_label || is_list_number || is_bullet {
        let max_label_width = "help:".len();
        line_indent + visible_width(&first_word).min(max_label_width) + 1
    } else {
        line_indent
    }
}

fn visible_width(text: &str) -> usize {
    strip_str(text).flat_map(str::chars).count()
}

/// The first character boundary at or after `index`, or the end of the text.
fn ceil_char_boundary(text: &str, index: usize) -> usize {
    (index..text.len())
        .find(|&position| text.is_char_boundary(position))
        .unwrap_or(text.len())
}

/// Splits a line after each space that is not between backticks.
fn split_outside_backticks(line: &str) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    line.split_inclusive(move |c| {
        if c == '`' {
            is_quoted = !is_quoted;
        }
        c == ' ' && !is_quoted
    })
}

/// The number of columns of stdout, if it is a terminal.
pub(super) fn stdout_width() -> Option<usize> {
    column_count(&Term::stdout())
}

/// The number of columns of stderr, if it is a terminal.
pub(super) fn stderr_width() -> Option<usize> {
    column_count(&Term::stderr())
}

fn column_count(terminal: &Term) -> Option<usize> {
    terminal.size_checked().map(|(_, columns)| columns.into())
}

/// Displays the text without styles.
impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        strip_str(&self.0).fmt(f)
    }
}

impl<T: AsRef<str>> From<T> for Text {
    fn from(text: T) -> Self {
        Self(key_detection::printable(text.as_ref()))
    }
}

/// Makes a text safe to print, and replaces its line breaks and tabs with spaces, so that it cannot
/// imitate the other lines of a table or a plan.
pub(super) fn one_line(text: &str) -> String {
    Text::from(text).0.replace(['\t', '\n'], " ")
}

/// Writes a command's result to stdout, with control characters escaped and private keys removed.
pub(super) fn print(text: impl Into<Text>) -> io::Result<()> {
    write_text(IgnoreClosedPipe(anstream::stdout().lock()), &text.into())
}

/// Like [`print`], for output without an end. If the reader has gone, the program exits with 0.
#[cfg(feature = "live")]
pub(super) fn print_or_exit(text: impl Into<Text>) -> io::Result<()> {
    match write_text(anstream::stdout().lock(), &text.into()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => std::process::exit(0),
        result => result,
    }
}

fn write_text(mut out: impl Write, text: &Text) -> io::Result<()> {
    out.write_all(text.0.as_bytes())?;
    out.flush()
}

/// A writer that discards the output once its reader has gone, as `head` does early. The command
/// then runs to its end, so that the reader has no influence on the exit code.
struct IgnoreClosedPipe<W>(W);

impl<W: Write> Write for IgnoreClosedPipe<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.0.write(bytes) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(bytes.len()),
            result => result,
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self.0.flush() {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            result => result,
        }
    }
}

/// Writes to stderr. A closed stderr is ignored.
pub(super) fn eprint(text: impl Into<Text>) {
    let text: Text = text.into();
    DEFERRED_TEXT.with_borrow_mut(|deferred| {
        if let Some(deferred) = deferred {
            deferred.push_str(&text.0);
        } else {
            let _ = anstream::stderr().write_all(text.0.as_bytes());
        }
    });
}

/// A guard that delays this thread's messages until it is dropped, so that long output does not
/// scroll them off the screen.
pub(super) struct DeferredMessages(());

impl DeferredMessages {
    /// Starts to delay messages. `None` if stdout is not a terminal.
    pub(super) fn start_if_terminal() -> Option<Self> {
        if !is_stdout_a_terminal() {
            return None;
        }
        DEFERRED_TEXT.set(Some(String::new()));
        Some(Self(()))
    }
}

impl Drop for DeferredMessages {
    fn drop(&mut self) {
        if let Some(text) = DEFERRED_TEXT.take() {
            eprint(Text(text));
        }
    }
}

/// Stdout without escaping, for exact bytes: Secrets, and output that was checked and escaped when
/// it was created.
pub(super) fn raw_stdout() -> impl Write {
    IgnoreClosedPipe(io::stdout().lock())
}

pub(super) fn is_stdout_a_terminal() -> bool {
    io::stdout().is_terminal()
}

/// Clears the screen, if stdout is a terminal.
pub(super) fn clear() -> io::Result<()> {
    if is_stdout_a_terminal() {
        raw_stdout().write_all(b"\x1b[H\x1b[2J")?;
    }
    Ok(())
}

/// Whether a person can see a question, and answer it.
pub(super) fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks a question, and returns the next line of stdin without the white space around it.
pub(super) fn ask(question: &str) -> io::Result<String> {
    eprint(Text::from(question).wrapped(stderr_width()));
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    if !io::stdin().is_terminal() {
        eprint("\n");
    }
    Ok(answer.trim().to_owned())
}

/// Asks for a secret, such as a passphrase, without showing what is typed. `None` without a
/// terminal, or if reading fails.
pub(super) fn ask_secret(question: &str) -> Option<String> {
    if !io::stderr().is_terminal() {
        return None;
    }
    eprint(question);
    Term::stderr().read_secure_line().ok()
}

/// Whether stdout is redirected to a regular file. Always `false` on other systems than Unix.
pub(super) fn is_stdout_a_file() -> bool {
    std::fs::metadata("/dev/stdout").is_ok_and(|metadata| metadata.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words_but_not_in_commands() {
        let text =
            Text::from("  help: run `fabkube apply --yes` once more\n```\na b c d e f g h i j k");
        let expected = "  help: run\n        `fabkube apply --yes`\n        once more\n```\na b c d e f g h i j k";
        assert_eq!(text.wrapped(Some(20)).0, expected);
    }

    #[test]
    fn any_columns_of_any_line_can_be_marked() {
        let short = "\t日\u{202e}e\u{301}\u{200d}🎉\u{1b}\u{9b}\u{a0}\r ";
        let long = [short, "日", "\t", "\u{1b}日日", "\u{301}"].map(|text| text.repeat(250) + "a");
        for line in long.iter().map(String::as_str).chain(["", " ", short]) {
            for start in (0..14).chain([199, 200, 250, 251, usize::MAX]) {
                for length in [0, 1, 5, usize::MAX] {
                    let place = Place::new("a\n\u{1b}".as_ref(), u32::MAX)
                        .with_columns(start..start.saturating_add(length));
                    let text = Text::excerpt(&place, line, Style::new()).to_string();
                    assert_eq!(text, key_detection::printable(&text));
                    assert_eq!(text.lines().count(), 4, "{text}");
                }
            }
        }
    }

    #[test]
    fn only_painted_text_has_escape_sequences() {
        let mut text = Text::from("a\u{1b}[2J\u{9b}\r\u{202e}\n");
        text.paint(Style::new().bold(), "\u{1b}[8m");
        let expected = "a\\u001b[2J\\u009b\\u000d\\u202e\n\u{1b}[1m\\u001b[8m\u{1b}[0m";
        assert_eq!(text.0, expected);
    }
}
