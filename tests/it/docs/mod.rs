//! The documentation matches the program.

mod clusters;
mod commands;
mod page;
mod reference;
mod restarts;
