//! A terminal in which a test follows pages, with a cluster and namespaces of its own.

use crate::network::{lock_ports, program, run, search_path, write_admin_script};
use crate::page::{Action, Step, Terminal};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

/// `status --wait` and `apply` stop if a pod cannot run, but may otherwise wait much longer.
const TIME_LIMIT: &str = r#"fabkube() { timeout --foreground 8m fabkube "$@"; }"#;

/// Somebody with an empty home folder, and a copy of the kubeconfig.
pub struct Reader {
    pub terminal: Terminal,
    /// Contains the project, the kubeconfig and the clones of CI.
    pub folder: PathBuf,
    /// Marks the namespaces that this test has created.
    pub label: String,
}

impl Reader {
    /// The pages choose the namespaces, so one may be somebody else's. Creating it then fails.
    pub fn new(name: &str, namespaces: &str) -> Self {
        crate::needs::cluster();
        let folder = std::env::temp_dir().join(format!("fabkube/e2e-{name}"));
        fs::remove_dir_all(&folder).ok();
        let label = format!("fabkube-e2e={name}");
        let mut terminal = open_terminal(&folder.join("reader"));
        let script = format!(
            "(umask 077; kubectl config view --minify --flatten >../kubeconfig)
            KUBECONFIG=$(realpath ../kubeconfig)
            # In this context, fabkube leaves the delivery of images to Docker, or to its stand-in.
            context=$(kubectl config current-context)
            if [[ $FABKUBE_PACK && $context != docker-desktop ]]; then
              kubectl config rename-context \"$context\" docker-desktop
            fi
            kubectl delete namespace -l {label}
            for namespace in {namespaces}; do
              # A page may have created a test's namespace again, without the label.
              [[ $namespace != e2e-* ]] || kubectl delete namespace $namespace --ignore-not-found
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
        }
    }

    pub fn clean_up(mut self) {
        self.sh(&format!(
            "kubectl delete namespace -l {} --wait=false",
            self.label
        ));
        fs::remove_dir_all(&self.folder).unwrap();
    }

    pub fn try_sh(&mut self, script: &str) -> Result<String, String> {
        self.terminal.run(&format!("{TIME_LIMIT}\n{script}"))
    }

    #[track_caller]
    pub fn sh(&mut self, script: &str) -> String {
        sh(&mut self.terminal, script)
    }

    pub fn follow(&mut self, step: &Step) {
        let start = Instant::now();
        match &step.action {
            Action::Run {
                script,
                shown: None,
            } => self.sh(script),
            _ => self.terminal.follow(step),
        };
        eprintln!("{}: done after {:.0?}", step.place, start.elapsed());
    }

    /// Runs Fabric's programs as an administrator, outside the project. Returns their stdout.
    pub fn as_admin(&mut self, options: &str, commands: &str) -> Result<String, String> {
        let _ports = lock_ports();
        write_admin_script(&self.folder, commands);
        // configtxlator opens its stdout again, which would truncate a file.
        self.terminal.run(&format!(
            "(cd '{}'; fabkube -C \"$OLDPWD\" {options} connect --user Admin -- bash -euo pipefail commands | cat >answer)",
            self.folder.display()
        ))?;
        Ok(fs::read_to_string(self.folder.join("answer")).unwrap())
    }
}

pub fn open_terminal(folder: &Path) -> Terminal {
    fs::create_dir_all(folder).unwrap();
    let mut terminal = Terminal::new(folder, &program());
    // The first folder in `PATH` has the terminal's stand-ins.
    let mut variables = format!(
        "PATH=${{PATH%%:*}}:'{}'
        XDG_CONFIG_HOME=~/.config XDG_CACHE_HOME=~/.cache\n",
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
    match terminal.run(&format!("{TIME_LIMIT}\n{script}")) {
        Ok(output) => output,
        Err(output) => panic!("`{script}` failed in {}:\n{output}", terminal.dir.display()),
    }
}
