//! `fabkube cluster`.

mod coredns;
mod kind;
