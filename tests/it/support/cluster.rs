//! A model of how a cluster interprets rendered objects: Services select pods by label and ports by
//! name, pods reference Secrets, and Roles grant permissions.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use fabkube_crypto::Certificate;
use fabkube_render::Manifest;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// All rendered objects.
pub struct Cluster {
    pub objects: Vec<Value>,
    /// The cluster domain from the values, such as `k8s.example`.
    pub domain: String,
    /// The cluster's DNS rewrites, from a user's hostname to a Service name.
    pub hosts: BTreeMap<String, String>,
}

impl Cluster {
    pub fn new(objects: &[Manifest], domain: &str, rewrites: &[String]) -> Self {
        let objects = objects
            .iter()
            .map(|object| serde_json::to_value(object.to_value()).unwrap())
            .collect();
        let rules = rewrites
            .iter()
            .filter_map(|line| line.strip_prefix("rewrite name exact ")?.split_once(' '));
        let hosts = rules
            .map(|(host, service)| (host.to_owned(), service.to_owned()))
            .collect();
        Self {
            objects,
            domain: domain.to_owned(),
            hosts,
        }
    }

    /// Parses the output of `fabkube render`, with no cluster domain or DNS rewrites.
    pub fn read(stream: &str) -> Self {
        let objects = serde_yaml::Deserializer::from_str(stream)
            .map(|one| Value::deserialize(one).unwrap())
            .collect();
        Self {
            objects,
            domain: String::new(),
            hosts: BTreeMap::new(),
        }
    }

    pub fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Value> {
        self.objects
            .iter()
            .filter(move |object| object["kind"] == kind)
    }

    /// Resolves a reference from `beside` to another object in the same namespace.
    pub fn find(&self, beside: &Value, kind: &str, name: &str) -> Option<&Value> {
        self.find_in(
            beside["metadata"]["namespace"].as_str().unwrap(),
            kind,
            name,
        )
    }

    pub fn find_in(&self, namespace: &str, kind: &str, name: &str) -> Option<&Value> {
        let is_it =
            |metadata: &Value| metadata["namespace"] == namespace && metadata["name"] == name;
        self.objects
            .iter()
            .find(|object| object["kind"] == kind && is_it(&object["metadata"]))
    }

    /// All StatefulSets, Deployments and Jobs.
    pub fn workloads(&self) -> impl Iterator<Item = &Value> {
        ["StatefulSet", "Deployment", "Job"]
            .into_iter()
            .flat_map(|kind| self.of_kind(kind))
    }

    /// The workloads in the namespace of `by` whose pods match the selector.
    pub fn selected(&self, by: &Value, selector: &Value) -> Vec<&Value> {
        assert!(
            !selector.as_object().unwrap().is_empty(),
            "an empty selector matches everything"
        );
        let fits = |set: &&Value| {
            selects(
                &json!({"matchLabels": selector}),
                &set["spec"]["template"]["metadata"]["labels"],
            )
        };
        let beside = |set: &&Value| set["metadata"]["namespace"] == by["metadata"]["namespace"];
        self.workloads().filter(beside).filter(fits).collect()
    }

    /// The workloads behind the Service that an address resolves to, directly or through a DNS
    /// rewrite.
    pub fn answering(&self, address: &str) -> Result<Vec<&Value>, String> {
        let (host, port) = address.rsplit_once(':').ok_or("no port")?;
        let port: u64 = port.parse().map_err(|_| "invalid port")?;
        let plain = host.trim_end_matches('.').to_ascii_lowercase();
        let name = self.hosts.get(&plain).unwrap_or(&plain);
        let service = self
            .of_kind("Service")
            .find(|service| self.names(service).contains(name))
            .ok_or("no Service has this name")?;
        let ports = service["spec"]["ports"].as_array().unwrap();
        let target = ports
            .iter()
            .find(|offered| offered["port"] == port)
            .ok_or("the Service does not expose the port")?;
        let sets = self.selected(service, &service["spec"]["selector"]);
        for set in &sets {
            if container_port(set, target["targetPort"].as_str().unwrap()).is_none() {
                return Err(format!("the pod has no port `{}`", target["targetPort"]));
            }
            if !self.certificate_names(set).contains(host) {
                return Err(format!(
                    "the certificate of `{}` is not valid for this host",
                    set["metadata"]["name"]
                ));
            }
        }
        if sets.is_empty() {
            Err("no pod is behind the Service".to_owned())
        } else {
            Ok(sets)
        }
    }

    /// Whether Roles allow a workload's service account to make a request
    /// (rbac.authorization.k8s.io/v1).
    pub fn allows(&self, set: &Value, request: &Request) -> bool {
        let account = (
            &set["metadata"]["namespace"],
            &set["spec"]["template"]["spec"]["serviceAccountName"],
        );
        let is_bound = |binding: &&Value| {
            let mut subjects = binding["subjects"].as_array().unwrap().iter();
            binding["metadata"]["namespace"] == request.namespace.as_str()
                && subjects.any(|one| {
                    one["kind"] == "ServiceAccount" && (&one["namespace"], &one["name"]) == account
                })
        };
        let role = |binding| self.find(binding, "Role", binding["roleRef"]["name"].as_str()?);
        let mut rules = self
            .of_kind("RoleBinding")
            .filter(is_bound)
            .filter_map(role)
            .flat_map(|role| role["rules"].as_array().unwrap());
        let said = [
            ("apiGroups", request.group.as_str()),
            ("resources", &request.resource),
            ("verbs", request.verb),
        ];
        let has = |rule: &Value, key: &str, word: &str| {
            rule[key].as_array().unwrap().iter().any(|one| one == word)
        };
        rules.any(|rule| {
            rule.get("resourceNames").is_none()
                && said.iter().all(|(key, word)| has(rule, key, word))
        })
    }

    /// The DNS names of a Service that resolve from every namespace. Includes the bare name if all
    /// Services share one namespace.
    fn names(&self, service: &Value) -> Vec<String> {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let name = text(&service["metadata"]["name"]);
        let namespace = text(&service["metadata"]["namespace"]);
        let is_only = self
            .of_kind("Service")
            .all(|other| other["metadata"]["namespace"] == namespace.as_str());
        let below = format!("{name}.{namespace}");
        let mut names = vec![
            format!("{below}.svc.{}", self.domain),
            format!("{below}.svc"),
            below,
        ];
        names.extend(is_only.then_some(name));
        names
    }

    /// The TLS server certificate of a node's pod.
    pub fn certificate(&self, set: &Value) -> Vec<u8> {
        let volumes = set["spec"]["template"]["spec"]["volumes"]
            .as_array()
            .unwrap();
        let tls = volumes
            .iter()
            .find(|volume| volume["name"] == "tls")
            .unwrap();
        let secret = self
            .find(set, "Secret", tls["secret"]["secretName"].as_str().unwrap())
            .unwrap();
        BASE64_STANDARD
            .decode(secret["data"]["tls.crt"].as_str().unwrap())
            .unwrap()
    }

    pub fn certificate_names(&self, set: &Value) -> BTreeSet<String> {
        let certificate = Certificate::parse(&self.certificate(set)).unwrap();
        certificate.sans().into_iter().collect()
    }
}

/// A Kubernetes API request, in RBAC terms.
#[derive(Clone, Debug)]
pub struct Request {
    pub verb: &'static str,
    /// The resource's API group; empty for the core group.
    pub group: String,
    pub resource: String,
    pub namespace: String,
}

/// Whether a Kubernetes LabelSelector matches these labels.
pub fn selects(selector: &Value, labels: &Value) -> bool {
    let equal = |(key, value): (&String, &Value)| labels.get(key) == Some(value);
    let expression = |one: &Value| {
        let value = labels.get(one["key"].as_str().unwrap());
        match one["operator"].as_str().unwrap() {
            "In" => value.is_some_and(|value| one["values"].as_array().unwrap().contains(value)),
            "Exists" => value.is_some(),
            other => panic!("{other}"),
        }
    };
    selector["matchLabels"]
        .as_object()
        .into_iter()
        .flatten()
        .all(equal)
        && entries(&selector["matchExpressions"]).all(expression)
}

/// The Services that a ServiceMonitor scrapes: those in its namespace that match its selector and
/// have the port.
pub fn services_of_monitor<'a>(cluster: &'a Cluster, monitor: &'a Value) -> Vec<&'a Value> {
    assert!(monitor["spec"].get("namespaceSelector").is_none());
    let [endpoint] = monitor["spec"]["endpoints"].as_array().unwrap().as_slice() else {
        panic!("{monitor}")
    };
    cluster
        .of_kind("Service")
        .filter(|service| {
            service["metadata"]["namespace"] == monitor["metadata"]["namespace"]
                && selects(&monitor["spec"]["selector"], &service["metadata"]["labels"])
                && entries(&service["spec"]["ports"]).any(|port| port["name"] == endpoint["port"])
        })
        .collect()
}

/// The environment variables with literal values in a node's main container.
pub fn environment(set: &Value) -> BTreeMap<&str, &str> {
    main_container(set)["env"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|variable| Some((variable["name"].as_str()?, variable["value"].as_str()?)))
        .collect()
}

/// The number of a named port of a node's main container.
pub fn container_port(set: &Value, name: &str) -> Option<u64> {
    main_container(set)["ports"]
        .as_array()
        .unwrap()
        .iter()
        .find(|port| port["name"] == name)?["containerPort"]
        .as_u64()
}

fn main_container(set: &Value) -> &Value {
    &set["spec"]["template"]["spec"]["containers"][0]
}

/// Every container of a pod, sidecars included.
pub fn containers(set: &Value) -> impl Iterator<Item = &Value> {
    let pod = &set["spec"]["template"]["spec"];
    ["initContainers", "containers"]
        .into_iter()
        .flat_map(|key| entries(&pod[key]))
}

/// The entries of a list that may be absent.
pub fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
