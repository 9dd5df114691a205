//! Files that differ from the genesis block of their channel.

use super::{CARRY_OUT, Job};
use indoc::{formatdoc, indoc};

#[test]
#[ignore = "needs jq"]
fn an_org_can_be_added_but_not_removed_with_jq() {
    let job = Job::new();
    job.0.replace("network.yaml", ", 'Org2MSP.peer'", "");
    job.0.replace("configtx.yaml", "[*Org1, *Org2]", "[*Org1]");
    job.0.ok("channel genesis --replace --channel mychannel");
    job.render();
    job.run(CARRY_OUT).ok();

    job.edit("configtx.yaml", "[*Org1]", "[*Org1, *Org2]");
    job.run(CARRY_OUT).ok();
    job.edit("configtx.yaml", "[*Org1, *Org2]", "[*Org1]");
    job.stops("check_record", "change /Channel/Application/Org2MSP");
}

#[test]
#[ignore = "needs jq"]
fn a_system_channel_needs_new_volumes_for_a_new_genesis_block_with_jq() {
    let job = Job::new();
    let stop = "stop_for_genesis_block edits";
    job.stops(stop, "never run, deploy `fabkube render --new-network`");
    // Only a system channel has a genesis block that the Job does not get.
    let without_block = format!("rm $files/$channel.block; {stop}");
    job.stops(
        &without_block,
        "run, run `fabkube destroy --delete-volumes`",
    );
}

#[test]
#[ignore = "needs jq"]
fn the_ledgers_decide_between_the_files_and_the_notes_with_jq() {
    let job = Job::deployed();
    job.run(indoc! {"
        get '{items: [new_marks({items: [{metadata: {name: (.claims | keys[])}}]})]}' \\
          >answers/persistentvolumeclaims.json
        cp files/mychannel.block earlier.block
    "})
        .ok();
    job.0.ok("render --new-network");
    job.render();
    let with_ledger = |block: &str| {
        formatdoc! {"
            peer_at() {{ [[ $3 == list ]] && printf 'Channels:\\nmychannel\\n' || cp {block} $5; }}
            ask_orderer() {{ echo null; }}
            mark_volumes() {{ with_claims 'new_marks($claims)' >marks; }}
            channel= correct_notes
        "}
    };

    job.stops(&with_ledger("earlier.block"), "fabkube channel fetch 0");
    job.stops("compare_volumes() { :; }; correct_notes", "FK0920");
    job.stops("check_record", "change the genesis block");

    job.run(&with_ledger("files/mychannel.block")).ok();
    job.run("echo '{\"items\": []}' >$work/claims; check_record; is_recorded")
        .ok();
    assert_eq!(
        job.prints("get '$marks[0] | mark.blocks' --slurpfile marks marks"),
        job.prints("get .first_blocks")
    );
}
