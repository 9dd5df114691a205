//! The project of a test: a folder, a terminal in it, and namespaces in the cluster.

use crate::page::{Action, Step, Terminal};
use crate::process::{lock_ports, program, run, search_path, timed, within, write_admin_script};
use serde_json::Value;
use std::cell::Cell;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Limits the time of each command: `status --wait` and `apply` stop if a pod cannot run, but may
/// otherwise wait much longer. Before a plain `apply` or pipe, it compares `diff` with `plan`.
const WRAPPER: &str = r#"fabkube() {
  local deploys='^(apply|render)( -e [a-z]+)?( --(yes|frozen|allow-destructive))*$' environment
  if [[ ($1 == apply || -p /dev/stdout) && $* =~ $deploys ]]; then
    environment=${BASH_REMATCH[2]}
    compare check $environment >/dev/null &&
      fabkube_in_time "$@" && compare remember $environment
  else
    fabkube_in_time "$@"
  fi
}
fabkube_in_time() {
  local status=0
  timeout --foreground 8m fabkube "$@" || status=$?
  ((status != 124)) || echo 'fabkube has not ended in time' >&2
  return $status
}"#;

/// The file in a test's folder in which `tests/e2e/compare` lists its results.
const COMPARISONS: &str = "comparisons";

thread_local! {
    /// How often `diff` and `plan` have agreed, in the finished projects of this thread's test.
    pub static AGREEMENTS: Cell<usize> = const { Cell::new(0) };
}

/// `delete_namespaces` is like `kubectl delete namespace`, but does not wait, and also deletes
/// protected volume claims and held pods. `unprotect` takes the finalizer from the claims of a
/// namespace.
const DELETE_NAMESPACES: &str = r#"delete_namespaces() {
  local namespace
  for namespace in $(kubectl get namespace "$@" --ignore-not-found -o name); do
    kubectl delete $namespace --wait=false
    kubectl -n ${namespace#*/} delete pvc --all --wait=false
    unprotect ${namespace#*/}
    for pod in $(kubectl -n ${namespace#*/} get pods -o 'jsonpath={.items[?(@.metadata.finalizers)].metadata.name}'); do
      kubectl -n ${namespace#*/} patch pod $pod --type merge -p '{"metadata": {"finalizers": []}}' || true
    done
  done
}
unprotect() {
  local claim
  for claim in $(kubectl -n $1 get pvc -o name); do
    kubectl -n $1 patch $claim -p \
      '{"metadata": {"$deleteFromPrimitiveList/finalizers": ["fabkube/run-fabkube-status-to-rescue-or-delete"]}}' || true
  done
}"#;

/// kubectl computes the same patches from its built-in types, and then a pipe over a running network
/// costs one second of CPU instead of seven. Go programs also start faster with fewer collections.
const FAST_KUBECTL: &str = r#"GOGC=400
kubectl() {
  if [[ $1 == apply ]]; then set -- "$@" --openapi-patch=false; fi
  # A page ends this command by its process ID.
  if [[ " $* " == *' port-forward '* ]]; then exec kubectl "$@"; fi
  command kubectl "$@"
}"#;

/// What a reader puts in place of the pages' examples, and answers to questions.
const REPLACEMENTS: &[(&str, &str)] = &[
    ("NAMESPACE", "$NS"),
    ("sample-operator", "$NS-operator"),
    ("5d41402abc4b", "$TRANSACTION"),
    ("fabkube bench", "fabkube bench --yes"),
    ("fabkube apply", "fabkube apply --yes $CONSENT"),
    ("fabkube repair", "fabkube repair --yes $CONSENT"),
    ("fabkube backup restore", "fabkube backup restore --yes"),
    ("fabkube destroy", "fabkube destroy --yes"),
    ("--delete-volumes", "--delete-volumes --confirm $NS"),
];

/// A project whose owner has an empty home folder, and a copy of the kubeconfig. Its folder and its
/// namespaces are deleted at the end. A failed test keeps its folder, and also its namespaces unless
/// it runs in a part.
pub struct Project {
    pub terminal: Terminal,
    /// Contains the project, the kubeconfig and the clones of CI.
    pub folder: PathBuf,
    /// Marks the namespaces that this test has created.
    pub label: String,
    /// The keys that the ledger must have.
    pub keys: Vec<String>,
}

impl Project {
    /// The pages choose the namespaces, so one may be somebody else's. Creating it then fails.
    pub fn new(name: &str, namespaces: &str) -> Self {
        crate::needs::cluster();
        let folder = std::env::temp_dir().join(format!("fabkube/e2e-{name}"));
        fs::remove_dir_all(&folder).ok();
        let label = format!("fabkube-e2e={name}");
        let mut terminal = open_terminal(&folder.join("reader"));
        let script = format!(
            "{DELETE_NAMESPACES}
            (umask 077; kubectl config view --minify --flatten >../kubeconfig)
            KUBECONFIG=$(realpath ../kubeconfig) COMPARISONS=$(realpath ..)/{COMPARISONS}
            # In this context, fabkube leaves the delivery of images to Docker, or to its stand-in.
            context=$(kubectl config current-context)
            if [[ $FABKUBE_PACK && $context != docker-desktop ]]; then
              kubectl config rename-context \"$context\" docker-desktop
            fi
            delete_namespaces -l {label}; kubectl delete namespace -l {label}
            for namespace in {namespaces}; do
              # A page may have created a test's namespace again, without the label.
              if [[ $namespace == e2e-* ]]; then
                delete_namespaces $namespace; kubectl delete namespace $namespace --ignore-not-found
              fi
              kubectl create namespace $namespace
              kubectl label namespace $namespace {label}
            done"
        );
        if let Err(output) = terminal.run(&script) {
            panic!("the pages need these namespaces for themselves: {namespaces}\n{output}");
        }
        Self {
            terminal,
            folder,
            label,
            keys: Vec::new(),
        }
    }

    pub fn dir(&self) -> &Path {
        &self.terminal.dir
    }

    /// Runs commands as if a page had them. Both results contain stdout and stderr.
    pub fn try_sh(&mut self, script: &str) -> Result<String, String> {
        let typed = format!("{WRAPPER}\n{}", as_typed(script));
        timed(script, || self.terminal.run(&typed))
    }

    #[track_caller]
    pub fn sh(&mut self, script: &str) -> String {
        self.sh_verbatim(&as_typed(script))
    }

    /// Runs a command that must refuse, and not just fail. Returns its output.
    #[track_caller]
    pub fn refused(&mut self, command: &str) -> String {
        self.sh(&format!("code=0; {command} 2>&1 || code=$?; [ $code = 1 ]"))
    }

    /// Runs commands without the [`REPLACEMENTS`].
    #[track_caller]
    pub fn sh_verbatim(&mut self, script: &str) -> String {
        sh(&mut self.terminal, script)
    }

    /// Runs commands in a subshell. Returns their stdout, or else all of their output.
    pub fn stdout(&self, script: &str) -> Result<String, String> {
        timed(script, || run(&mut self.terminal.subshell(script)))
            .map_err(|output| format!("{script}: {output}"))
    }

    /// The stdout of commands that print JSON.
    #[track_caller]
    pub fn json(&self, script: &str) -> Value {
        serde_json::from_str(&self.stdout(&as_typed(script)).unwrap()).unwrap()
    }

    /// Edits the data of a YAML file, which loses its comments.
    pub fn edit(&self, file: &str, change: impl FnOnce(&mut Value)) {
        let path = self.dir().join(file);
        let mut content = serde_yaml::from_slice(&fs::read(&path).unwrap()).unwrap();
        change(&mut content);
        fs::write(path, serde_yaml::to_string(&content).unwrap()).unwrap();
    }

    #[track_caller]
    pub fn bytes(&self, file: &str) -> Vec<u8> {
        fs::read(self.dir().join(file)).expect(file)
    }

    #[track_caller]
    pub fn replace(&self, file: &str, old: &str, new: &str) {
        let path = self.dir().join(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(old), "{file} lacks `{old}`");
        fs::write(path, text.replace(old, new)).unwrap();
    }

    pub fn follow_verbatim(&mut self, step: &Step) {
        match &step.action {
            Action::Run {
                script,
                shown: None,
            } => self.sh_verbatim(script),
            _ => self.terminal.follow(step),
        };
    }

    /// Runs Fabric's programs as an administrator, outside the project. Returns their stdout.
    pub fn as_admin(&self, options: &str, commands: &str) -> Result<String, String> {
        self.as_admin_in(&self.folder, options, commands)
    }

    /// Runs Fabric's programs as an administrator, in a folder to which they may write.
    pub fn as_admin_in(
        &self,
        folder: &Path,
        options: &str,
        commands: &str,
    ) -> Result<String, String> {
        let _ports = lock_ports();
        write_admin_script(folder, commands);
        let connect = "connect --user Admin -- bash -euo pipefail commands";
        self.stdout(&format!(
            "cd '{}'; fabkube -C '{}' {options} {connect}",
            folder.display(),
            self.dir().display()
        ))
    }

    /// The group `/Channel` of a running channel. `options` are those of fabkube.
    #[track_caller]
    pub fn channel_config(&self, options: &str, channel: &str) -> Value {
        let commands = format!(
            "peer channel fetch config config.block -c {channel} $ORDERER
            configtxlator proto_decode --type common.Block <config.block"
        );
        // After a long outage of an orderer, its leader may dial it only every two minutes.
        let block = within(150, || self.as_admin(options, &commands));
        let mut block: Value = serde_json::from_str(&block).unwrap();
        block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"].take()
    }

    /// The UIDs of the pods of peers and orderers in the network `$NS`.
    pub fn pods(&self) -> Vec<String> {
        let selector = "app.kubernetes.io/part-of=$NS,statefulset.kubernetes.io/pod-name";
        let list = self.json(&format!("kubectl get pods -A -l {selector} -o json"));
        let pods = list["items"].as_array().unwrap();
        assert!(!pods.is_empty(), "no pod has {selector}");
        pods.iter()
            .map(|pod| pod["metadata"]["uid"].as_str().unwrap().to_owned())
            .collect()
    }

    /// How often `diff` and `plan` have agreed so far.
    pub fn agreements(&self) -> usize {
        let lines = self.comparisons();
        lines
            .lines()
            .filter(|line| line.starts_with("compared"))
            .count()
    }

    fn comparisons(&self) -> String {
        fs::read_to_string(self.folder.join(COMPARISONS)).unwrap_or_default()
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        let comparisons = self.comparisons();
        for line in comparisons.lines() {
            eprintln!("diff: {line}");
        }
        if !std::thread::panicking() {
            let failure = comparisons.lines().find(|line| line.starts_with("failed"));
            assert_eq!(failure, None);
            AGREEMENTS.set(AGREEMENTS.get() + self.agreements());
            self.sh_verbatim(&format!("delete_namespaces -l {}", self.label));
            fs::remove_dir_all(&self.folder).unwrap();
        } else if crate::parts::is_selected() {
            // A network that kept running would take the processors from all later tests.
            let (label, folder) = (&self.label, self.folder.display());
            let script = format!(
                "for namespace in $(kubectl get namespaces -l {label} -o name); do
                  timeout 2m kubectl cluster-info dump --namespaces ${{namespace#*/}} --output-directory '{folder}/cluster' || true
                done
                delete_namespaces -l {label}"
            );
            if let Err(output) = self.stdout(&script) {
                eprintln!("{output}");
            }
        }
    }
}

/// A script of a page, with the [`REPLACEMENTS`].
pub fn as_typed(script: &str) -> String {
    let mut script = script.to_owned();
    for (old, new) in REPLACEMENTS {
        script = script.replace(old, new);
    }
    script
}

pub fn open_terminal(folder: &Path) -> Terminal {
    fs::create_dir_all(folder).unwrap();
    let mut terminal = Terminal::new(folder, &program());
    terminal.stand_in("compare", include_str!("compare"));
    // The first folder in `PATH` has the terminal's stand-ins.
    let mut variables = format!(
        "PATH=${{PATH%%:*}}:'{}'
        GIT_AUTHOR_NAME=Ada GIT_COMMITTER_NAME=Ada EMAIL=ada@example.com
        XDG_CONFIG_HOME=~/.config XDG_CACHE_HOME=~/.cache
        {FAST_KUBECTL}\n",
        search_path()
    );
    if std::env::var_os("FABKUBE_PACK").is_some() {
        terminal.stand_in("docker", include_str!("standin/docker"));
        // In an empty home folder, Go would download and compile all modules again.
        for name in ["GOCACHE", "GOMODCACHE", "GOENV"] {
            let value = run(Command::new("go").args(["env", name])).unwrap();
            variables += &format!("{name}='{}'\n", value.trim());
        }
    }
    sh(&mut terminal, &variables);
    terminal
}

#[track_caller]
pub fn sh(terminal: &mut Terminal, script: &str) -> String {
    match timed(script, || terminal.run(&format!("{WRAPPER}\n{script}"))) {
        Ok(output) => output,
        Err(output) => panic!("`{script}` failed in {}:\n{output}", terminal.dir.display()),
    }
}
