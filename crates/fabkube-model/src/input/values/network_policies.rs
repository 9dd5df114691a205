//! `networkPolicies` in values.yaml. Sources are NetworkPolicyPeers of Kubernetes.

use crate::yaml::{FreeMap, Spanned};
use serde::Deserialize;

/// The connections to allow, in addition to those between the network's pods.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkPolicySettings {
    pub enabled: Spanned<bool>,
    pub clients: Vec<Spanned<FreeMap>>,
    pub monitoring: Vec<Spanned<FreeMap>>,
    pub admins: Vec<Spanned<FreeMap>>,
    pub chaincodes: Vec<Spanned<FreeMap>>,
    pub consenters: Vec<Spanned<FreeMap>>,
}
