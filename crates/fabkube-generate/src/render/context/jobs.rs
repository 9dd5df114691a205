//! The variables of pods that act as administrators: agents, and the Jobs of `render --populate`.

use super::View;
use crate::render::scope::variable;
use crate::render::{Scope, ScopeKind};
use fabkube_model::network::agent::{Agent, KEYS};
use fabkube_model::network::populate::steps::{PublicFiles, Step};
use fabkube_model::network::{OrgId, names};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The most bytes of a bundle in one ConfigMap. `kubectl apply` copies it into an annotation.
const PART_SIZE: usize = 100 * 1024;

impl View<'_> {
    /// The scope of an agent, which gets the bundle with this text and checksum.
    pub fn agent(&self, agent: &Agent, bundle: &str, checksum: &str) -> Scope {
        let mut rest = bundle;
        let mut parts = Vec::new();
        while !rest.is_empty() {
            let end = (0..=PART_SIZE.min(rest.len())).rfind(|index| rest.is_char_boundary(*index));
            let (text, after) = rest.split_at(end.unwrap_or(rest.len()));
            let name = names::bundle_part(&agent.account, parts.len());
            parts.push(json!({"name": name, "text": text}));
            rest = after;
        }
        let admins: Vec<_> = agent
            .admins
            .iter()
            .map(|org| self.mounted_admin(*org))
            .collect();
        let own = vec![
            ("agent", variable(agent)),
            ("admins", variable(admins)),
            (
                "bundle",
                variable(json!({"checksum": checksum, "parts": parts})),
            ),
        ];
        self.workload_scope(ScopeKind::Agent, &agent.workload, own)
    }

    /// The scope of `render --populate`.
    pub fn populate(&self, steps: &[Step], files: &[PublicFiles]) -> Scope {
        let described = steps.iter().map(|step| {
            let mut described = json!(step);
            described["admin"] = self.mounted_admin(step.org);
            described
        });
        let account = format!("{}-populate", self.network.name);
        let namespaces: BTreeSet<_> = steps.iter().map(|step| &*step.namespace).collect();
        let own = vec![
            ("flow", variable(&self.network.flow)),
            ("account", variable(&account)),
            ("namespaces", variable(&namespaces)),
            ("steps", variable(described.collect::<Vec<_>>())),
            ("files", variable(files)),
        ];
        let namespace = namespaces.first().copied().unwrap_or_default();
        self.scope(ScopeKind::Populate, &account, namespace, own)
    }

    fn mounted_admin(&self, org: OrgId) -> Value {
        let org = self.network.org(org);
        let mut admin = self.administrator(org);
        admin["secrets"] = json!(org.secrets);
        admin["path"] = json!(format!(
            "{KEYS}/{}",
            org.admin().map_or("", |user| &user.common_name)
        ));
        admin
    }
}
