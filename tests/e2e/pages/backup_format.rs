//! docs/internals/backup-format.md: backups that share their parts.

use super::Project;
use super::backup::{S3_SECRET, S3Server};
use super::damage::{await_damage, in_volume};
use super::outline::backup_format;
use crate::needs;

pub fn long_five_backups_in_a_folder() {
    needs::program("age");
    let mut project = with_couchdb("pool");
    project.deploy();
    five_backups(&mut project);
    damage_and_repair_the_store(&mut project);
    recover_without_fabkube(&mut project);
    project.sh("for name in two three four five six; do fabkube backup delete --yes $name; done");
    assert_eq!(project.sh("find backups -path '*parts=*'"), "");
    project.finish();
}

pub fn long_five_backups_in_s3() {
    needs::program("rclone");
    let mut project = with_couchdb("pool-s3");
    let _server = S3Server::start(&mut project);
    project.deploy();
    project.sh(S3_SECRET);
    five_backups(&mut project);
    project.finish();
}

fn with_couchdb(name: &str) -> Project {
    let mut project = Project::init(name, "--orderers 1 --peers 1");
    project.set("peer: {stateDatabase: couchdb}");
    project
}

/// Makes five backups under load, with events in between that rewrite files. Then deletes the
/// oldest, and restores each of the others.
fn five_backups(project: &mut Project) {
    let mut back_up = |name: &str, before: fn(&mut Project)| {
        project.write();
        before(project);
        project.with_client(|project| drop(project.sh(&format!("fabkube backup create {name}"))));
    };
    back_up("one", |_| {});
    back_up("two", kill_a_backup);
    back_up("three", repair_the_peer);
    back_up("four", compact_couchdb);
    back_up("five", tear_the_raft_log);
    project.write();
    project.sh("fabkube backup delete --yes one");

    for name in ["five", "four", "three", "two"] {
        let late = project.keys.pop().unwrap();
        project.sh(&format!("fabkube backup restore {name}; fabkube apply"));
        project.read();
        project.expect(
            &format!("store get {late}; store reveal deals {late}"),
            "\n\n",
        );
    }
}

/// Kills the backup `two` when it has stopped the peer. `apply` must start that again.
fn kill_a_backup(project: &mut Project) {
    // `env` starts the program itself, and not the shell's function.
    project.sh_verbatim(
        r"env fabkube backup create two >../backup.log 2>&1 &
        for _ in $(seq 2400); do
          if grep -q 'latest files of data-org1-peer0' ../backup.log; then break; fi
          sleep 0.05
        done
        kill -9 $!
        fabkube backup list | grep '^two .*incomplete'",
    );
    project.sh("fabkube apply");
}

fn repair_the_peer(project: &mut Project) {
    let truncate = "truncate -s 9 $(find . -path '*/index/MANIFEST-*')";
    in_volume(project, "org1-peer0", truncate);
    await_damage(project);
    project.sh("fabkube repair");
    project.check();
}

/// Compacts the chaincode's database, which replaces its files.
fn compact_couchdb(project: &mut Project) {
    let request = r#"
        login=$(printf %s "$COUCHDB_USER:$COUCHDB_PASSWORD" | base64 -w 0)
        exec 3<>/dev/tcp/127.0.0.1/5984
        printf '%s\r\n' 'POST /mychannel_store/_compact HTTP/1.0' "Authorization: Basic $login" \
            'Content-Type: application/json' 'Content-Length: 0' '' >&3
        head -n 1 <&3"#;
    let answer = project.sh(&format!(
        "timeout 60 kubectl -n $NS exec org1-peer0-0 -c couchdb -- bash -ec \"$(cat <<'END'{request}\nEND\n)\""
    ));
    assert!(answer.contains(" 202 "), "{answer}");
}

/// Leaves the orderer's Raft log as an exit in the middle of a write does, which the stop for a
/// backup can cause. The orderer must start again without a repair.
fn tear_the_raft_log(project: &mut Project) {
    // Each record is padded to 8 bytes. The new one announces 1,024 bytes, and has only its start.
    let append = r"log=$(ls etcdraft/wal/mychannel/*.wal) end=0
        while length=$(od -An -tu4 -j $end -N 4 $log); [ $length -gt 0 ]; do
          end=$((end + 8 + (length + 7) / 8 * 8))
        done
        printf '\0\4\0\0\0\0\0\0\10\2\20\1\32\371\7half' | dd of=$log bs=1 seek=$end conv=notrunc";
    in_volume(project, "orderer-orderer0", append);
    project.check();
    project.sh("timeout 60 kubectl -n $NS logs orderer-orderer0-0 | grep half-written");
}

/// A restore refuses damaged parts before it stops a node, and the next backup does not reuse them.
fn damage_and_repair_the_store(project: &mut Project) {
    let pods = project.pods();
    project.sh("truncate -s -1 backups/parts=*/*.age");
    let refusal = project.try_sh("fabkube backup restore two").unwrap_err();
    assert!(refusal.contains("FK0767"), "{refusal}");
    assert_eq!(project.pods(), pods);
    project.sh("fabkube backup create six; fabkube backup verify six");
}

/// Runs the page's script, and compares the blocks with those of the peer.
fn recover_without_fabkube(project: &mut Project) {
    let script = backup_format::RECOVERY.content();
    std::fs::write(project.dir().with_file_name("recover"), script).unwrap();
    let blocks = "ledgersData/chains/chains/mychannel/blockfile_000000";
    project.sh(&format!(
        "project=$PWD; mkdir ../volume
        (cd ../volume; bash ../recover $project/backups/six $project/crypto-config/backup.key 0)
        timeout 60 kubectl -n $NS exec org1-peer0-0 -c peer -- cat /var/hyperledger/production/{blocks} |
            cmp - ../volume/{blocks}"
    ));
}
