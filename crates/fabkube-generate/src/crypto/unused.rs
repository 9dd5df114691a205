//! Keys without a certificate. A pull request may have planted them, so no CA certifies them. Their
//! certificate may be on another branch, so they are never deleted.

use super::found::FoundPair;
use super::layout;
use fabkube_model::diag::Stop;
use fabkube_model::fs::Mode;
use fabkube_model::store::Store;
use sha2::{Digest, Sha256};
use std::path::Path;

/// Moves the keys that are in the way of a new pair to [`layout::UNUSED`] in the folder `holder`.
/// They cannot stay beside the new key, because applications take the first file in `keystore`.
pub(super) fn set_aside(store: &Store, holder: &Path, pair: &FoundPair) -> Result<(), Stop> {
    if !store.generate().writes() {
        return Ok(());
    }
    for path in &pair.others {
        let Some(key) = store.read_secret(path)? else {
            continue;
        };
        let name = format!("{}_sk", hex::encode(&Sha256::digest(key.expose())[..8]));
        let kept = holder.join(layout::UNUSED).join(name);
        if !store.has(&kept)? {
            store.add(&kept, key.expose(), Mode::Secret)?;
            store.keep()?;
        }
        store.remove(path)?;
    }
    Ok(())
}
