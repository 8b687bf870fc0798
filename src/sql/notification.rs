//! The text of a notification: which kinds it is about, and when.
//!
//! `v1;resize,send_email;1500`: jobs of these kinds become claimable in 1,500 ms. It is a hint. A worker that
//! misunderstands one looks once too often, or finds the job at its next poll. The time is relative, so that clocks
//! need not agree. `src/sql/interest.rs` says when a notification is sent at all.
//!
//! A notification that comes with the commit of its jobs can be late, because the transaction may stay open for long. So it
//! has a part more, `;at=1766000000000`: the time on the server's clock when the first of them is due, in milliseconds since
//! 1970.
//!
//! Another part, `;cancel=17,18`, names running jobs that were asked to end. `cancel=*` means that they are too many to
//! name. Code that does not know this part reads the rest. If the text says nothing else, it is
//! `v1;*;3153600000000;cancel=17`: a job becomes claimable in a hundred years, so no worker looks.
//!
//! `;schedules` says that someone has changed a schedule.
//!
//! `;wake=17` names a job of these kinds that has a row in the table `wake`. With `;wakes`, a worker that stops leaves some rows there to the others.
//!
//! `;lot=17` says that the jobs are few. The worker whose rank owns that number claims them at once
//! (`src/worker/time_slices.rs`). `;peers` says that a worker has gained or lost its rank.
//!
//! `;commit` says that the notification has come with the commit of its jobs. If those are
//! frequent, a worker makes their kinds busy, and says so with `;busy`
//! (`src/worker/notify/busy_kinds.rs`).

use std::time::{Duration, SystemTime};

use crate::limits::MAX_DELAY;

const VERSION: &str = "v1";

/// Begins the part that names jobs that were asked to end.
const CANCEL: &str = "cancel=";

/// Begins the part that tells when the jobs are due by the server's clock.
const AT: &str = "at=";

/// Begins the number that says which worker claims a few jobs. The server draws it.
const LOT: &str = "lot=";

/// Says that someone has changed a schedule. `schedule_changed` in `migrations/functions/schedules.sql` sends it.
const SCHEDULES: &str = "schedules";

/// Begins the part that names a job whose wait may be over. The SQL function `announce_wake` sends it.
const WAKE: &str = "wake=";

/// Says that a worker has left rows in the table `wake`.
const WAKES: &str = "wakes";

/// Says that a worker has gained or lost its rank.
const PEERS: &str = "peers";

/// Says that the notification has come with the commit of its jobs.
const COMMIT: &str = "commit";

/// Says that the enqueues of these kinds are silent from now on.
const BUSY: &str = "busy";

/// More ready jobs than this get no lot, because they are for all workers at once. SQL
/// has it as `{notification.few_jobs}`.
pub(crate) const FEW_JOBS: usize = 16;

/// Instead of kinds that are too many or cannot be written.
pub(crate) const ALL: &str = "*";

/// The delay in a notification that is about no jobs. No worker looks for jobs that become claimable so late.
/// SQL has it as `{notification.never}`.
pub(crate) const NEVER: Duration = MAX_DELAY;

/// Half of what PostgreSQL takes: a text of this size names a hundred kinds, and a worker parses each one it hears.
const MAX_BYTES: usize = 4_000;

/// A semicolon and a century of milliseconds.
const TIME_BYTES: usize = 14;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kinds {
    All,
    Some(Vec<String>),
}

/// Running jobs that were asked to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CancelledJobs {
    /// Some jobs, without their ids.
    Any,
    These(Vec<i64>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notification {
    pub(crate) kinds: Kinds,
    /// At most 100 years, so that it can be added to an instant.
    pub(crate) due_in: Duration,
    /// The same by the server's clock, if the text has it.
    pub(crate) due_at: Option<SystemTime>,
    pub(crate) cancelled: CancelledJobs,
    /// Someone has changed a schedule.
    pub(crate) schedules: bool,
    /// The wait of this job may be over.
    pub(crate) wake: Option<i64>,
    /// A worker has left rows in the table `wake`.
    pub(crate) wakes: bool,
    /// Only few jobs have one.
    pub(crate) lot: Option<u64>,
    /// A worker has gained or lost its rank.
    pub(crate) peers: bool,
    /// It has come with the commit of its jobs.
    pub(crate) is_commit: bool,
    /// The enqueues of its kinds are silent from now on.
    pub(crate) is_busy: bool,
}

impl Notification {
    /// The meaning of any text that makes no sense.
    const EVERYTHING_NOW: Self = Self::about(Kinds::All, Duration::ZERO);

    const fn about(kinds: Kinds, due_in: Duration) -> Self {
        let cancelled = CancelledJobs::These(Vec::new());
        Self {
            kinds,
            due_in,
            due_at: None,
            cancelled,
            schedules: false,
            wake: None,
            wakes: false,
            lot: None,
            peers: false,
            is_commit: false,
            is_busy: false,
        }
    }

    /// Says whether it is about jobs that become claimable.
    pub(crate) fn is_about_jobs(&self) -> bool {
        self.due_in < NEVER
    }
}

/// The text that says that jobs of these kinds become claimable after `due_in`. No kinds at all means any.
pub(crate) fn encode(kinds: &[&str], due_in: Duration) -> String {
    format!("{};{}", encode_kinds(kinds), milliseconds(due_in))
}

/// The text without its time, where only the database knows when the jobs are due.
pub(crate) fn encode_kinds(kinds: &[&str]) -> String {
    if !kinds.is_empty() && kinds.iter().copied().all(is_plain) {
        let text = format!("{VERSION};{}", kinds.join(","));
        if text.len() <= MAX_BYTES - TIME_BYTES {
            return text;
        }
    }
    format!("{VERSION};{ALL}")
}

/// The same, with the running jobs that were asked to end.
pub(crate) fn encode_all(kinds: &[&str], due_in: Duration, cancelled: &[i64]) -> String {
    let text = encode(kinds, due_in);
    if cancelled.is_empty() {
        return text;
    }
    let ids: Vec<String> = cancelled.iter().map(i64::to_string).collect();
    let named = format!("{text};{CANCEL}{}", ids.join(","));
    // Still less than PostgreSQL takes.
    if named.len() < MAX_BYTES + MAX_BYTES / 2 { named } else { format!("{text};{CANCEL}{ALL}") }
}

/// The text that says only that a worker has gained or lost its rank.
pub(crate) fn encode_peers() -> String {
    format!("{};{PEERS}", encode(&[], NEVER))
}

/// The text that says only that a worker has left rows in the table `wake`.
pub(crate) fn encode_wakes() -> String {
    format!("{};{WAKES}", encode(&[], NEVER))
}

/// The text that says only that these running jobs were asked to end.
#[cfg(test)]
pub(crate) fn encode_cancelled(cancelled: &[i64]) -> String {
    encode_all(&[], NEVER, cancelled)
}

/// Whole milliseconds, rounded up, because a worker that looks too early finds nothing.
fn milliseconds(due_in: Duration) -> u128 {
    due_in.min(MAX_DELAY).as_nanos().div_ceil(1_000_000)
}

fn is_plain(kind: &str) -> bool {
    !kind.is_empty() && kind != ALL && !kind.contains(|letter: char| matches!(letter, ',' | ';') || letter.is_control())
}

/// Understands any text: any program can notify on the channel.
pub(crate) fn parse(text: &str) -> Notification {
    parts(text).unwrap_or(Notification::EVERYTHING_NOW)
}

fn parts(text: &str) -> Option<Notification> {
    let mut parts = text.split(';');
    if parts.next()? != VERSION {
        return None;
    }
    let kinds = kinds(parts.next()?)?;
    let due_in = Duration::from_millis(parts.next()?.parse().ok()?).min(MAX_DELAY);
    let part = |name| parts.clone().find_map(|part| part.strip_prefix(name));
    let cancelled = part(CANCEL).map_or(CancelledJobs::These(Vec::new()), cancelled);
    Some(Notification {
        due_at: part(AT).and_then(instant),
        cancelled,
        schedules: parts.clone().any(|part| part == SCHEDULES),
        wake: part(WAKE).and_then(|job| job.parse().ok()),
        wakes: parts.clone().any(|part| part == WAKES),
        lot: part(LOT).and_then(|lot| lot.parse().ok()),
        peers: parts.clone().any(|part| part == PEERS),
        is_commit: parts.clone().any(|part| part == COMMIT),
        is_busy: parts.clone().any(|part| part == BUSY),
        ..Notification::about(kinds, due_in)
    })
}

fn instant(text: &str) -> Option<SystemTime> {
    SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(text.parse().ok()?))
}

/// An unreadable list means any.
fn cancelled(text: &str) -> CancelledJobs {
    ids(text).map_or(CancelledJobs::Any, CancelledJobs::These)
}

fn ids(text: &str) -> Option<Vec<i64>> {
    text.split(',').map(|id| id.parse().ok()).collect()
}

fn kinds(text: &str) -> Option<Kinds> {
    if text == ALL {
        return Some(Kinds::All);
    }
    let kinds = text.split(',');
    kinds.clone().all(is_plain).then(|| Kinds::Some(kinds.map(str::to_owned).collect()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn some(kinds: &[&str], due_in: u64) -> Notification {
        let kinds = Kinds::Some(kinds.iter().map(|kind| (*kind).to_owned()).collect());
        Notification::about(kinds, Duration::from_millis(due_in))
    }

    #[test]
    fn a_notification_names_its_kinds_and_its_time() {
        assert_eq!(encode(&["resize", "mail"], Duration::from_millis(1_500)), "v1;resize,mail;1500");
        assert_eq!(parse("v1;resize,mail;1500"), some(&["resize", "mail"], 1_500));
    }

    #[test]
    fn part_of_a_millisecond_is_rounded_up() {
        assert_eq!(encode(&["a"], Duration::from_nanos(1)), "v1;a;1");
        assert_eq!(encode(&["a"], Duration::ZERO), "v1;a;0");
    }

    #[test]
    fn kinds_that_cannot_be_written_become_all_kinds() {
        for kind in ["a,b", "a;b", "a\nb", "", "*"] {
            assert_eq!(encode(&["plain", kind], Duration::ZERO), "v1;*;0");
        }
        assert_eq!(encode(&[], Duration::ZERO), "v1;*;0");
    }

    #[test]
    fn kinds_that_are_too_long_together_become_all_kinds() {
        let kinds = vec!["a_kind_of_twenty_byte"; 200];
        assert_eq!(encode(&kinds, Duration::MAX), "v1;*;3153600000000");
        assert!(encode(&kinds[..150], Duration::MAX).len() <= MAX_BYTES);
        assert_ne!(parse(&encode(&kinds[..150], Duration::MAX)).kinds, Kinds::All);
    }

    #[test]
    fn what_is_not_understood_means_everything_now() {
        for text in ["", "v1", "v1;", "v1;a", "v1;a;", "v1;a;soon", "v1;a;-1", "v1;;5", "v1;a,,b;5", "v2;a;5", "hello"]
        {
            assert_eq!(parse(text), Notification::EVERYTHING_NOW, "{text:?}");
        }
    }

    #[test]
    fn a_later_version_may_add_parts() {
        assert_eq!(parse("v1;a;5;more;parts"), some(&["a"], 5));
    }

    #[test]
    fn a_notification_may_tell_when_its_jobs_are_due_by_the_servers_clock() {
        let due_at = |text| parse(text).due_at;
        let at = SystemTime::UNIX_EPOCH + Duration::from_millis(1_766_000_000_123);
        assert_eq!(due_at("v1;a;3000;at=1766000000123"), Some(at));
        assert_eq!(parse("v1;a;5;at=7;cancel=17").cancelled, CancelledJobs::These(vec![17]));
        for text in ["v1;a;5", "v1;a;5;at=", "v1;a;5;at=-1", "v1;a;5;at=soon"] {
            assert_eq!(due_at(text), None, "{text:?}");
        }
    }

    #[test]
    fn running_jobs_that_shall_end_are_listed_beside_the_kinds() {
        assert_eq!(encode_all(&["a"], Duration::ZERO, &[]), "v1;a;0");
        let text = encode_all(&["a"], Duration::ZERO, &[17, 18]);
        assert_eq!(text, "v1;a;0;cancel=17,18");
        assert_eq!(parse(&text).cancelled, CancelledJobs::These(vec![17, 18]));
        assert_eq!(parse("v1;a;0;later;cancel=17").cancelled, CancelledJobs::These(vec![17]));
        assert_eq!(parse("v1;a;0;cancel=x").cancelled, CancelledJobs::Any);
        assert_eq!(parse("v1;a;0;cancel=").cancelled, CancelledJobs::Any);
    }

    #[test]
    fn a_cancellation_alone_makes_nobody_look_for_jobs() {
        let text = encode_cancelled(&[17]);
        assert_eq!(text, "v1;*;3153600000000;cancel=17");
        assert!(!parse(&text).is_about_jobs());
        assert!(parse(&encode(&[], Duration::from_secs(86_400))).is_about_jobs());
    }

    #[test]
    fn a_few_jobs_have_a_lot() {
        let few = Notification { lot: Some(17), is_commit: true, ..some(&["a"], 0) };
        assert_eq!(parse("v1;a;0;lot=17;commit"), few);
        assert_eq!(parse("v1;a;0;lot=x"), some(&["a"], 0));
    }

    #[test]
    fn too_many_cancellations_to_name_are_any() {
        let ids: Vec<i64> = (0..1_000).map(|n| i64::MAX - n).collect();
        let text = encode_cancelled(&ids);
        assert_eq!(parse(&text).cancelled, CancelledJobs::Any);
        let kinds = vec!["a_kind_of_twenty_byte"; 150];
        assert!(encode_all(&kinds, Duration::ZERO, &ids[..120]).len() < 8_000, "PostgreSQL takes no more");
    }

    #[test]
    fn the_furthest_time_can_still_be_added_to_an_instant() {
        assert_eq!(parse("v1;*;18446744073709551615").due_in, MAX_DELAY);
    }

    proptest! {
        #[test]
        fn parsing_never_panics(text in ".*", kinds in ".*", due in ".*") {
            parse(&text);
            parse(&format!("v1;{kinds};{due}"));
        }

        #[test]
        fn what_is_written_is_read(
            kinds in prop::collection::vec("[a-z_]{1,30}|\\PC{1,30}", 0..20),
            due in any::<u32>(),
        ) {
            let names: Vec<&str> = kinds.iter().map(String::as_str).collect();
            let read = parse(&encode(&names, Duration::from_millis(due.into())));
            prop_assert_eq!(read.due_in, Duration::from_millis(due.into()));
            if read.kinds != Kinds::All {
                prop_assert_eq!(read.kinds, Kinds::Some(kinds));
            } else {
                prop_assert!(names.is_empty() || names.iter().any(|kind| !is_plain(kind)));
            }
        }
    }
}
