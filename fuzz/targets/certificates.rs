//! Changes bytes of certificates, and checks them for a host. The first line is the host. Each three bytes after it are
//! one change.
#![no_main]

use libfuzzer_sys::fuzz_target;
use venturi::fuzzing::certificates::{HOST, certificates};

fuzz_target!(|input: &[u8]| {
    let mut parts = input.splitn(2, |byte| *byte == b'\n');
    let host = String::from_utf8_lossy(parts.next().unwrap_or_default());
    let triples = parts.next().unwrap_or_default().chunks_exact(3);
    let changes: Vec<_> = triples.map(|it| (u16::from_le_bytes([it[0], it[1]]), it[2])).collect();
    certificates(&changes, if host.is_empty() { HOST } else { &host });
});
