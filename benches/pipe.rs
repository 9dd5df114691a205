//! `cargo bench --bench pipe` compares `render | kubectl apply -f -` with `apply`, for a new network
//! and for an edit of one channel. It needs a quiet cluster with the image `assets:1.0`, and
//! `FABKUBE_BENCH_NETWORKS`: a list such as `3x10,3x30`, with the numbers of orgs and channels.

#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::disallowed_methods)]

mod shared;

use std::path::PathBuf;
use std::time::Instant;
use std::{env, fs};

const APPLY: &str = "fabkube apply -q --yes --timeout 1h";
const PIPE: &str = r#"
    fabkube render -q | kubectl apply -f -
    job=job/$(kubectl -n $NS get configmap $NS-job -o 'jsonpath={.data.current}')
    kubectl -n $NS wait $job --timeout 1h --for 'jsonpath={.status.conditions[0].status}=True'
    [ "$(kubectl -n $NS get $job -o 'jsonpath={.status.failed}')" = "" ]"#;

/// Makes a Job log what it has used, with either version of cgroups. Its cgroup ends with it.
const LOG_USAGE: &str = r#"
    cd /sys/fs/cgroup
    bytes=$(cat memory.peak 2>/dev/null || cat memory/memory.max_usage_in_bytes)
    micros=$(sed -n 's/^usage_usec //p' cpu.stat 2>/dev/null || sed 's/...$//' cpuacct/cpuacct.usage)
    echo "$((micros / 1000000)) s of CPU, $((bytes / 1000000)) MB of memory""#;

/// A project with one orderer, one peer in each org, and one chaincode in all channels.
struct Network {
    folder: PathBuf,
    namespace: &'static str,
}

fn main() {
    let Ok(sizes) = env::var("FABKUBE_BENCH_NETWORKS") else {
        return println!("pipe: skipped, because FABKUBE_BENCH_NETWORKS is not set");
    };

    for size in sizes.split(',') {
        let applied = Network::create("fabric-bench-apply", size);
        let new_seconds = applied.seconds(APPLY);
        applied.edit_first_channel();
        let edit_seconds = applied.seconds(APPLY);
        applied.check_and_delete();

        let piped = Network::create("fabric-bench-pipe", size);
        piped.sh("fabkube templates eject -q job/_main.sh");
        piped.insert_after("templates/job/_main.sh", "say \"done\"", LOG_USAGE);
        println!("{size}, a new network: {}", piped.compare_pipe(new_seconds));
        piped.edit_first_channel();
        println!("{size}, an edit: {}", piped.compare_pipe(edit_seconds));
        piped.check_and_delete();
    }
}

impl Network {
    fn create(namespace: &'static str, size: &str) -> Self {
        let (orgs, channels) = size.split_once('x').unwrap();
        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(namespace);
        fs::create_dir_all(&folder).unwrap();

        let network = Self { folder, namespace };
        network.sh(&format!(
            "kubectl delete namespace $NS --ignore-not-found; find . -mindepth 1 -delete
            fabkube init -q -n $NS $(seq -f '--org Org%g' {orgs}) $(seq -f '--channel ch%g' {channels}) \
                --peers 1 --orderers 1 --database leveldb --chaincode assets=assets:1.0
            echo 'protectVolumes: false' >>values.yaml"
        ));
        network
    }

    fn sh(&self, script: &str) -> String {
        shared::sh(&self.folder, self.namespace, script)
    }

    fn seconds(&self, script: &str) -> f64 {
        let begun = Instant::now();
        self.sh(script);
        begun.elapsed().as_secs_f64()
    }

    /// Runs the pipe, and returns its figures beside the time of `apply`.
    fn compare_pipe(&self, apply_seconds: f64) -> String {
        let seconds = self.seconds(PIPE);
        let usage = self.sh("kubectl -n $NS logs -l fabkube/job --tail 1");
        format!(
            "apply {apply_seconds:.0} s, the pipe {seconds:.0} s, ratio {:.1}; its Job: {}",
            seconds / apply_seconds,
            usage.trim()
        )
    }

    fn edit_first_channel(&self) {
        let timeout = "\n      BatchTimeout: 1s";
        self.insert_after("configtx.yaml", "<<: *OrdererDefaults", timeout);
    }

    /// Inserts `addition` after the first occurrence of `marker` in a file of the project.
    fn insert_after(&self, file: &str, marker: &str, addition: &str) {
        let path = self.folder.join(file);
        let text = fs::read_to_string(&path).unwrap();
        let (before, after) = text.split_once(marker).unwrap();
        fs::write(path, [before, marker, addition, after].concat()).unwrap();
    }

    fn check_and_delete(self) {
        self.sh("fabkube plan -q --check; kubectl delete namespace $NS");
        fs::remove_dir_all(self.folder).unwrap();
    }
}
