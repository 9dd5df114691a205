//! The names in a channel's configuration tree.

use crate::diag::{Code, Problem};
use crate::network::resolve::context::Context;
use crate::yaml::Spanned;

/// Checks the name of a group, value or policy (fabric `common/configtx/validator.go`). configtxgen
/// accepts all names, orderers do not.
pub fn check_key(cx: &Context<'_>, key: &Spanned<String>, what: &str) {
    let legal = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
    if key.is_empty() || key.len() > 249 || !key.chars().all(legal) {
        cx.report(
            Problem::new(Code::FK0239, format!("invalid {what} name `{}`", key.value))
                .at(&key.place)
                .help("use at most 249 letters, digits, `.` and `-`: orderers refuse other names"),
        );
    }
}
