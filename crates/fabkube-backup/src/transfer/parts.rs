//! Turns a part into the file that a store keeps, and back, as docs/internals/backup-format.md
//! describes. Only a few parts are in memory at a time.

use super::Error;
use crate::plan::{KeyedHash, PART_SIZE};
use fabkube_crypto::BackupKey;
use flate2::read::GzDecoder;
use flate2::{Compression, GzBuilder};
use sha2::{Digest, Sha256};
use std::io::{self, Read, Write};
use std::iter::successors;
use std::ops::Range;
use tokio::task::spawn_blocking;

/// How many parts are processed at once, so that some are compressed while others are sent.
pub(super) const CONCURRENT_PARTS: usize = 3;

/// The size limit in bytes for the file of a part. Compression can enlarge a part, and padding and
/// encryption do.
pub(super) const MAX_PART_FILE_BYTES: usize = PART_SIZE + PART_SIZE / 8;

// An age file has a header, and a tag for each chunk (https://age-encryption.org/v1). The header has
// a filler of random length.
const AGE_HEADER_BYTES: Range<u64> = 184..512;
const AGE_CHUNK_BYTES: usize = 64 << 10;
const AGE_TAG_BYTES: usize = 16;

/// An empty buffer with room for one part. Allocate it on the runtime's thread; [`run_in_worker`]
/// says why.
pub(super) fn buffer_with_part_capacity() -> Vec<u8> {
    Vec::with_capacity(MAX_PART_FILE_BYTES)
}

/// Lends a part to another thread, and returns the result of `work` with the part. Only the
/// runtime's thread allocates and frees parts: mimalloc reuses what another thread has freed so
/// late that a restore would need 600 MB.
pub(super) async fn run_in_worker<T: Send + 'static>(
    part: Vec<u8>,
    work: impl FnOnce(&[u8]) -> T + Send + 'static,
) -> Result<(T, Vec<u8>), Error> {
    spawn_blocking(move || (work(&part), part))
        .await
        .map_err(internal_error)
}

/// The error for a failure of compression, encryption or a thread, which only a bug can cause.
pub(super) fn internal_error(error: impl std::fmt::Display) -> Error {
    Error::Failed(error.to_string())
}

/// The ID of the part with this content.
pub(super) fn part_id(content: &[u8], key: &BackupKey) -> KeyedHash {
    KeyedHash::for_part(key, content.len(), &hex::encode(Sha256::digest(content)))
}

/// The text whose HMAC a part has in its gzip header. Anybody can encrypt for a public key, so
/// without it, a store could replace a part with its guess, and watch whether that is accepted.
fn authenticated_text(id: KeyedHash) -> Vec<u8> {
    format!("proof {id}").into_bytes()
}

/// The size in bytes to which a compressed part is padded.
fn padded_size(size: usize) -> usize {
    // This gives 16 sizes for each doubling, which are at least 4 KiB apart.
    let step = (size.next_power_of_two() / 32).max(4096);
    size.next_multiple_of(step)
}

/// Whether [`pack`] can return a file of this many bytes. Most truncated files fail this check.
pub(super) fn is_plausible_file_size(file_size: u64) -> bool {
    let padded_sizes = successors(Some(padded_size(1)), |size| Some(padded_size(size + 1)))
        .take_while(|size| *size <= MAX_PART_FILE_BYTES);
    padded_sizes
        .map(|size| size + size.div_ceil(AGE_CHUNK_BYTES) * AGE_TAG_BYTES)
        .filter_map(|payload_size| file_size.checked_sub(payload_size as u64))
        .any(|header_size| AGE_HEADER_BYTES.contains(&header_size))
}

/// Compresses, pads and encrypts the part `id`, and returns its file.
pub(super) async fn pack(
    content: Vec<u8>,
    id: KeyedHash,
    key: &BackupKey,
) -> Result<Vec<u8>, Error> {
    let authentication_tag = key.mac_hex(&authenticated_text(id));
    let mut encoder = GzBuilder::new()
        .comment(authentication_tag)
        .write(buffer_with_part_capacity(), Compression::fast());
    let compress = move |content: &[u8]| encoder.write_all(content).and_then(|()| encoder.finish());
    let (result, _content) = run_in_worker(content, compress).await?;
    let mut compressed = result.map_err(internal_error)?;

    // Pad the data, because its exact size could reveal its content. gzip ignores trailing zeros.
    compressed.resize(padded_size(compressed.len()), 0);

    let key = key.clone();
    let output = buffer_with_part_capacity();
    let encrypt = move |compressed: &[u8]| key.encrypt(compressed, output);
    let (result, _compressed) = run_in_worker(compressed, encrypt).await?;
    result.map_err(internal_error)
}

/// Decrypts, decompresses and checks the file of the part `expected_id`. Returns its content, or
/// `None` if the file is damaged or has another part.
pub(super) async fn unpack(
    encrypted_part: Vec<u8>,
    expected_id: KeyedHash,
    key: &BackupKey,
) -> Result<Option<Vec<u8>>, Error> {
    let key = key.clone();
    let mut content = buffer_with_part_capacity();
    let decode = move |encrypted_part: &[u8]| {
        let mut decoder = GzDecoder::new(key.decrypt(encrypted_part).ok()?);
        let header = decoder.header()?;
        let authentication_tag = str::from_utf8(header.comment()?).ok()?;
        if !key.verify_tag(&authenticated_text(expected_id), authentication_tag) {
            return None;
        }

        // The extra byte reveals a part that is too large.
        decoder
            .by_ref()
            .take(PART_SIZE as u64 + 1)
            .read_to_end(&mut content)
            .ok()?;
        // Read the padding too, because decryption authenticates only the bytes that are read.
        io::copy(&mut decoder.into_inner(), &mut io::sink()).ok()?;
        (part_id(&content, &key) == expected_id).then_some(content)
    };
    let (content, _encrypted_part) = run_in_worker(encrypted_part, decode).await?;
    Ok(content)
}
