//! The enums of settings that are a choice. A field of the type [`crate::yaml::Choice`] reads one,
//! the schema lists its names, and `network` reports unknown names.

use crate::yaml::Variants;
use serde::{Deserialize, Serialize};

/// Defines enums with the name of each variant in files and templates.
macro_rules! choices {
    ($($(#[$doc:meta])* enum $name:ident {
        $($(#[$variant_doc:meta])* $variant:ident = $text:literal,)+
    })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* #[serde(rename = $text)] $variant,)+
        }

        impl $name {
            /// Its name in files and templates.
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
    /// How nodes are dialled.
    enum Addressing {
        /// By the DNS names of their Services.
        Service = "service",
        /// By the hosts in the user's files, which pods find in their hosts files.
        Domain = "domain",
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
        Soft = "soft",
        Hard = "hard",
        None = "none",
    }

    /// The state database of a peer.
    enum DatabaseKind {
        CouchDb = "couchdb",
        LevelDb = "leveldb",
        External = "external",
    }

    /// Where a new peer gets a channel's ledger.
    enum JoinBy {
        /// It fetches all blocks.
        Genesis = "genesis",
        /// It copies the state of another peer of its org.
        Snapshot = "snapshot",
    }

    /// How a changed StatefulSet restarts its pod.
    enum Rollout {
        /// Only when the pod is deleted, so that nodes restart one by one.
        Ordered = "ordered",
        /// Immediately.
        Rolling = "rolling",
    }

    /// Where chaincodes run.
    enum RuntimeKind {
        Ccaas = "ccaas",
        K8s = "k8s",
        Dind = "dind",
        DockerSocket = "docker-socket",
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

    /// From Fabric (`core/operations/system.go`).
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

    /// From CouchDB (`[log] level`, `src/couch_log/src/couch_log_util.erl`).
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
