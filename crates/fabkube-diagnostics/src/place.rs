//! A place in a user's file.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// A file and, if known, a line in it. It is cheap to clone, because every value keeps its own.
/// Values that do not come from a file have an empty place.
///
/// Places on the same line are equal, so that a mistake that a line repeats is reported once.
#[derive(Clone, Default)]
pub struct Place {
    file: Arc<str>,
    /// The line, counted from 1; 0 for a whole file or a command-line option.
    line: u32,
    /// The characters in the line, counted from 0; empty if they are unknown.
    columns: Range<usize>,
}

impl Place {
    /// A line of a file, counted from 1.
    pub fn new(file: &Path, line: u32) -> Self {
        Self {
            file: file.display().to_string().into(),
            line,
            columns: 0..0,
        }
    }

    /// A whole file or folder.
    pub fn file(file: &Path) -> Self {
        Self::new(file, 0)
    }

    /// An option on the command line, such as `--set peer.image.tag`.
    pub fn cli_option(text: &str) -> Self {
        Self::in_source(text, 0)
    }

    /// A line of the file or option with this [`Self::source_name`]. Line 0 means all of it.
    pub fn in_source(source_name: &str, line: u32) -> Self {
        Self {
            file: source_name.into(),
            line,
            columns: 0..0,
        }
    }

    /// Another line of the same file.
    pub fn with_line(&self, line: u32) -> Self {
        Self {
            file: self.file.clone(),
            line,
            columns: 0..0,
        }
    }

    /// The same place, narrowed to these characters of its line, counted from 0.
    pub fn with_columns(self, columns: Range<usize>) -> Self {
        Self { columns, ..self }
    }

    /// The path of the file as the user named it, or the text of the command-line option.
    pub fn source_name(&self) -> &str {
        &self.file
    }

    /// The line, counted from 1, if it is known.
    pub fn line(&self) -> Option<u32> {
        (self.line > 0).then_some(self.line)
    }

    /// The characters of the line that are meant, counted from 0. The range can reach beyond the
    /// line, and is empty if the whole line is meant.
    pub fn columns(&self) -> Range<usize> {
        self.columns.clone()
    }
}

impl PartialEq for Place {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Place {}

impl PartialOrd for Place {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Place {
    fn cmp(&self, other: &Self) -> Ordering {
        (&self.file, self.line).cmp(&(&other.file, other.line))
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line() {
            Some(line) => write!(f, "{}:{line}", self.file),
            None => f.write_str(&self.file),
        }
    }
}

impl fmt::Debug for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
