//! The key store under concurrent and killed runs.

use crate::support::{Project, program, stdout_of, unlines, words};
use fabkube_project::test_sampling;
use indoc::{formatdoc, indoc};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Enough orgs that generating their keys takes a while.
fn project() -> Project {
    project_of(12)
}

fn project_of(orgs: usize) -> Project {
    let project = Project::empty();
    let orgs = unlines((1..=orgs).map(|i| {
        formatdoc! {"
            - Name: Org{i}
              Domain: org{i}.example.com
              EnableNodeOUs: {}
              Template: {{Count: 8}}
              Users: {{Count: 2}}
        ", i % 2 == 0}
    }));
    let orderers =
        "- {Name: Orderer, Domain: example.com, EnableNodeOUs: true, Template: {Count: 3}}";
    project.write(
        "crypto-config.yaml",
        &format!("OrdererOrgs:\n{orderers}\nPeerOrgs:\n{orgs}"),
    );
    project
}

fn command(project: &Project, args: &[&str]) -> Command {
    let mut command = project.command();
    command
        .args(args)
        .stdin(Stdio::null())
        .stdout(Stdio::null());
    command
}

fn generate(project: &Project) -> Command {
    command(project, &["crypto", "generate"])
}

/// The number of runs to kill, at points spread over a run. Set `FABKUBE_KILLS=200` for a thorough
/// test.
fn kills() -> u32 {
    std::env::var("FABKUBE_KILLS").map_or(test_sampling::size(2, 9), |kills| kills.parse().unwrap())
}

/// Starts a run, waits until `begun` is true, and kills it after the delay, unless it has ended.
fn kill(mut command: Command, begun: impl Fn() -> bool, after: Duration) {
    let mut child = command.stderr(Stdio::null()).spawn().unwrap();
    while !begun() && child.try_wait().unwrap().is_none() {
        std::thread::sleep(Duration::from_micros(200));
    }
    std::thread::sleep(after);
    let _ = child.kill();
    child.wait().unwrap();
}

/// Runs fabkube until it writes a file with more than 4 kB, for which the system kills it. Unlike
/// [`kill`], this never comes too late, however busy the machine is.
fn kill_at_large_file(project: &Project, line: &str) {
    const SIGXFSZ: i32 = 25;
    // A block has 512 or 1024 bytes, depending on the shell.
    let script = r#"ulimit -c 0; ulimit -f 4; exec "$@""#;
    let output = Command::new("sh")
        .args(["-c", script, "sh"])
        .arg(program())
        .args(words(line))
        .current_dir(project.path())
        .envs(project.clock())
        .output()
        .unwrap();
    assert_eq!(output.status.signal(), Some(SIGXFSZ), "{output:?}");
}

/// Asserts that every certificate generated with a key has that key, and that the store has no
/// stray files.
fn is_sound(tree: &BTreeMap<PathBuf, Vec<u8>>) {
    for path in tree.keys() {
        let name = path.to_str().unwrap();
        let key = match path.extension().and_then(|e| e.to_str()) {
            _ if name.starts_with(".fabkube-new/") || name == ".gitignore" => continue,
            Some("crt") if !name.ends_with("/ca.crt") => path.with_extension("key"),
            Some("pem") if name.contains("/signcerts/") => {
                path.ancestors().nth(2).unwrap().join("keystore/priv_sk")
            }
            Some("pem") if name.contains("/ca/") || name.contains("/tlsca/") => {
                path.with_file_name("priv_sk")
            }
            Some("pem" | "yaml" | "crt" | "key") => continue,
            None if name.ends_with("priv_sk") => continue,
            _ => panic!("unexpected file in the store: {name}"),
        };
        assert!(tree.contains_key(&key), "{name} has no key");
    }
}

/// Asserts that another run adds nothing, and that the store has no leftover files.
fn is_complete(project: &Project) {
    let before = project.tree("crypto-config");
    let said = project.stderr("crypto generate");
    assert_lacks!(said, "generated crypto-config");
    assert_eq!(project.tree("crypto-config"), before);
    let names: Vec<_> = std::fs::read_dir(project.join("crypto-config"))
        .unwrap()
        .map(|e| e.unwrap().file_name())
        .collect();
    assert_eq!(names.len(), 3, "{names:?}");
    is_sound(&before);
}

#[test]
fn a_killed_run_is_completed_by_the_next() {
    let project = project();
    // The orderers get large certificates, which are written after the keys of their CAs.
    let names: Vec<_> = (0..300).map(|i| format!("name{i}.example.com")).collect();
    let template = format!("{{Count: 3, SANS: [{}]}}", names.join(", "));
    project.replace("crypto-config.yaml", "{Count: 3}", &template);
    let paths =
        |project: &Project| -> Vec<PathBuf> { project.tree("crypto-config").into_keys().collect() };
    let whole = Project::copy_of(project.path());
    let begun = Instant::now();
    stdout_of(&mut generate(&whole));
    let takes = begun.elapsed();

    let assert_next_run_completes = |project: &Project| {
        project.ok("crypto generate");
        is_complete(project);
        assert_eq!(paths(project), paths(&whole));
    };

    let half_done = Project::copy_of(project.path());
    kill_at_large_file(&half_done, "crypto generate");
    let orderers = half_done.join("crypto-config/ordererOrganizations/example.com");
    assert!(orderers.join("ca/priv_sk").exists());
    assert!(!orderers.join("orderers/orderer2.example.com").exists());
    is_sound(&half_done.tree("crypto-config"));
    assert_next_run_completes(&half_done);

    // These runs are killed at other points, wherever their delays end.
    let kills = kills();
    for part in 1..=kills {
        if part % 3 == 1 {
            for name in ["crypto-config", "fabkube.lock"] {
                if project.join(name).exists() {
                    project.remove(name);
                }
            }
        }
        kill(generate(&project), || true, takes * part / (kills + 1));
        is_sound(&project.tree("crypto-config"));
    }
    assert_next_run_completes(&project);
}

/// The current certificates by path, without backups. `admincerts` folders may gain entries.
fn certificates(tree: &BTreeMap<PathBuf, Vec<u8>>) -> BTreeMap<&Path, &[u8]> {
    let is_kept = |path: &Path| {
        path.iter()
            .any(|part| part.to_str().unwrap().starts_with("renewed-"))
    };
    let is_certificate = |path: &Path| path.extension().is_some_and(|e| e == "pem" || e == "crt");
    tree.iter()
        .filter(|(path, _)| {
            is_certificate(path) && !is_kept(path) && !path.starts_with(".fabkube-new")
        })
        .map(|(path, bytes)| (path.as_path(), bytes.as_slice()))
        .collect()
}

/// Whether the path is the holder's own certificate, not a copy that others use.
fn is_own_place(path: &Path) -> bool {
    let folder = path.parent().and_then(Path::file_name).unwrap();
    let is_pair = |name: &str| path.file_name().unwrap() == name;
    ["ca", "tlsca", "signcerts"]
        .iter()
        .any(|name| folder == *name)
        || is_pair("server.crt")
        || is_pair("client.crt")
}

/// Asserts that a renewal has kept all keys and old certificates. Returns how many it has replaced.
fn assert_nothing_lost(
    before: &BTreeMap<PathBuf, Vec<u8>>,
    after: &BTreeMap<PathBuf, Vec<u8>>,
) -> usize {
    let old = certificates(before);
    let new = certificates(after);
    let contents: BTreeSet<&[u8]> = after.values().map(Vec::as_slice).collect();
    let mut changed = 0;
    for (path, bytes) in before {
        let name = path.display();
        if old.contains_key(path.as_path()) {
            let now = *new
                .get(path.as_path())
                .unwrap_or_else(|| panic!("{name} is missing"));
            let [old_key, new_key] = [bytes.as_slice(), now].map(fabkube_crypto::key_fingerprint);
            assert_eq!(old_key.unwrap(), new_key.unwrap(), "{name}");
            // A copy may come from a killed run that never replaced the holder's own certificate.
            let has_backup = contents.contains(bytes.as_slice());
            assert!(has_backup || !is_own_place(path), "{name} has no backup");
            changed += usize::from(now != bytes.as_slice());
        } else if !path.starts_with(".fabkube-new") {
            assert_eq!(after.get(path), Some(bytes), "{name}");
        }
    }
    let left = after.keys().find(|path| {
        let name = path.file_name().unwrap().to_str().unwrap();
        name.starts_with(".fabkube-")
    });
    assert!(
        left.is_none_or(|left| left.starts_with(".fabkube-new")),
        "{left:?}"
    );
    changed
}

#[test]
fn a_killed_renewal_loses_nothing_and_can_be_resumed() {
    let project = project_of(5);
    project.ok("crypto generate");
    // Renew for new SANs, an admin listed in `admincerts`, and a CA that is copied to many files.
    let line = |namespace: u32| {
        format!(
            "crypto renew --missing-sans --drop-names --namespace n{namespace} \
             --node Admin@org1.example.com --ca tlsca.org2.example.com"
        )
    };
    let renew = |namespace| command(&project, &words(&line(namespace)));
    // Copies of the CA are replaced first, once all backups are written.
    let first = project.join(
        "crypto-config/peerOrganizations/org2.example.com/msp/tlscacerts/tlsca.org2.example.\
         com-cert.pem",
    );
    let first = || std::fs::read(&first).unwrap();
    let begun = Instant::now();
    let before = project.tree("crypto-config");
    let copy = first();
    let mut whole = renew(0).stderr(Stdio::null()).spawn().unwrap();
    while first() == copy && whole.try_wait().unwrap().is_none() {
        std::thread::sleep(Duration::from_micros(200));
    }
    let replacing = Instant::now();
    assert!(whole.wait().unwrap().success());
    let takes = begun.elapsed();
    let replacing = replacing.elapsed();
    let after = project.tree("crypto-config");
    let total = certificates(&before)
        .iter()
        .filter(|(path, bytes)| certificates(&after)[*path] != **bytes)
        .count();
    let kills = kills();

    // Empty lines make a later copy of the CA a large file.
    let later = "crypto-config/peerOrganizations/org2.example.com/peers/peer4.org2.example.com";
    project.append(&format!("{later}/tls/ca.crt"), &"\n".repeat(5000));
    let before = project.tree("crypto-config");
    kill_at_large_file(&project, &line(kills + 1));
    let changed = assert_nothing_lost(&before, &project.tree("crypto-config"));
    assert!(0 < changed && changed < total, "{changed} of {total}");

    // These runs are killed at other points, wherever their delays end.
    for part in 1..=kills {
        let before = project.tree("crypto-config");
        let copy = first();
        if part % 2 == 0 {
            kill(renew(part), || true, takes * part / (kills + 1));
        } else {
            let delay = replacing * (part - 1) / (kills + 1);
            kill(renew(part), || first() != copy, delay);
        }
        assert_nothing_lost(&before, &project.tree("crypto-config"));
    }

    stdout_of(&mut renew(kills));
    let namespace = format!("n{kills}");
    let verified = project.ok(&format!("crypto verify --namespace {namespace}"));
    assert_eq!(verified.stderr, "checked 130 certificates\n");
    let again = project.ok(&format!(
        "crypto renew --missing-sans --namespace {namespace}"
    ));
    assert_eq!(again.stderr, "nothing to renew\n");
    assert!(!project.join("crypto-config/.fabkube-new").exists());
}

#[cfg(unix)]
#[test]
fn concurrent_runs_generate_one_set_of_keys() {
    let project = project();
    let store = project.join("crypto-config");
    std::fs::create_dir(&store).unwrap();
    let held = std::fs::File::open(&store).unwrap();
    held.lock().unwrap();
    let children: Vec<_> = (0..3)
        .map(|_| generate(&project).stderr(Stdio::piped()).spawn().unwrap())
        .collect();
    // Wait until all three are blocked on the lock before releasing it.
    let waiting: Vec<_> = children
        .into_iter()
        .map(|mut child| {
            let mut errors = BufReader::new(child.stderr.take().unwrap());
            let mut line = String::new();
            errors.read_line(&mut line).unwrap();
            assert!(line.starts_with("waiting for another fabkube"), "{line}");
            (child, errors)
        })
        .collect();
    assert!(is_empty(&store));
    drop(held);
    let said: Vec<String> = waiting
        .into_iter()
        .map(|(mut child, mut errors)| {
            let mut said = String::new();
            errors.read_to_string(&mut said).unwrap();
            assert!(child.wait().unwrap().success(), "{said}");
            said
        })
        .collect();
    assert_eq!(
        said.iter()
            .filter(|said| said.contains("generated crypto-config"))
            .count(),
        1,
        "{said:#?}"
    );
    is_complete(&project);
}

#[test]
fn growth_is_reported_and_keeps_existing_files() {
    let project = project();
    generate(&project).stderr(Stdio::null()).status().unwrap();
    let before = project.tree("crypto-config");
    let file = "crypto-config.yaml";
    project.replace(
        file,
        "Domain: org12.example.com",
        "Domain: org13.example.com",
    );
    let org1 = "org1.example.com\n  EnableNodeOUs: false\n  Template: {Count: ";
    project.replace(file, &format!("{org1}8"), &format!("{org1}9"));
    project.replace(
        file,
        "{Name: Orderer, ",
        "{Name: Orderer, Users: {Count: 1}, ",
    );
    let said = project.stderr("crypto generate");
    for line in [
        "warning[FK0105]: `Users` of an ordering org has no effect",
        indoc! {"
            note[FK0343]: your files no longer have `org12.example.com`, but the keys are still valid
              --> crypto-config/peerOrganizations/org12.example.com
        "},
        "generated crypto-config/peerOrganizations/org1.example.com/peers/peer8.org1.example.com\n",
        "generated \
         crypto-config/peerOrganizations/org13.example.com/users/Admin@org13.example.com\n",
        "13 orgs, 137 nodes and users: generated 14, kept 149 ",
    ] {
        assert!(said.contains(line), "{line}\n{said}");
    }
    let after = project.tree("crypto-config");
    assert!(
        before
            .iter()
            .all(|(path, bytes)| after.get(path) == Some(bytes))
    );
}

#[cfg(unix)]
#[test]
fn run_reports_that_it_is_waiting_for_the_lock() {
    let project = project();
    let store = project.join("crypto-config");
    std::fs::create_dir(&store).unwrap();
    let other = std::fs::File::open(&store).unwrap();
    other.lock().unwrap();
    let mut child = generate(&project).stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());
    let mut said = String::new();
    stderr.read_line(&mut said).unwrap();
    assert!(said.starts_with("waiting for another fabkube"), "{said}");
    assert!(is_empty(&store));
    // Read-only commands do not wait for the lock.
    assert_eq!(project.fabkube("render --frozen").code, 1);
    project.ok("check");
    drop(other);
    stderr.read_to_string(&mut said).unwrap();
    assert!(child.wait().unwrap().success(), "{said}");
}

#[cfg(unix)]
fn is_empty(dir: &Path) -> bool {
    std::fs::read_dir(dir).unwrap().next().is_none()
}

#[test]
fn node_ports_are_recorded_before_the_first_key() {
    let project = project();
    project.write("values.yaml", "gateway: {expose: {type: nodePort}}\n");
    let render = ["render", "--secrets", "omit"];
    kill(
        command(&project, &render),
        || project.join("crypto-config/peerOrganizations").exists(),
        Duration::ZERO,
    );
    let ports = |lock: &str| {
        lock.split_once("nodePorts:\n")
            .map(|(_, ports)| ports.to_owned())
            .expect("a lock with node ports")
    };
    let killed = ports(&project.read("fabkube.lock"));
    assert_count!(killed, "grpc: ", 12);
    project.run(&render).ok();
    assert_eq!(ports(&project.read("fabkube.lock")), killed);
}
