//! Why a message cannot be read or signed.

/// The result of reading or signing a message.
pub type Result<T> = std::result::Result<T, Error>;

/// Why a message cannot be read or signed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A message cannot be decoded, or lacks a required part.
    #[error("invalid answer: {0}")]
    Malformed(String),
    /// The signer's key or certificate cannot be used.
    #[error("unusable key or certificate: {0}")]
    Credentials(String),
}

impl From<prost::DecodeError> for Error {
    fn from(error: prost::DecodeError) -> Self {
        Self::Malformed(error.to_string())
    }
}

/// Unwraps a part that a message must have. Fails with [`Error::Malformed`], which mentions `name`,
/// if the part is `None`.
pub fn required<T>(part: Option<T>, name: &str) -> Result<T> {
    part.ok_or_else(|| Error::Malformed(format!("it has no {name}")))
}
