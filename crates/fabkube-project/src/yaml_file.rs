//! Turns the bytes of a user's file into a YAML tree.

use fabkube_diagnostics::{Code, Place, Problems};
use fabkube_yaml::YamlNode;
use std::path::Path;

/// Parses the bytes of a YAML file; `None` if they are not valid UTF-8 or YAML, which is reported.
pub(crate) fn parse(file: &Path, bytes: Vec<u8>, problems: &mut Problems) -> Option<YamlNode> {
    let Ok(text) = String::from_utf8(bytes) else {
        let message = "the file is not UTF-8 text";
        let help = "save it as UTF-8, without a BOM";
        problems.report_at(Code::InvalidYaml, &Place::file(file), message, help);
        return None;
    };
    fabkube_yaml::parse(file, &text, problems)
}
