//! `flow update` on networks of real programs: orgs and consenters come and go, and updates travel between those who sign.

use super::cluster::{Cluster, Peers};
use super::flows::{Answers, Flows, WITHOUT_CHAINCODES, with_system_channel};
use super::manifests::Manifests;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{programs_from, say};
use super::system_channel;
use super::updates::{change, project_before, section};
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn flows_update_a_running_channel() {
    let case = "updates by flows";
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let begun = Instant::now();
    let project = project_before();
    let manifests = Manifests::read(&project.run(&["render"]).ok().stdout);
    let mut cluster = Cluster::with(manifests, bin, &[], Peers::All);
    leave_couchdb_out(&mut cluster, case);
    cluster.start("orderer");
    cluster.start("peer");
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &[],
        answers: Answers::Come,
    };
    let joined = |said: &str| said.matches("has joined the channel").count();
    // The fourth orderer follows a channel that does not count on it yet.
    assert_eq!(joined(&flows.run(&["channels"])), 8);

    // All at once: an org, a consenter, a batch size, an anchor peer.
    change(&project);
    let said = flows.run(&["update"]);
    for line in [
        "+ /Channel/Application/Org3MSP\n",
        "  /Channel/Orderer BatchSize MaxMessageCount 500 → 100\n",
    ] {
        assert!(said.contains(line), "{line} is not in\n{said}");
    }
    let updates = |said: &str| said.matches("mychannel: the update is applied").count();
    assert_eq!(
        (
            updates(&said),
            said.matches("mychannel: no update needed").count()
        ),
        (1, 1),
        "{said}"
    );
    assert_eq!(updates(&flows.run(&["update"])), 0);
    project.replace("network.yaml", "[Org1, Org2]", "[Org1, Org2, Org3]");
    assert_eq!(joined(&flows.run(&["channels"])), 2);

    // Two consenters go, one after the other.
    let (name, wanted) = ("configtx.yaml", project.read("configtx.yaml"));
    project.replace(
        name,
        &section(&wanted, "      - Host: orderer1", "      - Host: orderer3"),
        "",
    );
    assert_eq!(updates(&flows.run(&["update"])), 2);

    // An org goes, and nothing else that the files say.
    project.replace("network.yaml", "[Org1, Org2, Org3]", "[Org1, Org2]");
    project.replace(
        name,
        "        - *Org2\n        - *Org3\n",
        "        - *Org2\n",
    );
    project.replace(name, "MaxMessageCount: 100", "MaxMessageCount: 200");
    let said = flows.run(&["orgs"]);
    assert!(
        updates(&said) == 1
            && said.contains("- /Channel/Application/Org3MSP")
            && !said.contains("BatchSize"),
        "{said}"
    );

    // An org alone is not enough; the others sign what it has in its log.
    project.replace(
        name,
        "Host: peer1.org1.example.com",
        "Host: peer0.org1.example.com",
    );
    let (said, ended_well) = flows.run_to_its_end(&["update", "--org", "Org2"]);
    assert!(!ended_well && said.contains("others must sign"), "{said}");
    project.write("log.txt", &said);
    assert!(
        project
            .run(&["channel", "inspect", "--summary", "log.txt"])
            .ok()
            .stdout
            .contains("AnchorPeers")
    );
    project.run(&["channel", "sign", "log.txt"]).wrong();
    let signed = project
        .run(&["channel", "sign", "log.txt", "-o", "update.pb"])
        .ok()
        .stderr;
    assert!(
        signed.contains("all signers: Org2MSP, OrdererMSP, Org1MSP, Org3MSP"),
        "{signed}"
    );
    assert_eq!(
        updates(&flows.run(&["update", "update.pb", "--org", "Org1"])),
        1
    );
    let (said, ended_well) = flows.run_to_its_end(&["update", "update.pb"]);
    assert!(!ended_well && said.contains("or already applied"), "{said}");
    assert_eq!(updates(&flows.run(&["update"])), 0);

    // Whatever is lost, it comes to its end.
    project.replace(name, "MaxMessageCount: 200", "MaxMessageCount: 300");
    Flows {
        answers: Answers::AreLost,
        ..flows
    }
    .run(&["update"]);
    assert_eq!(updates(&flows.run(&["update"])), 0);
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// Up to Fabric 2.5: the consortium of the system channel, and a channel that began with a transaction.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn flows_let_an_org_into_a_consortium_and_its_channel() {
    let case = "an org let into a consortium by a flow";
    let (begun, project) = (Instant::now(), system_channel::raft());
    let (name, third) = (
        "crypto-config.yaml",
        "Name: Org3\n    Domain: org3.example.com",
    );
    let org2 = section(&project.read(name), "  - Name: Org2", "\u{0}");
    let org3 = org2.replace("Name: Org2\n    Domain: org2.example.com", third);
    project.write(name, &format!("{}{org3}", project.read(name)));
    let Some((cluster, of_version)) = with_system_channel(case, &project) else {
        return;
    };
    let set = ["--set", &of_version, "--set", WITHOUT_CHAINCODES];
    let flows = Flows {
        project: &project,
        cluster: &cluster,
        set: &set,
        answers: Answers::Come,
    };
    flows.run(&["channels"]);

    let (name, everywhere) = ("configtx.yaml", "        - *Org1\n        - *Org2\n");
    let org3 = section(&project.read(name), "  - &Org2", "\n  - &Third")
        .replace("Org2", "Org3")
        .replace("org2", "org3");
    project.replace(
        name,
        "\nApplication: &",
        &format!("\n{org3}\nApplication: &"),
    );
    project.write(
        name,
        &project
            .read(name)
            .replace(everywhere, &format!("{everywhere}        - *Org3\n")),
    );
    project.replace(
        name,
        "          - *Org2\n",
        "          - *Org2\n          - *Org3\n",
    );
    let said = flows.run(&["orgs"]);
    for line in [
        "system: + /Channel/Consortiums/Everybody/Org3MSP\n",
        "mychannel: + /Channel/Application/Org3MSP\n",
        "mychannel: the update is applied\n",
    ] {
        assert!(said.contains(line), "{line} is not in\n{said}");
    }
    let said = flows.run(&["channels"]);
    assert_eq!(
        (
            said.matches("has joined the channel").count(),
            said.matches("the channel already has the anchor peers")
                .count()
        ),
        (1, 3),
        "{said}"
    );
    assert!(!flows.run(&["update"]).contains("the update is applied"));
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}
