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
    let describe = |problem: &Problem| {
        let line = problem.places[0].line().unwrap_or_default();
        format!("{} {line} {}", problem.code, problem.message)
    };
    let engine = Engine::new(&templates).unwrap();
    engine.check(&mut problems);
    if let Some(problem) = problems.iter().next() {
        return Err(describe(problem));
    }
    let scope = peer(json!({ "name": value, "list": ["a", null], "none": null }));
    let template = templates.get("peer/own.yaml.j2").unwrap();
    let variables = Value::from(scope.variables.clone());
    engine
        .render_documents(template, &scope, &variables)
        .map_err(|problem| describe(&problem))?
        .iter()
        .map(|document| Manifest::new(document, template.name.clone(), template.place()))
        .collect()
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
{% macro mark() %}!{% endmacro %}
{% macro json(value) %}[{{ value | tojson }}, {{ [value] }}]{% endmacro %}
whole: [@, "@", '@', {{ peer.name | quote }}, {{ peer.name | replace("!", mark()) }}]
joined: {{ [peer.name, mark()] | join }}
quoted: a {{ [peer.name] | map("quote") | join }} {{ peer.name | quote | trim }}
captured: {{ json(peer.name) }}
json: "{{ peer.name | tojson }}"
inside:
  - <@>
  - "<@>"
  - '<@>'
  - |-
    <@>
  - >-
    <@>
  - {{ block | tojson }}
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
            assert_eq!(object["whole"], json!(vec![&text; 5]));
            assert_eq!(object["joined"], format!("{text}!"));
            assert!(
                object["quoted"]
                    .as_str()
                    .unwrap()
                    .ends_with(&json!(text).to_string())
            );
            assert_eq!(object["captured"], json!([&text, [&text]]));
            assert_eq!(object["json"], json!(text).to_string());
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
fn an_alias_repeats_the_value_of_an_expression() {
    let template = OBJECT.to_owned() + "first: &list {{ peer.list }}\nsecond: *list\n";
    let object = json!(rendered(&template, "").unwrap()[0].to_value());
    assert_eq!(object["first"], json!(["a", null]));
    assert_eq!(object["second"], object["first"]);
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
fn a_value_that_is_not_text_is_an_error_with_its_field() {
    for expression in ["x{{ peer }}", "'{{ peer.list }}'", "{{ peer.none }}x"] {
        let template = format!("{OBJECT}data: {{a: [{expression}]}}");
        assert_fails(
            &template,
            "FK0502 0 the template `peer/own.yaml.j2` does not render valid YAML for `org1-peer0`: \
             `data.a[0]`",
        );
    }
}

/// The field `data` that a template renders with a value.
fn data(template: &str, value: &str) -> serde_json::Value {
    let objects = rendered(&format!("{OBJECT}{template}"), value).unwrap();
    json!(objects[0].to_value()["data"])
}

#[test]
fn expressions_see_the_real_text_of_a_macro() {
    for (expression, expected) in [
        ("stage() == 'prod'", json!(true)),
        ("stage()[1:3]", json!("ro")),
        ("stage() | list | length", json!(4)),
        ("stage().startswith('pr')", json!(true)),
        ("{'prod': 1}.get(stage())", json!(1)),
        ("stage() | tojson | length", json!(6)),
    ] {
        let template = "{% macro stage() %}{{ peer.name }}{% endmacro %}data: {{ @ }}";
        let result = data(&template.replace('@', expression), "prod");
        assert_eq!(result, expected, "{expression}");
    }
}

#[test]
fn indented_text_stays_in_its_block_scalar() {
    let template = "data: |-\n  {{ peer.name | indent(2) }}\n";
    for line_break in ["\n", "\r\n", "\r", "\u{85}", "\u{2028}", "\u{2029}"] {
        let text = "a\n\nkind: b\n---\n c";
        assert_eq!(data(template, &text.replace('\n', line_break)), text);
    }
}

#[test]
fn filters_take_jinjas_arguments() {
    for (expression, expected) in [
        ("peer.name | indent('> ', 1)", "> aa"),
        ("peer.name | replace('a', 'b', count=1)", "ba"),
        ("['a', 1] | tojson | replace(',', ', ')", "[\"a\", 1]"),
    ] {
        let template = format!("data: \"{{{{ {expression} }}}}\"");
        assert_eq!(data(&template, "aa"), expected, "{expression}");
    }
}

#[test]
fn quote_adds_quotes_only_inside_a_text() {
    let template = "data:\n  {{ 'a' | quote }}: echo {{ peer.name | quote }}\n";
    assert_eq!(data(template, "b; c"), json!({"a": "echo \"b; c\""}));
}

#[test]
fn only_the_templates_own_merge_key_merges() {
    let merged = data(
        "data: {a: 0, <<: [{{ {'a': 1, 'b': 1} }}, {b: 2, c: 2}]}",
        "",
    );
    assert_eq!(merged, json!({"a": 0, "b": 1, "c": 2}));

    for template in [
        "data: { {{ peer.name }}: {a: 1} }",
        "{% set map %}{{ {peer.name: {'a': 1} } }}{% endset %}data: {{ map }}",
    ] {
        assert_eq!(data(template, "<<"), json!({"<<": {"a": 1}}));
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
        "peer.nmae | join",
        "peer.nmae | indent",
        "peer.none | b64encode",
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
    assert_fails("a: [\n", "FK0502");
}

#[test]
fn properties_are_escaped_as_java_reads_them() {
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
    assert_eq!(
        canonical("# note\na:   {b: 'x'}\n").unwrap(),
        "a:\n  b: x\n"
    );
    assert!(canonical("a: 1\n---\nb: 2\n").is_err() && canonical("a: [").is_err());
}
