//! Foresees whether the scripts of the Jobs refuse the step from one build to another.

use super::PreparedChannel;
use super::edits::{NO_SIGNERS_REASON, has_ledger, own_members};
use crate::Build;
use fabkube_desired::Digests;
use fabkube_diagnostics::Stop;
use fabkube_network::Network;
use std::collections::BTreeSet;

impl Build {
    /// Why the scripts of a Job would refuse the edits of channels, in a network that runs as
    /// `deployed` says, or in a new one. The text is a clause such as "the Job cannot add a
    /// consenter". `check_record` in `templates/job/_record.sh` has the same rules.
    pub fn refusal_by_scripts(&self, deployed: Option<&Self>) -> Result<Option<String>, Stop> {
        let refusal = self
            .prepared_channels()?
            .iter()
            .find_map(|prepared| self.refusal_of_channel(prepared, deployed));
        match deployed {
            Some(deployed) if refusal.is_none() => deployed.refusal_by_orderers(self),
            _ => Ok(refusal),
        }
    }

    fn prepared_channels(&self) -> Result<Vec<PreparedChannel<'_>>, Stop> {
        PreparedChannel::prepare_all(&self.generated, &self.content, &self.faults)
    }

    /// Why the channels of this build would refuse the updates of a Job with the `wanted` files.
    /// The scripts know only the policies in these files, but the running ones decide.
    fn refusal_by_orderers(&self, wanted: &Self) -> Result<Option<String>, Stop> {
        if self.content.digests == wanted.content.digests {
            return Ok(None);
        }
        Ok(self.prepared_channels()?.iter().find_map(|running| {
            let digests = wanted.digests_of(&running.channel.name)?;
            let record = running.digests;
            let subject = record
                .subjects()
                .chain(digests.subjects())
                .find(|subject| {
                    record.digest_of(subject) != digests.digest_of(subject)
                        && matches!(running.edits.compared_part(subject), Some((_, None)))
                })?;
            Some(format!(
                "the Job cannot change {subject}: {NO_SIGNERS_REASON}"
            ))
        }))
    }

    fn refusal_of_channel(
        &self,
        prepared: &PreparedChannel<'_>,
        deployed: Option<&Self>,
    ) -> Option<String> {
        let PreparedChannel {
            channel,
            edits,
            digests,
            ..
        } = prepared;
        let name = &channel.name;
        let namespaces = namespaces_with_ledger(&self.generated.network, name);
        if namespaces.is_empty() {
            return None;
        }

        let Some((deployed, record)) =
            deployed.and_then(|build| Some((build, build.digests_of(name)?)))
        else {
            if channel.followed.is_some() && self.public_bundle().desired.channel(name)?.is_bft {
                return Some("the Job cannot join another company's BFT channel".to_owned());
            }
            let differences = &edits.initial_state.differences;
            let first_record = Digests::from_subjects(differences);
            let refusal =
                edits.describe_refusal(&first_record, digests, first_record.subjects())?;
            return Some(format!("{refusal} after the genesis block of `{name}`"));
        };

        // `newer_keys` in `_record.jq`.
        let count = |digests: &Digests, subject| digests.digest_of(subject).parse::<u64>().ok();
        if let Some(msp_id) = digests.subjects().find_map(|subject| {
            let msp_id = subject.strip_prefix("retired keys of ")?;
            (count(digests, subject) < count(record, subject)).then_some(msp_id)
        }) {
            return Some(format!(
                "the Job cannot bring back retired keys of {msp_id}"
            ));
        }

        let subjects: BTreeSet<_> = record.subjects().chain(digests.subjects()).collect();
        if let Some(refusal) = edits.describe_refusal(record, digests, subjects.into_iter()) {
            return Some(refusal);
        }
        // Each namespace has its own record, without which its Job takes no edit for its own.
        let old_namespaces = namespaces_with_ledger(&deployed.generated.network, name);
        let namespace = namespaces.difference(&old_namespaces).next()?;
        Some(format!(
            "the Job of `{namespace}` has no record of the running channel `{name}`"
        ))
    }

    fn digests_of(&self, channel_name: &str) -> Option<&Digests> {
        let index = self
            .public_bundle()
            .desired
            .channels
            .iter()
            .position(|channel| channel.name == channel_name)?;
        self.content.digests.get(index)
    }
}

/// The namespaces whose Jobs take care of a channel.
fn namespaces_with_ledger<'a>(network: &'a Network, channel_name: &str) -> BTreeSet<&'a str> {
    let Some(channel) = network.channel(channel_name) else {
        return BTreeSet::new();
    };
    own_members(network, channel)
        .into_iter()
        .filter(|org| has_ledger(network, org, channel))
        .map(|org| org.namespace.as_str())
        .collect()
}
