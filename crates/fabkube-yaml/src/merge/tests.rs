//! Tests of `merge`.

use super::*;
use crate::YamlNode;
use crate::parse::parse;
use fabkube_diagnostics::Problems;
use std::path::Path;

const DIALECTS: [Dialect; 4] = [
    Dialect::GoYamlV2,
    Dialect::GoYamlV2Structs,
    Dialect::GoYamlV4,
    Dialect::Strict,
];

fn merged(text: &str, dialect: Dialect) -> (YamlNode, Vec<String>) {
    let mut problems = Problems::new();
    let node = parse(Path::new("c.yaml"), text, &mut problems)
        .unwrap()
        .apply_merges(dialect, &mut problems);
    (
        node,
        problems
            .iter()
            .map(|p| format!("{} {} {}", p.code, p.places[0], p.message))
            .collect(),
    )
}

fn at<'n>(node: &'n YamlNode, path: &str) -> Option<&'n str> {
    path.split('.')
        .try_fold(node, |n, key| n.get(key))
        .and_then(YamlNode::text)
}

const AFTER: &str = "d: &d\n  t: 2s\n  s: same\nx:\n  t: 9s\n  s: same\n  <<: *d\n";

#[test]
fn a_merge_after_a_key_overrides_it_in_fabric_2() {
    let (node, problems) = merged(AFTER, Dialect::GoYamlV2);
    assert_eq!(at(&node, "x.t"), Some("2s"));
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(
        problems[0].starts_with("FK0108 c.yaml:7 `<<` overrides the `t` above it"),
        "{problems:?}"
    );
}

#[test]
fn a_key_wins_over_every_merge_in_fabric_3() {
    for dialect in [Dialect::GoYamlV4, Dialect::Strict] {
        let (node, problems) = merged(AFTER, dialect);
        assert_eq!(at(&node, "x.t"), Some("9s"));
        assert!(problems.is_empty(), "{problems:?}");
    }
}

#[test]
fn a_merge_above_a_key_reads_the_same_everywhere() {
    for dialect in DIALECTS {
        let (node, problems) = merged("d: &d {t: 2s, u: 1}\nx:\n  <<: *d\n  t: 9s\n", dialect);
        assert_eq!(
            (at(&node, "x.t"), at(&node, "x.u")),
            (Some("9s"), Some("1"))
        );
        assert!(problems.is_empty(), "{problems:?}");
        assert!(node.get("x").unwrap().get("<<").is_none());
    }
}

#[test]
fn first_map_in_a_merge_list_wins() {
    for dialect in DIALECTS {
        let (node, _) = merged(
            "a: &a {k: a}\nb: &b {k: b, l: b}\nx: {<<: [*a, *b]}\n",
            dialect,
        );
        assert_eq!((at(&node, "x.k"), at(&node, "x.l")), (Some("a"), Some("b")));
    }
}

#[test]
fn nested_merges_include_both_maps() {
    for dialect in DIALECTS {
        let (node, _) = merged(
            "a: &a {k: a, m: a}\nb: &b {<<: *a, k: b}\nx: {<<: *b}\n",
            dialect,
        );
        assert_eq!((at(&node, "x.k"), at(&node, "x.m")), (Some("b"), Some("a")));
    }
}

#[test]
fn merges_are_shallow_except_into_yaml_v2_structs() {
    let text = "a: &a {ca: {x: 1, y: 1}}\no: {<<: *a, ca: {y: 2}}\n";
    for (dialect, x) in [
        (Dialect::GoYamlV2, None),
        (Dialect::GoYamlV4, None),
        (Dialect::Strict, None),
        (Dialect::GoYamlV2Structs, Some("1")),
    ] {
        let (node, _) = merged(text, dialect);
        assert_eq!(
            (at(&node, "o.ca.x"), at(&node, "o.ca.y")),
            (x, Some("2")),
            "{dialect:?}"
        );
    }
}

#[test]
fn the_last_duplicate_key_wins_in_fabric_2() {
    let (node, problems) = merged("a: {x: 1}\nb: 1\na: {y: 2}\n", Dialect::GoYamlV2);
    assert_eq!((at(&node, "a.x"), at(&node, "a.y")), (None, Some("2")));
    assert_eq!(
        problems,
        ["FK0107 c.yaml:3 duplicate key `a`: the last value is used"]
    );
    let (node, _) = merged("a: {x: 1}\na: {y: 2}\n", Dialect::GoYamlV2Structs);
    assert_eq!((at(&node, "a.x"), at(&node, "a.y")), (Some("1"), Some("2")));
    let (node, _) = merged("a: {x: 1}\na:\n", Dialect::GoYamlV2Structs);
    assert!(node.get("a").unwrap().is_null());
}

#[test]
fn a_duplicate_key_is_an_error_in_fabric_3() {
    for dialect in [Dialect::GoYamlV4, Dialect::Strict] {
        assert_eq!(
            merged("a: 1\na: 1\n", dialect).1,
            ["FK0106 c.yaml:2 duplicate key `a`"]
        );
        assert_eq!(
            merged("a: &a {}\nx:\n  <<: *a\n  <<: *a\n", dialect).1,
            ["FK0106 c.yaml:4 duplicate key `<<`"]
        );
    }
}

#[test]
fn only_a_bare_merge_key_merges() {
    let (node, problems) = merged("a: &a {k: 1}\nx: {'<<': *a}\n", Dialect::GoYamlV2);
    assert!(problems.is_empty());
    assert_eq!(at(&node, "x.<<.k"), Some("1"));
}

#[test]
fn merge_accepts_only_maps() {
    for dialect in [Dialect::GoYamlV2, Dialect::GoYamlV4] {
        for text in ["x: {<<: 1}\n", "x: {<<: [{}, 1]}\n", "x: {<<: }\n"] {
            assert_eq!(
                merged(text, dialect).1,
                ["FK0111 c.yaml:1 `<<` can merge only maps"]
            );
        }
    }
}
