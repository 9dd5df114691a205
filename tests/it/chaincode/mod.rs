//! `fabkube chaincode`, and the chaincodes of network.yaml.

mod builds;
mod channels;
mod packages;
mod policies;
