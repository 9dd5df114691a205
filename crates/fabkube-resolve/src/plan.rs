//! Everything that is decided before pods are built.

use super::chaincodes::{Chaincodes, runtime::Runtimes};
use super::context::Context;
use super::endpoints::exposure::Exposures;
use super::endpoints::external_nodes::ExternalNodes;
use super::endpoints::ordering::OrderingService;
use super::endpoints::ports::Endpoints;
use super::topology::Topology;
use super::{chaincodes, channels, kafka};
use fabkube_network::{Channel, Kafka, Stage};

/// The decisions that pods are built from. It is never changed after [`NetworkLayout::new`].
pub(super) struct NetworkLayout<'a> {
    pub topology: Topology<'a>,
    /// How orderers start and reach each other.
    pub ordering: OrderingService,
    pub exposures: Exposures,
    /// The nodes of other parties that need a Service or a hosts file entry to be reached.
    pub external_nodes: ExternalNodes,
    pub channels: Vec<Channel>,
    pub endpoints: Endpoints,
    /// The Kafka cluster that fabkube runs; `None` if it runs none, or before the stage
    /// `Deployment`.
    pub kafka: Option<Kafka>,
    /// The chaincode runtime of each org's peers.
    pub runtimes: Runtimes,
    pub chaincodes: Chaincodes,
}

impl<'a> NetworkLayout<'a> {
    /// Resolves orgs, addresses, channels, Kafka and chaincodes, each from the parts before it, and
    /// reports their problems.
    pub(super) fn new(cx: &Context<'a>) -> Self {
        let topology = Topology::new(cx);
        let ordering = OrderingService::new(cx);
        let exposures = Exposures::new(cx, &topology.orgs, &ordering);
        let external_nodes = ExternalNodes::new(cx, &topology.orgs);

        // Key generation needs the channels and chaincodes only for extra host names and keys, so
        // errors in them must not stop it.
        let channels =
            cx.ignore_errors_at_keys_stage(|| channels::build(cx, &topology, &exposures));
        let endpoints = Endpoints::new(cx, &topology, &ordering, &exposures, &channels);
        let kafka = match cx.stage {
            Stage::Keys | Stage::Channels => None,
            Stage::Deployment => kafka::resolve(cx, &channels, &topology.orgs),
        };
        let runtimes = Runtimes::new(cx, &topology.orgs);
        let chaincodes = match cx.stage {
            Stage::Channels => Chaincodes::default(),
            Stage::Keys | Stage::Deployment => cx.ignore_errors_at_keys_stage(|| {
                chaincodes::build(cx, &topology.orgs, &runtimes, &channels)
            }),
        };

        Self {
            topology,
            ordering,
            exposures,
            external_nodes,
            channels,
            endpoints,
            kafka,
            runtimes,
            chaincodes,
        }
    }
}
