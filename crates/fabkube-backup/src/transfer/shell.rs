//! Reads a volume through a shell in a container. The shell answers requests until its input ends,
//! because Kubernetes can lose the last output of a process that has ended.

use super::Error;
use crate::plan::{Entry, EntryKind, PART_SIZE};
use fabkube_kubernetes::Stream;
use tokio::io::{AsyncRead, AsyncWrite};

/// A script that runs each line of its input in the folder `$1`. It needs only programs that both
/// BusyBox and GNU have. The reader knows the size of each answer:
///
/// - `text COMMAND` prints ten digits with the size of the command's output, and that output, with a
///   dot that keeps its line breaks.
/// - `files` ends each record with `//`, because a path can contain anything else.
/// - `send` fills up a file that has shrunk with zeros. `digest` must not do that: then the bytes
///   of a file that cannot be read would match their hash.
pub(super) const SHELL_SCRIPT: &str = r#"cd "$1"; export LC_ALL=C TZ=UTC0; newline='
'
    for program in date dd find head readlink sha256sum stat; do
        command -v $program >/dev/null || { echo "the image has no $program" >&2; exit 1; }
    done
    renice -n 19 -p $$ >/dev/null 2>&1 || true
    try() { "$@" 2>/dev/null || true; }
    text() { output=$("$@" && echo .); printf '%010d%s' ${#output} "$output"; }
    files() {
        date +%s//
        find . -mindepth 1 -path ./lost+found -prune -o -exec stat -c '%f|%s|%Y|%Z|%i %z|%n//' {} +
    }
    part() { try dd if="$1" bs="$2" skip="$3" count=1; }
    digest() { part "$@" | head -c "$4" | sha256sum; }
    send() { { part "$@"; try cat /dev/zero; } | head -c "$4"; }
    while IFS= read -r request; do eval "$request"; done"#;

/// The size in bytes of what `sha256sum` prints for its input: 64 digits, `  -` and a line break.
const DIGEST_LINE_BYTES: usize = 68;

/// The size limit in bytes for the list of a volume. A ledger of 100 GiB needs about 3 MiB.
const MAX_TEXT_BYTES: usize = 128 << 20;

/// How many seconds ago a file must have changed, so that its next change certainly alters its
/// ctime. This covers coarse timestamps, writes that are under way, and a file server's clock.
const SETTLE_SECONDS: i64 = 60;

/// The number of digits with which `text` prints the size of an output.
const SIZE_DIGITS: usize = 10;

/// How each record in the output of `files` ends.
const RECORD_END: &[u8] = b"//\n";

// The parts of a file's mode, as in inode(7).
const S_IFMT: u32 = 0o170_000;
const S_IFDIR: u32 = 0o040_000;
const S_IFREG: u32 = 0o100_000;
const S_IFLNK: u32 = 0o120_000;
const PERMISSION_BITS: u32 = 0o7777;

/// The input and output of a running [`SHELL_SCRIPT`].
pub(super) trait Connection {
    /// Writes to the shell's input.
    async fn send(&mut self, requests: &[u8]) -> Result<(), Error>;
    /// Reads exactly `size` bytes of the shell's output.
    async fn receive(&mut self, size: usize) -> Result<Vec<u8>, Error>;
}

impl<T: AsyncRead + AsyncWrite + Unpin> Connection for Stream<'_, T> {
    async fn send(&mut self, requests: &[u8]) -> Result<(), Error> {
        if !self.write(requests).await {
            return Err(self.wait_for_error().await.into());
        }
        Ok(())
    }

    async fn receive(&mut self, size: usize) -> Result<Vec<u8>, Error> {
        let bytes = self.read(size).await?;
        if bytes.len() < size {
            return Err(self.wait_for_error().await.into());
        }
        Ok(bytes)
    }
}

/// Whether the node that owns a volume runs, so that its files can change or vanish at any time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeState {
    Running,
    Stopped,
}

/// An entry of a volume, with what is needed to notice a later change.
pub(super) struct ListedEntry {
    /// The entry. When it is listed, it has neither the parts of a file nor the target of a link.
    pub entry: Entry,
    /// The inode and the ctime, as text that is only compared. `None` if the ctime is too recent to
    /// show a later change.
    pub change_stamp: Option<String>,
}

/// The part of a file with this number, which counts from 0.
#[derive(Clone, Copy)]
pub(super) struct FilePart<'a> {
    pub file: &'a Entry,
    pub number: usize,
}

impl FilePart<'_> {
    /// The size of the part in bytes.
    pub(super) fn size(self) -> usize {
        self.file.part_size(self.number)
    }
}

/// A running [`SHELL_SCRIPT`] in a volume.
pub(super) struct Shell<C>(pub C);

impl<C: Connection> Shell<C> {
    /// Lists the volume's files, folders and links, sorted by path. If the node is stopped, this
    /// fails unless all of them can be listed.
    pub(super) async fn list(&mut self, node_state: NodeState) -> Result<Vec<ListedEntry>, Error> {
        let request = match node_state {
            NodeState::Running => "try files",
            NodeState::Stopped => "files",
        };
        let text = self.command_output(request.as_bytes()).await?;
        parse_files(&text).ok_or_else(unexpected_answer)
    }

    /// Creates an empty file. It is not an error if the volume refuses that, as a full one can.
    pub(super) async fn try_to_create(&mut self, path: &[u8]) -> Result<(), Error> {
        self.command_output(&[b"try touch ", &shell_quote(path)[..]].concat())
            .await
            .map(drop)
    }

    /// Reads the target of a symbolic link.
    pub(super) async fn read_link(&mut self, link: &[u8]) -> Result<Vec<u8>, Error> {
        let mut target = self
            .command_output(&[b"readlink ", &shell_quote(link)[..]].concat())
            .await?;
        // This is the line break of `readlink`.
        target.pop();
        Ok(target)
    }

    /// The SHA-256 hash of each part, in hex. A part that cannot be read completely gets the hash
    /// of its first bytes.
    pub(super) async fn digests(&mut self, parts: &[FilePart<'_>]) -> Result<Vec<String>, Error> {
        self.request("digest", parts).await?;
        let lines = self.0.receive(parts.len() * DIGEST_LINE_BYTES).await?;
        lines
            .chunks(DIGEST_LINE_BYTES)
            .map(|line| {
                let digest = str::from_utf8(line).ok()?.strip_suffix("  -\n")?;
                Some(digest.to_owned())
            })
            .collect::<Option<_>>()
            .ok_or_else(unexpected_answer)
    }

    /// Asks for the content of these parts. [`Self::receive_content`] must then be called for each.
    pub(super) async fn request_contents(&mut self, parts: &[FilePart<'_>]) -> Result<(), Error> {
        self.request("send", parts).await
    }

    /// Reads the next requested part. Bytes that cannot be read arrive as zeros.
    pub(super) async fn receive_content(&mut self, part: FilePart<'_>) -> Result<Vec<u8>, Error> {
        self.0.receive(part.size()).await
    }

    async fn request(&mut self, function: &str, parts: &[FilePart<'_>]) -> Result<(), Error> {
        let mut requests = Vec::new();
        for part in parts {
            requests.extend(format!("{function} ").bytes());
            requests.extend(shell_quote(&part.file.path));
            requests.extend(format!(" {PART_SIZE} {} {}\n", part.number, part.size()).bytes());
        }
        self.0.send(&requests).await
    }

    async fn command_output(&mut self, command: &[u8]) -> Result<Vec<u8>, Error> {
        self.0.send(&[b"text ", command, b"\n"].concat()).await?;
        let digits = self.0.receive(SIZE_DIGITS).await?;
        let size = parse_number(&digits)
            .filter(|size| *size <= MAX_TEXT_BYTES)
            .ok_or_else(unexpected_answer)?;
        let mut text = self.0.receive(size).await?;
        // The script appends a dot, because the shell would strip trailing line breaks.
        match text.pop() {
            Some(b'.') => Ok(text),
            _ => Err(unexpected_answer()),
        }
    }
}

fn unexpected_answer() -> Error {
    Error::Failed("the programs in a node's image have described its volume wrongly".to_owned())
}

/// A path as one word of a request, without a line break.
fn shell_quote(path: &[u8]) -> Vec<u8> {
    let mut word = vec![b'\''];
    for &byte in path {
        match byte {
            b'\'' => word.extend(br"'\''"),
            b'\n' => word.extend(br#"'"$newline"'"#),
            _ => word.push(byte),
        }
    }
    word.push(b'\'');
    word
}

fn parse_number<T: std::str::FromStr>(digits: &[u8]) -> Option<T> {
    str::from_utf8(digits).ok()?.parse().ok()
}

/// Parses the output of `files` in [`SHELL_SCRIPT`]: the time, and then a record for each entry.
fn parse_files(text: &[u8]) -> Option<Vec<ListedEntry>> {
    let records = split_records(text)?;
    let (now, file_records) = records.split_first()?;
    let settled_before = parse_number::<i64>(now)?.saturating_sub(SETTLE_SECONDS);

    let mut entries = Vec::new();
    for record in file_records {
        let fields: Vec<_> = record.splitn(6, |byte| *byte == b'|').collect();
        let [hex_mode, size, mtime, ctime, inode_and_exact_ctime, path] = fields[..] else {
            return None;
        };
        let mode = u32::from_str_radix(str::from_utf8(hex_mode).ok()?, 16).ok()?;
        // The parts of files and the targets of links are filled in later.
        let (kind, size) = match mode & S_IFMT {
            S_IFDIR => (EntryKind::Folder, 0),
            S_IFREG => (EntryKind::File(Vec::new()), parse_number(size)?),
            S_IFLNK => (EntryKind::Link(Vec::new()), 0),
            // Sockets and pipes have no content.
            _ => continue,
        };
        let entry = Entry {
            path: path.to_vec(),
            mode: mode & PERMISSION_BITS,
            modified: parse_number::<i64>(mtime)?.max(0).cast_unsigned(),
            size,
            kind,
        };
        if !entry.has_valid_path() {
            return None;
        }

        // Don't trust a very recent ctime: the file could change again within the same clock tick.
        let is_settled = parse_number::<i64>(ctime)? < settled_before;
        let change_stamp =
            is_settled.then(|| String::from_utf8_lossy(inode_and_exact_ctime).into_owned());
        entries.push(ListedEntry {
            entry,
            change_stamp,
        });
    }
    entries.sort_by(|a, b| a.entry.path.cmp(&b.entry.path));
    Some(entries)
}

fn split_records(mut text: &[u8]) -> Option<Vec<&[u8]>> {
    let mut records = Vec::new();
    while !text.is_empty() {
        let end = text
            .windows(RECORD_END.len())
            .position(|bytes| bytes == RECORD_END)?;
        records.push(&text[..end]);
        text = &text[end + RECORD_END.len()..];
    }
    Some(records)
}
