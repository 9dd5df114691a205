//! Compares a channel's running orderers with those that its record and the project's imports know.

use crate::Observed;
use crate::record::Record;
use fabkube_channel::{OrdererSet, newest_block_file};
use fabkube_desired::ProjectFacts;
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::HostPort;
use std::collections::BTreeSet;

impl Record {
    /// The addresses in [`Self::endpoints`] that peers dial. They use the list of the whole channel
    /// only if no org has its own.
    fn dialled_addresses(&self) -> BTreeSet<String> {
        let (of_orgs, of_channel): (Vec<_>, Vec<_>) = self
            .endpoints
            .iter()
            .filter_map(|entry| entry.rsplit_once(' '))
            .partition(|(setting, _)| setting.ends_with("Endpoints"));
        let entries = if of_orgs.is_empty() {
            of_channel
        } else {
            of_orgs
        };
        entries
            .into_iter()
            .filter_map(|(_, address)| Some(address.parse::<HostPort>().ok()?.to_string()))
            .collect()
    }

    /// Whether the orderers have TLS CAs that they did not have when this record was written.
    pub(crate) fn lacks_orderer_cas(&self, running: &OrdererSet) -> bool {
        !self.orderer_cas.is_empty() && !running.tls_cas.is_subset(&self.orderer_cas)
    }
}

impl Observed {
    /// The orderers in the running configuration of a channel, if that was read.
    pub(crate) fn orderers(&self, channel: &str) -> Option<OrdererSet> {
        Some(self.running_config(channel)?.orderers())
    }

    /// Whether a channel has other orderers than when fabkube last restarted peers for them.
    /// Without a record, as after a Job, they are compared with the import.
    pub(crate) fn has_changed_orderers(&self, project: &ProjectFacts, channel: &str) -> bool {
        let record = self.inventory.records.get(channel);
        match record.filter(|record| !record.endpoints.is_empty()) {
            Some(record) => self.orderers(channel).is_some_and(|running| {
                running.addresses != record.dialled_addresses()
                    || record.lacks_orderer_cas(&running)
            }),
            None => self.is_import_outdated(project, channel),
        }
    }

    /// Whether a followed channel has changed its orderers or their TLS CAs since its import.
    pub(crate) fn is_import_outdated(&self, project: &ProjectFacts, channel: &str) -> bool {
        let Some((block_number, imported)) = project.imported_orderers.get(channel) else {
            return false;
        };
        // A peer that is still catching up shows an older configuration than the import.
        let has_later_blocks = self.channel_height(channel) > block_number.saturating_add(1);
        has_later_blocks
            && self
                .orderers(channel)
                .is_some_and(|running| running != *imported)
    }

    /// The warning for all channels with outdated imports. Channels with the same orderers must be
    /// imported together.
    pub(crate) fn outdated_import_problem(&self, project: &ProjectFacts) -> Option<Problem> {
        let channels: Vec<_> = project
            .imported_orderers
            .keys()
            .filter(|channel| self.is_import_outdated(project, channel))
            .collect();
        if channels.is_empty() {
            return None;
        }

        // Without a record, only the old import tells `apply` that the peers must restart.
        let mut help = advice!(
            "run {} first; then get the newest configuration from your own peers: run ",
            command::apply()
        );
        let mut files = Vec::new();
        for channel in &channels {
            // `channel fetch` overwrites no file, so the name differs from that of an earlier time.
            let height = self.channel_height(channel);
            let file = format!("{height}-{}", newest_block_file(channel).display());
            let fetch = format!("channel fetch config --channel {channel} -o {file}");
            help += advice!("{}, ", command::on_cluster(fetch));
            files.push(file);
        }
        help += advice!(
            "{} and {}",
            command::fabkube(format!("import {}", files.join(" "))),
            command::apply()
        );

        let message = format!(
            "your import of {} has outdated orderers or TLS CAs, which new peers, Jobs and \
             connection profiles would use",
            list_all(channels.iter().map(|name| format!("`{name}`")))
        );
        Some(Problem::new(Code::OutdatedImport, message).help(help))
    }
}
