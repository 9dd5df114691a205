//! `fabkube explain`: what a problem code means, or a guide.

use super::terminal::{self, Text};
use super::{print, report};
use fabkube_diagnostics::{Code, Stop, closest_match};
use include_dir::{Dir, include_dir};

/// The folder `docs`, embedded so that messages can refer to guides wherever fabkube is installed.
static DOCS: Dir = include_dir!("$CARGO_MANIFEST_DIR/docs");

/// The pages in `docs` that `fabkube explain` does not list as guides.
const UNLISTED_PAGES: &[&str] = &["SUMMARY", "README", "cli", "problems", "values"];

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  fabkube explain FK0209\n  fabkube explain backup | less")]
pub(super) struct Args {
    /// A problem code or the name of a guide; without one, all are listed
    topic: Option<String>,
}

impl Args {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let Some(topic) = &self.topic else {
            return print(Text::from(topic_list()).wrapped(terminal::stdout_width()));
        };

        if let Ok(code) = topic.parse::<Code>()
            && let Some(text) = code_explanation(code)
        {
            print(reflow_markdown(text))?;
        } else if let Some(text) = guide_text(topic) {
            print(reflow_markdown(&without_comments(text)))?;
        } else {
            let suggestion = closest_match(topic, &guide_names().collect::<Vec<_>>())
                .map(|name| format!("; did you mean `{name}`?"));
            report::print_error_or_warning(format!(
                "error: no problem code or guide `{topic}`{}\n  help: `fabkube explain` lists them",
                suggestion.unwrap_or_default()
            ));
            return Err(Stop::Reported.into());
        }
        Ok(())
    }
}

/// Markdown with its paragraphs wrapped to the terminal's width, up to 100 columns; 80 for a pipe.
fn reflow_markdown(markdown: &str) -> Text {
    const DEFAULT_WIDTH: usize = 80;
    const MAX_WIDTH: usize = 100;

    let mut text = String::new();
    let mut is_in_code_block = false;
    let mut follows_prose = false;
    for line in markdown.lines() {
        let trimmed_line = line.trim_start();
        let is_fence = trimmed_line.starts_with("```");
        if is_fence {
            is_in_code_block = !is_in_code_block;
        }
        let is_heading_or_table = trimmed_line.starts_with(['#', '|']);
        let is_prose =
            !is_in_code_block && !is_fence && !trimmed_line.is_empty() && !is_heading_or_table;

        let continues_paragraph = follows_prose && is_prose && !is_list_item(trimmed_line);
        if continues_paragraph {
            // A space replaces the previous line break.
            text.pop();
            text.push(' ');
            text.push_str(trimmed_line);
        } else {
            text.push_str(line);
        }
        text.push('\n');
        follows_prose = is_prose;
    }

    let width = terminal::stdout_width()
        .unwrap_or(DEFAULT_WIDTH)
        .min(MAX_WIDTH);
    Text::from(text).wrapped(Some(width))
}

fn is_list_item(line: &str) -> bool {
    let is_numbered = line
        .trim_start_matches(|c: char| c.is_ascii_digit())
        .starts_with(". ");
    is_numbered || line.starts_with("- ")
}

fn guide_text(name: &str) -> Option<&'static str> {
    DOCS.get_file(format!("{name}.md"))?.contents_utf8()
}

/// The section of `docs/problems.md` for a code, with its heading.
fn code_explanation(code: Code) -> Option<&'static str> {
    let number = code.to_string();
    guide_text("problems")?
        .split("\n## ")
        .find(|section| section.starts_with(&number))
}

/// Removes HTML comments, with the line breaks after them.
fn without_comments(text: &str) -> String {
    let mut parts = text.split("<!--");
    let mut output = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let after_comment = part
            .split_once("-->")
            .map_or("", |(_, after_comment)| after_comment);
        output.truncate(output.trim_end_matches(' ').len());
        output += after_comment.trim_start_matches('\n');
    }
    output
}

fn guide_names() -> impl Iterator<Item = &'static str> {
    DOCS.files()
        .filter_map(|file| file.path().to_str()?.strip_suffix(".md"))
        .filter(|name| !UNLISTED_PAGES.contains(name))
}

/// Every guide and every code, with its title.
fn topic_list() -> String {
    let mut text = String::from("Guides:\n");
    for name in guide_names() {
        let title = guide_text(name)
            .and_then(|markdown| markdown.lines().next())
            .unwrap_or("");
        text += &format!("  {name:16}{}\n", title.trim_start_matches("# "));
    }

    text += "\nProblem codes:\n";
    for code in Code::ALL {
        let title = code_explanation(*code)
            .and_then(|section| section.lines().next())
            .and_then(|heading| heading.split_once(": "))
            .map_or("", |(_, title)| title);
        text += &format!("  {code}  {:7}  {title}\n", code.severity().to_string());
    }
    text
}
