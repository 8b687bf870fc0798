//! Runs the examples like their users, each with its own database.
//!
//! `tests/shutdown/processes.rs` runs `serve_threads`, `serve_tokio` and `serve_smol`. `scripts/release/examples` runs those
//! that are packages of their own.

#![allow(clippy::disallowed_methods, reason = "real processes are waited for by the real clock")]
#![cfg(unix)]

use std::error::Error;
use std::hash::{BuildHasher, RandomState};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use postgres::{Client, NoTls};
use test_support::cluster::Cluster;

use crate::harness::built;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

/// Long enough for a busy machine. Each takes a second.
const WITHIN: Duration = Duration::from_secs(60);

#[test]
fn the_bookmark_service_stores_each_title_once_and_mails_each_once() -> Outcome {
    let mut service = Example::start("bookmarks")?;
    service.hear("Notes on the Analytical Engine is bookmarked")?;
    service.hear("A busy page is bookmarked")?;
    service.wait_for("SELECT count(*) FROM venturi.jobs WHERE status IN ('pending', 'claimed')", 0)?;
    service.terminate()?;
    assert_eq!(service.end()?, Some(0));
    assert_eq!(service.said.iter().filter(|line| line.contains("mails")).count(), 2, "{:#?}", service.said);
    let titles = service.client.query("SELECT title FROM bookmark ORDER BY title", &[])?;
    let titles: Vec<String> = titles.iter().map(|row| row.get(0)).collect();
    assert_eq!(titles, ["A busy page", "Notes on the Analytical Engine"]);
    let counted = |status: &str| format!("SELECT count(*) FROM venturi.jobs WHERE status = '{status}'");
    assert_eq!((service.count(&counted("completed"))?, service.count(&counted("dead"))?), (4, 1));
    assert_eq!(service.count("SELECT count(*) FROM venturi.journal_entries WHERE event = 'retried'")?, 1);
    Ok(())
}

#[test]
fn the_first_programs_run_their_job_and_stop_gracefully() -> Outcome {
    let (_, copied) = include_str!("../../examples/first_async.rs").split_once("\n\n").ok_or("no head")?;
    assert!(
        include_str!("../../README.md").contains(&format!("```rust,no_run\n{copied}```")),
        "README has another program"
    );
    for (name, signal) in [("first", "INT"), ("first", "TERM"), ("first_async", "INT"), ("first_async", "TERM")] {
        let url = cluster()?.create_database(&format!("{name}_{}", signal.to_lowercase()))?;
        let mut program = Example::start_in(name, &url)?;
        program.hear("to ada@example.org")?;
        program.wait_for("SELECT count(*) FROM venturi.jobs WHERE status = 'completed'", 1)?;
        program.signal(signal)?;
        assert_eq!(program.end()?, Some(0), "{name} at SIG{signal}");
    }
    Ok(())
}

#[test]
fn the_import_goes_on_where_it_stopped() -> Outcome {
    let mut program = Example::start("progress")?;
    assert_eq!(program.end()?, Some(0));
    let line = |line: usize| format!("run {}: line {line}", line.div_ceil(4));
    assert_eq!(program.said, (1..=10).map(line).chain(["3 runs".to_owned()]).collect::<Vec<_>>());
    Ok(())
}

#[test]
fn the_order_has_each_effect_once() -> Outcome {
    let mut program = Example::start("checkout")?;
    assert_eq!(program.end()?, Some(0));
    assert_eq!(program.said, ["order 7 is job 1", "23 effects, 23 different ones"]);
    Ok(())
}

/// Two orders share the machine, so that the moments differ more.
#[test]
fn an_order_that_is_killed_at_any_moment_repeats_only_the_step_that_ran() -> Outcome {
    thread::scope(|scope| {
        let orders = ["killed_1", "killed_2"]
            .map(|name| scope.spawn(move || kill_and_check(name).map_err(|error| error.to_string())));
        orders.into_iter().try_for_each(|order| Ok(order.join().map_err(|_| "an order panicked")??))
    })
}

/// Far fewer than the losses after which the order would be dead.
const KILLS: usize = 12;

fn kill_and_check(database: &str) -> Outcome {
    let url = cluster()?.create_database(database)?;
    venturi::blocking::migrate(&venturi::Database::new(&url)?)?;
    let mut runs = 0;
    for _ in 0..KILLS {
        let mut program = Example::start_in("checkout", &url)?;
        program
            .wait_for(&format!("SELECT coalesce(sum(run_count) > {runs}, false)::int::bigint FROM venturi.jobs"), 1)?;
        thread::sleep(Duration::from_millis(RandomState::new().hash_one(database) % 300));
        program.child.kill()?;
        program.end()?;
        if program.count("SELECT count(*) FROM venturi.jobs WHERE kind = 'checkout' AND status = 'completed'")? == 1 {
            break;
        }
        program.recover_at_once(&url)?;
        runs = program.count("SELECT coalesce(sum(run_count), 0)::bigint FROM venturi.jobs")?;
    }
    let mut program = Example::start_in("checkout", &url)?;
    assert_eq!(program.end()?, Some(0), "{:?}", program.said);

    let in_transactions = "SELECT count(*) FROM effect WHERE what = 'reserved' OR what LIKE 'resized %'";
    assert_eq!(program.count(in_transactions)?, 21);
    assert_eq!(program.count("SELECT count(DISTINCT what) FROM effect")?, 23);
    // An effect that was repeated belongs to a run that died before it could store the step.
    let unexplained = "
        SELECT count(*)
        FROM effect e
        JOIN (VALUES ('charged', 'charge'), ('mailed', 'mail')) AS names (what, step) USING (what)
        JOIN venturi.journal_entries s ON s.event = 'step' AND s.note = names.step
        WHERE e.run <> s.run_no AND NOT EXISTS (
          SELECT FROM venturi.journal_entries d
          WHERE d.job_id = s.job_id AND d.run_no = e.run AND e.run < s.run_no AND d.event = 'stale-recovered')";
    assert_eq!(program.count(unexplained)?, 0);
    let twice_in_a_run = "SELECT count(*) FROM (SELECT FROM effect GROUP BY run, what HAVING count(*) > 1) AS twice";
    assert_eq!(program.count(twice_in_a_run)?, 0);
    assert_eq!(program.count("SELECT count(*) FROM venturi.jobs WHERE status = 'completed'")?, 21);
    assert_eq!(program.count("SELECT count(*) FROM venturi.jobs")?, 21);
    Ok(())
}

#[test]
fn each_customer_has_a_schema_and_all_share_the_slots() -> Outcome {
    let mut program = Example::start("shards")?;
    assert_eq!(program.end()?, Some(0));
    let said = ["north: 10 jobs for Cleo, Dora", "south: 20 jobs for Ada, Ben, Emil, Fay"];
    // A busy machine may never use all four slots at the same moment.
    let most = program.said.pop();
    assert!((1..=4).any(|slots| most == Some(format!("at most {slots} at once"))), "{most:?}");
    assert_eq!(program.said, said);
    Ok(())
}

#[test]
fn no_more_of_the_capped_kind_run_at_once() -> Outcome {
    let mut program = Example::start("capped")?;
    assert_eq!(program.end()?, Some(0));
    assert_eq!(program.said, ["26 jobs, at most 2 resizes at once"]);
    Ok(())
}

#[test]
fn three_changes_become_one_job() -> Outcome {
    let mut program = Example::start("merge")?;
    assert_eq!(program.end()?, Some(0));
    let expected = [
        "line 3 of page 7: job 1, Inserted",
        "line 1 of page 7: job 1, Merged",
        "line 2 of page 7: job 1, Merged",
        "job 1 indexes the lines {1, 2, 3} of page 7",
        "1 run",
    ];
    assert_eq!(program.said, expected);
    Ok(())
}

/// The tables `old_job` and `account` are the reader's own.
#[test]
fn the_statements_of_the_documents_do_what_they_say() -> Outcome {
    let url = cluster()?.create_database("documents")?;
    venturi::blocking::migrate(&venturi::Database::new(&url)?)?;
    let mut client = Client::connect(&url, NoTls)?;
    client.batch_execute(include_str!("../../examples/switching/schema.sql"))?;
    client.batch_execute(
        "INSERT INTO old_job (name, data, run_at)
         SELECT 'remind', '{\"to\": \"ada\"}', now() + n * interval '1 day' FROM generate_series(1, 3) AS n;
         CREATE TABLE account AS SELECT 7 AS id;
         CREATE ROLE app",
    )?;
    let pages = [
        include_str!("../../docs/guides/enqueueing.md"),
        include_str!("../../docs/guides/schedules.md"),
        include_str!("../../docs/guides/signals.md"),
        include_str!("../../docs/reference/sql.md"),
        include_str!("../../docs/operate/troubleshooting.md"),
        include_str!("../../docs/operate/admin.md"),
        include_str!("../../docs/start/switching.md"),
        include_str!("../../docs/operate/monitoring.md"),
    ];
    for block in pages.iter().flat_map(|page| page.split("```sql\n").skip(1)).filter_map(|it| it.split("```").next()) {
        client.batch_execute(block)?;
    }
    let scheduled = "SELECT count(*) FROM venturi.jobs WHERE status = 'pending' AND visible_at > now() AND kind = $1";
    for (kind, jobs) in [("remind", 3), ("index_page", 2), ("audit", 1)] {
        assert_eq!(client.query_one(scheduled, &[&kind])?.get::<_, i64>(0), jobs, "{kind}");
    }
    assert_eq!(client.query_one("SELECT count(*) FROM old_job", &[])?.get::<_, i64>(0), 0);
    Ok(())
}

/// A running example with the lines that it printed. Dropping it ends it.
struct Example {
    child: Child,
    lines: Receiver<String>,
    said: Vec<String>,
    client: Client,
}

impl Example {
    fn start(name: &str) -> Outcome<Self> {
        Self::start_in(name, &cluster()?.create_database(name)?)
    }

    fn start_in(name: &str, url: &str) -> Outcome<Self> {
        let client = Client::connect(url, NoTls)?;
        let mut command = Command::new(built::example(name));
        command.env("DATABASE_URL", url).stdin(Stdio::null()).stdout(Stdio::piped());
        let mut child = command.spawn()?;
        let (sender, lines) = channel();
        let out = child.stdout.take().ok_or("no pipe")?;
        thread::spawn(move || BufReader::new(out).lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        Ok(Self { child, lines, said: Vec::new(), client })
    }

    /// Waits for a line with this text.
    fn hear(&mut self, text: &str) -> Outcome {
        let deadline = Instant::now() + WITHIN;
        while !self.said.iter().any(|line| line.contains(text)) {
            let line = self.lines.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            self.said.push(line.map_err(|_| format!("{text:?} was not said, but {:#?}", self.said))?);
        }
        Ok(())
    }

    /// Lets all jobs go on at once. Otherwise leases would take seconds, and the next worker would wait for ten more.
    fn recover_at_once(&mut self, url: &str) -> Outcome {
        let sessions = "SELECT count(*) FROM pg_stat_activity
                        WHERE datname = current_database() AND pid <> pg_backend_pid() AND backend_type = 'client backend'";
        self.wait_for(sessions, 0)?;
        self.client
            .execute("UPDATE venturi.live SET claim_expires_at = now() - interval '1 second' WHERE state = 2", &[])?;
        let queue = venturi::blocking::Queue::connect(&venturi::Database::new(url)?)?;
        queue.recover_stale_after(Duration::ZERO)?;
        queue.run_now_all(venturi::JobFilter::new())?;
        Ok(())
    }

    fn terminate(&self) -> Outcome {
        self.signal("TERM")
    }

    fn signal(&self, name: &str) -> Outcome {
        let pid = self.child.id().to_string();
        let status = Command::new("sh").args(["-c", r#"kill -s "$1" "$2""#, "sh", name, &pid]).status()?;
        if status.success() { Ok(()) } else { Err("it is gone already".into()) }
    }

    /// Waits for the end and returns the exit code. `None` means that a signal ended it.
    fn end(&mut self) -> Outcome<Option<i32>> {
        let deadline = Instant::now() + WITHIN;
        while let Ok(line) = self.lines.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            self.said.push(line);
        }
        loop {
            if let Some(status) = self.child.try_wait()? {
                return Ok(status.code());
            }
            if Instant::now() >= deadline {
                return Err(format!("it did not end, but said {:#?}", self.said).into());
            }
            thread::sleep(Duration::from_millis(5));
        }
    }

    fn count(&mut self, sql: &str) -> Outcome<i64> {
        Ok(self.client.query_one(sql, &[])?.try_get(0)?)
    }

    fn wait_for(&mut self, sql: &str, expected: i64) -> Outcome {
        let deadline = Instant::now() + WITHIN;
        while self.count(sql)? != expected {
            if Instant::now() >= deadline {
                return Err(format!("{sql} is not {expected} but {}", self.count(sql)?).into());
            }
            thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }
}

impl Drop for Example {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// One server for all tests.
pub(super) fn cluster() -> Outcome<&'static Cluster> {
    static SHARED: OnceLock<Result<Cluster, String>> = OnceLock::new();
    let started = SHARED.get_or_init(|| Cluster::start().map_err(|error| error.to_string()));
    Ok(started.as_ref().map_err(String::as_str)?)
}
