//! That promotions and wakes find old rows before and behind many dead ones, and step over none.

use std::thread::sleep;
use std::time::Duration;

use super::*;

/// Each sort of dead rows has more pages than this.
const FEW_BUFFERS: i64 = 200;

/// A schema beside an old snapshot.
struct Night {
    db: Db,
    _forgotten: Client,
    server: cluster::Cluster,
}

impl Night {
    fn new() -> Self {
        let (server, db) = private_server();
        let mut forgotten = connect(&server, "");
        forgotten.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()").unwrap();
        let mut night = Self { db, _forgotten: forgotten, server };
        night.store_marks();
        night
    }

    /// Afterwards no earlier write is recent.
    fn store_marks(&mut self) {
        for _ in 0..4 {
            self.db.run("SELECT {schema}.advance_mark('{a}', false, false)");
            sleep(Duration::from_millis(260));
        }
    }

    /// A transaction that stays open.
    fn begin(&self, sql: &str) -> Client {
        let mut client = connect(&self.server, "");
        client.batch_execute(&self.db.render(&format!("BEGIN; {sql}"))).unwrap();
        client
    }

    #[track_caller]
    fn ask_cheaply<Q: Question>(&mut self, question: Q) -> Q::Output {
        let buffers = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::bigint
                       FROM pg_class WHERE relnamespace = 'venturi'::regnamespace";
        self.db.run("BEGIN");
        let before: i64 = self.db.value(buffers);
        let output = ask_inside(&mut self.db.client, &self.db.texts, &question).unwrap();
        let read = self.db.value::<i64>(buffers) - before;
        self.db.run("COMMIT");
        assert!(read <= FEW_BUFFERS, "{read} buffers");
        output
    }

    /// The IDs of the jobs that are ready now.
    #[track_caller]
    fn promote(&mut self, worker: &str) -> Vec<i64> {
        let promote = Promote {
            kinds: vec!["a"],
            horizon: 30.0,
            most: 10,
            most_beside: 10,
            worker: worker.into(),
            most_untried: 10,
            untried_within: None,
        };
        self.ask_cheaply(promote).jobs.into_iter().map(|(job, _)| job).collect()
    }
}

fn due_hours_ago(id: i64, hours: u32) -> String {
    format!(
        "INSERT INTO {{schema}}.live (id, kind, state, visible_at) VALUES ({id}, 'a', 1, now() - interval '{hours} h')"
    )
}

/// A workflow that waits without a timeout, and that `ME` could not read.
fn unreadable_hours_ago(id: i64, hours: u32) -> String {
    format!(
        "INSERT INTO {{schema}}.live (
           id, kind, state, visible_at, unreadable_until, unreadable_by, unreadable_since, unreadable_at)
         SELECT {id}, 'a', 1, 'infinity', 'infinity', '{{{ME}}}', at, at
         FROM (SELECT now() - interval '{hours} h') left_behind (at)"
    )
}

/// Jobs that were due or unreadable in the last hours, and waits that have ended early.
const DEAD_JOBS: &str = "
    INSERT INTO {schema}.live (id, kind, state, visible_at, unreadable_until, unreadable_at)
    SELECT 1000 + row_number() OVER (), 'a', 1, due, due, at
    FROM generate_series(now() - interval '3 h', now() - interval '2 h', '0.3 s') at,
      unnest(ARRAY[at, at + interval '1 day']) due;
    DELETE FROM {schema}.live WHERE id > 1000";

#[test]
fn a_job_that_was_locked_or_committed_late_is_promoted_without_reading_the_dead_ones() {
    let mut night = Night::new();
    night.db.run(&due_hours_ago(1, 5));
    let mut holder = night.begin("SELECT FROM {schema}.live FOR UPDATE");
    let mut late = night.begin(&due_hours_ago(2, 4));
    night.db.run(DEAD_JOBS);
    night.db.run(&due_hours_ago(3, 1));
    night.store_marks();

    assert_eq!(night.promote(ME), [3]);
    holder.batch_execute("COMMIT").unwrap();
    assert_eq!(night.promote(ME), [1]);
    late.batch_execute("COMMIT").unwrap();
    assert_eq!(night.promote(ME), [2]);
}

#[test]
fn a_new_worker_gets_the_unreadable_jobs_of_the_night_without_reading_the_dead_ones() {
    let mut night = Night::new();
    night.db.run(&unreadable_hours_ago(1, 5));
    night.db.run(DEAD_JOBS);
    night.db.run(&unreadable_hours_ago(2, 1));
    night.store_marks();

    assert_eq!(night.promote(ME), [0; 0]);
    assert_eq!(night.promote(OTHER), [1, 2]);
}

#[test]
fn a_promotion_reads_no_job_that_is_due_after_its_horizon() {
    let mut night = Night::new();
    night.db.run(
        "INSERT INTO {schema}.live (id, kind, state, visible_at)
         SELECT id, 'a', 1, now() + interval '1 day' + id * interval '1 s'
         FROM generate_series(1000, 61000) id",
    );
    night.store_marks();

    assert_eq!(night.promote(ME), [0; 0]);
    night.db.run(&due_hours_ago(1, 0));
    assert_eq!(night.promote(ME), [1]);
}

#[test]
fn a_sweep_takes_the_wakes_before_and_behind_the_dead_ones_without_reading_those() {
    let mut night = Night::new();
    let note = |job: i64| format!("INSERT INTO {{schema}}.wake VALUES ({job}, txid_current(), now(), false, NULL)");
    let mut late = night.begin(&note(9_000));
    // Each child of job 1 has ended in a transaction of its own.
    night.db.run(
        "DO $$ BEGIN
           FOR child IN 1 .. 10000 LOOP
             INSERT INTO {schema}.wake VALUES (1, txid_current(), now(), false, NULL);
             PERFORM set_config('synchronous_commit', 'off', true);
             COMMIT;
           END LOOP;
         END $$",
    );
    night.db.run("DELETE FROM {schema}.wake");
    night.store_marks();
    night.db.run(&note(1));
    let sweep = Wake { jobs: Vec::new(), after: Some(i64::MIN), waits: false };
    let left = "SELECT count(*) FROM {schema}.wake";

    night.ask_cheaply(Wake { jobs: vec![1], after: None, waits: false });
    assert_eq!(night.db.value::<i64>(left), 0);
    night.db.run(&note(2));
    late.batch_execute("COMMIT").unwrap();
    assert_eq!(night.ask_cheaply(sweep).next, None);
    assert_eq!(night.db.value::<i64>(left), 0);
}

#[test]
fn a_wait_for_children_does_not_read_those_that_have_ended() {
    let mut night = Night::new();
    night.db.run(
        r#"INSERT INTO {schema}.live (id, kind, state, run_count, visible_at) VALUES (1, 'a', 1, 1, 'infinity');
         INSERT INTO {schema}.live (id, kind, parent) SELECT id, 'a', 1 FROM generate_series(2, 20000) id;
         INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment) VALUES (1, 1, 15, 'all', '[2, 20000]');
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
         VALUES (1, 1, 7, 'w', '[{"for": "children", "name": "all"}]');
         DELETE FROM {schema}.live WHERE id BETWEEN 2 AND 19999"#,
    );
    let wake = Wake { jobs: vec![1], after: None, waits: false };
    assert_eq!(night.ask_cheaply(wake.clone()).jobs, []);
    night.db.run("DELETE FROM {schema}.live WHERE id = 20000");
    assert_eq!(night.db.ask(wake).jobs, [(1, "a".to_owned())]);
}

#[test]
fn a_sweep_goes_on_within_a_transaction_that_has_noted_several_pages() {
    let mut db = Db::new();
    db.run("INSERT INTO {schema}.wake SELECT job, txid_current(), now(), false FROM generate_series(1, 2500) job");
    let (mut after, mut pages) = (Some(i64::MIN), 0);
    while after.is_some() {
        after = db.ask(Wake { jobs: Vec::new(), after, waits: false }).next;
        pages += 1;
    }
    assert_eq!((pages, db.value::<i64>("SELECT count(*) FROM {schema}.wake")), (3, 0));
}
