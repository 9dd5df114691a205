//! Results that are computed once and reused, because most nodes of a network need the same ones.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The results of a pure function, by its input. Threads can share it. Values should be cheap to
/// clone. It never evicts, so it belongs to one run and not in a `static`.
#[derive(Debug)]
pub struct Memo<K, V>(Mutex<BTreeMap<K, V>>);

impl<K: Ord, V: Clone> Memo<K, V> {
    /// An empty memo.
    pub fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Returns the stored result for `key`, or calls `compute` and stores its result. Other threads
    /// do not wait meanwhile, so they may compute it too.
    pub fn get_or_compute<Q>(&self, key: &Q, compute: impl FnOnce() -> V) -> V
    where
        K: Borrow<Q>,
        Q: Ord + ToOwned<Owned = K> + ?Sized,
    {
        let lock_cache = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(value) = lock_cache().get(key) {
            return value.clone();
        }

        // The cache is unlocked meanwhile, so another thread may insert its value first.
        let value = compute();
        lock_cache().entry(key.to_owned()).or_insert(value).clone()
    }
}

impl<K: Ord, V: Clone> Default for Memo<K, V> {
    fn default() -> Self {
        Self::new()
    }
}
