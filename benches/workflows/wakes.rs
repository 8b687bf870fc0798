//! How long the check for missed wakes takes after `ENDED` children have ended.
//!
//! The check is the poll `next_work`, and the statement `wake` page by page if the poll finds rows in the table `wake`. Each child has
//! ended in a transaction of its own, and so has left a row there. The reference is the same check before that.
//!
//! * `none missed` is the usual state: workers have deleted the rows, and no vacuum has run since. Its goal is 50 ms.
//! * `one missed` has the same goal. One row is left behind the deleted ones.
//! * `all missed` is the state after older workers have ended all children. This check also wakes all parents.
//!
//! A private server also shows the CPU time of its backend, which other programs disturb less.

use std::time::Instant;

use postgres::{Client, Statement};
use serde_json::{Value, json};

use crate::support::numbers::{cell, median, median_ratio, milliseconds, rounded};
use crate::support::server::Server;
use crate::support::{Result, process, session, statements};
use crate::{SCHEMA, Settings};

/// The children of one parent.
const FAMILY: usize = 50;

/// The answer of `wake` that says where the next page begins.
const GOES_ON: i32 = 3;

/// The ids of children follow that of their parent.
const FILL: &str = "
    ALTER TABLE wake SET (autovacuum_enabled = off);
    INSERT INTO live (id, kind, payload, state, run_count, visible_at)
    SELECT p * 100, 'parent', '1', 1, 1, now() + interval '36500 days' FROM generate_series(1, {parents}) p;
    INSERT INTO journal (job_id, run_no, event, note, attachment)
    SELECT id, 1, 15, 'work', json_build_array(id + 1, id + {family}, {family}) FROM live;
    INSERT INTO journal (job_id, run_no, event, claimed_by, waits)
    SELECT id, 1, 7, 'bench', '[{\"for\": \"children\", \"name\": \"work\"}]' FROM live;
    INSERT INTO finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload, parent)
    SELECT id + c, now(), now(), 1, 0, 1, 3, 3, 'work', 'bench', '1', id FROM live, generate_series(1, {family}) c;
    SELECT setval('job_id', 100 * {parents} + {family})";

const RESET: &str =
    "TRUNCATE wake; UPDATE live SET state = 1, visible_at = now() + interval '36500 days' WHERE state = 0";
const ENDS: &str = "INSERT INTO wake (job_id, xid, at, cancels) SELECT parent, id, now(), false FROM finished";

/// Each case with what workers have done.
const CASES: [(&str, &str); 3] = [
    ("none missed", "DELETE FROM wake"),
    ("one missed", "DELETE FROM wake WHERE xid < (SELECT max(xid) FROM wake)"),
    ("all missed", ""),
];

/// The statements of a worker, on a connection like its own.
struct Checker {
    client: Client,
    next_work: Statement,
    wake: Statement,
    /// `None` means that the server is not ours.
    backend: Option<i32>,
}

/// Milliseconds.
struct Times {
    whole: f64,
    /// The longest statement. Claims wait for it, because they use the same connection.
    longest: f64,
    cpu: Option<f64>,
}

pub(crate) fn run(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    server.queue(SCHEMA)?;
    let parents = settings.ended.div_ceil(FAMILY);
    let fill = FILL.replace("{parents}", &parents.to_string()).replace("{family}", &FAMILY.to_string());
    let mut writer = server.connect()?;
    writer.batch_execute(&format!("SET search_path = {SCHEMA}; {fill}"))?;
    let mut checker = Checker::new(server)?;
    let mut cases = Vec::new();
    for (name, done) in CASES {
        let [mut before, mut whole, mut longest, mut cpu] = [const { Vec::new() }; 4];
        for _ in 0..settings.rounds {
            writer.batch_execute(RESET)?;
            // A worker has made its plans long before.
            checker.check()?;
            checker.wake(i64::MIN)?;
            before.push(checker.check()?.whole);
            writer.batch_execute(ENDS)?;
            writer.batch_execute(done)?;
            let times = checker.check()?;
            whole.push(times.whole);
            longest.push(times.longest);
            cpu.extend(times.cpu);
            if writer.query_opt("SELECT FROM wake LIMIT 1", &[])?.is_some() {
                return Err("the check has left rows in `wake`".into());
            }
        }
        let ratio = median_ratio(&whole, &before);
        let [before, whole, longest, cpu] = [before, whole, longest, cpu].map(median);
        let of_cpu = cell(Some(cpu), 1);
        println!(
            "wakes, {name}: {whole:.1} ms, CPU {of_cpu} ms, longest statement {longest:.1} ms, {before:.2} ms before, :before {ratio:.1}"
        );
        cases.push(json!({
            "case": "wakes", "state": name, "ms": rounded(whole), "longest_ms": rounded(longest), "before_ms": rounded(before),
            "cpu_ms": rounded(cpu), "ratio": rounded(ratio),
        }));
    }
    Ok(cases)
}

impl Checker {
    fn new(server: &Server) -> Result<Self> {
        let mut client = session::open(server)?;
        let next_work = client.prepare(&statements::text("next_work", SCHEMA)?)?;
        let wake = client.prepare(&statements::text("wake", SCHEMA)?)?;
        let backend = client.query_one("SELECT pg_backend_pid()", &[])?.try_get(0)?;
        Ok(Self { client, next_work, wake, backend: server.pid().map(|_| backend) })
    }

    fn check(&mut self) -> Result<Times> {
        let (cpu_before, began) = (self.backend.and_then(process::exact_time), Instant::now());
        let mut after = self.poll()?.then_some(i64::MIN);
        let mut longest = began.elapsed();
        while let Some(id) = after {
            let sent = Instant::now();
            after = self.wake(id)?;
            longest = longest.max(sent.elapsed());
        }
        let whole = milliseconds(began.elapsed());
        let cpu = self.backend.and_then(process::exact_time).zip(cpu_before);
        let cpu = cpu.map(|(now, then)| milliseconds(now.saturating_sub(then)));
        Ok(Times { whole, longest: milliseconds(longest), cpu })
    }

    /// True if the table has rows. The times are the default ones of a worker.
    fn poll(&mut self) -> Result<bool> {
        let kinds = vec!["parent", "work"];
        let horizon = 30.0_f64;
        let row = self.client.query_one(&self.next_work, &[&kinds, &"bench", &horizon])?;
        Ok(row.try_get("wakes")?)
    }

    /// Checks one page, and returns where the next one begins.
    fn wake(&mut self, after: i64) -> Result<Option<i64>> {
        let rows = self.client.query(&self.wake, &[&Vec::<i64>::new(), &after])?;
        Ok(rows.iter().find(|row| row.get::<_, i32>("answer") == GOES_ON).map(|row| row.get("job")))
    }
}
