//! The documentation matches the program.

mod commands;
mod page;
mod reference;
mod restarts;
