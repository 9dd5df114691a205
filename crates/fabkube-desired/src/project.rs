//! What only the user's machine knows about a network.

use super::{Desired, NamespacedName, ObjectKey};
use fabkube_channel::{ImportedOrderer, OrdererSet, OwnOrg};
pub use fabkube_crypto::CertificateValidity;
use fabkube_crypto::{ExpiredCa, Wallet};
use fabkube_network::agent::JobRunner;
use fabkube_network::{Channel, Listener, Network, Storage, Workload, backup, names};
use std::collections::{BTreeMap, BTreeSet};
use time::Duration;

/// The facts of a project that no bundle carries. They serve to apply manifests, to report the
/// status and to destroy a network. Agents have no project, and use the default: no facts at all.
#[derive(Clone, Debug, Default)]
pub struct ProjectFacts {
    /// The volumes that the StatefulSets of nodes and Fabric CAs claim.
    pub volumes: Vec<DesiredVolume>,
    /// The validity period of each of the project's certificates.
    pub certificates: Vec<CertificateValidity>,
    /// The last expired certificate of each of the project's CAs, even if it was renewed.
    pub expired_cas: Vec<ExpiredCa>,
    /// Whether `--allow` switches off the guard for expired CAs in channels.
    pub allows_expired_cas: bool,
    /// The `TLSHandshakeTimeShift` of each orderer that has one. It is zero unless both listeners
    /// have it.
    pub tls_time_shifts: BTreeMap<NamespacedName, Duration>,
    /// The user's period for warnings before a certificate expires.
    pub expiry_warning_period: Option<Duration>,
    /// The [`Wallet::revoked_user_serials`] of each org, by MSP ID.
    pub revoked_user_serials: BTreeMap<String, BTreeSet<String>>,
    /// The project's members of each channel, by channel name.
    pub own_orgs: BTreeMap<String, Vec<OwnOrg>>,
    /// The namespaces that the files name only for redirections to partners.
    pub partner_namespaces: BTreeSet<String>,
    /// The administrators' Secrets, if `render` may print them for Jobs.
    pub job_secrets: BTreeSet<NamespacedName>,
    /// The name of the volume claim that stores backups; `None` if they are stored elsewhere.
    pub backup_claim: Option<String>,
    /// The CronJob of scheduled backups; `None` if they have no schedule.
    pub backup_cron_job: Option<NamespacedName>,
    /// The references of the images that `chaincode build` provides.
    pub built_images: BTreeSet<String>,
    /// The labels of the chaincode packages for which fabkube runs no server.
    pub serverless_packages: BTreeSet<String>,
    /// The `host:port` by which channels know each exposed node, by the key of its StatefulSet.
    pub external_addresses: BTreeMap<NamespacedName, String>,
    /// Whether Jobs run the loop, and so keep a record in each namespace.
    pub jobs_run_fabkube: bool,
    /// The fingerprints of the genesis blocks that the project has replaced. Only `status` sets
    /// them.
    pub kept_blocks: BTreeSet<String>,
    /// The Services in the manifests. Only `status` and `ui` set them.
    pub services: BTreeSet<NamespacedName>,
    /// The number and the orderers of the newest imported block of each followed channel, by
    /// channel name. Only [`Self::with_imported_orderers`] sets them.
    pub imported_orderers: BTreeMap<String, (u64, OrdererSet)>,
    /// The name of the template of each object that the user has added. Only plans have them.
    pub user_templates: BTreeMap<ObjectKey, String>,
}

/// A volume that a StatefulSet claims.
#[derive(Clone, Debug)]
pub struct DesiredVolume {
    /// The namespace and name of the StatefulSet.
    pub workload: NamespacedName,
    /// The name of the volume's claim template, such as `data`.
    pub name: &'static str,
    pub storage: Storage,
}

impl ProjectFacts {
    /// Collects the facts from a network and the wallets of its orgs.
    pub fn new(network: &Network, wallets: &[Wallet]) -> Self {
        let certificates = wallets
            .iter()
            .flat_map(|wallet| &wallet.certificates)
            .filter_map(CertificateValidity::of);

        Self {
            volumes: desired_volumes(network),
            certificates: certificates.collect(),
            expired_cas: wallets
                .iter()
                .flat_map(|wallet| wallet.expired_cas.clone())
                .collect(),
            allows_expired_cas: false,
            tls_time_shifts: tls_time_shifts(network),
            expiry_warning_period: network.monitoring.expiry_warning_period,
            revoked_user_serials: network
                .orgs
                .iter()
                .zip(wallets)
                .map(|(org, wallet)| (org.msp_id.clone(), wallet.revoked_user_serials.clone()))
                .collect(),
            own_orgs: network
                .channels
                .iter()
                .map(|channel| (channel.name.clone(), own_orgs(network, channel, wallets)))
                .collect(),
            partner_namespaces: partner_namespaces(network),
            job_secrets: job_secrets(network),
            backup_claim: match &network.agents.backups.location {
                backup::BackupLocation::Claim { name } => Some(name.clone()),
                _ => None,
            },
            backup_cron_job: network
                .scheduled_backup_agent()
                .map(|agent| NamespacedName::from(&agent.workload)),
            built_images: network
                .servers_with_builds()
                .map(|server| server.image.reference.clone())
                .collect(),
            serverless_packages: serverless_packages(network),
            external_addresses: network
                .nodes()
                .filter_map(|node| {
                    let address = node.exposure.as_ref()?.address(Listener::Grpc)?;
                    Some((NamespacedName::from(&node.workload), address.to_string()))
                })
                .collect(),
            jobs_run_fabkube: network.agents.job_runner() == Some(JobRunner::Fabkube),
            kept_blocks: BTreeSet::new(),
            services: BTreeSet::new(),
            imported_orderers: BTreeMap::new(),
            user_templates: BTreeMap::new(),
        }
    }

    /// Adds the orderers of the followed channels, as the project has imported them.
    #[must_use]
    pub fn with_imported_orderers(mut self, orderers: Vec<ImportedOrderer>) -> Self {
        for orderer in orderers {
            let (_, set) = self
                .imported_orderers
                .entry(orderer.channel)
                .or_insert((orderer.block_number, OrdererSet::default()));
            set.addresses.insert(orderer.address);
            set.tls_cas.insert(orderer.roots.id);
        }
        self
    }

    /// Whether an object with the network's labels, in this namespace and with this component
    /// label, can belong to this project. Partners propose their namespaces, and these can contain
    /// another network with the same name.
    pub fn can_own(&self, desired: &Desired, namespace: &str, component: &str) -> bool {
        component == names::EXTERNAL_NODE || self.can_own_namespace(desired, namespace)
    }

    /// Whether a namespace does not belong to a partner, or also has workloads of this project.
    pub fn can_own_namespace(&self, desired: &Desired, namespace: &str) -> bool {
        !self.partner_namespaces.contains(namespace)
            || desired
                .workloads
                .iter()
                .any(|workload| workload.key.namespace == namespace)
    }
}

fn tls_time_shifts(network: &Network) -> BTreeMap<NamespacedName, Duration> {
    let mut shifts = BTreeMap::new();
    for node in network.nodes() {
        let general = node.overrides.duration("General.TLS.TLSHandshakeTimeShift");
        let cluster = node
            .overrides
            .duration("General.Cluster.TLSHandshakeTimeShift");
        if general.or(cluster).is_some() {
            let shift = Duration::nanoseconds(general.min(cluster).unwrap_or(0));
            shifts.insert(NamespacedName::from(&node.workload), shift);
        }
    }
    shifts
}

/// The project's members of a channel that it shares with other companies. Empty for any other
/// channel.
fn own_orgs(network: &Network, channel: &Channel, wallets: &[Wallet]) -> Vec<OwnOrg> {
    let channel_orgs: Vec<_> = channel
        .config
        .orgs()
        .map(|(_group_path, channel_org)| channel_org)
        .collect();
    let has_external_org = channel_orgs
        .iter()
        .any(|channel_org| channel_org.local_org_id().is_none());
    let belongs_to_other_party = channel.followed.is_some();
    let is_shared = belongs_to_other_party || has_external_org;
    if !is_shared {
        return Vec::new();
    }

    let mut own_orgs = Vec::new();
    for (org, wallet) in network.orgs.iter().zip(wallets) {
        let org_definitions: Vec<_> = channel_orgs
            .iter()
            .copied()
            .filter(|channel_org| channel_org.local_org_id() == Some(org.id))
            .collect();
        let has_msp = !wallet.msp.cacerts.is_empty();
        if !org_definitions.is_empty() && has_msp {
            own_orgs.push(OwnOrg::new(
                &org.msp_id,
                &org_definitions,
                wallet.msp.clone(),
                wallet.former_msps.clone(),
            ));
        }
    }
    own_orgs
}

/// The volumes that the StatefulSets of nodes and Fabric CAs claim.
pub(super) fn desired_volumes(network: &Network) -> Vec<DesiredVolume> {
    let new_volume = |workload: &Workload, name, storage: &Storage| DesiredVolume {
        workload: workload.into(),
        name,
        storage: storage.clone(),
    };
    let node_volumes = network.nodes().flat_map(|node| {
        node.claims
            .iter()
            .map(|claim| new_volume(&node.workload, claim.name, &claim.storage))
    });
    let ca_volumes = network
        .orgs
        .iter()
        .filter_map(|org| org.fabric_ca.as_ref())
        .map(|ca| new_volume(&ca.workload, "data", &ca.storage));
    node_volumes.chain(ca_volumes).collect()
}

fn serverless_packages(network: &Network) -> BTreeSet<String> {
    let mut labels = BTreeSet::new();
    for chaincode in &network.chaincodes {
        for install in &chaincode.installs {
            if network
                .org(install.org)
                .servers_of(chaincode)
                .next()
                .is_none()
            {
                labels.insert(install.label.clone());
            }
        }
    }
    labels
}

/// The Secrets with the MSP and the TLS keys of each org's administrator; empty without Jobs.
fn job_secrets(network: &Network) -> BTreeSet<NamespacedName> {
    let mut secrets = BTreeSet::new();
    if network.agents.has_jobs {
        for org in &network.orgs {
            secrets.insert(NamespacedName::new(&org.namespace, &org.secrets.admin_msp));
            secrets.insert(NamespacedName::new(&org.namespace, &org.secrets.admin_tls));
        }
    }
    secrets
}

/// The namespaces that get the Secrets of applications, or that run the Jobs of chaincodes.
pub(super) fn application_and_job_namespaces(network: &Network) -> BTreeSet<String> {
    let application_namespaces = network
        .orgs
        .iter()
        .flat_map(|org| &org.users)
        .filter_map(|user| user.secret_namespace());
    let chaincode_job_namespaces = network
        .orgs
        .iter()
        .filter_map(|org| org.k8s_builder())
        .map(|builder| builder.namespace.as_str());
    application_namespaces
        .chain(chaincode_job_namespaces)
        .map(str::to_owned)
        .collect()
}

/// The namespaces with redirections to partners, except those in
/// [`application_and_job_namespaces`].
pub(super) fn partner_namespaces(network: &Network) -> BTreeSet<String> {
    let project_namespaces = application_and_job_namespaces(network);
    network
        .partner_namespaces
        .iter()
        .filter(|name| !project_namespaces.contains(*name))
        .cloned()
        .collect()
}
