//! A chaincode: its definition in channels, and the package that each org installs.

use super::{Channel, EnvVar, OrgId, Policy, Workload, workload::embeds};
use crate::diag::Place;
use crate::input::choices::Language;
use crate::input::sources::{BuildSources, Dockerfile, SourceFolder};
use crate::yaml::{Spanned, Value};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A chaincode in one version.
#[derive(Clone, Debug, Serialize)]
pub struct Chaincode {
    pub name: String,
    pub version: String,
    /// `None`: the next one in each channel.
    pub sequence: Option<u64>,
    pub lifecycle: Lifecycle,
    /// Whether its `Init` must be called first; Fabric 1.4 always calls it.
    pub init_required: bool,
    /// The arguments of its `Init` while it has no data.
    pub init_arguments: Vec<String>,
    /// Those for each later version. `None` if the user has only said how to start without data, so
    /// that no upgrade may call `Init`.
    pub upgrade_arguments: Option<Vec<String>>,
    pub channels: Vec<ChaincodeChannel>,
    pub collections: Vec<Collection>,
    pub plugins: ChaincodePlugins,
    /// One for each org that installs it, in the user's order.
    pub installs: Vec<Install>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

impl Chaincode {
    /// Whether peers install it. Channels that only run chaincodes of Fabric 1.4 cannot define it
    /// yet.
    pub fn is_installed(&self, channels: &[Channel]) -> bool {
        self.lifecycle == Lifecycle::Instantiation
            || self.channels.is_empty()
            || channels
                .iter()
                .filter(|channel| self.channels.iter().any(|own| own.name == channel.name))
                .any(Channel::takes_definitions)
    }
}

/// How a chaincode gets into a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lifecycle {
    /// Its orgs approve a definition, and one commits it.
    Definition,
    /// One org instantiates it, in Fabric 1.4.
    Instantiation,
}

/// A channel that it is defined in.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeChannel {
    pub name: String,
    /// The local orgs whose peers run it there.
    pub orgs: Vec<OrgId>,
    /// `None`: the default policy of the channel.
    pub endorsement: Option<Endorsement>,
}

/// Who has to endorse.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Endorsement {
    /// `AND('Org1MSP.peer', 'Org2MSP.peer')`.
    Signature(Policy),
    /// A policy of the channel's configuration: `/Channel/Application/Endorsement`.
    Channel(String),
}

/// The peers' plugins for endorsement and validation, if they are not Fabric's own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ChaincodePlugins {
    pub endorsement: Option<String>,
    pub validation: Option<String>,
}

/// A collection of private data.
#[derive(Clone, Debug, Serialize)]
pub struct Collection {
    pub name: String,
    /// The entry for Fabric's collections file.
    pub definition: Value,
    /// Its members.
    #[serde(skip)]
    pub policy: Policy,
    /// How many other peers must have the data before a peer endorses a write.
    #[serde(skip)]
    pub required_peers: Spanned<usize>,
    /// `None` if the user did not decide.
    #[serde(skip)]
    pub member_only_read: Option<bool>,
    pub member_only_write: bool,
    /// To how many other peers an endorser sends the data.
    pub max_peers: i32,
    /// After how many blocks the data is deleted; 0 keeps it.
    pub block_to_live: u64,
    /// `None`: the policy of the chaincode.
    pub endorsement: Option<Endorsement>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

/// What one org installs.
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
    /// Kubernetes runs it as a server, and peers connect to it.
    Service {
        /// `host:port`, or a Go template that each peer fills in.
        address: String,
        tls: ServerTls,
        indexes: Indexes,
    },
    /// Peers start it as a Kubernetes Job, and it connects to them.
    Job {
        /// Without tag and digest.
        image: String,
        /// `sha256:` and its digits.
        digest: String,
        indexes: Indexes,
    },
    /// Peers build it with Docker.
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

    /// The folder with its CouchDB indexes, if it runs from an image.
    pub fn indexes(&self) -> Option<&SourceFolder> {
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
pub(super) type Indexes = Option<SourceFolder>;

/// The server of a chaincode that an org runs for its peers.
#[derive(Clone, Debug, Serialize)]
pub struct ChaincodeServer {
    /// Called `<org>-cc-<name>-<version>`.
    #[serde(flatten)]
    pub workload: Workload,
    pub chaincode: String,
    pub version: String,
    /// The suffix of its name if the package has changed within this version, otherwise empty.
    #[serde(skip)]
    pub revision: String,
    pub port: u16,
    pub tls: Option<ChaincodeTls>,
    /// Its variables, except the package ID.
    pub env: Vec<EnvVar>,
    pub replicas: u32,
    /// `None` if the user provides its image.
    #[serde(skip)]
    pub build: Option<ImageBuild>,
}

impl ChaincodeServer {
    /// The variables with the package ID, as Fabric's Go samples and its libraries for Java and
    /// Node call them.
    pub const ID_VARIABLES: [&str; 3] = [
        "CHAINCODE_ID",
        "CORE_CHAINCODE_ID_NAME",
        "CORE_CHAINCODE_ID",
    ];
}

/// How fabkube builds the image of a server.
#[derive(Clone, Debug)]
pub struct ImageBuild {
    pub sources: Arc<BuildSources>,
    /// Such as `linux/amd64`; `None` for that of the builder.
    pub platform: Option<String>,
    /// Whether the image goes to a registry. Otherwise, it is loaded into a local cluster.
    pub is_pushed: bool,
    /// The builder's `--build-arg`s. They are public.
    pub arguments: BTreeMap<String, String>,
    /// `image.registry` with a final slash, or empty.
    pub base_prefix: String,
}

impl ImageBuild {
    /// The registry in the names of images that are not pushed. Clusters cannot pull from it by
    /// mistake.
    pub const LOCAL_REGISTRY: &str = "localhost";

    /// The images that the standard Dockerfile starts from; none if the folder has its own.
    pub fn base_images(&self) -> impl Iterator<Item = String> {
        let dockerfile = self.sources.dockerfile.iter();
        dockerfile
            .flat_map(Dockerfile::base_images)
            .map(|image| format!("{}{image}", self.base_prefix))
    }

    /// The text of the standard Dockerfile; `None` if the folder has its own.
    pub fn dockerfile(&self) -> Option<String> {
        let dockerfile = self.sources.dockerfile.as_ref()?;
        Some(dockerfile.text(&self.base_prefix, self.arguments.keys()))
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
    /// Where it is mounted.
    pub path: &'static str,
    /// Every host that it is dialled by.
    pub dialled: Vec<String>,
    /// The names in a generated certificate.
    pub sans: Vec<String>,
}

/// A chaincode, and a channel that it is defined in.
#[derive(Clone, Copy, Debug)]
pub struct Defined<'n> {
    pub chaincode: &'n Chaincode,
    pub of: &'n ChaincodeChannel,
}

/// The definitions of the chosen chaincodes that are installed here. Each channel gets only the
/// last version in the list.
pub fn defined<'n>(chosen: &[&'n Chaincode], channel: Option<&str>) -> Vec<Defined<'n>> {
    let mut defined: Vec<Defined<'n>> = Vec::new();
    for &chaincode in chosen {
        if chaincode.installs.is_empty() {
            continue;
        }
        for of in &chaincode.channels {
            if channel.is_none_or(|name| of.name == name) {
                defined.retain(|earlier| {
                    earlier.chaincode.name != chaincode.name || earlier.of.name != of.name
                });
                defined.push(Defined { chaincode, of });
            }
        }
    }
    defined
}
