//! The questions to one node.

use crate::cluster::concurrently;
use crate::live::{Live, Session};
use crate::reconcile::observed::{
    Fact, Ledger, Node, PackageUse, Packages, Pod, PodState, Runnable,
};
use crate::reconcile::retry;
use fabkube_generate::desired;
use fabkube_generate::desired::Desired;
use fabkube_model::network::{FabricVersion, Listener, Role};
use fabric_client::{
    Blocks, Error, Metrics, Operations, Orderer, Participation, Peer, Position, Relation, State,
    unloaded_channels,
};
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

type Ledgers = BTreeMap<String, Fact<Ledger>>;

/// A running node, with its open connections and its answers so far.
pub(super) struct Probe<'a> {
    pub live: &'a Live,
    pub node: &'a desired::Node,
    pub client: Fact<Client>,
    pub found: Node,
}

/// How a node is asked about its channels.
pub(super) enum Client {
    Peer(Peer),
    Orderer(Orderer, Option<Box<Participation>>),
    /// Without an administrator.
    Anonymous(Operations),
}

impl<'a> Probe<'a> {
    /// Asks for the node's version, health and ledgers.
    pub async fn new(live: &'a Live, node: &'a desired::Node, pod: &Pod) -> Self {
        let process = (pod.uid.clone(), pod.restarts);
        let mut version = live.session(node, |session| {
            if session.process != process {
                *session = Session {
                    process,
                    ..Session::default()
                };
            }
            session.version.clone()
        });
        let admin = live.admin(&node.org);
        let mut client = Client::new(live, node);
        let (mut metrics, mut details) = (None, Vec::new());

        // These answers are optional: users can disable metrics, or reserve them for Prometheus.
        let operations = async {
            let endpoint = live.endpoint(node, Listener::Operations, admin.clone().ok())?;
            let mut operations = Operations::new(endpoint);
            if version.is_none() {
                version = Some(operations.version().await?);
                live.session(node, |session| session.version.clone_from(&version));
            }
            match node.role {
                Role::Orderer => metrics = Some(operations.metrics().await?),
                Role::Peer if pod.state == PodState::Ready => {}
                Role::Peer => details = operations.failed_checks().await?,
            }
            Fact::Ok(())
        };
        let ledgers = async {
            client
                .as_mut()
                .map_err(|error| error.clone())?
                .ledgers(&node.channels)
                .await
        };
        let (mut ledgers, _) = tokio::join!(ledgers, operations);

        // Before its upgrade, an orderer may lack the admin port that the files give it.
        let running = version
            .as_ref()
            .and_then(|version| version.parse::<FabricVersion>().ok());
        if let Ok(Client::Orderer(orderer, Some(_))) = &client
            && running.is_some_and(|version| !version.features().channel_participation)
        {
            let mut old = Client::Orderer(orderer.clone(), None);
            ledgers = old.ledgers(&node.channels).await;
            client = Ok(old);
        }
        // Until it restarts, its admin port knows only the administrator's old certificate.
        let mut admin_error = None;
        if let (Ok(Client::Orderer(orderer, Some(_))), Err(error)) = (&client, &ledgers)
            && pod.state == PodState::Ready
            && !matches!(error, Error::Timeout(_))
        {
            let mut plain = Client::Orderer(orderer.clone(), None);
            if let Ok(mut found) = plain.ledgers(&node.channels).await {
                // A follower delivers no blocks either.
                for channel in &node.channels {
                    found.entry(channel.clone()).or_insert(Err(error.clone()));
                }
                admin_error = Some(error.clone());
                (ledgers, client) = (Ok(found), Ok(plain));
            }
        }
        if let (Ok(ledgers), Ok(client)) = (&mut ledgers, &client) {
            add_consensus(ledgers, client, metrics.as_ref()).await;
        }
        let anonymous = admin.err();
        Self {
            live,
            node,
            client,
            found: Node {
                version,
                ledgers,
                packages: None,
                anonymous,
                admin_error,
                unloaded: BTreeMap::new(),
                details,
            },
        }
    }

    /// Asks the orderer of a partner for the heights of these channels. An agent needs that to
    /// notice when all its own peers lag.
    pub async fn of_partner(
        live: &'a Live,
        node: &'a desired::Node,
        channels: &BTreeSet<&String>,
    ) -> Self {
        let mut client = Err(Error::NotFound("it has none of these channels".to_owned()));
        let mut ledgers = Ledgers::new();
        for channel in node.channels.iter().filter(|name| channels.contains(name)) {
            client = live
                .own_orderer(node, channel)
                .map(|orderer| Client::Orderer(orderer, None));
            let Ok(client) = &mut client else { break };
            match client.ledgers(std::slice::from_ref(channel)).await {
                Ok(found) => ledgers.extend(found),
                Err(error) if error.is_transient() => break,
                Err(_) => {}
            }
        }
        let found = Node {
            version: None,
            ledgers: Ok(ledgers),
            packages: None,
            anonymous: None,
            admin_error: None,
            unloaded: BTreeMap::new(),
            details: Vec::new(),
        };
        Self {
            live,
            node,
            client,
            found,
        }
    }

    /// The ledgers that were seen, by channel.
    pub fn ledgers(&self) -> impl Iterator<Item = (&String, &Ledger)> {
        let all = self.found.ledgers.iter().flatten();
        all.filter_map(|(channel, ledger)| Some((channel, ledger.as_ref().ok()?)))
    }

    /// Asks again until the node has reached these heights, or the time is up.
    pub async fn catch_up(&mut self, heights: &BTreeMap<String, u64>, until: Instant) {
        let lags = |(channel, ledger): (&String, &Ledger)| {
            self.node.channels.contains(channel)
                && !ledger.is_passive
                && ledger.height < heights[channel]
        };
        let mut is_last = false;
        while self.ledgers().any(lags) {
            if is_last {
                let (node, pod) = (self.node, self.node.pod());
                let warning =
                    self.live
                        .cluster
                        .last_warning(&pod.namespace, &pod.name, node.role.as_str());
                return self.found.details.extend(warning.await);
            }
            tokio::time::sleep(retry::pause(Default::default())).await;

            let (Ok(client), Ok(ledgers)) = (&mut self.client, &mut self.found.ledgers) else {
                return;
            };
            let newer = match client.ledgers(&self.node.channels).await {
                Ok(newer) => newer,
                failed => return self.found.ledgers = failed,
            };
            for (channel, newer) in newer {
                match (ledgers.get_mut(&channel), newer) {
                    (Some(Ok(known)), Ok(newer)) => known.height = newer.height,
                    (Some(known), failed @ Err(_)) => *known = failed,
                    _ => {}
                }
            }
            is_last = Instant::now() > until;
        }
    }

    /// The blocks of a channel, unless no administrator can ask for them.
    pub fn blocks(&self, channel: &str) -> Option<Blocks> {
        match self.client.as_ref().ok()? {
            Client::Peer(peer) => Some(peer.blocks(channel)),
            // The orderer of a partner can need another caller for each channel.
            Client::Orderer(..) => {
                let orderer = self.live.own_orderer(self.node, channel);
                Some(orderer.ok()?.blocks(channel))
            }
            Client::Anonymous(_) => None,
        }
    }

    /// A peer does not list a channel whose ledger it has failed to load. Only its log tells that
    /// from one that it has not joined.
    pub async fn ask_unloaded(&mut self) {
        let (live, node) = (self.live, self.node);
        let (Ok(Client::Peer(_)), Ok(ledgers)) = (&self.client, &self.found.ledgers) else {
            return;
        };
        if node
            .channels
            .iter()
            .all(|channel| ledgers.contains_key(channel))
        {
            return;
        }
        let lines = live
            .cluster
            .first_lines(&node.pod(), node.role.as_str())
            .await;
        let failures =
            unloaded_channels(&lines).map(|(channel, line)| (channel.to_owned(), line.clone()));
        let failures = failures
            .filter(|(name, _)| node.channels.contains(name) && !ledgers.contains_key(name));
        self.found.unloaded = failures.collect();
    }

    /// Reads block 0 of the channels that have a genesis block in the project.
    pub async fn ask_genesis(&mut self) {
        let desired = &self.live.desired;
        let Ok(ledgers) = &mut self.found.ledgers else {
            return;
        };
        for channel in desired
            .channels
            .iter()
            .filter(|channel| channel.genesis.is_some())
        {
            let name = &channel.name;
            let (Some(Ok(ledger)), Ok(client)) = (ledgers.get_mut(name), &self.client) else {
                continue;
            };
            if let Some(known) = self
                .live
                .session(self.node, |session| session.genesis.get(name).cloned())
            {
                ledger.genesis = known;
                continue;
            }
            let blocks = match client {
                Client::Peer(peer) => peer.blocks(name),
                Client::Orderer(orderer, _) => orderer.blocks(name),
                Client::Anonymous(_) => continue,
            };
            // A peer from a snapshot lacks the block, and one that has left the channel may not
            // read it.
            let block = blocks.get(Position::Number(0)).await;
            if !block.as_ref().is_err_and(Error::is_transient) {
                ledger.genesis = block.ok().map(|block| block.data_hash());
                let known = ledger.genesis.clone();
                self.live.session(self.node, |session| {
                    session.genesis.insert(name.clone(), known)
                });
            }
        }
    }

    /// Asks a peer for its packages, and whether it can serve the chaincodes of its org.
    pub async fn ask_chaincodes(&mut self) {
        let desired = &self.live.desired;
        let (Ok(Client::Peer(peer)), Ok(ledgers)) = (&self.client, &mut self.found.ledgers) else {
            return;
        };
        let packages = &*self.found.packages.insert(packages(peer, desired).await);
        let joined = desired
            .channels
            .iter()
            .filter(|channel| matches!(ledgers.get(&channel.name), Some(Ok(_))));
        let wanted = joined.flat_map(|channel| {
            channel
                .chaincodes
                .iter()
                .map(|chaincode| (&channel.name, chaincode))
        });
        let wanted: Vec<_> = wanted
            .filter(|(_, chaincode)| chaincode.orgs.contains(&self.node.msp_id))
            .collect();

        let answers = concurrently(
            wanted
                .iter()
                .map(|(channel, chaincode)| runnable(peer, packages, channel, chaincode)),
        )
        .await;
        for ((channel, chaincode), answer) in wanted.into_iter().zip(answers) {
            if let Some(Ok(ledger)) = ledgers.get_mut(channel) {
                ledger.chaincodes.insert(chaincode.name.clone(), answer);
            }
        }
    }
}

impl Client {
    fn new(live: &Live, node: &desired::Node) -> Fact<Self> {
        Ok(match (live.admin(&node.org), node.role) {
            (Ok(_), Role::Peer) => Self::Peer(live.own_peer(node)?),
            (Ok(admin), Role::Orderer) => {
                let endpoint = live
                    .endpoint(node, Listener::Admin, Some(admin))
                    .ok()
                    .filter(|_| admin.tls().is_some());
                Self::Orderer(
                    live.own_orderer(node, "")?,
                    endpoint.map(|endpoint| Box::new(Participation::new(endpoint))),
                )
            }
            (Err(_), _) => Self::Anonymous(Operations::new(live.endpoint(
                node,
                Listener::Operations,
                None,
            )?)),
        })
    }

    /// `wanted` is for orderers that cannot list their channels.
    async fn ledgers(&mut self, wanted: &[String]) -> Fact<Ledgers> {
        let at = |height| Ledger {
            height,
            ..Ledger::default()
        };
        let mut ledgers = Ledgers::new();
        match self {
            Self::Peer(peer) => {
                let channels = peer.channels().await?;
                let heights =
                    concurrently(channels.iter().map(|channel| peer.height(channel))).await;
                ledgers.extend(
                    channels
                        .into_iter()
                        .zip(heights.into_iter().map(|height| height.map(at))),
                );
            }
            Self::Orderer(_, Some(admin)) => {
                for channel in admin.channels().await? {
                    let found = admin.channel(&channel).await?;
                    let orders = matches!(
                        found.consensus_relation,
                        Relation::Consenter | Relation::Other
                    );
                    let is_passive = !orders || found.status != State::Active;
                    ledgers.insert(
                        channel,
                        Ok(Ledger {
                            is_passive,
                            ..at(found.height)
                        }),
                    );
                }
            }
            Self::Orderer(orderer, None) => {
                for channel in wanted {
                    match orderer.blocks(channel).get(Position::Newest).await {
                        Err(Error::NotFound(_)) => continue,
                        block => ledgers
                            .insert(channel.clone(), Ok(at(block?.number().saturating_add(1)))),
                    };
                }
            }
            Self::Anonymous(operations) => {
                let metrics = operations.metrics().await.map_err(|error| match error {
                    Error::Denied(_) | Error::NotFound(_) => {
                        Error::Credentials("its metrics are not public".to_owned())
                    }
                    error => error,
                })?;
                let heights = metrics.heights().into_iter();
                ledgers
                    .extend(heights.map(|(channel, height)| (channel.to_owned(), Ok(at(height)))));
            }
        }
        Ok(ledgers)
    }
}

async fn add_consensus(ledgers: &mut Ledgers, client: &Client, metrics: Option<&Metrics>) {
    let leadership = &metrics.map(Metrics::leadership).unwrap_or_default();
    let active = &metrics.map(Metrics::active_consenters).unwrap_or_default();
    concurrently(ledgers.iter_mut().map(|(channel, ledger)| async move {
        let Ok(ledger) = ledger else { return };
        ledger.is_leader = leadership.get(&**channel).copied();
        // The leader tells the others this number, unless it runs Fabric 1.4.
        let active = active.get(&**channel).filter(|count| **count > 0);
        ledger.active_consenters = active.map(|count| *count as usize);
        ledger.has_leader = match (active, client) {
            (Some(_), _) => Some(true),
            (None, Client::Orderer(orderer, _)) => orderer.blocks(channel).is_served().await.ok(),
            (None, _) => None,
        };
    }))
    .await;
}

async fn packages(peer: &Peer, desired: &Desired) -> Fact<Packages> {
    if !desired.version.features().lifecycle {
        let all = peer.installed_legacy().await?.into_iter();
        return Ok(all
            .map(|package| (format!("{}:{}", package.name, package.version), Vec::new()))
            .collect());
    }

    let mut packages = Packages::new();
    for package in peer.installed().await? {
        let uses = packages.entry(package.package_id).or_default();
        for (channel, references) in package.references {
            uses.extend(
                references
                    .chaincodes
                    .into_iter()
                    .map(|chaincode| PackageUse {
                        channel: channel.clone(),
                        chaincode: chaincode.name,
                        version: chaincode.version,
                    }),
            );
        }
    }
    Ok(packages)
}

async fn runnable(
    peer: &Peer,
    packages: &Fact<Packages>,
    channel: &str,
    chaincode: &desired::Chaincode,
) -> Fact<Runnable> {
    let packages = packages.as_ref().map_err(Clone::clone)?;
    let (name, version) = (&chaincode.name, &chaincode.definition.version);
    let is_it = |used: &PackageUse| {
        (&*used.channel, &used.chaincode, &used.version) == (channel, name, version)
    };
    if !packages.values().flatten().any(is_it)
        && !packages.contains_key(&format!("{name}:{version}"))
    {
        return Ok(Runnable::NoPackage);
    }

    match peer.endorsers(channel, &chaincode.name).await {
        Ok(_) | Err(Error::Unsupported(_)) => Ok(Runnable::Yes),
        Err(Error::NoEndorsers(_)) => Ok(Runnable::NoEndorsers),
        Err(error) => Err(error),
    }
}
