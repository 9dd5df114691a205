//! The generated pages in docs/ match the program.

use crate::support::{compare_with_file, root};

#[test]
fn cli_reference_matches_help() {
    compare_with_file(&root().join("docs/cli.md"), &fabkube::cli::reference());
}

#[test]
fn values_reference_matches_embedded_defaults() {
    compare_with_file(
        &root().join("docs/values.md"),
        &fabkube::cli::values_reference(),
    );
}

#[test]
fn problems_reference_lists_every_code() {
    compare_with_file(
        &root().join("docs/problems.md"),
        &fabkube::cli::problems_reference(),
    );
}
