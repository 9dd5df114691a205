//! Argo CD's controllers as processes of this machine, with the guide's Application.

use crate::needs;
use crate::network::Network;
use crate::pages::outline::gitops;
use crate::process::within;
use serde_json::{Value, json};
use std::fs::File;
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command};
use tempfile::TempDir;

/// The arguments of kubectl that select the Application.
pub const APPLICATION: &str = "-n $NS-argocd applications.argoproj.io $NS";

/// Stops its processes at the end. Their logs are in the project's folder.
pub struct ArgoCd {
    processes: Vec<Child>,
    scratch: TempDir,
}

impl ArgoCd {
    /// `tracking` is `label` or `annotation`.
    pub fn start(network: &Network, tracking: &str) -> Self {
        define(network, "Application");
        define(network, "AppProject");
        configure(network, tracking);

        let mut argo = Self {
            processes: Vec::new(),
            scratch: TempDir::new().unwrap(),
        };
        let redis = argo.serve(network, "redis", "redis-server --bind 127.0.0.1 --save ''");
        let argocd = format!("argocd --redis {redis} --metrics-port 0");
        let repo_server = argo.serve(
            network,
            "argocd-repo-server",
            &format!("{argocd} --disable-tls --address 127.0.0.1 --metrics-address 127.0.0.1"),
        );
        argo.spawn(
            network,
            "argocd-application-controller",
            &format!(
                "{argocd} -n {}-argocd --repo-server {repo_server} --repo-server-plaintext",
                network.name
            ),
        );
        argo
    }

    /// Starts a server on a free port, and returns its address.
    fn serve(&mut self, network: &Network, name: &str, command: &str) -> String {
        let address = TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap();
        self.spawn(
            network,
            name,
            &format!("{command} --port {}", address.port()),
        );
        within(60, || {
            TcpStream::connect(address).map_err(|error| format!("{error}: see {name}.log"))
        });
        address.to_string()
    }

    fn spawn(&mut self, network: &Network, name: &str, command: &str) {
        let programs = needs::path("FABKUBE_ARGO_CD_BIN");
        let programs = programs.display();
        let log = File::create(network.dir().join(format!("{name}.log"))).unwrap();
        let process = Command::new("bash")
            .args(["-c", &format!("exec {command} 2>&1")])
            .env(
                "PATH",
                format!("{programs}:{}", std::env::var("PATH").unwrap()),
            )
            .env("TMPDIR", self.scratch.path())
            // By default, all repo servers of a machine share one socket.
            .env("ARGOCD_ASK_PASS_SOCK", self.scratch.path().join("ask-pass"))
            .env("ARGOCD_BINARY_NAME", name)
            .env("ARGOCD_FAKE_IN_CLUSTER", "true")
            .env("ARGOCD_GPG_ENABLED", "false")
            .stdout(log)
            .spawn();
        self.processes.push(process.unwrap());
    }
}

impl Drop for ArgoCd {
    fn drop(&mut self) {
        for process in &mut self.processes {
            process.kill().ok();
            process.wait().ok();
        }
    }
}

fn create(network: &Network, object: &Value) {
    network.sh(&format!(
        "kubectl -n $NS-argocd apply --server-side -f - <<'END'\n{object}\nEND"
    ));
}

/// Defines a custom resource without a schema, unless the cluster knows it. The script `run` deletes
/// it by its label.
fn define(network: &Network, kind: &str) {
    let plural = format!("{}s", kind.to_lowercase());
    let name = format!("{plural}.argoproj.io");
    if network.try_sh(&format!("kubectl get crd {name}")).is_ok() {
        return;
    }
    let anything = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": name, "labels": {"fabkube-e2e": "argo"}},
        "spec": {
            "group": "argoproj.io", "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{
                "name": "v1alpha1", "served": true, "storage": true,
                "schema": {"openAPIV3Schema": anything},
            }],
        },
    });
    create(network, &definition);
    within(60, || network.try_sh(&format!("kubectl get {name}")));
}

fn configure(network: &Network, tracking: &str) {
    // Argo CD's own manifests exclude these kinds too. It must see all others, to prune them.
    let excluded = json!([{"kinds": ["Endpoints", "EndpointSlice", "Lease"]}]);
    network.sh(&format!(
        "kubectl create namespace $NS-argocd
        kubectl label namespace $NS-argocd $OWN
        kubectl -n $NS-argocd create secret generic argocd-secret --from-literal server.secretkey=-
        kubectl -n $NS-argocd create configmap argocd-cm \
            --from-literal application.resourceTrackingMethod={tracking} \
            --from-literal resource.exclusions='{excluded}'
        kubectl -n $NS-argocd label configmap argocd-cm app.kubernetes.io/part-of=argocd"
    ));
    let project = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "AppProject", "metadata": {"name": "default"},
        "spec": {
            "sourceRepos": ["*"], "destinations": [{"server": "*", "namespace": "*"}],
            "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
        },
    });
    create(network, &project);
}

/// Creates the guide's Application. It gets the network's name, which is the hardest case: with
/// tracking by label, Argo CD then claims the Secrets and records too.
pub fn create_application(network: &Network) {
    let mut application: Value = serde_yaml::from_str(&gitops::APPLICATION.content()).unwrap();
    application["metadata"] = json!({"name": network.name});
    application["spec"]["source"]["repoURL"] = format!("file://{}", network.dir().display()).into();
    create(network, &application);
}

pub fn application(network: &Network) -> Value {
    network.json(&format!("kubectl get {APPLICATION} -o json"))
}

pub fn patch(network: &Network, patch: &Value) {
    network.sh(&format!(
        "kubectl patch {APPLICATION} --type merge -p '{patch}'"
    ));
}

/// Lets Argo CD look at git and the cluster now, and waits until it has synced the last commit.
#[track_caller]
pub fn sync(network: &Network) {
    let commit = network.sh("git rev-parse HEAD");
    let refresh = "argocd.argoproj.io/refresh";
    patch(
        network,
        &json!({"metadata": {"annotations": {refresh: "normal"}}}),
    );
    wait(network, |application| {
        let sync = &application["status"]["sync"];
        application["metadata"]["annotations"][refresh].is_null()
            && application["operation"].is_null()
            && sync["revision"] == commit.trim()
            && sync["status"] == "Synced"
    });
}

#[track_caller]
pub fn wait(network: &Network, is_done: impl Fn(&Value) -> bool) {
    within(300, || {
        let application = application(network);
        if is_done(&application) {
            Ok(())
        } else {
            Err(application["status"].to_string())
        }
    });
}
