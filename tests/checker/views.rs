//! All that the checker reads from the server: the public views, its own table of effects, and statistics.

use std::collections::BTreeMap;

use futures_lite::future::block_on;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Row, Statement};

use super::Outcomes;
use super::history::{Time, now};
use super::names::Names;
use super::server::WORKER;
use super::task::{Obituary, Origin};
use super::workload::{Kind, Op, Status};

pub(super) struct Views {
    client: Client,
    claim: Statement,
    jobs: Statement,
    busy: Statement,
}

/// The view `jobs` at one moment, soon after `at`.
pub(super) struct Snapshot {
    pub(super) at: Time,
    pub(super) jobs: Vec<JobRow>,
}

#[derive(Clone, Debug)]
pub(super) struct JobRow {
    pub(super) id: i64,
    pub(super) kind: Kind,
    pub(super) name: Names,
    pub(super) lane: Option<String>,
    pub(super) origin: Origin,
    pub(super) status: Status,
    pub(super) created: Time,
    pub(super) due: Time,
    pub(super) finished: Option<Time>,
    pub(super) runs: u32,
    pub(super) failures: u32,
    pub(super) is_suspect: bool,
    pub(super) worker: Option<usize>,
    pub(super) cancel_requested: bool,
    /// When its cancel was requested, or when it has ended as cancelled.
    pub(super) cancelled: Option<Time>,
    pub(super) dedup_key: Option<String>,
    pub(super) note: String,
    pub(super) parent: Option<i64>,
    /// Only a whole snapshot has this count.
    pub(super) children: Option<i64>,
}

/// Why the view says that a job waits.
pub(super) struct Said {
    pub(super) job: i64,
    pub(super) waits_for: Option<String>,
    /// The causes in the column `waits`, sorted.
    pub(super) waits: Vec<String>,
}

/// The facts that a run reads about itself when it begins.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    /// The claim was not committed before this time.
    pub(super) at: Time,
    pub(super) due: Time,
    pub(super) lane: Option<String>,
    pub(super) name: Names,
    /// How often the job has completed before. It begins again each time.
    pub(super) life: i64,
    pub(super) requeues: i64,
    pub(super) ends: i64,
    pub(super) recorded_runs: i64,
    pub(super) stored_steps: Vec<String>,
    /// The earlier runs that have paused for a wait, and when.
    pub(super) pauses: Vec<(i32, Time)>,
    /// How the run before this one has ended, in the words of the journal.
    pub(super) last_end: Option<String>,
    /// That run was lost while its job was marked as fetched ahead.
    pub(super) was_lost_ahead: bool,
}

/// The server's work for all workers so far.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cost {
    pub(super) statements: f64,
    /// Rows that were read from tables. The late keys are a part of the mark, which each search
    /// reads, so only their buffers count.
    pub(super) rows: f64,
    pub(super) buffers: f64,
}

const CLAIM: &str = "
    SELECT j.claimed_at, j.visible_at, j.lane, e.*, j.kind
    FROM venturi.jobs j, (
      SELECT count(*) FILTER (WHERE event = 'completed'), count(*) FILTER (WHERE event = 'requeued'),
             count(*) FILTER (WHERE event IN ('completed', 'dead', 'cancelled')), count(claimed_by),
             coalesce(array_agg(note) FILTER (WHERE event = 'step'), '{}'),
             coalesce(array_agg(run_no) FILTER (WHERE waits), '{}'), coalesce(array_agg(at) FILTER (WHERE waits), '{}'),
             min(event) FILTER (WHERE run_no = $2 - 1 AND claimed_by IS NOT NULL),
             bool_or(run_no = $2 - 1 AND event = 'stale-recovered' AND note ~ 'fetched ahead$') IS TRUE
      FROM venturi.journal_entries, LATERAL (SELECT event = 'paused' AND note ~ '^(sleeps|waits for)' AS waits) w
      WHERE job_id = $1) e
    WHERE j.id = $1 AND j.run_count = $2 AND j.status = 'claimed'";

const JOBS: &str = "
    SELECT id, kind, lane, payload ->> 'origin', status, created_at, visible_at, finished_at, run_count,
           split_part(claimed_by, ':', 1), cancel_requested_at IS NOT NULL, dedup_key, coalesce(note, ''), parent,
           CASE WHEN $1 THEN children END, failure_count,
           CASE WHEN run_count > 0 AND finished_at IS NULL THEN (SELECT l.losses > 1 FROM venturi.live l WHERE l.id = j.id) END IS TRUE,
           CASE status WHEN 'cancelled' THEN finished_at ELSE cancel_requested_at END
    FROM venturi.jobs j
    WHERE kind ~ '^0*[0-9]$' AND ($1 OR status <> 'completed' AND (status <> 'cancelled' OR run_count > 0)
      OR parent IS NOT NULL AND payload ->> 'program' ILIKE '%children%')
    ORDER BY id";

const BUSY: &str = "
    SELECT FROM pg_stat_activity
    WHERE datname = current_database() AND backend_type = 'client backend' AND xact_start < $1
      AND pid <> pg_backend_pid() AND ($2::text IS NULL OR usename = $2) AND application_name <> 'holder'";

const COST: &str = "
    SELECT coalesce(sum(calls), 0)::float8,
           (SELECT sum(seq_tup_read + idx_tup_fetch)::float8 FROM pg_stat_user_tables
            WHERE schemaname = 'venturi' AND relname <> 'late_key'),
           coalesce(sum(shared_blks_hit + shared_blks_read), 0)::float8
    FROM pg_stat_statements(false) JOIN pg_database d ON d.oid = dbid WHERE d.datname = current_database()";

const COSTLIEST: &str = "
    SELECT format('%s buffers in %s calls: %s', sum(shared_blks_hit + shared_blks_read), sum(calls),
                  left(regexp_replace(query, '[[:space:]]+', ' ', 'g'), 100))
    FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid WHERE d.datname = current_database()
    GROUP BY query ORDER BY sum(shared_blks_hit + shared_blks_read) DESC LIMIT 5";
const CALLS: &str = "
    SELECT left(regexp_replace(query, '[[:space:]]+', ' ', 'g'), 100), sum(calls)::float8
    FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid WHERE d.datname = current_database() GROUP BY 1";

impl Views {
    pub(super) fn new(client: Client) -> Outcomes<Self> {
        block_on(client.batch_execute("SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off"))?;
        let prepare = |sql| block_on(client.prepare(sql));
        Ok(Self { claim: prepare(CLAIM)?, jobs: prepare(JOBS)?, busy: prepare(BUSY)?, client })
    }

    /// `None` means that the run has lost its job already.
    pub(super) async fn claim(&self, job: i64, run: u32) -> Outcomes<Option<Claim>> {
        Ok(self.client.query_opt(&self.claim, &[&job, &i32::try_from(run)?]).await?.map(|row| Claim {
            at: row.get(0),
            due: row.get(1),
            lane: row.get(2),
            name: Names::of_job(row.get(12)),
            life: row.get(3),
            requeues: row.get(4),
            ends: row.get(5),
            recorded_runs: row.get(6),
            stored_steps: row.get(7),
            pauses: row.get::<_, Vec<_>>(8).into_iter().zip(row.get::<_, Vec<_>>(9)).collect(),
            last_end: row.get(10),
            was_lost_ahead: row.get(11),
        }))
    }

    /// Unless it is `whole`, it leaves out completed jobs, and those that were cancelled before their first run. But it has
    /// each child that may be a parent.
    pub(super) fn snapshot(&self, whole: bool) -> Outcomes<Snapshot> {
        let at = now();
        let rows = block_on(self.client.query(&self.jobs, &[&whole]))?;
        Ok(Snapshot { at, jobs: rows.iter().map(job_row).collect::<Outcomes<_>>()? })
    }

    /// The nth job with this status, counted round and round from the newest.
    pub(super) fn nth_job(&self, status: Option<Status>, nth: usize) -> Outcomes<Option<(i64, Kind)>> {
        let sql = "SELECT id, kind FROM venturi.jobs WHERE kind ~ '^0*[0-9]$' AND status = coalesce(lower($1), status)
                   ORDER BY id DESC LIMIT 50";
        let rows = self.query(sql, &[&status.map(|it| format!("{it:?}"))])?;
        rows.iter().cycle().nth(nth).map(|row| Ok((row.get(0), row.get::<_, &str>(1).parse()?))).transpose()
    }

    pub(super) fn program(&self, job: i64) -> Outcomes<Vec<Op>> {
        let rows = self.query("SELECT payload ->> 'program' FROM venturi.jobs WHERE id = $1", &[&job])?;
        Ok(serde_json::from_str(rows.first().map_or("[]", |row| row.get(0)))?)
    }

    /// The nth unfinished job that asks for signals, counted round and round from the newest.
    pub(super) fn nth_recipient(&self, nth: usize) -> Outcomes<Option<i64>> {
        let sql = "SELECT id FROM venturi.jobs WHERE kind ~ '^0*[0-9]$' AND finished_at IS NULL
                   AND payload ->> 'program' ~ '\"(Signal|signals)\": ?[1-9]' ORDER BY id DESC LIMIT 50";
        Ok(self.query(sql, &[])?.iter().cycle().nth(nth).map(|row| row.get(0)))
    }

    /// How often the job has completed before. `None` means that it has ended.
    pub(super) fn life(&self, job: i64) -> Outcomes<Option<i64>> {
        let sql = "SELECT (SELECT count(*) FROM venturi.journal_entries WHERE job_id = $1 AND event = 'completed')
                   FROM venturi.jobs WHERE id = $1 AND finished_at IS NULL";
        Ok(self.query(sql, &[&job])?.first().map(|row| row.get(0)))
    }

    /// True if the job is neither finished nor asked to end.
    pub(super) fn goes_on(&self, job: i64) -> Outcomes<bool> {
        let sql = "SELECT FROM venturi.jobs WHERE id = $1 AND finished_at IS NULL AND cancel_requested_at IS NULL";
        Ok(!self.query(sql, &[&job])?.is_empty())
    }

    /// The first job of the chain, if this one is a successor and is still there.
    pub(super) fn first_job(&self, job: i64) -> Outcomes<Option<i64>> {
        let sql = "SELECT (payload #>> '{origin,Successor,conversation}')::bigint FROM venturi.jobs WHERE id = $1";
        Ok(self.query(sql, &[&job])?.first().and_then(|row| row.get(0)))
    }

    /// The jobs of a conversation, oldest first, and whether each [goes on](Self::goes_on). It leaves out those that have begun again.
    pub(super) fn conversation(&self, first: i64) -> Outcomes<Vec<(i64, bool)>> {
        let sql = "SELECT id, finished_at IS NULL AND cancel_requested_at IS NULL FROM venturi.jobs j
                   WHERE kind ~ '^0*[0-9]$' AND (id = $1 OR (payload #>> '{origin,Successor,conversation}')::bigint = $1)
                     AND NOT EXISTS (SELECT FROM venturi.journal_entries e WHERE e.job_id = j.id AND e.event = 'completed' AND e.id IS NOT NULL)
                   ORDER BY id";
        Ok(self.query(sql, &[&first])?.iter().map(|row| (row.get(0), row.get(1))).collect())
    }

    pub(super) fn waits_for(&self, jobs: &[i64]) -> Outcomes<Vec<Said>> {
        let sql = "SELECT id, waits_for, ARRAY(SELECT w ->> 'for' FROM jsonb_array_elements(waits) w ORDER BY 1)
                   FROM venturi.jobs WHERE id = ANY ($1)";
        let said = |row: &Row| Said { job: row.get(0), waits_for: row.get(1), waits: row.get(2) };
        Ok(self.query(sql, &[&jobs])?.iter().map(said).collect())
    }

    /// The jobs that run or only wait for a worker, although `demand` is too low for that in the same snapshot.
    pub(super) fn missing_in_demand(&self) -> Outcomes<Vec<i64>> {
        let sql = "SELECT j.id FROM venturi.demand() d (demand), venturi.jobs j
                   WHERE j.finished_at IS NULL AND CASE
                     WHEN j.status = 'claimed' THEN d.demand < (SELECT least(count(*), 1000) FROM venturi.jobs WHERE status = 'claimed')
                     WHEN d.demand = 0 THEN j.waits_for = 'free worker' END";
        Ok(self.query(sql, &[])?.iter().map(|row| row.get(0)).collect())
    }

    /// It leaves out parents with a dedup key, because a merge may give them another trace later.
    pub(super) fn children_in_other_traces(&self) -> Outcomes<Vec<i64>> {
        let sql = "SELECT c.id FROM venturi.jobs c JOIN venturi.jobs p ON p.id = c.parent
                   WHERE p.dedup_key IS NULL AND c.trace IS DISTINCT FROM p.trace";
        Ok(self.query(sql, &[])?.iter().map(|row| row.get(0)).collect())
    }

    pub(super) fn ballast(&self) -> Outcomes<usize> {
        Ok(self.query("SELECT FROM venturi.jobs WHERE kind = 'ballast'", &[])?.len())
    }

    pub(super) fn lost_runs(&self, job: i64) -> Outcomes<usize> {
        let lost = "SELECT FROM venturi.journal_entries WHERE job_id = $1 AND event = 'stale-recovered'";
        Ok(self.query(lost, &[&job])?.len())
    }

    pub(super) fn follow_ups(&self) -> Outcomes<Vec<Obituary>> {
        let rows = self.query("SELECT payload::text FROM venturi.jobs WHERE kind = 'follow-up' ORDER BY id", &[])?;
        rows.iter().map(|row| Ok(serde_json::from_str(row.get(0))?)).collect()
    }

    /// How often each job was requeued after an end other than its completion.
    pub(super) fn revivals(&self) -> Outcomes<BTreeMap<i64, i64>> {
        let sql = "SELECT job_id, count(*) FILTER (WHERE event = 'requeued') - count(*) FILTER (WHERE event = 'completed' AND id IS NOT NULL)
                   FROM venturi.journal_entries GROUP BY job_id";
        Ok(self.query(sql, &[])?.iter().map(|row| (row.get(0), row.get(1))).collect())
    }

    /// The job, life and name of each effect that a handler has committed.
    pub(super) fn effects(&self) -> Outcomes<Vec<(i64, i64, String)>> {
        Ok(self.query("TABLE public.effect", &[])?.iter().map(|row| (row.get(0), row.get(1), row.get(2))).collect())
    }

    /// True if a transaction is open that began before this time.
    pub(super) fn is_busy_since(&self, time: Time, only_workers: bool) -> Outcomes<bool> {
        Ok(!block_on(self.client.query(&self.busy, &[&time, &only_workers.then_some(WORKER)]))?.is_empty())
    }

    pub(super) fn cost(&self) -> Outcomes<Cost> {
        let row = block_on(self.client.query_one(COST, &[]))?;
        Ok(Cost { statements: row.get(0), rows: row.get(1), buffers: row.get(2) })
    }

    /// The statements of the workers that have read the most, one in each line.
    pub(super) fn costliest(&self) -> Outcomes<String> {
        Ok(self.query(COSTLIEST, &[])?.iter().map(|row| format!("\n  {}", row.get::<_, &str>(0))).collect())
    }

    /// How often the workers have run each statement, by the start of its text.
    pub(super) fn calls(&self) -> Outcomes<BTreeMap<String, f64>> {
        let rows = self.query(CALLS, &[])?;
        Ok(rows.iter().map(|row| (row.get::<_, Option<String>>(0).unwrap_or_default(), row.get(1))).collect())
    }

    /// Their lanes sort before those of all jobs.
    pub(super) fn add_limits(&self, kind: Kind, lanes: usize) -> Outcomes {
        let sql = "INSERT INTO venturi.limits (kind, lane, per_lane) SELECT $1, '!' || generate_series(1, $2), 1 ON CONFLICT DO NOTHING";
        self.query(sql, &[&kind.to_string(), &i32::try_from(lanes)?]).map(drop)
    }

    /// Does what the next heartbeat of a worker with these current names would do. Returns true if no name is left to part.
    pub(super) fn part_names(&self, kinds: &[&str]) -> Outcomes<bool> {
        Ok(self.query("SELECT WHERE venturi.continue_moves($1)", &[&kinds])?.is_empty())
    }

    fn query(&self, sql: &str, params: &[&(dyn ToSql + Sync)]) -> Outcomes<Vec<Row>> {
        Ok(block_on(self.client.query(sql, params))?)
    }
}

fn job_row(row: &Row) -> Outcomes<JobRow> {
    Ok(JobRow {
        id: row.get(0),
        kind: row.get::<_, &str>(1).parse()?,
        name: Names::of_job(row.get(1)),
        lane: row.get(2),
        origin: serde_json::from_str(row.try_get(3)?)?,
        status: serde_json::from_value(row.get::<_, &str>(4).into())?,
        created: row.get(5),
        due: row.get(6),
        finished: row.get(7),
        runs: row.get::<_, i32>(8).try_into()?,
        worker: row.get::<_, Option<&str>>(9).map(str::parse).transpose()?,
        cancel_requested: row.get(10),
        cancelled: row.get(17),
        dedup_key: row.get(11),
        note: row.get(12),
        parent: row.get(13),
        children: row.get(14),
        failures: row.get::<_, i32>(15).try_into()?,
        is_suspect: row.get(16),
    })
}

impl Snapshot {
    pub(super) fn job(&self, id: i64) -> Option<&JobRow> {
        self.jobs.binary_search_by_key(&id, |job| job.id).ok().map(|index| &self.jobs[index])
    }

    pub(super) fn with(&self, status: Status) -> impl Iterator<Item = &JobRow> {
        self.jobs.iter().filter(move |job| job.status == status)
    }

    pub(super) fn unfinished(&self) -> impl Iterator<Item = &JobRow> {
        self.jobs.iter().filter(|job| job.finished.is_none())
    }
}
