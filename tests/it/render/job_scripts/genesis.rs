//! Files that differ from the genesis block of their channel.

use super::{CARRY_OUT, Job};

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
