//! Tests of `read`.

use super::*;
use crate::{Dialect, OrderedMap, Spanned, Value, parse, to_text};
use fabkube_diagnostics::{Problem, Problems};
use indoc::indoc;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;

#[derive(Deserialize, Default, Debug)]
#[serde(default, rename_all = "PascalCase")]
struct Org {
    name: Spanned<String>,
    count: u32,
    enable: bool,
    kind: Kind,
    hosts: Vec<Spanned<String>>,
    inner: Option<Spanned<Inner>>,
    policies: OrderedMap<Spanned<String>>,
    sizes: BTreeMap<String, i64>,
    free: Option<Value>,
}

#[derive(Deserialize, Default, Debug, PartialEq)]
enum Kind {
    #[default]
    Peer,
    Orderer,
}

#[derive(Deserialize, Default, Debug)]
#[serde(default)]
struct Inner {
    x: Option<i64>,
}

const CRYPTOGEN: Rules = Rules {
    on_unknown_key: OnUnknownKey::Warn,
    dialect: Dialect::GoYamlV2Structs,
    ..Rules::STRICT
};
const CONFIGTX: Rules = Rules {
    key_matching: KeyMatching::AnyCase,
    on_unknown_key: OnUnknownKey::Error,
    typing: Typing::Weak,
    dialect: Dialect::GoYamlV2,
    examples: &[],
    help_by_unknown_key: &[],
};

/// The value, and the problems with their first place and their help.
fn get<T: DeserializeOwned>(text: &str, rules: Rules) -> (Option<T>, Vec<String>) {
    let mut problems = Problems::new();
    let node = parse(std::path::Path::new("o.yaml"), text, &mut problems)
        .unwrap()
        .apply_merges(rules.dialect, &mut problems);
    let value = read(&node, rules, &mut problems);
    let line = |p: &Problem| {
        format!(
            "{} {} {} | {}",
            p.code,
            p.places[0],
            p.message,
            p.help.clone().unwrap_or_default().text_without_options()
        )
    };
    (value, problems.iter().map(line).collect())
}

fn org(text: &str, rules: Rules) -> (Org, Vec<String>) {
    let (value, problems) = get(text, rules);
    (value.unwrap(), problems)
}

#[test]
fn values_keep_their_locations_and_maps_their_order() {
    let text = indoc! {"
        Name: 1.10
        Hosts:
          - a
          - b
        Inner:
          x: 010
        Policies:
          Z: z
          A: a
        Kind: Orderer
    "};
    let (org, problems) = org(text, CRYPTOGEN);
    assert!(problems.is_empty(), "{problems:?}");
    assert_eq!(
        (org.name.as_str(), org.name.place.line()),
        ("1.10", Some(1))
    );
    assert_eq!(org.hosts[1].place.to_string(), "o.yaml:4");
    let inner = org.inner.unwrap();
    assert_eq!((inner.x, inner.place.line()), (Some(8), Some(6)));
    assert_eq!(
        org.policies
            .iter()
            .map(|(k, v)| format!("{k}{}{v}", k.place))
            .collect::<Vec<_>>(),
        ["Zo.yaml:8z", "Ao.yaml:9a"]
    );
    assert_eq!(org.kind, Kind::Orderer);
}

#[test]
fn every_invalid_value_is_reported() {
    let text = indoc! {"
        Name: [a]
        Count: x
        Enable: '1'
        Kind: Client
        Hosts: a
        Inner: 5
        Sizes: {a: '5', b: 7}
        Policies: {x: {}}
    "};
    let (org, problems) = org(text, CRYPTOGEN);
    assert_eq!(
        org.sizes,
        BTreeMap::from([("a".into(), 0), ("b".into(), 7)])
    );
    assert_eq!(
        problems,
        [
            "FK0103 o.yaml:1 `Name` must be a string, but it is a list | ",
            "FK0103 o.yaml:2 `Count` must be a whole number from 0 to 4294967295, but it is `x` | ",
            "FK0103 o.yaml:3 `Enable` must be true or false, but it is the string `1` | remove \
             the quotes",
            "FK0103 o.yaml:4 `Kind` must be `Peer` or `Orderer`, but it is `Client` | ",
            "FK0103 o.yaml:5 `Hosts` must be a list, but it is `a` | write `Hosts: [a]`",
            "FK0103 o.yaml:6 `Inner` must be a map, but it is `5` | ",
            "FK0103 o.yaml:7 `Sizes.a` must be a whole number, but it is the string `5` | remove \
             the quotes",
            "FK0103 o.yaml:8 `Policies.x` must be a string, but it is a map | ",
        ]
    );
}

#[test]
fn unknown_key_is_reported_with_its_path() {
    let (_, problems) = org(
        indoc! {"
            Inner:
              y: 1
            name: x
            Host: [a]
            Zzz: 1
        "},
        CRYPTOGEN,
    );
    assert_eq!(
        problems,
        [
            "FK0105 o.yaml:3 unknown key `name` | write `Name`, or move this into an existing \
             `Name`: keys are case-sensitive",
            "FK0105 o.yaml:4 unknown key `Host` | did you mean `Hosts`?",
            "FK0105 o.yaml:5 unknown key `Zzz` | known keys: `Name`, `Count`, `Enable`, `Kind`, \
             `Hosts`, `Inner`, `Policies`, `Sizes`, `Free`",
            "FK0105 o.yaml:2 unknown key `Inner.y` | known keys: `x`",
        ]
    );
    let (_, problems) = org("Foo: 1\n", CONFIGTX);
    assert_eq!(
        problems,
        [
            "FK0104 o.yaml:1 unknown key `Foo` | known keys: `Name`, `Count`, `Enable`, `Kind`, \
             `Hosts`, `Inner`, `Policies`, `Sizes`, `Free`"
        ]
    );
    assert!(
        org(
            "Foo: 1\n",
            Rules {
                on_unknown_key: OnUnknownKey::Ignore,
                ..CONFIGTX
            }
        )
        .1
        .is_empty()
    );
}

#[test]
fn configtx_struct_keys_are_case_insensitive() {
    let (org, problems) = org("count: '5'\nNAME: me\npolicies: {a: x, A: z}\n", CONFIGTX);
    assert!(problems.is_empty(), "{problems:?}");
    assert_eq!(
        (org.count, org.name.as_str(), org.policies.len()),
        (5, "me", 2)
    );
}

#[test]
fn second_spelling_of_a_key_is_unknown() {
    let (org, problems) = org("count: 5\nCount: 6\n", CONFIGTX);
    assert_eq!(org.count, 6);
    assert!(
        problems.len() == 1 && problems[0].starts_with("FK0104 o.yaml:1 unknown key `count`"),
        "{problems:?}"
    );
}

#[test]
fn null_is_an_absent_key() {
    let text = indoc! {"
        Name:
        Count: ~
        Hosts: null
        Inner:
        Policies:
        Free:
    "};
    for rules in [CRYPTOGEN, CONFIGTX] {
        let (org, problems) = org(text, rules);
        assert!(problems.is_empty(), "{problems:?}");
        assert!(
            org.name.is_empty()
                && org.hosts.is_empty()
                && org.inner.is_none()
                && org.free.is_none()
        );
    }
    assert!(get::<Org>("", CRYPTOGEN).0.is_some());
    let text = "Sizes: {a: , b: 1}\n";
    assert_eq!(
        (
            org(text, CRYPTOGEN).0.sizes.len(),
            org(text, CONFIGTX).0.sizes.len()
        ),
        (2, 1)
    );
}

#[test]
fn unknown_null_key_is_allowed_in_configtx_except_in_lists() {
    assert_eq!(
        org("Foo:\n", CONFIGTX).1,
        [
            "FK0105 o.yaml:1 unknown key `Foo` | known keys: `Name`, `Count`, `Enable`, `Kind`, \
             `Hosts`, `Inner`, `Policies`, `Sizes`, `Free`"
        ]
    );
    assert_eq!(
        get::<Vec<Org>>("- Foo:\n", CONFIGTX).1,
        [
            "FK0104 o.yaml:1 unknown key `[0].Foo` | known keys: `Name`, `Count`, `Enable`, \
             `Kind`, `Hosts`, `Inner`, `Policies`, `Sizes`, `Free`"
        ]
    );
}

#[test]
fn a_single_value_is_a_list_in_configtx() {
    assert_eq!(
        org("Hosts: a\n", CONFIGTX).0.hosts,
        [Spanned::without_place("a".to_string())]
    );
    assert_eq!(org("Hosts: '[a, b]'\n", CONFIGTX).0.hosts.len(), 2);
    let (orgs, problems) = get::<Vec<Org>>("Name: a\n", CONFIGTX);
    assert!(orgs.is_some_and(|o| o.len() == 1 && o[0].name.as_str() == "a") && problems.is_empty());
}

#[test]
fn non_string_configtx_key_is_reported() {
    let (_, problems) = org("Policies: {yes: a, 5: b, c: d}\n", CONFIGTX);
    assert_eq!(problems.len(), 2);
    assert!(
        problems[0].starts_with("FK0103 o.yaml:1 configtxgen refuses the key `Policies.yes`"),
        "{problems:?}"
    );
    assert!(org("Policies: {yes: a, 5: b}\n", CRYPTOGEN).1.is_empty());
}

#[test]
fn nulls_in_lists_are_left_out_in_fabric_3() {
    for (dialect, count) in [(Dialect::GoYamlV2Structs, 2), (Dialect::GoYamlV4, 1)] {
        assert_eq!(
            org(
                "Hosts: [a, ~]\n",
                Rules {
                    dialect,
                    ..CRYPTOGEN
                }
            )
            .0
            .hosts
            .len(),
            count
        );
    }
}

#[test]
fn untyped_value_is_interpreted_like_go() {
    let (org, problems) = org(
        "Free: {a: yes, b: 010, c: 'no', d: 1.5, e: [~, x], 5: z}\n",
        CRYPTOGEN,
    );
    assert!(problems.is_empty());
    let text = to_text(&org.free.unwrap());
    assert_eq!(
        text,
        indoc! {r#"
            a: true
            b: 8
            c: "no"
            d: 1.5
            e:
              - null
              - x
            "5": z
        "#}
    );
}

#[test]
fn unconstructible_value_is_reported() {
    #[derive(Deserialize, Debug)]
    struct Needed {
        #[serde(rename = "list")]
        _list: Vec<Item>,
    }
    #[derive(Deserialize, Debug)]
    struct Item {
        #[serde(rename = "id")]
        _id: u8,
    }
    let (value, problems) = get::<Needed>("list:\n  - id: 1\n  - {}\n", CRYPTOGEN);
    assert!(value.is_none());
    assert_eq!(
        problems,
        ["FK0103 o.yaml:3 `list[1]`: the key `id` is missing | "]
    );
    let (value, problems) = get::<Needed>("[]\n", CRYPTOGEN);
    assert!(value.is_none());
    assert_eq!(
        problems,
        [
            "FK0103 o.yaml:1 the file must be a map, but it is a list | write `key: value` pairs, \
             without `- ` or `[ ]`"
        ]
    );
}

#[test]
fn each_location_is_reported_once() {
    let (_, problems) = get::<BTreeMap<String, Org>>(
        "a: &a {Count: x, Foo: 1}\nb: *a\nc: {<<: *a}\nd: {Count: x}\n",
        CONFIGTX,
    );
    let lines: Vec<&str> = problems
        .iter()
        .filter_map(|p| p.split(" | ").next())
        .collect();
    assert_eq!(
        lines,
        [
            "FK0104 o.yaml:1 unknown key `a.Foo`",
            "FK0103 o.yaml:1 `a.Count` must be a whole number from 0 to 4294967295, but it is `x`",
            "FK0103 o.yaml:4 `d.Count` must be a whole number from 0 to 4294967295, but it is `x`",
        ]
    );
}

#[test]
fn file_at_the_depth_limit_is_read() {
    let text = format!("{}{}", "[".repeat(99), "]".repeat(99));
    let (value, problems) = get::<Value>(&text, CRYPTOGEN);
    assert!(problems.is_empty(), "{problems:?}");
    assert_eq!(to_text(&value.unwrap()).matches("- ").count(), 98);
}
