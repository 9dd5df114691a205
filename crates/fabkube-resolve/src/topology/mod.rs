//! All orgs and nodes by name, with their namespaces. Addresses and settings come later.

pub(super) mod drafts;
mod go_template;
mod names;
mod nodes;
mod users;
mod roles;
pub(super) mod orgs;
pub(super) mod placement;

use super::context::Context;
use drafts::OrgDraft;
use orgs::TopologyCompleteness;
use placement::NamespacePlacement;

/// All orgs of crypto-config.yaml.
#[derive(Debug)]
pub(super) struct Topology<'a> {
    /// The rule that gives each org its namespace.
    pub placement: NamespacePlacement<'a>,
    /// All valid orgs, ordering orgs first, indexed by their `OrgId`.
    pub orgs: Vec<OrgDraft>,
    /// Whether `orgs` has all orgs and nodes of crypto-config.yaml, or invalid ones were left out.
    pub completeness: TopologyCompleteness,
}

impl<'a> Topology<'a> {
    /// Expands the orgs and nodes of crypto-config.yaml, chooses their namespaces, and reports
    /// problems.
    pub(super) fn new(cx: &Context<'a>) -> Self {
        let placement = NamespacePlacement::new(cx);
        let (orgs, completeness) = orgs::expand(cx, &placement);
        Self {
            placement,
            orgs,
            completeness,
        }
    }
}
