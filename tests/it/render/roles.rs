//! Orderers under `PeerOrgs`: in an org of their own, as Fablo writes them, and together with peers.

use crate::support::Project;
use crate::support::cluster::{Cluster, environment, services_of_monitor};
use serde_json::{Value, json};
use x509_parser::pem::parse_x509_pem;

const HARBOR: &str = "crypto-config/peerOrganizations/harbor.test";
const ONLY_ORDERERS: &str = "OR('HarborMSP.orderer', 'MillMSP.orderer')";

/// The two files of Fabric, with all orgs under `PeerOrgs`.
struct Files {
    crypto_config: Value,
    configtx: Value,
}

fn org(name: &str, hostnames: &[&str]) -> Value {
    let specs: Vec<_> = hostnames
        .iter()
        .map(|name| json!({"Hostname": name}))
        .collect();
    json!({
        "Name": name, "Domain": domain(name), "EnableNodeOUs": true,
        "Specs": specs, "Users": {"Count": 1},
    })
}

fn domain(org: &str) -> String {
    format!("{}.test", org.to_lowercase())
}

fn signature(rule: &str) -> Value {
    json!({"Type": "Signature", "Rule": rule})
}

fn definition(name: &str) -> Value {
    let policy = |role: &str| signature(&format!("OR('{name}MSP.{role}')"));
    json!({
        "Name": format!("{name}MSP"), "ID": format!("{name}MSP"),
        "MSPDir": format!("crypto-config/peerOrganizations/{}/msp", domain(name)),
        "Policies": {
            "Readers": policy("member"), "Writers": policy("member"),
            "Admins": policy("admin"), "Endorsement": policy("member"),
        },
    })
}

fn meta_policies(others: &[(&str, &str)]) -> Value {
    [
        ("Readers", "ANY Readers"),
        ("Writers", "ANY Writers"),
        ("Admins", "MAJORITY Admins"),
    ]
    .iter()
    .chain(others)
    .map(|(name, rule)| (*name, json!({"Type": "ImplicitMeta", "Rule": rule})))
    .collect()
}

/// An Orderer section with these consenters, each given by its Hostname and its org.
fn orderer_section(orgs: &[&str], consenters: &[(&str, &str)]) -> Value {
    let host = |(hostname, org): &(&str, &str)| format!("{hostname}.{}", domain(org));
    let entries = consenters.iter().map(|consenter| {
        let (host, domain) = (host(consenter), domain(consenter.1));
        let cert = format!("crypto-config/peerOrganizations/{domain}/peers/{host}/tls/server.crt");
        json!({"Host": host, "Port": 7050, "ClientTLSCert": cert, "ServerTLSCert": cert})
    });
    json!({
        "OrdererType": "etcdraft",
        "Organizations": orgs.iter().map(|org| definition(org)).collect::<Value>(),
        "Capabilities": {"V2_0": true},
        "Policies": meta_policies(&[("BlockValidation", "ANY Writers")]),
        "Addresses": consenters.iter().map(|entry| host(entry) + ":7050").collect::<Value>(),
        "EtcdRaft": {"Consenters": entries.collect::<Value>()},
    })
}

fn profile(orderer: &Value, members: &[&str]) -> Value {
    let endorsement =
        ["Endorsement", "LifecycleEndorsement"].map(|name| (name, "MAJORITY Endorsement"));
    json!({
        "Capabilities": {"V2_0": true},
        "Policies": meta_policies(&[]),
        "Orderer": orderer,
        "Application": {
            "Organizations": members.iter().map(|org| definition(org)).collect::<Value>(),
            "Capabilities": {"V2_5": true},
            "Policies": meta_policies(&endorsement),
        },
    })
}

impl Files {
    /// Harbor and Mill, each with an orderer before its peer. Only orderers can sign blocks.
    fn mixed() -> Self {
        let orgs = ["Harbor", "Mill"];
        let mut orderer = orderer_section(&orgs, &orgs.map(|org| ("orderer0", org)));
        orderer["Policies"]["BlockValidation"] = signature(ONLY_ORDERERS);
        Self {
            crypto_config: json!({"PeerOrgs": orgs.map(|name| org(name, &["orderer0", "peer0"]))}),
            configtx: json!({"Profiles": {"trade": profile(&orderer, &orgs)}}),
        }
    }

    /// Files in the shape of Fablo's for Fabric 2: a system channel with Solo, and two channels whose
    /// profiles have `Consortiums`, and the applications' capability for the orderers.
    fn like_fablo(orderer_hostname: &str) -> Self {
        let mut orderer = orderer_section(&["Notary"], &[(orderer_hostname, "Notary")]);
        orderer["OrdererType"] = "solo".into();
        orderer["EtcdRaft"].take();
        let consortiums =
            json!({"Sample": {"Organizations": [definition("Notary"), definition("Harbor")]}});

        let mut genesis = profile(&orderer, &[]);
        genesis["Application"].take();
        genesis["Consortiums"] = consortiums.clone();
        orderer["Capabilities"] = json!({"V2_5": true});
        let mut channel = profile(&orderer, &["Harbor"]);
        channel["Consortium"] = "Sample".into();
        channel["Consortiums"] = consortiums;

        let mut orgs = [
            org("Harbor", &["peer0"]),
            org("Notary", &[orderer_hostname]),
        ];
        for org in &mut orgs {
            org["EnableNodeOUs"] = false.into();
        }
        Self {
            crypto_config: json!({"PeerOrgs": orgs}),
            configtx: json!({"Profiles": {"Audit": channel, "Group1Genesis": genesis, "Trade": channel}}),
        }
    }

    fn orderer(&mut self) -> &mut Value {
        &mut self.configtx["Profiles"]["trade"]["Orderer"]
    }

    /// Sets a policy of Harbor in both sections.
    fn set_harbor_policy(&mut self, name: &str, rule: &str) {
        for section in ["Orderer", "Application"] {
            self.configtx["Profiles"]["trade"][section]["Organizations"][0]["Policies"][name] =
                signature(rule);
        }
    }

    fn write(&self, project: &Project) {
        for (name, content) in [
            ("crypto-config.yaml", &self.crypto_config),
            ("configtx.yaml", &self.configtx),
        ] {
            project.write(name, &serde_yaml::to_string(content).unwrap());
        }
    }

    fn project(&self) -> Project {
        let project = Project::empty();
        self.write(&project);
        project.write("values.yaml", "peer: {stateDatabase: leveldb}\n");
        project
    }
}

fn organizational_units(project: &Project, node_dir: &str) -> Vec<String> {
    let name = node_dir.rsplit('/').next().unwrap();
    let bytes = project.bytes(&format!("{node_dir}/msp/signcerts/{name}-cert.pem"));
    let (_, pem) = parse_x509_pem(&bytes).unwrap();
    let certificate = pem.parse_x509().unwrap();
    let units = certificate.subject().iter_organizational_unit();
    units
        .map(|unit| unit.as_str().unwrap().to_owned())
        .collect()
}

fn component(project: &Project, node: &str) -> String {
    let cluster = Cluster::read(&project.stdout("render"));
    let set = cluster.find_in("fabric", "StatefulSet", node).unwrap();
    let labels = &set["metadata"]["labels"];
    labels["app.kubernetes.io/component"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn names(objects: Vec<&Value>) -> Vec<&str> {
    objects
        .into_iter()
        .map(|object| object["metadata"]["name"].as_str().unwrap())
        .collect()
}

#[test]
fn each_part_of_a_mixed_org_goes_by_the_role_of_the_node() {
    let project = Files::mixed().project();
    project.append(
        "values.yaml",
        "monitoring: {serviceMonitor: {enabled: true}}\nchaincode: {servers: peer}\n",
    );
    project.write("network.yaml", "network: {channels: [trade], chaincodes: [{name: assets, image: 'assets:1.0', channels: [trade]}]}\n");
    project.ok("check --deny-warnings");
    let manifests = project.stdout("render");
    assert_eq!(project.stdout("render --frozen"), manifests);
    let cluster = Cluster::read(&manifests);
    let find = |kind, name| cluster.find_in("fabric", kind, name).unwrap();

    for (node, role, service, other_service) in [
        (
            "harbor-peer0",
            "peer",
            "harbor-peer-gateway-svc",
            "harbor-orderer-svc",
        ),
        (
            "harbor-orderer0",
            "orderer",
            "harbor-orderer-svc",
            "harbor-peer-gateway-svc",
        ),
    ] {
        let hosts = cluster.certificate_names(find("StatefulSet", node));
        assert!(
            hosts.contains(service) && !hosts.contains(other_service),
            "{hosts:?}"
        );
        let service = find("Service", service);
        assert_eq!(
            names(cluster.selected(service, &service["spec"]["selector"])),
            [node]
        );

        let monitor = cluster
            .find_in("fabric", "ServiceMonitor", &format!("harbor-{role}s"))
            .unwrap();
        assert_eq!(names(services_of_monitor(&cluster, monitor)), [node]);
        let server_name = &monitor["spec"]["endpoints"][0]["tlsConfig"]["serverName"];
        assert!(
            hosts.contains(server_name.as_str().unwrap()),
            "{server_name}"
        );
        let dir = format!("{HARBOR}/peers/{role}0.harbor.test");
        assert_eq!(organizational_units(&project, &dir), [role]);
    }

    let bootstrap = environment(find("StatefulSet", "harbor-peer0"))["CORE_PEER_GOSSIP_BOOTSTRAP"];
    assert!(bootstrap.starts_with("harbor-peer0."), "{bootstrap}");
    assert!(
        cluster
            .find_in("fabric", "PodDisruptionBudget", "harbor-peers")
            .is_none()
    );
    let servers = names(cluster.of_kind("Deployment").collect());
    assert!(
        servers.len() == 2 && servers.iter().all(|name| name.contains("peer0")),
        "{servers:?}"
    );

    let compact: String = manifests.split_whitespace().collect();
    assert_contains!(compact, r#""ordering_orgs":["harbor","mill"]"#);
    assert_contains!(compact, r#""peer_orgs":["harbor","mill"]"#);
    assert_contains!(compact, "CORE_PEER_ADDRESS=harbor-peer0.");
    // The Job edits a channel before it restarts orderers, so it leaves `BlockValidation` to `apply`.
    assert_eq!(compact.matches("maystillhavetheroleofpeers").count(), 1);
    let profile: Value = serde_yaml::from_str(&project.stdout("profile --org Harbor")).unwrap();
    assert_eq!(
        profile["organizations"]["Harbor"]["peers"],
        json!(["harbor-peer-gateway-svc", "peer0.harbor.test"])
    );
}

#[test]
fn peers_do_not_join_a_channel_that_their_org_only_orders() {
    let mut files = Files::mixed();
    files.configtx["Profiles"]["trade"]["Application"]["Organizations"] =
        json!([definition("Harbor")]);
    let compact: String = files
        .project()
        .stdout("render")
        .split_whitespace()
        .collect();
    assert_contains!(compact, r#""ordering_orgs":["harbor","mill"]"#);
    assert_contains!(compact, r#""peer_orgs":["harbor"]"#);
}

#[test]
fn an_orderer_never_comes_back_as_a_peer() {
    let mut files = Files::mixed();
    let project = files.project();
    project.ok("render");

    let policies = files.orderer()["Policies"].take();
    *files.orderer() = orderer_section(&["Harbor", "Mill"], &[("orderer0", "Mill")]);
    files.orderer()["Policies"] = policies;
    files.write(&project);
    assert_eq!(component(&project, "harbor-orderer0"), "orderer");

    // Its volume stays when it leaves the files.
    let with_orderer = files.crypto_config["PeerOrgs"][0].clone();
    files.crypto_config["PeerOrgs"][0] = org("Harbor", &["peer0"]);
    files.write(&project);
    project.ok("render");
    files.crypto_config["PeerOrgs"][0] = with_orderer;
    files.write(&project);
    assert_eq!(component(&project, "harbor-orderer0"), "orderer");

    project.append(
        "values.yaml",
        "orgs: {Harbor: {nodes: {orderer0: {role: peer}}}}\n",
    );
    assert_contains!(project.refusal("render"), "error[FK1310]");
}

#[test]
fn a_renamed_orderer_keeps_its_role_with_its_volume() {
    let mut files = Files::mixed();
    let project = files.project();
    project.ok("render");

    let policies = files.orderer()["Policies"].take();
    *files.orderer() = orderer_section(&["Harbor", "Mill"], &[("orderer0", "Mill")]);
    files.orderer()["Policies"] = policies;
    files.crypto_config["PeerOrgs"][0]["Specs"][0]["CommonName"] = "orderer0.other.test".into();
    files.write(&project);
    assert_eq!(component(&project, "harbor-orderer0"), "orderer");
}

#[test]
fn a_peer_becomes_an_orderer_only_in_a_new_network() {
    let mut files = Files::mixed();
    files.crypto_config["PeerOrgs"][0] = org("Harbor", &["orderer0", "peer0", "spare"]);
    let project = files.project();
    assert_eq!(component(&project, "harbor-spare"), "peer");

    project.append(
        "values.yaml",
        "orgs: {Harbor: {nodes: {spare: {role: orderer}}}}\n",
    );
    assert_contains!(project.refusal("render"), "error[FK1310]");
    project.ok("render --new-network");
    assert_eq!(component(&project, "harbor-spare"), "orderer");
}

#[test]
fn a_new_node_named_orderer_gets_no_role_by_default() {
    let mut files = Files::mixed();
    let project = files.project();
    project.ok("render");
    files.crypto_config["PeerOrgs"][0] = org("Harbor", &["orderer0", "peer0", "orderer1"]);
    files.write(&project);
    assert_contains!(project.refusal("render"), "error[FK1311]");

    project.append(
        "values.yaml",
        "orgs: {harbor.test: {nodes: {orderer1: {role: orderer}}}}\n",
    );
    assert_eq!(component(&project, "harbor-orderer1"), "orderer");
}

#[test]
fn a_recorded_peer_named_orderer_is_not_advised_to_change_its_role() {
    let mut files = Files::mixed();
    files.crypto_config["PeerOrgs"][0] = org("Harbor", &["orderer0", "peer0", "orderer1"]);
    let project = files.project();
    project.ok("render --allow FK1311");

    let said = project.stdout("check");
    assert_contains!(said, "warning[FK1311]");
    assert!(!said.contains("role: orderer"), "{said}");
}

#[test]
fn clients_that_can_sign_blocks_get_a_warning_with_the_policy() {
    let mut files = Files::mixed();
    files.orderer()["Policies"] = meta_policies(&[("BlockValidation", "ANY Writers")]);
    let said = files.project().stdout("check");
    assert_contains!(said, "warning[FK1313]");
    assert_contains!(said, ONLY_ORDERERS);
    assert!(!said.contains("--node-ous"), "{said}");

    files.crypto_config["PeerOrgs"][0]["EnableNodeOUs"] = false.into();
    let project = files.project();
    project.ok("render");
    assert_contains!(project.stdout("check"), "EnableNodeOUs: true");

    // Without the steps before it, the policy stops the channel.
    files.orderer()["Policies"]["BlockValidation"] = signature(ONLY_ORDERERS);
    files.write(&project);
    assert_contains!(project.refusal("render"), "error[FK1312]");
    files.crypto_config["PeerOrgs"][0]["EnableNodeOUs"] = true.into();
    files.write(&project);
    project.ok("crypto renew --node-ous");
    assert!(!project.stdout("check").contains("[FK131"));
}

#[test]
fn writers_without_orderers_are_an_error_whose_help_works() {
    let mut files = Files::mixed();
    files.orderer()["Policies"] = meta_policies(&[("BlockValidation", "ANY Writers")]);
    for org in 0..2 {
        let name = ["Harbor", "Mill"][org];
        let rule = signature(&format!("OR('{name}MSP.admin', '{name}MSP.client')"));
        for section in ["Orderer", "Application"] {
            files.configtx["Profiles"]["trade"][section]["Organizations"][org]["Policies"]["Writers"] =
                rule.clone();
        }
    }
    let said = files.project().refusal("render");
    assert_contains!(said, "error[FK1312]");
    assert_contains!(said, "add `'HarborMSP.orderer'` to the rules");
    assert_contains!(said, "add `'MillMSP.orderer'` to the rules");

    let mut files = Files::mixed();
    files.set_harbor_policy(
        "Writers",
        "OR('HarborMSP.admin', 'HarborMSP.client', 'HarborMSP.orderer')",
    );
    files.project().ok("check --deny-warnings");
}

#[test]
fn an_orderer_keeps_the_role_of_cryptogen_until_it_is_renewed() {
    let mut files = Files::mixed();
    let project = files.project();
    // Without configtx.yaml, fabkube gives each node the role that cryptogen does.
    project.remove("configtx.yaml");
    project.ok("crypto generate");
    let orderer = format!("{HARBOR}/peers/orderer0.harbor.test");
    assert_eq!(organizational_units(&project, &orderer), ["peer"]);

    files.write(&project);
    assert_contains!(project.refusal("render"), "crypto renew --node-ous");
    let strict_policies = std::mem::replace(
        &mut files.orderer()["Policies"],
        meta_policies(&[("BlockValidation", "ANY Writers")]),
    );
    files.write(&project);
    assert!(!project.stderr("render").contains("FK0341"));

    project.ok("crypto renew --node-ous");
    assert_eq!(organizational_units(&project, &orderer), ["orderer"]);
    files.orderer()["Policies"] = strict_policies;
    files.write(&project);
    assert!(!project.stderr("render").contains("[FK131"));
}

#[test]
fn a_new_key_keeps_the_role_of_cryptogen() {
    let mut files = Files::mixed();
    files.crypto_config["PeerOrgs"][1] = org("Mill", &["orderer0", "orderer1", "peer0"]);
    let consenters = [
        ("orderer0", "Harbor"),
        ("orderer0", "Mill"),
        ("orderer1", "Mill"),
    ];
    *files.orderer() = orderer_section(&["Harbor", "Mill"], &consenters);
    let project = files.project();
    project.remove("configtx.yaml");
    project.ok("crypto generate");
    files.write(&project);
    project.ok("render");

    project.ok("crypto renew --new-key --node orderer0.harbor.test");
    let orderer = format!("{HARBOR}/peers/orderer0.harbor.test");
    assert_eq!(organizational_units(&project, &orderer), ["peer"]);
}

#[test]
fn the_keys_of_an_orderer_are_found_under_orderers() {
    let project = Files::mixed().project();
    let manifests = project.stdout("render");
    std::fs::create_dir(project.join(format!("{HARBOR}/orderers"))).unwrap();
    let [old, new] = ["peers", "orderers"]
        .map(|folder| project.join(format!("{HARBOR}/{folder}/orderer0.harbor.test")));
    std::fs::rename(old, new).unwrap();
    assert!(project.stdout("render --frozen") == manifests);
}

#[test]
fn a_partner_gets_the_role_of_each_node() {
    let mut files = Files::mixed();
    let mill = files.crypto_config["PeerOrgs"]
        .as_array_mut()
        .unwrap()
        .pop();
    let harbor = files.project();
    files.crypto_config = json!({"PeerOrgs": [mill]});
    let mill = files.project();
    mill.write(
        "values.yaml",
        "namespaces: {name: fabric-mill}\npeer: {stateDatabase: leveldb, expose: &e {type: nodePort, domain: mill.test}}\norderer: {expose: *e}\n",
    );

    harbor.write("mill.yaml", &mill.stdout("export --no-channels"));
    let entry = harbor.import_trusting("mill.yaml").ok().stdout;
    let (anchor_peers, orderers) = entry.split_once("OrdererEndpoints:").unwrap();
    assert!(
        anchor_peers.contains("Host: mill-peer0.") && !orderers.contains("peer0"),
        "{entry}"
    );
    assert_contains!(
        orderers,
        "mill.test/peers/orderer0.mill.test/tls/server.crt"
    );
    harbor.ok("channel genesis --found");
}

#[test]
fn files_like_those_of_fablo_render_all_channels() {
    let project = Files::like_fablo("orderer0.group1").project();
    project.ok("check --deny-warnings");
    let overview = project.stdout("show");
    for line in ["ordering org notary", "channel audit", "channel trade"] {
        assert_contains!(overview, line);
    }
    assert_eq!(component(&project, "notary-orderer0-group1"), "orderer");

    project.write(
        "network.yaml",
        "network: {channels: [{name: trade, profile: Trade}]}\n",
    );
    assert_contains!(project.stdout("show"), "created by a transaction");
}

#[test]
fn two_groups_of_orderers_are_refused() {
    let mut files = Files::like_fablo("orderer0.group1");
    let other = Files::like_fablo("orderer0.group2");
    files.configtx["Profiles"]["Group2Genesis"] =
        other.configtx["Profiles"]["Group1Genesis"].clone();
    let project = files.project();
    assert_contains!(project.refusal("render"), "error[FK0284]");
    project.write("network.yaml", "network: {genesisProfile: Group1Genesis}\n");
    project.ok("render");
}

#[test]
fn a_long_name_is_shortened_by_a_rule_that_never_changes() {
    let project =
        Files::like_fablo("orderer0.the-ordering-group-of-all-harbors-in-the-north").project();
    assert_contains!(project.stdout("check"), "note[FK1314]");
    assert_eq!(
        component(
            &project,
            "notary-orderer0-the-ordering-group-of-all-har-f53370"
        ),
        "orderer"
    );
}

#[test]
fn an_orderer_section_does_not_hide_the_system_channel_of_solo() {
    let mut files = Files::like_fablo("orderer0");
    for name in ["Audit", "Trade"] {
        let profile = &mut files.configtx["Profiles"][name];
        profile["Consortiums"].take();
        profile["Orderer"]["Capabilities"] = json!({"V2_0": true});
    }
    let overview = files.project().stdout("show");
    assert_eq!(
        overview.matches("created by a transaction").count(),
        2,
        "{overview}"
    );
}
