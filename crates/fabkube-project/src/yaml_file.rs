//! Turns the bytes of a user's file into a YAML tree.

use crate::diag::{Code, Place, Problems};
use crate::yaml::{self, YamlNode};
use std::path::Path;

/// Parses the bytes of a YAML file; `None` if they are not valid UTF-8 or YAML, which is reported.
pub(super) fn parse(file: &Path, bytes: Vec<u8>, problems: &mut Problems) -> Option<YamlNode> {
    let Ok(text) = String::from_utf8(bytes) else {
        let message = "the file is not UTF-8 text";
        let help = "save it as UTF-8, without a BOM";
        problems.report_at(Code::InvalidYaml, &Place::file(file), message, help);
        return None;
    };
    yaml::parse(file, &text, problems)
}
