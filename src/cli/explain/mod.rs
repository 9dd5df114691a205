//! `fabkube explain`: what a problem code means, a page of the docs, or a search in them.

mod search;
mod sections;

use super::terminal::{self, Text};
use super::{print, report};
use fabkube_diagnostics::{Code, Stop, closest_match};
use include_dir::{Dir, include_dir};
use sections::Section;

/// The folder `docs`, embedded so that messages can refer to guides wherever fabkube is installed.
static DOCS: Dir = include_dir!("$CARGO_MANIFEST_DIR/docs");

/// How many further sections a search names after the best one.
const MAX_OTHER_MATCHES: usize = 5;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  fabkube explain FK0209\n  fabkube explain backup | less\n  \
                        fabkube explain couchdb\n  fabkube explain peer.storage"
)]
pub(super) struct Args {
    /// A problem code, a page, a setting, or words to search for; without any, pages and codes are
    /// listed
    topic: Vec<String>,
}

impl Args {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let topic = self.topic.join(" ");
        if topic.trim().is_empty() {
            return print(Text::from(topic_list()).wrapped(terminal::stdout_width()));
        }

        let address = link_address(&topic);
        if let Some(text) = topic
            .parse()
            .ok()
            .and_then(code_explanation)
            .or_else(|| page_text(&address))
        {
            return print(reflow_markdown(&without_comments(text)));
        }

        let sections: Vec<Section> = pages()
            .flat_map(|(name, text)| sections::split(name, text))
            .collect();
        if let Some(section) = named_section(&sections, &topic, &address) {
            return print(reflow_markdown(&section.text));
        }
        let matches = search::search(&sections, &topic);
        let Some((best, others)) = matches.split_first() else {
            return Err(report_unknown_topic(&topic).into());
        };
        print(reflow_markdown(&best.text))?;
        if !others.is_empty() {
            report::line("\nsee also:");
        }
        for section in others.iter().take(MAX_OTHER_MATCHES) {
            report::line(format!("  fabkube explain {}", section.address));
        }
        Ok(())
    }
}

/// The section with this address, the glossary's term, or the setting whose line has this key, as
/// in `requests: {cpu: 100m}`.
fn named_section<'a>(sections: &'a [Section], topic: &str, address: &str) -> Option<&'a Section> {
    let with_address = |address: &str| {
        let mut sections = sections.iter();
        sections.find(|section| section.address.eq_ignore_ascii_case(address))
    };
    let words: Vec<_> = topic
        .split_whitespace()
        .skip_while(|word| ["what", "is", "are", "a", "an", "the"].contains(&&*word.to_lowercase()))
        .collect();
    let term = words.join("-");
    with_address(address)
        .or_else(|| with_address(&format!("glossary#{term}")))
        .or_else(|| with_address(&format!("glossary#the-{term}")))
        .or_else(|| {
            let (parent, key) = topic.rsplit_once('.')?;
            with_address(parent).filter(|section| section.own_text.contains(&format!("{key}:")))
        })
}

/// Shortens a link in a printed page, such as `../guides/keys.md#renew`, to `keys#renew`.
fn link_address(link: &str) -> String {
    link.rsplit('/')
        .next()
        .unwrap_or(link)
        .replace(".md", "")
        .to_lowercase()
}

fn report_unknown_topic(topic: &str) -> Stop {
    let names: Vec<_> = pages().map(|(name, _)| name).collect();
    let suggestion = closest_match(topic, &names).map(|name| format!("; did you mean `{name}`?"));
    report::print_error_or_warning(format!(
        "error: the docs do not mention `{topic}`{}\n  help: `fabkube explain` lists all pages and \
         problem codes",
        suggestion.unwrap_or_default()
    ));
    Stop::Reported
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

fn file_text(path: &str) -> &'static str {
    DOCS.get_file(path)
        .and_then(|file| file.contents_utf8())
        .unwrap_or_default()
}

/// The name and the text of the page that a line of the table of contents links to.
fn linked_page(line: &'static str) -> Option<(&'static str, &'static str)> {
    let path = line.strip_suffix(')')?.rsplit_once('(')?.1;
    let name = path.rsplit('/').next()?.strip_suffix(".md")?;
    Some((name, file_text(path)))
}

/// The name and the text of each page, in the order of the table of contents.
fn pages() -> impl Iterator<Item = (&'static str, &'static str)> {
    file_text("SUMMARY.md").lines().filter_map(linked_page)
}

fn page_text(name: &str) -> Option<&'static str> {
    pages()
        .find(|(page, _)| *page == name)
        .map(|(_, text)| text)
}

/// The section of `docs/reference/problems.md` for a code, with its heading.
fn code_explanation(code: Code) -> Option<&'static str> {
    let number = code.to_string();
    page_text("problems")?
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

/// The table of contents, and every code with its title.
fn topic_list() -> String {
    let mut text = String::from(
        "`fabkube explain WORD` prints a page, or searches the docs and the settings.\n",
    );
    for line in file_text("SUMMARY.md").lines().skip(1) {
        if let Some(part) = line.strip_prefix("# ") {
            text += &format!("\n{part}:\n");
        } else if let Some((name, markdown)) = linked_page(line) {
            let title = markdown.lines().next().unwrap_or_default();
            text += &format!("  {name:16}{}\n", title.trim_start_matches("# "));
        }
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
