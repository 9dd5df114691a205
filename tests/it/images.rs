//! `fabkube images`: lists a network's images, for mirroring.

use crate::support::Project;
use indoc::{formatdoc, indoc};

fn images(project: &Project, values: &str) -> Vec<String> {
    project.write("own.yaml", values);
    let before = project.tree(".");
    let listed = project.stdout("images -f own.yaml");
    assert_eq!(
        project.tree("."),
        before,
        "`images` must not write anything"
    );
    listed.lines().map(str::to_owned).collect()
}

#[test]
fn images_are_unique_and_sorted() {
    let values = indoc! {"
        peer:
          extraContainers: [{name: a, image: 'logger:1'}]
          extraInitContainers: [{name: b, image: 'busybox:1'}]
    "};
    let expected = [
        "busybox:1",
        "docker.io/hyperledger/fabric-orderer:2.5.16",
        "docker.io/hyperledger/fabric-peer:2.5.16",
        "docker.io/hyperledger/fabric-tools:2.5.16",
    ];
    let expected: Vec<&str> = expected
        .into_iter()
        .chain(["docker.io/library/couchdb:3.4.2", "logger:1"])
        .collect();
    assert_eq!(images(&Project::sample(), values), expected);
}

#[test]
fn list_includes_optional_components_and_jobs() {
    let values = indoc! {"
        ca: {enabled: true}
        cli: {enabled: true}
        jobs: {image: {registry: tools.corp, repository: tools, tag: v1}}
    "};
    let listed = images(&Project::sample_with_stores(), values);
    for image in [
        "docker.io/hyperledger/fabric-ca:1.5.21",
        "docker.io/hyperledger/fabric-tools:2.5.16",
        "tools.corp/tools:v1",
    ] {
        assert!(
            listed.iter().any(|listed_image| listed_image == image),
            "{image}: {listed:?}"
        );
    }
}

#[test]
fn list_uses_the_configured_registry_and_digests() {
    let digest = format!("sha256:{}", "0a".repeat(32));
    let values = formatdoc! {"
        image: {{registry: 'registry.corp:5000/mirror/'}}
        orderer: {{image: {{digest: '{digest}'}}}}
    "};
    let listed = images(&Project::other_sample_with_stores("kafka"), &values);
    assert!(
        listed
            .iter()
            .all(|image| image.starts_with("registry.corp:5000/mirror/")),
        "{listed:?}"
    );
    assert!(
        listed.contains(&format!(
            "registry.corp:5000/mirror/hyperledger/fabric-orderer@{digest}"
        )),
        "{listed:?}"
    );
    assert!(
        listed
            .iter()
            .any(|image| image.starts_with("registry.corp:5000/mirror/apache/kafka:")),
        "{listed:?}"
    );
}

#[test]
fn the_registry_applies_to_images_outside_the_manifests_and_to_extra_containers() {
    let project = Project::sample_with_stores();
    let digest = format!("sha256:{}", "0a".repeat(32));
    project.write(
        "network.yaml",
        &format!(
            "network:
  channels: [{{name: mychannel, profile: TwoOrgs}}]
  chaincodes: [{{name: job, image: 'job@{digest}', orgs: [Org2]}}]"
        ),
    );
    let values = "
image: {registry: mirror.corp}
chaincode: {runtime: dind}
orgs: {org2.example.com: {chaincode: {runtime: k8s}}}
fabkube: {image: {repository: fabkube, tag: own}}
peer:
  extraContainers: [{name: a, image: 'logger:1'}]
  config: {chaincode: {Node: {runtime: '$(DOCKER_NS)/fabric-nodeenv:2.4'}}}
";
    let listed = images(&project, values);
    let rendered = project.stdout("render -f own.yaml");
    assert!(
        listed.iter().all(|image| image.starts_with("mirror.corp/")),
        "{listed:?}"
    );
    for name in ["ccenv:2.5", "baseos:2.5", "javaenv:2.5", "nodeenv:2.4"] {
        let image = format!("mirror.corp/hyperledger/fabric-{name}");
        assert!(
            listed.contains(&image) && rendered.contains(&image),
            "{image}"
        );
    }
    for name in ["fabkube:own", &format!("job@{digest}")] {
        assert!(listed.contains(&format!("mirror.corp/{name}")), "{name}");
    }
}
