//! A configuration (`kind.x-k8s.io/v1alpha4`) for kind, which runs clusters in containers:
//! <https://kind.sigs.k8s.io>.

use serde::Serialize;
use serde_json::{Value, json};

/// The DNS domain that kubeadm gives a cluster.
const DEFAULT_DOMAIN: &str = "cluster.local";

/// The settings of a kind cluster, from which its configuration file is generated.
#[derive(Clone, Copy, Debug)]
pub struct KindCluster<'a> {
    /// The number of machines besides the control plane, which runs pods only if there are no
    /// workers.
    pub workers: usize,
    pub proxy: Proxy<'a>,
    /// The cluster's DNS domain.
    pub domain: &'a str,
}

/// How kube-proxy distributes connections to the pods behind a Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proxy<'a> {
    /// IPVS, the kernel's load balancer, with the name of its scheduler, such as `rr` or `lc`.
    Ipvs(&'a str),
    /// nftables rules, which choose a pod at random.
    NfTables,
    /// iptables rules, which choose a pod at random.
    IpTables,
}

/// kind's file, with fields in the order of kind's documentation.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct KindConfig {
    kind: &'static str,
    api_version: &'static str,
    networking: Value,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kubeadm_config_patches: Vec<String>,
    nodes: Vec<Value>,
}

impl KindCluster<'_> {
    /// kind's configuration file as YAML. `Err` means a bug in fabkube.
    pub fn to_yaml(&self) -> Result<String, String> {
        let proxy_mode = match self.proxy {
            Proxy::Ipvs(_) => "ipvs",
            Proxy::NfTables => "nftables",
            Proxy::IpTables => "iptables",
        };

        let mut patches = Vec::new();
        if let Proxy::Ipvs(scheduler) = self.proxy {
            patches.push(json!({
                "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
                "kind": "KubeProxyConfiguration",
                "ipvs": { "scheduler": scheduler },
            }));
        }
        if self.domain != DEFAULT_DOMAIN {
            patches.push(json!({
                "kind": "ClusterConfiguration",
                "networking": { "dnsDomain": self.domain },
            }));
        }

        let mut nodes = vec![json!({ "role": "control-plane" })];
        nodes.extend(std::iter::repeat_n(
            json!({ "role": "worker" }),
            self.workers,
        ));
        yaml_text(&KindConfig {
            kind: "Cluster",
            api_version: "kind.x-k8s.io/v1alpha4",
            networking: json!({ "kubeProxyMode": proxy_mode }),
            kubeadm_config_patches: patches.iter().map(yaml_text).collect::<Result<_, _>>()?,
            nodes,
        })
    }
}

fn yaml_text(value: &impl Serialize) -> Result<String, String> {
    Ok(fabkube_yaml::to_text(&fabkube_yaml::to_value(value)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use indoc::indoc;

    const PLAIN: KindCluster<'_> = KindCluster {
        workers: 0,
        proxy: Proxy::NfTables,
        domain: DEFAULT_DOMAIN,
    };

    #[test]
    fn unset_options_use_kind_defaults() {
        let text = PLAIN.to_yaml().unwrap();
        assert_eq!(
            text,
            indoc! {"
                kind: Cluster
                apiVersion: kind.x-k8s.io/v1alpha4
                networking:
                  kubeProxyMode: nftables
                nodes:
                  - role: control-plane
            "}
        );
    }
}
