//! Expands the nodes of an org as cryptogen does, with their names.

use super::drafts::{NodeDraft, NodeSource, OrgDraft};
use super::go_template;
use super::orgs::{OrgExpander, check_file_name, report_ignored, report_invalid_template};
use fabkube_diagnostics::{Code, Place, Problem, Severity, ValuesFile, advice};
use fabkube_network::{KeyAlgorithm, NodeId, OrgKind, names};
use fabkube_project::crypto_config::NodeSpec;
use fabkube_project::{non_empty_or, place_or_fallback};
use fabkube_yaml::Spanned;

impl OrgExpander<'_> {
    /// Adds the org's nodes from crypto-config.yaml: first those of `Specs`, then those of
    /// `Template`. Reports and leaves out unnamed nodes and duplicates.
    pub(super) fn add_nodes(&self, org: &mut OrgDraft) {
        for node in &self.spec.specs {
            let place = place_or_fallback(&node.hostname, &node.place);
            for (key, value) in node.subject_attributes() {
                let setting = format!("`{key}` of a node");
                let help =
                    "set it in the `CA:` section of the org, which applies to all its certificates";
                report_ignored(self.cx, &setting, help, &value.place);
            }
            self.add_node(org, node, NodeSource::Specs, place);
        }
        self.add_template_nodes(org);
    }

    fn add_template_nodes(&self, org: &mut OrgDraft) {
        let template = &self.spec.template.value;
        let prefix = org.kind.default_role().as_str();
        // Nodes from `Template` have no entry in the file, so their problems point to `Count`.
        let place = &template.count.place;
        for offset in 0..template.count.value {
            let index = offset.saturating_add(template.start).to_string();
            let hostname_pattern = non_empty_or(&template.hostname, "{{.Prefix}}{{.Index}}");
            let fields = [
                ("Prefix", prefix),
                ("Index", index.as_str()),
                ("Domain", org.domain.as_str()),
            ];
            let hostname = match go_template::fill(hostname_pattern, &fields) {
                Ok(hostname) => hostname,
                Err(error) => {
                    report_invalid_template(self.cx, error, &template.hostname.place);
                    return;
                }
            };
            let node_spec = NodeSpec {
                hostname: Spanned::new(hostname, place.clone()),
                sans: template.sans.clone(),
                public_key_algorithm: template.public_key_algorithm.clone(),
                ..NodeSpec::default()
            };
            self.add_node(org, &node_spec, NodeSource::Template, place);
        }
    }

    fn add_node(&self, org: &mut OrgDraft, spec: &NodeSpec, source: NodeSource, place: &Place) {
        let hostname = spec.hostname.value.clone();
        if hostname.is_empty() && spec.common_name.is_empty() {
            let message = format!(
                "a node of the org `{}` has neither Hostname nor CommonName",
                org.short_name
            );
            let help = format!(
                "write `- Hostname: {}{}`",
                org.kind.default_role().as_str(),
                org.nodes.len()
            );
            self.cx.report_at(Code::UnnamedNode, place, message, help);
            return;
        }

        let Some(common_name) = self.expand_common_name(&spec.common_name, &hostname) else {
            return;
        };
        if check_file_name(self.cx, &common_name, "CommonName", place).is_err() {
            return;
        }

        let mut node = NodeDraft {
            id: NodeId::new(org.id, org.nodes.len()),
            role: org.kind.default_role(),
            name: names::node(&org.name, &hostname, &common_name),
            namespace: org.namespace.clone(),
            cryptogen_sans: self.cryptogen_sans(spec, &common_name),
            parent_folder: match org.kind {
                OrgKind::Orderer => "orderers",
                OrgKind::Peer => "peers",
            },
            hostname,
            common_name,
            key_algorithm: KeyAlgorithm::default(),
            source,
            place: place.clone(),
        };
        self.check_node_name(org, &node);

        let duplicate = org.nodes.iter().find(|existing| {
            existing.common_name == node.common_name || existing.name == node.name
        });
        if let Some(existing_node) = duplicate {
            self.report_duplicate(org, &node, existing_node);
            return;
        }

        // Read the key algorithm last, so that a skipped duplicate causes no further problems.
        node.key_algorithm = self.read_key_algorithm(&spec.public_key_algorithm);
        org.nodes.push(node);
    }

    /// The names that cryptogen writes into a node's TLS certificate.
    fn cryptogen_sans(&self, node_spec: &NodeSpec, common_name: &str) -> Vec<String> {
        let mut sans = vec![common_name.to_owned(), node_spec.hostname.value.clone()];
        let fields = [
            ("Hostname", node_spec.hostname.as_str()),
            ("Domain", self.spec.domain.as_str()),
            ("CommonName", common_name),
        ];
        for san in &node_spec.sans {
            match go_template::fill(&san.value, &fields) {
                Ok(name) if name.is_ascii() => sans.push(name),
                Ok(name) => {
                    let message = format!(
                        "invalid SANS entry `{name}`: certificates allow only ASCII characters"
                    );
                    let help = "write the name in Punycode (`xn--…`)";
                    self.cx
                        .report_at(Code::InvalidCommonName, &san.place, message, help);
                }
                Err(error) => report_invalid_template(self.cx, error, &san.place),
            }
        }
        sans.retain(|san| !san.is_empty());
        sans
    }

    fn check_node_name(&self, org: &OrgDraft, node: &NodeDraft) {
        let NodeDraft {
            name, common_name, ..
        } = node;
        // An invalid name of the org itself is already reported.
        if !org.has_valid_name() {
            return;
        }

        if let Err(reason) = names::check_dns_1035_label(name, names::MAX_STATEFUL_SET_NAME_LENGTH)
        {
            let message =
                format!("invalid Kubernetes name `{name}` for the node `{common_name}`: {reason}");
            let help = "change the Hostname";
            self.cx
                .report_at(Code::InvalidNodeName, &node.place, message, help);
        } else if *name != names::full_node(&org.name, &node.hostname, common_name) {
            let message = "nodes whose names are shortened to the limit of Kubernetes";
            let help = advice!(
                "for names without a digest, give the org a shorter name in {} before the first \
                 deployment: `orgs: {{{}: {{name: …}}}}`",
                ValuesFile,
                org.domain
            );
            let problem = Problem::new(Code::ShortenedName, message)
                .at(&node.place)
                .help(help);
            self.cx
                .report_grouped(problem, &format!("`{}` as `{name}`", node.hostname));
        }
    }

    /// Reports a node that has the common name or the Kubernetes name of an earlier one.
    fn report_duplicate(&self, org: &OrgDraft, node: &NodeDraft, existing_node: &NodeDraft) {
        let NodeDraft {
            name, common_name, ..
        } = node;
        let has_same_common_name = existing_node.common_name == *common_name;
        // In cryptogen, a node in `Specs` wins over the same node in `Template`, so that case is
        // only a warning (fabric `cmd/cryptogen/main.go`, generateNodes).
        let specs_override_template = has_same_common_name
            && existing_node.source == NodeSource::Specs
            && node.source == NodeSource::Template;
        let org_name = &org.short_name;

        let (message, help) = if !has_same_common_name {
            (
                format!("nodes of the org `{org_name}` with the same Kubernetes name `{name}`"),
                "change the Hostname of one of them",
            )
        } else if specs_override_template {
            (
                format!("nodes in both `Specs` and `Template` of the org `{org_name}`"),
                "those in `Specs` are used, as in cryptogen; to have both, change the Hostname in \
                 `Specs`",
            )
        } else {
            (
                format!("duplicate nodes in the org `{org_name}`"),
                "remove the duplicates, or change their Hostname or CommonName",
            )
        };

        let mut problem = Problem::new(Code::DuplicateNode, message)
            .at(&node.place)
            .at(&existing_node.place)
            .help(help);
        if specs_override_template {
            problem.severity = Severity::Warning;
        }

        let quoted_names = if has_same_common_name {
            format!("`{common_name}`")
        } else {
            format!("`{}` and `{common_name}`", existing_node.common_name)
        };
        self.cx.report_grouped(problem, &quoted_names);
    }
}
