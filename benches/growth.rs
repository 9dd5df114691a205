//! `cargo bench --bench growth` times each offline command at a usual size and at ten times that,
//! and ends with the commands that grow most. Arguments after `--` select dimensions, such as
//! `users`. `FABKUBE_BENCH_RUNS` sets the number of runs (5), and `FABKUBE_PROGRAM` another fabkube.

#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::disallowed_methods)]

mod shared;

use shared::{median, seconds, sh};
use std::fs;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// What can grow, and its usual number.
const DIMENSIONS: [(&str, usize); 6] = [
    ("organizations", 5),
    ("peers", 10),
    ("channels", 10),
    ("chaincodes", 5),
    ("users", 60),
    ("environments", 2),
];

const RECIPIENT: &str = include_str!("../tests/fixtures/age/owner.pub");
const IDENTITY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/age/owner.txt");

const COMMIT: &str =
    "git init -q; git add --all; git -c user.name=A -c user.email=a@example.com commit -qm Deploy";

/// The commands, in an order in which they all work in a new project. Each is timed.
const COMMANDS: [&str; 32] = [
    "crypto generate",
    "render",
    "render --frozen",
    "render --secrets redact",
    "render --output-dir golden --secrets redact",
    "check",
    "show",
    "graph",
    "images",
    "export --same-cluster --channel ch1",
    "profile --org Org1",
    "cluster kind",
    "cluster coredns",
    "flow channels --set fabkube.image.repository=f,fabkube.image.tag=1",
    "flow chaincodes --set fabkube.image.repository=f,fabkube.image.tag=1",
    "channel genesis --channel ch1 -o ch1.block",
    "channel inspect ch1.block",
    "channel org Org1MSP",
    "chaincode package assets --org Org1 -o assets.tgz",
    "crypto list",
    "crypto list --due",
    "crypto verify",
    "crypto renew --due",
    "crypto renew --org Org1",
    // The last commit is from before that renewal.
    "diff",
    "crypto revoke User1@org1.example.com",
    "crypto seal --to RECIPIENT",
    "crypto unseal -i IDENTITY",
    "generate",
    "generate --check",
    "ci github ENVIRONMENTS --to RECIPIENT --source https://example.com/fabkube",
    "env add ENVIRONMENT",
];

fn main() {
    let selected: Vec<_> = std::env::args()
        .skip(1)
        .filter(|argument| !argument.starts_with('-'))
        .collect();
    println!("median wall-clock seconds of {}", shared::runs());

    let mut growths = Vec::new();
    for (dimension, usual) in DIMENSIONS {
        if !selected.is_empty() && !selected.iter().any(|name| name == dimension) {
            continue;
        }
        let [few, many] = [usual, usual * 10].map(|size| medians(dimension, size));
        println!("{dimension:58}{usual:>8}{:>8}", usual * 10);
        for ((command, few), many) in COMMANDS.iter().zip(few).zip(many) {
            println!("  {command:56}{few:8.3}{many:8.3}{:6.1} times", many / few);
            growths.push((many / few, command, dimension));
        }
    }

    growths.sort_by(|left, right| right.0.total_cmp(&left.0));
    for (growth, command, dimension) in growths.iter().take(5) {
        println!("ten times the {dimension}: `{command}` takes {growth:.1} times as long");
    }
}

/// The median time of each command. Each run has a new project, because commands change it.
fn medians(dimension: &str, size: usize) -> Vec<f64> {
    let mut times = vec![Vec::new(); COMMANDS.len()];
    for _ in 0..shared::runs() {
        let project = project(dimension, size);
        let home = tempfile::tempdir().unwrap();
        for (command, times) in COMMANDS.iter().zip(&mut times) {
            if command.starts_with("crypto renew --org") {
                sh(project.path(), "", COMMIT);
            }
            let mut fabkube = Command::new(shared::program());
            let has_environments = dimension == "environments";
            let arguments = command.split(' ').flat_map(|word| match word {
                "RECIPIENT" => vec![RECIPIENT.trim().to_owned()],
                "IDENTITY" => vec![IDENTITY.to_owned()],
                "ENVIRONMENTS" => (1..=size)
                    .filter(|_| has_environments)
                    .map(|number| format!("e{number}"))
                    .collect(),
                "ENVIRONMENT" if has_environments => vec!["new".to_owned()],
                "ENVIRONMENT" => vec!["new".to_owned(), "--move".to_owned()],
                word => vec![word.to_owned()],
            });
            fabkube.current_dir(&project).args(arguments);
            fabkube
                .env("FABKUBE_IDENTITY", IDENTITY)
                .env("HOME", home.path());
            let name = command.split(' ').next().unwrap();
            let reads_all_environments = ["check", "diff", "generate", "ci", "env"].contains(&name);
            if has_environments && !reads_all_environments {
                fabkube.args(["-e", "e1"]);
            }
            // The commands that flush the disk must not wait for earlier ones.
            seconds(&mut Command::new("sync"));
            times.push(seconds(&mut fabkube));
        }
    }
    times.iter().map(|times| median(times)).collect()
}

/// A small project, in which one dimension has this size. Only other environments have keys yet.
fn project(dimension: &str, size: usize) -> TempDir {
    let count = |name: &str, otherwise: usize| if name == dimension { size } else { otherwise };
    let dir = tempfile::tempdir().unwrap();
    let script = format!(
        "fabkube init -q -n $NS $(seq -f '--org Org%g' {}) --peers {} $(seq -f '--channel ch%g' {}) \
         --chaincode assets=assets:1.0",
        count("organizations", 2),
        count("peers", 2),
        count("channels", 1),
    );
    sh(dir.path(), "fabric-growth", &script);

    let users = format!("Users: {{Count: {}}}", count("users", 1));
    replace(
        &dir.path().join("crypto-config.yaml"),
        "Users: {Count: 1}",
        &users,
    );
    let mut chaincodes = "  chaincodes:\n".to_owned();
    for number in 1..count("chaincodes", 1) {
        chaincodes += &format!("    - {{name: cc{number}, image: 'assets:1.0', version: '1.0'}}\n");
    }
    replace(
        &dir.path().join("network.yaml"),
        "  chaincodes:\n",
        &chaincodes,
    );
    for number in 1..=count("environments", 0) {
        let folder = dir.path().join(format!("environments/e{number}"));
        fs::create_dir_all(&folder).unwrap();
        let values = format!("namespaces: {{name: fabric-e{number}}}");
        fs::write(folder.join("values.yaml"), values).unwrap();
        if number > 1 {
            sh(dir.path(), "", &format!("fabkube render -q -e e{number}"));
        }
    }

    dir
}

/// Replaces the first occurrence of a text in a file.
fn replace(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{old:?} is not in {}", file.display());
    fs::write(file, text.replacen(old, new, 1)).unwrap();
}
