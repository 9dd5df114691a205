//! Tests on the cluster of `KUBECONFIG`. They judge by exit codes, problem codes, JSON and Fabric's
//! own programs. CONTRIBUTING.md says what they need.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    reason = "tests may panic"
)]
#![allow(
    clippy::disallowed_methods,
    reason = "tests inspect fabkube's output files directly"
)]
#![allow(unreachable_pub, reason = "a test binary exports nothing")]

mod client;
mod files;
#[path = "../it/git/host.rs"]
mod host;
mod images;
mod needs;
mod members;
mod network;
mod nodes;
#[path = "../it/docs/page.rs"]
mod page;
mod parts;
mod process;
mod project;
mod runner;
mod watch;

mod aging;
mod channels;
mod chaos;
mod consortium;
mod drafts;
mod drain;
mod editing;
mod everyday;
mod faults;
mod gitlab;
mod gitops;
mod guides;
mod holders;
mod k8s_builder;
mod leak;
mod leftovers;
mod mutual;
mod obedient;
mod operations;
mod own_objects;
mod pages;
mod partner;
mod refused;
mod released;
mod scenarios;
mod seeds;
mod sequences;

use libtest_mimic::{Arguments, Trial};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut trials = parts::trials();
    trials.push(Trial::test("pages_fit_their_tests", || {
        pages::outline::pages_fit_their_tests();
        Ok(())
    }));
    let conclusion = libtest_mimic::run(&Arguments::from_args(), trials);
    runner::print_results();
    conclusion.exit_code()
}
