//! Chooses the Fabric version: the one that the user set, or one that fits the files.
//! `network::fabric::versions` has the data.

use super::{SelectedChannel, SelectedChannels};
use fabkube_diagnostics::{Code, Place, Problems};
use fabkube_network::fabric::versions;
use fabkube_network::{CreatedBy, FabricVersion, parse_fabric_version};
use fabkube_project::configtx::ConfigTx;
use fabkube_project::{Inputs, is_non_empty};
use fabkube_yaml::Spanned;

/// The Fabric version as the user wrote it, in `--fabric-version` or else in values.yaml; empty if
/// it is not set.
pub(crate) fn version_setting(inputs: &Inputs) -> Spanned<String> {
    match &inputs.fabric_version {
        Some(version) => Spanned::new(
            version.clone(),
            Place::cli_option(&format!("--fabric-version {version}")),
        ),
        None => inputs.values.settings.fabric.version.clone(),
    }
}

/// The Fabric version that the user set. If it is missing or invalid, one that fits the files, to
/// avoid misleading problems. Reports an invalid version.
pub(crate) fn choose_version(
    inputs: &Inputs,
    channels: &SelectedChannels<'_>,
    problems: &mut Problems,
) -> FabricVersion {
    let setting = version_setting(inputs);
    if is_non_empty(&setting)
        && let Some(version) = parse_fabric_version(&setting, problems)
    {
        note_faulty_release(version, &setting.place, problems);
        return version;
    }
    infer_version(inputs, channels).version
}

/// Notes a release whose Raft library cannot read a large entry of its own log. Fabric 2.5.4 has a
/// newer one.
fn note_faulty_release(version: FabricVersion, place: &Place, problems: &mut Problems) {
    if (FabricVersion::new(2, 5, 0)..FabricVersion::new(2, 5, 4)).contains(&version) {
        let message =
            format!("orderers of Fabric {version} can fail to restart after a block above 10 MB");
        let help = format!("use Fabric {}", versions::DEFAULT_VERSION);
        problems.report_at(Code::FaultyPatchRelease, place, message, help);
    }
}

/// Why the files imply their Fabric version, as the end of a sentence; `None` if the user has set a
/// version.
pub(crate) fn inferred_version_reason(
    inputs: &Inputs,
    channels: &SelectedChannels<'_>,
) -> Option<&'static str> {
    if is_non_empty(&version_setting(inputs)) {
        return None;
    }
    Some(infer_version(inputs, channels).reason)
}

/// The version that fits the files, and why.
struct InferredVersion {
    version: FabricVersion,
    reason: &'static str,
}

fn infer_version(inputs: &Inputs, channels: &SelectedChannels<'_>) -> InferredVersion {
    let default = InferredVersion {
        version: versions::DEFAULT_VERSION,
        reason: "it is the default, and your files need no other version",
    };
    let Some(configtx) = inputs.configtx.as_ref().map(|file| &file.content) else {
        return default;
    };

    if needs_fabric_3(configtx) {
        return InferredVersion {
            version: versions::DEFAULT_FABRIC_3_VERSION,
            reason: "configtx.yaml has BFT or the capability `V3_0`",
        };
    }

    // Only a system channel can process the transaction that creates a channel.
    let has_system_channel = channels.with_profile.iter().any(|channel| {
        matches!(
            channel.created_by,
            CreatedBy::SystemBlock | CreatedBy::Transaction
        )
    });
    // configtxgen of Fabric 1.4 does not know `SkipAsForeign`.
    let uses_skip_as_foreign = configtx
        .organizations()
        .any(|org| org.skip_as_foreign.is_some());
    let suits_fabric_1_4 =
        !uses_skip_as_foreign && channels.with_profile.iter().all(runs_on_fabric_1_4);
    if has_system_channel && suits_fabric_1_4 {
        return InferredVersion {
            version: versions::NEWEST_1_4_RELEASE,
            reason: "configtx.yaml has a system channel, and no capability of Fabric 2",
        };
    }
    default
}

fn needs_fabric_3(configtx: &ConfigTx) -> bool {
    let is_bft = configtx.orderers().any(|orderer| {
        let has_bft_type = orderer
            .orderer_type
            .as_ref()
            .is_some_and(|kind| kind.value == "BFT");
        has_bft_type || orderer.consenter_mapping.is_some() || orderer.smart_bft.is_some()
    });
    let channel_defaults = configtx.channel.as_ref();
    let has_v3_capability = configtx
        .profiles
        .iter()
        .map(|(_, profile)| &profile.value)
        .chain(channel_defaults)
        .filter_map(|profile| profile.capabilities.as_ref())
        .any(|capabilities| capabilities.get("V3_0") == Some(&true));
    is_bft || has_v3_capability
}

/// Whether Fabric 1.4 has every capability of a channel.
fn runs_on_fabric_1_4(channel: &SelectedChannel<'_>) -> bool {
    channel.enabled_capabilities().all(|(level, name)| {
        versions::releases_with_capability(level, name).is_some_and(|span| span.since <= (1, 4))
    })
}
