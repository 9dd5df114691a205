//! Agents: pods that act on the network. Those that run fabkube itself get the files as a bundle in
//! ConfigMaps.

mod rights;

pub use rights::{Grant, RoleRule};

use crate::backup::{BackupConfig, BackupLocation, overdue_after};
use crate::monitoring::ServiceMonitor;
use crate::{ExposedBy, Image, Labels, Network, Org, OrgId, PodTemplate, Workload, names};
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The folder in which an agent mounts the administrators' `msp` and `tls`, each below the name of
/// the org's MSP Secret. Common names are not unique: orderers and peers can have the same domain.
pub const KEYS_MOUNT_PATH: &str = "/etc/fabkube";

/// Where the CronJob mounts the claim for backups.
const BACKUP_MOUNT_PATH: &str = "/backups";

/// The operator's port for probes and metrics.
pub const OPERATOR_PORT: u16 = 9443;

/// What values.yaml says about agents.
#[derive(Clone, Debug)]
pub struct AgentConfig {
    /// The image of fabkube itself; `None` if values.yaml names none.
    pub image: Option<Image>,
    /// The operator's settings; `None` unless it is enabled.
    pub operator: Option<Operator>,
    /// Whether the manifests have Jobs, and the administrators' keys for them.
    pub has_jobs: bool,
    /// The IDs of the destructive changes that the operator or a Job may make: `operator.allow`.
    pub allowed_changes: BTreeSet<String>,
    pub backups: BackupConfig,
}

/// What the Jobs of a network run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobRunner {
    /// Shell scripts with Fabric's tools, which deploy only everyday edits.
    Scripts,
    /// The image of fabkube.
    Fabkube,
}

impl AgentConfig {
    /// What the Jobs run; `None` if the manifests have no Jobs.
    pub fn job_runner(&self) -> Option<JobRunner> {
        self.has_jobs.then_some(match self.image {
            Some(_) => JobRunner::Fabkube,
            None => JobRunner::Scripts,
        })
    }
}

/// The operators of all namespaces.
#[derive(Clone, Debug)]
pub struct Operator {
    /// The operator's Deployment in each namespace with orgs, by namespace.
    pub workloads: BTreeMap<String, Workload>,
    pub service_monitor: Option<ServiceMonitor>,
}

/// A pod that acts as administrator: the operator, a Job, a flow or a scheduled backup.
#[derive(Clone, Debug, Serialize)]
pub struct Agent {
    #[serde(flatten)]
    pub kind: AgentKind,
    #[serde(flatten)]
    pub workload: Workload,
    /// The name of the agent's ServiceAccount and of its bundle. All runs of flows have the same.
    pub account: String,
    /// The arguments for `fabkube agent`, without the bundle and its checksum.
    pub arguments: Vec<String>,
    /// The orgs whose administrators' keys it mounts.
    #[serde(skip)]
    pub admin_orgs: Vec<OrgId>,
    /// The names of the external Services that the agent deletes, because the files do not expose
    /// their node, gateway or Fabric CA by a Service. Empty for flows and backups.
    #[serde(skip)]
    pub closed_services: Vec<String>,
    pub grants: Vec<Grant>,
}

impl Agent {
    /// An agent that has no administrators or rights yet.
    fn new(kind: AgentKind, workload: Workload, account: String, arguments: Vec<String>) -> Self {
        Self {
            kind,
            workload,
            account,
            arguments,
            admin_orgs: Vec::new(),
            closed_services: Vec::new(),
            grants: Vec::new(),
        }
    }
}

/// The kind of an agent, which decides the Kubernetes object that starts its pod.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum AgentKind {
    /// The operator, which runs as a Deployment.
    Operator {
        port: u16,
        service_monitor: Option<Box<ServiceMonitor>>,
        /// The labels of the operator's PrometheusRule; `None` if it has none.
        rule_labels: Option<Labels>,
    },
    /// A Job that runs the reconciliation loop in fabkube's own image.
    Job,
    /// A Job that runs scripts in published images.
    Scripts {
        /// The image of the network's peers, if it has any.
        peer_image: Option<Image>,
    },
    /// An Argo Workflow, for one run of `fabkube flow`.
    Workflow,
    /// The CronJob of scheduled backups.
    Backup {
        schedule: String,
        /// The PersistentVolumeClaim that stores the backups; `None` if they go elsewhere.
        claim: Option<String>,
        /// Where `claim` is mounted.
        path: &'static str,
        /// The schedule's [`overdue_after`], in seconds.
        overdue_seconds: i64,
        /// The labels of the CronJob's PrometheusRule; `None` if it has none.
        rule_labels: Option<Labels>,
    },
}

impl AgentKind {
    /// Whether the agent deletes what only earlier files needed. Only one that is part of the
    /// manifests can tell whether newer ones exist.
    fn cleans_up(&self) -> bool {
        matches!(
            self,
            Self::Operator { .. } | Self::Job | Self::Scripts { .. }
        )
    }
}

/// One run of `fabkube flow`.
#[derive(Clone, Debug)]
pub struct Flow {
    /// The names of the only chaincodes that the flow deploys; `None` for all.
    pub only_chaincodes: Option<BTreeSet<String>>,
    /// The suffix of the flow's name, different in each run.
    pub name_suffix: String,
    /// How long the flow may take, in seconds.
    pub timeout_seconds: u64,
}

/// The problem that `feature` needs an image of fabkube, and values.yaml names none. Its help
/// suggests the command `alternative`, which works without one.
pub fn missing_image_problem(feature: &str, alternative: &command::SuggestedCommand) -> Problem {
    let help = advice!(
        "in a clone of fabkube, run `docker build -t fabkube:dev .`, load the image (`kind load \
         docker-image fabkube:dev`) or push it, and write `fabkube: {{image: {{repository: \
         fabkube, tag: dev}}}}` in {}; `fabkube explain operator` names the image of a \
         release; or do without this feature, and use {}",
        ValuesFile,
        *alternative
    );
    Problem::new(
        Code::NoFabkubeImage,
        format!("{feature} needs an image of fabkube"),
    )
    .help(help)
}

/// The folder in which a pod mounts the `msp` and `tls` of an org's administrator.
pub fn admin_folder(org: &Org) -> String {
    format!("{KEYS_MOUNT_PATH}/{}", org.secrets.msp)
}

/// Whether scheduled backups need an org's administrator to see which orderer has all blocks.
pub fn needs_admin_for_backups(org: &Org) -> bool {
    org.orderers()
        .any(|orderer| !orderer.operations.has_readable_metrics())
}

impl Network {
    /// The namespaces that contain at least one org, in the order of `namespaces`.
    pub fn org_namespaces(&self) -> Vec<&str> {
        self.namespaces
            .iter()
            .map(|namespace| &*namespace.name)
            .filter(|namespace| self.orgs_in(namespace).next().is_some())
            .collect()
    }

    /// The names of the StatefulSets' volume claims that the agent of a namespace protects, by their
    /// namespace. The first agent also has those of brokers in a namespace without an agent.
    pub fn claims_of_agent(&self, namespace: &str) -> BTreeMap<String, Vec<String>> {
        let mut claims = BTreeMap::<_, Vec<_>>::new();
        let mut add = |workload: &Workload, template: &str, ordinal: usize| {
            let names = claims.entry(workload.namespace.clone()).or_default();
            names.push(format!("{template}-{}-{ordinal}", workload.name));
        };
        for org in self.orgs_in(namespace) {
            for node in org.all_nodes() {
                for claim in &node.claims {
                    add(&node.workload, claim.name, 0);
                }
            }
            if let Some(ca) = &org.fabric_ca {
                add(&ca.workload, "data", 0);
            }
        }

        let org_namespaces = self.org_namespaces();
        for pods in self
            .kafka
            .iter()
            .flat_map(|kafka| [&kafka.pods, &kafka.zookeeper.pods])
        {
            let own_agent = org_namespaces.iter().find(|name| **name == pods.namespace);
            if own_agent.or(org_namespaces.first()) == Some(&namespace) {
                for ordinal in 0..pods.replicas {
                    add(&pods.workload, "data", ordinal);
                }
            }
        }
        claims
    }

    fn orgs_in(&self, namespace: &str) -> impl Iterator<Item = &Org> {
        self.orgs
            .iter()
            .filter(move |org| org.namespace == namespace)
    }

    /// The operator's agent in each namespace with orgs; empty unless the operator is enabled.
    pub fn operator_agents(&self) -> Vec<Agent> {
        let Some(operator) = &self.agents.operator else {
            return Vec::new();
        };

        self.build_agent_per_namespace(|namespace| {
            let workload = operator.workloads[namespace].clone();
            let kind = AgentKind::Operator {
                port: OPERATOR_PORT,
                service_monitor: operator.service_monitor.clone().map(Box::new),
                rule_labels: self.prometheus_rule_labels(&workload),
            };
            let arguments = vec![names::OPERATOR.to_owned()];
            Agent::new(kind, workload, names::operator(&self.name), arguments)
        })
    }

    /// The Job's agent in each namespace with orgs; empty if the manifests have no Jobs. Their
    /// names still lack the digest at the end.
    pub fn job_agents(&self) -> Vec<Agent> {
        if !self.agents.has_jobs {
            return Vec::new();
        }

        let first_peer = self.orgs.iter().flat_map(Org::peers).next();
        let scripts_kind = AgentKind::Scripts {
            peer_image: first_peer.map(|peer| peer.image.clone()),
        };
        let account = names::job_account(&self.name);

        self.build_agent_per_namespace(|namespace| {
            // Without an image of fabkube, the Job runs scripts with Fabric's tools.
            let (kind, image) = match &self.agents.image {
                Some(fabkube_image) => (AgentKind::Job, fabkube_image),
                None => (scripts_kind.clone(), &self.job_pods[namespace].image),
            };
            let mut workload = self.job_workload(&account, namespace, names::FLOW, image);
            let template = &mut workload.template;
            for labels in [&mut template.labels, &mut template.pod.labels] {
                labels.insert(names::JOB_LABEL.to_owned(), self.name.clone());
            }

            let arguments = vec!["job".to_owned()];
            Agent::new(kind, workload, account.clone(), arguments)
        })
    }

    /// The agents of a flow, one for each namespace with orgs.
    pub fn flow_agents(&self, flow: &Flow, image: &Image) -> Vec<Agent> {
        let mut arguments = vec![
            names::FLOW.to_owned(),
            format!("--timeout={}s", flow.timeout_seconds),
        ];
        let skips_chaincodes = flow
            .only_chaincodes
            .as_ref()
            .is_some_and(BTreeSet::is_empty);
        if skips_chaincodes {
            arguments.push("--no-chaincodes".to_owned());
        } else if let Some(selected_names) = &flow.only_chaincodes {
            arguments.extend(
                selected_names
                    .iter()
                    .map(|name| format!("--chaincode={name}")),
            );
        }

        let flow_name = if skips_chaincodes {
            "channels"
        } else {
            "chaincodes"
        };
        let job_name = names::job(&self.name, flow_name, &flow.name_suffix);
        self.build_agent_per_namespace(|namespace| {
            let workload = self.job_workload(&job_name, namespace, names::FLOW, image);
            let account = format!("{}-{}", self.name, names::FLOW);
            Agent::new(AgentKind::Workflow, workload, account, arguments.clone())
        })
    }

    /// Creates an agent with `agent_in` for each namespace with orgs, and adds its administrators
    /// and its rights.
    fn build_agent_per_namespace(&self, agent_in: impl Fn(&str) -> Agent) -> Vec<Agent> {
        let mut agents = Vec::new();
        for namespace in self.org_namespaces() {
            let mut agent = agent_in(namespace);
            agent.admin_orgs = self.orgs_in(namespace).map(|org| org.id).collect();
            if agent.kind.cleans_up() {
                agent.closed_services = self.closed_services(namespace);
            }
            agent.grants = rights::agent_grants(self, &agent);
            agents.push(agent);
        }
        agents
    }

    /// Whether the Job and the operator delete an org's chaincode servers that nothing uses. In a
    /// shared channel, another company could still commit a definition that the org has reverted.
    pub fn deletes_servers_of(&self, org: &Org) -> bool {
        let shares_channel = self.channels.iter().any(|channel| {
            let has_peers_of_msp = channel.members.iter().any(|member| {
                let member = self.org(*member);
                member.msp_id == org.msp_id && member.has_peers()
            });
            has_peers_of_msp && !channel.external_msp_ids().is_empty()
        });
        org.may_have_servers() && !shares_channel
    }

    /// See [`Agent::closed_services`].
    fn closed_services(&self, namespace: &str) -> Vec<String> {
        let mut services = Vec::new();
        for org in self.orgs_in(namespace) {
            services.extend(org.all_nodes().iter().map(|node| node.name.clone()));
            if org.has_peers() {
                services.push(names::peer_gateway(&org.name));
            }
            services.push(names::fabric_ca(&org.name));
        }

        let open_services: BTreeSet<&String> = self
            .exposures()
            .filter(|exposure| {
                exposure.namespace == namespace
                    && matches!(
                        exposure.exposed_by,
                        ExposedBy::NodePort { .. } | ExposedBy::LoadBalancer { .. }
                    )
            })
            .map(|exposure| &exposure.name)
            .collect();
        services
            .iter()
            .map(|service| names::external_service(service))
            .filter(|name| !open_services.contains(name))
            .collect()
    }

    /// The agent of the backup CronJob; `None` if backups have no schedule, or fabkube has no
    /// image.
    pub fn scheduled_backup_agent(&self) -> Option<Agent> {
        let BackupConfig { location, schedule } = &self.agents.backups;
        let schedule = schedule.as_ref()?;
        let image = self.agents.image.as_ref()?;

        // The pod mounts a claim, and so sees it as a folder.
        let (claim_name, location_in_pod) = match location {
            BackupLocation::Claim { name } => (
                Some(name.clone()),
                BackupLocation::Folder {
                    path: BACKUP_MOUNT_PATH.into(),
                },
            ),
            _ => (None, location.clone()),
        };

        let name = names::scheduled_backup(&self.name);
        let namespace = &self.orgs.first()?.namespace;
        let workload = self.job_workload(&name, namespace, names::BACKUP, image);
        let admin_orgs = self
            .orgs_in(&workload.namespace)
            .filter(|org| needs_admin_for_backups(org))
            .map(|org| org.id)
            .collect();

        Some(Agent {
            kind: AgentKind::Backup {
                schedule: schedule.cron.clone(),
                claim: claim_name,
                path: BACKUP_MOUNT_PATH,
                overdue_seconds: overdue_after(&schedule.cron)
                    .unwrap_or_default()
                    .whole_seconds(),
                rule_labels: self.prometheus_rule_labels(&workload),
            },
            arguments: vec![
                names::BACKUP.to_owned(),
                format!("--keep={}", schedule.keep),
                format!("--store={}", serde_json::json!(location_in_pod)),
            ],
            admin_orgs,
            closed_services: Vec::new(),
            grants: rights::backup_grants(self, &name),
            account: name,
            workload,
        })
    }

    /// The labels of an agent's PrometheusRule; `None` if alerts are disabled.
    fn prometheus_rule_labels(&self, workload: &Workload) -> Option<Labels> {
        let mut labels = self.monitoring.rule.as_ref()?.labels.clone();
        labels.extend(workload.labels.clone());
        Some(labels)
    }

    /// A pod with the settings of `jobs`, in a namespace with orgs.
    fn job_workload(
        &self,
        name: &str,
        namespace: &str,
        component: &str,
        image: &Image,
    ) -> Workload {
        let mut template = PodTemplate {
            image: image.clone(),
            ..self.job_pods[namespace].clone()
        };
        for labels in [&mut template.labels, &mut template.pod.labels] {
            labels.insert(names::COMPONENT_LABEL.to_owned(), component.to_owned());
        }
        Workload {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            selector: Labels::new(),
            template,
        }
    }
}
