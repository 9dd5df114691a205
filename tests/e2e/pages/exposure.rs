//! A running network gets ready for production: security, exposure and production.

use super::procedures::PIPE;
use super::sections::skip;
use super::{Page, Project};
use crate::page::Action;

pub fn long_security_exposure_and_production() {
    let mut project = Project::smallest("exposure");
    exposure(&mut project);
    security(&mut project);
    production(&mut project);
    project.finish();
}

fn exposure(project: &mut Project) {
    let mut page = Page::open("exposure");
    let machine = project.machine();
    // No DNS has the page's domain, so the nodes get the machine's address as their `host`.
    for node in ["peer", "orderer"] {
        project.set(&format!("{node}: {{expose: {{host: '{machine}'}}}}"));
    }
    project.set("nodePorts: {range: 30060-30069}");
    let [gateway, create, routes, deploy] = page.steps("Expose nodes");
    skip(&[gateway, create, routes], "`pages::traefik` follows it");
    let [ports] = page.steps("Node ports");
    project.procedure([&ports, &deploy]);

    let port = project.sh(r#"kubectl -n $NS get services -l app=org1-peer0 -o 'jsonpath={.items[?(@.spec.type=="NodePort")].spec.ports[0].nodePort}'"#);
    let query = format!("CORE_PEER_ADDRESS={machine}:{port} peer channel getinfo -c mychannel");
    project.as_admin("", &query).unwrap();
}

fn security(project: &mut Project) {
    let mut page = Page::open("security");
    let vault = page.section("Keep Secrets in Vault or a cloud");
    skip(&vault, "`pages::store` follows them");
    let [policies, probe] = page.steps("Network policies");
    skip(&[probe], "not every test cluster enforces NetworkPolicies");

    project.write();
    project.follow(&page.section("Pod Security"));
    project.follow(&page.section("Mutual TLS"));
    project.follow([&policies]);
    project.follow(&page.section("Allow egress in a namespace that denies it"));
    project.follow(&page.section("Allow the tunnels of Linkerd and Istio ambient"));
    project.sh(PIPE);
    project.check();
    let query = "peer channel getinfo -c mychannel";
    project.as_admin("", query).unwrap();
    let anonymous = format!("CORE_PEER_TLS_CLIENTAUTHREQUIRED=false {query}");
    project.as_admin("", &anonymous).unwrap_err();
}

fn production(project: &mut Project) {
    let mut page = Page::open("production");
    project.write();
    project.add_namespace("org1");
    project.sh("kubectl -n $NS delete service org1-peer0-external");
    let steps = page.section("One namespace per organization");
    project.follow(&steps[..1]);
    let Action::Run { script, .. } = &steps[1].action else {
        panic!("{} has no commands", steps[1].place);
    };
    project.consenting(|project| {
        // The first plan could not know that the new peer does not get the private data.
        assert!(project.try_sh(script).unwrap_err().contains("FK1220"));
        project.sh("fabkube apply --allow FK1220");
    });
    project.wait();
    project.sh("kubectl -n org1 get pod org1-peer0-0");
    // The old pod would count as a peer while it stops.
    project.sh("kubectl -n $NS wait pod/org1-peer0-0 --for delete --timeout 2m");
    // As the page says, the only peer loses its private data.
    for key in std::mem::take(&mut project.keys) {
        project.expect(&format!("store get {key}"), "Ada\n");
    }
}
