//! The markers that git leaves in a file that it cannot merge, in the styles `merge`, `diff3` and
//! `zdiff3`.

/// The versions of a file with conflicts. Each has all the lines that git has merged, and its lines
/// end in `\n`.
#[derive(Default)]
pub struct Conflict {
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

impl Conflict {
    /// Splits a file with git's conflict markers into its versions. `None` if the file is not UTF-8
    /// or has no complete conflict.
    pub fn find(bytes: &[u8]) -> Option<Self> {
        memchr::memmem::find(bytes, b"<<<<<<<")?;
        let mut found = Self::default();
        let mut base = String::new();
        let mut has_base = false;
        let mut is_closed = false;
        let mut part = Part::Common;
        // Conflicts between several merge bases are nested, with longer markers.
        let mut width = 0;
        for (number, line) in (1..).zip(str::from_utf8(bytes).ok()?.lines()) {
            let (word, label) = line.split_once(' ').unwrap_or((line, ""));
            let is = |sign: u8, width| word.len() == width && word.bytes().all(|b| b == sign);
            match part {
                Part::Common if is(b'<', word.len().max(7)) => {
                    if !is_closed {
                        found.line = number;
                    }
                    width = word.len();
                    label.clone_into(&mut found.ours.label);
                    part = Part::Ours;
                }
                Part::Ours if is(b'|', width) => {
                    has_base = true;
                    part = Part::Base;
                }
                Part::Ours | Part::Base if is(b'=', width) => part = Part::Theirs,
                Part::Theirs if is(b'>', width) => {
                    label.clone_into(&mut found.theirs.label);
                    is_closed = true;
                    part = Part::Common;
                }
                Part::Common => {
                    for text in [&mut found.ours.text, &mut base, &mut found.theirs.text] {
                        text.extend([line, "\n"]);
                    }
                }
                Part::Ours => found.ours.text.extend([line, "\n"]),
                Part::Base => base.extend([line, "\n"]),
                Part::Theirs => found.theirs.text.extend([line, "\n"]),
            }
        }
        found.base = has_base.then_some(base);
        is_closed.then_some(found)
    }
}
