//! The StatefulSets of Kafka and ZooKeeper: the settings and the deployment that they have in
//! common.

use super::brokers::KafkaLayout;
use crate::context::Context;
use crate::pod::{self, settings};
use fabkube_diagnostics::Code;
use fabkube_network::{AffinityNamespaces, DisruptionBudget, PodSet, names};
use fabkube_project::values::NodeSettings;
use fabkube_yaml::{FreeForm, Spanned};
use std::collections::BTreeMap;

/// The names and size of one StatefulSet: Kafka's or ZooKeeper's.
pub(super) struct StatefulSetSpec<'a> {
    /// The component in the pods' labels: `kafka` or `zookeeper`.
    pub component: &'static str,
    pub name: &'a str,
    /// The name of the headless Service, which gives each pod its DNS name.
    pub headless_service: &'a str,
    pub replicas: usize,
    /// How many pods may be down at once.
    pub max_unavailable: usize,
}

impl StatefulSetSpec<'_> {
    /// Builds the StatefulSet's pods with the user's settings, in the namespace of the brokers.
    pub(super) fn build_pods(
        &self,
        cx: &Context<'_>,
        layout: &KafkaLayout,
        heap: &Spanned<String>,
        pod_settings: &NodeSettings,
    ) -> PodSet {
        let selector = names::pod_selector(self.name);
        let app_name = self.component;
        let labels = names::network_wide_labels(&cx.network_name, app_name, self.component);
        let image = settings::resolve_image(cx, &pod_settings.image, settings::NO_DEFAULT_TAG);
        let managed_parts = pod::ManagedParts {
            siblings: Some(pod::Siblings {
                selector: selector.clone(),
                namespaces: AffinityNamespaces::SameAsPod,
            }),
            ..pod::ManagedParts::new(labels.clone(), image)
        };

        PodSet {
            workload: pod::workload(
                cx,
                self.name,
                &layout.namespace,
                pod_settings,
                managed_parts,
            ),
            headless_service: self.headless_service.to_owned(),
            replicas: self.replicas,
            heap: read_heap_size(cx, heap),
            storage: settings::storage(cx, &pod_settings.storage),
            budget: (self.replicas > 1).then(|| {
                DisruptionBudget::new(
                    self.name.to_owned(),
                    labels,
                    selector,
                    self.replicas,
                    self.max_unavailable,
                )
            }),
        }
    }
}

/// Reads the size for Java's `-Xmx`, and reports one with which Java does not start.
fn read_heap_size(cx: &Context<'_>, setting: &Spanned<String>) -> String {
    const MIN_BYTES: u64 = 2 * 1024 * 1024;

    let size = setting.to_ascii_lowercase();
    let (digits, unit_bytes) = if let Some(digits) = size.strip_suffix('k') {
        (digits, 1024)
    } else if let Some(digits) = size.strip_suffix('m') {
        (digits, 1024 * 1024)
    } else if let Some(digits) = size.strip_suffix('g') {
        (digits, 1024 * 1024 * 1024)
    } else {
        (size.as_str(), 1)
    };
    let is_valid = digits
        .parse::<u64>()
        .is_ok_and(|count| count.saturating_mul(unit_bytes) >= MIN_BYTES);
    if !is_valid {
        let message = format!("invalid heap size `{setting}`");
        let help = "write a whole number with Java's unit `m` or `g`, such as `512m`";
        cx.report_at(Code::InvalidQuantity, &setting.place, message, help);
    }
    setting.value.clone()
}

/// Reads a number of Kafka or ZooKeeper pods. If it is not from 1 to 99, reports it and returns the
/// default.
pub(super) fn read_replica_count(cx: &Context<'_>, setting: &Spanned<i64>, noun: &str) -> usize {
    if let Ok(number @ 1..=99) = usize::try_from(setting.value) {
        return number;
    }
    let message = format!("invalid number of {noun}: {setting}");
    let help = "write a number from 1 to 99";
    cx.report_at(Code::UnlikelyCount, &setting.place, message, help);
    super::DEFAULT_POD_COUNT
}

/// The full DNS name of each pod of a StatefulSet, in the order of their numbers.
pub(super) fn pod_hosts(cx: &Context<'_>, pods: &PodSet) -> Vec<String> {
    let domain = cx.service_fqdn(&pods.headless_service, &pods.namespace);
    (0..pods.replicas)
        .map(|i| format!("{}-{i}.{domain}", pods.name))
        .collect()
}

/// Adds the user's `config` to the properties in `properties`. Reports and leaves out secrets,
/// values that are lists or maps, and keys that are in `properties` or `reserved_keys`.
pub(super) fn with_user_properties(
    cx: &Context<'_>,
    mut properties: BTreeMap<String, String>,
    component: &str,
    settings: &NodeSettings,
    reserved_keys: &[&str],
) -> BTreeMap<String, String> {
    for (key, property) in settings.config.iter() {
        if property.value == FreeForm::Null {
            continue;
        }
        let Some(text) = property.scalar_text() else {
            let message = format!("`{component}.config.{key}` must have a single value");
            let help = "write `key: value`, as in a properties file";
            cx.report_at(Code::WrongType, &property.place, message, help);
            continue;
        };

        let is_managed =
            reserved_keys.contains(&key.as_str()) || properties.contains_key(&key.value);
        // A value such as `${file:PATH:KEY}` only refers to a secret that is stored elsewhere.
        let is_placeholder = text.starts_with("${");
        if is_managed {
            let message = format!("`{key}` cannot be set in `{component}.config`");
            let help = "remove it: fabkube chooses this value so that channels lose no messages";
            cx.report_at(Code::ManagedSetting, &key.place, message, help);
        } else if is_secret(&key.value) && !is_placeholder {
            let message = format!(
                "`{key}` in `{component}.config` is a secret, but would be stored in a ConfigMap"
            );
            let help = "remove it; if brokers need passwords, run them yourself and write `kafka: \
                        {create: false}`";
            cx.report_at(Code::ManagedSetting, &key.place, message, help);
        } else {
            properties.insert(key.value.clone(), text);
        }
    }
    properties
}

/// Whether a key is one of the secret settings that Kafka does not print (type `password` in
/// `BrokerSecurityConfigs` and `SslConfigs`), except for certificates.
fn is_secret(key: &str) -> bool {
    [
        ".password",
        "password.encoder.secret",
        "password.encoder.old.secret",
        "sasl.jaas.config",
        "ssl.keystore.key",
        "delegation.token.master.key",
        "delegation.token.secret.key",
        ".client.secret",
    ]
    .iter()
    .any(|ending| key.ends_with(ending))
}
