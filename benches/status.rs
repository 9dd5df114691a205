//! `cargo bench --bench status` measures `status` for the running, healthy network of the project
//! in `FABKUBE_BENCH_PROJECT`. In turn, `kubectl exec … peer` asks each peer for its version,
//! channels and heights, which is only a part of what `status` asks. It also measures `plan` and
//! `chaincode approvals`.

#![allow(
    clippy::disallowed_methods,
    reason = "a benchmark starts programs directly"
)]
#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod shared;

use serde_json::Value;
use shared::{beside, figures, seconds};
use std::process::Command;

fn main() {
    let Some(project) = std::env::var_os("FABKUBE_BENCH_PROJECT") else {
        return println!("status: skipped, because FABKUBE_BENCH_PROJECT is not set");
    };
    let mut status = Command::new(shared::program());
    status.args(["status", "-o", "json", "-C"]).arg(&project);
    let mut questions =
        questions(&serde_json::from_slice(&status.output().unwrap().stdout).unwrap());

    let mut ours = Vec::new();
    let mut theirs = Vec::new();
    for _ in 0..shared::runs() {
        ours.push(seconds(&mut status));
        theirs.push(questions.iter_mut().map(seconds).sum());
    }
    println!(
        "status {}{}",
        figures(&ours),
        beside(&ours, "kubectl exec", &theirs)
    );

    for arguments in ["plan", "chaincode approvals"] {
        let mut command = Command::new(shared::program());
        command.args(arguments.split(' ')).arg("-C").arg(&project);
        let times: Vec<_> = (0..shared::runs()).map(|_| seconds(&mut command)).collect();
        println!("{arguments} {}", figures(&times));
    }
}

fn questions(status: &Value) -> Vec<Command> {
    let list = |value: &Value| value.as_array().unwrap().clone();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut commands = Vec::new();
    for peer in list(&status["nodes"])
        .iter()
        .filter(|node| node["role"] == "peer")
    {
        let mut ask = |question: &str| {
            let namespace = text(&peer["namespace"]);
            let name = text(&peer["name"]);
            let mut command = Command::new("kubectl");
            command.args(
                format!("exec -n {namespace} {name}-0 -c peer -- peer {question}").split(' '),
            );
            commands.push(command);
        };
        ask("version");
        ask("channel list");
        for channel in list(&status["channels"]) {
            if list(&channel["nodes"])
                .iter()
                .any(|node| node["name"] == peer["name"])
            {
                ask(&format!("channel getinfo -c {}", text(&channel["name"])));
            }
        }
    }
    commands
}
