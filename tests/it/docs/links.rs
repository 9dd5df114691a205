//! Each page is in the table of contents, and each reference to a page leads somewhere.

use crate::support::{Project, read, root};
use regex::Regex;
use std::collections::BTreeSet;

/// The files of the repository that match a pattern, relative to its root.
fn files(pattern: &str) -> Vec<String> {
    let root = root();
    glob::glob(&format!(
        "{}/{pattern}",
        glob::Pattern::escape(root.to_str().unwrap())
    ))
    .unwrap()
    .map(|path| {
        path.unwrap()
            .strip_prefix(root)
            .unwrap()
            .display()
            .to_string()
    })
    .collect()
}

/// All pages, such as `docs/guides/backup.md`.
pub fn pages() -> Vec<String> {
    files("docs/*/*.md")
}

/// The anchors that GitHub and mdBook give to the headings of a page.
fn anchors(markdown: &str) -> Vec<String> {
    markdown
        .lines()
        .filter(|line| line.starts_with('#'))
        .map(|line| {
            let mut anchor = line
                .trim_start_matches(['#', ' '])
                .to_lowercase()
                .replace(' ', "-");
            anchor.retain(|c| c.is_alphanumeric() || "-_".contains(c));
            anchor
        })
        .collect()
}

#[test]
fn the_table_of_contents_lists_each_page() {
    let contents = read(&root().join("docs/SUMMARY.md"));
    for page in pages() {
        assert_contains!(contents, &page.replace("docs/", "("));
    }
}

#[test]
fn links_lead_to_existing_files_and_headings() {
    let link = Regex::new(r"\]\(([^):#]*)#?([^):]*)\)").unwrap();
    let mut broken = Vec::new();
    for page in ["*.md", "crates/*.md", "samples/*.md", "docs/**/*.md"]
        .into_iter()
        .flat_map(files)
    {
        let path = root().join(&page);
        for captures in link.captures_iter(&read(&path)) {
            let (text, [file, anchor]) = captures.extract();
            let target = if file.is_empty() {
                path.clone()
            } else {
                path.with_file_name(file)
            };
            let leaves_the_book = file.starts_with("../../");
            if leaves_the_book
                || !target.exists()
                || !(anchor.is_empty() || anchors(&read(&target)).contains(&anchor.to_owned()))
            {
                broken.push(format!("{page}: {text}"));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn messages_and_comments_name_existing_pages() {
    let path =
        Regex::new(r"\bdocs/((getting-started|guides|concepts|reference|internals)/)?[a-z-]+\.md")
            .unwrap();
    let command = Regex::new(r"`fabkube explain ([a-z-]+)`").unwrap();
    let mut topics = BTreeSet::new();
    for file in [
        "src/**/*.rs",
        "crates/*/src/**/*.rs",
        "templates/**/*.*",
        "docs/*/*.md",
    ]
    .into_iter()
    .flat_map(files)
    {
        let text = read(&root().join(&file));
        for page in path.find_iter(&text) {
            assert!(root().join(page.as_str()).exists(), "{file}: {page:?}");
        }
        topics.extend(
            command
                .captures_iter(&text)
                .map(|captures| captures[1].to_owned()),
        );
    }
    let project = Project::empty();
    for topic in topics {
        project.ok(&format!("explain {topic}"));
    }
}
