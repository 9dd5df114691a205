//! Fabric settings that fabkube controls and users cannot override, with the reason and the remedy.
//! The rules apply to environment variables and to the matching keys of core.yaml and orderer.yaml.

use crate::EnvVar;

/// The variables that another setting of values.yaml controls, each with the help that names that
/// setting. They apply to all nodes.
const SET_ELSEWHERE: &[(&str, &str)] = &[
    ("FABRIC_LOGGING_SPEC", "use `logSpec`"),
    (
        "CORE_LEDGER_STATE_STATEDATABASE",
        "use `stateDatabase`: `couchdb`, `leveldb` or `external`",
    ),
    (
        "CORE_LEDGER_STATE_COUCHDBCONFIG_COUCHDBADDRESS",
        "use `stateDatabase: external` and `couchdb.external.address`",
    ),
    (
        "CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME",
        "use `couchdb.user`, or the Secret that `couchdb.external.existingSecret` names",
    ),
    (
        "CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD",
        "remove it: the password is in a Secret; for an external CouchDB, set \
         `couchdb.external.existingSecret`",
    ),
    ("FABRIC_LOGGING_FORMAT", "use `logFormat`"),
    ("CORE_OPERATIONS_TLS_ENABLED", OPERATIONS_TLS),
    ("ORDERER_OPERATIONS_TLS_ENABLED", OPERATIONS_TLS),
    ("CORE_METRICS_PROVIDER", METRICS),
    ("ORDERER_METRICS_PROVIDER", METRICS),
    ("CORE_METRICS_STATSD_ADDRESS", STATSD),
    ("ORDERER_METRICS_STATSD_ADDRESS", STATSD),
    (
        "CORE_PEER_LOCALMSPID",
        "remove it: fabkube sets it to the organization's `ID` in configtx.yaml",
    ),
    (
        "ORDERER_GENERAL_LOCALMSPID",
        "remove it: fabkube sets it to the organization's `ID` in configtx.yaml",
    ),
    ("CORE_PEER_NETWORKID", "use `network.name`"),
    ("CORE_PEER_BCCSP_PKCS11_PIN", HSM),
    ("ORDERER_GENERAL_BCCSP_PKCS11_PIN", HSM),
];

/// Fabric settings where any other value breaks the network, and why.
const BREAKING_SETTINGS: &[(&str, &str)] = &[
    (
        "CORE_PEER_ADDRESSAUTODETECT",
        "the peer would announce the IP address of its pod, which is not in its certificate",
    ),
    (
        "CORE_PEER_GOSSIP_ENDPOINT",
        "fabkube sets an endpoint that is in the peer's certificate",
    ),
    ("CORE_OPERATIONS_TLS_CLIENTAUTHREQUIRED", PROBES),
    ("ORDERER_OPERATIONS_TLS_CLIENTAUTHREQUIRED", PROBES),
    ("ORDERER_GENERAL_CLUSTER_LISTENADDRESS", TLS_PORT),
    ("ORDERER_GENERAL_CLUSTER_LISTENPORT", TLS_PORT),
    ("ORDERER_GENERAL_CLUSTER_SERVERCERTIFICATE", TLS_PORT),
    ("ORDERER_GENERAL_CLUSTER_SERVERPRIVATEKEY", TLS_PORT),
    ("ORDERER_GENERAL_CLUSTER_CLIENTCERTIFICATE", CONSENTERS),
    ("ORDERER_GENERAL_CLUSTER_CLIENTPRIVATEKEY", CONSENTERS),
    ("ORDERER_GENERAL_BOOTSTRAPMETHOD", BOOTSTRAP),
    ("ORDERER_GENERAL_BOOTSTRAPFILE", BOOTSTRAP),
    ("ORDERER_CHANNELPARTICIPATION_ENABLED", BOOTSTRAP),
    ("ORDERER_GENERAL_GENESISMETHOD", BOOTSTRAP),
    ("ORDERER_GENERAL_GENESISFILE", BOOTSTRAP),
    (
        "ORDERER_GENERAL_LEDGERTYPE",
        "an orderer that does not keep its ledger in files loses all channels when its pod \
         restarts",
    ),
];

const HSM: &str = "use `hsm: {library: …, label: …, pinSecret: …}`";
const METRICS: &str = "use `metrics.provider`: `prometheus`, `statsd` or `disabled`";
const OPERATIONS_TLS: &str = "use `operations.tls.enabled` at the top level of values.yaml";
const STATSD: &str = "use `metrics: {provider: statsd, statsd: {address: …}}`";
const PROBES: &str = "the kubelet's probes have no client certificate and would fail; with TLS, \
                      `/metrics` requires a client certificate even without this setting";
const TLS_PORT: &str =
    "with TLS, orderers use the same port and certificate for clients and for each other";
const CONSENTERS: &str =
    "consenters identify each other by the TLS certificates in the channel's configuration";
const BOOTSTRAP: &str = "fabkube chooses this value for your channels and Fabric version";

/// Variables that `config` may override: only tools that read metrics depend on them.
const OVERRIDABLE: &[&str] = &[
    "CORE_METRICS_STATSD_PREFIX",
    "ORDERER_METRICS_STATSD_PREFIX",
];

/// Why the user cannot set a variable or its key in `config`, and what to do; `None` if it can be
/// set. `managed_env` has the variables that fabkube sets for this node.
pub fn remedy_for_variable(variable: &str, managed_env: &[EnvVar]) -> Option<String> {
    if let Some(&(_, help)) = SET_ELSEWHERE.iter().find(|(name, _)| *name == variable) {
        return Some(help.to_owned());
    }
    if let Some((_, reason)) = BREAKING_SETTINGS.iter().find(|(name, _)| *name == variable) {
        return Some(format!("remove it: {reason}"));
    }
    let is_managed = managed_env.iter().any(|entry| entry.name == variable);
    is_managed.then(|| {
        "remove it: certificates, Services, volumes and probes depend on fabkube's value".to_owned()
    })
}

/// The help for a variable that holds a secret, which must not be in a ConfigMap or in plain text
/// in a pod; `None` for other variables.
pub fn remedy_for_secret(variable: &str) -> Option<String> {
    (variable == "ORDERER_KAFKA_SASLPLAIN_PASSWORD").then(|| {
        format!(
            "it is a secret: use `extraEnv: [{{name: {variable}, valueFrom: {{secretKeyRef: …}}}}]`"
        )
    })
}

/// Whether the user's `config` may override this variable, although fabkube sets it.
pub fn is_overridable(variable: &str) -> bool {
    OVERRIDABLE.contains(&variable)
}
