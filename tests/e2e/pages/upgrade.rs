//! docs/guides/upgrade.md: one ledger goes from Fabric 2.5 with Solo, a system channel and the
//! capabilities of 1.4 to Fabric 3.1 with BFT. `init` writes no such network, so it comes from
//! [`Files`].

use super::Project;
use super::outline::upgrade;
use crate::files::Files;
use crate::nodes::store_files;
use serde_json::json;

pub fn long_from_solo_to_bft() {
    let [apply] = upgrade::UPGRADE.steps();
    let mut project = Project::empty("upgrade");
    // Nobody can undo these changes, so each of them is destructive.
    project.sh("CONSENT=--allow-destructive");
    let mut files = Files {
        consensus: "solo",
        channels: vec!["mychannel"],
        ..store_files(1)
    };
    files.chaincode["channels"] = json!(["mychannel"]);
    files.values["peer"]["terminationGracePeriodSeconds"] = 2.into();
    for capability in ["V1_4_2", "V2_5"] {
        files.capability = capability;
        write_with_system_channel(&mut project, &files);
        project.follow([&apply]);
        project.wait();
    }

    files.consensus = "etcdraft";
    write_with_system_channel(&mut project, &files);
    project.procedure([&apply]);
    assert_consensus(&mut project, "etcdraft");

    write(&mut project, &files);
    project.procedure([&apply]);

    project.sh("fabkube backup create friday");
    project.going_back(|project| {
        write(
            project,
            &Files {
                fabric: "3.1",
                ..files.clone()
            },
        );
        project.follow([&apply]);
        assert_version(project, "3.1");
        write(project, &files);
        project.follow(&upgrade::GO_BACK.steps());
    });
    assert_version(&mut project, "2.5");

    files.fabric = "3.1";
    write(&mut project, &files);
    project.procedure([&apply]);

    files.orderers = vec![0, 1, 2, 3];
    write(&mut project, &files);
    project.edit("configtx.yaml", |file| {
        file["Profiles"]["mychannel"]["Capabilities"] = json!({"V3_0": true});
    });
    project.procedure([&apply]);

    files.consensus = "BFT";
    write(&mut project, &files);
    project.procedure([&apply]);
    assert_consensus(&mut project, "BFT");
    project.finish();
}

#[track_caller]
fn assert_version(project: &mut Project, version: &str) {
    let line = format!("peer version | grep -c '^ Version: v*{version}'");
    project.expect(&line, "1\n");
}

#[track_caller]
fn assert_consensus(project: &mut Project, consensus: &str) {
    let value = &project.config()["groups"]["Orderer"]["values"]["ConsensusType"]["value"];
    assert_eq!(value["type"], consensus);
}

fn write(project: &mut Project, files: &Files) {
    let name = project.name();
    files.write(project.dir(), &name);
}

fn write_with_system_channel(project: &mut Project, files: &Files) {
    let name = project.name();
    crate::upgrade::write_with_system_channel(files, project.dir(), &name);
}
