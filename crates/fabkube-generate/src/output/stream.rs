//! Writes objects as a stream for `kubectl apply -f -`.

use super::order::ordered;
use crate::render::{MARK, Manifest};
use std::io::{self, BufWriter, Write};

/// Writes every object, after `---` and a comment with its template's name.
pub fn stream(objects: &[Manifest], out: &mut dyn Write) -> io::Result<()> {
    // stdout would write each object separately.
    let mut out = BufWriter::with_capacity(64 * 1024, out);
    for object in ordered(objects) {
        for part in parts(object) {
            out.write_all(part.as_bytes())?;
        }
    }
    out.flush()
}

/// An object as a YAML document, after `---` and a comment with its template's name.
pub(super) fn document(object: &Manifest) -> String {
    parts(object).concat()
}

fn parts(object: &Manifest) -> [&str; 4] {
    [MARK, &object.template, "\n", object.text()]
}
