//! `fabkube channel`.

mod artifacts;
mod inspect;
mod lockouts;
mod update;
