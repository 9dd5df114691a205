//! Where peers run chaincodes: as set in values.yaml, or by default as the Fabric version allows.

use super::{docker, k8s_builder};
use crate::context::Context;
use crate::pod::settings;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::fabric::versions;
use fabkube_network::{ChaincodeRuntime, DockerHost, OrgId, PodSecurity};
use fabkube_project::choices::RuntimeKind;

/// Warns of the consequences that Docker has for the namespaces and machines of an org's peers.
pub(crate) fn warn_of_docker(cx: &Context<'_>, org_domain: &str, host: &DockerHost) {
    let runtime_setting = &cx.inputs.values.chaincode_settings(org_domain).runtime;
    let mut problem = if cx.inputs.values.settings.openshift.enabled {
        let message = "peers run chaincodes with Docker, which OpenShift refuses";
        Problem::new(Code::DockerOnOpenShift, message)
    } else {
        privileged_docker_problem(host)
    };
    if runtime_setting.is_set() {
        problem = problem.at(&runtime_setting.place);
    }

    let help = if cx.version.features().has_ccaas_builder {
        format!(
            "remove `chaincode.runtime`: peers of Fabric {} support chaincodes as services, \
             without Docker",
            cx.version
        )
    } else {
        let default_version = versions::DEFAULT_VERSION;
        format!(
            "upgrade to Fabric {default_version}, which runs chaincodes as services, without \
             Docker (`fabkube explain versions`); if you need no chaincodes, write `chaincode: \
             {{runtime: none}}`"
        )
    };
    cx.report(problem.help(help));
}

fn privileged_docker_problem(host: &DockerHost) -> Problem {
    match host {
        DockerHost::Pod(_) => Problem::new(
            Code::DockerInPeers,
            "peers run chaincodes with a privileged Docker container, which needs the Pod Security \
             level `privileged`",
        ),
        DockerHost::Org => Problem::new(
            Code::DockerInPeers,
            "peers run chaincodes with a shared Docker, which needs the Pod Security level \
             `privileged` and accepts commands from everyone who can connect",
        ),
        DockerHost::Machine(_) => Problem::new(
            Code::MayLackDocker,
            "peers run chaincodes with the Docker of their machines, which needs the Pod Security \
             level `privileged`; machines with only containerd or CRI-O do not work",
        ),
    }
}

/// The chaincode runtime of each org's peers, indexed by org; `None` for an org without peers.
#[derive(Debug)]
pub(crate) struct Runtimes(Vec<Option<ChaincodeRuntime>>);

impl Runtimes {
    /// Reads each org's chaincode runtime from values.yaml, or chooses the default for the Fabric
    /// version. Reports unsupported runtimes.
    pub(crate) fn new(cx: &Context<'_>, orgs: &[OrgDraft]) -> Self {
        let runtimes = orgs
            .iter()
            .map(|org| org.has_peers().then(|| resolve_runtime(cx, org)))
            .collect();
        Self(runtimes)
    }

    /// The chaincode runtime of an org's peers; `None` if the org has no peers.
    pub(crate) fn for_org(&self, org: OrgId) -> Option<&ChaincodeRuntime> {
        self.0[org.index()].as_ref()
    }
}

/// The runtime of an org's peers: that of values.yaml; by default chaincode as a service, if the
/// peers' image supports it.
fn resolve_runtime(cx: &Context<'_>, org: &OrgDraft) -> ChaincodeRuntime {
    let chaincode_settings = cx.inputs.values.chaincode_settings(&org.domain);
    // Parse `servers` only to report an unknown value; it is read again to build the servers.
    settings::parse_choice(
        cx,
        &chaincode_settings.servers,
        "chaincode server sharing mode",
    );

    let runtime_setting = &chaincode_settings.runtime;
    let supports_ccaas = cx.version.features().has_ccaas_builder;
    let kind = if runtime_setting.is_set() {
        // An unknown runtime is reported, and falls back to `Ccaas` to avoid follow-on errors.
        settings::parse_choice(cx, runtime_setting, "chaincode runtime")
            .unwrap_or(RuntimeKind::Ccaas)
    } else if supports_ccaas {
        RuntimeKind::Ccaas
    } else {
        RuntimeKind::Dind
    };

    match kind {
        RuntimeKind::Dind => {
            ChaincodeRuntime::Docker(docker::resolve_dind(cx, org, &chaincode_settings.dind))
        }
        RuntimeKind::DockerSocket => ChaincodeRuntime::Docker(docker::resolve_machine_docker(
            cx,
            &chaincode_settings.docker_socket,
        )),
        RuntimeKind::K8s => {
            ChaincodeRuntime::K8s(k8s_builder::resolve(cx, org, &chaincode_settings))
        }
        RuntimeKind::None => ChaincodeRuntime::None,
        // The fallback for an unknown runtime must not cause a second error.
        RuntimeKind::Ccaas if runtime_setting.is(RuntimeKind::Ccaas) && !supports_ccaas => {
            report_unsupported_ccaas(cx, &runtime_setting.place);
            ChaincodeRuntime::None
        }
        RuntimeKind::Ccaas => ChaincodeRuntime::Ccaas,
    }
}

fn report_unsupported_ccaas(cx: &Context<'_>, place: &Place) {
    let message = format!(
        "peers of Fabric {} do not support `chaincode.runtime: ccaas`",
        cx.version
    );
    let help = format!(
        "remove `chaincode.runtime`, or use Fabric 2.4.1 or later: `fabric: {{version: {}}}`",
        versions::DEFAULT_VERSION
    );
    cx.report_at(Code::UnsupportedRuntime, place, message, help);
}

/// The Pod Security level that a peer's pod needs with this runtime.
pub(crate) fn required_pod_security(runtime: &ChaincodeRuntime) -> PodSecurity {
    match runtime.docker().map(|docker| &docker.host) {
        Some(DockerHost::Pod(_) | DockerHost::Machine(_)) => PodSecurity::Privileged,
        Some(DockerHost::Org) | None => PodSecurity::Restricted,
    }
}
