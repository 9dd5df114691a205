//! Loads what an agent needs for a run: its bundle, and the keys that its pod mounts.

use super::{ApplyInputs, NetworkClient, Route};
use fabkube_crypto::{Credentials, SigningIdentity, Wallet};
use fabkube_desired::{AgentBundle, DesiredOrg, NamespacedName, OrgCertificates, digest};
use fabkube_diagnostics::Problems;
use fabkube_fs::UserPath;
use fabkube_kubernetes::{Cluster, Manifests};
use fabkube_network::agent::KEYS_MOUNT_PATH;
use fabkube_project::store::Store;
use fabkube_reconcile::{AgentRun, AgentTask, PlanInput};
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

/// What an agent has loaded from its bundle and from the keys that its pod mounts, ready for a run.
pub struct LoadedAgent {
    pub input: Rc<PlanInput>,
    pub live: NetworkClient,
    pub apply_inputs: ApplyInputs,
}

/// Reads the bundle with this key and checksum, and the administrators' keys that the pod mounts.
/// Fails with a message if the bundle is unreadable or has another checksum, or if the keys do not
/// match it. The caller can try again, because kubectl may still be applying them.
pub async fn load_agent(
    cluster: &Cluster,
    bundle_key: &NamespacedName,
    checksum: &str,
    task: &AgentTask,
) -> Result<LoadedAgent, String> {
    let bundle_text = cluster
        .read_bundle(bundle_key, checksum)
        .await
        .map_err(|error| error.to_string())?
        .ok_or_else(|| {
            format!("the ConfigMaps of `{bundle_key}` were rendered from other files")
        })?;
    let version_mismatch = "another version of fabkube has rendered the manifests: set \
                            `fabkube.image` to an image of that version";
    let mut agent_bundle = AgentBundle::from_text(&bundle_text).ok_or(version_mismatch)?;
    // In format 2, all namespaces have the same bundle.
    if agent_bundle.files_checksum.is_empty() {
        checksum.clone_into(&mut agent_bundle.files_checksum);
    }
    let channel_facts = agent_bundle
        .bundle
        .channel_facts(&mut Problems::new())
        .map_err(|_| version_mismatch)?;

    let mut wallets = Vec::new();
    let mut administrators = Vec::new();
    for org in &agent_bundle.bundle.desired.orgs {
        let certificates = agent_bundle
            .certificates
            .get(&org.name)
            .ok_or(version_mismatch)?;
        let mut wallet = Wallet {
            ca_fingerprints: org.ca_fingerprints.clone(),
            tls_roots_pem: certificates.tls_roots.clone().into_bytes(),
            ..Wallet::default()
        };
        let keys_dir = Path::new(KEYS_MOUNT_PATH).join(&org.msp_secret.name);
        let has_mounted_keys =
            org.msp_secret.namespace == bundle_key.namespace && keys_dir.is_dir();
        if has_mounted_keys {
            let admin_name = &org.admin;
            let (credentials, signing_identities) =
                read_mounted_admin(org, certificates, &keys_dir).ok_or_else(|| {
                    format!("the Secrets of `{admin_name}` have other keys than the files")
                })?;
            wallet.users.insert(admin_name.clone(), credentials.into());
            administrators.extend(signing_identities);
        }
        wallets.push(wallet);
    }

    let run = AgentRun {
        bundle_key,
        signer_msp_ids: administrators
            .iter()
            .map(|admin| admin.msp_id().to_owned())
            .collect(),
        task,
    };
    let input = Rc::new(PlanInput::for_agent(&agent_bundle, channel_facts, run));
    Ok(LoadedAgent {
        live: NetworkClient {
            route: Route::Services,
            ..NetworkClient::for_plans(&input, wallets, cluster.clone())
        },
        apply_inputs: ApplyInputs {
            manifests: Manifests::default(),
            payload: agent_bundle.bundle.payload,
            administrators,
            additional_admins: Vec::new(),
            ca_fingerprints: BTreeSet::new(),
        },
        input,
    })
}

/// The credentials of an org's administrator in a folder, and all identities by which channels may
/// know that administrator. `None` unless the newest one is that of the files.
fn read_mounted_admin(
    org: &DesiredOrg,
    certificates: &OrgCertificates,
    dir: &Path,
) -> Option<(Credentials, Vec<SigningIdentity>)> {
    let dir = UserPath::without_project(dir);
    let msp = Store::open_for_private_keys(&dir.join("msp")).ok()?;
    let identities = SigningIdentity::read(&msp, &org.msp_id, &mut Problems::new()).ok()?;
    let newest_identity = identities
        .last()
        .filter(|identity| digest(&identity.certificate().pem) == certificates.admin_digest)?;
    let admin = Credentials::with_mounted_tls(newest_identity, &dir.join("tls")).ok()?;
    Some((admin, identities))
}
