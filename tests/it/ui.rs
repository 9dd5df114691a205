//! The pages of `fabkube ui`, with recorded blocks and an invented status.

use crate::ledger::{Recorded, ledger};
use crate::support::forgery::{Forgery, field, peer, put};
use crate::support::{Project, root, set_clock};
use fabkube_explorer::ui::{CertificateRow, NetworkMonitor, NodeNames, PlanText, Server, Site};
use fabkube_network::Role;
use fabkube_project::clock;
use fabkube_reconcile::history::HistoryEntry;
use fabkube_reconcile::observed::ObservedDefinition;
use fabkube_reconcile::status::{
    Cause, ChaincodeStatus, ChannelStatus, Finding, FindingSeverity, Health, LedgerStatus,
    NodeStatus, QuorumStatus, Status,
};
use fabkube_render::graph::{ChannelLane, Graph, NodeBox, OrgBox};
use serde_json::json;
use sha2::{Digest, Sha256};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// A network with three orderers, and this many peers in each organization.
struct Invented(Vec<usize>);

impl Invented {
    fn nodes(&self) -> Vec<NodeStatus> {
        let node = |org: &str, role: Role, name: String| NodeStatus {
            ready: Some(name != "org3-peer7"),
            name,
            namespace: "fabric".into(),
            role,
            msp_id: format!("{org}MSP"),
            version: Some("2.5.16".into()),
            restarts: 0,
            outdated: false,
        };
        let orderers =
            (0..3).map(|n| node("Orderer", Role::Orderer, format!("orderer-orderer{n}")));
        let peers = (1..).zip(&self.0).flat_map(|(org, peers)| {
            (0..*peers).map(move |n| {
                node(
                    &format!("Org{org}"),
                    Role::Peer,
                    format!("org{org}-peer{n}"),
                )
            })
        });
        orderers.chain(peers).collect()
    }

    fn site(&self, cache: &Path) -> Site<Recorded> {
        let names = (1..=self.0.len()).map(|n| format!("Org{n}"));
        let orgs = ["Orderer".to_owned()]
            .into_iter()
            .chain(names)
            .map(|name| OrgBox {
                msp_id: format!("{name}MSP"),
                nodes: vec![NodeBox {
                    name: String::new(),
                    external_address: None,
                }],
                external_address: None,
                name,
            });
        set_clock();
        let nodes: Vec<_> = self
            .nodes()
            .into_iter()
            .map(|node| {
                let (org, host) = node.name.split_once('-').unwrap();
                NodeNames {
                    common_name: format!("{host}.{org}.example.com"),
                    name: node.name,
                    namespace: node.namespace,
                    msp_id: node.msp_id,
                }
            })
            .collect();
        let certificates = nodes
            .iter()
            .map(|node| node.common_name.as_str())
            .chain(["auditor@example.com"; 2])
            .zip(0..)
            .map(|(holder, n)| CertificateRow {
                holder: holder.into(),
                org: "example.com".into(),
                role: "peer",
                is_tls: n % 2 == 1,
                expires: clock::now() + Duration::days(n * n * 20 - 10),
                lifetime: fabkube_crypto::Lifetime {
                    not_before: clock::now() - Duration::days(365),
                    not_after: clock::now() + Duration::days(n * n * 20 - 10),
                    is_ca: false,
                },
                is_revoked: n == 4,
            });
        Site {
            expiry_warning_period: None,
            name: "trade".into(),
            context: "kind-kind".into(),
            graph: Graph {
                title: String::new(),
                orgs: orgs.collect(),
                channels: vec![ChannelLane {
                    name: "mychannel".into(),
                    caption: String::new(),
                    orderer_orgs: vec![0],
                    application_orgs: (1..=self.0.len()).collect(),
                }],
            },
            ledgers: vec![ledger("2.5.16", cache)],
            certificates: certificates.collect(),
            nodes,
        }
    }
}

impl NetworkMonitor for Invented {
    async fn status(&self) -> Result<Status, String> {
        let nodes = self.nodes();
        let failing = nodes.iter().filter(|node| node.ready == Some(false));
        let mut problems: Vec<_> = failing
            .map(|node| Finding {
                severity: FindingSeverity::Error,
                cause: Cause::Damaged,
                subjects: vec![node.name.clone()],
                message: "its blocks are damaged".into(),
                details: Vec::new(),
                help: "run `fabkube repair`".into(),
            })
            .collect();
        if let Some(damage) = problems.first().cloned() {
            problems.push(Finding {
                cause: Cause::NoEndorsers,
                subjects: vec!["store".into()],
                message: "transactions fail".into(),
                help: "start the peer".into(),
                ..damage
            });
        }
        let ledgers = nodes.iter().map(|node| LedgerStatus {
            name: node.name.clone(),
            height: Some(35),
            lag: Some(0),
        });
        Ok(Status {
            health: if problems.is_empty() {
                Health::Healthy
            } else {
                Health::Unhealthy
            },
            channels: vec![ChannelStatus {
                name: "mychannel".into(),
                consensus: Some("etcdraft".into()),
                leader: Some("orderer-orderer1".into()),
                quorum: Some(QuorumStatus {
                    consenters: 3,
                    needed: 2,
                    up: 3,
                    unknown: 0,
                }),
                height: Some(35),
                nodes: ledgers.collect(),
            }],
            chaincodes: vec![ChaincodeStatus {
                committed_servers: [].into(),
                name: "store".into(),
                channel: "mychannel".into(),
                committed: Some(ObservedDefinition {
                    version: "1.0".into(),
                    sequence: Some(1),
                    approvals: [("Org1MSP".into(), true), ("Org2MSP".into(), true)].into(),
                    ..ObservedDefinition::default()
                }),
                pending: None,
                servers: [("org1-store".into(), true), ("org2-store".into(), true)].into(),
                restarts: 1,
            }],
            problems,
            nodes,
            ..Status::default()
        })
    }

    async fn plan(&self) -> Result<PlanText, String> {
        let lines = [
            "+ join `mychannel`: org2-peer1",
            "~ restart: org1-peer0",
            "    interrupts clients",
        ];
        Ok(PlanText {
            is_empty: false,
            summary: "1 to add, 1 to change, 0 to remove".into(),
            lines: lines.map(Into::into).into(),
        })
    }

    async fn runs(&self) -> Result<Vec<HistoryEntry>, String> {
        let run = json!({"time": "2026-12-24T09:30:00Z", "command": "apply", "who": "ada",
            "commit": "4f1c2ab", "changes": ["join `mychannel`: org1-peer0"], "outcome": "done"});
        Ok(vec![serde_json::from_value(run).unwrap()])
    }
}

async fn get(server: &Server, path: &str) -> String {
    get_at(&server.url(), path).await
}

/// Logs in at the address that `fabkube ui` prints, and returns the whole response for a page.
pub async fn get_at(url: &str, path: &str) -> String {
    let (host, query) = url["http://".len()..].split_once('/').unwrap();
    let login = request(host, &format!("/{query}"), "").await;
    let (_, cookie) = login.split_once("set-cookie: ").unwrap();
    let (cookie, rest) = cookie.split_once("; Path=").unwrap();
    let (root, _) = rest.split_once("/;").unwrap();
    assert!(root.len() > 20, "other ports would get the cookie");
    let page = request(host, &format!("{root}{path}"), cookie).await;
    assert_eq!(
        page.matches("=\"/").count(),
        page.matches(&format!("=\"{root}")).count()
    );
    page
}

async fn request(host: &str, path: &str, cookie: &str) -> String {
    let request = format!("GET {path} HTTP/1.0\r\nHost: {host}\r\nCookie: {cookie}\r\n\r\n");
    let mut stream = TcpStream::connect(host).await.unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

#[tokio::test]
async fn every_transaction_and_page_renders_without_the_markup_of_others() {
    let cache = tempfile::tempdir().unwrap();
    let network = Invented(vec![2, 2]);
    let site = network.site(cache.path());
    let server = Server::bind(0).await.unwrap();
    let mut paths = [
        "/",
        "/changes",
        "/certificates",
        "/nodes/org1-peer0",
        "/search?q=box",
    ]
    .map(String::from)
    .to_vec();
    let in_channel = [
        "",
        "/invalid",
        "/blocks/3",
        "/state?chaincode=store",
        "/state?chaincode=store&prefix=%3Cscript%3E",
        "/history?chaincode=store&key=boat",
    ];
    paths.extend(in_channel.map(|path| format!("/channels/mychannel{path}")));
    let blocks = 0..site.ledgers[0].source.height.get();
    paths.extend(blocks.map(|number| format!("/channels/mychannel/blocks/{number}/0")));

    let visit = async {
        for path in paths {
            let page = get(&server, &path).await;
            assert!(page.starts_with("HTTP/1.0 200"), "{path}: {page}");
            for markup in ["<script>", "<img src=x", "\u{202e}"] {
                assert!(!page.contains(markup), "{path}: {page}");
            }
        }
        for query in ["%3Cscript%3E", "store&collection=%3Cscript%3E"] {
            let path = format!("/channels/mychannel/state?chaincode={query}");
            let page = get(&server, &path).await;
            assert!(page.starts_with("HTTP/1.0 404"), "{page}");
            assert_contains!(page, "<code>&lt;script&gt;</code>");
        }
    };
    tokio::select! {
        () = server.serve(&site, &network) => {}
        () = visit => {}
    }
}

#[tokio::test]
async fn the_search_and_the_filter_find_what_pages_show() {
    let cache = tempfile::tempdir().unwrap();
    let network = Invented(vec![2, 2]);
    let site = network.site(cache.path());
    let server = Server::bind(0).await.unwrap();

    let visit = async {
        let state = "/channels/mychannel/state?chaincode=store";
        while !get(&server, state).await.contains("Filter") {}
        let price = format!("{:.12}", hex::encode(Sha256::digest("price")));
        for (query, target) in [
            ("peer1.org2.example.com", "/nodes/org2-peer1"),
            ("auditor", "/certificates#of-auditor%40example.com"),
            ("org2-store", state),
            ("store", state),
            ("deals", "/state?chaincode=store&collection=deals"),
            ("Application/Admins", "/channels/mychannel\r"),
            ("gon", "&key=gone"),
            ("%22gone%22", "&key=gone"),
            (&format!("deals+sha256:{price}"), &format!("&key={price}")),
        ] {
            let answer = get(&server, &format!("/search?q={query}")).await;
            assert!(answer.starts_with("HTTP/1.0 303"), "{query}: {answer}");
            assert_contains!(answer, target);
        }

        let conflict = &site.ledgers[0].source.with_validity("MVCC_READ_CONFLICT")[0];
        let call = format!("{} by ", conflict.function);
        for (path, text) in [
            (
                format!("/search?q={}&list=1", conflict.function),
                call.as_str(),
            ),
            (
                format!("/search?q={}&list=1", conflict.sender.name),
                "transaction</td>",
            ),
            (
                format!("/search?q={}&list=1", conflict.id),
                "transaction</td>",
            ),
            (
                format!("/search?q={:.5}", conflict.id),
                "at least six characters",
            ),
            ("/search?q=b".into(), "at least six characters"),
            (format!("{state}&prefix=gon"), ">Deleted<"),
            (
                format!("{state}&prefix=offer&collection=brief"),
                ">Expired<",
            ),
        ] {
            assert_contains!(get(&server, &path).await, text);
        }
        assert_lacks!(get(&server, &format!("{state}&after=d")).await, ">Deleted<");
    };
    tokio::select! {
        () = server.serve(&site, &network) => {}
        () = visit => {}
    }
}

#[tokio::test]
async fn other_pages_answer_while_a_huge_transaction_is_read() {
    let project = Project::sample_with_stores();
    let network = Invented(vec![2, 2]);
    let mut site = network.site(project.path());
    let stranger = peer(&project, 2);
    let writes: Vec<_> = (0..30_200).flat_map(|n| put(&n.to_string(), "x")).collect();
    let mut forgery = Forgery {
        sender: &stranger,
        endorsers: vec![&stranger],
        sets: field(2, [0xff]),
    };
    let source = &mut site.ledgers[0].source;
    source.commit(&forgery.envelope(|_| Vec::new()), 0);
    let path = format!("/channels/mychannel/blocks/{}/0", source.height.get());
    forgery.sets = field(2, writes);
    source.commit(&forgery.envelope(|_| Vec::new()), 0);
    let server = Server::bind(0).await.unwrap();

    let visit = async {
        let page = get(&server, &path).await;
        assert_contains!(page, "30,000 more");
        assert_contains!(page, "Invalid signature");
        loop {
            let page = get(&server, "/channels/mychannel/state?chaincode=store").await;
            if !page.contains("Reading the ledger") {
                assert_contains!(page, "cannot read these valid transactions");
                break;
            }
        }
    };
    // On a blocked thread, there would be only one answer between two steps of the work.
    let mut answers = 0;
    let others = async {
        loop {
            get(&server, "/style.css").await;
            answers += 1;
        }
    };
    tokio::select! {
        () = server.serve(&site, &network) => {}
        () = others => {}
        () = visit => {}
    }
    assert!(answers > 20, "{answers}");
}

/// Commits keys that are easy to misread. The blocks from `odd4` on are not served yet.
fn add_odd_keys(source: &mut Recorded, project: &Project) {
    let sender = peer(project, 2);
    let busy_blocks = 80;
    for (key, value) in [
        ("odd a", r#"{"title":"Tom \u0026 Jerry"}"#),
        ("odd  a", "two spaces"),
        ("odd a ", "a last space"),
        (
            "می\u{200c}خواهم",
            r#"["\ud83d\udc69\u200d\ud83d\udcbb", "a\u200db"]"#,
        ),
        ("odd4", "new"),
        ("odd5", "newer"),
        ("late", "at last"),
    ]
    .into_iter()
    .chain(std::iter::repeat_n(("busy", "again"), busy_blocks))
    {
        let forgery = Forgery {
            sender: &sender,
            endorsers: vec![&sender],
            sets: field(2, put(key, value)),
        };
        source.commit(&forgery.envelope(|_| Vec::new()), 0);
    }
    source
        .height
        .set(source.height.get() - busy_blocks as u64 - 3);
}

/// The script prints what the peer should do. With `FABKUBE_SCREENSHOTS=FOLDER`, it also saves
/// pictures of all pages.
#[tokio::test]
#[ignore = "needs chromium, node, and FABKUBE_NODE_MODULES"]
async fn with_chromium_the_pages_work() {
    let small = Invented(vec![2, 2]);
    let large = Invented(vec![10; 10]);
    let project = Project::sample_with_stores();
    let cache = tempfile::tempdir().unwrap();
    let mut sites = [small.site(cache.path()), large.site(project.path())];
    add_odd_keys(&mut sites[1].ledgers[0].source, &project);
    let large_peer = &sites[1].ledgers[0].source;
    let servers = [
        Server::bind(0).await.unwrap(),
        Server::bind(0).await.unwrap(),
    ];
    let peer = &sites[0].ledgers[0].source;
    peer.height.set(peer.height.get() - 1);

    let mut script = Command::new("node")
        .arg(root().join("tests/browser/pages.js"))
        .env("NODE_PATH", std::env::var("FABKUBE_NODE_MODULES").unwrap())
        .envs([("SMALL", servers[0].url()), ("LARGE", servers[1].url())])
        .env("CONFLICT", &peer.with_validity("MVCC_READ_CONFLICT")[0].id)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(script.stdout.take().unwrap()).lines();
    let (sender, mut orders) = tokio::sync::mpsc::unbounded_channel();
    std::thread::spawn(move || {
        lines
            .map_while(Result::ok)
            .try_for_each(|line| sender.send(line))
    });
    let obey = async {
        while let Some(order) = orders.recv().await {
            match &*order {
                "add a block" => peer.height.set(peer.height.get() + 1),
                "add a key" => large_peer.height.set(large_peer.height.get() + 1),
                order => peer.is_away.set(order == "go away"),
            }
        }
    };
    tokio::select! {
        () = servers[0].serve(&sites[0], &small) => {}
        () = servers[1].serve(&sites[1], &large) => {}
        () = obey => {}
    }
    assert!(script.wait().unwrap().success());
}
