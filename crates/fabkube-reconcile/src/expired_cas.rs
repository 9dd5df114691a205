//! Channels that still have an expired CA, and what must happen before an update can replace it.

use crate::quorum::Quorum;
use crate::{Observed, RunScope};
use fabkube_crypto::{ExpiredCa, Usage, time_shift_help, upgrade_for_expired_tls_ca};
use fabkube_desired::{DesiredChannel, DesiredNode, ProjectFacts};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::shell_quoted;
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabric_client::Error;
use std::collections::BTreeSet;
use time::{Duration, OffsetDateTime};

/// How long the orderers' shifted clocks must stay within their certificates' dates.
const TIME_FOR_REPAIR: Duration = Duration::HOUR;

/// The expired CAs of one channel.
pub(crate) struct ExpiredCaFault {
    /// What is wrong, without the channel's name.
    pub message: String,
    pub help: Advice,
    pub remedy: Remedy,
    /// Whether something else can explain what was seen.
    pub is_doubtful: bool,
}

/// The first step that a channel with an expired CA needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Remedy {
    /// A release of Fabric that starts with an expired TLS CA.
    Upgrade,
    /// Certificates that start before the CA's end.
    EarlierCertificates,
    /// `TLSHandshakeTimeShift`, without which consenters cannot connect to each other.
    TimeShift,
    /// The update that replaces the CA, by `apply` or by its company.
    Update,
}

/// Judges the expired CAs of channels.
pub(crate) struct ExpiredCas<'a> {
    pub scope: RunScope<'a>,
    pub project: &'a ProjectFacts,
    pub observed: &'a Observed,
    pub now: OffsetDateTime,
}

impl<'a> ExpiredCas<'a> {
    /// The fault of a channel. `None` if it has no expired CA, or only those that the files have
    /// too.
    pub(crate) fn fault(&self, channel: &'a DesiredChannel) -> Option<ExpiredCaFault> {
        let is_read = self.observed.membership(&channel.name).is_some();
        let mut cas: Vec<&ExpiredCa> = if is_read {
            let observed_channel = self.observed.channels.get(&channel.name)?;
            observed_channel.expired_cas.iter().collect()
        } else {
            self.presumed_cas(channel)
        };
        cas.retain(|ca| !self.is_expired_in_files(ca));
        let (own_cas, other_cas): (Vec<_>, Vec<_>) =
            cas.iter().copied().partition(|ca| self.is_own(ca));

        let upgrade = upgrade_for_expired_tls_ca(self.scope.desired.version);
        let (remedy, help) = match upgrade {
            Some(upgrade) if cas.iter().any(|ca| ca.usage == Usage::Tls) => {
                let help = advice!("{}, and then run {}", upgrade, command::apply());
                (Remedy::Upgrade, help)
            }
            _ if own_cas.is_empty() => {
                let msp_id = &other_cas.first()?.msp_id;
                let help = advice!("if {msp_id} still uses this CA, its company must renew it");
                (Remedy::Update, help)
            }
            _ => self.remedy_for_own_cas(channel, &own_cas),
        };

        let first_ca = own_cas.first().or(other_cas.first())?;
        let named_count = 1;
        let message = format!(
            "{} the CA `{}`{}, which expired on {}",
            if is_read {
                "still has"
            } else {
                "seems to have"
            },
            first_ca.name,
            and_more(cas.len(), named_count),
            first_ca.not_after.date()
        );
        // A shared channel also denies access to a company that it has not admitted yet.
        let is_doubtful = own_cas.is_empty() || (!is_read && !channel.external_msp_ids.is_empty());
        Some(ExpiredCaFault {
            message,
            help,
            remedy,
            is_doubtful,
        })
    }

    /// The message and the help for a `TLSHandshakeTimeShift` that no channel needs any more.
    pub(crate) fn needless_time_shift(&self) -> Option<(&'static str, Advice)> {
        let is_repaired = self.scope.desired.channels.iter().all(|channel| {
            self.observed.membership(&channel.name).is_some() && self.fault(channel).is_none()
        });
        (!self.project.tls_time_shifts.is_empty() && is_repaired).then(|| {
            let message = "no channel needs `TLSHandshakeTimeShift`, with which the orderers will \
                           refuse newer certificates";
            let help = advice!(
                "remove it from {}, and run {}",
                ValuesFile,
                command::apply()
            );
            (message, help)
        })
    }

    /// The project's expired CAs, if they explain why a channel cannot be read.
    fn presumed_cas(&self, channel: &'a DesiredChannel) -> Vec<&'a ExpiredCa> {
        let nodes: Vec<_> = self.scope.desired.nodes_of(channel).collect();
        let mut cas: Vec<_> = self.project.expired_cas.iter().collect();
        cas.retain(|ca| nodes.iter().any(|node| node.msp_id == ca.msp_id));

        let explains = |ca: &ExpiredCa, node: &DesiredNode| {
            let starts_late =
                |holder: &String| self.start_of(holder, ca.usage) >= Some(ca.not_after);
            match (ca.usage, self.error_of(node, channel)) {
                // A node whose new certificate starts later has outlived the old CA.
                (Usage::Tls, Some(Error::CertificateExpired)) => !starts_late(&node.common_name),
                (Usage::Identity, Some(Error::Denied(_))) => self.admins(ca).any(starts_late),
                _ => false,
            }
        };
        let is_explained = cas.iter().any(|ca| {
            let mut members = nodes.iter().filter(|node| node.msp_id == ca.msp_id);
            members.any(|node| explains(ca, node))
        });
        if is_explained { cas } else { Vec::new() }
    }

    /// The error with which a node has answered about a channel.
    fn error_of(&self, node: &DesiredNode, channel: &DesiredChannel) -> Option<&'a Error> {
        match &self.observed.nodes.get(&node.key)?.ledgers {
            Ok(ledgers) => ledgers.get(&channel.name)?.as_ref().err(),
            Err(error) => Some(error),
        }
    }

    fn remedy_for_own_cas(
        &self,
        channel: &'a DesiredChannel,
        cas: &[&ExpiredCa],
    ) -> (Remedy, Advice) {
        let parted_consenters = self.parted_consenters(channel, cas);
        let starts_too_late = |ca: &ExpiredCa| match ca.usage {
            // The administrator signs the update, and an orderer its block.
            Usage::Identity => {
                let orderers = self.scope.desired.orderers_of(channel);
                orderers
                    .filter(|node| node.msp_id == ca.msp_id)
                    .map(|node| &node.common_name)
                    .chain(self.admins(ca))
                    .any(|holder| self.start_of(holder, ca.usage) >= Some(ca.not_after))
            }
            Usage::Tls => parted_consenters.iter().any(|(node, _)| {
                node.msp_id == ca.msp_id
                    && self.start_of(&node.common_name, ca.usage)
                        > Some(ca.not_after - Duration::DAY)
            }),
        };
        let late_msp_ids: BTreeSet<_> = cas
            .iter()
            .filter(|ca| starts_too_late(ca))
            .map(|ca| &ca.msp_id)
            .collect();
        if !late_msp_ids.is_empty() {
            let help = earlier_certificates_help(&late_msp_ids, cas);
            return (Remedy::EarlierCertificates, help);
        }

        match self.time_shift_step(&parted_consenters) {
            Some(help) => (Remedy::TimeShift, help),
            None => (Remedy::Update, advice!("{} replaces it", command::apply())),
        }
    }

    /// The consenters with an expired TLS CA, each with the end of that CA. Empty if the channel can
    /// order without connections to them.
    fn parted_consenters(
        &self,
        channel: &'a DesiredChannel,
        cas: &[&ExpiredCa],
    ) -> Vec<(&'a DesiredNode, OffsetDateTime)> {
        let membership = self.observed.membership(&channel.name);
        let quorum = Quorum::new(self.scope, self.observed, channel, membership);
        let consenters: Vec<_> = quorum
            .own_consenters
            .iter()
            .filter_map(|node| {
                let ca = cas
                    .iter()
                    .find(|ca| ca.usage == Usage::Tls && ca.msp_id == node.msp_id)?;
                Some((*node, ca.not_after))
            })
            .collect();
        let needs_them =
            quorum.needed_votes > 1 && quorum.size - consenters.len() < quorum.needed_votes;
        if needs_them { consenters } else { Vec::new() }
    }

    /// The help for these consenters, unless the files already shift their clocks to a time at which
    /// all their certificates were valid.
    fn time_shift_step(&self, consenters: &[(&DesiredNode, OffsetDateTime)]) -> Option<Advice> {
        let end = consenters.iter().map(|(_, end)| *end).min()?;
        // Agents do not know the dates of certificates.
        let Some(start) = consenters
            .iter()
            .filter_map(|(node, _)| self.start_of(&node.common_name, Usage::Tls))
            .max()
        else {
            return Some(advice!("run {}", command::apply()));
        };
        if end - start < TIME_FOR_REPAIR * 4 {
            return Some(advice!(
                "the orderers cannot connect to each other, because their certificates and these \
                 CAs were never valid at the same time (`fabkube explain limits`)"
            ));
        }

        let is_shifted = |node: &DesiredNode| {
            let shift = self.project.tls_time_shifts.get(&node.key);
            shift.is_some_and(|shift| (start..end - TIME_FOR_REPAIR).contains(&(self.now - *shift)))
        };
        let are_all_shifted = consenters.iter().all(|(node, _)| is_shifted(node));
        (!are_all_shifted).then(|| time_shift_help(start, end, self.now))
    }

    /// Whether the project uses the key of this CA.
    fn is_own(&self, ca: &ExpiredCa) -> bool {
        let mut orgs = self.scope.desired.orgs.iter();
        orgs.any(|org| org.msp_id == ca.msp_id && org.ca_fingerprints.contains(&ca.key_fingerprint))
    }

    fn is_expired_in_files(&self, ca: &ExpiredCa) -> bool {
        self.project.certificates.iter().any(|certificate| {
            certificate.lifetime().is_ca
                && certificate.usage == ca.usage
                && certificate.not_after == ca.not_after
        })
    }

    /// The common names of the project's administrators in the MSP of a CA.
    fn admins(&self, ca: &ExpiredCa) -> impl Iterator<Item = &'a String> {
        let orgs = self.scope.desired.orgs.iter();
        orgs.filter(|org| org.msp_id == ca.msp_id)
            .map(|org| &org.admin)
    }

    /// The start of a certificate in the files.
    fn start_of(&self, holder: &str, usage: Usage) -> Option<OffsetDateTime> {
        let mut certificates = self.project.certificates.iter();
        certificates
            .find(|certificate| certificate.holder == holder && certificate.usage == usage)
            .map(|certificate| certificate.not_before)
    }
}

/// The renewal that gives these orgs certificates which start before the end of their expired CAs.
fn earlier_certificates_help(msp_ids: &BTreeSet<&String>, cas: &[&ExpiredCa]) -> Advice {
    let mut options = BTreeSet::new();
    for ca in cas.iter().filter(|ca| msp_ids.contains(&ca.msp_id)) {
        options.insert(format!(" --ca {}", shell_quoted(&ca.name)));
        options.insert(format!(" --org {}", shell_quoted(&ca.msp_id)));
    }
    let options: String = options.into_iter().collect();
    advice!(
        "the channel needs certificates that start before that day: run {}, then {}",
        command::fabkube(format!("crypto renew{options}")),
        command::apply()
    )
}
