//! The server's own record of claims and effects, and the rules for it.

use std::fs;
use std::path::Path;

use postgres::Client;

use super::{Outcomes, SLOTS};

/// A trigger records each claim and each end of a claim, in the same transaction as the change. So the record does not
/// depend on what the library reports.
pub(crate) const TABLES: &str = "
CREATE SCHEMA ledger;
CREATE TABLE ledger.effects (job bigint, run int, execution bigint, worker text, tags text[],
  at timestamptz DEFAULT clock_timestamp(), PRIMARY KEY (job, run, execution));
CREATE TABLE ledger.claims (job bigint, run int, worker text, at timestamptz DEFAULT clock_timestamp());
CREATE TABLE ledger.ends (job bigint, run int, worker text, expired timestamptz,
  at timestamptz DEFAULT clock_timestamp());
CREATE TABLE ledger.answers (said text, tag text, job bigint);
CREATE TABLE ledger.retired (worker text);
CREATE TABLE ledger.bookings (job bigint, mark text);
CREATE FUNCTION ledger.watch() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  IF OLD.state = 2 AND (TG_OP = 'DELETE' OR NEW.state <> 2 OR NEW.run_count <> OLD.run_count) THEN
    INSERT INTO ledger.ends VALUES (OLD.id, OLD.run_count, split_part(OLD.claimed_by, ':', 1), OLD.claim_expires_at);
  END IF;
  IF TG_OP = 'UPDATE' AND NEW.state = 2 AND (OLD.state <> 2 OR NEW.run_count <> OLD.run_count) THEN
    INSERT INTO ledger.claims VALUES (NEW.id, NEW.run_count, split_part(NEW.claimed_by, ':', 1));
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER watch AFTER UPDATE OR DELETE ON venturi.live FOR EACH ROW EXECUTE FUNCTION ledger.watch();
";

/// The tags of each stored job.
const TAGS: &str = "
DROP TABLE IF EXISTS ledger.tags;
CREATE TABLE ledger.tags AS
  SELECT id AS job, status, run_count, json_array_elements_text(payload -> 'tags') AS tag FROM venturi.jobs;
CREATE INDEX ON ledger.tags (tag);
CREATE INDEX ON ledger.ends (job, run);
CREATE INDEX ON ledger.claims (job, run);
ANALYZE;
";

/// The rules. Each statement returns the rows that break its rule, as text.
pub(crate) const RULES: &[(&str, &str)] = &[
    (
        "told that it was not stored, and stored",
        "SELECT format('%s, job %s', a.tag, t.job) FROM ledger.answers a JOIN ledger.tags t USING (tag)
         WHERE a.said = 'denied'",
    ),
    ("stored twice", "SELECT tag FROM ledger.tags GROUP BY tag HAVING count(*) > 1"),
    ("not completed", "SELECT format('job %s is %s', id, status) FROM venturi.jobs WHERE status <> 'completed'"),
    (
        "a claim with more than one end",
        "SELECT format('job %s, run %s: %s', job, run, count(*)) FROM ledger.ends GROUP BY job, run HAVING count(*) > 1",
    ),
    (
        "a run that was claimed twice",
        "SELECT format('job %s, run %s', job, run) FROM ledger.claims GROUP BY job, run HAVING count(*) > 1",
    ),
    (
        "a claim without an end, or an end without a claim",
        "SELECT format('job %s, run %s', job, run) FROM ledger.claims c FULL JOIN ledger.ends e USING (job, run)
         WHERE c.worker IS DISTINCT FROM e.worker",
    ),
    (
        "a gap in the history",
        "SELECT format('job %s: %s runs, %s', f.id, f.run_count, j.runs) FROM venturi.finished f LEFT JOIN LATERAL
           (SELECT array_agg(run_no ORDER BY run_no) AS runs FROM venturi.journal
            WHERE job_id = f.id AND claimed_by IS NOT NULL) j ON true
         WHERE coalesce(j.runs, '{}') <> ARRAY(SELECT generate_series(1, f.run_count - 1))",
    ),
    (
        "run_count is not the number of claims",
        "SELECT format('job %s: %s', f.id, f.run_count) FROM venturi.finished f
         WHERE f.run_count <> (SELECT count(*) FROM ledger.claims c WHERE c.job = f.id)",
    ),
    (
        "not exactly one effect, although it was in the completing transaction",
        "SELECT format('job %s', j.id) FROM venturi.jobs j WHERE j.kind = 'exact'
         AND (SELECT count(*) FROM ledger.effects e WHERE e.job = j.id AND e.tags = ARRAY(SELECT json_array_elements_text(j.payload -> 'tags'))) <> 1",
    ),
    (
        "two jobs of a lane at the same time",
        "SELECT format('job %s, run %s, lane %s: %s later', c.job, c.run, c.lane, c.next_at - c.at) FROM (
           SELECT c.*, c.xmin AS xid, j.lane, lead(c.at) OVER lane AS next_at, lead(c.xmin) OVER lane AS next_xid
           FROM ledger.claims c JOIN venturi.jobs j ON j.id = c.job WHERE j.lane IS NOT NULL
           WINDOW lane AS (PARTITION BY j.lane ORDER BY c.at)) c
         JOIN ledger.ends e USING (job, run)
         -- In an exchange, the trigger of the claim fires before that of the end.
         WHERE c.next_at < e.at AND (c.next_xid <> e.xmin OR c.next_xid = c.xid)",
    ),
    (
        "a second without its scheduled job, or with several",
        "WITH ticks AS (SELECT created_at AS at FROM venturi.jobs WHERE kind = 'exact' AND payload::text = '{\"tags\":[]}')
         SELECT format('%s: %s', s.at, count(t.at)) FROM (
           SELECT generate_series(min(at), max(at), '1 s') AS at FROM ticks) s
         LEFT JOIN ticks t ON t.at = s.at GROUP BY s.at HAVING count(t.at) <> 1
         UNION ALL SELECT 'no second has one' WHERE NOT EXISTS (SELECT FROM ticks)",
    ),
    (
        "the result of another job",
        "SELECT format('job %s: %s', id, note) FROM venturi.jobs
         WHERE kind <> 'exact' AND note IS DISTINCT FROM coalesce(payload ->> 'mark', payload -> 'tags' ->> 0)",
    ),
    (
        "the step or signal of another job",
        "SELECT format('job %s: %s', j.id, e.attachment) FROM venturi.jobs j JOIN venturi.journal e ON e.job_id = j.id
         WHERE e.note IN ('book', 'plan', 'go') AND e.attachment #>> '{}' <> j.payload ->> 'mark'",
    ),
    (
        "not exactly one effect of a transactional step, or that of another job",
        "SELECT format('job %s', j.id) FROM venturi.jobs j WHERE j.kind = 'trip'
         AND ARRAY(SELECT b.mark FROM ledger.bookings b WHERE b.job = j.id) <> ARRAY[j.payload ->> 'mark']",
    ),
];

/// Further rules for a server that loses no commit.
pub(crate) const RULES_IF_DURABLE: &[(&str, &str)] = &[
    (
        "acknowledged and lost",
        "SELECT format('%s, job %s', a.tag, a.job) FROM ledger.answers a WHERE a.said = 'stored'
         AND NOT EXISTS (SELECT FROM ledger.tags t WHERE t.tag = a.tag AND t.job = a.job)",
    ),
    (
        "completed by a run that had no effect with this tag",
        "SELECT format('%s, job %s', t.tag, t.job) FROM ledger.tags t WHERE NOT EXISTS
         (SELECT FROM ledger.effects e WHERE e.job = t.job AND e.run = t.run_count AND t.tag = ANY (e.tags))",
    ),
    (
        "a run that was executed twice",
        "SELECT format('job %s, run %s', job, run) FROM ledger.effects GROUP BY job, run HAVING count(*) > 1",
    ),
    (
        "executed by a worker that had not claimed it",
        "SELECT format('job %s, run %s, %s', job, run, worker) FROM ledger.effects e WHERE NOT EXISTS
         (SELECT FROM ledger.claims c WHERE (c.job, c.run, c.worker) = (e.job, e.run, e.worker))",
    ),
    (
        "executed more often than it failed, paused, was recovered or given back by one who was told to stop, and once",
        "SELECT format('job %s', e.job) FROM ledger.effects e GROUP BY e.job HAVING count(*) > 1 +
         (SELECT count(*) FROM venturi.journal j WHERE j.job_id = e.job AND (j.event IN (6, 7, 9) OR j.event = 8
          AND split_part(j.claimed_by, ':', 1) IN (SELECT worker FROM ledger.retired)))",
    ),
];

/// Rows that break every rule.
pub(crate) const PLANTED: &str = r#"
INSERT INTO venturi.finished
  (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload)
  VALUES (1, now(), now(), 3, 0, 1, 3, 3, 'exact', 'x:1', '{"tags":["a","b"]}'),
         (2, now(), now(), 1, 0, 1, 4, 4, 'errand', 'x:1', '{"tags":["a"]}'),
         (3, now(), now(), 1, 0, 1, 3, 3, 'exact', 'x:1', '{"tags":[]}'),
         (4, now(), now(), 1, 0, 1, 3, 3, 'exact', 'x:1', '{"tags":[]}');
INSERT INTO venturi.finished
  (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, lane, claimed_by, payload)
  SELECT id, now(), now(), 1, 0, 1, 3, 3, 'errand', 'one', 'x:1', '{"tags":[]}' FROM generate_series(5, 6) id;
INSERT INTO ledger.claims SELECT id, 1, 'x', now() + id * interval '1 s' FROM generate_series(5, 6) id;
INSERT INTO ledger.ends SELECT id, 1, 'x', now(), now() + interval '9 s' FROM generate_series(5, 6) id;
INSERT INTO venturi.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload)
  VALUES (7, now(), now(), 1, 0, 1, 3, 3, 'trip', 'x:1', '{"mark":"a"}');
INSERT INTO venturi.journal (job_id, run_no, event, note, attachment) VALUES (7, 1, 13, 'plan', '"b"');
INSERT INTO ledger.answers VALUES ('stored', 'c', 9), ('denied', 'b', 0);
INSERT INTO ledger.effects VALUES (1, 3, 1, 'y', '{}'), (1, 3, 2, 'y', '{}');
INSERT INTO ledger.ends VALUES (1, 1, 'x', now()), (1, 1, 'x', now());
INSERT INTO ledger.claims VALUES (1, 2, 'x'), (1, 2, 'x');
"#;

/// A claim that another worker ended, in seconds since 1970.
#[derive(Debug)]
pub(crate) struct Recovery {
    pub(crate) job: i64,
    pub(crate) worker: String,
    pub(crate) expired: f64,
    pub(crate) at: f64,
}

const RECOVERIES: &str = "
SELECT e.job, e.worker, extract(epoch FROM e.expired)::float8, extract(epoch FROM e.at)::float8
FROM ledger.ends e JOIN venturi.journal j ON (j.job_id, j.run_no, j.event) = (e.job, e.run, 9::smallint)
ORDER BY e.at";

const COUNTS: &str = "
SELECT format('%s jobs (%s merged tags), %s claims, %s executions; runs that failed %s, paused %s, were released %s, \
              recovered %s; answers: %s stored, %s denied, %s unknown',
  (SELECT count(*) FROM venturi.finished),
  (SELECT count(*) FROM ledger.tags) - (SELECT count(DISTINCT job) FROM ledger.tags),
  (SELECT count(*) FROM ledger.claims), (SELECT count(*) FROM ledger.effects),
  count(*) FILTER (WHERE event = 6), count(*) FILTER (WHERE event = 7), count(*) FILTER (WHERE event = 8),
  count(*) FILTER (WHERE event = 9),
  (SELECT count(*) FROM ledger.answers WHERE said = 'stored'),
  (SELECT count(*) FROM ledger.answers WHERE said = 'denied'),
  (SELECT count(*) FROM ledger.answers WHERE said = 'unknown'))
FROM venturi.journal";

/// Stores the answers that producers got. The lines of their files are `said tag job`.
pub(crate) fn note_answers(client: &mut Client, folder: &Path) -> Outcomes {
    let mut transaction = client.transaction()?;
    let insert = transaction.prepare("INSERT INTO ledger.answers VALUES ($1, $2, $3)")?;
    for entry in fs::read_dir(folder)? {
        let text = fs::read_to_string(entry?.path())?;
        for line in text.lines() {
            let mut words = line.split(' ');
            let (said, tag) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
            let job: i64 = words.next().unwrap_or_default().parse()?;
            transaction.execute(&insert, &[&said, &tag, &job])?;
        }
    }
    Ok(transaction.commit()?)
}

/// Returns a text for each broken rule.
pub(crate) fn judge(client: &mut Client, is_durable: bool) -> Outcomes<Vec<String>> {
    client.batch_execute(TAGS)?;
    let mut wrong = Vec::new();
    for (rule, sql) in RULES.iter().chain(if is_durable { RULES_IF_DURABLE } else { &[] }) {
        let offenders: Vec<String> = client.query(*sql, &[])?.iter().map(|row| row.get(0)).collect();
        if let Some(some) = offenders.get(..offenders.len().min(8)).filter(|some| !some.is_empty()) {
            wrong.push(format!("{rule}: {} ({})", offenders.len(), some.join("; ")));
        }
    }
    Ok(wrong)
}

pub(crate) fn recoveries(client: &mut Client) -> Outcomes<Vec<Recovery>> {
    let recovery =
        |row: &postgres::Row| Recovery { job: row.get(0), worker: row.get(1), expired: row.get(2), at: row.get(3) };
    Ok(client.query(RECOVERIES, &[])?.iter().map(recovery).collect())
}

/// The first time from `from` on at which a worker in this seat had a free slot, or ended a run.
pub(crate) fn first_free_slot(client: &mut Client, seat: usize, from: f64) -> Outcomes<f64> {
    let sql = "
      SELECT CASE WHEN count(*) < $3 THEN $2 ELSE extract(epoch FROM min(e.at))::float8 END
      FROM ledger.claims c JOIN ledger.ends e USING (job, run)
      WHERE c.worker ^@ $1 AND to_timestamp($2) BETWEEN c.at AND e.at";
    Ok(client.query_one(sql, &[&format!("{seat}."), &from, &i64::try_from(SLOTS)?])?.get(0))
}

/// How many acknowledged tasks are lost, and how many of their IDs belong to other jobs now.
pub(crate) fn losses(client: &mut Client) -> Outcomes<(i64, i64)> {
    let sql = "
      WITH stored AS (SELECT job, tag FROM ledger.tags UNION SELECT id, payload ->> 'mark' FROM venturi.jobs)
      SELECT count(*), count(DISTINCT a.job) FILTER (WHERE a.job IN (SELECT id FROM venturi.jobs WHERE dedup_key IS NULL))
      FROM ledger.answers a LEFT JOIN stored s USING (job, tag) WHERE a.said = 'stored' AND s.job IS NULL";
    let row = client.query_one(sql, &[])?;
    Ok((row.get(0), row.get(1)))
}

pub(crate) fn counts(client: &mut Client) -> Outcomes<String> {
    Ok(client.query_one(COUNTS, &[])?.get(0))
}

/// Returns the whole history of a job, to find out why a rule was broken.
pub(crate) fn history_of(client: &mut Client, job: i64) -> Outcomes<String> {
    let sql = "
      SELECT at, format('%s  claimed %s by %s', at, run, worker) FROM ledger.claims WHERE job = $1 UNION ALL
      SELECT at, format('%s  end of %s by %s, lease to %s', at, run, worker, expired) FROM ledger.ends WHERE job = $1
      UNION ALL SELECT at, format('%s  effect of %s by %s', at, run, worker) FROM ledger.effects WHERE job = $1
      UNION ALL SELECT at, format('%s  %s %s by %s: %s', at, event, run_no, claimed_by, note)
      FROM venturi.journal_entries WHERE job_id = $1 ORDER BY 1";
    let lines: Vec<String> = client.query(sql, &[&job])?.iter().map(|row| row.get(1)).collect();
    Ok(lines.join("\n"))
}
