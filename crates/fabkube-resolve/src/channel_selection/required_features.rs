//! The features that the files need, with the Fabric releases that support each.

use super::SelectedChannel;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Place, ValuesFile, advice};
use fabkube_network::CreatedBy;
use fabkube_network::fabric::versions::{self, ReleaseRange};
use fabkube_project::AddressForm;
use fabkube_project::configtx::ConfigTx;

/// The features that the files need, with the releases that support each.
pub(crate) struct RequiredFeatures {
    features: Vec<Feature>,
}

struct Feature {
    description: String,
    releases: ReleaseRange,
}

impl RequiredFeatures {
    /// Collects the keys of the whole file, and the features of `channels`.
    pub(crate) fn new(
        configtx: &ConfigTx,
        channels: &[SelectedChannel<'_>],
        address_form: AddressForm,
    ) -> Self {
        let is_for_deployment = address_form == AddressForm::Deployed;
        let mut features = Vec::new();
        let mut require = |description: String, known_releases: Option<ReleaseRange>| {
            if let Some(releases) = known_releases {
                features.push(Feature {
                    description,
                    releases,
                });
            }
        };

        for (key, _) in version_dependent_keys(configtx) {
            require(format!("the key `{key}`"), versions::releases_with_key(key));
        }
        for channel in channels {
            for (level, name) in channel.enabled_capabilities() {
                require(
                    format!("the {level:?} capability `{name}`"),
                    versions::releases_with_capability(level, name),
                );
            }
            if let Some(orderer) = &channel.profile.orderer
                && let Some(orderer_type) = &orderer.orderer_type
            {
                // configtxgen accepts `solo` in every release, but not every orderer can run it.
                let releases = if is_for_deployment && orderer_type.value == "solo" {
                    Some(versions::SOLO_ORDERER_RELEASES)
                } else {
                    versions::releases_with_orderer_type(orderer_type)
                };
                require(format!("the OrdererType `{orderer_type}`"), releases);
            }
            let needs_system_channel = channel.created_by != CreatedBy::Block;
            if is_for_deployment && needs_system_channel {
                require(
                    "the system channel".to_owned(),
                    Some(versions::SYSTEM_CHANNEL_RELEASES),
                );
            }
        }
        Self { features }
    }

    /// The help for an unsupported feature. It names the Fabric version that supports everything in
    /// the files, or else two features that exclude each other.
    pub(crate) fn version_help(&self) -> Advice {
        let ranges: Vec<ReleaseRange> = self
            .features
            .iter()
            .map(|feature| feature.releases)
            .collect();
        if let Some(version) = versions::recommended_release(&ranges) {
            let uses_removed_feature = ranges.iter().any(|range| range.until.is_some());
            let upgrade_hint = if uses_removed_feature {
                "; to upgrade a running network, follow the steps of `fabkube explain upgrade`"
            } else {
                ""
            };
            return advice!(
                "use Fabric {version}, which supports everything in these files: \
                 `--fabric-version {version}`, or `fabric: {{version: {version}}}` in \
                 {}{upgrade_hint}",
                ValuesFile
            );
        }

        // No release supports all features, so name two that exclude each other.
        let newest_feature_phrase = self
            .features
            .iter()
            .max_by_key(|feature| feature.releases.since)
            .map(|feature| {
                let description = &feature.description;
                let (major, minor) = feature.releases.since;
                format!("{description}, which needs Fabric {major}.{minor} or later")
            })
            .unwrap_or_default();
        let removed_feature_phrase = self
            .features
            .iter()
            .filter_map(|feature| {
                let last_release = feature.releases.until?;
                Some((&feature.description, last_release))
            })
            .min_by_key(|(_, last_release)| *last_release)
            .map(|(description, (major, minor))| {
                format!("{description}, which works only up to Fabric {major}.{minor}")
            })
            .unwrap_or_default();
        advice!("change either {removed_feature_phrase}, or {newest_feature_phrase}")
    }
}

/// The keys that configtx.yaml uses and only some Fabric versions know, each with its place.
pub(crate) fn version_dependent_keys(configtx: &ConfigTx) -> Vec<(&'static str, &Place)> {
    let mut keys = Vec::new();
    for orderer in configtx.orderers() {
        if let Some(kafka) = &orderer.kafka {
            keys.push(("Kafka", &kafka.place));
        }
        if let Some(mapping) = &orderer.consenter_mapping {
            keys.push(("ConsenterMapping", &mapping.place));
        }
        if let Some(options) = &orderer.smart_bft {
            keys.push(("SmartBFT", &options.place));
        }
    }

    let resource_sections = configtx
        .applications()
        .filter_map(|application| application.resources.as_ref())
        .chain(&configtx.resources);
    for resources in resource_sections {
        keys.push(("Resources", &resources.place));
    }

    for org in configtx.organizations() {
        if let Some(skip_as_foreign) = &org.skip_as_foreign {
            keys.push(("SkipAsForeign", &skip_as_foreign.place));
        }
    }
    keys
}
