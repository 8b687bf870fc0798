//! The command's numbers, timelines and times say what the database has.

use crate::fixture::Fixture;

#[test]
fn after_a_repair_the_timeline_shows_a_failed_attempt_as_failed() {
    let fixture = Fixture::new();
    fixture.add_dead();
    fixture.run(
        r#"INSERT INTO {schema}.journal (job_id, run_no, event, note, part_of, attachment)
           SELECT id, 1, 13, e.* FROM {schema}.finished, (VALUES ('reserve', NULL, '"B4"'::json),
             ('charge (attempt 1, run 1)', 'charge', '{"failed":[1,true,"declined"]}')) e"#,
    );
    let job = fixture.value::<i64>("SELECT min(id) FROM {schema}.finished").to_string();
    assert_eq!(fixture.venturi(&["jobs", "requeue", &job, "--from-step", "reserve"]).code, 0);
    let shown = fixture.venturi(&["jobs", "show", &job, "--json"]).json();
    let spans = shown["timeline"].as_array().expect("spans").iter().filter(|it| it["name"].is_string());
    let said = Vec::from_iter(spans.map(|it| format!("{} {} {}", it["name"], it["outcome"], it["forgotten"])));
    assert_eq!(said, [r#""reserve" "forgotten" true"#, r#""charge" "failed" true"#]);
}

#[test]
fn lanes_are_marked_if_they_are_stopped_or_not_all_their_jobs_were_read() {
    let fixture = Fixture::new();
    fixture.run(
        "INSERT INTO {schema}.live (kind, lane, state, run_count, failure_count, visible_at)
         SELECT 'sync', 'acme', 1, 1, 1, now() + interval '1 hour' FROM generate_series(1, 10001);
         INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
         SELECT id, 1, 6, 'w', 'no' FROM {schema}.live;
         INSERT INTO {schema}.limits (kind, ordered) VALUES ('sync', true);
         INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count,
           failure_count, priority, status, outcome, kind, claimed_by, lane)
         VALUES (90001, now(), now(), clock_timestamp(), 1, 1, 1, 4, 4, 'sync', 'w', 'bolt')",
    );
    let lanes = fixture.venturi(&["lanes", "list"]).out;
    assert!(lanes.contains("5000+") && lanes.contains("STOPPED BY") && lanes.contains("90001"), "{lanes}");
    assert_eq!(fixture.venturi(&["lanes", "list", "--json"]).json()[0]["stopped_by"], 90_001);
    let failures = fixture.venturi(&["failures"]).out;
    assert!(failures.contains("~10000") && failures.contains("+)") && failures.contains("bolt (1)"), "{failures}");
}

#[test]
fn the_next_times_of_a_schedule_are_also_printed_in_its_zone() {
    let fixture = Fixture::new();
    let said = fixture.venturi(&["schedules", "set", "s", "mail", "--cron", "0 7 * * *", "--zone", "Asia/Tokyo"]).out;
    assert_eq!(said.matches("T07:00:00+09:00").count(), 3, "{said}");
}
