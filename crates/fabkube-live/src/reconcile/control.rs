//! The rights that other companies have over our organizations in a running channel. They stop no
//! step, so that revocations, backups and repairs still work.

use super::Observed;
use super::record::ABSENT;
use fabkube_generate::channel::ForeignRight;
use fabkube_generate::desired::Desired;
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::names;
use fabkube_model::{advice, command};
use std::collections::BTreeMap;

/// The most rights that one problem lists. A hostile definition can have any number of them.
const LISTED: usize = 30;

/// The rights over our organizations in a channel, without those that our earlier files explain.
pub(super) fn foreign_rights<'a>(
    desired: &Desired,
    observed: &'a Observed,
    channel: &str,
) -> Vec<&'a ForeignRight> {
    let inventory = &observed.inventory;
    let name = names::digests(&desired.name, channel);
    let is_foreign = |right: &&ForeignRight| {
        let Some((key, digest)) = &right.setting else {
            return !right.may_be_outdated;
        };
        let key = key.to_string();
        let record = inventory.records.get(channel);
        let recorded = record.and_then(|record| record.values.get(&key));
        let recorded = recorded.map_or(&[][..], Vec::as_slice);
        let mut digests = inventory.digests.iter().filter(|(of, _)| of.name == name);
        let was_deployed =
            recorded.contains(digest) || digests.any(|(_, all)| all.has(&key, Some(digest)));
        // The others may admit us with the definition that we sent some time ago.
        let was_seen = !recorded.is_empty() && recorded.iter().all(|known| known != ABSENT);
        !was_deployed && (was_seen || !right.may_be_outdated)
    };
    let found = observed.channels.get(channel).into_iter();
    let rights = found.flat_map(|found| &found.foreign_rights);
    rights.filter(is_foreign).collect()
}

/// A problem for each of our organizations over which others have rights in a channel.
pub(super) fn problems(desired: &Desired, observed: &Observed, channel: &str) -> Vec<Problem> {
    let mut by_org = BTreeMap::<_, Vec<_>>::new();
    for right in foreign_rights(desired, observed, channel) {
        by_org.entry(&right.msp_id).or_default().push(right);
    }
    let problems = by_org.into_iter().map(|(msp_id, rights)| {
        let texts: Vec<_> = rights
            .iter()
            .take(LISTED)
            .map(|right| &*right.text)
            .collect();
        let message = format!(
            "`{channel}` gives rights over `{msp_id}` that your files do not grant: {}",
            texts.join("; ")
        );
        let help = if rights.iter().all(|right| right.setting.is_some()) {
            advice!(
                "take them back with {}; if you have granted them, add them to configtx.yaml or to \
                 the organization's `msp` folder",
                command::on_cluster("apply --allow-destructive")
            )
        } else {
            ForeignRight::request(msp_id)
        };
        Problem::new(Code::ForeignRights, message).help(help)
    });
    problems.collect()
}
