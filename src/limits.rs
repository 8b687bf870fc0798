//! The limits for stored text and delays, with their reasons.
#![deny(clippy::disallowed_methods)]

/// Bytes of a payload as JSON text. A queue can set another limit. Keep larger data elsewhere, and put its name into
/// the payload.
pub(crate) const MAX_PAYLOAD: usize = 1_000_000;

/// Bytes of a carry as JSON text. It shares a statement with other jobs, which wait for it.
pub(crate) const MAX_CARRY: usize = 16_000_000;

/// Bytes of a journal note. This is enough for a chain of errors, but not for the dump of a response.
pub(crate) const MAX_NOTE: usize = 8_000;

/// Bytes of an attachment as JSON text.
pub(crate) const MAX_ATTACHMENT: usize = 64_000;

/// Bytes of one item of a job's live output, as JSON text.
pub(crate) const MAX_ITEM: usize = 64_000;

/// Bytes of output that a job keeps, and that a run buffers. It is enough for the longest reply of a language model.
pub(crate) const MAX_OUTPUT: usize = 1_000_000;

/// Bytes of the result of a step or the value of a signal, as JSON text.
pub(crate) const MAX_RESULT: usize = 1_000_000;

/// Steps, waits and signals of one job, and the bytes of their values. Each run reads all of them into memory.
pub(crate) const MAX_JOURNAL_ENTRIES: usize = 100_000;
pub(crate) const MAX_JOURNAL_BYTES: usize = 256_000_000;

/// Journal entries that a handler gets from one call.
pub(crate) const MAX_HISTORY: u32 = 1_000;

/// Bytes of the name of a kind or a schedule. A kind is stored in every row and in an index, and it is sent in notifications.
pub(crate) const MAX_NAME: usize = 100;

/// Bytes of a lane, a dedup key or a once key. It is enough for a URL. Each is stored with its
/// kind in indexes, whose entries have up to 2,700 bytes.
pub(crate) const MAX_KEY: usize = 1_000;

/// Bytes of the name of a step or a signal, and of a signal's ID. A name and an ID share one entry
/// of an index.
pub(crate) const MAX_STEP_NAME: usize = 200;

/// Bytes of a trace context. A traceparent has 55. The data that travels with it should stay below this, too.
pub(crate) const MAX_TRACE: usize = 512;

/// The longest delay that is stored. PostgreSQL's timestamps allow more. But if a sum with `now()` were out of range,
/// the settlement could never succeed.
pub(crate) const MAX_DELAY: std::time::Duration = std::time::Duration::from_secs(100 * 365 * 86_400);

/// The latest due time that is stored, in seconds since 1970. It is the end of the year 9999. PostgreSQL's timestamps
/// allow more, but sums and differences must stay in range.
pub(crate) const MAX_DUE: std::time::Duration = std::time::Duration::from_secs(253_402_300_799);

/// Jobs on a page, if the caller sets no limit.
pub(crate) const DEFAULT_PAGE: u32 = 100;

/// The most jobs or journal entries on a page. With payloads of 1 kB, this is about 1 MB.
pub(crate) const MAX_PAGE: u32 = 1_000;

/// For how long after it was sent a statement vouches for a claim, so that a step begins without a check of its own. It covers a round trip
/// with a commit. The cancel of a running job returns this much later, so a later release must not raise it.
pub(crate) const CONFIRMED_FOR: std::time::Duration = std::time::Duration::from_millis(25);
