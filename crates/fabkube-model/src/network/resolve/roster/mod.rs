//! All orgs and nodes by name, with their namespaces. Addresses and settings come later.

pub(super) mod drafts;
mod go_template;
mod names;
mod nodes;
mod users;
pub(super) mod orgs;
pub(super) mod placement;

use super::context::Context;
use drafts::OrgDraft;
use orgs::Known;
use placement::Placement;

/// All orgs of crypto-config.yaml.
#[derive(Debug)]
pub(super) struct Roster<'a> {
    pub placement: Placement<'a>,
    /// Ordering orgs first.
    pub orgs: Vec<OrgDraft>,
    pub known: Known,
}

impl<'a> Roster<'a> {
    pub(super) fn new(cx: &Context<'a>) -> Self {
        let placement = Placement::new(cx);
        let (orgs, known) = orgs::expand(cx, &placement);
        Self {
            placement,
            orgs,
            known,
        }
    }
}
