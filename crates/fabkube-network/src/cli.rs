//! An organization's CLI pod: Fabric's command line in the cluster, which acts as the org's
//! administrator.

use crate::workload::embeds;
use crate::{EnvVar, OrgRoot, Tls, Workload};
use serde::Serialize;

/// An org's pod with Fabric's command line, in which users run commands as the org's administrator.
#[derive(Clone, Debug, Serialize)]
pub struct CliPod {
    /// The pod, named `<org>-cli`.
    #[serde(flatten)]
    pub workload: Workload,
    /// The Secret with the TLS root certificates of all orgs.
    pub roots_secret: String,
    /// The file of each org in `roots_secret`.
    pub roots: Vec<OrgRoot>,
    /// Variables that do not depend on the nodes of the network.
    pub env: Vec<EnvVar>,
    /// The addresses of all nodes, as a script that users source. Thus the pod does not restart
    /// when nodes are added.
    pub endpoints: String,
    pub paths: CliPaths,
}

embeds!(CliPod, workload: Workload);

/// The mount paths in the container of a CLI pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct CliPaths {
    /// The folder with core.yaml.
    pub config: &'static str,
    pub msp: &'static str,
    pub tls: &'static str,
    /// The folder with the TLS root certificates of all orgs, and with `endpoints.sh`.
    pub roots: &'static str,
    /// The working directory. It is writable, and lost with the pod.
    pub work: &'static str,
}

impl CliPaths {
    /// Variables that make Fabric's command line act as the administrator of the org with this MSP
    /// ID.
    pub fn admin_identity_env(&self, msp_id: &str, tls: Tls) -> Vec<EnvVar> {
        let msp_dir = self.msp;
        let tls_dir = self.tls;
        let is_tls_enabled = tls == Tls::On;
        [
            ("CORE_PEER_LOCALMSPID", msp_id.to_owned()),
            ("CORE_PEER_MSPCONFIGPATH", msp_dir.to_owned()),
            ("CORE_PEER_TLS_ENABLED", is_tls_enabled.to_string()),
            // With TLS, always offer a client certificate: nodes without mutual TLS ignore it.
            (
                "CORE_PEER_TLS_CLIENTAUTHREQUIRED",
                is_tls_enabled.to_string(),
            ),
            ("CORE_PEER_TLS_ROOTCERT_FILE", format!("{tls_dir}/ca.crt")),
            (
                "CORE_PEER_TLS_CLIENTCERT_FILE",
                format!("{tls_dir}/tls.crt"),
            ),
            ("CORE_PEER_TLS_CLIENTKEY_FILE", format!("{tls_dir}/tls.key")),
        ]
        .map(|(name, value)| EnvVar::plain(name, value))
        .into()
    }

    /// The mount paths of every CLI pod. Those that nodes also have are the same as there.
    pub const STANDARD: CliPaths = CliPaths {
        config: "/etc/hyperledger/config",
        msp: "/etc/hyperledger/msp",
        tls: "/etc/hyperledger/tls",
        roots: "/etc/hyperledger/roots",
        work: "/work",
    };
}
