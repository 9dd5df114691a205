//! The rights that other companies have over our organizations in a running channel. They stop no
//! step, so that revocations, backups and repairs still work.

use crate::Observed;
use crate::record::ABSENT_DIGEST;
use fabkube_channel::ForeignRight;
use fabkube_desired::Desired;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::names;
use std::collections::BTreeMap;

/// The most rights that one problem lists. A hostile definition can have any number of them.
const MAX_LISTED_RIGHTS: usize = 30;

/// The rights over our organizations in a channel, without those that our earlier files explain.
pub(crate) fn foreign_rights<'a>(
    desired: &Desired,
    observed: &'a Observed,
    channel: &str,
) -> Vec<&'a ForeignRight> {
    let Some(observed_channel) = observed.channels.get(channel) else {
        return Vec::new();
    };
    observed_channel
        .foreign_rights
        .iter()
        .filter(|right| !may_have_granted(desired, observed, channel, right))
        .collect()
}

/// Whether an earlier version of our own files may have granted this right.
fn may_have_granted(
    desired: &Desired,
    observed: &Observed,
    channel: &str,
    right: &ForeignRight,
) -> bool {
    let Some(setting) = &right.fixable_setting else {
        return right.may_be_from_old_definition;
    };

    let inventory = &observed.inventory;
    let config_map_name = names::digests_config_map(&desired.name, channel);
    let setting_name = setting.key.to_string();
    let recorded_digests = inventory
        .records
        .get(channel)
        .and_then(|record| record.value_digests.get(&setting_name))
        .map(Vec::as_slice)
        .unwrap_or_default();
    let was_deployed = recorded_digests.contains(&setting.digest)
        || inventory
            .channel_digests
            .iter()
            .any(|(config_map, digests)| {
                config_map.name == config_map_name
                    && digests.has_value(&setting_name, Some(&setting.digest))
            });
    if was_deployed {
        return true;
    }

    // Other members may add our org with a definition that we exported long ago. Such a definition
    // can explain the right only until the record shows the org in the channel.
    let was_in_channel = !recorded_digests.is_empty()
        && recorded_digests
            .iter()
            .all(|recorded_digest| recorded_digest != ABSENT_DIGEST);
    right.may_be_from_old_definition && !was_in_channel
}

/// A problem for each of our organizations over which others have rights in a channel.
pub(crate) fn foreign_right_problems(
    desired: &Desired,
    observed: &Observed,
    channel: &str,
) -> Vec<Problem> {
    let mut rights_by_org = BTreeMap::<_, Vec<_>>::new();
    for right in foreign_rights(desired, observed, channel) {
        rights_by_org.entry(&right.msp_id).or_default().push(right);
    }

    let mut problems = Vec::new();
    for (msp_id, rights) in rights_by_org {
        let descriptions: Vec<_> = rights
            .iter()
            .take(MAX_LISTED_RIGHTS)
            .map(|right| right.text.as_str())
            .collect();
        let message = format!(
            "`{channel}` gives rights over `{msp_id}` that your files do not grant: {}",
            descriptions.join("; ")
        );
        let can_take_back = rights.iter().all(|right| right.fixable_setting.is_some());
        let help = if can_take_back {
            advice!(
                "take them back with {}; if you have granted them, add them to configtx.yaml or to \
                 the organization's `msp` folder",
                command::on_cluster("apply --allow-destructive")
            )
        } else {
            ForeignRight::correction_advice(msp_id)
        };
        problems.push(Problem::new(Code::ForeignRights, message).help(help));
    }
    problems
}
