//! A task gets its own child's result, whatever has changed between the runs of its parent.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::{Value, json};
use venturi::workflow::FirstOf;
use venturi::{Attaches, JobFilter, JobInfo, JobStatus};

use super::*;

/// The parent. Its worker's state is the list of tasks, and its result has theirs.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Task)]
#[task(kind = "album", result = Vec<Value>)]
enum Album {
    Results,
    OrCancel,
    FirstOf,
    /// The sleep after its children makes their results final.
    ThenSleeps,
    /// The list is the result of a step.
    FromStep,
    /// Each task gets the lane that its list has for it.
    InLanes,
}

struct List<T>(Vec<T>, Vec<u32>);

trait Child: Attaches<Attachment = Value> + Clone {}
impl<T: Attaches<Attachment = Value> + Clone> Child for T {}

fn attachments(children: Vec<JobInfo>) -> Vec<Value> {
    children.iter().map(|child| child.attachment().unwrap().unwrap()).collect()
}

handlers!([T: Child] Album, |album, context, list: List<T>| {
    let mut tasks = list.0.clone();
    if let Album::FromStep = album {
        tasks = wait!(context.step("list", work!(Ok(list.0.clone()))))?;
    }
    let results = match album {
        Album::OrCancel => attachments(wait!(context.children_or_cancel("pictures", tasks))?),
        Album::FirstOf => {
            wait!(context.first_of("race", FirstOf::new().children("pictures", tasks, attachments)))?
        }
        Album::InLanes => {
            let in_lane = |(task, lane): (T, &u32)| Submit::from(task).lane(*lane);
            let tasks = Vec::from_iter(tasks.into_iter().zip(&list.1).map(in_lane));
            wait!(context.child_results("pictures", tasks))?
        }
        _ => wait!(context.child_results("pictures", tasks))?,
    };
    if let Album::ThenSleeps = album {
        wait!(context.sleep("rest", DAY))?;
    }
    context.set_result(album, &results)?;
    Ok(Outcome::completed())
});

/// The task of a child, in any version.
#[derive(Clone, Serialize, Deserialize)]
struct Thumbnail<T>(T);

impl<T: Serialize + serde::de::DeserializeOwned + Send + Sync + 'static> Task for Thumbnail<T> {
    const KIND: &'static str = "thumbnail";
    type Carry = ();
}

impl<T> Attaches for Thumbnail<T>
where
    Self: Task,
{
    type Attachment = Value;
}

#[derive(Clone, Serialize, Deserialize)]
struct Picture {
    id: u32,
}

fn pictures<const N: usize>(ids: [u32; N]) -> Vec<Thumbnail<Picture>> {
    ids.map(|id| Thumbnail(Picture { id })).into()
}

fn tasks<T, const N: usize>(tasks: [T; N]) -> Vec<Thumbnail<T>> {
    tasks.map(Thumbnail).into()
}

fn ids<const N: usize>(ids: [u32; N]) -> Result<Vec<Value>, String> {
    Ok(ids.map(|id| json!({ "id": id })).into())
}

/// The result of a child is its lane, or else its payload. The picture 13 is unreadable.
fn run_children(site: &Site) {
    let echo = |task: Thumbnail<Value>, context: &mut Context| {
        if task.0 == json!({ "id": 13 }) {
            return Err(TaskError::permanent("unreadable"));
        }
        let result = context.lane().map_or(task.0.clone(), Value::from);
        context.set_result(&task, &result)
    };
    let worker = blocking::Worker::recommended(()).database(site.schema.database());
    worker.register_fn(echo).build().unwrap().drain_leaving(&["*"]).unwrap();
}

/// Runs the parent once with this list, and then its children.
fn begin<T: Child>(site: &Site, album: Album, tasks: Vec<T>) -> JobId {
    let job = ask!(site, enqueue(album)).unwrap().id;
    assert_eq!(drain!(site, List(tasks, vec![1, 2, 3]), .register::<Album>()).outcomes_of(job), [Paused]);
    run_children(site);
    job
}

/// The results that the parent gets with this list, or the error with which it waits for its retry.
fn replay<T: Child>(site: &Site, job: JobId, tasks: Vec<T>) -> Result<Vec<Value>, String> {
    site.schema.advance(DAY).unwrap();
    let drained = drain!(site, List(tasks, vec![3, 2]), .register::<Album>());
    let job = site.job(job);
    if job.status == JobStatus::Completed {
        return Ok(job.attachment().unwrap().unwrap());
    }
    assert_eq!(drained.outcomes_of(job.id).last(), Some(&Retried), "{:?}", job.note);
    Err(job.note.unwrap())
}

#[track_caller]
fn assert_has_no_child(result: Result<Vec<Value>, String>) {
    let error = result.unwrap_err();
    assert!(error.contains("\"pictures\"") && error.contains("make this list in a step"), "{error}");
}

#[test]
fn a_list_that_has_lost_a_task_or_its_order_gets_the_results_of_its_tasks() {
    for site in sites::<()>() {
        for album in [Album::Results, Album::OrCancel, Album::FirstOf] {
            let job = begin(&site, album, pictures([1, 2, 3]));
            assert_eq!(replay(&site, job, pictures([2, 3])), ids([2, 3]), "{album:?}");
            let job = begin(&site, album, pictures([1, 2, 3]));
            assert_eq!(replay(&site, job, pictures([3, 1, 2])), ids([3, 1, 2]), "{album:?}");
        }
    }
}

#[test]
fn a_task_without_a_child_fails_the_run_until_the_list_is_right_again() {
    for site in sites::<()>() {
        for album in [Album::Results, Album::OrCancel, Album::FirstOf] {
            let job = begin(&site, album, pictures([1, 2, 3]));
            assert_has_no_child(replay(&site, job, pictures([2, 3, 4])));
            assert_has_no_child(replay(&site, job, pictures([1, 2, 3, 4])));
            assert_has_no_child(replay(&site, job, pictures([1, 1])));
            assert_eq!(replay(&site, job, pictures([1, 2, 3])), ids([1, 2, 3]));
        }
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs WHERE kind = 'thumbnail'"), 9);
    }
}

#[test]
fn a_list_from_a_step_is_the_same_in_each_run() {
    for site in sites::<()>() {
        let job = begin(&site, Album::FromStep, pictures([1, 2, 1]));
        assert_eq!(replay(&site, job, pictures([4])), ids([1, 2, 1]));
    }
}

#[test]
fn the_dead_child_of_a_task_that_has_left_the_list_does_not_kill_the_parent() {
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, pictures([13, 2, 3]));
        assert_eq!(replay(&site, job, pictures([2, 3])), ids([2, 3]));
    }
}

#[test]
fn equal_tasks_in_other_lanes_have_their_own_children() {
    for site in sites::<()>() {
        let job = begin(&site, Album::InLanes, pictures([7, 7, 7]));
        assert_eq!(replay(&site, job, pictures([7, 7])), Ok(vec![json!("3"), json!("2")]));
    }
}

#[test]
fn the_erasure_of_a_child_takes_the_fingerprints_out_of_its_completed_parent() {
    for site in sites::<()>() {
        let job = begin(&site, Album::InLanes, pictures([7, 7, 7]));
        replay(&site, job, pictures([7])).unwrap();
        let entries = || site.value::<i64>("SELECT count(*) FROM journal WHERE note ^@ 'pictures (tasks'");
        assert_eq!(entries(), 1);
        assert!(ask!(site, erase_lane("1")).unwrap().is_complete());
        assert_eq!(entries(), 0);
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct Scaled {
    width: u32,
    id: u32,
}

fn scaled<const N: usize>(ids: [u32; N]) -> Vec<Thumbnail<Scaled>> {
    tasks(ids.map(|id| Scaled { width: 80 + id, id }))
}

#[test]
fn deleted_children_are_paired_even_if_their_type_has_gained_a_field() {
    for site in sites::<()>() {
        let job = begin(&site, Album::ThenSleeps, pictures([1, 2, 3]));
        let drained = drain!(site, List(pictures([3, 2, 1]), Vec::new()), .register::<Album>());
        assert_eq!(drained.outcomes_of(job), [Paused]);
        for child in site.queue.jobs(JobFilter::new().parent(job)).unwrap().jobs {
            site.queue.delete(child.id).unwrap();
        }
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs"), 1);
        assert_has_no_child(replay(&site, job, scaled([2, 3, 4])));
        assert_eq!(replay(&site, job, scaled([2, 3])), ids([2, 3]));
    }
}

#[test]
fn a_new_field_at_any_depth_breaks_no_waiting_parent() {
    #[derive(Clone, Serialize, Deserialize)]
    struct Flat<T> {
        #[serde(flatten)]
        inner: T,
    }
    #[derive(Clone, Serialize, Deserialize)]
    enum Deep<T> {
        Pages { pages: Vec<Option<T>> },
    }
    let flat = |id| Flat { inner: Picture { id } };
    let deep = |id| Deep::Pages { pages: vec![None, Some(Picture { id })] };
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, tasks([1, 2, 3].map(flat)));
        let grown = tasks([3, 2].map(|id| Flat { inner: Scaled { width: id, id } }));
        assert_eq!(replay(&site, job, grown), ids([3, 2]));

        let job = begin(&site, Album::Results, tasks([1, 2, 3].map(deep)));
        let grown = tasks([Deep::Pages { pages: vec![None, Some(Scaled { width: 9, id: 2 })] }]);
        assert_eq!(replay(&site, job, grown), Ok(vec![json!(deep(2))]));
    }
}

#[test]
fn a_task_with_one_unnamed_field_may_gain_a_second_one() {
    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "thumbnail", result = Value)]
    struct Wider(Picture, u32);

    for site in sites::<()>() {
        let job = begin(&site, Album::Results, pictures([1, 2]));
        assert_eq!(replay(&site, job, vec![Wider(Picture { id: 2 }, 80)]), ids([2]));
    }
}

#[test]
fn a_type_that_has_lost_a_field_is_paired_while_its_list_is_the_same() {
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, scaled([1, 2, 3]));
        assert_has_no_child(replay(&site, job, pictures([2, 3, 4])));
        assert_has_no_child(replay(&site, job, pictures([2, 1, 3])));
        let results = Vec::from_iter(scaled([1, 2, 3]).iter().map(|task| json!(task)));
        assert_eq!(replay(&site, job, pictures([1, 2, 3])), Ok(results));
    }
}

#[test]
fn the_order_of_sets_and_maps_does_not_count() {
    let task = |first: u32| {
        let keys = || first..first + 50;
        (HashSet::<u32>::from_iter(keys()), HashMap::<u32, u32>::from_iter(keys().zip(0..)))
    };
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, tasks([task(1), task(2)]));
        let results = replay(&site, job, tasks([task(2), task(1)])).unwrap();
        let has_one = Vec::from_iter(results.iter().map(|it| it.pointer("/1/1").is_some()));
        assert_eq!(has_one, [false, true]);
    }
}

#[test]
fn tasks_that_only_look_alike_are_not_paired() {
    #[derive(Clone, Serialize, Deserialize)]
    struct Optional {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        crop: Option<u32>,
    }
    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "watermark", result = Value)]
    struct Watermark(Picture);

    fn differ<T: Child, U: Child>(site: &Site, stored: Vec<T>, other: Vec<U>) {
        let job = begin(site, Album::Results, stored);
        assert_has_no_child(replay(site, job, other));
        site.queue.cancel(job).unwrap();
    }
    let site = &Site::of(false);
    differ(site, tasks([(100, 200)]), tasks([(200, 100)]));
    differ(site, tasks([vec![1, 2]]), tasks([vec![2, 1]]));
    differ(site, tasks([Optional { crop: None }]), tasks([Optional { crop: Some(1) }]));
    differ(site, tasks([BTreeMap::from([(1, 1)])]), tasks([BTreeMap::from([(1, 1), (2, 2)])]));
    differ(site, pictures([1]), vec![Watermark(Picture { id: 1 })]);
}

#[test]
fn a_renamed_kind_finds_its_children() {
    #[derive(Clone, Serialize, Deserialize, Task)]
    #[task(kind = "preview", formerly = ["thumbnail"], result = Value)]
    struct Preview(Picture);

    for site in sites::<()>() {
        let job = begin(&site, Album::Results, pictures([1, 2]));
        assert_eq!(replay(&site, job, vec![Preview(Picture { id: 2 })]), ids([2]));
    }
}

#[test]
fn children_without_fingerprints_are_paired_by_position_if_their_number_is_right() {
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, pictures([1, 2, 3]));
        site.sql("DELETE FROM journal WHERE part_of = 'pictures'");
        assert_has_no_child(replay(&site, job, pictures([2, 3])));
        assert_eq!(replay(&site, job, scaled([1, 2, 3])), ids([1, 2, 3]));
    }
}

#[test]
fn a_requeue_from_the_step_enqueues_the_new_list() {
    for site in sites::<()>() {
        let job = begin(&site, Album::Results, pictures([1, 13]));
        let drained = drain!(site, List(pictures([1, 13]), Vec::new()), .register::<Album>());
        assert_eq!(drained.outcomes_of(job), [Dead]);
        let from_step = venturi::RequeueOptions::new().from_step("pictures");
        site.queue.requeue_workflow(job, from_step).unwrap();
        drain!(site, List(pictures([4, 5]), Vec::new()), .register::<Album>());
        run_children(&site);
        assert_eq!(replay(&site, job, pictures([5, 4])), ids([5, 4]));
    }
}
