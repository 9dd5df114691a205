//! Decodes channel files: detects their type and prints the content as JSON. `summary` writes the
//! page for people.

use super::json::{self, Decoded, Remark, RemarkKind};
use super::summary;
use crate::config::update_file;
use crate::file::read_required_file;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, closest_match};
use fabkube_fs::UserPath;
use fabkube_network::FabricVersion;
use fabric_proto::schema::{MajorVersion, Schema};

/// How many omitted fields and parts are reported individually.
const MAX_REPORTED_REMARKS: usize = 20;

/// A decoded block, transaction, update or configuration, which `channel inspect` prints as JSON or
/// as a summary.
#[derive(Clone, Debug)]
pub struct Inspection {
    schema: &'static Schema,
    decoded: Decoded,
    /// The fingerprint of the config update; `None` for other messages.
    update_fingerprint: Option<String>,
}

impl Inspection {
    /// Reads a file and decodes it with [`Inspection::from_bytes`].
    pub fn read(
        file: &UserPath,
        type_name: Option<&str>,
        version: Option<FabricVersion>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let bytes = read_required_file(file, problems)?;
        Self::from_bytes(&bytes, &Place::file(file), type_name, version, problems)
    }

    /// Decodes a block, an envelope, an update or a configuration. `type_name` is its type, as for
    /// configtxlator's `--type`; by default, the type is detected. `version` selects the
    /// configtxlator to imitate; by default, the content decides. Reports at `place` what the JSON
    /// omits and what configtxlator would refuse.
    pub fn from_bytes(
        bytes: &[u8],
        place: &Place,
        type_name: Option<&str>,
        version: Option<FabricVersion>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        match Self::decode(bytes, type_name, version) {
            Ok(inspection) => {
                report_remarks(&inspection.decoded.remarks, place, problems);
                Ok(inspection)
            }
            Err(problem) => {
                problems.push(problem.at(place));
                Err(Stop::Reported)
            }
        }
    }

    fn decode(
        bytes: &[u8],
        type_name: Option<&str>,
        version: Option<FabricVersion>,
    ) -> Result<Self, Problem> {
        let schema = match type_name {
            Some(name) => json::message_type(name).ok_or_else(|| unknown_type_problem(name))?,
            None => json::detect_type(bytes).ok_or_else(|| unrecognized_file_problem(bytes))?,
        };
        let major_version = version.map(|version| MajorVersion::from_number(version.major));
        let decoded = json::decode_for_version(bytes, schema, major_version)
            .map_err(|reason| decode_problem(schema, &reason))?;
        let config_update = update_file::read(bytes).map(|file| file.update);
        Ok(Self {
            schema,
            decoded,
            update_fingerprint: config_update.as_ref().map(update_file::fingerprint),
        })
    }

    /// The content as JSON, like configtxlator.
    pub fn json(&self) -> String {
        json::to_text(&self.decoded.value)
    }

    /// The content as a page for people.
    pub fn summary(&self) -> String {
        let page = summary::summarize(self.schema.name, &self.decoded.value);
        match &self.update_fingerprint {
            Some(fingerprint) => format!("{page}\nfingerprint {fingerprint}\n"),
            None => page,
        }
    }
}

fn unknown_type_problem(name: &str) -> Problem {
    let mut names: Vec<&str> = json::message_types().map(|schema| schema.name).collect();
    names.sort_unstable();
    Problem::new(Code::CannotInspect, format!("unknown type `{name}`")).help(
        match closest_match(name, &names) {
            Some(suggestion) => format!("did you mean `{suggestion}`?"),
            None => format!("use one of `{}`", names.join("`, `")),
        },
    )
}

fn unrecognized_file_problem(bytes: &[u8]) -> Problem {
    let format_help = "use a block, a transaction, a config update or a configuration, in the \
                       binary form that Fabric's tools write";
    let first_visible_byte = bytes.iter().find(|byte| !byte.is_ascii_whitespace());
    let (message, help) = match first_visible_byte {
        None => ("the file is empty", format_help),
        Some(b'{') if std::str::from_utf8(bytes).is_ok() => {
            ("the file contains JSON, not protobuf", format_help)
        }
        Some(b'-') if bytes.starts_with(b"-----BEGIN") => (
            "the file contains PEM, not a block, transaction or configuration",
            format_help,
        ),
        Some(_) => (
            "the file is damaged, or it is not a block, transaction, config update or \
             configuration",
            "if you know its type, add `--type`, such as `--type common.Block`, to see what is \
             wrong",
        ),
    };
    Problem::new(Code::CannotInspect, message).help(help)
}

fn decode_problem(schema: &Schema, reason: &str) -> Problem {
    Problem::new(
        Code::CannotInspect,
        format!("cannot read the file as `{}`: {reason}", schema.name),
    )
    .help("the file is damaged or has another type; omit `--type` to detect the type")
}

/// Reports what the JSON does not show.
fn report_remarks(remarks: &[Remark], place: &Place, problems: &mut Problems) {
    for remark in remarks.iter().take(MAX_REPORTED_REMARKS) {
        problems.push(remark_problem(remark).at(place));
    }

    if remarks.len() > MAX_REPORTED_REMARKS {
        let omitted_count = remarks.len() - MAX_REPORTED_REMARKS;
        let message = format!("{omitted_count} more fields and parts are unknown or not decoded");
        problems.push(Problem::new(Code::UnknownFields, message).at(place));
    }
}

fn remark_problem(remark: &Remark) -> Problem {
    let path = &remark.path;
    match &remark.kind {
        RemarkKind::UnknownField { type_name, number } => {
            let location = if path.is_empty() {
                String::new()
            } else {
                format!(" at `{path}`")
            };
            let message = format!("unknown field {number} of `{type_name}`{location} is omitted");
            let help = "the file comes from a newer version of Fabric, or has another type; \
                        configtxlator omits the field, too";
            Problem::new(Code::UnknownFields, message).help(help)
        }
        RemarkKind::Undecodable(reason) => {
            let message = format!("`{path}` is not decoded: {reason}");
            let help =
                "the JSON contains this part in base64; configtxlator would refuse the whole file";
            Problem::new(Code::UndecodablePart, message).help(help)
        }
    }
}
