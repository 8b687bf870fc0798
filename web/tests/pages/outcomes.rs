//! The page that answers a form says what has become of that form.

use axum::http::StatusCode;
use postgres::{Client, NoTls};
use test_support::wait::until;
use tokio::task::block_in_place;

use super::many::{DEAD, add_finished, add_pending, rows};
use super::shared::Fixture;
use super::{Answer, hidden};

#[track_caller]
fn says(answer: &Answer, texts: &[&str]) {
    for text in texts {
        assert!(answer.text.contains(text), "{text}: {}", answer.text);
    }
}

/// Job 1 waits for its children 2 and 3. Job 5 is a child of job 3.
fn three_generations() -> Fixture {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../family.sql"));
    fixture.execute("UPDATE {schema}.live SET parent = 3 WHERE id = 5");
    fixture
}

/// Sends the ticks as a list has them, with the state in which it has shown each job.
async fn tick(fixture: &Fixture, what: &str, jobs: &[(&str, &str)]) -> Answer {
    let names = Vec::from_iter(jobs.iter().map(|(id, _)| format!("seen-{id}")));
    let fields = jobs.iter().zip(&names).flat_map(|((id, seen), name)| [("id", *id), (name.as_str(), *seen)]);
    fixture.post("ada", "ticked", &Vec::from_iter(fields.chain([("what", what)]))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticked_workflow_is_cancelled_before_its_ticked_descendants_can_wake_it() {
    for descendants in [&["3", "2"][..], &["5", "3", "2"], &["5"]] {
        let fixture = three_generations();
        let jobs = Vec::from_iter(descendants.iter().map(|id| (*id, "pending.0")).chain([("1", "pending.1")]));
        let page = tick(&fixture, "cancel", &jobs).await;
        says(&page, &["<h1>Done</h1>", "Job 1</a> is cancelled."]);
        for id in descendants {
            says(&page, &[&format!("Job {id}</a> is cancelled with its parent.")]);
        }
        assert_eq!(rows(&fixture, "finished WHERE status = 5 AND is_cancelled_alone IS NOT TRUE"), 4);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn running_and_dead_children_are_reported_as_the_cancel_of_their_parent_leaves_them() {
    let fixture = three_generations();
    fixture.execute(include_str!("../dead_import.sql"));
    fixture.execute(
        "UPDATE {schema}.live SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = now(),
           claim_expires_at = now() + interval '1 hour' WHERE id = 2",
    );
    let jobs = [("12", "dead.1"), ("11", "dead.2"), ("2", "pending.0"), ("1", "pending.1")];
    let page = tick(&fixture, "cancel", &jobs).await;
    says(&page, &["Job 2</a> has been asked to end with", "Job 12</a> stays dead, and its cancel is recorded with"]);
    assert_eq!(rows(&fixture, "jobs WHERE id IN (2, 11, 12) AND cancel_requested_at IS NOT NULL"), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_ticked_children_of_a_workflow_that_is_left_alone_stay_too() {
    let fixture = three_generations();
    let family = [("5", "pending.0"), ("2", "pending.0"), ("1", "pending.0")];
    let page = tick(&fixture, "cancel", &family).await;
    says(&page, &["<h1>No ticked job was changed</h1>", "Job 1</a> has changed", "Job 5</a> was left alone, together"]);
    assert_eq!(rows(&fixture, "finished"), 0);
    says(&tick(&fixture, "cancel", &[&family[..], &[("4", "pending.1")]].concat()).await, &["<h1>Done in part</h1>"]);
    assert_eq!(rows(&fixture, "finished"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticked_child_is_requeued_before_its_parent_can_die_of_it_again() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../dead_import.sql"));
    let page = tick(&fixture, "requeue", &[("11", "dead.2"), ("12", "dead.1")]).await;
    says(&page, &["Job 12</a> is pending again.</li><li><a href=\"job?id=11\">Job 11</a> is pending again."]);
    assert_eq!(rows(&fixture, "live"), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_that_has_failed_does_not_count_as_sent() {
    let fixture = Fixture::new();
    let pause = [("token", "7"), ("kind", "mail"), ("to", "pause")];
    fixture.execute("ALTER TABLE {schema}.kind_state ADD CONSTRAINT broken CHECK (false)");
    for _ in 0..2 {
        says(&fixture.post("ada", "kind", &pause).await, &["The database rejected that"]);
    }
    fixture.execute("ALTER TABLE {schema}.kind_state DROP CONSTRAINT broken");
    assert_eq!(fixture.post("ada", "kind", &pause).await.status, StatusCode::SEE_OTHER);
    assert_eq!(rows(&fixture, "kind_state WHERE paused_at IS NOT NULL"), 1);
    says(&fixture.post("ada", "kind", &pause).await, &["Sent already", "See the result"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_form_repeats_its_error_until_its_next_try_has_worked() {
    let fixture = Fixture::new();
    let send = async |token: &str, payload: &str, accepted: &str| {
        let fields = [("token", token), ("kind", "mail"), ("payload", payload), ("accepted_kind", accepted)];
        fixture.post("ada", "enqueue", &fields).await
    };
    for _ in 0..2 {
        says(&send("7", "{", "mail").await, &["That did not work"]);
        says(&send("7", "1", "").await, &["no worker runs the kind"]);
    }
    let token = hidden(&send("7", "1", "").await.text, "token");
    let (first, second) = tokio::join!(send(&token, "1", "mail"), send(&token, "1", "mail"));
    assert_ne!(first.status, second.status);
    says(&send("7", "1", "").await, &["Sent already"]);
    assert_eq!(rows(&fixture, "live"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_whose_outcome_was_not_stored_is_not_repeated_and_names_no_result() {
    let fixture = Fixture::new();
    fixture.execute("ALTER TABLE {schema}.form_token ADD CONSTRAINT broken CHECK (holder IS NOT NULL)");
    let fields = [("token", "7"), ("kind", "mail"), ("payload", "1")];
    fixture.post("ada", "enqueue", &fields).await;
    fixture.execute(
        "ALTER TABLE {schema}.form_token DROP CONSTRAINT broken;
         UPDATE {schema}.form_token SET held_until = '-infinity'",
    );
    let page = fixture.post("ada", "enqueue", &fields).await;
    says(&page, &["it is not known whether its change was made", "href=\"jobs?kind=mail\""]);
    assert!(!page.text.contains("result"), "{}", page.text);
    assert_eq!(rows(&fixture, "live"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_result_of_a_change_answers_only_its_own_question() {
    let fixture = Fixture::new();
    add_finished(&fixture, 1, DEAD);
    let asked_at = hidden(&fixture.get("ada", "change?what=retry").await.text, "asked_at");
    let send = async |newest: &str| {
        let fields = [("token", "7"), ("what", "retry"), ("newest", newest), ("asked_at", &asked_at)];
        fixture.post("ada", "change", &fields).await
    };
    let first = send("1").await.to;
    block_in_place(|| until("it has ended", || rows(&fixture, "form_token WHERE holder IS NULL") == 1));
    add_finished(&fixture, 1, DEAD);
    assert_eq!(send("1").await.to, first);
    says(&send("2").await, &["was not carried out again", "Count the jobs again"]);
    assert_eq!(rows(&fixture, "live"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_says_that_it_is_stopping_until_its_part_has_ended() {
    let fixture = Fixture::new();
    add_pending(&fixture, 600);
    let holder = block_in_place(|| {
        let mut client = Client::connect(&std::env::var("DATABASE_URL").expect("a server"), NoTls).expect("a session");
        client.batch_execute(&format!("BEGIN; LOCK {}.finished IN SHARE MODE", fixture.schema)).expect("a lock");
        client
    });
    let address = fixture.post("ada", "change", &[("what", "cancel"), ("newest", "600")]).await.to;
    let waits = "SELECT '' FROM pg_locks WHERE relation = '{schema}.finished'::regclass AND NOT granted";
    block_in_place(|| until("the part has begun", || !fixture.texts(waits).is_empty()));
    let run = hidden(&fixture.get("ada", &address).await.text, "run");
    fixture.post("ada", "change", &[("what", "cancel"), ("run", &run), ("step", "stop")]).await;
    let page = fixture.get("ada", &address).await;
    block_in_place(|| drop(holder));
    says(&page, &["<h1>Stopping</h1>", "The change is stopping."]);
    assert!(!page.text.contains(">Stop</button>"), "{}", page.text);
    block_in_place(|| until("it has ended", || rows(&fixture, "form_token WHERE holder IS NULL") == 1));
    says(&fixture.get("ada", &address).await, &["<h1>Stopped</h1>"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_of_only_spaces_is_not_the_whole_kind() {
    let fixture = Fixture::new();
    for lane in [" ", "\u{a0}\t", "\u{200b}"] {
        let fields = [("what", "set"), ("kind", "mail"), ("lane", lane), ("per_lane", "0")];
        says(&fixture.post("ada", "limits", &fields).await, &["“Lane” has only spaces"]);
    }
    assert_eq!(rows(&fixture, "limits"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn invisible_characters_around_a_name_count_as_spaces() {
    let fixture = Fixture::new();
    let names = [("kind", "\u{feff}mail"), ("lane", "acme \u{200b}"), ("payload", "1")];
    for (page, more, table) in [
        ("enqueue", &[][..], "live"),
        ("limits", &[("what", "set"), ("per_lane", "1")], "limits"),
        ("schedule", &[("new", "yes"), ("name", "\u{200b}daily"), ("times", "@daily")], "schedule"),
    ] {
        fixture.post("ada", page, &[&names, more].concat()).await;
        assert_eq!(rows(&fixture, &format!("{table} WHERE kind = 'mail' AND lane = 'acme'")), 1, "{page}");
    }
    assert_eq!(rows(&fixture, "schedule WHERE name = 'daily'"), 1);
    for page in ["jobs?lane=acme%E2%80%8B", "search?text=acme%E2%80%8B"] {
        says(&fixture.get("ada", page).await, &["href=\"job?id=1\""]);
    }
    // On a busy machine, the first part of the count ends before it reaches the job.
    says(&fixture.get("ada", "erase?lane=acme%E2%80%8B").await, &["<dt>Schedules</dt><dd>1</dd>"]);
    says(&fixture.get("ada", "change?what=cancel&lane=%E2%80%8B").await, &["There is nothing to change."]);
}
