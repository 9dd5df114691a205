//! Splits the pages of the docs into sections and settings.

use super::without_comments;

/// The start of a comment with other words for the subject of its section, as in `<!-- also: scale
/// replicas -->`. They count as part of its heading.
const SYNONYMS: &str = "<!-- also: ";

/// A heading with its text, or a setting with its comment and its default.
pub(super) struct Section {
    /// The argument of `explain` that prints it: `keys`, `keys#add-nodeous`, `peer.storage`,
    /// or `values#peer` for a top-level setting, whose name alone is a word to search for.
    pub address: String,
    /// The heading, or the last key of the setting.
    pub title: String,
    /// The words of its comment [`SYNONYMS`].
    pub synonyms: String,
    /// The text without subsections or nested settings.
    pub own_text: String,
    /// The whole section, as Markdown.
    pub text: String,
}

/// The sections of the page with this name, in order.
pub(super) fn split(page: &str, markdown: &str) -> Vec<Section> {
    let lines: Vec<&str> = markdown.lines().collect();
    if page == "values" {
        settings(&lines)
    } else {
        headings(page, &lines)
    }
}

/// Where a section begins.
struct Start<'a> {
    line: usize,
    /// The level of a heading, or the indentation of a key.
    depth: usize,
    title: &'a str,
}

/// The section that begins with the first of `starts`.
fn section(address: String, starts: &[Start<'_>], lines: &[&str]) -> Section {
    let start = &starts[0];
    let lines_until =
        |next: Option<&Start<'_>>| &lines[start.line..next.map_or(lines.len(), |next| next.line)];
    let text_until = |next| {
        format!(
            "{}\n",
            without_comments(&lines_until(next).join("\n")).trim_end()
        )
    };
    let synonyms = lines_until(starts.get(1))
        .iter()
        .find_map(|line| line.strip_prefix(SYNONYMS));
    Section {
        address,
        title: start.title.to_owned(),
        synonyms: synonyms.unwrap_or_default().to_owned(),
        own_text: text_until(starts.get(1)),
        text: text_until(starts[1..].iter().find(|next| next.depth <= start.depth)),
    }
}

fn headings(page: &str, lines: &[&str]) -> Vec<Section> {
    let mut starts = Vec::new();
    let mut is_in_code_block = false;
    for (line, text) in lines.iter().enumerate() {
        if text.starts_with("```") {
            is_in_code_block = !is_in_code_block;
        } else if !is_in_code_block
            && text.starts_with('#')
            && let Some((marks, title)) = text.split_once(' ')
        {
            starts.push(Start {
                line,
                depth: marks.len(),
                title,
            });
        }
    }

    let mut sections = Vec::new();
    for (index, start) in starts.iter().enumerate() {
        let mut anchor = start.title.to_lowercase().replace(' ', "-");
        anchor.retain(|c| c.is_alphanumeric() || "-_".contains(c));
        let address = if index == 0 {
            page.to_owned()
        } else {
            format!("{page}#{anchor}")
        };
        sections.push(section(address, &starts[index..], lines));
    }
    sections
}

/// The settings in the code block of the reference page. A YAML parser would drop their comments.
fn settings(page_lines: &[&str]) -> Vec<Section> {
    let lines = page_lines
        .split(|line| line.starts_with("```"))
        .nth(1)
        .unwrap_or_default();
    let mut starts = Vec::new();
    let mut comment_start = 0;
    for (line, text) in lines.iter().enumerate() {
        let content = text.trim_start();
        let key = setting_key(content);
        if let Some(title) = key {
            starts.push(Start {
                line: comment_start,
                depth: text.len() - content.len(),
                title,
            });
        }
        if key.is_some() || !content.starts_with('#') {
            comment_start = line + 1;
        }
    }

    let mut sections = Vec::new();
    let mut keys = Vec::new();
    for (index, start) in starts.iter().enumerate() {
        keys.truncate(start.depth / 2);
        keys.push(start.title);
        let path = keys.join(".");
        let address = if start.depth == 0 {
            format!("values#{path}")
        } else {
            path.clone()
        };
        let mut setting = section(address, &starts[index..], lines);
        setting.text = format!("`{path}` in values.yaml:\n\n```yaml\n{}```\n", setting.text);
        sections.push(setting);
    }
    sections
}

/// The key in a line such as `size: 10Gi`. A setting without a default is a comment with one word
/// as its value: `# tolerations: []`.
fn setting_key(line: &str) -> Option<&str> {
    let (key, value) = line.trim_start_matches("# ").split_once(':')?;
    let is_key = key.starts_with(char::is_lowercase) && key.chars().all(char::is_alphanumeric);
    let is_prose = line.starts_with('#') && value.split_whitespace().count() != 1;
    (is_key && !is_prose).then_some(key)
}
