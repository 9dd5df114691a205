//! The enums of settings that have a fixed set of values. A field of the type
//! [`fabkube_yaml::VariantName`] reads one, the schema lists its names, and `network` reports
//! unknown names.

use fabkube_yaml::Variants;
use serde::{Deserialize, Serialize};

/// Defines enums with the name of each variant in files and templates.
macro_rules! choices {
    ($($(#[$doc:meta])* enum $name:ident {
        $($(#[$variant_doc:meta])* $variant:ident = $text:literal,)+
    })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* #[serde(rename = $text)] $variant,)+
        }

        impl $name {
            /// The variant's name in files and templates.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)+
                }
            }
        }

        impl Variants for $name {
            const ALL: &[Self] = &[$(Self::$variant),+];
            const NAMES: &[&str] = &[$($text),+];
        }
    )*};
}

choices! {
    /// Which host names nodes use to connect to each other.
    enum Addressing {
        /// Nodes use the DNS names of their Services.
        Service = "service",
        /// Nodes use the hosts in the user's files, which pods find in their hosts files.
        Domain = "domain",
    }

    /// The role of a node. The word is also the OU of its certificate.
    enum Role {
        Orderer = "orderer",
        Peer = "peer",
    }

    /// The role of a named user.
    enum UserRole {
        Client = "client",
        Admin = "admin",
    }

    /// Whether orgs share a namespace.
    enum NamespaceMode {
        Single = "single",
        PerOrg = "per-org",
    }

    /// A container's `imagePullPolicy`.
    enum PullPolicy {
        Always = "Always",
        IfNotPresent = "IfNotPresent",
        Never = "Never",
    }

    /// How strictly pods of one kind avoid sharing a machine.
    enum PodAntiAffinity {
        /// The pods run on different machines if possible.
        Soft = "soft",
        /// The pods always run on different machines, even if one has to wait.
        Hard = "hard",
        None = "none",
    }

    /// The state database of a peer.
    enum DatabaseKind {
        CouchDb = "couchdb",
        LevelDb = "leveldb",
        /// A CouchDB that the user runs outside the peer's pod.
        External = "external",
    }

    /// Where a new peer gets a channel's ledger.
    enum JoinBy {
        /// The peer joins with the genesis block, and fetches all blocks.
        Genesis = "genesis",
        /// The peer joins with a snapshot of the state of another peer of its org.
        Snapshot = "snapshot",
    }

    /// How a changed StatefulSet restarts its pod.
    enum Rollout {
        /// The pod restarts only when it is deleted, so that nodes can restart one by one.
        Ordered = "ordered",
        /// Kubernetes restarts the pod immediately.
        Rolling = "rolling",
    }

    /// Where chaincodes run.
    enum RuntimeKind {
        /// Chaincode as a service: chaincodes run as servers in Kubernetes, and peers connect to
        /// them.
        Ccaas = "ccaas",
        /// Peers start chaincodes as Kubernetes Jobs, with fabric-builder-k8s.
        K8s = "k8s",
        /// Docker in Docker: peers build and start chaincodes in a privileged container.
        Dind = "dind",
        /// Peers build and start chaincodes with the Docker daemon of their machines.
        DockerSocket = "docker-socket",
        /// Peers run no chaincodes.
        None = "none",
    }

    /// Whether each org or each peer has its own chaincode server or Docker.
    enum Sharing {
        Org = "org",
        Peer = "peer",
    }

    /// The language of a chaincode that Fabric builds.
    enum Language {
        Golang = "golang",
        Java = "java",
        Node = "node",
    }

    /// How a node is reached from outside the cluster.
    enum ExposeType {
        None = "none",
        NodePort = "nodePort",
        LoadBalancer = "loadBalancer",
        Ingress = "ingress",
        TlsRoute = "tlsRoute",
    }

    /// A Service's `externalTrafficPolicy`.
    enum TrafficPolicy {
        Cluster = "Cluster",
        Local = "Local",
    }

    /// A Service's `sessionAffinity`.
    enum SessionAffinityKind {
        None = "None",
        ClientIp = "ClientIP",
    }

    /// The kind of store that ExternalSecrets read from.
    enum SecretStoreKind {
        ClusterSecretStore = "ClusterSecretStore",
        SecretStore = "SecretStore",
    }

    /// How a node publishes its metrics (fabric `core/operations/system.go`).
    enum MetricsProvider {
        Prometheus = "prometheus",
        Statsd = "statsd",
        Disabled = "disabled",
    }

    /// The log levels of Fabric CA.
    enum CaLogLevel {
        Info = "info",
        Warning = "warning",
        Debug = "debug",
        Error = "error",
        Fatal = "fatal",
        Critical = "critical",
    }

    /// The log levels of CouchDB (`[log] level`, `src/couch_log/src/couch_log_util.erl`).
    enum CouchDbLogLevel {
        Debug = "debug",
        Info = "info",
        Notice = "notice",
        Warning = "warning",
        Error = "error",
        Critical = "critical",
        Alert = "alert",
        Emergency = "emergency",
        None = "none",
    }
}
