//! Runs the CLI pods from the manifests: their environment must be enough to set up a channel with
//! Fabric's tools.

use super::client::CHANNEL;
use super::cluster::Cluster;
use super::manifests::{Manifests, name_of};
use super::net;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::pod::Pod;
use super::process::{Access, Invocation};
use super::programs::{passed, programs_from};
use crate::support::Project;
use std::time::Instant;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn cli_pods_set_up_a_channel() {
    brings_a_channel_up("CLI pods", "cli: {enabled: true}\n");
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn cli_pods_reach_orgs_in_other_namespaces() {
    brings_a_channel_up(
        "CLI pods in namespaces",
        "cli: {enabled: true}\nnamespaces: {create: true, mode: per-org}\n",
    );
}

fn brings_a_channel_up(case: &str, values: &str) {
    let bin = programs_from(2, 5);
    let begun = Instant::now();
    let project = Project::sample().with_values(values);
    let manifests = Manifests::of(&project, &["-f", "own.yaml"]);
    let mut cluster = Cluster::new(manifests, &bin, &[]);
    leave_couchdb_out(&mut cluster, case);
    cluster.start("orderer");
    cluster.start("peer");
    let [orderer, org1, org2] =
        ["orderer-cli", "org1-cli", "org2-cli"].map(|name| Cli::of(&cluster, name));
    let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
    let block = block.to_str().unwrap();

    // The first address comes from the environment, the others from the endpoints file.
    let tls = "--ca-file $ORDERER_CA --client-cert $ORDERER_ADMIN_TLS_SIGN_CERT --client-key \
               $ORDERER_ADMIN_TLS_PRIVATE_KEY";
    for address in [
        "$ORDERER_ADMIN_ADDRESS",
        "$ADMIN_ADDRESS_ORDERER_ORDERER1",
        "$ADMIN_ADDRESS_ORDERER_ORDERER2",
    ] {
        let joined = orderer.run(&format!(
            "osnadmin channel join --channelID {CHANNEL} --config-block {block} -o {address} {tls}"
        ));
        assert_contains!(joined, "Status: 201");
    }
    let listed = orderer.run(&format!(
        "osnadmin channel list -o $ORDERER_ADMIN_ADDRESS {tls}"
    ));
    assert_contains!(listed, CHANNEL);
    org1.run(&format!("peer channel join -b {block}"));
    org2.run(&format!(
        "CORE_PEER_ADDRESS=$ADDRESS_ORG2_PEER0 peer channel join -b {block}"
    ));
    assert!(org1.run("peer channel list").contains(CHANNEL));

    let ordering = "-o $ORDERER_ADDRESS --tls --cafile $ORDERER_CA";
    cluster.wait("the orderers to have a leader", || {
        orderer.try_run(&format!(
            "peer channel fetch newest $HOME/newest.block -c {CHANNEL} {ordering}"
        ))
    });
    let approve = format!(
        "peer lifecycle chaincode approveformyorg -C {CHANNEL} --name own --version 1 --sequence \
         1 {ordering}"
    );
    org1.run(&approve);
    org2.run(&approve);
    // Reach the other org's peer with that org's TLS root.
    let of_both = "--peerAddresses $ADDRESS_ORG1_PEER0 --tlsRootCertFiles $CA_ORG1 \
                   --peerAddresses $ADDRESS_ORG2_PEER0 --tlsRootCertFiles $CA_ORG2";
    org1.run(&format!(
        "peer lifecycle chaincode commit -C {CHANNEL} --name own --version 1 --sequence 1 \
         {ordering} {of_both}"
    ));
    assert!(
        org2.run(&format!(
            "peer lifecycle chaincode querycommitted -C {CHANNEL}"
        ))
        .contains("Name: own")
    );
    no_secret_is_logged(&cluster);
    passed(case, begun);
}

struct Cli<'a> {
    cluster: &'a Cluster,
    pod: Pod,
}

impl<'a> Cli<'a> {
    fn of(cluster: &'a Cluster, name: &str) -> Self {
        let sets = &cluster.manifests.deployments;
        let set = sets
            .iter()
            .find(|set| name_of(*set) == name)
            .unwrap_or_else(|| panic!("Deployment {name} not found"));
        let pod = Pod::lay_out(
            set,
            &cluster.manifests,
            net::loopback(),
            &cluster.folder(name),
        );
        Self { cluster, pod }
    }

    /// Runs a command as `kubectl exec` would, in the pod's shell and working directory.
    fn try_run(&self, line: &str) -> Result<String, String> {
        let command = ["sh", "-c", &format!(". $ENDPOINTS && {line}")].map(str::to_owned);
        let work = self.pod.folder_at("/work");
        let invocation = Invocation {
            command: &command,
            working_dir: work,
            ..self.pod.invocation()
        };
        assert!(
            invocation
                .folders
                .iter()
                .any(|(folder, access)| folder == work && *access == Access::ReadWrite)
        );
        self.cluster
            .sandbox
            .run(&invocation, &self.cluster.folder("outputs"))
    }

    fn run(&self, line: &str) -> String {
        self.try_run(line)
            .unwrap_or_else(|e| panic!("{e}\n{}", self.cluster.tails()))
    }
}
