//! A configuration for kind, which runs clusters in containers: <https://kind.sigs.k8s.io>, `kind.x-k8s.io/v1alpha4`.

use fabkube_model::diag::{Code, Place, Problem, Problems};
use fabkube_model::yaml;
use serde::Serialize;
use serde_json::{Value, json};

/// The DNS domain that kubeadm gives a cluster.
const USUAL_DOMAIN: &str = "cluster.local";

/// The cluster to create.
#[derive(Clone, Copy, Debug)]
pub struct Kind<'a> {
    /// `None` for kind's default.
    pub name: Option<&'a str>,
    /// The number of machines besides the control plane, which runs pods only if there are no
    /// workers.
    pub workers: usize,
    pub proxy: Proxy<'a>,
    /// The image of its machines, which determines the Kubernetes version; `None` for kind's
    /// default.
    pub image: Option<&'a str>,
    /// The cluster's DNS domain.
    pub domain: &'a str,
}

/// How kube-proxy distributes connections to the pods behind a Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proxy<'a> {
    /// With the kernel's load balancer and one of its schedulers: `rr`, `lc` and others.
    Ipvs(&'a str),
    /// With rules that choose at random.
    NfTables,
    /// The same with older rules.
    IpTables,
}

/// kind's file, with fields in the order of kind's documentation.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct File<'a> {
    kind: &'static str,
    api_version: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    networking: Value,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kubeadm_config_patches: Vec<String>,
    nodes: Vec<Machine<'a>>,
}

#[derive(Serialize)]
struct Machine<'a> {
    role: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    image: Option<&'a str>,
}

impl Kind<'_> {
    /// The file as text; `Err` means a bug in fabkube.
    pub fn text(&self, problems: &mut Problems) -> Result<String, String> {
        self.check_name(problems);
        let Kind {
            name,
            workers,
            proxy,
            image,
            domain,
        } = *self;
        let (mode, scheduler) = match proxy {
            Proxy::Ipvs(scheduler) => ("ipvs", Some(scheduler)),
            Proxy::NfTables => ("nftables", None),
            Proxy::IpTables => ("iptables", None),
        };
        let scheduler = scheduler.map(|scheduler| {
            json!({ "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "ipvs": { "scheduler": scheduler } })
        });
        let domain = (domain != USUAL_DOMAIN).then(
            || json!({ "kind": "ClusterConfiguration", "networking": { "dnsDomain": domain } }),
        );
        let patches = scheduler.into_iter().chain(domain);
        let machines = ["control-plane"]
            .into_iter()
            .chain(std::iter::repeat_n("worker", workers));
        text(&File {
            kind: "Cluster",
            api_version: "kind.x-k8s.io/v1alpha4",
            name,
            networking: json!({ "kubeProxyMode": mode }),
            kubeadm_config_patches: patches
                .map(|patch| text(&patch))
                .collect::<Result<_, _>>()?,
            nodes: machines.map(|role| Machine { role, image }).collect(),
        })
    }

    /// kind's rule: `pkg/internal/apis/config/validate.go`.
    fn check_name(&self, problems: &mut Problems) {
        let is_inside = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || ".-".contains(c);
        if let Some(name) = self
            .name
            .filter(|name| name.is_empty() || !name.chars().all(is_inside))
        {
            let problem = Problem::new(
                Code::FK0211,
                format!("invalid name for a kind cluster: `{name}`"),
            );
            let place = Place::option(&format!("--name {name}"));
            problems.push(
                problem
                    .at(&place)
                    .help("use lower-case letters, digits, `-` and `.`"),
            );
        }
    }
}

fn text(value: &impl Serialize) -> Result<String, String> {
    Ok(yaml::to_text(&yaml::value_of(value)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Kind<'_> = Kind {
        name: None,
        workers: 0,
        proxy: Proxy::NfTables,
        image: None,
        domain: USUAL_DOMAIN,
    };

    #[test]
    fn unset_options_use_kind_defaults() {
        let text = PLAIN.text(&mut Problems::new()).unwrap();
        assert_eq!(
            text,
            "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\nnetworking:\n  \
             kubeProxyMode: nftables\nnodes:\n  - role: control-plane\n"
        );
    }

    #[test]
    fn cluster_name_must_be_valid_for_kind() {
        for (name, is_right) in [
            ("a.b-1", true),
            ("", false),
            ("A", false),
            ("a_b", false),
            ("a b", false),
        ] {
            let mut problems = Problems::new();
            Kind {
                name: Some(name),
                ..PLAIN
            }
            .text(&mut problems)
            .unwrap();
            assert_eq!(problems.is_empty(), is_right, "{name}");
        }
    }
}
