//! Input that is not in the repository stays out of the report, and so do Secrets.

use super::Pair;
use crate::support::Project;

const FORMATS: [&str; 3] = ["text", "json", "markdown"];

#[test]
fn shared_settings_are_named_but_not_quoted() {
    let pair = Pair::sample();
    pair.head.append("values.yaml", "peer: {logSpec: fatal}\n");
    pair.head.write(
        "templates/network/login.yaml.j2",
        "apiVersion: example.com/v1\nkind: Login\nmetadata: {name: db}\nspec: {pin: {{ custom.pin }}}\n",
    );
    let outside = Project::empty().with_values("custom: {pin: hunter2-of-file}");
    let file = outside.join("own.yaml").display().to_string();

    for (options, name) in [
        (
            "--set custom.pin=hunter2-of-option".to_owned(),
            "--set custom.pin".to_owned(),
        ),
        (format!("-f {file}"), format!("-f {file}")),
    ] {
        let text = pair.diff(&options).ok().stdout;
        assert_contains!(text.lines().next().unwrap(), &format!("`{name}`"));
        assert_contains!(text, "env[FABRIC_LOGGING_SPEC].value\n");
        assert_contains!(text, "+ spec.pin\n");
        for format in FORMATS {
            let report = pair.diff(&format!("{options} -o {format}")).ok().stdout;
            assert_lacks!(report, "hunter2");
            assert_lacks!(report, "fatal");
        }
    }
}

#[test]
fn a_problem_does_not_quote_a_shared_value() {
    let pair = Pair::sample();
    let ran = pair.diff("--set peer.storage.size=hunter2").wrong();
    assert_contains!(ran.stdout, "--set peer.storage.size");
    assert_lacks!(ran.stdout + &ran.stderr, "hunter2");

    // The help suggests a command with the user's options.
    pair.base.append("values.yaml", "peeer: {}\n");
    let report = pair.diff("--set custom.word=hunter2").stdout;
    assert_contains!(report, "fabkube plan --set ...");
    assert_lacks!(report, "hunter2");
}

#[test]
fn a_secret_shows_neither_its_content_nor_a_digest() {
    let pair = Pair::sample();
    pair.head
        .append("values.yaml", "couchdb: {user: hunter2-of-file}\n");
    assert_contains!(pair.diff("").ok().stdout, "    data.username\n");
    for format in FORMATS {
        let report = pair.diff(&format!("-o {format}")).ok().stdout;
        let is_digest =
            |word: &str| word.len() >= 20 && word.chars().all(|c| c.is_ascii_hexdigit());
        assert!(
            !report.split(|c: char| !c.is_alphanumeric()).any(is_digest),
            "{report}"
        );
        assert_lacks!(report, "hunter2");
        assert_contains!(report, "its pod changes: login");
    }
}
