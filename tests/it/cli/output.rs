//! `-o`, which takes a format in some commands, and a file in others.

use crate::support::Project;

#[test]
fn a_format_is_no_name_for_a_file() {
    let project = Project::sample_with_stores();
    let ran = project.fabkube("channel genesis -o json");
    assert_contains!(ran.stderr, "write `./json`");
    assert!(ran.code != 0 && !project.join("json").exists());
    project.ok("channel genesis -o ./json");
}
