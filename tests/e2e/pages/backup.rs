//! docs/guides/backup.md.

use super::Project;
use super::outline::backup;
use super::procedures::script;
use crate::needs;
use crate::page::Step;
use crate::process::within;
use serde_json::json;
use std::net::{IpAddr, Ipv4Addr, TcpListener, TcpStream, UdpSocket};
use std::process::{Child, Command};
use std::time::Instant;

pub fn long_backup() {
    needs::program("rclone");
    let mut project = Project::smallest("backup");
    let [settings, commit, deploy, back_up] = backup::BACK_UP.steps();
    prepare_repository(&mut project, &settings);
    let _server = S3Server::start(&mut project);
    project.procedure([&commit, &deploy, &back_up]);
    project.going_back(|project| {
        project.sh(LOSE_THE_NAMESPACE);
        project.sh(LOSE_THE_LAPTOP);
        project.follow(&backup::RESTORE.steps());
        let label = project.label.clone();
        project.sh(&format!("kubectl label namespace $NS {label}"));
    });

    switch_to_a_claim(&mut project);
    move_to_other_volumes(&mut project);
    project.finish();
}

/// A pipeline replaces a lost cluster, and the CronJob of the empty network runs before anybody
/// restores the ledgers.
pub fn long_an_empty_network_keeps_the_real_backup() {
    needs::program("rclone");
    let [settings, commit, deploy, _] = backup::BACK_UP.steps();
    let [clone, list, restore] = backup::RESTORE.steps();
    let mut project = Project::init("disaster", "--orderers 1 --peers 1");
    // Unlike in the other tests, the peer waits for private data as long as Fabric's default says.
    project.edit("values.yaml", |values| values["peer"]["config"] = json!({}));
    prepare_repository(&mut project, &settings);
    let _server = S3Server::start_for_cron_job(&mut project);
    project.set("backup: {keep: 1}");
    project.sh("fabkube render >/dev/null");
    project.follow([&commit, &deploy]);
    project.write();
    project.with_calls("hide deals load", |project| run_cron_job(project, "real"));
    let real_backup = scheduled_backups(&project).remove(0);

    project.sh(LOSE_THE_NAMESPACE);
    let namespace = project.name();
    project.add_namespace(&namespace);
    project.follow([&deploy]);
    run_cron_job(&mut project, "empty-1");
    run_cron_job(&mut project, "empty-2");
    let kept_backups = scheduled_backups(&project);
    assert!(kept_backups.contains(&real_backup), "{kept_backups:?}");
    assert_eq!(kept_backups.len(), 2, "{kept_backups:?}");

    project.sh(LOSE_THE_LAPTOP);
    project.follow([&clone, &list]);
    let start = Instant::now();
    let output = project.sh(&script(&restore).replace("friday", &real_backup));
    eprintln!("{output}restored after {:.0?}", start.elapsed());
    project.read();
    project.expect("store reveal deals load1", "Ada\n");
    // The short wait for private data must have ended with the restore.
    project.sh("fabkube plan --check");
    project.finish();
}

const LOSE_THE_NAMESPACE: &str =
    "delete_namespaces $NS; kubectl delete namespace $NS --ignore-not-found --timeout 3m";

/// Leaves an empty folder. The personal key and the variables come from a password manager.
const LOSE_THE_LAPTOP: &str = "cd ..; rm -rf ${NS:?}; mkdir $NS; cd $NS";

/// Sets up what the page expects its reader to have, and follows its `settings`.
fn prepare_repository(project: &mut Project, settings: &Step) {
    project.sh(
        "FABKUBE_S3_ACCESS_KEY_ID=ada FABKUBE_S3_SECRET_ACCESS_KEY=lovelace REPOSITORY=$PWD.git
        ssh-keygen -q -t ed25519 -N '' -f ~/me.key; ME=$(cat ~/me.key.pub)
        git init --bare --initial-branch main $REPOSITORY
        git init --initial-branch main; git remote add origin $REPOSITORY
        git config push.default current
        git config user.name Ada; git config user.email ada@example.com",
    );
    project.follow([settings]);
    // The page's own schedule could start a backup in the middle of a nightly test.
    project.set("backup: {schedule: '@yearly'}");
}

/// Runs the CronJob once, as a Job of this name, which must succeed.
#[track_caller]
fn run_cron_job(project: &mut Project, job: &str) {
    project.sh(&format!(
        "kubectl -n $NS create job {job} --from cronjob/$NS-backup
        kubectl -n $NS wait job {job} --for condition=Complete --timeout 7m"
    ));
}

fn scheduled_backups(project: &Project) -> Vec<String> {
    project
        .stdout("fabkube backup list | grep -o '^scheduled-[^ ]*'")
        .unwrap()
        .lines()
        .map(str::to_owned)
        .collect()
}

fn switch_to_a_claim(project: &mut Project) {
    project.create(&json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }));
    project.write();
    project.edit("values.yaml", |values| values["backup"]["s3"] = json!({}));
    project.follow(&backup::CHOOSE_STORE.steps());
    project.check();

    run_cron_job(project, "nightly");
    project.going_back(|project| {
        let backup = scheduled_backups(project).remove(0);
        project.sh(&format!("fabkube backup restore {backup}"));
    });
}

/// The store is a claim in the same namespace, which `destroy` must keep.
fn move_to_other_volumes(project: &mut Project) {
    let classes = project.json("kubectl get storageclasses -o json");
    let provisioner = classes["items"][0]["provisioner"].as_str();
    project.create(&json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": provisioner.unwrap_or("kubernetes.io/no-provisioner"),
        "volumeBindingMode": "WaitForFirstConsumer",
    }));
    project.procedure(&backup::OTHER_VOLUMES.steps());
    let claim = project.json("kubectl -n $NS get pvc data-orderer-orderer0-0 -o json");
    assert_eq!(claim["spec"]["storageClassName"], "fast");
    project.sh("kubectl delete storageclass fast");
}

pub fn long_couchdb_in_s3_and_an_interrupted_restore() {
    needs::program("rclone");
    let mut project = Project::init("s3", "--orderers 1 --peers 1");
    project.set("peer: {stateDatabase: couchdb}");
    let _server = S3Server::start(&mut project);
    project.deploy();
    project.sh(S3_SECRET);

    project.write();
    project.sh("fabkube backup create friday");
    project.check();
    project.sh("find ../bucket/backups -name '*.age' | grep -c parts=; [ ! -e backups ]");
    project.going_back(|project| {
        kill_a_restore(project);
        let refusal = project.try_sh("fabkube apply").unwrap_err();
        assert!(refusal.contains("`fabkube backup restore"), "{refusal}");
        project.sh("fabkube backup restore friday; fabkube apply");
    });
    project.finish();
}

/// Kills it as soon as it has begun to replace the peer's volume.
fn kill_a_restore(project: &mut Project) {
    // `env` starts the program itself, and not the shell's function.
    project.sh_verbatim(
        r"env fabkube backup restore friday --yes >../restore.log 2>&1 &
        for _ in $(seq 1200); do
          if grep -q 'restoring.*org1-peer0' ../restore.log; then break; fi
          sleep 0.1
        done
        kill -9 $!
        kubectl -n $NS get configmap $NS-restore",
    );
}

pub const S3_SECRET: &str = "kubectl -n $NS create secret generic s3 --from-literal accessKeyId=ada --from-literal secretAccessKey=lovelace";

/// Serves the folder `bucket` beside the project, until it is dropped.
pub struct S3Server(Child);

impl S3Server {
    /// Also makes it the project's store, with the credentials in the Secret of [`S3_SECRET`].
    pub fn start(project: &mut Project) -> Self {
        Self::start_at(project, Ipv4Addr::LOCALHOST.into())
    }

    /// Stays on loopback if the cluster runs on this machine, whose network the CronJob then uses.
    /// The pods of kind reach this machine at the address from which it reaches theirs.
    fn start_for_cron_job(project: &mut Project) -> Self {
        let machine: IpAddr = project.machine().parse().unwrap();
        // Connecting a UDP socket selects that address, and sends nothing.
        let probe = UdpSocket::bind("0.0.0.0:0").unwrap();
        probe.connect((machine, 9)).unwrap();
        let own_ip = probe.local_addr().unwrap().ip();
        if own_ip != machine {
            return Self::start_at(project, own_ip);
        }

        let pod = json!({"spec": {"hostNetwork": true, "dnsPolicy": "ClusterFirstWithHostNet"}});
        let patch = json!({"spec": {"jobTemplate": {"spec": {"template": pod}}}});
        let patches = json!([{"target": {"kind": "CronJob"}, "patch": patch.to_string()}]);
        project.set(&json!({ "patches": patches }).to_string());
        Self::start(project)
    }

    fn start_at(project: &mut Project, ip: IpAddr) -> Self {
        let folder = project.dir().with_file_name("bucket");
        std::fs::create_dir_all(folder.join("backups")).unwrap();
        let address = TcpListener::bind((ip, 0)).unwrap().local_addr().unwrap();
        let process = Command::new("rclone")
            .args([
                "serve",
                "s3",
                "--quiet",
                "--auth-key",
                "ada,lovelace",
                "--addr",
            ])
            .arg(address.to_string())
            .arg(folder)
            .spawn();
        let server = Self(process.unwrap());
        within(60, || {
            TcpStream::connect(address).map_err(|error| error.to_string())
        });
        project.set(&format!(
            "backup: {{s3: {{url: 'http://{address}/backups', secret: s3}}}}"
        ));
        server
    }
}

impl Drop for S3Server {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}
