//! After a slip of one character or line in values.yaml, each setting is either read or reported.

use crate::support::Project;
use fabkube_diagnostics::Problems;
use fabkube_project::{load_values, test_sampling};
use fastrand::Rng;
use indoc::indoc;

/// Each setting has a line of its own, and a value with a word that no default has.
const VALUES: &str = indoc! {"
    network: {name: zebra0}
    namespaces:
      name: zebra1
    defaults:
      podAnnotations:
        team: zebra2
      nodeSelector: {disk: 'zebra3'}
    image:
      pullSecrets:
        - zebra4
    orgs:
      org1.example.com:
        name: \"zebra5\"
    custom:
      note: |
        zebra6
    clusterDomain: zebra7
"};

/// `#` is missing, because a comment is the way to switch a setting off.
const CHARACTERS: &str = " \t\n\r:-,'\"{}[]&*!|>?%@`.x\u{a0}\u{85}\u{2028}\u{feff}";
const LINES: [&str; 9] = [
    "---", "---\n---", "...", "{}", "[]", "", "x", "- x", "{{ x }}",
];

/// The values with one slip, which spares the letters of the words that identify the settings.
fn with_slip(rng: &mut Rng) -> String {
    let mut text = VALUES.to_owned();
    let line_starts = VALUES.match_indices('\n').map(|(index, _)| index + 1);
    let line_start = rng
        .choice([0].into_iter().chain(line_starts).collect::<Vec<_>>())
        .unwrap();
    let is_in_word = |index: usize| {
        let mut words = VALUES.match_indices("zebra");
        words.any(|(start, _)| (start + 1..start + 6).contains(&index))
    };
    let index = std::iter::repeat_with(|| rng.usize(..VALUES.len()))
        .find(|index| !is_in_word(*index))
        .unwrap();
    let character = rng.choice(CHARACTERS.chars().collect::<Vec<_>>()).unwrap();

    match rng.u8(..4) {
        0 => text.insert_str(line_start, &format!("{}\n", rng.choice(LINES).unwrap())),
        1 => text.insert(line_start, if rng.bool() { ' ' } else { character }),
        2 if !is_in_word(index + 1) => drop(text.remove(index)),
        _ => text.insert(index, character),
    }
    text
}

#[test]
fn each_setting_is_read_or_reported() {
    let project = Project::empty();
    let files = fabkube_project::Project::in_dir(project.path());
    let read_or_report = |text: &str| {
        project.write("values.yaml", text);
        let mut problems = Problems::new();
        problems.guard_deployment();
        let values = load_values(&files, &mut problems);
        problems
            .is_empty()
            .then(|| format!("{:?}", values.unwrap().settings))
    };
    assert!(read_or_report(VALUES).is_some());

    for seed in test_sampling::seeds(test_sampling::size(300, 3000)) {
        let text = with_slip(&mut Rng::with_seed(seed));
        let Some(settings) = read_or_report(&text) else {
            continue;
        };
        for word in (0..8).map(|number| format!("zebra{number}")) {
            assert!(
                settings.contains(&word),
                "seed {seed} drops {word}:\n{text}"
            );
        }
    }
}

#[test]
fn other_commands_than_deployments_warn_of_skipped_text() {
    let project = Project::sample_with_stores();
    project.append(
        "values.yaml",
        "custom: {a: {{ x }} }\n---\nmutualTls: true\n",
    );
    assert_count!(project.stderr("show"), "warning[FK1200]", 2);
    let refusal = project.refusal("render");
    assert_count!(refusal, "error[FK1200]", 2);
    assert_lacks!(refusal, "warning[FK1200]");
}
