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

#[test]
fn no_statement_reads_more_beside_20_000_dead_rows_of_each_sort_than_beside_2_000() {
    let (early, late) = (costs_beside(2_000), costs_beside(20_000));
    let mut growing = BTreeMap::new();
    for ((name, early), (_, late)) in early.iter().zip(&late) {
        // An index may have one more level, and its pages may end elsewhere.
        if late.buffers > early.buffers * 3 / 2 + 20 && !READ_ALL.contains(name) {
            growing.insert((name, &late.rows.1), format!("{name}: from {} to {late:?}\n", early.buffers));
        }
    }
    assert!(growing.is_empty(), "\n{}", growing.into_values().collect::<String>());
}

/// The cost of each statement in each scene.
fn costs_beside(jobs: usize) -> Vec<(&'static str, Cost)> {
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

    let sessions = [(SESSION, own()), ("", of_application())];
    sessions.into_iter().flat_map(|(settings, all)| Session::new(&server, settings, all).costs(&db)).collect()
}
