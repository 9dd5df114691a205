//! Tests how names, hosts and ports in the files are read, with small networks. `tests/diagnostics`
//! has tests of wrong files.

use crate::{resolve, sample};
use fabkube_diagnostics::{Code, Problems, Stop};
use fabkube_network::{Address, Addressing, MemberOrg, Network, Node, OrgKind, Stage};
use fabkube_project::Project;
use indoc::{formatdoc, indoc};

const ORGS: &str = r#"
OrdererOrgs:
  - Name: Ord
    Domain: ord.test
    Specs:
      - Hostname: one
        SANS: ["alias.{{.Domain}}", two.ord.test]
      - Hostname: two
      - Hostname: Three_3
        CommonName: third.elsewhere.test
PeerOrgs:
  - {Name: "Big Bank", Domain: bank.test, Template: {Count: 2, Start: 5}, Users: {Count: 1}}
  - {Domain: shop.test, Specs: [{CommonName: till.shop.test}, {Hostname: one}]}
"#;

/// A channel with these endpoints and consenters (`host:port` and node), as YAML of configtx.yaml.
fn configtx(endpoints: &[&str], consenters: &[(&str, &str)], anchors: &[&str]) -> String {
    let pair = |address: &str| {
        let (host, port) = address.rsplit_once(':').unwrap();
        format!("Host: '{host}', Port: {port}")
    };
    let consenters = consenters.iter().map(|(address, node)| {
        let certificate =
            format!("/any/ordererOrganizations/ord.test/orderers/{node}/tls/server.crt");
        format!(
            "          - {{{}, ClientTLSCert: {certificate}, ServerTLSCert: {certificate}}}\n",
            pair(address)
        )
    });
    let anchors: Vec<String> = anchors
        .iter()
        .map(|address| format!("{{{}}}", pair(address)))
        .collect();
    formatdoc! {"
        Profiles:
          channel:
            Policies: &policies
              Admins: &p {{Type: ImplicitMeta, Rule: ANY Admins}}
              Readers: *p
              Writers: *p
              BlockValidation: *p
              Endorsement: *p
            Capabilities: {{V2_0: true}}
            Orderer:
              Policies: *policies
              OrdererType: etcdraft
              Capabilities: {{V2_0: true}}
              Organizations:
                - Name: O
                  ID: OrdID
                  MSPDir: x/ordererOrganizations/ord.test/msp/
                  Policies: *policies
                  OrdererEndpoints: ['{endpoints}']
              EtcdRaft:
                Consenters:
        {consenters}
            Application:
              Policies: *policies
              Capabilities: {{V2_0: true}}
              Organizations:
                - Name: B
                  ID: BankID
                  MSPDir: ../y/peerOrganizations/bank.test/msp
                  Policies: *policies
                  AnchorPeers: [{anchors}]
    ",
        endpoints = endpoints.join("', '"),
        consenters = consenters.collect::<String>(),
        anchors = anchors.join(", "),
    }
}

fn resolved(configtx: &str, values: &str) -> (Network, Problems) {
    resolved_beside("{}", configtx, values)
}

/// The same with a network.yaml.
fn resolved_beside(network: &str, configtx: &str, values: &str) -> (Network, Problems) {
    let (network, problems) = try_beside(network, configtx, values);
    assert!(!problems.has_errors(), "{problems:?}");
    (network.unwrap(), problems)
}

fn try_beside(network: &str, configtx: &str, values: &str) -> (Result<Network, Stop>, Problems) {
    let dir = tempfile::tempdir().unwrap();
    let files = [
        ("crypto-config.yaml", ORGS),
        ("configtx.yaml", configtx),
        ("network.yaml", network),
        ("values.yaml", values),
    ];
    for (name, text) in files {
        fabkube_fs::testing::write(&dir.path().join(name), text.as_bytes()).unwrap();
    }
    let mut problems = Problems::new();
    let network = fabkube_project::load(&Project::in_dir(dir.path()), &mut problems)
        .and_then(|inputs| resolve(&inputs, sample::NO_LOCK, Stage::Deployment, &mut problems));
    (network, problems)
}

/// The reported codes, except for those about small networks.
fn reported(problems: &Problems) -> Vec<Code> {
    let of_hosts = |code: &Code| *code != Code::NeedlessConsenters;
    problems
        .iter()
        .map(|problem| problem.code)
        .filter(of_hosts)
        .collect()
}

const CONSENTERS: &[(&str, &str)] = &[
    ("one.ord.test:7050", "one.ord.test"),
    ("127.0.0.1:8050", "two.ord.test"),
];

fn ordering(network: &Network) -> &MemberOrg {
    &network.channels[0].config.orderer_orgs()[0]
}

fn meant<'n>(network: &'n Network, address: &Address) -> Option<&'n str> {
    address
        .node
        .map(|node| network.node(node).common_name.as_str())
}

fn node<'n>(network: &'n Network, name: &str) -> &'n Node {
    network.nodes().find(|node| node.name == name).expect(name)
}

#[test]
fn host_matches_a_node_by_any_of_its_names() {
    let table = [
        ("one.ord.test", Some("one.ord.test")),
        ("ONE.ord.test", Some("one.ord.test")),
        ("one.ord.test.", Some("one.ord.test")),
        ("one", Some("one.ord.test")),
        ("alias.ord.test", Some("one.ord.test")),
        ("ord-one", Some("one.ord.test")),
        ("ord-one.fabric", Some("one.ord.test")),
        ("ord-one.fabric.svc.cluster.local", Some("one.ord.test")),
        ("hlf-orderer--Ord--one", Some("one.ord.test")),
        ("Three_3", Some("third.elsewhere.test")),
        ("ord-three-3", Some("third.elsewhere.test")),
        // A common name takes precedence over another node's alias.
        ("two.ord.test", Some("two.ord.test")),
        ("orderer.far.test", None),
        ("10.1.2.3", None),
    ];
    let endpoints: Vec<String> = table
        .iter()
        .map(|(host, _)| format!("{host}:7050"))
        .collect();
    let endpoints: Vec<&str> = endpoints.iter().map(String::as_str).collect();
    let (network, problems) = resolved(&configtx(&endpoints, CONSENTERS, &[]), "");
    // The third orderer is not a consenter, the shop is in no channel, and no node has the last two
    // hosts.
    assert!(
        problems.iter().all(|problem| matches!(
            problem.code,
            Code::NeedlessConsenters
                | Code::AddressNotAConsenter
                | Code::IdleNodes
                | Code::UnknownHostInDomain
        )),
        "{problems:?}"
    );
    for (address, (host, expected)) in ordering(&network).orderer_endpoints.iter().zip(table) {
        assert_eq!(meant(&network, address), expected, "{host}");
        assert_eq!(address.written.host, host);
        let deployed = address
            .node
            .map_or(host, |node| network.node(node).host.as_str());
        assert_eq!(address.deployed_host_port().host, deployed);
    }
}

#[test]
fn consenter_host_matches_on_other_ports_too() {
    let consenters = [
        ("raft.far.test:7059", "one.ord.test"),
        ("many.far.test:1", "two.ord.test"),
        ("many.far.test:2", "third.elsewhere.test"),
    ];
    let endpoints = ["raft.far.test:7050", "many.far.test:2", "many.far.test:3"];
    let (network, _) = resolved(&configtx(&endpoints, &consenters, &[]), "");
    let meant: Vec<_> = ordering(&network)
        .orderer_endpoints
        .iter()
        .map(|address| meant(&network, address))
        .collect();
    assert_eq!(
        meant,
        [Some("one.ord.test"), Some("third.elsewhere.test"), None]
    );
}

#[test]
fn an_orderer_is_also_forwarded_at_the_port_of_its_channel() {
    let endpoints = ["one.ord.test:7030", "third.elsewhere.test:443"];
    let (network, _) = resolved(
        &configtx(&endpoints, &[("one.ord.test:7030", "one.ord.test")], &[]),
        "{}",
    );
    let forwards = network.forwarded_ports();
    let ports_of = |name: &str| -> Vec<u16> {
        let of_node = forwards.iter().filter(|forward| forward.name == name);
        of_node.map(|forward| forward.port).collect()
    };
    assert_eq!(ports_of("ord-one"), [7050, 7030]);
    assert_eq!(ports_of("ord-three-3"), [9050]);
}

#[test]
fn addressing_in_values_overrides_pivts_switch() {
    for (values, expected) in [
        ("{}", Addressing::Domain),
        ("addressing: service", Addressing::Service),
        ("addressing: domain", Addressing::Domain),
    ] {
        let configtx = configtx(&["one:7050"], CONSENTERS, &[]);
        let (network, _) = resolved_beside("useActualDomains: true", &configtx, values);
        assert_eq!(network.addressing, expected, "{values}");
    }
}

#[test]
fn msp_id_comes_from_the_org_folder_or_name() {
    let (network, _) = resolved(&configtx(&["one:7050"], CONSENTERS, &[]), "");
    let ids: Vec<_> = network
        .orgs
        .iter()
        .map(|org| (org.kind, org.short_name.as_str(), org.msp_id.as_str()))
        .collect();
    let expected = [
        (OrgKind::Orderer, "Ord", "OrdID"),
        (OrgKind::Peer, "Big Bank", "BankID"),
        (OrgKind::Peer, "shop", "shopMSP"),
    ];
    assert_eq!(ids, expected);
    assert!(
        network
            .orgs
            .iter()
            .flat_map(|org| org.nodes.iter().map(move |node| (org, node)))
            .all(|(o, n)| o.msp_id == n.msp_id)
    );
}

#[test]
fn sans_start_with_cryptogen_names_and_are_unique() {
    let (network, _) = resolved(&configtx(&["one:7050"], CONSENTERS, &[]), "");
    let expected = [
        "one.ord.test",
        "one",
        "alias.ord.test",
        "two.ord.test",
        "ord-one",
        "ord-one.fabric",
        "ord-one.fabric.svc",
        "ord-one.fabric.svc.cluster.local",
        "ord-orderer-svc",
        "ord-orderer-svc.fabric",
        "ord-orderer-svc.fabric.svc",
        "ord-orderer-svc.fabric.svc.cluster.local",
        "localhost",
        "127.0.0.1",
    ];
    assert_eq!(node(&network, "ord-one").sans, expected);
    assert_eq!(
        node(&network, "shop-till").sans[..2],
        ["till.shop.test", "shop-till"]
    );
}

#[test]
fn domain_addressing_keeps_hosts_that_dns_can_resolve() {
    let endpoints = [
        "alias.ord.test:7050",
        "ord-one:7050",
        "two:7050",
        "hlf-orderer--Ord--Three_3:7050",
        "far.test:7050",
    ];
    let (network, _) = resolved(&configtx(&endpoints, CONSENTERS, &[]), "addressing: domain");
    let deployed: Vec<_> = ordering(&network)
        .orderer_endpoints
        .iter()
        .map(|address| address.deployed_host_port().host.as_str())
        .collect();
    assert_eq!(
        deployed,
        [
            "alias.ord.test",
            "ord-one",
            "two.ord.test",
            "third.elsewhere.test",
            "far.test"
        ]
    );
    let one = node(&network, "ord-one");
    assert_eq!(
        (one.host.as_str(), one.address.as_str()),
        ("one.ord.test", "one.ord.test:7050")
    );
    assert!(
        one.dialled_hosts.iter().all(|host| one.sans.contains(host)),
        "{:?}",
        one.dialled_hosts
    );
    let hosts = network.hosts_to_resolve();
    assert!(
        hosts["alias.ord.test"].name == "ord-one" && hosts.contains_key("peer5.bank.test"),
        "{hosts:?}"
    );
    assert!(
        !hosts.contains_key("ord-one") && !hosts.contains_key("far.test"),
        "{hosts:?}"
    );
}

#[test]
fn bare_service_name_only_resolves_in_its_own_namespace() {
    let values = "{addressing: domain, namespaces: {mode: per-org}}";
    let (network, _) = resolved(&configtx(&["ord-one:7050"], CONSENTERS, &[]), values);
    assert_eq!(
        ordering(&network).orderer_endpoints[0]
            .deployed_host_port()
            .host,
        "one.ord.test"
    );
}

#[test]
fn unusual_sidecars_pass_and_their_variables_become_text() {
    let values = "
peer:
  podAnnotations: {Example.com/at: '12:30'}
  extraContainers:
  - name: side
    image: side:1
    env: [{name: A, value: 1.10}]
    ports: [{name: '', containerPort: 80.0}, {name: '', containerPort: 81}]
    resources: {limits: {cpu: 0.5, memory: 1Gi}}
    volumeMounts: [{name: data, mountPath: /a}, {name: data, mountPath: /b}]
";
    let (network, problems) = resolved(&configtx(&["one:7050"], CONSENTERS, &[]), values);
    assert!(!reported(&problems).contains(&Code::WrongType));
    let peer = &network.org(network.channels[0].members[0]).nodes[0];
    assert_eq!(
        peer.pod.containers[0]["env"][0]["value"].as_str(),
        Some("1.10")
    );
}

/// `pod` checks the settings that all kinds of pods have. New kinds of pods get the same checks.
#[test]
fn every_kind_of_pod_refuses_the_same_mistakes() {
    const MISTAKES: [(&str, Code); 6] = [
        ("podLabels: {at: '12:30'}", Code::InvalidMetadata),
        ("nodeSelector: {'a b': c}", Code::InvalidMetadata),
        (
            "podLabels: {app.kubernetes.io/name: mine}",
            Code::ReservedName,
        ),
        (
            "podAnnotations: {checksum/config: mine}",
            Code::ReservedName,
        ),
        ("affinity: {nodeafinity: {}}", Code::UnknownKey),
        ("affinity: {podAffinity: all}", Code::WrongType),
    ];
    const NETWORK: &str = indoc! {"
        network:
          channels: [{name: channel}]
          chaincodes: [{name: basic, image: 'example.com/basic:1', channels: [{name: channel}]}]
    "};
    let configtx = configtx(&["one:7050"], CONSENTERS, &[]);
    for (mistake, code) in MISTAKES {
        for (kind, besides) in [
            ("peer", ""),
            ("orderer", ""),
            ("ca", "enabled: true, "),
            ("cli", "enabled: true, "),
            ("chaincode", ""),
            ("chaincode", "runtime: dind, dind: {servers: org}, "),
            ("jobs", ""),
        ] {
            let values = format!("{kind}: {{{besides}{mistake}}}");
            let (_, problems) = try_beside(NETWORK, &configtx, &values);
            let codes: Vec<Code> = problems.iter().map(|problem| problem.code).collect();
            assert!(codes.contains(&code), "{values}: {problems:?}");
        }
        for kind in ["kafka", "zookeeper"] {
            let values = format!("{kind}: {{{mistake}}}");
            let brokers = ["kafka-0.kafka-headless.default:9092"];
            let (_, problems) = sample::by_kafka(&brokers, &values);
            let codes: Vec<Code> = problems.iter().map(|problem| problem.code).collect();
            assert!(codes.contains(&code), "{values}: {problems:?}");
        }
    }
}
