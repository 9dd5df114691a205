//! How settings in values.yaml change the sample's manifests. `topology` covers the other input
//! files.

use crate::schemas;
use crate::support::{Project, unlines, without_lines};
use indoc::indoc;
use insta::assert_snapshot;
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// The objects of a YAML stream, in order: `Kind/name` and text.
pub type Objects = Vec<(String, String)>;

/// Leaves out the Jobs, descriptions and checksums of manifests, which change with everything else.
pub fn parsed(stream: &str) -> Objects {
    let name = |text: &str| {
        let value: serde_yaml::Value = serde_yaml::from_str(text).unwrap();
        format!(
            "{}/{}",
            value["kind"].as_str().unwrap(),
            value["metadata"]["name"].as_str().unwrap()
        )
    };
    // Split at document separators, but not at the dashes that end a PEM header.
    let stream = format!("\n{}", stream.trim_end());
    stream
        .split("\n---\n")
        .filter(|text| !text.is_empty() && !text.contains("\n    fabkube/job: "))
        .filter(|text| !text.contains("# Source: descriptions/"))
        .map(|text| (name(text), without_checksum(&without_protection(text))))
        .collect()
}

fn without_protection(text: &str) -> String {
    let lines = fabkube_network::names::KEEP_ANNOTATIONS
        .map(|(key, value)| format!("    {key}: {value}\n"));
    let checksum = "    checksum/manifest";
    format!("{text}\n")
        .replace(&(lines.concat() + checksum), checksum)
        .replace(&format!("  annotations:\n{}", lines.concat()), "")
        .replace(&lines.concat(), "")
        .trim_end()
        .to_owned()
}

fn without_checksum(text: &str) -> String {
    let text = text.replace("  annotations:\n    checksum/manifest", "checksum/manifest");
    without_lines(&text, "checksum/manifest")
}

/// The text of the object `Kind/name`.
pub fn find<'a>(objects: &'a Objects, name: &str) -> &'a str {
    &objects
        .iter()
        .find(|(id, _)| id == name)
        .unwrap_or_else(|| panic!("no {name}"))
        .1
}

/// The objects without the lines that contain `part`.
pub fn objects_without(objects: &Objects, part: &str) -> Objects {
    objects
        .iter()
        .map(|(name, text)| (name.clone(), without_lines(text, part)))
        .collect()
}

/// The unmodified sample, without Secrets.
pub fn sample() -> &'static Objects {
    static SAMPLE: OnceLock<Objects> = OnceLock::new();
    SAMPLE.get_or_init(|| render(&Project::sample_with_stores(), &[]))
}

pub fn render(project: &Project, more: &[&str]) -> Objects {
    let command = ["render", "--frozen", "--secrets=omit"];
    parsed(&project.run(&[&command, more].concat()).ok().stdout)
}

/// The changed lines of each object. Objects with identical changes are grouped.
pub fn changes(old: &Objects, new: &Objects) -> String {
    let (before, after): (BTreeMap<_, _>, BTreeMap<_, _>) =
        (old.iter().cloned().collect(), new.iter().cloned().collect());
    let mut changes: Vec<(Vec<&str>, String)> = Vec::new();
    for name in old
        .iter()
        .chain(new.iter().filter(|(name, _)| !before.contains_key(name)))
        .map(|(name, _)| name)
    {
        let lines = match (before.get(name), after.get(name)) {
            (_, None) => "(gone)\n".to_owned(),
            (None, Some(new)) => match shared_config(name).and_then(|name| before.get(&name)) {
                Some(shared) => "(copy)\n".to_owned() + &difference(data(shared), data(new)),
                None => "(new)\n".to_owned(),
            },
            (Some(old), Some(new)) => difference(old, new),
        };
        match changes
            .iter_mut()
            .find(|(_, seen_lines)| *seen_lines == lines)
        {
            _ if lines.is_empty() => {}
            Some((names, _)) => names.push(name),
            None => changes.push((vec![name], lines)),
        }
    }
    let mut text = String::new();
    for (names, lines) in changes {
        text += &format!("{}\n{lines}", names.join(" "));
    }
    without_script_digests(&text)
}

/// The ConfigMap that a peer has used before it got this one.
fn shared_config(name: &str) -> Option<String> {
    let (org, _) = name.strip_prefix("ConfigMap/")?.split_once("-peer")?;
    (!name.contains("-scripts-") && name.ends_with(char::is_numeric))
        .then(|| format!("ConfigMap/{org}-peer-config"))
}

fn data(config_map: &str) -> &str {
    config_map.split_once("\ndata:").unwrap().1
}

fn difference(old: &str, new: &str) -> String {
    let diff = similar::TextDiff::from_lines(old, new);
    let lines = diff
        .iter_all_changes()
        .filter(|change| change.tag() != similar::ChangeTag::Equal);
    unlines(lines.map(|change| format!("{} {}", change.tag(), change.value().trim_end())))
}

/// The changes that these values cause in the sample. Also checks every object against its schema.
pub fn with_values(values: &str) -> String {
    let project = Project::sample_with_stores().with_values(values);
    let objects = render(&project, &["-f", "own.yaml"]);
    for (name, text) in &objects {
        schemas::check(&serde_yaml::from_str(text).unwrap())
            .unwrap_or_else(|reason| panic!("{name}: {reason}"));
    }
    // Only the fact that a checksum changed matters, not its value.
    let changes = changes(sample(), &objects);
    unlines(changes.lines().map(|line| match line.split_once(": \"") {
        Some((key, _)) if key.contains("checksum/") => key,
        _ => line,
    }))
}

/// The text without the digests in the names of ConfigMaps with scripts, which change with them.
fn without_script_digests(text: &str) -> String {
    let mut parts = text.split("-scripts-");
    let first = parts.next().unwrap().to_owned();
    parts.fold(first, |text, rest| text + "-scripts" + &rest[10..])
}

#[test]
fn unmodified_sample_has_no_changes() {
    let diff = changes(sample(), &render(&Project::sample_with_stores(), &[]));
    assert_eq!(diff, "");
}

#[test]
fn storage_size_resolves_from_component_to_org_to_node() {
    let diff = with_values(indoc! {"
        peer: {storage: {size: 6Gi, className: slow}}
        orgs:
          org1.example.com:
            peer: {storage: {size: 7Gi}}
            nodes: {peer1: {storage: {className: fast}}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn node_selectors_merge_and_tolerations_replace() {
    let diff = with_values(indoc! {"
        defaults:
          nodeSelector: {os: linux, disk: any}
          tolerations: [{key: all, operator: Exists}]
        orderer: {nodeSelector: {disk: ssd}}
        orgs:
          org1.example.com:
            peer: {tolerations: [{key: org1, operator: Exists}]}
            nodes: {peer1: {nodeSelector: {zone: b}}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn resources_are_overridden_key_by_key() {
    let diff = with_values(indoc! {"
        couchdb: {resources: {limits: {memory: 1Gi}}}
        orgs:
          org2.example.com:
            couchdb: {resources: {requests: {cpu: 1}}}
            nodes: {peer0: {couchdb: {storage: {size: 50Gi}}}}
          example.com: {nodes: {orderer2: {resources: {requests: {memory: 2Gi}}}}}
    "});
    assert_snapshot!(diff);
}

#[test]
fn image_registry_tag_digest_and_pull_secrets_are_applied() {
    let diff = with_values(indoc! {"
        image:
          registry: registry.example.com/mirror
          pullPolicy: Always
          pullSecrets: [regcred, other]
        peer: {image: {tag: 2.5.15}}
        orderer:
          image:
            registry: ghcr.io
            tag: 'sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'
        couchdb:
          image:
            registry: ''
            repository: mycouch
            digest: 'sha256:abcdefabcdefabcdefabcdefabcdefabcdefabcdefabcdefabcdefabcdefabcd'
    "});
    assert_snapshot!(diff);
}

#[test]
fn orderers_can_use_rolling_updates() {
    assert_snapshot!(with_values("orderer: {rollout: rolling, logSpec: debug}"));
}

#[test]
fn namespace_creation_can_be_disabled() {
    assert_snapshot!(with_values("namespaces: {create: false}"));
}

#[test]
fn set_overrides_files_and_fabric_version_is_the_default_tag() {
    let project = Project::sample_with_stores();
    let args = [
        "--set",
        "peer.storage.size=8Gi,orgs.org1\\.example\\.com.nodes.peer0.logSpec=debug",
        "--fabric-version",
        "2.5.10",
    ];
    assert_snapshot!(changes(sample(), &render(&project, &args)));
}
