//! Reads and digests one file.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use sha2::{Digest as _, Sha256};
use venturi::CancellationToken;

/// Large, so that system calls do not matter. Small, to notice a cancellation soon and to save memory.
const CHUNK: usize = 128 * 1024;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Digest {
    pub(crate) size: u64,
    /// The number of line feeds, as `wc -l` counts them.
    pub(crate) lines: u64,
    pub(crate) sha256: [u8; 32],
    /// See [`modified`]. It is read before the first byte, so a later change leads to a new digest.
    pub(crate) mtime: i64,
}

/// Digests a regular file. `None` means that the token was cancelled first.
pub(crate) fn digest(path: &Path, token: &CancellationToken) -> io::Result<Option<Digest>> {
    // Opening a pipe would wait for a writer, and a link could lead anywhere.
    need_regular(&fs::symlink_metadata(path)?)?;
    let mut file = File::open(path)?;
    let metadata = file.metadata()?;
    need_regular(&metadata)?;
    let (mut sha256, mut size, mut lines) = (Sha256::new(), 0, 0);
    let mut buffer = vec![0; CHUNK];
    loop {
        if token.is_cancelled() {
            return Ok(None);
        }
        let chunk = match file.read(&mut buffer) {
            Ok(0) => break,
            Ok(length) => buffer.get(..length).unwrap_or_default(),
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        };
        sha256.update(chunk);
        size += chunk.len() as u64;
        lines += chunk.iter().filter(|byte| **byte == b'\n').count() as u64;
    }
    Ok(Some(Digest { size, lines, sha256: sha256.finalize().into(), mtime: modified(&metadata) }))
}

/// The last change of a file, in nanoseconds since 1970.
pub(crate) fn modified(metadata: &Metadata) -> i64 {
    metadata.mtime().saturating_mul(1_000_000_000).saturating_add(metadata.mtime_nsec())
}

fn need_regular(metadata: &Metadata) -> io::Result<()> {
    if metadata.is_dir() {
        return Err(io::Error::new(ErrorKind::IsADirectory, "it has become a directory"));
    }
    if !metadata.is_file() {
        return Err(io::Error::new(ErrorKind::InvalidInput, "it is not a regular file any more"));
    }
    Ok(())
}
