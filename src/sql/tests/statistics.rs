//! That no statement or function costs more because of what the planner believes about the tables.
//!
//! A healthy queue is almost empty when autovacuum looks at it. The planner then takes a scan of a whole index for as cheap as one
//! probe, however much the table has grown since.

mod busy_keys;
mod counting;
mod due;
mod night;
mod positions;

use super::*;
use crate::job::id::JobId;

/// Rows that the samples have no reason to read: 2,000 or more in each index.
const CROWD: &str = include_str!("statistics/crowd.sql");

/// The rows for the samples, in several variants.
const SCENES: &str = include_str!("statistics/scenes.sql");

const TABLES: [&str; 16] = [
    "wake",
    "live",
    "finished",
    "journal",
    "payload",
    "once",
    "lane",
    "rate_state",
    "output",
    "limits",
    "schedule",
    "throughput",
    "declaration",
    "policy",
    "turn",
    "lane_change",
];

/// These read a whole index by design. The first limits of a kind and its cooldown mark its running jobs. A drain asks each lane at its end.
const WIDE_READS: [&str; 23] = [
    "end_leases",
    "erase_schedules",
    "forget_lane",
    "hold_lane",
    "lane_rules",
    "release_lane",
    "shared_namesakes",
    "any_startable",
    "cool_down",
    "cleanup_once",
    "declare",
    "set_limits",
    "diagnose",
    "lanes",
    "list_limits",
    "oldest_due",
    "own_claims",
    "schedules",
    "stats",
    "stats_up_to",
    "uncovered_kinds",
    "unserved_kinds",
    "workers",
];

/// The reads of a statement in the schema's tables and indexes, also inside functions.
#[derive(Debug)]
struct Cost {
    buffers: i64,
    /// The most rows of one table or index, and its name.
    rows: (i64, String),
    /// The table or index with the most buffers.
    #[expect(dead_code, reason = "a failing test prints it")]
    mostly_in: String,
}

#[test]
fn statements_are_cheap_on_tables_that_were_never_analysed() {
    check(|_| {}, true);
}

#[test]
fn statements_are_cheap_after_a_vacuum_has_seen_four_rows_in_many_pages() {
    check(|db| drain(db, 4), true);
}

#[test]
fn statements_are_cheap_on_large_tables_that_were_analysed() {
    check(|db| drain(db, i32::MAX), false);
}

/// Fills the tables, and lets a vacuum find this many rows in each.
fn drain(db: &mut Db, left: i32) {
    db.run(CROWD);
    for table in TABLES {
        let table = format!("{{schema}}.{table}");
        db.run(&format!("DELETE FROM {table} WHERE ctid = ANY (ARRAY(SELECT ctid FROM {table} OFFSET {left}))"));
        db.run(&format!("VACUUM (ANALYZE, TRUNCATE false) {table}"));
    }
}

/// A server of its own, because the snapshots of other tests would keep the deleted rows.
pub(super) fn private_server() -> (cluster::Cluster, Db) {
    let server = cluster::Cluster::start().unwrap();
    let schema = schema_named("venturi");
    let mut db = Db { client: connect(&server, SESSION), texts: Texts::new(&schema), schema };
    migrate(&mut db.client, &db.schema).unwrap();
    TABLES.iter().for_each(|table| db.run(&format!("ALTER TABLE {{schema}}.{table} SET (autovacuum_enabled = off)")));
    (server, db)
}

pub(super) fn connect(server: &cluster::Cluster, settings: &str) -> Client {
    let mut client = Client::connect(&server.url(), NoTls).unwrap();
    client.batch_execute(&format!("{settings} SET statement_timeout = 0")).unwrap();
    client
}

fn check(gather_statistics: impl Fn(&mut Db), grows: bool) {
    let (server, mut db) = private_server();
    gather_statistics(&mut db);
    // The plans of the first session are older than the rows. The last one is the application's, without our settings.
    let mut sessions = [(SESSION, own()), (SESSION, own()), ("", of_application())]
        .map(|(settings, statements)| Session::new(&server, settings, statements));
    if grows {
        sessions[0].costs(&db);
        db.run(CROWD);
    }
    let mut costly = BTreeMap::new();
    for (name, cost) in sessions.iter_mut().skip(usize::from(!grows)).flat_map(|session| session.costs(&db)) {
        let (buffers, rows) = match name {
            // It reads up to 25,000 due jobs by their IDs.
            "diagnose" => (60_000, 40_000),
            _ if WIDE_READS.contains(&name) => (40_000, 40_000),
            // For each of 100 dead jobs, it asks whether that job stops its lane.
            "estimate_history" => (2_000, 1_000),
            // They read each running job. An index of the leases would grow with each renewal.
            "next_work" | "stale" => (1_500, 3_000),
            _ => (1_500, 1_000),
        };
        if cost.buffers > buffers || cost.rows.0 > rows {
            costly.insert((name, cost.rows.1.clone()), format!("{name}: {cost:?}\n"));
        }
    }
    assert!(costly.is_empty(), "\n{}", costly.into_values().collect::<String>());
}

/// A statement for each text, none of them for many jobs.
fn own() -> Vec<AnyStatement> {
    let mut all = samples();
    all.push(
        Cancel(Touch { ids: vec![1, 2], statuses: JobStatus::ALL.into(), runs: Vec::new(), patient: true, by: None })
            .into(),
    );
    all.push(find(JobFilter::new(), &JobStatus::ALL).into());
    all.push(find(JobFilter::new(), &[JobStatus::Dead]).into());
    all.push(find(JobFilter::new().note("x"), &JobStatus::ALL).into());
    all.push(find(JobFilter::new().parent(JobId(1)), &JobStatus::ALL).into());
    all.push(SettleAndClaim { settle: None, claim: Some(Claim { want: 1, ..claim_a(ME) }) }.into());
    let rows = vec![bare(RunId { job: 1, run: 1 }, JournalEvent::Completed)];
    let settle = Some(Settle { worker: ME.into(), rows, discard: true, brief: false });
    all.push(SettleAndClaim { settle, claim: None }.into());
    for statement in &mut all {
        if let Some(SettleAndClaim { settle, claim: Some(claim) }) = statement.get().cloned() {
            *statement = SettleAndClaim { settle, claim: Some(Claim { want: claim.want.min(6), ..claim }) }.into();
        } else if let Some(wake) = statement.get().cloned() {
            *statement = Wake { after: Some(i64::MAX - 1), ..wake }.into();
        } else if let Some(find) = statement.get().cloned() {
            *statement = Find { look: 20, ..find }.into();
        } else if let Some(CleanupKind(batch)) = statement.get().cloned() {
            *statement = CleanupKind(KindBatch { first: 0, ..batch }).into();
        } else if let Some(CleanupKindCount(batch)) = statement.get().cloned() {
            *statement = CleanupKindCount(KindBatch { first: 0, ..batch }).into();
        }
    }
    all
}

fn of_application() -> Vec<AnyStatement> {
    let of_workflow = |it: &AnyStatement| it.is::<CheckClaims>() || it.is::<FindSteps>() || it.is::<ReadSteps>();
    let shared =
        samples().into_iter().filter(|it| of_workflow(it) || it.is::<SendSignalInside>() || it.is::<ReadJob>());
    shared.chain(samples_inside()).collect()
}

struct Session {
    client: Client,
    statements: Vec<AnyStatement>,
    prepared: BTreeMap<&'static str, postgres::Statement>,
}

impl Session {
    fn new(server: &cluster::Cluster, settings: &str, statements: Vec<AnyStatement>) -> Self {
        Self { client: connect(server, settings), statements, prepared: BTreeMap::new() }
    }

    /// Runs each statement in each scene, and undoes it.
    fn costs(&mut self, db: &Db) -> Vec<(&'static str, Cost)> {
        let Self { client, statements, prepared } = self;
        let relations = "SELECT array_agg(oid), array_agg(relname::text) FROM pg_class WHERE relnamespace = 'venturi'::regnamespace";
        let (oids, names): (Vec<u32>, Vec<String>) =
            client.query_one(relations, &[]).map(|it| (it.get(0), it.get(1))).unwrap();
        let counters = format!(
            "SELECT array_agg(pg_stat_get_xact_blocks_fetched(oid)), array_agg(pg_stat_get_xact_tuples_returned(oid)) \
             FROM unnest(ARRAY{oids:?}::oid[]) oid"
        );
        let counters = client.prepare(&counters).unwrap();
        let read = |client: &mut Client| client.query_one(&counters, &[]).map(|it| (it.get(0), it.get(1))).unwrap();
        let mut costs = Vec::new();
        let mut scenes = SCENES.split("\n\n");
        let common = scenes.next().unwrap();
        for scene in scenes {
            client.batch_execute(&db.render(&format!("BEGIN; {common}\n{scene}\nSAVEPOINT scene"))).unwrap();
            // A rollback leaves the counters as they are.
            let mut counted = read(client);
            for statement in &*statements {
                for Command { text, params, .. } in statement.commands().into_iter().filter(|it| it.data.is_none()) {
                    let sql = prepared.entry(text.name).or_insert_with(|| client.prepare(&db.texts.sql(text)).unwrap());
                    let params: Vec<_> = params.iter().map(|param| param.as_sql()).collect();
                    client.execute(&*sql, &params).unwrap_or_else(|error| panic!("{text:?}: {error:?}"));
                    let before = std::mem::replace(&mut counted, read(client));
                    costs.push((text.name, Cost::between(&before, &counted, &names)));
                }
                client.batch_execute("ROLLBACK TO scene").unwrap();
            }
            client.batch_execute("ROLLBACK").unwrap();
        }
        assert!(costs.iter().any(|(_, cost)| cost.buffers > 0 && cost.rows.0 > 0), "the server counts");
        costs
    }
}

/// The buffers and the rows of each table and index.
type Counters = (Vec<i64>, Vec<i64>);

impl Cost {
    fn between(before: &Counters, after: &Counters, names: &[String]) -> Self {
        let most = |before: &[i64], after: &[i64]| {
            before.iter().zip(after).map(|(before, after)| after - before).zip(names.to_vec()).max().unwrap()
        };
        let buffers = after.0.iter().sum::<i64>() - before.0.iter().sum::<i64>();
        Self { buffers, rows: most(&before.1, &after.1), mostly_in: most(&before.0, &after.0).1 }
    }
}

/// Each child that ends asks again, so the cost would be quadratic.
#[test]
fn a_wait_for_a_dead_child_reads_neither_cancelled_children_nor_those_of_others() {
    let mut db = Db::new();
    let child = db.enqueue_one("a");
    db.run(&format!(
        "UPDATE {{schema}}.live SET parent = 9000;
         INSERT INTO {{schema}}.journal (job_id, run_no, event, note, attachment) VALUES (9000, 1, 15, 'all', '[{child}, 8000]');
         INSERT INTO {{schema}}.finished (id, kind, status, outcome, created_at, visible_at, run_count, failure_count, priority,
                                          claimed_by, parent)
         SELECT i, 'a', 5 - i % 2, 5 - i % 2, now(), now(), 1, 0, 1, 'w', 9000 + i % 2 FROM generate_series(6000, 8000) i;
         BEGIN; SET LOCAL search_path = {{schema}}; SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off"
    ));
    let is_over = r#"SELECT wait_is_over(9000, '{"for": "children", "name": "all", "or_dead": true}')"#;
    let read = "SELECT sum(pg_stat_get_xact_tuples_returned(indexrelid))::bigint FROM pg_index WHERE indrelid = 'finished'::regclass";
    let before: i64 = db.value(read);
    assert_eq!((db.value(is_over), db.value::<i64>(read) - before), (false, 0));
    db.run("UPDATE finished SET parent = 9000 WHERE id = 7001");
    assert!(db.value::<bool>(is_over));
    db.run("ROLLBACK");
}

/// The same with further statistics.
mod repeats {
    use super::*;

    #[test]
    fn statements_are_cheap_after_a_vacuum_has_seen_no_rows_in_many_pages() {
        check(|db| drain(db, 0), true);
    }

    #[test]
    fn statements_are_cheap_after_a_vacuum_has_seen_only_plain_jobs() {
        let plain = "INSERT INTO {schema}.live (id, kind) SELECT -n, 'a' FROM generate_series(1, 5000) n; \
         INSERT INTO {schema}.finished (id, kind, created_at, visible_at, finished_at, run_count, failure_count, priority, \
           status, outcome, claimed_by) \
         SELECT -n, 'a', now(), now(), '2020-01-01', 1, 0, 1, 3, 3, 'w' FROM generate_series(5001, 10000) n";
        check(|db| [plain, "VACUUM ANALYZE"].into_iter().for_each(|sql| db.run(sql)), true);
    }

    /// The planner then rates an index that begins with the kind as cheaper than one that begins with the id.
    #[test]
    fn statements_are_cheap_after_a_vacuum_has_seen_only_jobs_in_a_lane_in_no_order() {
        let shuffled = "INSERT INTO {schema}.live (id, kind, state, lane) \
         SELECT -n, 'Y', -1, 'y' FROM generate_series(1, 200) n ORDER BY hashtext(n::text)";
        check(|db| [shuffled, "VACUUM ANALYZE"].into_iter().for_each(|sql| db.run(sql)), true);
    }
}
