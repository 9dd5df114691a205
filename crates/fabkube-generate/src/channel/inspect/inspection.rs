//! Decodes channel files: detects their type and prints the content as JSON. `summary` writes the
//! page for people.

use super::json::{self, Decoded, Remark, RemarkKind};
use super::summary;
use crate::channel::config::update_file;
use crate::channel::file::file_bytes;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, near};
use fabkube_model::fs::NamedPath;
use fabkube_model::network::FabricVersion;
use fabric_proto::schema::{Major, Schema};

/// How many omitted fields and parts are reported individually.
const NAMED: usize = 20;

/// A decoded block, transaction, update or configuration, which `channel inspect` prints as JSON or
/// as a summary.
#[derive(Clone, Debug)]
pub struct Inspection {
    message: &'static Schema,
    decoded: Decoded,
    /// The fingerprint of the config update; `None` for other messages.
    fingerprint: Option<String>,
}

impl Inspection {
    /// Reads a file and decodes it with [`Inspection::from_bytes`].
    pub fn read(
        file: &NamedPath,
        wanted: Option<&str>,
        version: Option<FabricVersion>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let bytes = file_bytes(file, problems)?;
        Self::from_bytes(&bytes, &Place::file(file), wanted, version, problems)
    }

    /// Decodes a block, an envelope, an update or a configuration. `wanted` is its type, as for
    /// configtxlator's `--type`; by default, the type is detected. `version` selects the
    /// configtxlator to imitate; by default, the content decides. Reports at `place` what the JSON
    /// omits and what configtxlator would refuse.
    pub fn from_bytes(
        bytes: &[u8],
        place: &Place,
        wanted: Option<&str>,
        version: Option<FabricVersion>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        match Self::decode(bytes, wanted, version) {
            Ok(inspection) => {
                report(&inspection.decoded.remarks, place, problems);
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
        wanted: Option<&str>,
        version: Option<FabricVersion>,
    ) -> Result<Self, Problem> {
        let message = match wanted {
            Some(name) => json::message_type(name).ok_or_else(|| unknown_type(name))?,
            None => json::recognize(bytes).ok_or_else(|| unrecognized(bytes))?,
        };
        let major = version.map(|version| Major::of(version.major));
        let decoded = json::decode_as_needed(bytes, message, major)
            .map_err(|reason| unreadable(message, &reason))?;
        let update = update_file::read(bytes).map(|found| found.update);
        Ok(Self {
            message,
            decoded,
            fingerprint: update.as_ref().map(update_file::fingerprint),
        })
    }

    /// The content as JSON, like configtxlator.
    pub fn json(&self) -> String {
        json::text(&self.decoded.value)
    }

    /// The content as a page for people.
    pub fn summary(&self) -> String {
        let page = summary::page(self.message.name, &self.decoded.value);
        match &self.fingerprint {
            Some(fingerprint) => format!("{page}\nfingerprint {fingerprint}\n"),
            None => page,
        }
    }
}

fn unknown_type(name: &str) -> Problem {
    let mut names: Vec<&str> = json::types().map(|message| message.name).collect();
    names.sort_unstable();
    Problem::new(Code::CannotInspect, format!("unknown type `{name}`")).help(
        match near(name, &names) {
            Some(meant) => format!("did you mean `{meant}`?"),
            None => format!("use one of `{}`", names.join("`, `")),
        },
    )
}

fn unrecognized(bytes: &[u8]) -> Problem {
    let give = "use a block, a transaction, a config update or a configuration, in the binary \
                form that Fabric's tools write";
    let (what, help) = match bytes.iter().find(|byte| !byte.is_ascii_whitespace()) {
        None => ("the file is empty", give),
        Some(b'{') if std::str::from_utf8(bytes).is_ok() => {
            ("the file contains JSON, not protobuf", give)
        }
        Some(b'-') if bytes.starts_with(b"-----BEGIN") => (
            "the file contains PEM, not a block, transaction or configuration",
            give,
        ),
        Some(_) => (
            "the file is damaged, or it is not a block, transaction, config update or \
             configuration",
            "if you know its type, add `--type`, such as `--type common.Block`, to see what is \
             wrong",
        ),
    };
    Problem::new(Code::CannotInspect, what).help(help)
}

fn unreadable(message: &Schema, reason: &str) -> Problem {
    Problem::new(
        Code::CannotInspect,
        format!("cannot read the file as `{}`: {reason}", message.name),
    )
    .help("the file is damaged or has another type; omit `--type` to detect the type")
}

/// Reports what the JSON does not show.
fn report(remarks: &[Remark], place: &Place, problems: &mut Problems) {
    for Remark { path, kind } in remarks.iter().take(NAMED) {
        problems.push(match kind {
            RemarkKind::UnknownField { message, number } => {
                let path = if path.is_empty() {
                    String::new()
                } else {
                    format!(" at `{path}`")
                };
                let message = format!("unknown field {number} of `{message}`{path} is omitted");
                Problem::new(Code::UnknownFields, message).at(place).help(
                    "the file comes from a newer version of Fabric, or has another type; \
                     configtxlator omits the field, too",
                )
            }
            RemarkKind::Refused(reason) => Problem::new(
                Code::UndecodablePart,
                format!("`{path}` is not decoded: {reason}"),
            )
            .at(place)
            .help(
                "the JSON contains this part in base64; configtxlator would refuse the \
                         whole file",
            ),
        });
    }
    if remarks.len() > NAMED {
        let more = remarks.len() - NAMED;
        let message = format!("{more} more fields and parts are unknown or not decoded");
        problems.push(Problem::new(Code::UnknownFields, message).at(place));
    }
}
