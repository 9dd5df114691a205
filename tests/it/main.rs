//! Integration tests, built as one binary: a file or folder for each command, and one for each
//! subject that concerns them all. Unit tests are next to the modules they cover.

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

#[macro_use]
mod support;

mod apply;
mod approvals;
mod backup;
mod chaincode;
mod channel;
mod check;
mod cli;
mod client;
mod cluster;
mod conformance;
mod crypto;
mod diff;
mod docs;
mod generated;
mod git;
mod graph;
mod guards;
mod hostile;
mod images;
mod import;
mod init;
mod judges;
mod layers;
mod ledger;
mod login;
mod profile;
mod properties;
mod released;
mod render;
mod schemas;
mod settings;
mod values_schema;
mod ui;
