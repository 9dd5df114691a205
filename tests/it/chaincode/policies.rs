//! The endorsement policy that a chaincode gets in a channel.

use crate::support::Project;

fn project_with_chaincode(chaincode_keys: &str) -> Project {
    let project = Project::sample_with_stores();
    let chaincode = format!("{{name: assets, image: 'assets:1.0', {chaincode_keys}}}");
    project.append("network.yaml", &format!("  chaincodes: [{chaincode}]\n"));
    project
}

fn manifests(chaincode_keys: &str) -> String {
    project_with_chaincode(chaincode_keys).stdout("render --secrets omit")
}

#[test]
fn policy_of_a_chaincode_is_the_default_for_its_channels() {
    let policy = "policy: OR('Org1MSP.peer')";
    let in_channel = format!("channels: [{{name: mychannel, {policy}}}]");
    let expected = manifests(&in_channel);

    for keys in [
        policy.to_owned(),
        format!("{policy}, channels: [mychannel]"),
        format!("policy: OR('Org2MSP.peer'), {in_channel}"),
    ] {
        assert_eq!(manifests(&keys), expected, "{keys}");
    }
}

#[test]
fn merge_does_not_override_a_policy() {
    let policy = "policy: OR('Org1MSP.peer')";
    let with_merge = format!("{policy}, <<: {{policy: OR('Org2MSP.peer')}}");
    assert_eq!(manifests(&with_merge), manifests(policy));
}

#[test]
fn mistakes_that_would_drop_a_policy_are_refused() {
    let channels = "channels: [{name: mychannel, policy: OR('Org1MSP.peer')}]";
    let project = project_with_chaincode(channels);
    for (assignment, code) in [
        ("channels.mychannel.policy=", "FK0805"),
        ("channels={mychannel}", "FK0110"),
    ] {
        let command = format!("render --set network.chaincodes.assets.{assignment}");
        assert_contains!(project.refusal(&command), code);
    }

    let with_duplicate = project_with_chaincode(&format!("{channels}, channels: [mychannel]"));
    assert_contains!(with_duplicate.refusal("render"), "FK0106");
}

#[test]
fn a_misspelt_msp_id_gets_one_warning() {
    let said = project_with_chaincode("policy: OR('Typo.peer')").stderr("render");
    assert_count!(said, "[FK0809]", 1);
    assert_lacks!(said, "FK0823");
}
