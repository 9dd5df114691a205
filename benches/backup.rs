//! `cargo bench --bench backup` fills a network, and measures a first backup, and a second one after
//! 1% more data. It needs a cluster with the image `assets:1.0`, and `FABKUBE_BENCH_DATABASE`:
//! `leveldb` or `couchdb`. `FABKUBE_BENCH_CALLS` lists the sizes, as numbers of transactions; 1,200
//! give each node about 2 GiB.

#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::disallowed_methods)]

mod shared;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

/// A project with one peer and one orderer.
struct Network {
    folder: PathBuf,
    namespace: String,
}

fn main() {
    let Ok(database) = env::var("FABKUBE_BENCH_DATABASE") else {
        return println!("backup: skipped, because FABKUBE_BENCH_DATABASE is not set");
    };
    let sizes = env::var("FABKUBE_BENCH_CALLS").unwrap_or("300,1200".to_owned());
    let network = Network::deploy(&database);
    network.back_up("empty");

    let mut calls = 0;
    for size in sizes.split(',').map(|size| size.parse::<u64>().unwrap()) {
        calls += network.fill(size.saturating_sub(calls));
        // The first backup of each size starts with an empty store.
        network.sh("rm -r backups/*");
        network.back_up(&format!("first-{size}"));
        calls += network.fill(size / 100);
        network.back_up(&format!("second-{size}"));
        network.sh(&format!("fabkube backup verify -q second-{size}"));
    }
    network.sh("kubectl delete namespace $NS");
    fs::remove_dir_all(network.folder).unwrap();
}

impl Network {
    fn deploy(database: &str) -> Self {
        let namespace = format!("bench-backup-{database}");
        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(&namespace);
        fs::create_dir_all(&folder).unwrap();
        let network = Self { folder, namespace };
        network.sh(&format!(
            "kubectl delete namespace $NS --ignore-not-found; find . -mindepth 1 -delete
            fabkube init -q --org Org1 --peers 1 --orderers 1 --chaincode assets=assets:1.0
            printf 'namespaces: {{name: %s, create: true}}\\nprotectVolumes: false\\npeer: {{stateDatabase: {database}}}\\n' $NS >values.yaml
            fabkube apply -q --yes; mkdir backups"
        ));
        network
    }

    fn sh(&self, script: &str) -> String {
        shared::sh(&self.folder, &self.namespace, script)
    }

    /// Sends at least this many transactions of 500 kB each, and returns their number.
    fn fill(&self, calls: u64) -> u64 {
        let seconds = calls.div_ceil(2);
        self.sh(&format!(
            "fabkube bench assets Create '{{counter}}' '{{payload:500000}}' --rate 2 \
             --duration {seconds}s --yes >&2"
        ));
        seconds * 2
    }

    /// The size of the store in MiB.
    fn stored(&self) -> f64 {
        let size = self.sh("du -sk backups | cut -f 1");
        size.trim().parse::<f64>().unwrap() / 1024.0
    }

    /// Makes a backup, and prints its figures.
    fn back_up(&self, name: &str) {
        let columns = r#"jsonpath={.metadata.name} {.spec.replicas}/{.status.readyReplicas}{"\n"}"#;
        let mut watch = Command::new("kubectl")
            .args(["get", "statefulsets", "--watch", "-n", &self.namespace])
            .args(["-o", columns])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let changes = BufReader::new(watch.stdout.take().unwrap());
        let stops = thread::spawn(|| stops(changes));

        let before = self.stored();
        let begun = Instant::now();
        let mut backup = Command::new(shared::program())
            .args(["backup", "create", name])
            .current_dir(&self.folder)
            .spawn()
            .unwrap();
        let mut memory = 0;
        while backup.try_wait().unwrap().is_none() {
            memory = memory.max(peak_memory(backup.id()).unwrap_or(0));
            thread::sleep(Duration::from_millis(100));
        }
        assert!(backup.wait().unwrap().success());
        let seconds = begun.elapsed().as_secs();
        let added = self.stored() - before;

        // The StatefulSet can report a ready pod later than fabkube sees it.
        thread::sleep(Duration::from_secs(2));
        watch.kill().unwrap();
        watch.wait().unwrap();
        println!(
            "{name}: {seconds} s, {} MB of memory, adds {added:.0} MiB to {before:.0} MiB; \
             stopped: {:.0?}",
            memory / 1000,
            stops.join().unwrap()
        );
    }
}

/// Returns how long each StatefulSet was stopped, from its scaling down until its new pod is ready.
/// Each line of `changes` has the form `NAME WANTED/READY`, with the numbers of its pods.
fn stops(changes: impl BufRead) -> BTreeMap<String, Duration> {
    let mut since = BTreeMap::new();
    let mut stops = BTreeMap::new();
    for line in changes.lines().map_while(Result::ok) {
        let (name, pods) = line.split_once(' ').unwrap();
        if pods.starts_with("0/") {
            since.entry(name.to_owned()).or_insert_with(Instant::now);
        } else if pods == "1/1"
            && let Some(since) = since.get(name)
        {
            stops.insert(name.to_owned(), since.elapsed());
        }
    }
    stops
}

/// The most memory that a process has used so far, in kB. Only Linux reports it.
fn peak_memory(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let (_, rest) = status.split_once("VmHWM:")?;
    rest.split_whitespace().next()?.parse().ok()
}
