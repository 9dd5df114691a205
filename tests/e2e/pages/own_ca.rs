//! docs/guides/own-ca.md, with a Fabric CA for each organization on this machine. Their keys are
//! never in the project.

use super::Project;
use super::outline::own_ca;
use crate::needs;
use std::net::TcpListener;

const ORG1: &str = "crypto-config/peerOrganizations/org1.example.com";
const ORDERERS: &str = "crypto-config/ordererOrganizations/example.com";

pub fn long_five_procedures_without_the_key_of_a_ca() {
    let bin = needs::path("FABKUBE_FABRIC_CA_BIN");
    let mut project = Project::init("own-ca", "--orderers 2 --peers 1");
    project.sh(&format!("PATH='{}':$PATH", bin.display()));
    project.follow(&own_ca::SET_UP.steps());
    let _servers = [ORG1, ORDERERS].map(|org| start_ca(&mut project, &bin, org));
    for order in orders(&mut project, "fabkube render") {
        order.run(&mut project, "enroll");
    }
    project.deploy();
    // Nothing has asked for this user so far.
    let user = format!("{ORG1}/users/User1@org1.example.com");
    project.sh(&format!("test ! -e {user}"));
    select_ca(&mut project, ORG1);
    project.sh(&format!("enroll {user} client"));

    add_nodes(&mut project);

    let placed_orders = orders(&mut project, "fabkube crypto renew --expiring 400d");
    Order::find(&placed_orders, "peer0").prepare(&mut project);
    let before = project.pods();
    project.procedure(&own_ca::RENEW.steps());
    assert_ne!(project.pods(), before);

    replace_key(&mut project);

    assert!(project.accepts(&format!("{user}/msp")));
    let refusal = project.try_sh("fabkube crypto revoke User1@org1.example.com");
    select_ca(&mut project, ORG1);
    set_id(&mut project, &refusal.unwrap_err());
    project.sh(&format!("cp -a {user} ~/thief@org1"));
    project.follow(&own_ca::REVOKE.steps());
    project.check();
    assert!(!project.accepts(&format!("{user}/msp")));
    let again = project.try_sh("renew ~/thief@org1").unwrap_err();
    assert!(again.contains("Authentication failure"), "{again}");

    expose_orderers(&mut project);
    project.finish();
}

fn add_nodes(project: &mut Project) {
    let second = "      - Hostname: orderer1\n";
    let third = format!("{second}      - Hostname: orderer2\n");
    project.replace("crypto-config.yaml", second, &third);
    let count = |number: u8| format!("Template: {{Count: {number}}}");
    project.replace("crypto-config.yaml", &count(1), &count(2));
    project.edit("configtx.yaml", add_third_consenter);
    let placed_orders = orders(project, "fabkube apply");
    Order::find(&placed_orders, "orderer2").run(project, "enroll");
    Order::find(&placed_orders, "peer1").prepare(project);
    project.procedure(&own_ca::ADD_NODE.steps());
}

/// Gives each list with an entry for `orderer1` such an entry for `orderer2` too.
fn add_third_consenter(value: &mut serde_json::Value) {
    match value {
        serde_json::Value::Object(entries) => entries.values_mut().for_each(add_third_consenter),
        serde_json::Value::Array(items) => {
            let second = items
                .iter()
                .map(ToString::to_string)
                .find(|item| item.contains("orderer1.") && !item.contains("orderer0."));
            match second {
                Some(second) => {
                    let third = second.replace("orderer1.", "orderer2.");
                    items.push(serde_json::from_str(&third).unwrap());
                }
                None => items.iter_mut().for_each(add_third_consenter),
            }
        }
        _ => {}
    }
}

fn replace_key(project: &mut Project) {
    let orderer = format!("{ORDERERS}/orderers/orderer0.example.com");
    project.sh(&format!("cp -a {orderer}/msp .leaked"));
    assert!(orderers_accept(project, ".leaked"));
    let before = project.config();
    let placed_orders = orders(
        project,
        "fabkube crypto renew --new-key --node orderer0.example.com",
    );
    Order::find(&placed_orders, "orderer0").prepare(project);
    let [adopt, revoke] = own_ca::REPLACE_KEY.steps();
    project.follow([&adopt]);
    let warning = project.try_sh("fabkube check --deny-warnings").unwrap_err();
    set_id(project, &warning);
    project.procedure([&revoke]);
    assert!(!project.sh("fabkube check").contains("FK0372"));

    let consenters = "/groups/Orderer/values/ConsensusType/value/metadata/consenters";
    let old = before.pointer(&format!("{consenters}/0/server_tls_cert"));
    let now = project.config().pointer(consenters).unwrap().to_string();
    assert!(!now.contains(old.unwrap().as_str().unwrap()));
    assert!(!orderers_accept(project, ".leaked"));
}

/// Whether the orderers deliver a block to an MSP folder of their own organization.
fn orderers_accept(project: &mut Project, msp: &str) -> bool {
    let fetch = format!(
        "CORE_PEER_LOCALMSPID=OrdererMSP CORE_PEER_MSPCONFIGPATH='{}' peer channel fetch 0 block \
         -c mychannel -o $ORDERER_ADDRESS --tls --cafile $ORDERER_CA",
        project.dir().join(msp).display()
    );
    match project.as_admin("", &fetch) {
        Ok(_) => true,
        Err(answer) if answer.contains("FORBIDDEN") => false,
        Err(answer) => panic!("{answer}"),
    }
}

fn expose_orderers(project: &mut Project) {
    let machine = project.machine();
    project.set(&format!(
        "orderer: {{expose: {{type: nodePort, host: {machine}}}}}
nodePorts: {{range: 30050-30059}}"
    ));
    let [renew, apply] = own_ca::EXPOSE.steps();
    let placed_orders = orders(project, "fabkube crypto renew --missing-sans");
    for name in ["orderer1", "orderer2"] {
        Order::find(&placed_orders, name).run(project, "renew");
    }
    Order::find(&placed_orders, "orderer0").prepare(project);
    project.consenting(|project| project.procedure([&renew, &apply]));
    let endpoints = "/groups/Orderer/groups/OrdererMSP/values/Endpoints";
    let config = project.config();
    assert!(
        config
            .pointer(endpoints)
            .unwrap()
            .to_string()
            .contains(&machine)
    );
}

/// What fabkube asks the CA for one node or user.
#[derive(Default)]
struct Order {
    folder: String,
    role: String,
    hosts: String,
}

/// Reads the list of certificates from the help of a command that fails without them.
fn orders(project: &mut Project, command: &str) -> Vec<Order> {
    let help = project.try_sh(command).unwrap_err();
    let mut by_folder = std::collections::BTreeMap::<String, Order>::new();
    for line in help.lines().filter(|line| line.contains(": save it as `")) {
        let after = |word: &str| line.split_once(word)?.1.split('`').next();
        let file = after("save it as `").unwrap();
        let folder = file.split("/msp/").next().unwrap();
        let folder = folder.split("/tls/").next().unwrap();
        let order = by_folder.entry(folder.to_owned()).or_default();
        folder.clone_into(&mut order.folder);
        after("role `").unwrap().clone_into(&mut order.role);
        order.hosts += after("hosts `").unwrap_or_default();
    }
    assert!(!by_folder.is_empty(), "{help}");
    by_folder.into_values().collect()
}

impl Order {
    fn find<'a>(orders: &'a [Self], host: &str) -> &'a Self {
        let name = format!("/{host}.");
        orders
            .iter()
            .find(|one| one.folder.contains(&name))
            .unwrap()
    }

    /// Selects the holder's CA, and sets `$HOSTS`, as a reader does before a step.
    fn prepare(&self, project: &mut Project) {
        let is_of_org1 = self.folder.contains(ORG1);
        select_ca(project, if is_of_org1 { ORG1 } else { ORDERERS });
        project.sh(&format!("HOSTS={}", self.hosts));
    }

    /// Calls the page's function `enroll` or `renew`.
    fn run(&self, project: &mut Project, function: &str) {
        self.prepare(project);
        let role = if function == "enroll" { &self.role } else { "" };
        project.sh(&format!("{function} {} {role} \"$HOSTS\"", self.folder));
    }
}

/// Sets `$ID` to the enrollment ID that a message tells the reader to revoke.
fn set_id(project: &mut Project, message: &str) {
    let (_, rest) = message.split_once("revoke -e ").expect(message);
    project.sh(&format!("ID={}", rest.split([' ', '`']).next().unwrap()));
}

/// The home folder of the CA of an org, outside of the project.
fn home(org: &str) -> String {
    format!("~/ca-{}", org.rsplit('/').next().unwrap())
}

fn select_ca(project: &mut Project, org: &str) {
    let home = home(org);
    project.sh(&format!(
        "export FABRIC_CA_CLIENT_URL=$(cat {home}/url) FABRIC_CA_CLIENT_HOME={home}/registrar"
    ));
}

/// A running Fabric CA, which ends with this value.
struct Server(std::process::Child);

impl Drop for Server {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// Starts the CA of an org, logs in as its registrar, and gives the project its certificate.
fn start_ca(project: &mut Project, bin: &std::path::Path, org: &str) -> Server {
    let home = project.sh(&format!("mkdir {0}; printf %s {0}", home(org)));
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    drop(listener);
    let log = std::fs::File::create(format!("{home}/log")).unwrap();
    let name = format!("ca.{}", org.rsplit('/').next().unwrap());
    let server = std::process::Command::new(bin.join("fabric-ca-server"))
        .args(["start", "-H", &home, "-b", "admin:pw", "--csr.cn", &name])
        .args(["--address", "127.0.0.1", "-p", &port])
        .env("FABRIC_CA_SERVER_OPERATIONS_LISTENADDRESS", "127.0.0.1:0")
        .stderr(log)
        .spawn();
    let server = Server(server.unwrap());

    project.sh(&format!("echo http://127.0.0.1:{port} >{home}/url"));
    select_ca(project, org);
    let log_in = format!("fabric-ca-client enroll -u http://admin:pw@127.0.0.1:{port}");
    crate::process::within(60, || project.try_sh(&log_in));
    project.sh(&format!(
        "mkdir -p {org}/ca {org}/tlsca
        cp {home}/ca-cert.pem {org}/ca/root.pem; cp {home}/ca-cert.pem {org}/tlsca/root.pem"
    ));
    server
}
