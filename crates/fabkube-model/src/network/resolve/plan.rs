//! Everything that is decided before pods are built.

use super::chaincodes::{Chaincodes, runtime::Runtimes};
use super::context::Context;
use super::reach::exposure::Exposures;
use super::reach::external_nodes::ExternalNodes;
use super::reach::ordering::Ordering;
use super::reach::ports::Endpoints;
use super::roster::Roster;
use super::{chaincodes, channels, kafka};
use crate::network::resolve::purpose::Purpose;
use crate::network::{Channel, Kafka};

/// The decisions that pods are built from. It is never changed after [`Plan::new`].
pub struct Plan<'a> {
    pub roster: Roster<'a>,
    pub ordering: Ordering,
    pub exposures: Exposures,
    pub external: ExternalNodes,
    pub channels: Vec<Channel>,
    pub endpoints: Endpoints,
    pub kafka: Option<Kafka>,
    pub runtimes: Runtimes,
    pub chaincodes: Chaincodes,
}

impl<'a> Plan<'a> {
    /// Builds each part from the parts before it.
    pub fn new(cx: &Context<'a>) -> Self {
        let roster = Roster::new(cx);
        let ordering = Ordering::new(cx);
        let exposures = Exposures::new(cx, &roster.orgs, &ordering);
        let external = ExternalNodes::new(cx, &roster.orgs);

        let build_channels = || channels::build(cx, &roster, &exposures);
        let channels = match cx.purpose {
            Purpose::Keys => cx.attempt(build_channels).unwrap_or_default(),
            Purpose::Deployment
            | Purpose::Apply
            | Purpose::Packages
            | Purpose::Channels
            | Purpose::ChannelsAsWritten => build_channels(),
        };
        let endpoints = Endpoints::new(cx, &roster, &ordering, &exposures, &channels);
        let kafka = match cx.purpose {
            Purpose::Deployment | Purpose::Apply | Purpose::Packages => {
                kafka::kafka(cx, &channels, &roster.orgs)
            }
            Purpose::Keys | Purpose::Channels | Purpose::ChannelsAsWritten => None,
        };

        let runtimes = Runtimes::new(cx, &roster.orgs);
        let build_chaincodes = || chaincodes::build(cx, &roster.orgs, &runtimes, &channels);
        let chaincodes = match cx.purpose {
            Purpose::Deployment | Purpose::Apply | Purpose::Packages => build_chaincodes(),
            // Chaincode servers need certificates, but problems with chaincodes must not prevent
            // other keys.
            Purpose::Keys => cx.attempt(build_chaincodes).unwrap_or_default(),
            Purpose::Channels | Purpose::ChannelsAsWritten => Chaincodes::default(),
        };
        Self {
            roster,
            ordering,
            exposures,
            external,
            channels,
            endpoints,
            kafka,
            runtimes,
            chaincodes,
        }
    }
}
