//! The names in a channel's configuration tree.

use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_yaml::Spanned;

/// Reports an invalid name of a group, value or policy in a channel's configuration (fabric
/// `common/configtx/validator.go`). configtxgen accepts all names, orderers do not.
pub(super) fn check_config_name(cx: &Context<'_>, key: &Spanned<String>, kind: &str) {
    let has_valid_chars = key
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-');
    if key.is_empty() || key.len() > 249 || !has_valid_chars {
        let message = format!("invalid {kind} name `{key}`");
        let help = "use at most 249 letters, digits, `.` and `-`: orderers refuse other names";
        cx.report_at(Code::InvalidConfigName, &key.place, message, help);
    }
}
