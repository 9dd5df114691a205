//! The scripts of `flow backup` and `flow restore` on folders, with a Kubernetes of files. Real nodes are in `conformance::backups`.

use super::{of_kind, printed};
use crate::support::{Project, files, read, write_clock, write_program};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

const CLAIM: &[&str] = &["--set", "flow.backup.claim=backups"];

/// Volumes by the names of their claims, and the store beside them.
struct Folders {
    dir: tempfile::TempDir,
}

impl Folders {
    fn new() -> Self {
        Self {
            dir: tempfile::tempdir().unwrap(),
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        let path = self.dir.path().join(name);
        std::fs::create_dir_all(&path).unwrap();
        path
    }

    /// Runs the first container of a Job; its last line, and whether it ended well.
    fn run(&self, job: &Value, own: &[(&str, &str)]) -> (String, bool) {
        let pod = &job["spec"]["template"]["spec"];
        let container = &pod["containers"][0];
        let mut command = Command::new("sh");
        command.args(["-c", container["command"][2].as_str().unwrap()]);
        for variable in container["env"].as_array().unwrap() {
            command.env(
                variable["name"].as_str().unwrap(),
                variable["value"].as_str().unwrap_or_default(),
            );
        }
        if let Some(claim) = pod["volumes"][0]["persistentVolumeClaim"]["claimName"].as_str() {
            command.env("VOLUME", self.path(claim));
        }
        // More than one part.
        command
            .env("STORE", self.path("store"))
            .env("TMPDIR", self.path("tmp"))
            .env("PART", "1")
            .envs(own.iter().copied());
        let output = command.output().unwrap();
        let said = String::from_utf8(output.stdout).unwrap();
        assert!(
            output.stderr.is_empty(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        (
            said.lines().last().unwrap_or_default()["00:00:00 ".len()..].to_owned(),
            output.status.success(),
        )
    }
}

fn named<'a>(objects: &'a [Value], name: &str) -> &'a Value {
    of_kind(objects, "Job")
        .find(|job| job["metadata"]["name"] == name)
        .unwrap_or_else(|| panic!("no Job {name}"))
}

fn said(text: &str, ended_well: bool) -> (String, bool) {
    (text.to_owned(), ended_well)
}

fn fill(volume: &Path) {
    // Nothing that `gzip` makes small: Marsaglia's xorshift.
    let next = |x: &u32| {
        let x = x ^ (x << 13);
        let x = x ^ (x >> 17);
        Some(x ^ (x << 5))
    };
    let noise: Vec<u8> = std::iter::successors(Some(1u32), next)
        .take(200_000)
        .map(|x| x as u8)
        .collect();
    for (name, bytes) in [
        ("chains/a/blockfile_000000", noise.as_slice()),
        ("index/CURRENT", b"1"),
        ("etcdraft/wal/mychannel/0.wal", b"2"),
    ] {
        std::fs::create_dir_all(volume.join(name).parent().unwrap()).unwrap();
        std::fs::write(volume.join(name), bytes).unwrap();
    }
    std::fs::create_dir(volume.join("lost+found")).unwrap();
}

#[test]
fn volumes_come_back_as_they_were_and_nothing_is_overwritten() {
    let project = Project::other_sample_with_stores("chaincode");
    let save = printed(&project, &[&["backup", "one"], CLAIM].concat());
    let restore = printed(&project, &[&["restore", "one"], CLAIM].concat());
    let asked_before = named(&save, "contracts-check-1");
    let (save, check) = (
        named(&save, "org1-peer0-save-1"),
        named(&restore, "contracts-check-1"),
    );
    let restore = named(&restore, "org1-peer0-restore-1");
    let folders = Folders::new();
    let volume = folders.path("data-org1-peer0-0");
    fill(&volume);
    let before = files(&volume);
    let missing = "stopped: backup one/orderers/data not found";
    assert_eq!(folders.run(check, &[]), said(missing, false));
    assert_eq!(
        folders.run(asked_before, &[]),
        said("the name one/org2-peer0/data is not used yet", true)
    );
    assert_eq!(
        folders.run(save, &[]),
        said("saved one/org1-peer0/data, in 4 parts", true)
    );
    assert_eq!(
        folders.run(save, &[]),
        said("saved one/org1-peer0/data already", true)
    );
    let refused = "stopped: the backup one/org1-peer0/data already exists: use another name";
    assert_eq!(
        folders.run(save, &[("RUN", "another")]),
        said(refused, false)
    );
    let theirs = [("IDENTITY", "another")];
    assert_eq!(folders.run(save, &theirs), said(refused, false));
    // It is asked before anything stops.
    assert_eq!(folders.run(asked_before, &[]), said(refused, false));

    std::fs::write(volume.join("index/CURRENT"), "newer").unwrap();
    std::fs::write(volume.join("more"), "").unwrap();
    let refused = "stopped: the backup one/org1-peer0/data is from another network, whose CAs have other keys";
    assert_eq!(folders.run(restore, &theirs), said(refused, false));
    assert!(volume.join("more").exists());
    assert_eq!(
        folders.run(restore, &[]),
        said("restored one/org1-peer0/data", true)
    );
    assert!(files(&volume) == before && volume.join("lost+found").exists());

    let part = "one/org1-peer0/data.org1-peer0-save-1.2";
    let file = folders.path("store").join(part);
    let identity = restore["spec"]["template"]["spec"]["containers"][0]["env"][3]["value"]
        .as_str()
        .unwrap();
    let asked = format!("needed one/org1-peer0/data {identity}");
    let checked = || folders.run(check, &[("BACKUPS", &asked)]);
    let is_refused = |reason: &str| {
        let (line, ended_well) = checked();
        assert!(!ended_well && line.contains(reason), "{line}");
    };
    assert_eq!(checked(), said("verified backup one/org1-peer0/data", true));
    let list = folders.path("store").join("one/org1-peer0/data");
    std::fs::write(&list, read(&list).trim_end().rsplit_once(' ').unwrap().0).unwrap();
    is_refused("its list of parts is damaged");
    let mut bytes = std::fs::read(&file).unwrap();
    bytes[0] ^= 1;
    std::fs::write(&file, &bytes).unwrap();
    is_refused(&format!("nothing was changed: {part} is damaged"));
    let damaged = format!("stopped: the volume is only partly restored: {part} is damaged");
    assert_eq!(folders.run(restore, &[]), said(&damaged, false));
    std::fs::remove_file(&file).unwrap();
    is_refused(&format!("cannot read {part}"));
    // A peer that came later has none.
    assert_eq!(
        folders.run(restore, &[("KEY", "two")]),
        said(
            "backup two not found: the node starts with an empty volume",
            true
        )
    );
    assert_eq!(files(&volume).len(), 0);
}

/// What an orderer of BFT has signed is its own; one of Raft has what all have.
#[test]
fn an_orderer_forgets_what_was_anothers_alone() {
    for (sample, job, left) in [
        ("bft", "north-orderer-restore-1", false),
        ("chaincode", "orderer-orderer0-restore-1", true),
    ] {
        let project = Project::other_sample_with_stores(sample);
        let folders = Folders::new();
        let save = printed(&project, &[&["backup", "one"], CLAIM].concat());
        let restore = printed(&project, &[&["restore", "one"], CLAIM].concat());
        let save = of_kind(&save, "Job")
            .find(|job| {
                job["metadata"]["name"]
                    .as_str()
                    .unwrap()
                    .contains("orderer")
            })
            .unwrap();
        let volume = folders.path(
            named(&restore, job)["spec"]["template"]["spec"]["volumes"][0]["persistentVolumeClaim"]
                ["claimName"]
                .as_str()
                .unwrap(),
        );
        fill(&volume);
        assert!(folders.run(save, &[]).1 && folders.run(named(&restore, job), &[]).1);
        assert!(
            volume.join("index/CURRENT").exists()
                && volume.join("etcdraft/wal/mychannel").exists() == left,
            "{sample}"
        );
    }
}

/// Jobs end as a file says, after they have run and their pods have ended once; what is done to StatefulSets and Jobs is in `log`.
const KUBECTL: &str = r#"#!/bin/sh
cd "$STATE"
shift 2
case "$1 $2" in
  'scale statefulset') echo "$3 ${4#--replicas=}" >>log ;;
  'get pod') ;;
  'get statefulset') case $* in *spec.replicas*) printf 0 ;; *) printf 1 ;; esac ;;
  'patch job') echo "$3 begins" >>log; printf '1|\n|\n1|\n' >"$3" ;;
  'get job')
    case $* in *ignore-not-found*) exit ;; esac
    if [ ! -e "$3" ]; then printf '|Suspended'; exit; fi
    if [ -s "$3" ]; then head -n 1 "$3" | tr -d '\n'; sed -i 1d "$3"; exit; fi
    if [ "$3" = "$(cat fails 2>/dev/null)" ]; then printf '|Failed'; else printf '|Complete'; fi
    ;;
  'delete job') echo "$3 goes" >>log ;;
  'create configmap') if [ -e "$3" ]; then exit 1; else echo "$4" >"$3"; fi ;;
  'get configmap') sed 's/.*=//' "$3" ;;
  'delete configmap') rm "$3" ;;
esac
"#;

/// Orderers by their hosts, each with a file of its blocks.
const CURL: &str = r#"#!/bin/sh
for word; do [ "$out" != next ] || out=$word; [ "$word" != --output ] || out=next; done
host=${word#http://}
cat "$STATE/${host%%.*}.blocks" >"${out:-/dev/stdout}"
"#;

struct Cluster {
    folders: Folders,
}

impl Cluster {
    fn new() -> Self {
        let folders = Folders::new();
        let bin = folders.path("bin");
        write_program(&bin.join("kubectl"), KUBECTL);
        write_program(&bin.join("curl"), CURL);
        write_clock(&bin, &folders.path("state"));
        let cluster = Self { folders };
        cluster.tell(
            "orderer-orderer0.blocks",
            "ledger_blockchain_height{channel=\"mychannel\"} 7\n",
        );
        cluster
    }

    fn tell(&self, file: &str, text: &str) {
        std::fs::write(self.folders.path("state").join(file), text).unwrap();
    }

    /// Runs the Job of a flow; what it said last, and what was done to the cluster.
    fn walk(&self, project: &Project, args: &[&str]) -> ((String, bool), Vec<String>) {
        let objects = printed(project, &[args, CLAIM].concat());
        let path = format!(
            "{}:{}",
            self.folders.path("bin").display(),
            std::env::var("PATH").unwrap()
        );
        let is_walk = |job: &&Value| job.to_string().contains(r#""name":"WALK""#);
        let job = of_kind(&objects, "Job").find(is_walk).unwrap();
        self.tell("log", "");
        let state = self.folders.path("state");
        let said = self.folders.run(
            job,
            &[
                ("PATH", &path),
                ("STATE", state.to_str().unwrap()),
                ("TIMEOUT", "5"),
            ],
        );
        (
            said,
            read(&state.join("log"))
                .lines()
                .map(str::to_owned)
                .collect(),
        )
    }
}

#[test]
fn nodes_start_again_whatever_happens_to_their_backup() {
    let project = Project::other_sample_with_stores("chaincode");
    let (said, done) = Cluster::new().walk(&project, &["backup", "one"]);
    assert_eq!(said, self::said("done", true));
    let round = |sets: &[&str]| -> Vec<String> {
        let each = |what: &'static str| sets.iter().map(move |set| format!("{set}{what}"));
        let jobs = |what: &'static str| {
            sets.iter().flat_map(move |set| {
                let couchdb = set
                    .contains("peer")
                    .then(|| format!("{set}-couchdb-save-1 {what}"));
                [format!("{set}-save-1 {what}")].into_iter().chain(couchdb)
            })
        };
        let copied = jobs("begins").chain(jobs("goes"));
        each(" 0").chain(copied).chain(each(" 1")).collect()
    };
    let asked = ["begins", "goes"].map(|what| format!("contracts-check-1 {what}"));
    let asked = asked.to_vec();
    let expected = [
        asked,
        round(&["org1-peer0", "org2-peer0"]),
        round(&["org1-peer1"]),
        round(&["orderer-orderer0"]),
    ]
    .concat();
    assert_eq!(done, expected);

    let cluster = Cluster::new();
    cluster.tell("fails", "org2-peer0-save-1");
    let (said, done) = cluster.walk(&project, &["backup", "one"]);
    assert!(!said.1 && done[..12] == expected[..12], "{said:?} {done:?}");
    let gone = [
        "org1-peer1-save-1 goes",
        "org1-peer1-couchdb-save-1 goes",
        "orderer-orderer0-save-1 goes",
    ];
    assert_eq!(
        done[12..],
        [&["org1-peer0 1", "org2-peer0 1"][..], &gone].concat()
    );
}

#[test]
fn an_orderer_that_lacks_blocks_is_not_saved_and_one_run_keeps_others_away() {
    let project = Project::other_sample_with_stores("bft");
    let cluster = Cluster::new();
    for (orderer, count) in [
        ("north-orderer", 6),
        ("east-orderer", 7),
        ("south-orderer", 7),
        ("west-orderer", 7),
    ] {
        cluster.tell(
            &format!("{orderer}.blocks"),
            &format!("ledger_blockchain_height{{channel=\"mychannel\"}} {count}\n"),
        );
    }
    let (said, done) = cluster.walk(&project, &["backup", "one"]);
    assert_eq!(
        said,
        self::said(
            "stopped: fabric/north-orderer: it has fewer blocks than others",
            false
        )
    );
    assert!(
        done.contains(&"red-peer0 1".to_owned()) && !done.contains(&"north-orderer 0".to_owned()),
        "{done:?}"
    );

    cluster.tell("compass-flow-backup", "--from-literal=run=another");
    let (said, done) = cluster.walk(&project, &["backup", "two"]);
    assert!(
        said.0
            .starts_with("stopped: another is still running or was killed"),
        "{said:?}"
    );
    assert!(!done.iter().any(|line| line.ends_with(" 0")), "{done:?}");
}

#[test]
fn nothing_stops_where_the_store_is_not_as_it_has_to_be_and_nothing_starts_with_half_of_one() {
    let project = Project::other_sample_with_stores("chaincode");
    let cluster = Cluster::new();
    cluster.tell("fails", "contracts-check-1");
    for direction in ["restore", "backup"] {
        let (said, done) = cluster.walk(&project, &[direction, "one"]);
        assert!(
            !said.1 && !done.iter().any(|line| line.ends_with(" 0")),
            "{said:?} {done:?}"
        );
    }
    let cluster = Cluster::new();
    cluster.tell("fails", "org1-peer0-restore-1");
    let (said, done) = cluster.walk(&project, &["restore", "one"]);
    assert!(
        !said.1
            && done.contains(&"org1-peer0 0".to_owned())
            && !done.iter().any(|line| line.ends_with(" 1")),
        "{done:?}"
    );
    let (said, _) = Cluster::new().walk(&project, &["restore", "one", "--org", "Org2"]);
    assert_eq!(said, self::said("done", true));
}
