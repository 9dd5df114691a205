//! docs/guides/upgrade.md: one ledger goes from Fabric 1.4 with Solo and a system channel to Fabric
//! 3.1 with BFT. `init` writes no such network, so it comes from [`Files`].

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
    for (fabric, capability) in [("1.4", "V1_4_2"), ("2.5", "V1_4_2"), ("2.5", "V2_5")] {
        files.fabric = fabric;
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

/// The chaincode only comes with the capabilities of Fabric 2, because 1.4 would need Docker.
fn write_with_system_channel(project: &mut Project, files: &Files) {
    let is_legacy = files.capability == "V1_4_2";
    write(project, files);
    project.edit("network.yaml", |file| {
        file["network"]["genesisProfile"] = "system".into();
        if is_legacy {
            file["network"]["chaincodes"] = json!([]);
        }
    });
    if is_legacy {
        project.edit("values.yaml", |file| {
            file["chaincode"]["runtime"] = "none".into();
        });
    }
    project.edit("configtx.yaml", |file| {
        let channel = &mut file["Profiles"][files.channels[0]];
        if is_legacy {
            channel["Capabilities"] = json!({"V1_4_3": true});
            channel["Orderer"]["Capabilities"] = json!({"V1_4_2": true});
        }
        let mut orderer = channel.as_object_mut().unwrap().remove("Orderer").unwrap();
        orderer["Addresses"] = orderer["Organizations"][0]["OrdererEndpoints"].take();
        channel["Consortium"] = "All".into();
        file["Profiles"]["system"] = json!({
            "Policies": channel["Policies"], "Capabilities": channel["Capabilities"], "Orderer": orderer,
            "Consortiums": {"All": {"Organizations": channel["Application"]["Organizations"]}},
        });
    });
}
