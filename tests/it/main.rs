//! Integration tests, built as one binary. Unit tests are next to the modules they cover.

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

#[macro_use]
mod support;

mod agents;
mod alarms;
mod applications;
mod authorities;
mod block;
mod chains;
mod branches;
mod builds;
mod chaincodes;
mod channels;
mod chart;
mod ci;
mod cli;
mod cli_pods;
mod client;
mod cluster;
mod conformance;
mod coredns;
mod cryptogen;
mod diagnostics;
mod docs;
mod fabric_config;
mod fabric_ca;
mod forgery;
mod gateway;
mod environments;
mod exposure;
mod external_secrets;
mod generated;
mod gitops;
mod graph;
mod growth;
mod hostile;
mod hosts_file;
mod images;
mod init;
mod inspect;
mod job_scripts;
mod jobs;
mod keys;
mod kind;
mod reference;
mod restarts;
mod review;
mod revocations;
mod runs;
mod layers;
mod namespaces;
mod network_policies;
mod nulls;
mod networks;
mod ledger;
mod live;
mod lockouts;
mod merges;
mod messages;
mod new_cas;
mod node_ous;
mod node_ports;
mod objects;
mod openshift;
mod operations;
mod pages;
mod parties;
mod platform;
mod pods;
mod previews;
mod profile;
mod properties;
mod samples;
mod sealing;
mod schema;
mod schemas;
mod scripts;
mod state_databases;
mod text;
mod trust;
mod ui;
mod updates;
mod variants;
mod versions;
