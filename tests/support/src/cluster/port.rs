use std::hash::{BuildHasher, Hasher, RandomState};
use std::net::{Ipv4Addr, TcpListener};

use super::error::ClusterError;

/// This is below the ports for outgoing connections, which start at 32768 on Linux and at 49152 elsewhere.
///
/// In that range, another program could get a stopped server's port before the restart. A client that retries a port
/// without a listener can even connect to itself.
const FIRST: u16 = 20_000;
const COUNT: u16 = 12_000;
const TRIES: usize = 500;

/// Returns a port of 127.0.0.1 that is free now.
pub(super) fn free() -> Result<u16, ClusterError> {
    std::iter::repeat_with(candidate)
        .take(TRIES)
        .find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok())
        .ok_or_else(|| {
            ClusterError::new(format!("no free TCP port found on 127.0.0.1 from {FIRST} to {}", FIRST + COUNT - 1))
        })
}

/// A random port, so that harnesses that start together rarely choose the same one.
fn candidate() -> u16 {
    let offset = random() % u64::from(COUNT);
    FIRST + u16::try_from(offset).unwrap_or_default()
}

/// Each `RandomState` has new keys. That is random enough for names and ports, and needs no crate.
pub(super) fn random() -> u64 {
    RandomState::new().build_hasher().finish()
}
