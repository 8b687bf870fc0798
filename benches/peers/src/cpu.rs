//! Processor times, as Linux counts them.

use std::fs;

/// Processes count the time of their threads and of their ended children in these ticks.
const TICK_MS: f64 = 10.0;

/// The time of this process.
pub(crate) fn own_ms() -> f64 {
    ticks_ms("self", [13, 14])
}

/// The time of all processes of the server with this first process.
pub(crate) fn server_ms(postmaster: u32) -> std::io::Result<f64> {
    let mut total = ticks_ms(&postmaster.to_string(), [15, 16]);
    for entry in fs::read_dir("/proc")? {
        let pid = entry?.file_name().to_string_lossy().into_owned();
        if parent_of(&pid) == Some(postmaster) {
            total += field(&pid, "schedstat", 0).unwrap_or(0.0) / 1e6;
        }
    }
    Ok(total)
}

pub(crate) fn parent_of(pid: &str) -> Option<u32> {
    field(pid, "stat", 3).map(|parent| parent as u32)
}

fn ticks_ms(pid: &str, fields: [usize; 2]) -> f64 {
    fields.into_iter().filter_map(|nth| field(pid, "stat", nth)).sum::<f64>() * TICK_MS
}

fn field(pid: &str, file: &str, nth: usize) -> Option<f64> {
    fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?.split(' ').nth(nth)?.parse().ok()
}
