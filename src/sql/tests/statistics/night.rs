//! That no statement or function costs more late in a long transaction than early in it.

use std::thread::sleep;
use std::time::Duration;

use super::*;

const DEAD: &str = include_str!("dead.sql");

/// These read all of an index by design, and nothing calls them regularly.
const READ_ALL: [&str; 11] = [
    // An operator's lists must miss no job. So they read the entries of waits that have ended
    // early, and those of deleted history among the IDs that they ask for.
    "find",
    "present",
    "search",
    "window_end",
    // The dashboard's search box has to find each job with a dedup key.
    "look_up",
    // No index has the lanes or the kinds of the history. So these read all IDs, in bounded steps.
    "cleanup_kind",
    "cleanup_kind_count",
    "find_of_lane",
    // An erasure must miss nothing of its lane, and no index of `lane` begins with that.
    "lane_rules",
    "release_lane",
    "forget_lane",
];

/// For each table its nth index, for n from 1 on.
const INDEXES: &str = "
SELECT array_agg(name)
FROM (
  SELECT own.indexrelid::regclass::text AS name,
    row_number() OVER (PARTITION BY own.indrelid ORDER BY own.indexrelid) AS nth
  FROM pg_index own JOIN pg_class class ON class.oid = own.indrelid
  WHERE class.relnamespace = 'venturi'::regnamespace) numbered
GROUP BY nth
ORDER BY nth";

/// The planner charges 0.125 for each level of an index. So one that is stored here looks four
/// levels lower than it is.
const CHEAP_TABLESPACE: &str = "CREATE TABLESPACE cheap LOCATION '' WITH (random_page_cost = 3.5)";

#[test]
fn no_statement_reads_more_beside_20_000_dead_rows_of_each_sort_than_beside_2_000() {
    let growing = growing(&Night::of(2_000).costs(), &Night::of(20_000).costs());
    assert!(growing.is_empty(), "\n{growing}");
}

/// If a vacuum has seen no living row, all scans look alike, and the lower index wins.
#[test]
fn no_statement_reads_dead_rows_because_another_index_looks_a_little_cheaper() {
    let early = Night::of(2_000).costs();
    let mut night = Night::of(20_000);
    for sql in ["VACUUM ANALYZE", "SET allow_in_place_tablespaces = on", CHEAP_TABLESPACE] {
        night.db.run(sql);
    }
    let mut found = String::new();
    for row in night.db.client.query(INDEXES, &[]).unwrap() {
        let indexes: Vec<String> = row.get(0);
        night.move_indexes(&indexes, "cheap");
        found += &growing(&early, &night.costs());
        night.move_indexes(&indexes, "pg_default");
    }
    assert!(found.is_empty(), "\n{found}");
}

/// A line for each statement that costs more late than early.
fn growing(early: &[(&'static str, Cost)], late: &[(&'static str, Cost)]) -> String {
    let mut growing = BTreeMap::new();
    for ((name, early), (_, late)) in early.iter().zip(late) {
        // An index may have one more level, and its pages may end elsewhere.
        if late.buffers > early.buffers * 3 / 2 + 20 && !READ_ALL.contains(name) {
            growing.insert((name, &late.rows.1), format!("{name}: from {} to {late:?}\n", early.buffers));
        }
    }
    growing.into_values().collect()
}

/// A server whose forgotten transaction keeps dead rows.
struct Night {
    db: Db,
    _forgotten: Client,
    server: cluster::Cluster,
}

impl Night {
    fn of(jobs: usize) -> Self {
        let (server, mut db) = private_server();
        let mut forgotten = connect(&server, "");
        forgotten.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT txid_current()").unwrap();

        // Workers store marks all night. Each has the keys since the one before it as recent.
        let store_marks = |db: &mut Db| {
            for _ in 0..3 {
                db.run("SELECT {schema}.advance_mark('{a,b}', false, false)");
                sleep(Duration::from_millis(260));
            }
        };
        store_marks(&mut db);
        DEAD.replace("{jobs}", &jobs.to_string()).split("\n\n").for_each(|transaction| db.run(transaction));
        store_marks(&mut db);
        Self { db, _forgotten: forgotten, server }
    }

    /// The cost of each statement in each scene.
    fn costs(&self) -> Vec<(&'static str, Cost)> {
        let sessions = [(SESSION, own()), ("", of_application())];
        sessions
            .into_iter()
            .flat_map(|(settings, all)| Session::new(&self.server, settings, all).costs(&self.db))
            .collect()
    }

    fn move_indexes(&mut self, indexes: &[String], tablespace: &str) {
        indexes.iter().for_each(|index| self.db.run(&format!("ALTER INDEX {index} SET TABLESPACE {tablespace}")));
    }
}
