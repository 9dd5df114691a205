//! Reads the user's files, reports their problems, and resolves them into a [`network::Network`].
//! It knows nothing of keys or templates.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

mod memo;
pub mod clock;
pub mod guard;
mod conflict;
pub mod fs;
pub mod command;
pub mod advice;
mod diag;
pub mod yaml;
mod store;
pub mod lock;
mod project;
mod input;
mod network;
pub mod scaffold;

pub use conflict::Conflict;
pub use diag::{
    Code, Place, Problem, Problems, Progress, Severity, Silent, Stop, WarningPolicy, alike_msp_ids,
    count, first, is_almost, minute, more, names_or, near, start_again_or, timestamp,
};
pub use input::{
    Inputs, STRICT, choices, configtx, environments, find, given, kubeconfig, load as load_inputs,
    load_values, schema, sources, values, watch,
};
pub use memo::Memo;
pub use network::{
    Acl, Address, Addressing, ApplicationConfig, BftConsenter, BftOptions, Build, Capabilities,
    CertificateSource, Chaincode, ChaincodeChannel, ChaincodeServer, ChaincodeTls, Channel,
    ChannelConfig, Cli, Collection, Consensus, Consenter, Consortium, Content, CreatedBy, Defined,
    Endorsement, EnvVar, ExposedBy, Exposure, ExternalNode, ExternalSecrets, FabricCa,
    FabricVersion, Forward, HostPort, ImplicitRule, Install, JoinBy, Kafka, KeyAlgorithm,
    LOCALHOST, Labels, Language, Lifecycle, Listener, MemberOrg, MspSource, MspVersion, NamedUser,
    Namespace, Network, Node, NodeId, NodeOus, OrdererConfig, Org, OrgId, OrgKind, OrgRoot, Paths,
    Period, Policy, Port, Principal, PrincipalRole, RaftOptions, Role, Rule, SYSTEM_BLOCK,
    ServerTls, ServicePort, Stage, StandaloneOrg, StateDatabase, Storage, Tls, Upstream, User,
    Workload, addresses, agent, backup, check_channel_name, cluster_domain, defined, duration,
    gate, is_inner, named_version, names, organization as resolve_organization, quantity, resolve,
    sample, take_definitions,
};
pub use project::{AddressForm, Assignment, ChannelChoice, Project};
pub use store::{Added, Store, dated};
