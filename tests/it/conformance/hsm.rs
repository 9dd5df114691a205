//! Nodes with their keys in an HSM: SoftHSM, where `FABKUBE_PKCS11_LIBRARY` names its library. Keys and certificates are made by the
//! commands of docs/keys.md.

use super::client::CHANNEL;
use super::cluster::Cluster;
use super::manifests::Manifests;
use super::network::{join_orderers, leave_couchdb_out, no_secret_is_logged, transact};
use super::programs::{programs_from, say};
use crate::support::{Project, copy_tree, read, root};
use std::process::Command;

const PIN: &str = "80317264";
const BASE64_OF_PIN: &str = "ODAzMTcyNjQ=";

const VALUES: &str = "
orderer: &hsm
  hsm: {library: LIBRARY, label: fabric, pinSecret: hsm}
  extraEnv: [{name: SOFTHSM2_CONF, value: /var/lib/softhsm/softhsm2.conf}]
  extraVolumes: [{name: tokens, persistentVolumeClaim: {claimName: tokens}}]
  extraVolumeMounts: [{name: tokens, mountPath: /var/lib/softhsm}]
orgs:
  org1.example.com: {nodes: {peer0: *hsm}}
";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN and FABKUBE_PKCS11_LIBRARY"]
fn fabric_signs_with_keys_in_an_hsm() {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let library = std::env::var("FABKUBE_PKCS11_LIBRARY").expect("FABKUBE_PKCS11_LIBRARY is set");
    let project = Project::sample();
    project.run(&["render"]).ok();
    let tokens = project.path().join("tokens");
    let configure = |tokens: &std::path::Path| {
        let text = format!("directories.tokendir = {}\n", tokens.display());
        std::fs::write(tokens.join("softhsm2.conf"), text).unwrap();
    };
    std::fs::create_dir(&tokens).unwrap();
    configure(&tokens);
    let run = |script: &str| {
        let ran = Command::new("bash")
            .args(["-ec", script])
            .current_dir(project.path())
            .env("SOFTHSM2_CONF", tokens.join("softhsm2.conf"))
            .env("PIN", PIN)
            .output()
            .unwrap();
        assert!(ran.status.success(), "{script}\n{ran:?}");
    };
    run("softhsm2-util --init-token --free --label fabric --so-pin $PIN --pin $PIN");
    let page = read(&root().join("docs/keys.md"));
    let (_, commands) = page.split_once("```bash\n").unwrap();
    let (commands, _) = commands.split_once("```").unwrap();
    let commands = commands.replace("/usr/lib/softhsm/libsofthsm2.so", &library);
    run(&commands);
    for orderer in ["orderer0", "orderer1", "orderer2"] {
        let of_peer = ["peerOrganizations", "peers", "org1.example.com", "peer"];
        let of_orderer = ["ordererOrganizations", "orderers", "example.com", "orderer"];
        let commands = commands.replace("peer0", orderer);
        run(&of_peer
            .iter()
            .zip(of_orderer)
            .fold(commands, |text, (old, new)| text.replace(old, new)));
    }
    project.write("hsm.yaml", &VALUES.replace("LIBRARY", &library));
    let stream = project
        .run(&[
            "render",
            "-f",
            "values.yaml",
            "-f",
            "hsm.yaml",
            "--set",
            "administrators.secrets=true",
        ])
        .ok()
        .stdout;
    let secret =
        format!("---\nkind: Secret\nmetadata: {{name: hsm}}\ndata: {{pin: {BASE64_OF_PIN}}}\n");
    let manifests = Manifests::read(&(stream + &secret));
    assert!(!manifests.secret("org1-peer0-msp").contains_key("key.pem"));
    let mut cluster = Cluster::new(manifests, bin, &[]);
    let claim = cluster.folder("claims/tokens");
    copy_tree(&tokens, &claim);
    configure(&claim);
    leave_couchdb_out(&mut cluster, "keys in an HSM");
    let block = format!("channel-artifacts/{CHANNEL}.block");
    let block = project.path().join(block);
    cluster.start("orderer");
    join_orderers(&cluster, &[], block.to_str().unwrap());
    cluster.start("peer");
    transact(&cluster, &[], block.to_str().unwrap());
    no_secret_is_logged(&cluster);
    say("conformance: keys in an HSM: passed");
}
