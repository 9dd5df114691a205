//! The features that the files need, with the Fabric releases that support each.

use super::Wanted;
use crate::diag::Place;
use crate::input::configtx::ConfigTx;
use crate::network::CreatedBy;
use crate::network::fabric::versions::{self, Span};
use crate::project::AddressForm;

/// The features that the files need, with the releases that support each.
pub(crate) struct RequiredFeatures(Vec<(String, Span)>);

impl RequiredFeatures {
    /// Collects the keys of the whole file, and the features of the channels in `wanted`.
    pub(crate) fn new(configtx: &ConfigTx, wanted: &[Wanted<'_>], hosts: AddressForm) -> Self {
        let mut asked = Vec::new();
        let mut ask =
            |what: String, span: Option<Span>| asked.extend(span.map(|span| (what, span)));
        for (key, _) in keys_of_versions(configtx) {
            ask(format!("the key `{key}`"), versions::with_key(key));
        }
        for channel in wanted {
            for (level, name) in channel.capabilities() {
                ask(
                    format!("the {level:?} capability `{name}`"),
                    versions::with_capability(level, name),
                );
            }
            let orderer = channel.profile.orderer.as_ref();
            if let Some(kind) = orderer.and_then(|section| section.orderer_type.as_ref()) {
                let is_deployed_solo = kind.value == "solo" && hosts == AddressForm::Deployed;
                let span = if is_deployed_solo {
                    Some(versions::SOLO_ORDERERS)
                } else {
                    versions::with_orderer_type(kind)
                };
                ask(format!("the OrdererType `{kind}`"), span);
            }
            if channel.created_by != CreatedBy::Block && hosts == AddressForm::Deployed {
                ask(
                    "the system channel".to_owned(),
                    Some(versions::SYSTEM_CHANNEL),
                );
            }
        }
        Self(asked)
    }

    /// The help for an unsupported feature. It names the Fabric version that supports everything in
    /// the files, or else two features that exclude each other.
    pub(crate) fn remedy(&self) -> String {
        let spans: Vec<Span> = self.0.iter().map(|(_, span)| *span).collect();
        if let Some(version) = versions::with_all(&spans) {
            let upgrade = if spans.iter().any(|span| span.until.is_some()) {
                "; to upgrade a running network, follow the steps of `fabkube explain upgrade`"
            } else {
                ""
            };
            return format!(
                "use Fabric {version}, which supports everything in these files: \
                 `--fabric-version {version}`, or `fabric: {{version: {version}}}` in \
                 values.yaml{upgrade}"
            );
        }
        let newest = self.0.iter().max_by_key(|(_, span)| span.since);
        let oldest = self
            .0
            .iter()
            .filter_map(|(what, span)| Some((what, span.until?)))
            .min_by_key(|(_, until)| *until);
        let began = newest.map(|(what, span)| {
            format!(
                "{what}, which needs Fabric {}.{} or later",
                span.since.0, span.since.1
            )
        });
        let ended = oldest.map(|(what, (major, minor))| {
            format!("{what}, which works only up to Fabric {major}.{minor}")
        });
        let [began, ended] = [began, ended].map(Option::unwrap_or_default);
        format!("change either {ended}, or {began}")
    }
}

/// The keys that configtx.yaml uses and only some Fabric versions know, each with its place.
pub(crate) fn keys_of_versions(configtx: &ConfigTx) -> Vec<(&'static str, &Place)> {
    let mut found: Vec<(&'static str, &Place)> = Vec::new();
    for orderer in configtx.orderers() {
        found.extend(orderer.kafka.as_ref().map(|kafka| ("Kafka", &kafka.place)));
        let mapping = orderer.consenter_mapping.as_ref();
        found.extend(mapping.map(|mapping| ("ConsenterMapping", &mapping.place)));
        let options = orderer.smart_bft.as_ref();
        found.extend(options.map(|options| ("SmartBFT", &options.place)));
    }
    let of_applications = configtx
        .applications()
        .map(|application| &application.resources);
    found.extend(
        of_applications
            .chain([&configtx.resources])
            .flatten()
            .map(|resources| ("Resources", &resources.place)),
    );
    found.extend(
        configtx
            .organizations()
            .filter_map(|org| Some(("SkipAsForeign", &org.skip_as_foreign.as_ref()?.place))),
    );
    found
}
