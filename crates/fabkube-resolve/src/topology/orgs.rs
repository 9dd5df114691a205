//! Expands the orgs of crypto-config.yaml as cryptogen does, with their CAs, in the same order
//! (fabric `cmd/cryptogen/main.go`). `nodes` expands their nodes, and `names` chooses their names.

use super::drafts::OrgDraft;
use super::go_template::{self, TemplateError};
use super::names::{default_kubernetes_name, msp_id, short_name};
use crate::context::Context;
use crate::topology::placement::NamespacePlacement;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Place, Stop, ValuesFile, advice};
use fabkube_network::{
    CertificateAuthority, FabricVersion, KeyAlgorithm, MspVersion, NodeOus, OrgId, OrgKind,
    Subject, names,
};
use fabkube_project::crypto_config::OrgSpec;
use fabkube_project::{is_non_empty, non_empty_or, place_or_fallback};
use fabkube_yaml::Spanned;

/// Whether the topology has all orgs and nodes of crypto-config.yaml. If not, references to them in
/// other files cannot be checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TopologyCompleteness {
    /// No org or node was left out.
    Complete,
    /// Some orgs or nodes were left out after a reported problem.
    Incomplete,
}

/// Problems that leave out an org or a node.
const OMISSION_CODES: &[Code] = &[
    Code::NoOrgs,
    Code::DuplicateDomain,
    Code::MissingDomain,
    Code::UnnamedNode,
    Code::InvalidCommonName,
    Code::InvalidNameTemplate,
];

/// Reports the org with which the nodes or users become too many, before any of them is expanded.
/// A larger number is a typo, and would take minutes to generate.
fn check_totals(cx: &Context<'_>) -> Result<(), Stop> {
    let config = &cx.inputs.crypto_config;
    let (mut nodes, mut users) = (0, 0);
    for org in config.orderer_orgs.iter().chain(&config.peer_orgs) {
        let settings = cx.inputs.values.settings.orgs.get(&org.domain.value);
        let named_users = settings.map_or(0, |org| org.users.0.len());
        let named_nodes = org.specs.len();
        for (noun, limit, total, count, listed) in [
            ("nodes", 5000, &mut nodes, &org.template.count, named_nodes),
            ("users", 20_000, &mut users, &org.users.count, named_users),
        ] {
            *total += count.value.max(0).unsigned_abs() + listed as u64;
            if *total > limit {
                let is_counted = count.value > 0;
                let place = if is_counted { &count.place } else { &org.place };
                let message = format!("all orgs together have more than {limit} {noun}");
                let help = format!("give some orgs fewer {noun}");
                cx.report_at(Code::UnlikelyCount, place, message, help);
                return Err(Stop::Reported);
            }
        }
    }
    Ok(())
}

/// Expands the orgs of crypto-config.yaml, ordering orgs first, and reports problems. Also returns
/// whether invalid orgs or nodes were left out.
pub(crate) fn expand(
    cx: &Context<'_>,
    placement: &NamespacePlacement<'_>,
) -> (Vec<OrgDraft>, TopologyCompleteness) {
    if check_totals(cx).is_err() {
        return (Vec::new(), TopologyCompleteness::Incomplete);
    }
    let crypto_config = &cx.inputs.crypto_config;
    let checkpoint = cx.problem_checkpoint();
    let sections = [
        (OrgKind::Orderer, &crypto_config.orderer_orgs),
        (OrgKind::Peer, &crypto_config.peer_orgs),
    ];

    let mut orgs: Vec<OrgDraft> = Vec::new();
    for (kind, specs) in sections {
        for spec in specs {
            let expander = OrgExpander {
                cx,
                placement,
                kind,
                spec,
                id: OrgId::new(orgs.len()),
            };
            let Some(org) = expander.expand() else {
                continue;
            };
            let duplicate = orgs.iter().find(|existing_org| {
                existing_org.kind == kind && existing_org.domain == org.domain
            });
            match duplicate {
                Some(existing_org) => {
                    let message = format!("two orgs have the Domain `{}`", org.domain);
                    let help = "change the Domain of one of them, or merge them into one org";
                    let places = [&org.place, &existing_org.place];
                    cx.report_at_both(Code::DuplicateDomain, places, message, help);
                }
                None => orgs.push(org),
            }
        }
    }

    super::roles::assign(cx, &mut orgs);
    for org in &mut orgs {
        org.bootstrap_node = org.choose_bootstrap_node(&cx.lock.deployed);
    }

    if orgs.is_empty() && !cx.has_errors_since(checkpoint) {
        let message = "crypto-config.yaml has no organizations";
        let help = "add at least one org in `PeerOrgs` or `OrdererOrgs` (keys are case-sensitive)";
        cx.report_at(Code::NoOrgs, &cx.inputs.crypto_config_place, message, help);
    }

    let has_left_out_entries = cx
        .errors_since(checkpoint)
        .iter()
        .any(|code| OMISSION_CODES.contains(code));
    let completeness = if has_left_out_entries {
        TopologyCompleteness::Incomplete
    } else {
        TopologyCompleteness::Complete
    };
    (orgs, completeness)
}

/// Expands one org of crypto-config.yaml into an [`OrgDraft`], with its CA, users and nodes.
pub(super) struct OrgExpander<'a> {
    pub(super) cx: &'a Context<'a>,
    pub(super) placement: &'a NamespacePlacement<'a>,
    pub(super) kind: OrgKind,
    /// The org's entry in crypto-config.yaml.
    pub(super) spec: &'a Spanned<OrgSpec>,
    pub(super) id: OrgId,
}

impl OrgExpander<'_> {
    fn check_domain_and_name(&self) -> Result<(), Stop> {
        let spec = &self.spec.value;
        if spec.domain.is_empty() {
            let example_subdomain = short_name(spec).to_ascii_lowercase();
            let message = match spec.name.value.as_str() {
                "" => "an org has no Domain".to_owned(),
                org_name => format!("the org `{org_name}` has no Domain"),
            };
            let help = format!(
                "add a Domain, such as `{example_subdomain}.example.com`: the names of all nodes \
                 of the org end with it"
            );
            self.cx
                .report_at(Code::MissingDomain, &self.spec.place, message, help);
            return Err(Stop::Reported);
        }

        for (key, value, example) in [
            ("Domain", &spec.domain, "acme.example.com"),
            ("Name", &spec.name, "Acme"),
        ] {
            if go_template::is_placeholder(value) {
                let reason = format!("the {key} `{value}` is an unfilled placeholder");
                let help = format!("write the {key} of the org, such as `{example}`");
                report_invalid_template(self.cx, TemplateError { reason, help }, &value.place);
                return Err(Stop::Reported);
            }
        }
        check_file_name(self.cx, &spec.domain, "Domain", &spec.domain.place)
    }

    fn expand(&self) -> Option<OrgDraft> {
        self.check_domain_and_name().ok()?;

        let spec = &self.spec.value;
        let domain = spec.domain.value.clone();
        let short_name = short_name(spec).to_owned();
        let kubernetes_name = self.kubernetes_name(&short_name);
        let ca = self.certificate_authority()?;
        let node_ou_mode = self.node_ou_mode();
        let configtx = self.cx.inputs.configtx.as_ref().map(|file| &file.content);

        let mut org = OrgDraft {
            msp_id: msp_id(self.kind, &domain, &short_name, configtx),
            id: self.id,
            kind: self.kind,
            namespace: self
                .placement
                .configured_namespace(&short_name, &domain)
                .unwrap_or(&kubernetes_name)
                .to_owned(),
            name: kubernetes_name,
            short_name,
            node_ous: node_ou_mode,
            ca,
            users: self.users(node_ou_mode),
            nodes: Vec::new(),
            bootstrap_node: None,
            place: self.place().clone(),
            domain,
        };

        self.add_nodes(&mut org);
        Some(org)
    }

    /// The place of the org for problems: the line of its Name or Domain, which is clearer than the
    /// dash of the list.
    pub(super) fn place(&self) -> &Place {
        place_or_fallback(&self.spec.name, &self.spec.domain.place)
    }

    /// The name of an org in values.yaml.
    fn configured_name(&self, spec: &OrgSpec) -> Option<&Spanned<String>> {
        let orgs = &self.cx.inputs.values.settings.orgs;
        let name = &orgs.get(&spec.domain.value)?.name;
        Some(name).filter(|name| is_non_empty(name))
    }

    fn namespace_of(&self, spec: &OrgSpec) -> Option<&str> {
        self.placement
            .configured_namespace(short_name(spec), &spec.domain)
    }

    /// Whether an ordering org would have the name of a peer org in its namespace: some companies
    /// use one Name for both.
    fn is_ordering_org_named_like_peer_org(&self, name: &str) -> bool {
        let peer_orgs = &self.cx.inputs.crypto_config.peer_orgs;
        self.kind == OrgKind::Orderer
            && peer_orgs.iter().any(|peer_org| {
                let peer_org_name = self.configured_name(peer_org).map_or_else(
                    || default_kubernetes_name(peer_org),
                    |name| name.value.clone(),
                );
                peer_org_name == name && self.namespace_of(peer_org) == self.namespace_of(self.spec)
            })
    }

    /// The org's name in Kubernetes: from values.yaml, or else from its Name. An ordering org gets
    /// the suffix `-orderer` if a peer org in its namespace has that name. Reports an invalid name.
    fn kubernetes_name(&self, short_name: &str) -> String {
        let domain = &self.spec.domain.value;
        let (mut name, place) = match self.configured_name(self.spec) {
            Some(configured_name) => (configured_name.value.clone(), &configured_name.place),
            None => (default_kubernetes_name(self.spec), self.place()),
        };
        if self.is_ordering_org_named_like_peer_org(&name) {
            name.push_str("-orderer");
        }

        if let Err(reason) = names::check_dns_1035_label(&name, names::MAX_LABEL_LENGTH) {
            let message =
                format!("invalid Kubernetes name `{name}` for the org `{short_name}`: {reason}");
            let help = advice!(
                "set another name in {}: `orgs: {{{domain}: {{name: org1}}}}`",
                ValuesFile
            );
            self.cx
                .report_at(Code::InvalidOrgName, place, message, help);
        }
        name
    }

    /// The org's NodeOUs: off unless `EnableNodeOUs` is set, and otherwise the roles that all
    /// channels of the org understand.
    fn node_ou_mode(&self) -> NodeOus {
        let spec = &self.spec.value;
        if !spec.enable_node_ous {
            return NodeOus::Off;
        }
        let dir = self.kind.dir(&spec.domain);
        match self.cx.selected_channels.oldest_msp_version(&dir) {
            Some(MspVersion::V1_0 | MspVersion::V1_1) => NodeOus::ClientsAndPeersOnly,
            Some(MspVersion::V1_4_3) | None => NodeOus::On,
        }
    }

    fn certificate_authority(&self) -> Option<CertificateAuthority> {
        let ca = &self.spec.ca;
        let hostname = non_empty_or(&ca.hostname, "ca");
        let common_name = self.expand_common_name(&ca.common_name, hostname)?;
        check_file_name(
            self.cx,
            &common_name,
            "CommonName of the CA",
            &ca.common_name.place,
        )
        .ok()?;
        for san in &ca.sans {
            let help = "remove it: cryptogen adds no SANS to the certificate of a CA";
            report_ignored(self.cx, "`SANS` of a CA", help, &san.place);
        }

        let key_algorithm = self.read_key_algorithm(&ca.public_key_algorithm);
        // The defaults are those of cryptogen.
        let subject = Subject {
            country: non_empty_or(&ca.country, "US").to_owned(),
            province: non_empty_or(&ca.province, "California").to_owned(),
            locality: non_empty_or(&ca.locality, "San Francisco").to_owned(),
            organizational_unit: ca.organizational_unit.value.clone(),
            street_address: ca.street_address.value.clone(),
            postal_code: ca.postal_code.value.clone(),
        };
        Some(CertificateAuthority {
            common_name,
            subject,
            key_algorithm,
            issued_cert_lifetime: self.cx.certificate_lifetime,
        })
    }

    /// Fills in a `CommonName` template, by default `{{.Hostname}}.{{.Domain}}`; `None` if the
    /// template is invalid, which is reported.
    pub(super) fn expand_common_name(
        &self,
        setting: &Spanned<String>,
        hostname: &str,
    ) -> Option<String> {
        let template = non_empty_or(setting, "{{.Hostname}}.{{.Domain}}");
        let fields = [
            ("Hostname", hostname),
            ("Domain", self.spec.domain.value.as_str()),
            // `{{.CommonName}}` is valid here, but empty, because this template defines it.
            ("CommonName", ""),
        ];
        match go_template::fill(template, &fields) {
            Ok(name) => Some(name),
            Err(error) => {
                report_invalid_template(self.cx, error, &setting.place);
                None
            }
        }
    }

    /// Reads a `PublicKeyAlgorithm`; ECDSA by default. Reports an unknown one. Before Fabric 3,
    /// keys are always ECDSA, and any other value is reported as ignored.
    pub(super) fn read_key_algorithm(&self, setting: &Spanned<String>) -> KeyAlgorithm {
        let supports_ed25519 = self.cx.version.major >= 3;
        match setting.value.as_str() {
            "" | "ecdsa" => KeyAlgorithm::Ecdsa,
            "ed25519" if supports_ed25519 => KeyAlgorithm::Ed25519,
            name if supports_ed25519 => {
                let message = format!("unknown PublicKeyAlgorithm `{name}`");
                let help = "write `ecdsa` or `ed25519`";
                self.cx
                    .report_at(Code::InvalidSetting, &setting.place, message, help);
                KeyAlgorithm::Ecdsa
            }
            name => {
                let FabricVersion { major, minor, .. } = self.cx.version;
                let help = advice!(
                    "remove it, because Fabric {major}.{minor} always uses ECDSA keys; for \
                     Ed25519 keys, use Fabric 3: `fabric: {{version: 3.1}}` in {}",
                    ValuesFile
                );
                let subject = format!("`PublicKeyAlgorithm: {name}`");
                report_ignored(self.cx, &subject, help, &setting.place);
                KeyAlgorithm::Ecdsa
            }
        }
    }
}

/// Reports a setting that cryptogen silently ignores.
pub(super) fn report_ignored(
    cx: &Context<'_>,
    subject: &str,
    help: impl Into<Advice>,
    place: &Place,
) {
    let message = format!("{subject} has no effect");
    cx.report_at(Code::IgnoredKey, place, message, help);
}

/// Reports a name in crypto-config.yaml with an invalid Go template or an unfilled placeholder.
pub(super) fn report_invalid_template(
    cx: &Context<'_>,
    TemplateError { reason, help }: TemplateError,
    place: &Place,
) {
    cx.report_at(Code::InvalidNameTemplate, place, reason, help);
}

/// Checks a name that is used for a folder and in certificates: it must be ASCII and stay inside
/// its parent folder. Otherwise, reports it and fails.
pub(super) fn check_file_name(
    cx: &Context<'_>,
    name: &str,
    kind: &str,
    place: &Place,
) -> Result<(), Stop> {
    let has_valid_chars = name
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "._-@".contains(c));
    if name.is_empty() || name.starts_with('.') || !has_valid_chars {
        let message =
            format!("invalid {kind} `{name}`: it is used as a folder name and in certificates");
        let help = "use letters, digits, `.`, `-` and `_`, and do not begin with a dot; write \
                    names with other letters in Punycode (`xn--…`)";
        cx.report_at(Code::InvalidCommonName, place, message, help);
        return Err(Stop::Reported);
    }
    Ok(())
}
