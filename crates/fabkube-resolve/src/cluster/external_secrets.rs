//! Reads the settings for ExternalSecrets.

use crate::context::Context;
use crate::pod::settings;
use fabkube_network::ExternalSecrets;
use fabkube_project::choices::SecretStoreKind;
use fabkube_project::values::ExternalSecretsSettings;

/// Reads `externalSecrets` of values.yaml, and reports an invalid name or kind of the store.
pub(crate) fn resolve(cx: &Context<'_>) -> ExternalSecrets {
    let ExternalSecretsSettings {
        store,
        kind,
        prefix,
    } = &cx.inputs.values.settings.external_secrets;
    let kind = settings::parse_choice(cx, kind, "kind of secret store");
    let help = "write the name of your SecretStore or ClusterSecretStore";
    settings::check_name(cx, store, "a secret store", help);

    ExternalSecrets {
        store: store.value.clone(),
        kind: kind.unwrap_or(SecretStoreKind::ClusterSecretStore),
        prefix: prefix.value.clone(),
    }
}
