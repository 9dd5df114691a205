//! The shell scripts among the templates.

use crate::support::{Project, root};
use fabkube_render::{Template, Templates};
use std::process::Command;

fn scripts() -> Vec<Template> {
    let templates = Templates::built_in();
    let scripts: Vec<_> = templates
        .iter()
        .filter(|file| file.is_script())
        .cloned()
        .collect();
    assert!(scripts.len() > 10);
    scripts
}

fn text(name: &str) -> String {
    std::fs::read_to_string(root().join("templates").join(name)).unwrap()
}

#[test]
#[ignore = "needs shellcheck"]
fn scripts_are_clean_with_shellcheck() {
    let folder = Project::copy_of(&root().join("templates"));
    folder.write(".shellcheckrc", "shell=sh\n");
    let mut others: Vec<_> = scripts().into_iter().map(|script| script.name).collect();
    others.retain(|name| !name.starts_with("job/"));
    let of_job = "-x -a -s bash -e SC2016,SC2153 job/_main.sh job/_start.sh";
    for arguments in [&others.join(" "), of_job] {
        folder.execute(Command::new("shellcheck").args(arguments.split(' ')));
    }
}

/// Flux replaces `${name}`, Kubernetes replaces `$(NAME)`, and both replace `$$`.
#[test]
fn kubernetes_and_flux_find_nothing_to_substitute() {
    for Template { name, text, .. } in scripts() {
        // These are in a ConfigMap, so they are not part of a command.
        if name.starts_with("job/") && name != "job/_start.sh" {
            continue;
        }
        assert!(!text.contains("${") && !text.contains("$$"), "{name}");
        for rest in text.split("$(").skip(1) {
            if let Some((command, _)) = rest.split_once(')') {
                assert!(command.contains(' '), "{name}: $({command})");
            }
        }
    }
}

#[test]
fn a_users_script_is_inserted_without_comments_and_without_jinja() {
    let project = Project::sample_with_stores();
    project.write("own/peer/_start.sh", "# a remark\necho '{{'\n");
    let manifests = project
        .run(&["render", "--frozen", "--templates", "own"])
        .ok()
        .stdout;
    assert!(manifests.contains(" echo '{{'\n") && !manifests.contains("a remark"));
}

/// Runs a script in a folder after `stubs`, which replace programs, and returns its output.
fn run(folder: &Project, stubs: &str, name: &str, arguments: &[&str]) -> String {
    let script = format!("{stubs}\n{}", text(name))
        .replace(". ./_open-files.sh", &text("_open-files.sh"))
        .replace(". ./_ledgers.sh", &text("_ledgers.sh"))
        .replace(". ./peer/_purges.sh", &text("peer/_purges.sh"))
        // `exec` cannot call a function.
        .replace("\nexec peer", "\npeer");
    let output = Command::new("sh")
        .args(["-c", &script, "sh"])
        .args(arguments)
        .current_dir(folder.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_limit_of_open_files_rises_as_far_as_it_may_and_never_falls() {
    let stub = "trap 'echo $soft' EXIT
        ulimit() {
          case $1:$2 in
            -Sn:) echo $soft ;;
            -Hn:) echo $hard ;;
            *) [ $2 -le $hard ] && soft=$2 ;;
          esac
        }";
    for (before, after) in [
        ("soft=1024 hard=524288", "65536\n"),
        ("soft=1024 hard=4096", "4096\n"),
        ("soft=1048576 hard=1048576", "1048576\n"),
        ("soft=unlimited hard=unlimited", "unlimited\n"),
    ] {
        let stubs = format!("{before}; {stub}");
        assert_eq!(run(&Project::empty(), &stubs, "_open-files.sh", &[]), after);
    }
}

/// Returns the commands that a peer runs, or why it does not start.
fn start_peer(volume: &Project, steps: &str) -> String {
    let mut arguments = vec![".", "rebuild", "unjoin"];
    arguments.extend(steps.split(' '));
    let stubs = "peer() { shift; echo $*; }; trap 'exit 0' EXIT";
    run(volume, stubs, "peer/_start.sh", &arguments)
}

#[test]
fn a_peer_rebuilds_and_leaves_channels_only_when_it_must() {
    let volume = Project::empty();
    let start = |steps| start_peer(&volume, steps);
    assert_eq!(start("couchdb rebuild"), "rebuild-dbs\nstart\n");
    volume.write("ledgersData/chains/chains/trade/block", "");
    assert_eq!(start("couchdb rebuild"), "start\n");

    for steps in ["leveldb", "external rebuild"] {
        let said = start(steps);
        assert_contains!(said, "has changed from couchdb");
        assert_eq!(said.lines().count(), 1);
    }
    volume.write("rebuild", "");
    for steps in ["external rebuild", "leveldb rebuild", "couchdb rebuild"] {
        assert_eq!(start(steps), "rebuild-dbs\nstart\n");
        assert_eq!(start(steps), "start\n");
    }

    volume.write("unjoin/trade", "");
    volume.write("snapshots/completed/trade/7/data", "");
    volume.write("snapshots/completed/dock/7/data", "");
    assert_eq!(start("couchdb unjoin"), "unjoin -c trade\nstart\n");
    assert_eq!(start("couchdb unjoin"), "start\n");
    assert!(!volume.join("snapshots/completed/trade").exists());
    assert!(volume.join("snapshots/completed/dock").exists());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs GNU grep")]
fn a_peer_keeps_its_databases_after_a_purge() {
    let volume = Project::empty();
    let write_blocks = |file: &str, start: &str| {
        let hash = "\n\0".repeat(16);
        let blocks = format!("\x10\x01\x20\x01{start}{hash}\x10\x01\x20\x01");
        volume.write(&format!("ledgersData/chains/chains/trade/{file}"), &blocks);
    };
    write_blocks("blockfile_000000", "text");
    assert_eq!(start_peer(&volume, "leveldb rebuild"), "start\n");
    assert_eq!(
        start_peer(&volume, "couchdb rebuild"),
        "rebuild-dbs\nstart\n"
    );

    write_blocks("blockfile_000001", "\x12\x26\x0a\x20");
    let said = start_peer(&volume, "leveldb rebuild");
    assert_contains!(said, "a purge of private data in trade");
    assert_eq!(said.lines().count(), 1);

    // The note of harmless purges covers no later one, and only one start.
    volume.write("harmless-purges", "trade 40\n");
    write_blocks("blockfile_000002", "\x12\x26\x0a\x20");
    assert_contains!(start_peer(&volume, "leveldb rebuild"), "a purge of");
    volume.write("harmless-purges", "trade 40\ntrade 40\n");
    assert_eq!(
        start_peer(&volume, "leveldb rebuild"),
        "rebuild-dbs\nstart\n"
    );
    assert_contains!(start_peer(&volume, "couchdb rebuild"), "a purge of");
    assert_eq!(start_peer(&volume, "leveldb rebuild"), "start\n");
}

#[test]
fn a_failed_search_for_purges_forbids_a_rebuild() {
    let volume = Project::empty();
    // Unlike a file without permissions, root cannot read this either.
    volume.write(
        "ledgersData/chains/chains/trade/blockfile_000000/folder",
        "",
    );
    assert_eq!(start_peer(&volume, "leveldb rebuild"), "start\n");
    let said = start_peer(&volume, "couchdb rebuild");
    assert_contains!(said, "could not be searched for purges");
    assert_eq!(said.lines().count(), 1);
    assert_eq!(
        start_peer(&volume, "couchdb rebuild no-purges"),
        "rebuild-dbs\nstart\n"
    );
}

#[test]
fn a_node_does_not_start_empty_beside_block_files() {
    let stubs = "export TMPDIR=.; trap 'exit 0' EXIT; peer() { echo runs; }; orderer() { peer; }";
    for (script, folder) in [
        ("peer/_start.sh", "ledgersData/chains/chains"),
        ("orderer/_start.sh", "chains"),
    ] {
        let volume = Project::empty();
        let start_with_blocks_in = |parent: &str| {
            volume.write(&format!("{parent}{folder}/trade/blockfile_000000"), "");
            run(
                &volume,
                stubs,
                script,
                &[".", "rebuild", "unjoin", "leveldb"],
            )
        };

        assert_eq!(start_with_blocks_in(".discarded/"), "runs\n");
        assert_eq!(start_with_blocks_in("lost+found/"), "runs\n");
        assert_eq!(
            start_with_blocks_in("production/"),
            format!(
                "the volume has block files in ./production/{folder}/trade, but this node reads \
                 them from ./{folder}/CHANNEL\n"
            )
        );
        assert_eq!(start_with_blocks_in(""), "runs\n");
    }
}

/// Whether the startup probe succeeds. `newest` is the orderer's last block, or empty if it is down.
/// The peer lists no channel, as during a join, and a member has put an error's text into it.
fn has_started(volume: &Project, height: u64, newest: &str) -> bool {
    let stubs = format!(
        r#"trap 'echo "exit $?"; exit 0' EXIT
        sleep() {{ :; }}
        shuf() {{ cat; }}
        peer() {{
          if [ -e old-release ]; then
            case $* in *GetChannelConfig*) echo 'Requested function not found' >&2; return 1 ;; esac
          fi
          case $* in
            *cscc*) printf '\n\006dead:1\n\055orderer-orderer0.trade.svc.cluster.local:7050\032access denied for' ;;
            *getinfo*) echo '"height":{height},' ;;
            *'-o orderer-orderer0.'*) echo 'Received block: {newest}' ;;
          esac
        }}"#
    );
    let arguments = ["host", "7051", ".", "awaited"];
    run(volume, &stubs, "peer/_startup-probe.sh", &arguments) == "exit 0\n"
}

#[test]
fn a_peer_without_blocks_must_catch_up_once() {
    let volume = Project::empty();
    start_peer(&volume, "leveldb catch-up");
    volume.write("ledgersData/chains/chains/trade/block", "");
    start_peer(&volume, "leveldb catch-up");
    assert!(!has_started(&volume, 9, ""));
    assert!(!has_started(&volume, 9, "9"));
    assert!(has_started(&volume, 10, "9"));

    start_peer(&volume, "leveldb catch-up");
    assert!(has_started(&volume, 10, ""));
}

#[test]
fn a_restored_peer_has_a_short_wait_for_private_data_until_it_has_caught_up() {
    let volume = Project::empty();
    let start = |then: &str| {
        let stubs = format!(
            r#"sleep() {{ command sleep 0.01; }}
            peer() {{ echo "wait=$CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD"; {then}; }}"#
        );
        let arguments = [".", "rebuild", "unjoin", "leveldb", "catch-up"];
        run(&volume, &stubs, "peer/_start.sh", &arguments)
    };
    volume.write("ledgersData/chains/chains/trade/block", "");
    volume.write("restored/unlisted", "");
    assert_eq!(start("exit"), "wait=2s\n");
    assert!(!has_started(&volume, 9, "9"));
    assert_eq!(
        start("rm -r catching-up && exec sleep 60; true"),
        "wait=2s\nwait=\n"
    );
    assert!(has_started(&volume, 10, ""));

    // The probe ends the short wait even without a chaincode, but succeeds only after the restart.
    volume.write("restored/unlisted", "");
    volume.write("awaited", "chaincodes\n");
    assert_eq!(start("exit"), "wait=2s\n");
    assert!(!has_started(&volume, 10, "9"));
    assert_eq!(start("exit"), "wait=\n");
}

#[test]
fn a_restored_peer_also_catches_up_before_fabric_2_4() {
    let volume = Project::empty();
    volume.write("old-release", "");
    volume.write("ledgersData/chains/chains/trade/block", "");
    volume.write("restored/unlisted", "");
    start_peer(&volume, "leveldb");
    assert!(volume.join("short-wait").exists());

    for (height, is_catching_up) in [(9, true), (10, false)] {
        assert!(!has_started(&volume, height, "9"));
        assert_eq!(volume.join("catching-up").exists(), is_catching_up);
    }
}

#[test]
fn the_folders_of_an_older_volume_show_its_database() {
    for (folder, steps, expected) in [
        ("stateLeveldb", "leveldb rebuild", "start\n"),
        ("stateLeveldb", "couchdb rebuild", "rebuild-dbs\nstart\n"),
        ("couchdbRedoLogs", "external rebuild", "start\n"),
        ("couchdbRedoLogs", "leveldb rebuild", "rebuild-dbs\nstart\n"),
    ] {
        let volume = Project::empty();
        volume.write("ledgersData/chains/chains/trade/block", "");
        volume.write(&format!("ledgersData/{folder}/LOG"), "");
        assert_eq!(start_peer(&volume, steps), expected, "{folder}: {steps}");
    }
}

#[test]
fn an_orderer_removes_only_the_logs_of_channels_that_it_has_left() {
    let volume = Project::empty();
    volume.write("chains/trade/block", "");
    for log in ["trade", "trade.tmp", "old", "old.tmp"] {
        volume.write(&format!("etcdraft/wal/{log}/log"), "");
    }
    let stubs = "export TMPDIR=.; orderer() { :; }; sleep() { [ -z \"$slept\" ] && slept=once; }";
    let arguments = [volume.path().to_str().unwrap(), "remove-old-logs"];
    run(&volume, stubs, "orderer/_start.sh", &arguments);

    let logs = volume.path().join("etcdraft/wal");
    assert!(logs.join("trade").exists() && logs.join("trade.tmp").exists());
    assert!(!logs.join("old").exists() && !logs.join("old.tmp").exists());
}

/// Fabric's panic about a half-written record at byte 16 of a Raft log.
const TORN: &str = "panic: Failed to create chain support for channel 'trade', error: error \
    creating consenter for channel: trade: failed to restore persisted raft data: failed to create \
    or read WAL: failed to read WAL and cannot repair: unexpected EOF: in file '0a-1b.wal' at \
    position: 16\n";

const RAFT_LOG: &str = "etcdraft/wal/trade/0a-1b.wal";

/// A Raft log with a whole record and half of another one.
const TORN_LOG: &str = "\x08\0\0\0\0\0\0\0complete\x10\0\0\0\0\0\0\0half of \0\0\0\0\0\0\0\0";

/// An orderer whose first run logs [`TORN`] and exits.
struct Crash<'a> {
    status: u8,
    /// What the orderer prints in a run that cannot serve.
    report: &'a str,
    raft_log: &'a str,
    option: &'a str,
    stubs: &'a str,
}

const REPAIRABLE: Crash<'static> = Crash {
    status: 2,
    report: TORN,
    raft_log: TORN_LOG,
    option: "",
    stubs: "",
};

impl Crash<'_> {
    /// Returns the start script's output, which ends with its exit status.
    fn start_on(&self, volume: &Project) -> String {
        volume.write(RAFT_LOG, self.raft_log);
        volume.write("lines", TORN);
        volume.write("report", self.report);
        let Self { status, stubs, .. } = self;
        let stubs = format!(
            r#"exec 2>&1; export TMPDIR=.; trap 'echo "exit $?"; exit 0' EXIT; {stubs}
            orderer() {{
                [ "$ORDERER_ADMIN_LISTENADDRESS" != invalid ] || {{ cat report >&2; return 2; }}
                [ -e lines ] || {{ echo running; return; }}
                cat lines >&2; rm lines; return {status}
            }}"#
        );
        run(volume, &stubs, "orderer/_start.sh", &[".", self.option])
    }

    #[track_caller]
    fn assert_not_repaired(&self) {
        let volume = Project::empty();
        assert_eq!(
            self.start_on(&volume),
            format!("{TORN}exit {}\n", self.status)
        );
        assert_eq!(volume.read(RAFT_LOG), self.raft_log);
    }
}

#[test]
fn an_orderer_discards_a_half_written_record_only_after_it_has_copied_the_raft_log() {
    let volume = Project::empty();
    let output = REPAIRABLE.start_on(&volume);
    assert!(output.ends_with("running\nexit 0\n"), "{output}");
    assert_eq!(volume.read(RAFT_LOG), TORN_LOG.replace('\x10', "\0"));
    assert_eq!(volume.read(&format!("{RAFT_LOG}.broken")), TORN_LOG);

    let full_disk = Crash {
        stubs: "cp() { false; }",
        ..REPAIRABLE
    };
    full_disk.assert_not_repaired();
}

#[test]
fn a_panic_that_a_client_has_forged_does_not_change_the_raft_log() {
    let healthy = Crash {
        report: "panic: failed to start admin server\n",
        ..REPAIRABLE
    };
    healthy.assert_not_repaired();
}

#[test]
fn other_crashes_do_not_change_the_raft_log() {
    let continued = TORN_LOG.repeat(2);
    let changed = TORN.replace("unexpected EOF", "walpb: crc mismatch");
    for crash in [
        Crash {
            raft_log: &continued,
            ..REPAIRABLE
        },
        Crash {
            report: &changed,
            ..REPAIRABLE
        },
        Crash {
            status: 137,
            ..REPAIRABLE
        },
    ] {
        crash.assert_not_repaired();
    }
}

#[test]
fn a_release_that_repairs_its_raft_log_is_left_to_do_so() {
    let option = "no-repair";
    let project = Project::sample_with_stores();
    let manifest =
        project.stdout("render --set fabric.version=2.5.15 -s StatefulSet/orderer-orderer0");
    assert!(manifest.contains(option));

    let crash = Crash {
        option,
        ..REPAIRABLE
    };
    crash.assert_not_repaired();
}

#[test]
fn a_raft_log_is_deleted_only_if_a_listing_lacks_its_channel() {
    let script = text("orderer/_start.sh");
    let (_, rest) = script.split_once("remove_old_logs() {").unwrap();
    let (body, _) = rest.split_once("\n}\n").unwrap();

    let volume = Project::empty();
    let logs = ["kept", "kept.tmp", "left", "unsure", "unsure.tmp"];
    for log in logs {
        volume.write(&format!("etcdraft/wal/{log}/0.wal"), "");
    }
    volume.write("chains/kept/blockfile_000000", "");
    // As on a file server that fails, the listing has this name, but the test for a folder fails.
    volume.write("chains/unsure", "");
    let remaining_logs = |prelude: &str| {
        let script = format!("data=$PWD newline='\n'; {prelude}; run() {{{body}\n}}; run");
        let mut shell = Command::new("sh");
        shell.args(["-c", &script]).current_dir(volume.path());
        shell.status().unwrap();
        logs.map(|log| volume.join("etcdraft/wal").join(log).exists())
    };
    assert_eq!(remaining_logs("ls() { return 2; }"), [true; 5]);
    assert_eq!(remaining_logs(":"), [true, true, false, true, true]);
}
