//! Tests of `parse`.

use super::*;
use crate::{YamlContent, YamlNode};
use fabkube_diagnostics::Problems;
use indoc::indoc;
use std::path::Path;

fn parsed(text: &str) -> (Option<YamlNode>, Vec<String>) {
    parsed_as(FileKind::Own, text)
}

fn parsed_as(kind: FileKind, text: &str) -> (Option<YamlNode>, Vec<String>) {
    let mut problems = Problems::new();
    problems.guard_deployment();
    let node = parse_as(kind, Path::new("a.yaml"), text, &mut problems);
    (
        node,
        problems
            .iter()
            .map(|p| format!("{} {} {}", p.code, p.places[0], p.message))
            .collect(),
    )
}

fn problem(text: &str) -> String {
    let (_, problems) = parsed(text);
    assert_eq!(problems.len(), 1, "{problems:?}");
    problems[0].clone()
}

#[test]
fn text_order_and_lines_are_kept() {
    let (node, problems) = parsed(indoc! {"
        b: 010
        a:
          - x
          - 'y'
        c:
    "});
    assert!(problems.is_empty());
    let node = node.unwrap();
    let entries = if let YamlContent::Mapping(entries) = &node.content {
        entries.as_slice()
    } else {
        &[]
    };
    assert_eq!(
        entries
            .iter()
            .filter_map(|(k, _)| k.text())
            .collect::<Vec<_>>(),
        ["b", "a", "c"]
    );
    assert_eq!(node.get("b").unwrap().text(), Some("010"));
    let items = if let YamlContent::Sequence(items) = &node.get("a").unwrap().content {
        items.as_slice()
    } else {
        &[]
    };
    assert_eq!(items[1].place.to_string(), "a.yaml:4");
    assert!(node.get("c").unwrap().is_null());
    assert_eq!(node.get("c").unwrap().place.line(), Some(5));
}

#[test]
fn alias_is_a_copy_with_the_anchor_locations() {
    let (node, problems) = parsed("a: &x\n  k: v\nb: *x\n");
    assert!(problems.is_empty());
    let node = node.unwrap();
    assert!(
        node.get("a")
            .unwrap()
            .has_same_content(node.get("b").unwrap())
    );
    assert_eq!(
        node.get("b").unwrap().get("k").unwrap().place.line(),
        Some(2)
    );
}

#[test]
fn an_empty_file_is_null() {
    for text in ["", "\n", "# nothing\n", "---\n"] {
        assert!(parsed(text).0.unwrap().is_null(), "{text:?}");
        assert!(parsed(text).1.is_empty(), "{text:?}");
    }
}

#[test]
fn text_after_the_first_value_is_reported_with_its_line() {
    for (text, line) in [
        ("a: 1\n---\nb: 2\n", 2),
        ("a: 1\n---\nb: [\n", 2),
        ("a: 1\n---\n---\nb: 2\n", 3),
        ("a: 1\n--- # remark\n# more\n''\n", 2),
        ("---\n---\nb: 2\n", 2),
        ("a: 1\n...\nb: 2\n", 3),
        (" a: 1\nb: 2\n", 2),
        ("{}\n\nb: 2\n", 3),
        ("[1]\n[2]\n", 2),
        ("{\"a\": 1}\nend\n", 2),
    ] {
        for (kind, code) in [(FileKind::Own, "FK1200"), (FileKind::Fabric, "FK0109")] {
            let (node, problems) = parsed_as(kind, text);
            assert!(node.is_some(), "{text:?}");
            let expected = format!("{code} a.yaml:{line} ");
            assert!(
                problems.concat().starts_with(&expected),
                "{text:?}: {problems:?}"
            );
        }
    }
}

#[test]
fn comments_and_empty_documents_at_the_end_need_no_message() {
    for rest in [
        "---\n",
        "...\n",
        "---\n# end\n",
        "--- # end",
        "---\n---\n...\n# end\n",
    ] {
        assert_eq!(parsed(&format!("a: 1\n{rest}")).1, [""; 0], "{rest:?}");
    }
}

#[test]
fn a_placeholder_is_reported_at_any_depth() {
    for value in ["{{ x }}", "{c: {{ .Values.x }} }", "[{{x}}]", "{[x]: 1}"] {
        assert!(problem(&format!("a: 1\nb: {value}\n")).starts_with("FK1200 a.yaml:2 a key is"));
    }
    assert!(parsed("a: '{{ x }}'").1.is_empty());
}

#[test]
fn a_word_that_becomes_a_tag_or_an_anchor_is_reported() {
    for value in [
        "!secret",
        "&secret",
        "!include other.yaml",
        "!merge [x]",
        "!!Pa55",
    ] {
        let text = format!("a: 1\nb: {value}\nc: 3\n");
        assert!(problem(&text).starts_with("FK1200 a.yaml:2"), "{value}");
        assert!(parsed_as(FileKind::Fabric, &text).1.is_empty());
    }
    assert!(
        parsed("a: !!str 1\nb: &b ''\nc: !!map {}\nd: &d\ne: *d\n")
            .1
            .is_empty()
    );
}

#[test]
fn binary_values_are_decoded() {
    let node = parsed("a: !!binary |\n  TcO8bmNo\n  ZW4=\n").0.unwrap();
    assert_eq!(node.get("a").unwrap().text(), Some("München"));
    for invalid in ["/w==", "a*b"] {
        assert!(problem(&format!("a: !!binary {invalid}")).contains("`!!binary`"));
    }
}

#[test]
fn a_line_end_of_go_cannot_hide_a_key() {
    for end in ["\u{85}", "\u{2028}", "\u{2029}"] {
        for line in [
            "# remark_b: 2",
            "b: 2_c: 3",
            "b: x_y",
            "b: |\n  x",
            "b: 'é' #_c: 3",
        ] {
            let text = format!("a: 'é_'\n{line}_d: 4\n").replace('_', end);
            assert!(problem(&text).contains("invisible character"), "{text:?}");
        }
        let (node, problems) = parsed(&"# remark_ # more_\na: x_\nb: \"é_y\"\n".replace('_', end));
        assert!(problems.is_empty(), "{problems:?}");
        assert_eq!(node.unwrap().get("a").unwrap().text(), Some("x"));
    }
}

#[test]
fn invalid_yaml_is_reported_with_its_line() {
    assert!(problem("a: 1\nb: [1, 2\n").starts_with("FK0101 a.yaml:2"));
    assert!(problem("a: 1\n\tb: 2\n").starts_with("FK0101 a.yaml:2"));
    assert!(
        problem("a: 1\nb: \u{7}\n").ends_with("2 invalid YAML: unexpected character: `\\u{7}'")
    );
}

#[test]
fn an_alias_needs_its_anchor_above() {
    assert_eq!(
        problem("a: 1\nb: *nope\n"),
        "FK0111 a.yaml:2 unknown anchor: `*nope` needs `&nope` above it"
    );
    assert!(problem("a: &a\n  b: *a\n").starts_with("FK0111 a.yaml:2"));
}

#[test]
fn crlf_is_accepted() {
    let (node, problems) = parsed("a: |\r\n  x\r\n  y\r\nb: z\r\n");
    assert!(problems.is_empty());
    let node = node.unwrap();
    assert_eq!(node.get("a").unwrap().text(), Some("x\ny\n"));
    assert_eq!(node.get("b").unwrap().text(), Some("z"));
}

#[test]
fn final_block_scalar_ends_with_a_newline_only_if_the_file_does() {
    for (text, wanted) in [
        ("a: |\n  x\n", "x\n"),
        ("a: |\n  x", "x"),
        ("a: >\n  x\n  y", "x y"),
        ("a: |\n  x\n# end", "x\n"),
    ] {
        assert_eq!(
            parsed(text).0.unwrap().get("a").unwrap().text(),
            Some(wanted),
            "{text:?}"
        );
    }
}

#[test]
fn exponential_alias_expansion_is_rejected() {
    let mut text = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for i in 1..10 {
        let last = format!("*a{}", i - 1);
        text.push_str(&format!("a{i}: &a{i} [{}]\n", vec![last; 10].join(", ")));
    }
    assert!(problem(&text).contains("over a million values"));
}

#[test]
fn a_file_that_is_too_deep_is_refused() {
    for text in [
        "[".repeat(100_000),
        "{a: ".repeat(100_000),
        "- ".repeat(100_000),
    ] {
        assert!(problem(&text).starts_with("FK0101"));
    }
    let mut text = String::from("a0: &a0 [x]\n");
    for i in 1..200 {
        text.push_str(&format!("a{i}: &a{i} [*a{}]\n", i - 1));
    }
    assert!(problem(&text).contains("levels deep"));
}

#[test]
fn what_go_reads_is_read() {
    let clean = parsed("a:\n  b: [x, \"y z\"]\n").0.unwrap();
    for text in [
        "a:\n  b:\t[x, \"y z\"]\n",
        "a:\n  b: [\n    x, \"y z\"\n  ]\n",
        "a:\n  b: [\nx, \"y\nz\"\n]\n",
        "{\n\ta:\t{b:\t[x, \"y z\"]}\n}",
    ] {
        assert!(parsed(text).0.unwrap().has_same_content(&clean), "{text:?}");
    }
}

#[test]
fn only_an_omitted_value_has_no_text() {
    let node = parsed("a:\nb: ~\nc: &c\nd: {e: , f}\n").0.unwrap();
    let text = |node: &YamlNode, key| match &node.get(key).unwrap().content {
        YamlContent::Scalar(scalar) => scalar.text.clone(),
        _ => unreachable!(),
    };
    assert_eq!(["a", "b", "c"].map(|key| text(&node, key)), ["", "~", ""]);
    assert_eq!(
        ["e", "f"].map(|key| text(node.get("d").unwrap(), key)),
        ["", ""]
    );
}

#[test]
fn columns_count_characters() {
    let node = parsed("# é\n{é: 日本, b: x}\n").0.unwrap();
    let place = &node.get("b").unwrap().place;
    assert_eq!((place.line(), place.columns()), (Some(2), 11..12));
}

#[test]
fn a_no_break_space_is_named_where_it_is_no_text() {
    for line in [
        "__b: 1",
        "  _b: 1",
        "b_: 1",
        "\"b_c\": 1",
        "b:_1",
        "b:_1\nc: 2",
        "b:_\n  c: 2",
        "b: _1",
        "b: 1_",
        "b: 1_# remark",
        "b:_&b\n  c: 2",
        "b: [x,_y]",
        "b: {c:_1}",
        "b: *x_",
        "_",
        "_# remark",
    ] {
        for first_line in ["a: 1", "a:", "a: 'x'"] {
            let text = format!("{first_line}\n{line}\n").replace('_', "\u{a0}");
            let problem = problem(&text);
            assert!(
                problem.starts_with("FK0101 a.yaml:2 this line has a no-break"),
                "{text:?}: {problem}"
            );
        }
    }
    for item in ["-_x", "- b:_x", "-_b: x"] {
        assert!(problem(&format!("a:\n{item}\n").replace('_', "\u{a0}")).contains("U+00A0"));
    }
}

#[test]
fn a_no_break_space_stays_in_comments_and_texts() {
    let text = "#_a:_b\na: note_:_x #_\nb: '_x'\nc: |\n  _x:_y\nd:\n- 10_km\n";
    let node = parsed(&text.replace('_', "\u{a0}")).0.unwrap();
    let text = |key| {
        node.get(key)
            .unwrap()
            .text()
            .unwrap()
            .replace('\u{a0}', "_")
    };
    assert_eq!(["a", "b", "c"].map(text), ["note_:_x", "_x", "_x:_y\n"]);
}

#[test]
fn the_bytes_of_aliases_are_limited() {
    // The value and the copy of its anchor count, too.
    let aliases = |count| format!("[&a {}{}]", "x".repeat(1 << 20), ", *a".repeat(count));
    assert!(parsed(&aliases(61)).1.is_empty());
    assert!(problem(&aliases(62)).ends_with("or 64 MiB"));
}
