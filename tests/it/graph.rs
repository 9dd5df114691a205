//! `fabkube graph`.

use crate::support::{Project, compare_with_file, root};

#[test]
fn graph_shows_orgs_nodes_channels_and_addresses() {
    let project = Project::other_sample("founders/harbor");
    let picture = project.stdout("graph");
    for name in [
        "Harbor",
        "peer1",
        "MillMSP",
        "trade",
        "↗ harbor-peer1.harbor.example.com:7051",
    ] {
        assert!(picture.contains(name), "no `{name}` in:\n{picture}");
    }
}

#[test]
fn picture_in_the_guide_for_channels_is_current() {
    let picture = Project::other_sample("chaincode").stdout("graph");
    compare_with_file(&root().join("docs/images/network.svg"), &picture);
}

#[test]
fn a_channel_is_connected_to_the_orderers_of_the_system_channel() {
    let picture = Project::other_sample("solo").stdout("graph");
    assert_count!(picture, "Solo", 2);
}
