//! The question before a retry counts the members of a family as its result does.

use super::fixture::Fixture;
use super::questions::{confirm, rows};

const COMPLETED: u8 = 3;
const DEAD: u8 = 4;
const CANCELLED: u8 = 5;

/// Each job is the child of the one before it, which has waited for it. The first has the ID 1.
fn generations(jobs: &[(&str, u8)]) -> Fixture {
    let fixture = Fixture::new();
    for (id, (kind, status)) in (1..).zip(jobs) {
        fixture.run(&format!(
            "INSERT INTO {{schema}}.finished (id, created_at, visible_at, run_count, failure_count,
               priority, status, outcome, kind, claimed_by, payload, parent)
             VALUES ({id}, now(), now(), 2, 1, 1, {status}, {status}, '{kind}', 'ada', '1',
               nullif({id} - 1, 0));
             SELECT setval('{{schema}}.job_id', {id})"
        ));
    }
    fixture.run(
        r#"INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment)
           SELECT parent, 1, 15, 'parts', json_build_array(id, id, 1)
           FROM {schema}.finished WHERE parent IS NOT NULL;
           INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
           SELECT parent, 1, 7, 'ada', '[{"for": "children", "name": "parts"}]'
           FROM {schema}.finished WHERE parent IS NOT NULL"#,
    );
    fixture
}

/// Expects the same numbers in the question, in the result and in the database.
fn retry(fixture: &Fixture, options: &str, [jobs, children, staying]: [i64; 3]) {
    let mut question = if jobs == 1 { "1 job fits".to_owned() } else { format!("{jobs} jobs fit") };
    if children > 0 {
        question += &format!(", with {children} of their children");
    }
    question += &match staying {
        0 => ". Retry".to_owned(),
        1 => ". 1 more stays as it is, because".to_owned(),
        _ => format!(". {staying} more stay as they are, because"),
    };
    let said = confirm(fixture, format!("jobs retry --all {options}").trim(), &question, "");
    let result = format!("{jobs} pending again with {children} of their children");
    assert!(said.contains(&result) && !said.contains("no longer"), "{said}");
    assert!(staying == 0 || said.contains(&format!("children that stay as they are: {staying}")), "{said}");
    assert_eq!(rows(fixture, "live"), jobs + children);
}

#[test]
fn a_grandchild_comes_with_its_ancestor_even_if_its_parent_does_not_fit() {
    let jobs = [("import", DEAD), ("part", DEAD), ("import", DEAD)];
    retry(&generations(&jobs), "--kind import", [1, 2, 0]);
    retry(&generations(&jobs), "", [1, 2, 0]);
    retry(&generations(&jobs), "--parent 1", [1, 1, 0]);
}

#[test]
fn the_descendants_of_a_cancelled_job_stay() {
    retry(&generations(&[("import", CANCELLED), ("part", DEAD)]), "", [0, 0, 1]);
    retry(&generations(&[("import", CANCELLED), ("part", DEAD), ("page", DEAD)]), "", [0, 0, 2]);
}

#[test]
fn the_descendants_of_a_cancelled_job_come_back_if_the_filter_has_it_or_names_it() {
    let jobs = [("import", CANCELLED), ("part", CANCELLED), ("page", DEAD)];
    retry(&generations(&jobs), "--status cancelled", [1, 2, 0]);
    retry(&generations(&jobs), "--status cancelled --parent 1", [1, 1, 0]);
}

#[test]
fn a_child_that_was_cancelled_alone_stays_even_if_the_filter_names_its_parent() {
    let fixture = generations(&[("import", DEAD), ("part", DEAD)]);
    assert_eq!(fixture.venturi(&["jobs", "cancel", "2"]).code, 0);
    retry(&fixture, "--parent 1", [0, 0, 1]);
}

#[test]
fn a_job_whose_parent_has_gone_on_without_it_counts_by_itself() {
    retry(&generations(&[("import", DEAD), ("part", COMPLETED), ("page", DEAD)]), "", [2, 0, 0]);
    let fixture = generations(&[("import", DEAD), ("part", DEAD)]);
    fixture.run("DELETE FROM {schema}.journal");
    retry(&fixture, "", [2, 0, 0]);
}

#[test]
fn each_of_many_families_is_counted_once() {
    let fixture = Fixture::new();
    fixture.run(
        r#"INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count,
             priority, status, outcome, kind, claimed_by, payload, parent)
           SELECT id, now(), now(), 2, 1, 1, 4, 4, 'import', 'ada', '1',
             CASE WHEN id > 120 THEN id - 120 END
           FROM generate_series(1, 240) id;
           SELECT setval('{schema}.job_id', 240);
           INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment)
           SELECT id, 1, 15, 'parts', json_build_array(id + 120, id + 120, 1)
           FROM generate_series(1, 120) id"#,
    );
    retry(&fixture, "", [120, 120, 0]);
}
