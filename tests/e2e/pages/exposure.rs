//! A running network gets ready for production: security, exposure and production.

use super::Project;
use super::outline::{exposure, production, security};
use super::procedures::{PIPE, script};

pub fn long_security_exposure_and_production() {
    let mut project = Project::smallest("exposure");
    exposure(&mut project);
    security(&mut project);
    production(&mut project);
    project.finish();
}

fn exposure(project: &mut Project) {
    let machine = project.machine();
    // No DNS has the page's domain, so the nodes get the machine's address as their `host`.
    for node in ["peer", "orderer"] {
        project.set(&format!("{node}: {{expose: {{host: '{machine}'}}}}"));
    }
    project.set("nodePorts: {range: 30060-30069}");
    // `pages::traefik` follows the first steps.
    let [_, _, _, deploy] = exposure::EXPOSE.steps();
    let [ports] = exposure::NODE_PORTS.steps();
    project.procedure([&ports, &deploy]);

    let port = project.sh(r#"kubectl -n $NS get services -l app=org1-peer0 -o 'jsonpath={.items[?(@.spec.type=="NodePort")].spec.ports[0].nodePort}'"#);
    let query = format!("CORE_PEER_ADDRESS={machine}:{port} peer channel getinfo -c mychannel");
    project.as_admin("", &query).unwrap();
}

fn security(project: &mut Project) {
    // The second step probes the policies, which not every test cluster enforces.
    let [policies, _] = security::POLICIES.steps();

    project.write();
    project.follow(&security::POD_SECURITY.steps());
    project.follow(&security::MUTUAL_TLS.steps());
    project.follow([&policies]);
    project.follow(&security::EGRESS.steps());
    project.follow(&security::TUNNELS.steps());
    project.sh(PIPE);
    project.check();
    let query = "peer channel getinfo -c mychannel";
    project.as_admin("", query).unwrap();
    let anonymous = format!("CORE_PEER_TLS_CLIENTAUTHREQUIRED=false {query}");
    // The script fails if `connect` does.
    project.as_admin("", &format!("! {anonymous}")).unwrap();
}

fn production(project: &mut Project) {
    project.write();
    project.add_namespace("org1");
    project.sh("kubectl -n $NS delete service org1-peer0-external");
    let [settings, apply] = production::NAMESPACE_PER_ORG.steps();
    project.follow([&settings]);
    project.consenting(|project| {
        // The first plan could not know that the new peer does not get the private data.
        assert!(
            project
                .try_sh(script(&apply))
                .unwrap_err()
                .contains("FK1220")
        );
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
