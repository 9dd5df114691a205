//! `fabkube explain` prints and searches the docs.

use crate::support::{Project, read, root};
use fabkube_diagnostics::Code;

#[test]
fn a_guide_is_printed_without_comments() {
    let said = Project::empty().stdout("explain channels");
    assert_lacks!(said, "<!--");
    assert_lacks!(said, "-->");
    assert_contains!(said, "current.block");
}

#[test]
fn every_code_is_explained() {
    let project = Project::empty();
    let listing = project.stdout("explain");
    assert_eq!(listing.matches(" FK").count(), Code::ALL.len());
    for code in Code::ALL.iter().step_by(9) {
        let one = project
            .run(&["explain", &code.to_string().to_lowercase()])
            .ok()
            .stdout;
        let (heading, text) = one.split_once("\n\n").unwrap();
        assert!(heading.starts_with(&code.to_string()), "{one}");
        assert!(text.ends_with(".\n") && !text.contains("## FK"), "{one}");
    }
}

#[test]
fn each_term_of_the_glossary_is_found() {
    let project = Project::empty();
    let glossary = read(&root().join("docs/reference/glossary.md"));
    let terms: Vec<&str> = glossary
        .lines()
        .filter_map(|line| line.strip_prefix("## "))
        .collect();
    assert!(terms.contains(&"The pipe"));
    for term in terms {
        let said = project.stdout(&format!("explain {term}"));
        assert!(said.starts_with(&format!("## {term}\n")), "{term}: {said}");
    }
}

#[test]
fn one_match_is_printed_with_nothing_of_its_neighbors() {
    let project = Project::empty();
    for (topic, inside, outside) in [
        ("drain machines", "kubectl drain", "CLI pod"),
        (
            "../guides/production.md#drain-a-machine",
            "kubectl drain",
            "CLI pod",
        ),
        ("restart a peer", "rollout restart", "After an outage"),
        ("clusterdomain", "# The DNS domain", "TLS"),
        ("kafka.tolerations", "# tolerations: []", "nodeSelector"),
        ("kafka.resources.requests.cpu", "cpu: 100m", "storage"),
    ] {
        let said = project.stdout(&format!("explain {topic}"));
        assert_contains!(said, inside);
        assert_lacks!(said, outside);
    }
    assert_contains!(
        project.refusal("explain tutoriall"),
        "did you mean `tutorial`"
    );
}

#[test]
fn a_noun_finds_the_heading_with_its_verb() {
    let project = Project::empty();
    assert_eq!(
        project.stdout("explain rollback"),
        project.stdout("explain roll back")
    );
}

#[test]
fn a_synonym_and_a_hyphen_find_the_heading() {
    let project = Project::empty();
    assert_contains!(project.stdout("explain scale"), "## Add a peer\n\nRaise");
    assert_contains!(
        project.stdout("explain connection-profile"),
        "## Connection profiles"
    );
}

#[test]
fn a_task_in_other_words_finds_its_section() {
    let project = Project::empty();
    for (words, heading) in [
        ("create user", "## Add named users\n"),
        ("add org", "## Add an organization\n"),
        ("what is the pipe", "## The pipe\n"),
        ("share private keys", "## Somebody joins\n"),
    ] {
        let said = project.stdout(&format!("explain {words}"));
        assert!(said.starts_with(heading), "{words}: {said}");
    }
}

#[test]
fn the_best_match_is_printed_and_the_next_ones_are_named() {
    let project = Project::empty();
    let ran = project.ok("explain how do I upgrade the version of Fabric");
    assert!(ran.stdout.starts_with("# Upgrade Fabric\n"), "{ran:?}");
    let commands: Vec<_> = ran
        .stderr
        .lines()
        .filter_map(|line| line.strip_prefix("  fabkube "))
        .collect();
    assert_eq!(commands.len(), 5);
    for command in commands {
        assert_eq!(project.stderr(command), "");
    }
}
