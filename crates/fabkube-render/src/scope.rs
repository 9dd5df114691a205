//! Scopes: templates are rendered once for each of them. `context` creates the scopes and their
//! variables.

use crate::supplied::SuppliedValues;
use minijinja::value::{Serde, Value};
use serde::Serialize;
use std::collections::BTreeMap;

/// A variable of templates. Its clones share their data.
pub(crate) type Variable = Value;

/// Variables with their names.
pub(crate) type Variables = Vec<(&'static str, Variable)>;

/// Turns data into a variable.
pub(crate) fn variable(value: impl Serialize) -> Variable {
    Value::from(Serde(value))
}

/// A kind of scope. It has a folder of templates, which are rendered for each scope of this kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScopeKind {
    Network,
    Namespace,
    Org,
    Ca,
    Cli,
    Chaincode,
    Docker,
    Orderer,
    Peer,
    ZooKeeper,
    Kafka,
    /// The scope of the ConfigMaps that describe channels and chaincodes in words.
    Descriptions,
    /// The scope of a pod that acts on the network: the operator, a Job, a flow or a scheduled
    /// backup.
    Agent,
    /// The scope of a Job in the manifests. Each Job also has an `Agent` scope.
    Job,
}

impl ScopeKind {
    /// All kinds of scope, in rendering order.
    pub const ALL: &'static [ScopeKind] = &[
        ScopeKind::Network,
        ScopeKind::Namespace,
        ScopeKind::Org,
        ScopeKind::Ca,
        ScopeKind::Cli,
        ScopeKind::Chaincode,
        ScopeKind::Docker,
        ScopeKind::Orderer,
        ScopeKind::Peer,
        ScopeKind::ZooKeeper,
        ScopeKind::Kafka,
        ScopeKind::Descriptions,
        ScopeKind::Agent,
        ScopeKind::Job,
    ];

    /// The name of the folder with this kind's templates. For parts of the network, it is also the
    /// name of the scope's main variable.
    pub fn folder(self) -> &'static str {
        match self {
            ScopeKind::Network => "network",
            ScopeKind::Namespace => "namespace",
            ScopeKind::Org => "org",
            ScopeKind::Ca => "ca",
            ScopeKind::Cli => "cli",
            ScopeKind::Chaincode => "chaincode",
            ScopeKind::Docker => "docker",
            ScopeKind::Orderer => "orderer",
            ScopeKind::Peer => "peer",
            ScopeKind::ZooKeeper => "zookeeper",
            ScopeKind::Kafka => "kafka",
            ScopeKind::Descriptions => "descriptions",
            ScopeKind::Agent => "agent",
            ScopeKind::Job => "job",
        }
    }

    /// The kind of scope for a template, from the first folder in its path. `None` if it is in no
    /// folder, or in an unknown one.
    pub fn for_template(name: &str) -> Option<Self> {
        let (folder, _) = name.split_once('/')?;
        Self::ALL
            .iter()
            .copied()
            .find(|kind| kind.folder() == folder)
    }
}

/// A part of the network for which templates are rendered, with all their variables.
#[derive(Clone)]
pub struct Scope {
    pub kind: ScopeKind,
    /// The scope's name, such as `org1-peer0`. It is unique within its kind and namespace.
    pub name: String,
    /// The namespace of rendered objects whose template sets none.
    pub namespace: String,
    /// The variables of the scope's templates, by name.
    pub variables: BTreeMap<&'static str, Variable>,
    /// The public values and secret placeholders in the variables.
    pub(crate) supplied_values: SuppliedValues,
}
