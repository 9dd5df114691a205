//! Parsing and printing the output of templates would take a third of a large render. So the
//! built-in templates of peers write their final text, as in Helm: they indent as canonical YAML
//! does, and keep each value on one line. Only these values are converted, from JSON to blocks.
//!
//! They stay ordinary templates. A user's copy is parsed like any other, and in every test the
//! engine checks that both ways give the same text.

use fabkube_model::memo::Memo;
use fabkube_model::yaml::{self, Value};

/// The templates that write their final text, each with the field after its metadata.
const TEMPLATES: [(&str, &str); 5] = [
    ("peer/configmap.yaml.j2", "\ndata:"),
    ("peer/secret-msp.yaml.j2", "\ndata:"),
    ("peer/secret-tls.yaml.j2", "\ndata:"),
    ("peer/service.yaml.j2", "\nspec:"),
    ("peer/statefulset.yaml.j2", "\nspec:"),
];

/// A rendered document.
pub(super) struct Document {
    pub fields: Value,
    /// Further fields, as canonical YAML.
    pub final_text: String,
}

/// Reads the output of built-in templates.
#[derive(Default)]
pub(super) struct FinalText {
    /// The canonical form of lines that need the YAML parser. All peers have the same ones.
    parsed_lines: Memo<String, Option<String>>,
}

impl FinalText {
    /// `None` if the output has to be parsed as a whole.
    pub(super) fn read(&self, template: &str, output: &str) -> Option<Document> {
        let (_, field) = TEMPLATES.iter().find(|(name, _)| *name == template)?;
        let (head, body) = output.split_at(output.find(field)?);
        let mut fields = yaml::documents(head).ok()?.pop()?;
        let mut final_text = String::new();
        if fields["kind"] == "Secret" {
            fields["data"] = serde_json::from_str(&body[field.len()..]).ok()?;
        } else {
            for line in body.lines() {
                self.append_line(&mut final_text, line)?;
            }
        }
        Some(Document { fields, final_text })
    }

    fn append_line(&self, out: &mut String, line: &str) -> Option<()> {
        if matches!(line.trim_ascii_start().as_bytes(), [] | [b'#', ..]) {
            return Some(());
        }
        let Some(index) = memchr::memchr3(b'"', b'{', b'[', line.as_bytes()) else {
            out.extend([line, "\n"]);
            return Some(());
        };
        let (start, json) = line.split_at(index);
        match serde_json::from_str(json) {
            Ok(value) if start.ends_with(": ") => yaml::append_entry(out, start.trim_end(), &value),
            Ok(value) => yaml::append_entry(out, start, &value),
            Err(_) => *out += &self.parsed_lines.get(line, || canonical(line))?,
        }
        Some(())
    }
}

/// A line that is a whole entry of a list or a map, in canonical form.
fn canonical(line: &str) -> Option<String> {
    let entry = line.trim_ascii_start();
    let indentation = &line[..line.len() - entry.len()];
    let text = yaml::to_text(&yaml::documents(entry).ok()?.pop()?);
    let lines = text.lines().flat_map(|line| match line {
        "" => ["", "", "\n"],
        _ => [indentation, line, "\n"],
    });
    Some(lines.collect())
}
