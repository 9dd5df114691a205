//! `fabkube connect --debug`: a chaincode that runs on the user's machine.

use super::Messages;
use super::variables::Variables;
use crate::cli::live::live_args::interrupted;
use crate::cli::report;
use fabkube_generate::desired::Key;
use fabkube_generate::pipeline::LocalUser;
use fabkube_live::cluster::{Cluster, Relay, RelayEvent};
use fabkube_model::diag::{Code, Place, Problems, Stop};
use fabkube_model::network::addresses::port;
use fabkube_model::network::{ChaincodeServer, LOCALHOST, names};
use fabkube_model::words::names_or;
use fabkube_model::{advice, command};
use futures_util::FutureExt;
use futures_util::future::join_all;

/// The value of `--debug`.
#[derive(Clone, Debug)]
pub(super) struct Wanted {
    chaincode: String,
    port: u16,
}

pub(super) fn parse(text: &str) -> Result<Wanted, String> {
    let (chaincode, port) = match text.split_once('=') {
        Some((name, port)) => (
            name,
            port.parse().map_err(|_| format!("invalid port `{port}`"))?,
        ),
        None => (text, port::CHAINCODE),
    };
    let chaincode = chaincode.to_owned();
    Ok(Wanted { chaincode, port })
}

/// The servers of one chaincode in one org. Those of other orgs have other package IDs, and a
/// process answers for only one.
pub(super) struct Debugged<'a> {
    local: &'a LocalUser,
    first: &'a ChaincodeServer,
    relays: Vec<Relay<'a>>,
    port: u16,
}

impl<'a> Debugged<'a> {
    pub(super) fn new(
        local: &'a LocalUser,
        wanted: &Wanted,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let org = local.network.org(local.org);
        let name = &wanted.chaincode;
        let servers: Vec<_> = org
            .chaincodes
            .iter()
            .filter(|server| server.chaincode == *name || label(server) == *name)
            .collect();
        let (message, help) = match servers[..] {
            [first, ..] if first.tls.is_some() => (
                "chaincodes with TLS cannot be debugged".to_owned(),
                advice!(
                    "write `chaincode: {{tls: {{enabled: false}}}}` in values.yaml, and run {}",
                    command::apply()
                ),
            ),
            [first, ..] if servers.iter().all(|server| server.version == first.version) => {
                let relays = servers.iter().map(|server| Relay {
                    server: Key::from(&server.workload),
                    port: server.port,
                    image: &server.relay_image,
                    local_port: wanted.port,
                });
                return Ok(Self {
                    local,
                    first,
                    relays: relays.collect(),
                    port: wanted.port,
                });
            }
            _ => {
                let mut known: Vec<_> = org.chaincodes.iter().map(label).collect();
                known.dedup();
                let known: Vec<_> = known.iter().map(String::as_str).collect();
                (
                    format!(
                        "`{name}` does not select one chaincode server of `{}`",
                        org.short_name
                    ),
                    names_or(
                        "use `--debug` with one of",
                        &known,
                        "select an organization that runs it with `--org`",
                    )
                    .into(),
                )
            }
        };
        problems.report_at(Code::UnknownName, &Place::option("--debug"), message, help);
        Err(Stop::Reported)
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = &Key> {
        self.relays.iter().map(|relay| &relay.server)
    }

    /// Those that the chaincode has in its pod, except for values from Secrets.
    pub(super) fn variables(&self) -> Variables {
        let mut all = Variables::default();
        all.begin("the chaincode");
        for name in ChaincodeServer::ID_VARIABLES {
            all.set(
                name,
                self.local.package_ids.of(self.first).unwrap_or_default(),
            );
        }
        let in_pod = ["0.0.0.0", "[::]"].map(|host| format!("{host}:{}", self.first.port));
        let here = format!("127.0.0.1:{}", self.port);
        for variable in &self.first.env {
            if let Some(value) = &variable.value {
                let value = if in_pod.contains(value) { &here } else { value };
                all.set(&variable.name, value);
            }
        }
        all
    }

    /// Relays the calls while `session` runs, and then gives them back to the pods.
    pub(super) async fn around(
        &self,
        cluster: &Cluster,
        messages: &Messages,
        session: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        let name = &self.first.chaincode;
        let port = self.port;
        let org = &self.local.network.org(self.local.org).short_name;
        let report = |event| match event {
            RelayEvent::Ready => report::line(format!(
                "the peers of {org} now call `{name}` at {LOCALHOST}:{port}"
            )),
            RelayEvent::Stuck(reason) => {
                messages.say(format!("warning: the relay does not start: {reason}"));
            }
            RelayEvent::Refused => messages.say(format!(
                "warning: a peer calls `{name}`, but nothing listens at {LOCALHOST}:{port}, so \
                 another organization may answer; start the chaincode, or type `continue` in your \
                 debugger"
            )),
        };
        // From here on, a signal must not end the program before the pods are restored.
        interrupted().now_or_never();
        let mut diverted = Vec::new();
        let ended = async {
            for relay in &self.relays {
                diverted.push((relay, cluster.divert(relay).await?));
            }
            let relayed = async {
                join_all(
                    self.relays
                        .iter()
                        .map(|relay| cluster.relay(relay, &report)),
                )
                .await;
                report::line(format!(
                    "`{name}` was deployed again, so its pod answers the calls"
                ));
                std::future::pending().await
            };
            tokio::select! {
                ended = session => ended,
                never = relayed => never,
            }
        }
        .await;

        for (relay, replaced) in diverted {
            match replaced {
                Some(replaced) => cluster.restore(relay, &replaced).await?,
                None => messages.reporter.next(&[advice!(
                    "an earlier `connect` has replaced `{}`: run {} to start it again",
                    relay.server,
                    command::apply()
                )]),
            }
        }
        ended
    }
}

fn label(server: &ChaincodeServer) -> String {
    names::package_label(&server.chaincode, &server.version)
}
