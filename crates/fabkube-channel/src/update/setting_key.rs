//! The keys that identify the settings of a channel's configuration.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Identifies a setting of a channel's configuration: a group, a value, a policy or a consenter. It
/// prints as `/Channel/Orderer BatchSize`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SettingKey {
    /// The path of the setting's group below `/Channel`.
    pub group: Vec<String>,
    pub part: SettingPart,
}

/// What a setting is within its group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SettingPart {
    /// The group itself. Adding or removing it includes its content.
    Group,
    /// The value with this key. `ConsensusType` does not include its state and its consenters.
    Value(String),
    Policy(String),
    /// A consenter, identified by the fingerprint of its TLS key.
    Consenter(String),
}

impl SettingKey {
    /// The key of a part of the group with this path.
    pub fn new(group: &[impl AsRef<str>], part: SettingPart) -> Self {
        Self {
            group: group.iter().map(|name| name.as_ref().to_owned()).collect(),
            part,
        }
    }

    /// The key of the group that contains this setting; `None` for `/Channel` itself.
    pub fn parent(&self) -> Option<Self> {
        let group = match self.part {
            SettingPart::Group => {
                let (_, parent_path) = self.group.split_last()?;
                parent_path
            }
            _ => &self.group,
        };
        Some(Self::new(group, SettingPart::Group))
    }

    /// Whether this setting has the addresses at which peers and clients reach orderers.
    pub fn is_orderer_addresses(&self) -> bool {
        self.is_value_named("Endpoints") || self.is_value_named("OrdererAddresses")
    }

    /// Whether this setting is an entry in the list of consenters.
    pub fn is_consenter(&self) -> bool {
        matches!(self.part, SettingPart::Consenter(_))
    }

    /// Whether adding this setting lets an organization or an orderer into the channel.
    pub fn is_member_or_consenter(&self) -> bool {
        matches!(self.part, SettingPart::Group | SettingPart::Consenter(_))
    }

    /// Whether this setting is the group of an ordering organization, or of all of them.
    pub fn is_ordering_org(&self) -> bool {
        self.part == SettingPart::Group && self.group.first().is_some_and(|name| name == "Orderer")
    }

    /// Whether this is the policy that the signer of a block must satisfy.
    pub fn is_block_validation(&self) -> bool {
        matches!(&self.part, SettingPart::Policy(name) if name == "BlockValidation")
    }

    /// Whether this setting is a value with this name.
    pub fn is_value_named(&self, name: &str) -> bool {
        matches!(&self.part, SettingPart::Value(key) if key == name)
    }
}

impl fmt::Display for SettingKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("/Channel")?;
        for name in &self.group {
            write!(f, "/{name}")?;
        }
        match &self.part {
            SettingPart::Group => Ok(()),
            SettingPart::Value(key) => write!(f, " {key}"),
            SettingPart::Policy(name) => write!(f, " policy {name}"),
            SettingPart::Consenter(key) => write!(f, " consenter {key}"),
        }
    }
}
