//! Lets jobs share a claim, a commit or a call of their handler.
//!
//! A claim costs the server about as much for one job as for ten, and each claim is a round trip
//! during which a slot is idle. So these parts claim more jobs at once. Each of them makes some
//! jobs wait a little longer, and its head says how long.
//!
//! | file | gathers jobs | for |
//! |---|---|---|
//! | `stream.rs` | from frequent notifications | one claim |
//! | `ahead.rs` | from a backlog, before slots are free | the window of a worker with `fetch_ahead` |
//! | `batches.rs` | that are ready now | one call of a batch handler |
//! | `lingering.rs` | that come within the linger of a batch | the same |

pub(super) mod ahead;
pub(super) mod batches;
pub(super) mod lingering;
pub(super) mod stream;
