//! What a command may do with the stores, and which private keys it needs.

/// What a command may add to the stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Generate {
    /// Generate missing files, except those in `fabkube.lock`, which exist elsewhere.
    Missing,
    /// Generate nothing, and report missing files (`--frozen`).
    Never,
    /// Generate missing files only in memory (`check`).
    InMemory,
}

impl Generate {
    /// Whether anything may be written to disk.
    pub fn writes(self) -> bool {
        self == Generate::Missing
    }
}

/// Whether a command needs private keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keys {
    /// They are part of the output, so missing keys are reported.
    Needed,
    /// Only orgs with at least one private key need all of them (`crypto verify`). An org
    /// without any belongs to another company, or this is a copy for reviews.
    WhereAnyAre,
    /// The output does not contain them, but those that are here can sign.
    NotNeeded,
    /// None is opened, because nobody may have reviewed the files. Throwaway CAs sign in memory.
    Unopened,
}

impl Keys {
    /// Whether an org needs private keys, depending on whether it has any.
    pub fn of_org(self, has_any: HasKeys) -> Self {
        match (self, has_any) {
            (Keys::WhereAnyAre, HasKeys::Some) => Keys::Needed,
            (Keys::WhereAnyAre, HasKeys::None) => Keys::NotNeeded,
            (Keys::Needed | Keys::NotNeeded | Keys::Unopened, _) => self,
        }
    }
}

/// Whether an org has any private key in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HasKeys {
    Some,
    None,
}

/// How a command uses the stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    pub generate: Generate,
    pub keys: Keys,
}
