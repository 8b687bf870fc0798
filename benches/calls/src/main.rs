//! What does each call cost, beside a plain statement of the same client?
//!
//! ```sh
//! cargo build --release --package venturi-cli     # in the root, for the row of the import
//! cd benches/calls
//! cargo run --release              # both tables
//! cargo run --release -- sqlx      # only these clients; `Queue` is the second table
//! ```
//!
//! One caller repeats a call on a private server that does not wait for the disk. It does so
//! directly, through a proxy that counts round trips, and through one that adds 1 ms to each. It
//! needs Linux and libpq.

#![expect(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

mod clients;
#[expect(dead_code, reason = "only the server's time is needed")]
#[path = "../../peers/src/cpu.rs"]
mod cpu;
#[path = "../../peers/src/delay.rs"]
mod delay;
mod in_transactions;
mod of_queue;
mod site;
mod tasks;

use std::error::Error;

use site::Site;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

fn main() -> Result<()> {
    let filter = std::env::args().nth(1).unwrap_or_default();
    let site = Site::start()?;
    in_transactions::compare(&site, &filter)?;
    if "Queue".contains(&filter) {
        of_queue::compare(&site)?;
    }
    Ok(())
}
