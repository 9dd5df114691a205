//! Chooses the namespace of each org. `cluster::namespaces` builds the namespaces.

use super::drafts::OrgDraft;
use crate::diag::{Code, Place, Problem, names_or, near};
use crate::input::choices::NamespaceMode;
use crate::input::values::{NamespaceSettings, is_default};
use crate::network::resolve::context::Context;
use crate::network::resolve::pod::settings;
use crate::network::{Reach, names};
use crate::yaml::{Choice, Ordered, Spanned};

/// The namespaces of the orgs.
#[derive(Debug)]
pub enum Placement<'a> {
    /// One for all orgs.
    Single(String),
    /// One for each org, by its Name or Domain. An org that is not listed gets a namespace with its
    /// own name.
    PerOrg(&'a Ordered<Spanned<String>>),
}

/// The namespaces in which an orderer finds the others.
pub fn reach_of_orderers(cx: &Context<'_>) -> Reach {
    if are_per_org(cx) {
        Reach::Cluster
    } else {
        Reach::Namespace
    }
}

fn are_per_org(cx: &Context<'_>) -> bool {
    cx.inputs
        .values
        .settings
        .namespaces
        .mode
        .is(NamespaceMode::PerOrg)
}

impl<'a> Placement<'a> {
    /// Reads `namespaces` of values.yaml and `-n`.
    pub fn new(cx: &Context<'a>) -> Self {
        let NamespaceSettings {
            partners: _,
            mode,
            name,
            of,
            create: _,
        } = &cx.inputs.values.settings.namespaces;
        settings::choice(cx, mode, "namespace mode");
        let option = cx.inputs.namespace.as_ref().map(|name| Spanned {
            value: name.clone(),
            place: Place::option(&format!("-n {name}")),
        });
        if are_per_org(cx) {
            if !is_default(name) {
                let why = "set the namespace of each org in `namespaces.of`; an org that is not \
                           listed there gets a namespace with its own name";
                idle(
                    cx,
                    "name",
                    "each org has its own namespace",
                    &name.place,
                    why,
                );
            }
            option
                .iter()
                .for_each(|option| one_for_all(cx, option, mode));
            of.iter().for_each(|(_, name)| check(cx, name));
            return Self::PerOrg(of);
        }
        // An explicit `single` means that `of` is ignored on purpose.
        if let Some((first, _)) = of.first().filter(|_| is_default(mode)) {
            let help = "for one namespace per org, add `mode: per-org` to `namespaces`";
            idle(
                cx,
                "of",
                "all orgs are in one namespace",
                &first.place,
                help,
            );
        }
        let name = option.as_ref().unwrap_or(name);
        check(cx, name);
        Self::Single(name.value.clone())
    }

    /// The namespace that the user set for an org; `None` if it gets one with its own name.
    pub fn namespace(&self, short_name: &str, domain: &str) -> Option<&str> {
        match self {
            Self::Single(name) => Some(name),
            Self::PerOrg(of) => entries(of, short_name, domain)
                .next()
                .map(|(_, name)| name.value.as_str()),
        }
    }

    /// The namespace of all orgs, if they share one.
    pub fn common_namespace(&self) -> Option<String> {
        match self {
            Self::Single(name) => Some(name.clone()),
            Self::PerOrg(_) => None,
        }
    }

    /// Reports namespaces for unknown orgs, and different namespaces for one org: they would be
    /// silently ignored.
    pub fn check_orgs(&self, cx: &Context<'_>, orgs: &[OrgDraft]) {
        let Self::PerOrg(of) = self else { return };
        let known: Vec<&str> = orgs
            .iter()
            .flat_map(|org| [org.short_name.as_str(), org.domain.as_str()])
            .collect();
        for (key, _) in of
            .iter()
            .filter(|(key, _)| !known.contains(&key.value.as_str()))
        {
            let message = format!("unknown org `{}` in `namespaces.of`", key.value);
            cx.report(Problem::new(Code::FK0215, message).at(&key.place).help(
                match near(&key.value, &known) {
                    Some(name) => format!("did you mean `{name}`?"),
                    None => names_or(
                        "use the Name or the Domain of an org:",
                        &known,
                        "crypto-config.yaml has no organizations",
                    ),
                },
            ));
        }
        for org in orgs {
            let mut entries = entries(of, &org.short_name, &org.domain);
            let Some((key, name)) = entries.next() else {
                if is_of_cluster(&org.namespace) {
                    cx.report(would_be_in_clusters(org));
                }
                continue;
            };
            for (other_key, other) in entries.filter(|(_, other)| other.value != name.value) {
                let message = format!(
                    "`namespaces.of` has two namespaces for the same org: `{}` for `{}`, and `{}` \
                     for `{}`",
                    name.value, key.value, other.value, other_key.value
                );
                let problem = Problem::new(Code::FK0219, message)
                    .at(&other_key.place)
                    .at(&key.place);
                cx.report(problem.help(format!(
                    "remove one of them: `{}` and `{}` are the same org",
                    key.value, other_key.value
                )));
            }
        }
    }
}

pub fn is_of_cluster(name: &str) -> bool {
    ["default", "kube-system", "kube-public", "kube-node-lease"].contains(&name)
}

/// Reports an org that would be deployed to a namespace of Kubernetes itself only because of its
/// name.
fn would_be_in_clusters(org: &OrgDraft) -> Problem {
    let OrgDraft {
        short_name,
        namespace,
        ..
    } = org;
    let message = format!(
        "the org `{short_name}` would be deployed to `{namespace}`, a system namespace of \
         Kubernetes"
    );
    let help = format!(
        "choose another namespace: `namespaces: {{of: {{{short_name}: NAME}}}}`; to use \
         `{namespace}` anyway, write it as NAME"
    );
    Problem::new(Code::FK0268, message)
        .at(&org.place)
        .help(help)
}

/// Reports a setting of the other mode.
fn idle(cx: &Context<'_>, key: &str, why: &str, place: &Place, help: &str) {
    cx.report(
        Problem::new(
            Code::FK0105,
            format!("`namespaces.{key}` has no effect: {why}"),
        )
        .at(place)
        .help(help),
    );
}

fn one_for_all(cx: &Context<'_>, option: &Spanned<String>, mode: &Spanned<Choice<NamespaceMode>>) {
    let message = format!(
        "`-n {}` cannot be used with `namespaces.mode: per-org`, where each org has its own \
         namespace",
        option.value
    );
    cx.report(
        Problem::new(Code::FK0218, message)
            .at(&option.place)
            .at(&mode.place)
            .help(format!(
                "remove `-n` and set the namespaces in `namespaces.of`; for one common namespace, \
                 use `--set namespaces.mode=single -n {}`",
                option.value
            )),
    );
}

fn check(cx: &Context<'_>, name: &Spanned<String>) {
    if let Err(reason) = names::check_namespace(name) {
        cx.report(
            Problem::new(
                Code::FK0211,
                format!("invalid namespace `{}`: {reason}", name.value),
            )
            .at(&name.place)
            .help("use lower-case letters, digits and `-`; begin and end with a letter or a digit"),
        );
    }
}

fn entries<'o>(
    of: &'o Ordered<Spanned<String>>,
    short_name: &str,
    domain: &str,
) -> impl Iterator<Item = &'o (Spanned<String>, Spanned<String>)> {
    of.iter()
        .filter(move |(key, _)| key.value == short_name || key.value == domain)
}
