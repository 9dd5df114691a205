//! Checks a deployment as a whole: whether its Fabric version can run it, and which features work
//! with limits.

use super::ordering;
use crate::chaincodes::runtime;
use crate::channel_selection;
use crate::context::{Context, tls_setting};
use crate::workloads::cli;
use fabkube_diagnostics::{Code, Problem, Severity};
use fabkube_network::fabric::versions;
use fabkube_network::{ChaincodeRuntime, Channel, Org};
use fabkube_project::is_non_empty;

/// Reports a Fabric version that is too old and orderers that would not work. Warns of CLI pods
/// without `osnadmin`, of Docker, and of disabled TLS.
pub(super) fn check(cx: &Context<'_>, orgs: &[Org], channels: &[Channel]) {
    check_fabric_version(cx);
    cli::warn_of_missing_osnadmin(cx, orgs);
    ordering::check(cx, orgs, channels);
    for org in orgs {
        if let Some(docker) = org.chaincode_runtime().and_then(ChaincodeRuntime::docker) {
            runtime::warn_of_docker(cx, &org.domain, &docker.host);
        }
    }
    check_tls_enabled(cx);
}

fn check_fabric_version(cx: &Context<'_>) {
    if cx.version < versions::OLDEST_DEPLOYABLE {
        let version_setting = channel_selection::version_setting(cx.inputs);
        let min_version = versions::OLDEST_DEPLOYABLE;
        let message = format!(
            "Fabric {} is too old: fabkube runs nodes of Fabric {min_version} and later",
            cx.version
        );
        let mut problem = Problem::new(Code::FabricTooOld, message);
        let is_version_explicit = is_non_empty(&version_setting);
        if is_version_explicit {
            problem = problem.at(&version_setting.place);
        }
        cx.report(problem.help(format!(
            "use Fabric {}, which reads the same ledgers: `--fabric-version 1.4`",
            versions::NEWEST_1_4_RELEASE
        )));
    }
}

fn check_tls_enabled(cx: &Context<'_>) {
    let Some(tls_enabled) = tls_setting(cx.inputs) else {
        return;
    };
    if tls_enabled.value {
        return;
    }

    let mutual_tls = &cx.inputs.values.settings.mutual_tls;
    let problem = if mutual_tls.value {
        let message = "`mutualTls` needs TLS, which is disabled";
        Problem {
            severity: Severity::Error,
            ..Problem::new(Code::NoTls, message)
                .at(&mutual_tls.place)
                .at(&tls_enabled.place)
        }
    } else {
        let message = "TLS is disabled: anyone between clients, peers and orderers can read and \
                       change their messages";
        Problem::new(Code::NoTls, message).at(&tls_enabled.place)
    };
    let help = "write `tlsEnabled: true`: fabkube generates the certificates (details: `fabkube \
                explain versions`)";
    cx.report(problem.help(help));
}
