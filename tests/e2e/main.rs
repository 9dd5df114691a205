//! Tests on the cluster of `KUBECONFIG`. They judge by exit codes, problem codes, JSON and Fabric's
//! own programs. CONTRIBUTING.md says what they need.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stderr,
    clippy::print_stdout,
    reason = "tests may panic"
)]
#![allow(
    clippy::disallowed_methods,
    reason = "tests inspect fabkube's output files directly"
)]
#![allow(unreachable_pub, reason = "a test binary exports nothing")]

mod client;
mod files;
mod images;
mod needs;
mod network;
mod nodes;
#[path = "../it/docs/page.rs"]
mod page;
mod reader;
mod watch;

mod aging;
mod chaos;
mod consortium;
mod drain;
mod editing;
mod everyday;
mod faults;
mod gitops;
mod guides;
mod k8s_builder;
mod leak;
mod mutual;
mod obedient;
mod operations;
mod pages;
mod partner;
mod scenarios;
mod seeds;
mod sequences;
mod upgrade;
