//! Finds problems in the facts about queue and server.

use std::time::{Duration, SystemTime};

use crate::features::doctor::queries::facts::{Facts, Taken};
use crate::schema::migration::latest;

use super::{Finding, Severity, found};

/// Seconds. At a usual rate, a transaction of this age keeps thousands of dead rows on the disk.
const OLD: f64 = 60.0;
const VERY_OLD: f64 = 3_600.0;

/// Transactions. At 500 jobs a second, so many take about half an hour.
const OLD_HORIZON: u64 = 1_000_000;

/// Seconds. Some jobs take hours, so such a run is only noted. After a day it is a warning.
const LONG_RUN: f64 = 3_600.0;
const VERY_LONG_RUN: f64 = 86_400.0;

/// More dead rows than autovacuum leaves with the table's own settings, even while it is at work.
const DEAD_ROWS: u64 = 50_000;

/// The size of a row with its index entries, if its payload is as large as `live` allows.
const ROW_BYTES: u64 = 2_000;

/// Ten times the expected size is bloat, left by an old backlog. Smaller tables than `BLOAT_BYTES` cost too little to
/// notice.
const BLOATED: u64 = 10;
const BLOAT_BYTES: u64 = 64_000_000;

/// With higher settings, autovacuum comes to `live` only when it has grown large.
const LARGEST_SCALE: f64 = 0.01;
const LARGEST_THRESHOLD: f64 = 50_000.0;
const LONGEST_NAP: u64 = 300;

/// The answer takes time itself, and nothing depends on a few seconds.
const SKEW: Duration = Duration::from_secs(5);

pub(super) fn of(facts: &Facts, wall: SystemTime) -> Vec<Finding> {
    let groups = [holders(facts), storage(facts), server(facts, wall), work(facts)];
    groups.into_iter().flatten().collect()
}

/// `None` means that there is nothing to report.
fn joined(items: &[String], separator: &str) -> Option<String> {
    (!items.is_empty()).then(|| items.join(separator))
}

fn by_age(seconds: f64) -> Severity {
    if seconds >= VERY_OLD { Severity::Error } else { Severity::Warning }
}

/// Transactions and slots that keep vacuum from removing dead rows.
fn holders(facts: &Facts) -> Vec<Finding> {
    let old = |held: &Option<(f64, String)>| held.clone().filter(|(seconds, _)| *seconds >= OLD);
    let transaction = old(&facts.transaction).map(|(seconds, who)| {
        let evidence = format!("a transaction has been open for {seconds:.0} s: {who}");
        let remedy = "End it, or set idle_in_transaction_session_timeout: `live` grows with each job until it ends.";
        found(by_age(seconds), "old_transaction", evidence, remedy)
    });
    let prepared = old(&facts.prepared).map(|(seconds, who)| {
        let evidence = format!("a transaction has been prepared for {seconds:.0} s: {who}");
        found(by_age(seconds), "prepared_transaction", evidence, "COMMIT PREPARED or ROLLBACK PREPARED it.")
    });
    let slots = facts.slots.as_ref().map(|slots| {
        let evidence = format!("replication slots hold dead rows back: {slots}");
        let remedy = "Connect the slot's standby again, or drop the slot. End long queries on the standby, or set \
             hot_standby_feedback = off there.";
        found(Severity::Warning, "replication_slot", evidence, remedy)
    });
    let standbys = facts.standbys.as_ref().map(|standbys| {
        let evidence = format!("standbys hold dead rows back: {standbys}");
        let remedy = "End long queries on them, or set hot_standby_feedback = off there.";
        found(Severity::Warning, "standby_feedback", evidence, remedy)
    });
    let hidden = (facts.hidden > 0).then(|| {
        let evidence =
            format!("not checked: the transactions of {} sessions, which this role may not see", facts.hidden);
        found(
            Severity::Note,
            "sessions_hidden",
            evidence,
            "GRANT pg_read_all_stats to the role, and run the doctor again.",
        )
    });
    let mut findings: Vec<Finding> = [transaction, prepared, slots, standbys].into_iter().flatten().collect();
    findings.extend(horizon(facts, !findings.is_empty()));
    findings.extend(hidden);
    findings
}

/// What the holders cost. It also notices hidden ones, and those in other databases.
fn horizon(facts: &Facts, is_explained: bool) -> Option<Finding> {
    let evidence = format!(
        "vacuum has to keep the dead rows of the last {} transactions, and `live` takes {} MB with its indexes",
        facts.horizon,
        facts.bytes.saturating_add(facts.index_bytes) / 1_000_000
    );
    if is_explained {
        let remedy = "Jobs go on at their usual speed, but the disk fills. Another finding names the cause.";
        return Some(found(Severity::Note, "old_horizon", evidence, remedy));
    }
    let remedy = "Jobs go on at their usual speed, but the disk fills. End the session with the oldest backend_xmin or \
                  backend_xid in pg_stat_activity, or the oldest entry of pg_prepared_xacts, also in other databases.";
    (facts.horizon >= OLD_HORIZON).then(|| found(Severity::Warning, "old_horizon", evidence, remedy))
}

fn storage(facts: &Facts) -> Vec<Finding> {
    let dead = (facts.dead_rows >= DEAD_ROWS && facts.dead_rows > facts.live_rows).then(|| {
        let evidence = format!(
            "`live` has {} dead rows beside {} live ones, in {} bytes",
            facts.dead_rows, facts.live_rows, facts.bytes
        );
        let remedy = "Look for a finding that says what holds them back. If there is none, VACUUM the table and check \
                      autovacuum_max_workers.";
        found(Severity::Warning, "dead_rows", evidence, remedy)
    });
    let off = (!facts.autovacuum).then(|| {
        let evidence = "autovacuum is off on the whole server, or can't work because track_counts is off".to_owned();
        let remedy = "Set autovacuum = on and track_counts = on: `live` fills the disk without it.";
        found(Severity::Error, "autovacuum_off", evidence, remedy)
    });
    let off_here = (!facts.autovacuum_live).then(|| {
        let evidence = "autovacuum_enabled is off on the table `live`".to_owned();
        found(Severity::Error, "autovacuum_off_live", evidence, "ALTER TABLE … RESET (autovacuum_enabled).")
    });
    let found = [dead, bloat(facts), off, off_here, lazy(facts)];
    found.into_iter().flatten().collect()
}

fn bloat(facts: &Facts) -> Option<Finding> {
    let bytes = facts.bytes.saturating_add(facts.index_bytes);
    let expected = facts.live_rows.saturating_mul(ROW_BYTES).saturating_mul(BLOATED);
    (bytes >= BLOAT_BYTES && bytes > expected).then(|| {
        let megabytes = |bytes: u64| bytes / 1_000_000;
        let evidence = format!(
            "`live` takes {} MB and its indexes {} MB, for {} rows",
            megabytes(facts.bytes),
            megabytes(facts.index_bytes),
            facts.live_rows
        );
        let remedy = "Files keep their size after a backlog. Run REINDEX TABLE CONCURRENTLY live. VACUUM FULL live \
                      locks the table, so wait for a quiet minute. If the bloat comes back, look for what holds dead \
                      rows back.";
        found(Severity::Warning, "bloat", evidence, remedy)
    })
}

/// Autovacuum comes to `live` as rarely as to ordinary tables.
fn lazy(facts: &Facts) -> Option<Finding> {
    let set = |name: &str, most: f64| facts.option(name).is_some_and(|value| value <= most);
    let mut why = Vec::new();
    if !set("autovacuum_vacuum_scale_factor", LARGEST_SCALE) || !set("autovacuum_vacuum_threshold", LARGEST_THRESHOLD) {
        why.push(
            "`live` does not have the scale factor 0 and the threshold 5000 that the migration gave it".to_owned(),
        );
    }
    if facts.naptime > LONGEST_NAP {
        why.push(format!("autovacuum_naptime is {} s", facts.naptime));
    }
    let remedy = "ALTER TABLE live SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000); \
                  autovacuum_naptime is 1 min by default.";
    Some(found(Severity::Warning, "autovacuum_lazy", joined(&why, "; ")?, remedy))
}

fn server(facts: &Facts, wall: SystemTime) -> Vec<Finding> {
    let version = (facts.version > latest()).then(|| {
        let evidence =
            format!("the schema has version {}, and this program knows versions up to {}", facts.version, latest());
        found(
            Severity::Note,
            "schema_newer",
            evidence,
            "Nothing is broken. Update venturi in this program when you can.",
        )
    });
    let skew = facts.at.duration_since(wall).unwrap_or_else(|earlier| earlier.duration());
    let skewed = (skew >= SKEW).then(|| {
        let evidence = format!("this machine's clock and the server's differ by {:.1} s", skew.as_secs_f64());
        let remedy =
            "Synchronise them. venturi uses the server's clock, but `due_at` instants come from the application's.";
        found(Severity::Warning, "clock_skew", evidence, remedy)
    });
    let commits = (facts.commits == "off").then(|| {
        let evidence = "synchronous_commit is off for this role or database".to_owned();
        let remedy = "Set it to on or local. Else a crash of the server loses jobs that were reported as enqueued.";
        found(Severity::Warning, "synchronous_commit_off", evidence, remedy)
    });
    let unsafe_disk = (!facts.fsync).then(|| {
        let evidence = "fsync is off, so a crash of the machine can destroy the whole database".to_owned();
        found(Severity::Error, "fsync_off", evidence, "Set fsync = on, unless you can afford to lose all data.")
    });
    [version, skewed, commits, unsafe_disk, encoding(facts), citus(facts), connections(facts)]
        .into_iter()
        .flatten()
        .collect()
}

fn encoding(facts: &Facts) -> Option<Finding> {
    let problem = match facts.encoding.as_str() {
        "UTF8" => return None,
        "SQL_ASCII" => "it accepts bytes that are not valid text, and a job with such bytes can't be read",
        _ => "it lacks some characters, and a payload with one of them is rejected",
    };
    let evidence = format!("the database's encoding is {}, not UTF8: {problem}", facts.encoding);
    let remedy = "Move to a database that was made with ENCODING 'UTF8' (pg_dump, pg_restore).";
    Some(found(Severity::Warning, "encoding", evidence, remedy))
}

fn citus(facts: &Facts) -> Option<Finding> {
    let version = facts.citus.as_deref()?;
    let mut numbers = version.split(['.', '-']).map(|number| number.parse::<u32>().ok());
    ((numbers.next()??, numbers.next()??) < (13, 1)).then(|| {
        let evidence = format!("Citus {version} refuses grants on columns, which roles and their upgrades need");
        found(Severity::Warning, "citus_old", evidence, "Upgrade to Citus 13.1 or later.")
    })
}

fn connections(facts: &Facts) -> Option<Finding> {
    let scarce = |it: &&Taken| it.taken.saturating_mul(10) >= it.capacity.saturating_mul(9);
    let words = |it: &Taken| format!("{} of {} connections of {} are taken", it.taken, it.capacity, it.whose);
    let scarce: Vec<String> = facts.connections.iter().filter(scarce).map(words).collect();
    let remedy = "Raise the limit (max_connections, or CONNECTION LIMIT of the role or database), or put a pooler \
                  before the server.";
    Some(found(Severity::Warning, "connections", joined(&scarce, "; ")?, remedy))
}

fn work(facts: &Facts) -> Vec<Finding> {
    let expired = (facts.expired > 0).then(|| {
        let evidence = format!("{} running jobs have expired leases", facts.expired);
        let remedy = "A running worker puts them back at its next poll. After it has connected, it waits for a third \
                      of its lease first, at least 10 seconds. If no worker runs, start one, or run `venturi recover` \
                      (`Queue::recover_stale`). A job is listed, too, while a busy transaction locks it: \
                      `old_transaction` names the oldest transaction.";
        found(Severity::Warning, "expired_leases", evidence, remedy)
    });
    let unserved = joined(&facts.unserved, ", ").map(|kinds| {
        let evidence = format!(
            "no worker seems to run these kinds (inferred: their jobs are due for over a minute, none is running, and \
             none has ended a run in 10 minutes): {kinds}"
        );
        if facts.full_workers.is_empty() {
            let remedy = "Start a worker that registers these kinds, or cancel the jobs.";
            found(Severity::Error, "kind_unserved", evidence, remedy)
        } else {
            let remedy = "The workers of `slots_taken` may be meant to run them, so free their slots first. Otherwise \
                          start a worker that registers these kinds, or cancel the jobs.";
            found(Severity::Warning, "kind_unserved", evidence, remedy)
        }
    });
    let paused = joined(&facts.paused, ", ").map(|kinds| {
        let evidence = format!("paused, with jobs that are due: {kinds}");
        found(
            Severity::Note,
            "kind_paused",
            evidence,
            "To run them, call `venturi kinds resume` (`Queue::resume_kind`), raise the limit with `venturi limits set`, \
             or call `venturi cooldowns lift`.",
        )
    });
    let of_jobs = [expired, abandoned(facts), slots_taken(facts), unserved, failing(facts), paused, long_run(facts)];
    of_jobs.into_iter().chain(schedules(facts)).chain([stopped_lanes(facts), waiting_lanes(facts)]).flatten().collect()
}

fn abandoned(facts: &Facts) -> Option<Finding> {
    let evidence = format!("these workers are no longer live, but have jobs: {}", joined(&facts.lost_workers, ", ")?);
    let remedy = "The jobs wait until their leases end, and count for their limits meanwhile. If the process is gone, \
                  run `venturi workers --end-leases WORKER` (`Queue::end_leases`).";
    Some(found(Severity::Warning, "jobs_abandoned", evidence, remedy))
}

fn long_run(facts: &Facts) -> Option<Finding> {
    let (seconds, who) = facts.run.as_ref().filter(|(seconds, _)| *seconds >= LONG_RUN)?;
    let severity = if *seconds >= VERY_LONG_RUN { Severity::Warning } else { Severity::Note };
    let evidence = format!("a run has been going for {:.0} min: {who}", seconds / 60.0);
    let remedy = "If this is unusual for its kind, the handler may hang. Inspect it, and give the kind a timeout. \
                  `venturi jobs list --status claimed` shows since when each job runs.";
    Some(found(severity, "long_run", evidence, remedy))
}

fn failing(facts: &Facts) -> Option<Finding> {
    let kinds = joined(&facts.failing, ", ")?;
    let evidence = format!("jobs of these kinds have failed 5 times or more, and wait for their next try: {kinds}");
    let remedy = "`venturi failures` groups the jobs by their errors. When the cause is gone, \
                  `venturi jobs retry --all --state retrying --kind KIND` starts them at once.";
    Some(found(Severity::Warning, "failing", evidence, remedy))
}

fn waiting_lanes(facts: &Facts) -> Option<Finding> {
    let evidence = format!("these lanes have started no job for 10 minutes: {}", joined(&facts.waiting_lanes, "; ")?);
    let remedy = "If a dead job has stopped a lane, retry that job, or resume the lane with `venturi lanes resume`. \
                  `venturi limits list` shows the limits, and `venturi cooldowns list` the cooldowns.";
    Some(found(Severity::Warning, "lane_waits", evidence, remedy))
}

fn stopped_lanes(facts: &Facts) -> Option<Finding> {
    let evidence = format!("dead jobs have stopped these ordered lanes: {}", joined(&facts.stopped_lanes, "; ")?);
    let remedy = "Retry the job with `venturi jobs retry ID`. To go on without it, cancel it, or run \
                  `venturi lanes resume KIND LANE`.";
    Some(found(Severity::Error, "lane_stopped", evidence, remedy))
}

fn schedules(facts: &Facts) -> [Option<Finding>; 4] {
    let stopped = joined(&facts.stopped_schedules, "; ").map(|schedules| {
        let evidence = format!("these schedules store no jobs: {schedules}");
        let remedy = "Correct them with `venturi schedules set`, or start their workers. If their program is gone for \
                      good, use `venturi schedules remove`.";
        found(Severity::Error, "schedule_stopped", evidence, remedy)
    });
    let skipping = joined(&facts.skipping_schedules, "; ").map(|schedules| {
        let evidence = format!("these schedules wait for an earlier job: {schedules}");
        let remedy = "See what the job waits for with `venturi jobs show`. Cancel it to let its schedule go on.";
        found(Severity::Warning, "schedule_skipping", evidence, remedy)
    });
    let odd = joined(&facts.odd_schedules, "; ").map(|schedules| {
        let evidence = format!("the definitions of these schedules need attention: {schedules}");
        let remedy = "Stop the workers with the old code. If two programs have this name, choose another one.";
        found(Severity::Warning, "schedule_odd", evidence, remedy)
    });
    let misleading = joined(&facts.misleading_schedules, "; ").map(|schedules| {
        let evidence = format!("these schedules may run at other times than meant: {schedules}");
        let remedy = "Rewrite them in your code, or with `venturi schedules set`, which prints the next times.";
        found(Severity::Warning, "schedule_misleading", evidence, remedy)
    });
    [stopped, skipping, odd, misleading]
}

fn slots_taken(facts: &Facts) -> Option<Finding> {
    let workers = joined(&facts.full_workers, ", ")?;
    let evidence =
        format!("these workers run only jobs that they claimed over a minute ago, while others wait: {workers}");
    let remedy = "Most likely all their slots are taken. `venturi workers` shows the oldest run of each. If it \
                  hangs, give its kind a timeout. Otherwise raise `concurrency`, or start more workers.";
    Some(found(Severity::Warning, "slots_taken", evidence, remedy))
}

#[cfg(test)]
mod tests {
    use crate::error::{Error, ErrorKind};
    use crate::features::doctor::listening::ListenResult;
    use crate::schema::inventory::tests::whole;
    use crate::schema::inventory::{Class, Piece};

    use super::super::findings;
    use super::*;

    fn healthy() -> Facts {
        Facts {
            at: SystemTime::UNIX_EPOCH,
            version: latest(),
            horizon: OLD_HORIZON - 1,
            transaction: Some((1.0, "a session".to_owned())),
            hidden: 0,
            slots: None,
            standbys: None,
            prepared: None,
            live_rows: 10,
            dead_rows: 100,
            bytes: 8_192,
            index_bytes: 8_192,
            autovacuum: true,
            naptime: 60,
            autovacuum_live: true,
            options: vec![
                "fillfactor=70".to_owned(),
                "autovacuum_vacuum_scale_factor=0".to_owned(),
                "autovacuum_vacuum_threshold=5000".to_owned(),
            ],
            expired: 0,
            lost_workers: Vec::new(),
            unserved: Vec::new(),
            paused: Vec::new(),
            run: Some((3_599.0, "job 7 (a) on worker b".to_owned())),
            full_workers: Vec::new(),
            failing: Vec::new(),
            stopped_schedules: Vec::new(),
            skipping_schedules: Vec::new(),
            odd_schedules: Vec::new(),
            misleading_schedules: Vec::new(),
            waiting_lanes: Vec::new(),
            stopped_lanes: Vec::new(),
            commits: "on".to_owned(),
            fsync: true,
            encoding: "UTF8".to_owned(),
            citus: Some("13.1-1".to_owned()),
            connections: vec![Taken { whose: "the server", taken: 10, capacity: 97 }],
        }
    }

    fn codes(facts: &Facts) -> Vec<&'static str> {
        of(facts, SystemTime::UNIX_EPOCH).into_iter().map(|finding| finding.code).collect()
    }

    #[test]
    fn a_healthy_queue_has_no_findings() {
        assert_eq!(codes(&healthy()), Vec::<&str>::new());
    }

    #[test]
    fn an_old_horizon_is_shown_with_the_size_of_live_also_if_its_holder_is_hidden() {
        let hidden = Facts { horizon: 2_000_000, bytes: 7_000_000, index_bytes: 2_000_000, ..healthy() };
        let [finding] = &of(&hidden, SystemTime::UNIX_EPOCH)[..] else { panic!("one finding") };
        assert_eq!((finding.code, finding.severity), ("old_horizon", Severity::Warning));
        assert!(finding.evidence.contains("last 2000000 transactions, and `live` takes 9 MB"), "{finding:?}");

        let seen = Facts { horizon: 5, transaction: Some((OLD, "a session".to_owned())), ..healthy() };
        assert_eq!(codes(&seen), ["old_transaction", "old_horizon"]);
    }

    #[test]
    fn the_worst_finding_comes_first() {
        let facts = Facts { hidden: 1, expired: 2, autovacuum: false, ..healthy() };
        let at = facts.at;
        let codes = all_codes(&whole(), Ok(facts), &ListenResult::Failed("no".to_owned()), at);
        assert_eq!(codes, ["autovacuum_off", "listener_unreachable", "expired_leases", "sessions_hidden"]);
    }

    fn all_codes(
        pieces: &[Piece],
        facts: Result<Facts, Error>,
        listening: &ListenResult,
        wall: SystemTime,
    ) -> Vec<&'static str> {
        let all = findings(Vec::new(), pieces, facts.map(|it| (it, Vec::new())), listening, wall).unwrap();
        all.into_iter().map(|finding| finding.code).collect()
    }

    #[test]
    fn without_facts_the_schema_is_reported_if_it_explains_that() {
        let failed = || Error::new(ErrorKind::SchemaMissing, "diagnosing: no");
        let wall = SystemTime::UNIX_EPOCH;
        assert!(findings(Vec::new(), &whole(), Err(failed()), &ListenResult::Off, wall).is_err());
        let without: Vec<_> = whole().into_iter().filter(|it| it.name != "live").collect();
        let codes = all_codes(&without, Err(failed()), &ListenResult::Off, wall);
        assert_eq!(codes, ["schema_missing", "not_checked", "listener_off"]);
    }

    #[test]
    fn changes_by_later_code_are_no_damage() {
        let later = || Facts { version: latest() + 1, ..healthy() };
        let mut pieces: Vec<_> = whole().into_iter().filter(|it| it.name != "live_ready").collect();
        let codes = |pieces: &[Piece]| all_codes(pieces, Ok(later()), &ListenResult::Off, later().at);
        assert_eq!(codes(&pieces), ["schema_newer", "listener_off"]);
        let name = "live".to_owned();
        pieces.push(Piece { class: Class::Unlogged, owner: "-".to_owned(), name, shape: "-".to_owned() });
        assert_eq!(codes(&pieces), ["table_unlogged", "schema_newer", "listener_off"]);
    }

    #[test]
    fn a_table_is_bloated_when_it_is_large_and_its_rows_do_not_explain_it() {
        let sized = |bytes, live_rows| codes(&Facts { bytes, index_bytes: 0, live_rows, ..healthy() });
        assert_eq!(sized(BLOAT_BYTES, 10), ["bloat"]);
        assert_eq!(sized(BLOAT_BYTES - 1, 10), Vec::<&str>::new());
        assert_eq!(sized(BLOAT_BYTES, 10_000), Vec::<&str>::new());
    }

    #[test]
    fn vacuum_is_lazy_where_the_tables_own_settings_are_gone_or_its_rounds_are_rare() {
        assert_eq!(codes(&Facts { options: Vec::new(), ..healthy() }), ["autovacuum_lazy"]);
        assert_eq!(codes(&Facts { naptime: 301, ..healthy() }), ["autovacuum_lazy"]);
        let stricter =
            vec!["autovacuum_vacuum_scale_factor=0.0".to_owned(), "autovacuum_vacuum_threshold=100".to_owned()];
        assert_eq!(codes(&Facts { options: stricter, ..healthy() }), Vec::<&str>::new());
    }

    #[test]
    fn an_old_transaction_is_a_warning_and_after_an_hour_an_error() {
        let severity = |seconds| {
            let facts = Facts { transaction: Some((seconds, "x".to_owned())), ..healthy() };
            of(&facts, facts.at).first().map(|finding| finding.severity)
        };
        assert_eq!(
            [severity(59.0), severity(60.0), severity(3_600.0)],
            [None, Some(Severity::Warning), Some(Severity::Error)]
        );
    }

    #[test]
    fn a_run_is_noted_after_an_hour_and_a_warning_after_a_day() {
        let finding = |seconds| {
            let facts = Facts { run: Some((seconds, "job 7 (a) on worker b".to_owned())), ..healthy() };
            of(&facts, facts.at).pop().map(|finding| (finding.severity, finding.evidence))
        };
        let evidence = |minutes| format!("a run has been going for {minutes} min: job 7 (a) on worker b");
        assert_eq!(finding(3_600.0), Some((Severity::Note, evidence(60))));
        assert_eq!(finding(86_400.0), Some((Severity::Warning, evidence(1_440))));
    }

    #[test]
    fn clocks_may_differ_by_a_few_seconds_in_either_direction() {
        let seconds = Duration::from_secs;
        let at = SystemTime::UNIX_EPOCH + seconds(100);
        let facts = Facts { at, ..healthy() };
        let skewed = |wall| of(&facts, SystemTime::UNIX_EPOCH + seconds(wall)).len();
        assert_eq!([95, 96, 104, 105].map(skewed), [1, 0, 0, 1]);
    }

    #[test]
    fn each_fact_becomes_a_finding_at_its_limit() {
        assert_eq!(codes(&Facts { dead_rows: 50_000, ..healthy() }), ["dead_rows"]);
        assert_eq!(codes(&Facts { dead_rows: 50_000, live_rows: 50_000, ..healthy() }), Vec::<&str>::new());
        let taken = |taken| vec![Taken { whose: "this role", taken, capacity: 10 }];
        assert_eq!(codes(&Facts { connections: taken(9), ..healthy() }), ["connections"]);
        assert_eq!(codes(&Facts { connections: taken(8), ..healthy() }), Vec::<&str>::new());
        assert_eq!(codes(&Facts { fsync: false, ..healthy() }), ["fsync_off"]);
        for old in ["12.1-1", "13.0-1"] {
            assert_eq!(codes(&Facts { citus: Some(old.to_owned()), ..healthy() }), ["citus_old"]);
        }
        assert_eq!(codes(&Facts { encoding: "LATIN1".to_owned(), ..healthy() }), ["encoding"]);
        assert_eq!(codes(&Facts { paused: vec!["a".to_owned()], ..healthy() }), ["kind_paused"]);
        assert_eq!(codes(&Facts { failing: vec!["a (jobs: 3)".to_owned()], ..healthy() }), ["failing"]);
        let said = || vec!["a: b".to_owned()];
        let schedules =
            Facts { stopped_schedules: said(), skipping_schedules: said(), odd_schedules: said(), ..healthy() };
        assert_eq!(codes(&schedules), ["schedule_stopped", "schedule_skipping", "schedule_odd"]);
        let full = Facts { full_workers: vec!["a (4 jobs)".to_owned()], ..healthy() };
        assert_eq!(codes(&full), ["slots_taken"]);
        let unserved = vec!["a".to_owned()];
        assert_eq!(codes(&Facts { unserved, ..full }), ["slots_taken", "kind_unserved"]);
        assert_eq!(codes(&Facts { standbys: Some("s".to_owned()), ..healthy() }), ["standby_feedback", "old_horizon"]);
        assert_eq!(codes(&Facts { commits: "off".to_owned(), ..healthy() }), ["synchronous_commit_off"]);
        assert_eq!(codes(&Facts { slots: Some("s".to_owned()), ..healthy() }), ["replication_slot", "old_horizon"]);
        assert_eq!(
            codes(&Facts { prepared: Some((61.0, "p".to_owned())), ..healthy() }),
            ["prepared_transaction", "old_horizon"]
        );
        assert_eq!(codes(&Facts { version: latest() + 1, ..healthy() }), ["schema_newer"]);
    }
}
