//! A chaincode: its definition in channels, and the package that each org installs.

use crate::workload::embeds;
use crate::{Channel, ChannelItem, EnvVar, OrgId, Policy, Workload};
use fabkube_diagnostics::Place;
use fabkube_project::choices::Language;
use fabkube_project::sources::{BuildSources, Dockerfile, SourceFolder};
use fabkube_yaml::{Spanned, Value};
use fabric_proto::names::{DEFAULT_ENDORSEMENT_PLUGIN, DEFAULT_VALIDATION_PLUGIN};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// One version of a chaincode: its packages, and the channels that run it.
#[derive(Clone, Debug, Serialize)]
pub struct Chaincode {
    pub name: String,
    pub version: String,
    pub lifecycle: Lifecycle,
    /// The channels that have this version, each with its own definition.
    pub channels: Vec<ChaincodeChannel>,
    /// The names of the chaincode's collections in all channels, also in those of other versions.
    /// Versions can share a folder with the indexes of these collections.
    #[serde(skip)]
    pub collection_names: BTreeSet<String>,
    /// The folder from which fabkube or the peers build this version; `None` if it has an image, or
    /// if no org installs it.
    #[serde(skip)]
    pub source_folder: Option<Spanned<PathBuf>>,
    /// The package of each org that installs the chaincode, in the user's order.
    pub installs: Vec<Install>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

impl Chaincode {
    /// Whether peers install the chaincode. They do not if it needs a definition, and all its
    /// channels can only run chaincodes of Fabric 1.4.
    pub fn needs_install(&self, channels: &[Channel]) -> bool {
        self.lifecycle == Lifecycle::Instantiation
            || self.channels.is_empty()
            || channels
                .iter()
                .filter(|channel| self.channels.iter().any(|entry| entry.name == channel.name))
                .any(Channel::supports_v2_lifecycle)
    }

    /// The definitions that the project's orgs approve. Without a package, they approve only where
    /// the files switch their peers off.
    pub fn definitions(&self) -> impl Iterator<Item = ChaincodeInChannel<'_>> {
        self.channels
            .iter()
            .filter(|channel| !self.installs.is_empty() || channel.is_switched_off)
            .map(|channel_settings| ChaincodeInChannel {
                chaincode: self,
                channel_settings,
            })
    }
}

/// How a chaincode gets into a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lifecycle {
    /// The lifecycle since Fabric 2.0: the orgs approve a definition, and one commits it.
    Definition,
    /// The lifecycle of Fabric 1.4: one org instantiates the chaincode.
    Instantiation,
}

/// A channel that a chaincode is defined in, with all that Fabric keeps by channel.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeChannel {
    pub name: String,
    /// The local orgs whose peers run the chaincode in this channel.
    pub orgs: Vec<OrgId>,
    /// Whether the files have `orgs: []`, so that the project's orgs approve without a package.
    pub is_switched_off: bool,
    /// The sequence number of the definition; `None` for the next one.
    pub sequence: Option<u64>,
    /// The chaincode's endorsement policy in this channel; `None` for the channel's default policy.
    pub endorsement: Option<Endorsement>,
    pub collections: Vec<Collection>,
    /// Whether its `Init` must be called first; Fabric 1.4 always calls it.
    pub init_required: bool,
    /// The arguments of `Init` for the first deployment, while the chaincode has no data.
    pub init_arguments: Vec<String>,
    /// The arguments of `Init` for each later version. `None` if the user has only said how to
    /// start without data, so that no upgrade may call `Init`.
    pub upgrade_arguments: Option<Vec<String>>,
    pub plugins: ChaincodePlugins,
    #[serde(skip)]
    pub item: ChannelItem,
}

/// The endorsement policy of a chaincode or a collection.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Endorsement {
    /// A signature policy: `AND('Org1MSP.peer', 'Org2MSP.peer')`.
    Signature(Policy),
    /// A policy of the channel's configuration: `/Channel/Application/Endorsement`.
    Channel(String),
}

/// The peers' plugins for endorsement and validation, if they are not Fabric's own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ChaincodePlugins {
    pub endorsement: Option<Spanned<String>>,
    pub validation: Option<Spanned<String>>,
}

impl ChaincodePlugins {
    /// The name of the endorsement plugin; Fabric's own if none is set.
    pub fn endorsement_or_default(&self) -> &str {
        self.endorsement
            .as_deref()
            .map_or(DEFAULT_ENDORSEMENT_PLUGIN, String::as_str)
    }

    /// The name of the validation plugin; Fabric's own if none is set.
    pub fn validation_or_default(&self) -> &str {
        self.validation
            .as_deref()
            .map_or(DEFAULT_VALIDATION_PLUGIN, String::as_str)
    }
}

/// A collection of private data.
#[derive(Clone, Debug, Serialize)]
pub struct Collection {
    pub name: String,
    /// The entry for Fabric's collections file.
    pub definition: Value,
    /// The policy that says which orgs are members of the collection.
    #[serde(skip)]
    pub policy: Policy,
    /// How many other peers must have the data before a peer endorses a write.
    #[serde(skip)]
    pub required_peer_count: Spanned<usize>,
    /// Whether only the clients that satisfy `policy` may read the data.
    #[serde(skip)]
    pub member_only_read: bool,
    /// Whether only the clients that satisfy `policy` may write the data.
    pub member_only_write: bool,
    /// Which of `memberOnlyRead` and `memberOnlyWrite` the user has left out, although this Fabric
    /// knows them.
    #[serde(skip)]
    pub omitted_access_keys: Vec<&'static str>,
    /// To how many other peers an endorser sends the data.
    pub max_peers: i32,
    /// After how many blocks the data is deleted; 0 keeps it.
    pub block_to_live: u64,
    /// The endorsement policy for writes to the collection; `None` for the policy of the chaincode.
    pub endorsement: Option<Endorsement>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

/// The chaincode package that one org installs on its peers.
#[derive(Clone, Debug, Serialize)]
pub struct Install {
    pub org: OrgId,
    /// The label of its package, with which the package ID begins.
    pub label: String,
    pub content: PackageContent,
}

/// The content of a package: how the org's peers run the chaincode.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum PackageContent {
    /// Kubernetes runs the chaincode as a server, and peers connect to it.
    Service {
        /// The server's `host:port`, or a Go template that each peer fills in.
        address: String,
        tls: ServerTls,
        indexes: Indexes,
    },
    /// Peers start the chaincode as a Kubernetes Job, and it connects to them.
    Job {
        /// The name of the chaincode's image, without tag and digest.
        image: String,
        /// The image's digest: `sha256:` and its digits.
        digest: String,
        indexes: Indexes,
    },
    /// Peers build the chaincode from its sources with Docker.
    Source {
        language: Language,
        path: SourceFolder,
    },
}

impl PackageContent {
    /// Whether peers dial a server with TLS.
    pub fn has_tls(&self) -> bool {
        matches!(self, Self::Service { tls, .. } if *tls == ServerTls::On)
    }

    /// The folder with the chaincode's CouchDB indexes; `None` if there is none, or if peers build
    /// the chaincode from its sources.
    pub fn index_folder(&self) -> Option<&SourceFolder> {
        match self {
            Self::Service { indexes, .. } | Self::Job { indexes, .. } => indexes.as_ref(),
            Self::Source { .. } => None,
        }
    }
}

/// Whether peers speak TLS with a chaincode's server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServerTls {
    On,
    Off,
}

/// The folder whose `META-INF` has the indexes for CouchDB, if there is one.
pub(crate) type Indexes = Option<SourceFolder>;

/// The server of a chaincode that an org runs for its peers.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeServer {
    /// The server's pods, named `<org>-cc-<name>-<version>`.
    #[serde(flatten)]
    pub workload: Workload,
    pub chaincode: String,
    pub version: String,
    /// The suffix of its name if the package has changed within this version, otherwise empty.
    #[serde(skip)]
    pub revision: String,
    /// The name of the ServiceAccount, which all servers of the org share.
    pub account: String,
    pub port: u16,
    pub tls: Option<ChaincodeTls>,
    /// The server's environment variables, except those with the package ID.
    pub env: Vec<EnvVar>,
    pub replicas: u32,
    /// How fabkube builds the server's image; `None` if the user provides the image.
    #[serde(skip)]
    pub build: Option<ImageBuild>,
}

impl ChaincodeServer {
    /// The variables with the package ID, as Fabric's Go samples and its libraries for Java and
    /// Node call them.
    pub const PACKAGE_ID_VARIABLES: [&str; 3] = [
        "CHAINCODE_ID",
        "CORE_CHAINCODE_ID_NAME",
        "CORE_CHAINCODE_ID",
    ];
}

/// How fabkube builds the image of a server.
#[derive(Clone, Debug)]
pub struct ImageBuild {
    pub sources: Arc<BuildSources>,
    /// The platform to build for, such as `linux/amd64`; `None` for that of the builder.
    pub platform: Option<String>,
    /// Whether the image goes to a registry. Otherwise, it is loaded into a local cluster.
    pub pushes_to_registry: bool,
    /// The builder's `--build-arg`s. They are public.
    pub arguments: BTreeMap<String, String>,
    /// The prefix of the names of base images: `image.registry` with a final slash, or empty.
    pub base_image_prefix: String,
}

impl ImageBuild {
    /// The registry in the names of images that are not pushed. Clusters cannot pull from it by
    /// mistake.
    pub const LOCAL_REGISTRY: &str = "localhost";

    /// The images that the standard Dockerfile starts from; none if the folder has its own.
    pub fn base_images(&self) -> impl Iterator<Item = String> {
        self.sources
            .dockerfile
            .iter()
            .flat_map(Dockerfile::base_images)
            .map(|image| format!("{}{image}", self.base_image_prefix))
    }

    /// The text of the standard Dockerfile; `None` if the folder has its own.
    pub fn dockerfile(&self) -> Option<String> {
        let dockerfile = self.sources.dockerfile.as_ref()?;
        Some(dockerfile.text(&self.base_image_prefix, self.arguments.keys()))
    }
}

embeds!(ChaincodeServer, workload: Workload);

/// The TLS key pair of a chaincode's server.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeTls {
    /// The name of the server's objects.
    pub name: String,
    /// The common name of its certificate and its folder in the store.
    pub common_name: String,
    pub secret: String,
    /// Where the key pair is mounted in the server's container.
    pub path: &'static str,
    /// Every host name by which peers reach the server.
    pub dialled_hosts: Vec<String>,
    /// The names in a generated certificate.
    pub sans: Vec<String>,
}

/// A chaincode, and a channel that it is defined in.
#[derive(Clone, Copy, Debug)]
pub struct ChaincodeInChannel<'n> {
    pub chaincode: &'n Chaincode,
    /// The channel, with the chaincode's orgs and definition there.
    pub channel_settings: &'n ChaincodeChannel,
}
