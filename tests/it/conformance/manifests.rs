//! The rendered manifests as typed objects, looked up by kind and name. `pod` turns them into pods.

use crate::support::Project;
use crate::support::objects::{
    ByteString, ConfigMap, EndpointSlice, Object, Secret, Service, StatefulSet,
};
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The objects needed to run pods, in output order.
#[derive(Default)]
pub struct Manifests {
    config_maps: Vec<ConfigMap>,
    secrets: Vec<Secret>,
    pub services: Vec<Service>,
    endpoint_slices: Vec<EndpointSlice>,
    pub stateful_sets: Vec<StatefulSet>,
    /// Prometheus Operator objects and dashboards.
    pub monitoring: Vec<serde_json::Value>,
    /// Read as StatefulSets without volume claims, since their pods work the same way.
    pub deployments: Vec<StatefulSet>,
    /// Also read as StatefulSets.
    pub jobs: Vec<StatefulSet>,
}

impl Manifests {
    /// Renders a project with extra options, including the Secrets that [`super::client::Admin`]
    /// needs.
    pub fn of(project: &Project, options: &[&str]) -> Self {
        let render = ["render", "--set", "administrators.secrets=true"];
        Self::read(&project.run(&[&render, options].concat()).ok().stdout)
    }

    /// Parses the output of `fabkube render`.
    pub fn read(stream: &str) -> Self {
        let mut manifests = Self::default();
        for document in fabkube_yaml::parse_documents(stream)
            .unwrap_or_else(|(line, e)| panic!("line {line} of the stream: {e}"))
        {
            match document.get("kind").and_then(|kind| kind.as_str()) {
                Some("ServiceMonitor" | "PrometheusRule") => {
                    manifests.monitoring.push(json(&document));
                }
                Some("ConfigMap") if is_dashboard(&document) => {
                    manifests.monitoring.push(json(&document));
                }
                Some("ConfigMap") => manifests.config_maps.push(typed(&document)),
                Some("Secret") => manifests.secrets.push(typed(&document)),
                Some("Service") => manifests.services.push(typed(&document)),
                Some("EndpointSlice") => manifests.endpoint_slices.push(typed(&document)),
                Some("Deployment") => manifests.deployments.push(typed(&document)),
                Some("Job") => manifests.jobs.push(typed(&document)),
                Some("StatefulSet") => manifests.stateful_sets.push(typed(&document)),
                _ => {}
            }
        }
        manifests
    }

    /// Copies a Secret under another name.
    pub fn copy_secret(&mut self, name: &str, copy: &str) {
        let mut secret = named(&self.secrets, name).clone();
        secret.metadata.name = Some(copy.to_owned());
        self.secrets.push(secret);
    }

    /// Adds a Secret as if it had been applied.
    pub fn add_secret(&mut self, mut secret: Secret) {
        // Kubernetes merges `stringData` into `data`.
        let texts = secret.string_data.take().into_iter().flatten();
        secret
            .data
            .get_or_insert_default()
            .extend(texts.map(|(key, text)| (key, ByteString(text.into_bytes()))));
        self.secrets.push(secret);
    }

    /// The data of a ConfigMap, as the files of its volume.
    pub fn config_map(&self, name: &str) -> BTreeMap<String, Vec<u8>> {
        let ConfigMap {
            data, binary_data, ..
        } = named(&self.config_maps, name).clone();
        let texts = data
            .into_iter()
            .flatten()
            .map(|(key, text)| (key, text.into_bytes()));
        texts
            .chain(
                binary_data
                    .into_iter()
                    .flatten()
                    .map(|(key, bytes)| (key, bytes.0)),
            )
            .collect()
    }

    /// The decoded data of a Secret.
    pub fn secret(&self, name: &str) -> BTreeMap<String, Vec<u8>> {
        let data = named(&self.secrets, name).data.clone().unwrap_or_default();
        data.into_iter()
            .map(|(key, bytes)| (key, bytes.0))
            .collect()
    }

    pub fn service(&self, name: &str) -> &Service {
        named(&self.services, name)
    }

    /// The endpoints of a Service without a selector.
    pub fn endpoints(&self, service: &str) -> Vec<(Ipv4Addr, u16)> {
        let mut addresses = Vec::new();
        for slice in &self.endpoint_slices {
            if slice.metadata.labels.as_ref().unwrap()["kubernetes.io/service-name"] != service {
                continue;
            }
            let port = slice.ports.iter().flatten().find_map(|port| port.port);
            let port = u16::try_from(port.expect("a slice has a port")).unwrap();
            for endpoint in &slice.endpoints {
                for ip in &endpoint.addresses {
                    addresses.push((ip.parse().unwrap(), port));
                }
            }
        }
        addresses
    }

    /// Values that must never be logged: passwords and one line of every private key, each with its
    /// Secret's name.
    pub fn confidential(&self) -> Vec<(String, String)> {
        let mut values = Vec::new();
        for secret in &self.secrets {
            for (key, value) in secret.data.iter().flatten() {
                let text = String::from_utf8_lossy(&value.0).into_owned();
                let line = match key.as_str() {
                    "password" | "pin" => Some(text.as_str()),
                    key if key.ends_with("key.pem") || key == "tls.key" => text.lines().nth(1),
                    _ => None,
                };
                values.extend(
                    line.map(|line| (format!("{}/{key}", name_of(secret)), line.to_owned())),
                );
            }
        }
        values
    }
}

/// The name of an object.
pub fn name_of(object: &impl Object) -> &str {
    object
        .metadata()
        .name
        .as_deref()
        .expect("an object has a name")
}

/// The namespace of an object.
pub fn namespace_of(object: &impl Object) -> &str {
    object
        .metadata()
        .namespace
        .as_deref()
        .expect("an object has a namespace")
}

fn json(document: &fabkube_yaml::Value) -> serde_json::Value {
    serde_json::to_value(document).expect("an object is JSON")
}

fn is_dashboard(document: &fabkube_yaml::Value) -> bool {
    document["metadata"]["labels"]
        .get("grafana_dashboard")
        .is_some()
}

fn typed<T: DeserializeOwned>(document: &fabkube_yaml::Value) -> T {
    serde_json::from_value(json(document))
        .unwrap_or_else(|e| panic!("{e} in {}", fabkube_yaml::to_text(document)))
}

fn named<'a, T: Object>(objects: &'a [T], name: &str) -> &'a T {
    objects
        .iter()
        .find(|object| name_of(*object) == name)
        .unwrap_or_else(|| panic!("a manifest refers to `{name}`, which was not rendered"))
}
