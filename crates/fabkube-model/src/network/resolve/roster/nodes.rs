//! Expands the nodes of an org as cryptogen does, with their names.

use super::drafts::{NodeDraft, OrgDraft, Source};
use super::go_template;
use super::orgs::{Expansion, bad_template, check_file_name, ignored};
use crate::diag::{Code, Place, Problem, Severity};
use crate::input::crypto_config::NodeSpec;
use crate::input::{given, given_or, place_or};
use crate::network::{NodeId, names};
use crate::yaml::Spanned;

/// A node in its org's entry.
struct Entry<'a> {
    spec: &'a NodeSpec,
    from: Source,
    place: &'a Place,
}

impl Expansion<'_> {
    /// Adds the nodes of Specs first, then those of Template.
    pub(super) fn add_nodes(&self, org: &mut OrgDraft) {
        let spec = &self.spec.value;
        for node in &spec.specs {
            let place = place_or(&node.hostname, &node.place);
            for (key, value) in node.subject() {
                let what = format!("`{key}` of a node");
                ignored(
                    self.cx,
                    &what,
                    "set it in the `CA:` section of the org, which applies to all its certificates",
                    &value.place,
                );
            }
            self.add_node(
                org,
                Entry {
                    spec: &node.value,
                    from: Source::Specs,
                    place,
                },
            );
        }
        let template = &spec.template.value;
        let prefix = org.role().as_str();
        for i in 0..self.count(&template.count, "Template.Count") {
            let index = i.saturating_add(template.start).to_string();
            let pattern = given_or(&template.hostname, "{{.Prefix}}{{.Index}}");
            let fields = [
                ("Prefix", prefix),
                ("Index", index.as_str()),
                ("Domain", org.domain.as_str()),
            ];
            let hostname = match go_template::fill(pattern, &fields) {
                Ok(hostname) => hostname,
                Err(reason) => return bad_template(self.cx, reason, &template.hostname.place),
            };
            let hostname = Spanned {
                value: hostname,
                place: template.count.place.clone(),
            };
            let (sans, public_key_algorithm) =
                (template.sans.clone(), template.public_key_algorithm.clone());
            let node = NodeSpec {
                hostname,
                sans,
                public_key_algorithm,
                ..NodeSpec::default()
            };
            self.add_node(
                org,
                Entry {
                    spec: &node,
                    from: Source::Template,
                    place: &template.count.place,
                },
            );
        }
    }

    fn add_node(&self, org: &mut OrgDraft, Entry { spec, from, place }: Entry<'_>) {
        let hostname = spec.hostname.value.clone();
        if hostname.is_empty() && !given(&spec.common_name) {
            self.cx.report(
                Problem::new(
                    Code::FK0206,
                    format!(
                        "a node of the org `{}` has neither Hostname nor CommonName",
                        org.short_name
                    ),
                )
                .at(place)
                .help(format!(
                    "write `- Hostname: {}{}`",
                    org.role().as_str(),
                    org.nodes.len()
                )),
            );
            return;
        }
        let Some(common_name) = self.common_name(&spec.common_name, &hostname) else {
            return;
        };
        if check_file_name(self.cx, &common_name, "CommonName", place).is_none() {
            return;
        }
        let mut cryptogen_sans = vec![common_name.clone(), hostname.clone()];
        let fields = [
            ("Hostname", hostname.as_str()),
            ("Domain", &org.domain),
            ("CommonName", &common_name),
        ];
        for san in &spec.sans {
            match go_template::fill(&san.value, &fields) {
                Ok(filled) if filled.is_ascii() => cryptogen_sans.push(filled),
                Ok(filled) => self.cx.report(
                    Problem::new(
                        Code::FK0207,
                        format!(
                            "invalid SANS entry `{filled}`: certificates allow only ASCII \
                             characters"
                        ),
                    )
                    .at(&san.place)
                    .help("write the name in Punycode (`xn--…`)"),
                ),
                Err(reason) => bad_template(self.cx, reason, &san.place),
            }
        }
        cryptogen_sans.retain(|san| !san.is_empty());
        let name = names::node(&org.name, &hostname, &common_name);
        // An invalid name of the org itself is already reported.
        let org_name_is_right = names::check_label(&org.name, names::LABEL_LIMIT).is_ok();
        if let (true, Err(reason)) = (
            org_name_is_right,
            names::check_label(&name, names::STATEFUL_SET_LIMIT),
        ) {
            let help = if name.len() > names::STATEFUL_SET_LIMIT {
                format!(
                    "shorten the Hostname, or the name of its org in values.yaml: `orgs: {{{}: \
                     {{name: …}}}}`",
                    org.domain
                )
            } else {
                "change the Hostname".to_owned()
            };
            let message =
                format!("invalid Kubernetes name `{name}` for the node `{common_name}`: {reason}");
            self.cx
                .report(Problem::new(Code::FK0208, message).at(place).help(help));
        }
        if let Some(known) = org
            .nodes
            .iter()
            .find(|known| known.common_name == common_name || known.name == name)
        {
            let is_same = known.common_name == common_name;
            // cryptogen generates Template's nodes last, and keeps existing ones (fabric
            // `cmd/cryptogen/main.go`, generateNodes).
            let is_kept = is_same && (known.from, from) == (Source::Specs, Source::Template);
            let whose = &org.short_name;
            let (message, help) = if !is_same {
                (
                    format!("nodes of the org `{whose}` with the same Kubernetes name `{name}`"),
                    "change the Hostname of one of them",
                )
            } else if is_kept {
                (
                    format!("nodes in both `Specs` and `Template` of the org `{whose}`"),
                    "those in `Specs` are used, as in cryptogen; to have both, change the \
                     Hostname in `Specs`",
                )
            } else {
                (
                    format!("duplicate nodes in the org `{whose}`"),
                    "remove the duplicates, or change their Hostname or CommonName",
                )
            };
            let mut problem = Problem::new(Code::FK0209, message)
                .at(place)
                .at(&known.place)
                .help(help);
            if is_kept {
                problem.severity = Severity::Warning;
            }
            let names = match is_same {
                true => format!("`{common_name}`"),
                false => format!("`{}` and `{common_name}`", known.common_name),
            };
            self.cx.report_listed(problem, &names);
            return;
        }
        let id = NodeId::new(org.id, org.nodes.len());
        org.nodes.push(NodeDraft {
            id,
            role: org.role(),
            name,
            namespace: org.namespace.clone(),
            hostname,
            common_name,
            key_algorithm: self.key_algorithm(&spec.public_key_algorithm),
            cryptogen_sans,
            from,
            place: place.clone(),
        });
    }
}
