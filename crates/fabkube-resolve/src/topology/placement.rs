//! Chooses the namespace of each org. `cluster::namespaces` builds the namespaces.

use super::drafts::OrgDraft;
use crate::context::Context;
use crate::pod::settings;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, ValuesFile, advice, closest_match};
use fabkube_network::{AffinityNamespaces, names};
use fabkube_project::choices::NamespaceMode;
use fabkube_project::values::NamespaceSettings;
use fabkube_yaml::{OrderedMap, Spanned, VariantName};

/// The rule that gives each org its namespace.
#[derive(Debug)]
pub(crate) enum NamespacePlacement<'a> {
    /// One namespace, with this name, for all orgs.
    Single(String),
    /// One namespace for each org. The map has the namespaces by the org's Name or Domain. An org
    /// that is not listed gets a namespace with its own name.
    PerOrg(&'a OrderedMap<Spanned<String>>),
}

/// The namespaces in which an orderer's anti-affinity looks for other orderers: all if each org has
/// its own, or else only the orderer's.
pub(crate) fn orderer_affinity_namespaces(cx: &Context<'_>) -> AffinityNamespaces {
    if has_namespace_per_org(cx) {
        AffinityNamespaces::Cluster
    } else {
        AffinityNamespaces::SameAsPod
    }
}

fn has_namespace_per_org(cx: &Context<'_>) -> bool {
    let namespaces = &cx.inputs.values.settings.namespaces;
    namespaces.mode.is(NamespaceMode::PerOrg)
}

impl<'a> NamespacePlacement<'a> {
    /// Reads `namespaces` of values.yaml and the option `-n`, and reports invalid names and
    /// conflicting settings.
    pub(crate) fn new(cx: &Context<'a>) -> Self {
        let NamespaceSettings {
            partners: _,
            mode,
            name: common_namespace,
            by_org: namespaces_by_org,
            create: _,
        } = &cx.inputs.values.settings.namespaces;
        // The mode is parsed here only to report an unknown value.
        settings::parse_choice(cx, mode, "namespace mode");
        let cli_namespace = cx
            .inputs
            .namespace
            .as_ref()
            .map(|name| Spanned::new(name.clone(), Place::cli_option(&format!("-n {name}"))));

        if has_namespace_per_org(cx) {
            if let Some(cli_namespace) = &cli_namespace {
                report_conflicting_namespace_option(cx, cli_namespace, mode);
            }
            for (_, org_namespace) in namespaces_by_org.iter() {
                check_namespace_name(cx, org_namespace);
            }
            return Self::PerOrg(namespaces_by_org);
        }

        let namespace = cli_namespace.as_ref().unwrap_or(common_namespace);
        check_namespace_name(cx, namespace);
        Self::Single(namespace.value.clone())
    }

    /// The namespace that the user set for an org; `None` if it gets one with its own name.
    pub(crate) fn configured_namespace(&self, short_name: &str, domain: &str) -> Option<&str> {
        match self {
            Self::Single(name) => Some(name),
            Self::PerOrg(namespaces_by_org) => {
                entries_for_org(namespaces_by_org, short_name, domain)
                    .next()
                    .map(|(_, name)| name.value.as_str())
            }
        }
    }

    /// The namespace of all orgs, if they share one.
    pub(crate) fn common_namespace(&self) -> Option<String> {
        match self {
            Self::Single(name) => Some(name.clone()),
            Self::PerOrg(_) => None,
        }
    }

    /// Reports namespaces for unknown orgs, and different namespaces for one org: they would be
    /// silently ignored.
    pub(crate) fn check_orgs(&self, cx: &Context<'_>, orgs: &[OrgDraft]) {
        let Self::PerOrg(namespaces_by_org) = self else {
            return;
        };

        let names_and_domains: Vec<&str> = orgs
            .iter()
            .flat_map(|org| [org.short_name.as_str(), org.domain.as_str()])
            .collect();
        let unknown_keys = namespaces_by_org
            .iter()
            .map(|(key, _)| key)
            .filter(|key| !names_and_domains.contains(&key.value.as_str()));
        for key in unknown_keys {
            let message = format!("unknown org `{key}` in `namespaces.of`");
            let help = match closest_match(&key.value, &names_and_domains) {
                Some(name) => format!("did you mean `{name}`?"),
                None => list_names_or_fallback(
                    "use the Name or the Domain of an org:",
                    &names_and_domains,
                    "crypto-config.yaml has no organizations",
                ),
            };
            cx.report_at(Code::UnknownOrgOrNode, &key.place, message, help);
        }

        for org in orgs {
            let mut entries = entries_for_org(namespaces_by_org, &org.short_name, &org.domain);
            let Some((first_key, first_namespace)) = entries.next() else {
                // An org may use a system namespace only if `namespaces.of` names it.
                if is_system_namespace(&org.namespace) {
                    cx.report(system_namespace_problem(org));
                }
                continue;
            };

            let conflicting_entries = entries
                .filter(|(_, other_namespace)| other_namespace.value != first_namespace.value);
            for (other_key, other_namespace) in conflicting_entries {
                let message = format!(
                    "`namespaces.of` has two namespaces for the same org: `{first_namespace}` for \
                     `{first_key}`, and `{other_namespace}` for `{other_key}`"
                );
                let help =
                    format!("remove one of them: `{first_key}` and `{other_key}` are the same org");
                let places = [&other_key.place, &first_key.place];
                cx.report_at_both(Code::OrgInTwoNamespaces, places, message, help);
            }
        }
    }
}

/// Whether a namespace exists in every cluster.
pub(crate) fn is_system_namespace(name: &str) -> bool {
    ["default", "kube-system", "kube-public", "kube-node-lease"].contains(&name)
}

/// Reports an org that would be deployed to a namespace of Kubernetes itself only because of its
/// name.
fn system_namespace_problem(org: &OrgDraft) -> Problem {
    let OrgDraft {
        short_name,
        namespace,
        ..
    } = org;
    let message = format!(
        "the org `{short_name}` would be deployed to `{namespace}`, a system namespace of \
         Kubernetes"
    );
    let help = advice!(
        "choose another namespace: `namespaces: {{of: {{{short_name}: NAME}}}}` in {}; to use \
         `{namespace}` anyway, write it as NAME",
        ValuesFile
    );
    Problem::new(Code::SystemNamespace, message)
        .at(&org.place)
        .help(help)
}

fn report_conflicting_namespace_option(
    cx: &Context<'_>,
    namespace: &Spanned<String>,
    mode: &Spanned<VariantName<NamespaceMode>>,
) {
    let message = format!(
        "`-n {namespace}` cannot be used with `namespaces.mode: per-org`, where each org has its \
         own namespace"
    );
    let help = format!(
        "remove `-n` and set the namespaces in `namespaces.of`; for one common namespace, use \
         `--set namespaces.mode=single -n {namespace}`"
    );
    let places = [&namespace.place, &mode.place];
    cx.report_at_both(Code::NamespaceOptionPerOrg, places, message, help);
}

fn check_namespace_name(cx: &Context<'_>, name: &Spanned<String>) {
    if let Err(reason) = names::check_namespace(name) {
        let message = format!("invalid namespace `{name}`: {reason}");
        let help = "use lower-case letters, digits and `-`; begin and end with a letter or a digit";
        cx.report_at(Code::InvalidKubernetesName, &name.place, message, help);
    }
}

fn entries_for_org<'o>(
    namespaces_by_org: &'o OrderedMap<Spanned<String>>,
    short_name: &str,
    domain: &str,
) -> impl Iterator<Item = &'o (Spanned<String>, Spanned<String>)> {
    namespaces_by_org
        .iter()
        .filter(move |(key, _)| key.value == short_name || key.value == domain)
}
