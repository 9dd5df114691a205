//! The hardware security module (HSM) token with a node's signing key. Fabric does not read TLS
//! keys from one.

use crate::context::Context;
use crate::pod::settings;
use fabkube_diagnostics::Code;
use fabkube_network::{EnvVar, Role};
use fabkube_project::is_non_empty;
use fabkube_project::values::HsmSettings;

/// The PKCS #11 variables for a node's HSM token; empty if `hsm` is not set. Reports incomplete
/// settings. Fabric reads the variables only if core.yaml or orderer.yaml has their keys.
pub(super) fn env(cx: &Context<'_>, hsm: &HsmSettings, role: Role) -> Vec<EnvVar> {
    let HsmSettings {
        library,
        label,
        pin_secret,
    } = hsm;
    let required_settings = [
        ("library", library),
        ("label", label),
        ("pinSecret", pin_secret),
    ];
    let first_set_value = required_settings
        .into_iter()
        .map(|(_, value)| value)
        .find(|value| is_non_empty(value));
    let Some(first_set_value) = first_set_value else {
        // The node uses no HSM.
        return Vec::new();
    };

    for (key, value) in required_settings {
        if is_non_empty(value) {
            continue;
        }
        let help = "write `hsm: {library: /usr/lib/softhsm/libsofthsm2.so, label: fabric, \
                    pinSecret: hsm}`";
        let message = format!("`hsm` needs `{key}`, which is empty");
        cx.report_at(Code::UnusableSetting, &first_set_value.place, message, help);
    }
    if library.contains("${") {
        let message = format!("invalid path `{library}`: fabkube does not replace variables");
        let help = "write the path of the library in the container";
        cx.report_at(Code::UnusableSetting, &library.place, message, help);
    }
    let help = "write the name of a Secret with the key `pin`";
    settings::check_name(cx, pin_secret, "a Secret", help);

    let prefix = match role {
        Role::Peer => "CORE_PEER_BCCSP",
        Role::Orderer => "ORDERER_GENERAL_BCCSP",
    };
    vec![
        EnvVar::plain(&format!("{prefix}_DEFAULT"), "PKCS11"),
        EnvVar::plain(&format!("{prefix}_PKCS11_LIBRARY"), &library.value),
        EnvVar::plain(&format!("{prefix}_PKCS11_LABEL"), &label.value),
        EnvVar::from_secret(&format!("{prefix}_PKCS11_PIN"), pin_secret, "pin"),
    ]
}

/// Extends the logging specification of a node with an HSM token, to keep the PIN out of the log.
/// Fabric logs it with all other settings when it starts (`internal/peer/node/start.go`,
/// `orderer/common/server/main.go`), and again at the level `debug` (`bccsp/pkcs11`).
pub(super) fn log_spec_hiding_pin(spec: &str, role: Role) -> String {
    let logger = match role {
        Role::Peer => "nodeCmd",
        Role::Orderer => "orderer.common.server",
    };
    format!("{spec}:{logger},bccsp_p11=warn")
}
