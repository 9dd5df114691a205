//! The documentation matches the program.

mod commands;
mod reference;
mod restarts;
