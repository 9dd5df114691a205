//! A running network is exposed with TLSRoutes, through a real Traefik.

use super::Project;
use super::outline::exposure;
use crate::needs;
use crate::process::within;
use serde_json::json;

const PEER: &str = "org1-peer0.fabric.example.org";
const ORDERER: &str = "orderer-orderer0.fabric.example.org";
const GATEWAY: &str = "org1-peer-gateway-svc.fabric.example.org";

pub fn long_transaction_through_tls_routes() {
    let image = needs::variable("FABKUBE_TRAEFIK_IMAGE");
    needs::custom_resource("tlsroutes.gateway.networking.k8s.io");
    let mut project = Project::smallest("traefik");
    install_traefik(&mut project, &image);
    resolve_hosts(&mut project);

    project.procedure(&exposure::EXPOSE.steps());
    let endpoints = &project.config()["groups"]["Orderer"]["groups"];
    assert!(endpoints.to_string().contains(&format!("{ORDERER}:443")));
    // The peer now sends this transaction through Traefik, and gets its block that way.
    project.write();

    for (host, key) in [(PEER, "by-peer"), (GATEWAY, "by-gateway")] {
        put_from_outside(&mut project, host, key);
        project.expect(&format!("store get {key}"), "Ada\n");
    }
    project.sh("kubectl delete -f ../traefik.yaml");
}

fn install_traefik(project: &mut Project, image: &str) {
    project.add_namespace("traefik");
    let manifests =
        include_str!("traefik.yaml").replace("image: IMAGE", &format!("image: {image}"));
    std::fs::write(project.dir().join("../traefik.yaml"), manifests).unwrap();
    project.sh("kubectl apply -f ../traefik.yaml
        kubectl -n traefik rollout status deployment/traefik --timeout 5m");
}

/// No DNS has the page's domain, so the nodes get Traefik's address in their hosts files.
fn resolve_hosts(project: &mut Project) {
    let ip = project.sh("kubectl -n traefik get service traefik -o jsonpath={.spec.clusterIP}");
    let aliases = json!([{"ip": ip, "hostnames": [PEER, ORDERER, GATEWAY]}]);
    let patch = json!({"spec": {"template": {"spec": {"hostAliases": aliases}}}});
    let patches = json!([{"target": {"kind": "StatefulSet"}, "patch": patch.to_string()}]);
    project.set(&json!({ "patches": patches }).to_string());
}

/// Commits a transaction with Fabric's `peer`, which connects only to Traefik's node port. The host
/// in each TLS handshake selects the node.
fn put_from_outside(project: &mut Project, host: &str, key: &str) {
    let port = project
        .sh("kubectl -n traefik get service traefik -o 'jsonpath={.spec.ports[0].nodePort}'");
    let address = format!("{}:{port}", project.machine());
    let call = json!({"Args": ["put", key, "Ada"]});
    let invoke = format!(
        "CORE_PEER_ADDRESS={address} CORE_PEER_TLS_SERVERHOSTOVERRIDE={host} \
        peer chaincode invoke -C mychannel -n store -c '{call}' --waitForEvent \
        -o {address} --ordererTLSHostnameOverride {ORDERER} --tls --cafile $ORDERER_CA"
    );
    within(60, || project.as_admin("", &invoke));
}
