//! Turns objects into manifests, in the form that `--secrets` selects.

use crate::redact::Redactor;
use crate::{Manifest, Object, external_secrets};
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, ValuesFile, advice, command};
use fabkube_network::Network;
use rayon::prelude::*;

/// Kubernetes' limit for all annotations of an object, in bytes. `kubectl apply` stores a JSON copy
/// of the object in an annotation.
const MAX_ANNOTATIONS_SIZE: usize = 256 * 1024;
/// The size in bytes above which Kubernetes refuses an object: etcd's request limit is 1.5 MiB, and
/// the data of a ConfigMap or Secret can have 1 MiB.
const MAX_OBJECT_SIZE: usize = 1024 * 1024;

/// How to output Secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretsMode {
    /// All objects, including Secrets with their real values.
    Include,
    /// All objects except Secrets.
    Omit,
    /// Only Secrets.
    Only,
    /// Replaces every secret value by a digest of public parts. The output is the same with and
    /// without private keys.
    Redact,
    /// Replaces Secrets by ExternalSecrets.
    External,
}

impl SecretsMode {
    /// Whether this form of output requires the private keys, or also works without them.
    pub fn private_keys(self) -> KeyRequirement {
        match self {
            SecretsMode::Include | SecretsMode::Only => KeyRequirement::Required,
            SecretsMode::Omit | SecretsMode::Redact | SecretsMode::External => {
                KeyRequirement::Optional
            }
        }
    }
}

/// Turns objects into manifests in the same order, with Secrets as `secrets_mode` selects. Fails if
/// a real Secret lacks a private key, or if an object is too large for Kubernetes.
pub fn into_manifests(
    mut objects: Vec<Object>,
    secrets_mode: SecretsMode,
    network: &Network,
    problems: &mut Problems,
) -> Result<Vec<Manifest>, Stop> {
    let size_problems: Vec<_> = objects.par_iter().filter_map(size_problem).collect();
    problems.extend(size_problems);
    objects.retain(|object| match secrets_mode {
        SecretsMode::Include | SecretsMode::Redact | SecretsMode::External => true,
        SecretsMode::Omit => !object.manifest.is_secret(),
        SecretsMode::Only => object.manifest.is_secret(),
    });

    let redactor = Redactor::default();
    let results: Vec<_> = objects
        .into_par_iter()
        .map(|object| match secrets_mode {
            SecretsMode::Redact => Ok(redactor.redact(object)),
            _ => deployable_manifest(object, secrets_mode),
        })
        .collect();
    let mut manifests = Vec::new();
    for result in results {
        match result {
            Ok(manifest) => manifests.push(manifest),
            Err(problem) => problems.push(problem),
        }
    }

    if secrets_mode == SecretsMode::External {
        external_secrets::replace_secrets(&mut manifests, &network.external_secrets, problems)?;
    }
    problems.stop_on_errors()?;
    Ok(manifests)
}

fn deployable_manifest(object: Object, secrets_mode: SecretsMode) -> Result<Manifest, Problem> {
    let mut manifest = object.manifest;
    if secrets_mode == SecretsMode::External {
        let keep_public_value = str::to_owned;
        object.secret_data.redact(&mut manifest, keep_public_value);
    } else {
        object.secret_data.reveal(&mut manifest)?;
    }
    // A plan compares Secrets by their data, and never compares the objects of Jobs.
    if !manifest.is_secret() && !manifest.belongs_to_job() {
        manifest.add_checksum(&object.checksum);
    }
    Ok(manifest)
}

/// Whether `kubectl apply` can store its JSON copy of an object in an annotation. `size` is that of
/// the object's YAML, in bytes.
fn fits_last_applied_annotation(object: &Object, size: usize) -> bool {
    // Escapes make JSON at most twice as large, and base64 has none, so most objects need not be
    // parsed.
    if size * 2 - object.manifest.binary_size() <= MAX_ANNOTATIONS_SIZE {
        return true;
    }
    // JSON has the same letters and digits, so the largest objects need not be parsed either.
    let text = object.manifest.text_with_placeholders();
    if text.bytes().filter(u8::is_ascii_alphanumeric).count() > MAX_ANNOTATIONS_SIZE {
        return false;
    }
    let json = serde_json::to_vec(&object.manifest.to_value()).unwrap_or_default();
    // The other annotations, and the keys of a Secret, need some room too.
    json.len() + object.secret_data.size + 1024 <= MAX_ANNOTATIONS_SIZE
}

pub(crate) fn size_problem(object: &Object) -> Option<Problem> {
    let text_size = object.manifest.text_with_placeholders().len();
    let size = text_size + object.manifest.binary_size() + object.secret_data.size;
    if size > MAX_OBJECT_SIZE {
        Some(too_large_problem(&object.manifest, size))
    } else if fits_last_applied_annotation(object, size) {
        None
    } else {
        Some(needs_server_side_apply_problem(&object.manifest, size))
    }
}

fn too_large_problem(manifest: &Manifest, size: usize) -> Problem {
    let size_text = describe_size_in_kib(manifest, size);
    let max_kib = MAX_OBJECT_SIZE / 1024;
    let message = format!("{size_text}, but Kubernetes accepts at most {max_kib}");
    let help = if manifest.belongs_to_job() {
        advice!(
            "write `jobs: {{enabled: false}}` in {}, and deploy with {}",
            ValuesFile,
            command::apply()
        )
    } else {
        advice!("make it smaller, or split it into several objects")
    };
    Problem::new(Code::ObjectTooLarge, message)
        .at(&manifest.place)
        .help(help)
}

fn needs_server_side_apply_problem(manifest: &Manifest, size: usize) -> Problem {
    let size_text = describe_size_in_kib(manifest, size);
    let message = format!("{size_text}, so a plain `kubectl apply` refuses it");
    let help = advice!(
        "use {}, which accepts larger objects",
        command::kubectl("apply --server-side")
    );
    Problem::new(Code::LargeObject, message)
        .at(&manifest.place)
        .help(help)
}

fn describe_size_in_kib(manifest: &Manifest, size: usize) -> String {
    let Manifest { kind, name, .. } = manifest;
    format!("the {kind} `{name}` has {} KiB", size / 1024)
}
