//! Starts other programs.

use std::ffi::OsStr;
use std::process::Command;

/// The environment variable with the user's identity for sealed keys, or with its path.
pub const IDENTITY_VARIABLE: &str = "FABKUBE_IDENTITY";

/// A command that does not get the identity, with which it could unseal all keys.
#[expect(clippy::disallowed_methods, reason = "all other code calls this")]
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env_remove(IDENTITY_VARIABLE);
    command
}
