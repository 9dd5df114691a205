//! Tests that render a user's template.

use super::*;
use crate::scope::variable;
use crate::supplied::SuppliedValues;
use crate::{Manifest, ScopeKind};
use fabkube_fs::testing::plain_path;
use serde_json::json;

fn with_own(text: &str) -> Templates {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("peer/own.yaml.j2");
    fabkube_fs::testing::write(&path, text.as_bytes()).unwrap();
    Templates::load(&plain_path(dir.path()), &mut Problems::new()).unwrap()
}

fn peer(value: serde_json::Value) -> Scope {
    Scope {
        kind: ScopeKind::Peer,
        name: "org1-peer0".into(),
        namespace: "fabric".into(),
        variables: [("peer", variable(value))].into(),
        supplied_values: SuppliedValues::default(),
    }
}

/// The objects that a user's template renders with a value, or the first problem.
fn rendered(text: &str, value: &str) -> Result<Vec<Manifest>, String> {
    let templates = with_own(text);
    let mut problems = Problems::new();
    let first = |problems: &Problems| {
        let problem = problems.iter().next().unwrap();
        let line = problem.places[0].line().unwrap_or_default();
        format!("{} {line} {}", problem.code, problem.message)
    };
    let engine = Engine::new(&templates, &[]).unwrap();
    engine.check(&mut problems);
    if !problems.is_empty() {
        return Err(first(&problems));
    }
    let scope = peer(json!({ "name": value, "list": ["a", null], "none": null }));
    let template = templates.get("peer/own.yaml.j2").unwrap();
    let variables = Value::from(scope.variables.clone());
    let objects = engine.render_objects(template, &scope, &variables, &mut problems);
    if problems.is_empty() {
        Ok(objects.into_iter().map(|object| object.manifest).collect())
    } else {
        Err(first(&problems))
    }
}

#[track_caller]
fn assert_fails(text: &str, start: &str) {
    let problem = rendered(text, "n").unwrap_err();
    assert!(problem.starts_with(start), "{problem}");
}

const OBJECT: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\n";

#[test]
fn hostile_text_is_read_back_from_each_position() {
    const PIECES: [&str; 18] = [
        "\"",
        "'",
        "\n",
        ": ",
        " #",
        "\n---\n",
        "{{ peer }}",
        "- 1",
        "yes",
        "1e3",
        ", ]}",
        "\\",
        "|-",
        "*a",
        "~",
        "\u{85}\u{2028}\u{7f}\t",
        "\u{F8FF}",
        "012345678901234567890V",
    ];
    let template = OBJECT.to_owned()
        + r#"{% set block %}<@>{% endset %}
whole: [@, "@", '@']
inside:
  - <@>
  - "<@>"
  - '<@>'
  - |-
    <@>
  - >-
    <@>
  - {{ block }}
  - {{ block | string }}
  - {{ block ~ "" }}
keys: { @: [<@>], <@>: 1 } # @
sums: [{{ block | sha256 }}, {{ ("<" ~ peer.name ~ ">") | sha256 }}]
"#;
    let template = template.replace('@', "{{ peer.name }}");
    for first in PIECES {
        for second in PIECES {
            let text = format!("{first}{second}");
            let inside = format!("<{text}>");
            let objects = rendered(&template, &text).unwrap();
            assert_eq!(objects.len(), 1);
            let object = json!(objects[0].to_value());
            assert_eq!(object["whole"], json!(vec![&text; 3]));
            assert_eq!(object["inside"], json!(vec![&inside; 8]));
            assert_eq!(object["keys"], json!({&text: [&inside], &inside: 1}));
            assert_eq!(object["sums"][0], object["sums"][1]);
        }
    }
}

#[test]
fn only_a_whole_unquoted_expression_keeps_its_type() {
    let template = OBJECT.to_owned()
        + "list:\n- {{ 1 }}\n- '{{ 1 }}'\n- {{ 1 }}.{{ 10 }}\n- |- # note\n  {{ true }}\n\
           - {{ [1] | tojson }}\n- \"{{ [1] | tojson }}\"\n";
    let object = json!(rendered(&template, "").unwrap()[0].to_value());
    assert_eq!(object["list"], json!([1, "1", "1.10", "true", [1], "[1]"]));
}

#[test]
fn jinjas_and_helms_idioms_give_text() {
    let template = OBJECT.to_owned()
        + "{% set block %}a{{ peer.name }}{% endset %}list:\n- {{ block | upper }}\n\
           - {{ 80 | quote }}\n- a{{ '-tls' if false }}\n";
    let object = json!(rendered(&template, "b").unwrap()[0].to_value());
    assert_eq!(object["list"], json!(["AB", "80", "a"]));
}

#[test]
fn a_value_that_is_not_text_and_a_broken_token_are_errors_with_their_field() {
    for expression in [
        "x{{ peer }}",
        "'{{ peer.list }}'",
        "{{ peer.none }}x",
        "{{ block[:9] | safe }}",
        "{{ block[-1:] | safe }}",
    ] {
        let template = format!(
            "{OBJECT}{{% set block %}}{{{{ 1 }}}}{{% endset %}}data: {{a: [{expression}]}}"
        );
        assert_fails(
            &template,
            "FK0502 0 the template `peer/own.yaml.j2` cannot write `data.a[0]`",
        );
    }
}

#[test]
fn only_helms_expressions_are_translated() {
    for line in [
        "{{ .Values.a }}",
        "{{- toYaml $.Values.a }}",
        "a: {{.Release.Name}}",
    ] {
        assert!(helm::equivalent(line).is_some(), "{line}");
    }
    for line in [
        "{{ .Value }} .Values",
        "{{ .Labels.SortedPairs.Values }}",
        "{{workflow.name}}",
    ] {
        assert!(helm::equivalent(line).is_none(), "{line}");
    }
}

#[test]
fn whole_values_and_macro_output_are_embedded() {
    let template = format!(
        "{{% macro pair(name) %}}{{a: {{{{ name }}}}}}{{% endmacro %}}{OBJECT}data: {{{{ \
         pair(peer.name) }}}}\nlist: {{{{ peer.list }}}}\n"
    );
    let objects = rendered(&template, "n").unwrap();
    assert_eq!(objects[0].to_value()["data"]["a"], "n");
    assert!(
        objects[0].text().contains("list:\n  - a\n  - null\n"),
        "{}",
        objects[0].text()
    );
}

#[test]
fn undefined_values_are_errors_at_their_line() {
    for expression in [
        "peer.nmae",
        "nobody",
        "peer.none.more",
        "peer.list[7]",
        "peer.nmae is none",
        "peer.nmae is not none",
    ] {
        let template = format!("{OBJECT}data: {{{{ {expression} }}}}\n");
        assert_fails(&template, "FK0501 4 ");
    }
    assert_fails(&format!("{OBJECT}data: {{{{ peer.name\n"), "FK0501");
    assert_fails("{% include \"peer/_nothing.j2\" %}", "FK0501");
}

#[test]
fn a_template_can_render_no_object_or_several() {
    assert!(
        rendered("{% if peer.none %}kind: x{% endif %}\n# nothing\n", "n")
            .unwrap()
            .is_empty()
    );
    let two = format!("{OBJECT}---\n{}", OBJECT.replace("name: x", "name: y"));
    assert_eq!(rendered(&two, "n").unwrap().len(), 2);
    assert_fails("kind: ConfigMap\n", "FK0503");
    assert_fails("- a\n", "FK0503");
    assert_fails("a: [\n", "FK0502");
}

#[test]
fn properties_are_escaped_as_java_reads_them() {
    let environment = Environment::new();
    let properties = |map: &Value| properties(&environment.empty_state(), map);
    let text = |map: serde_json::Value| properties(&variable(map)).unwrap();
    assert_eq!(
        text(json!({"a.b": "x=y:z #", "b": "1"})),
        "a.b=x=y:z #\nb=1\n"
    );
    assert_eq!(
        text(json!({"a b:c": " x\\\n\u{fc}\u{1f600}"})),
        "a\\ b\\:c=\\ x\\\\\\n\\u00fc\\ud83d\\ude00\n"
    );
    assert!(properties(&Value::from(1)).is_err());
}

#[test]
fn canonical_drops_comments_and_formatting() {
    let environment = Environment::new();
    let canonical = |text| canonical(&environment.empty_state(), text);
    assert_eq!(
        canonical("# note\na:   {b: 'x'}\n").unwrap(),
        "a:\n  b: x\n"
    );
    assert!(canonical("a: 1\n---\nb: 2\n").is_err() && canonical("a: [").is_err());
}
