//! Flows: operations on a running network by Jobs or Argo Workflows in its cluster.

pub mod backups;
pub mod calls;
pub mod chaincodes;
pub mod channels;
pub mod elsewhere;
mod instantiation;
pub mod replacement;
pub mod roll;
pub mod steps;
pub mod updates;

use super::{Image, Org, PodTemplate, workload::embeds};
use serde::Serialize;

/// What the pods of all flows have in common.
#[derive(Clone, Debug, Serialize)]
pub struct Flow {
    /// Its image has a shell, kubectl and curl; its labels are those of all objects of flows.
    #[serde(flatten)]
    pub template: PodTemplate,
    /// The image of fabkube, which steps copy it from, if the user has built one.
    pub fabkube: Option<Image>,
    /// Where backups are stored, if that is set.
    #[serde(skip)]
    pub backups: Option<backups::Store>,
}

embeds!(Flow, template: PodTemplate);

/// One run of a flow.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    pub engine: Engine,
    /// The suffix of its objects' names, different in each run.
    pub mark: &'a str,
    /// How many seconds it waits for anything that it needs.
    pub timeout: u32,
}

/// Whether the user chose an org, by any of its names. Without a choice, all are chosen.
pub fn is_chosen(org: &Org, wanted: Option<&str>) -> bool {
    wanted.is_none_or(|name| org.is_called(name) || org.name == name)
}

/// What runs a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Engine {
    /// Kubernetes itself.
    Jobs,
    /// Argo Workflows.
    Argo,
}
