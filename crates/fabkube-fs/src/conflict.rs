//! The markers that git leaves in a file that it cannot merge, in the styles `merge`, `diff3` and
//! `zdiff3`.

const MIN_MARKER_LENGTH: usize = 7;

/// The versions of a file with conflicts. Each has all the lines that git has merged, and its lines
/// end in `\n`.
#[derive(Default)]
pub struct MergeConflict {
    /// The line of the first conflict marker, counted from 1.
    pub line: u32,
    pub ours: ConflictSide,
    pub theirs: ConflictSide,
    /// The text of the common ancestor; `None` with the conflict style `merge`, which omits it.
    pub base: Option<String>,
}

/// One version of a file.
#[derive(Default)]
pub struct ConflictSide {
    /// The branch or commit of this side, as its conflict marker names it.
    pub label: String,
    pub text: String,
}

#[derive(Clone, Copy)]
enum Part {
    Common,
    Ours,
    Base,
    Theirs,
}

impl MergeConflict {
    /// Splits a file with git's conflict markers into its versions. `None` if the file is not UTF-8
    /// or has no complete conflict.
    pub fn find(bytes: &[u8]) -> Option<Self> {
        // Most files have no marker, and need not be read line by line.
        let has_marker = memchr::memmem::find(bytes, b"<<<<<<<").is_some();
        if !has_marker {
            return None;
        }
        let file_text = str::from_utf8(bytes).ok()?;

        let mut conflict = Self::default();
        let mut base_text = String::new();
        let mut has_base = false;
        let mut has_complete_conflict = false;
        let mut current_part = Part::Common;
        // Only markers as long as the opening one count: nested conflicts have longer markers.
        let mut marker_length = 0;
        for (line_number, line) in (1..).zip(file_text.lines()) {
            let (first_word, label) = line.split_once(' ').unwrap_or((line, ""));
            let consists_of = |marker_byte: u8| first_word.bytes().all(|byte| byte == marker_byte);
            let is_marker =
                |marker_byte: u8| first_word.len() == marker_length && consists_of(marker_byte);

            match current_part {
                Part::Common if first_word.len() >= MIN_MARKER_LENGTH && consists_of(b'<') => {
                    let is_first_conflict = !has_complete_conflict;
                    if is_first_conflict {
                        conflict.line = line_number;
                    }
                    marker_length = first_word.len();
                    label.clone_into(&mut conflict.ours.label);
                    current_part = Part::Ours;
                }
                Part::Ours if is_marker(b'|') => {
                    has_base = true;
                    current_part = Part::Base;
                }
                Part::Ours | Part::Base if is_marker(b'=') => current_part = Part::Theirs,
                Part::Theirs if is_marker(b'>') => {
                    label.clone_into(&mut conflict.theirs.label);
                    has_complete_conflict = true;
                    current_part = Part::Common;
                }
                Part::Common => {
                    for text in [
                        &mut conflict.ours.text,
                        &mut base_text,
                        &mut conflict.theirs.text,
                    ] {
                        text.extend([line, "\n"]);
                    }
                }
                Part::Ours => conflict.ours.text.extend([line, "\n"]),
                Part::Base => base_text.extend([line, "\n"]),
                Part::Theirs => conflict.theirs.text.extend([line, "\n"]),
            }
        }

        conflict.base = has_base.then_some(base_text);
        has_complete_conflict.then_some(conflict)
    }
}
