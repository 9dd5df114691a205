//! The generated pages in docs/ match the program.

use crate::support::{compare_with_file, root};
use fabkube_diagnostics::Code;

#[test]
fn cli_reference_matches_help() {
    compare_with_file(
        &root().join("docs/reference/cli.md"),
        &fabkube::cli::reference(),
    );
}

#[test]
fn values_reference_matches_embedded_defaults() {
    compare_with_file(
        &root().join("docs/reference/values.md"),
        &fabkube::cli::values_reference(),
    );
}

#[test]
fn problems_reference_explains_every_code() {
    let page = std::fs::read_to_string(root().join("docs/reference/problems.md")).unwrap();
    let headings: Vec<&str> = page
        .lines()
        .filter_map(|line| line.strip_prefix("## ")?.split(':').next())
        .collect();
    let codes: Vec<String> = Code::ALL
        .iter()
        .map(|code| format!("{code} ({})", code.severity()))
        .collect();
    assert_eq!(headings, codes);
}
