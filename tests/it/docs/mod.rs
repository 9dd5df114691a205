//! The documentation matches the program.

mod clusters;
mod commands;
mod explain;
mod links;
mod page;
mod reference;
mod restarts;
