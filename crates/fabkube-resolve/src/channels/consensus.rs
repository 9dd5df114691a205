//! The type of the ordering service, with the options of Raft and the brokers of Kafka. `bft` reads
//! the options of BFT, `consenters` the consenters of both, and `orderer` the rest of the Orderer
//! group.

use super::ProfileReader;
use super::consenters::check_duplicate_consenter;
use super::orderer::{read_duration, read_size_or_count};
use crate::context::Context;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place, ValuesFile, advice};
use fabkube_network::fabric::versions;
use fabkube_network::{Consensus, Consenter, RaftOptions};
use fabkube_project::configtx::{self, EtcdRaftOptions};
use fabkube_project::{is_non_empty, non_empty_text};
use fabkube_yaml::Spanned;

impl ProfileReader<'_> {
    /// Reads the consensus of an Orderer section; `None` if its `OrdererType` is unknown or it
    /// lists no consenters, which is reported.
    pub(super) fn read_consensus(
        &self,
        section: &Spanned<configtx::OrdererSection>,
    ) -> Option<Consensus> {
        let (orderer_type, place) = match &section.orderer_type {
            Some(orderer_type) if is_non_empty(orderer_type) => {
                (orderer_type.value.as_str(), &orderer_type.place)
            }
            _ => ("solo", &section.place),
        };
        self.check_orderer_type(orderer_type, place);

        match orderer_type {
            "etcdraft" => self.read_raft(section),
            "BFT" => self.read_bft(section),
            "kafka" => Some(Consensus::Kafka {
                brokers: self.kafka_brokers(section),
            }),
            "solo" => Some(Consensus::Solo),
            // `check_orderer_type` has reported the unknown type.
            _ => None,
        }
    }

    fn check_orderer_type(&self, orderer_type: &str, place: &Place) {
        let version = self.cx.version;
        match versions::releases_with_orderer_type(orderer_type) {
            Some(releases) if releases.contains(version) => {}
            Some(_) => {
                let message =
                    format!("Fabric {version} does not support `OrdererType: {orderer_type}`");
                let help = self.required_features.version_help();
                self.cx
                    .report_at(Code::UnknownOrdererType, place, message, help);
            }
            None => {
                let help = "write `etcdraft`, `BFT`, `kafka` or `solo`, exactly in this spelling";
                let message = format!("unknown OrdererType `{orderer_type}`");
                self.cx
                    .report_at(Code::UnknownOrdererType, place, message, help);
            }
        }
    }

    fn kafka_brokers(&self, section: &Spanned<configtx::OrdererSection>) -> Vec<Spanned<String>> {
        let listed_brokers = section
            .kafka
            .as_ref()
            .and_then(|kafka| self.list_as_configtxgen_reads_it(kafka.brokers.as_deref()));
        match listed_brokers {
            Some(brokers) => match self.managed_kafka_address(brokers) {
                Some(service_address) => vec![service_address],
                None => brokers.to_vec(),
            },
            None => self
                .configtxgen_defaults()
                .kafka_brokers
                .iter()
                .map(|broker| Spanned::new((*broker).to_owned(), section.place.clone()))
                .collect(),
        }
    }

    /// The Service of a Kafka that fabkube runs, if all listed brokers are in the Domains of our
    /// orgs, as is usual in a docker-compose network.
    fn managed_kafka_address(&self, brokers: &[Spanned<String>]) -> Option<Spanned<String>> {
        let uses_brokers_as_written =
            self.cx.mimics_configtxgen() || !self.cx.inputs.values.settings.kafka.create;
        if uses_brokers_as_written {
            return None;
        }

        let has_external_broker = brokers
            .iter()
            .any(|broker| self.org_of_broker(broker).is_none());
        if has_external_broker {
            return None;
        }

        let first_broker = brokers.first()?;
        let org = self.org_of_broker(first_broker)?;
        let service_address = format!("kafka.{}:9092", org.namespace);
        let message = format!(
            "`{first_broker}` is in the Domain of an org of this network, so fabkube runs Kafka, \
             as `{service_address}`"
        );
        let help = advice!(
            "if someone else runs the brokers, write `kafka: {{create: false}}` in {}",
            ValuesFile
        );
        self.cx
            .report_at(Code::AmbiguousBrokers, &first_broker.place, message, help);
        Some(Spanned::new(service_address, first_broker.place.clone()))
    }

    /// The org whose Domain follows the first label of a broker's host.
    fn org_of_broker(&self, broker: &str) -> Option<&OrgDraft> {
        let host = broker.split(':').next().unwrap_or_default();
        let (_, domain) = host
            .split_once('.')
            .filter(|(_, domain)| domain.contains('.'))?;
        self.orgs.iter().find(|org| *org.domain == *domain)
    }

    fn read_raft(&self, section: &Spanned<configtx::OrdererSection>) -> Option<Consensus> {
        let Some(raft) = section
            .etcd_raft
            .as_ref()
            .filter(|raft| !raft.consenters.is_empty())
        else {
            let message = "`OrdererType: etcdraft` needs `EtcdRaft.Consenters`, which is missing \
                           or empty";
            let help = "list every orderer there, with Host, Port, ClientTLSCert and ServerTLSCert";
            self.cx
                .report_at(Code::NoConsenters, &section.place, message, help);
            return None;
        };

        let mut consenters: Vec<Consenter> = Vec::new();
        for entry in &raft.consenters {
            let no_extra_keys = [];
            let Some(consenter) = self.read_consenter(entry, &no_extra_keys) else {
                continue;
            };
            check_duplicate_consenter(self.cx, &consenter, consenters.iter());
            consenters.push(consenter);
        }

        let default_snapshot_size = self.configtxgen_defaults().snapshot_interval_size;
        let options = read_raft_options(
            self.cx,
            &raft.options,
            &section.place,
            default_snapshot_size,
        );
        Some(Consensus::Raft {
            consenters,
            options,
        })
    }
}

fn read_raft_options(
    cx: &Context<'_>,
    section: &EtcdRaftOptions,
    place: &Place,
    default_snapshot_size: u32,
) -> RaftOptions {
    const DEFAULT_TICK_INTERVAL: &str = "500ms";
    const DEFAULT_ELECTION_TICK: u32 = 10;
    const DEFAULT_HEARTBEAT_TICK: u32 = 1;
    const DEFAULT_MAX_INFLIGHT_BLOCKS: u32 = 5;

    // Fabric accepts a suffix such as `KB` on any uint32, even on a tick count.
    let read_number = |setting, default| read_size_or_count(cx, setting, default);
    let options = RaftOptions {
        tick_interval: match non_empty_text(&section.tick_interval) {
            None => DEFAULT_TICK_INTERVAL.to_owned(),
            Some(text) => {
                let example = "`500ms`";
                read_duration(cx, "TickInterval", text, example)
            }
        },
        election_tick: read_number(section.election_tick.as_ref(), DEFAULT_ELECTION_TICK),
        heartbeat_tick: read_number(section.heartbeat_tick.as_ref(), DEFAULT_HEARTBEAT_TICK),
        max_inflight_blocks: read_number(
            section.max_inflight_blocks.as_ref(),
            DEFAULT_MAX_INFLIGHT_BLOCKS,
        ),
        snapshot_interval_size: read_number(
            section.snapshot_interval_size.as_ref(),
            default_snapshot_size,
        ),
    };

    if options.election_tick <= options.heartbeat_tick {
        let place = section
            .election_tick
            .as_ref()
            .map_or(place, |text| &text.place);
        let message = format!(
            "ElectionTick ({}) must be higher than HeartbeatTick ({})",
            options.election_tick, options.heartbeat_tick
        );
        let help = "set ElectionTick to ten times HeartbeatTick, as Raft recommends";
        cx.report_at(Code::ConsensusConflict, place, message, help);
    }
    options
}
