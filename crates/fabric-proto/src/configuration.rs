//! `common/configuration.proto`: the values of the root group, and capabilities.

#![expect(clippy::zero_sized_map_values, reason = "Fabric defines such a map")]

use super::schema::messages;
use std::collections::BTreeMap;

messages! {
    HashingAlgorithm = "common.HashingAlgorithm" {
        1 name: String;
    }

    BlockDataHashingStructure = "common.BlockDataHashingStructure" {
        1 width: u32;
    }

    OrdererAddresses = "common.OrdererAddresses" {
        1 addresses: Vec<String>;
    }

    Consortium = "common.Consortium" {
        1 name: String;
    }

    Capabilities = "common.Capabilities" {
        1 capabilities: BTreeMap<String, Capability>;
    }

    Capability = "common.Capability", part() {}
}
