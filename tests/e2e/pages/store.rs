//! The sections of docs/guides/security.md and docs/guides/leak.md about a secret store, with
//! External Secrets and Vault.

use super::Project;
use super::outline::{leak, security};
use super::procedures::script;
use crate::needs;

const USER: &str = "crypto-config/peerOrganizations/org1.example.com/users/User1@org1.example.com";
const ORDERERS: &str = "crypto-config/ordererOrganizations/example.com/orderers";
const PIPE: &str = "fabkube render --secrets external | kubectl apply -f -";

pub fn long_external_secrets_with_vault() {
    let store = needs::variable("FABKUBE_SECRET_STORE");
    needs::program("vault");
    needs::variable("VAULT_ADDR");
    needs::variable("VAULT_TOKEN");

    let [settings, upload, deploy] = security::VAULT.steps();
    let mut project = Project::init("store", "--orderers 3 --peers 1");
    project.follow([&settings]);
    project.set(&format!("externalSecrets: {{store: {store}}}"));
    project.follow([&upload, &deploy]);
    project.wait();
    project.write();

    let (_, to_store) = script(&upload).split_once('|').unwrap();
    replace_leaked_keys(&mut project);
    restore_with_former_keys(&mut project);
    replace_all_consenters(&mut project, to_store);
    project.finish();
}

fn replace_leaked_keys(project: &mut Project) {
    let [replace, deploy] = leak::SECRET_STORE.steps();
    project.sh(&format!(
        "fabkube backup create before
        cp -a {USER}/msp .user
        cp -a {ORDERERS}/orderer0.*/msp .orderer"
    ));
    assert!(project.accepts(".user") && delivers_to(project, ".orderer"));
    let before = consenters(project);
    project.follow([&replace]);
    project.sh("fabkube crypto renew --new-key --node org1-peer0");

    // While the store is stale, only the user's revocation takes effect.
    let pods = project.pods();
    let refusal = project.try_sh("fabkube apply").unwrap_err();
    assert!(refusal.contains("FK1090"), "{refusal}");
    assert!(!project.accepts(".user"));
    assert_eq!((project.pods(), &consenters(project)), (pods, &before));

    project.follow([&deploy]);
    project.check();
    assert!(!project.accepts(".user") && !delivers_to(project, ".orderer"));
    let after = consenters(project);
    assert!(after[0] != before[0] && after[1..] == before[1..]);
}

fn restore_with_former_keys(project: &mut Project) {
    let pods = project.pods();
    let refusal = project.try_sh("fabkube backup restore before").unwrap_err();
    assert!(refusal.contains("FK1091"), "{refusal}");
    assert_eq!(project.pods(), pods);

    project.going_back(|project| {
        project.sh(suggested(&refusal, "kubectl"));
        project.sh("fabkube backup restore before");
        project.sh(PIPE);
    });
    assert!(!project.accepts(".user") && !delivers_to(project, ".orderer"));
}

/// Follows the help of `apply` to its end. `to_store` is the command that writes entries to Vault.
fn replace_all_consenters(project: &mut Project, to_store: &str) {
    let before = consenters(project);
    project.sh("fabkube crypto renew --new-key --org Orderer");
    for replaced in 0..3 {
        let refusal = project.try_sh("fabkube apply").unwrap_err();
        let now = consenters(project);
        let new = now.iter().filter(|key| !before.contains(key));
        assert_eq!(new.count(), replaced, "{refusal}");
        let render = suggested(&refusal, "fabkube render");
        project.sh(&format!("{render} | {to_store}"));
        project.sh(suggested(&refusal, "kubectl"));
    }
    project.sh("fabkube apply");
    project.check();
    assert!(consenters(project).iter().all(|key| !before.contains(key)));
}

/// The command in the last `help:` of a message that begins with these words.
#[track_caller]
fn suggested<'a>(message: &'a str, start: &str) -> &'a str {
    let (_, help) = message.rsplit_once("help:").expect(message);
    help.split('`')
        .find(|part| part.starts_with(start))
        .expect(message)
}

/// The TLS certificates of the channel's consenters.
fn consenters(project: &mut Project) -> Vec<String> {
    let config = project.config();
    config
        .pointer("/groups/Orderer/values/ConsensusType/value/metadata/consenters")
        .unwrap()
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["server_tls_cert"].to_string())
        .collect()
}

/// Whether an orderer delivers blocks to the orderer's identity in an MSP folder of the project.
#[track_caller]
fn delivers_to(project: &mut Project, msp: &str) -> bool {
    let fetch = format!(
        "CORE_PEER_LOCALMSPID=OrdererMSP CORE_PEER_MSPCONFIGPATH='{}' \
         peer channel fetch newest /dev/null -c mychannel $ORDERER",
        project.dir().join(msp).display()
    );
    crate::process::within(60, || match project.as_admin("", &fetch) {
        Err(answer) if answer.contains("FORBIDDEN") => Ok(false),
        answer => answer.map(|_| true),
    })
}
