//! A value with a type is stored only if that type reads it back as it was.

use std::collections::{HashMap, HashSet};

use venturi::{Merge, Pending, Schedule};

use super::*;

/// A `Part` is read back as a `Whole`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Refund {
    Whole { order: u32 },
    Part { order: u32, cents: u32 },
}

const PART: Refund = Refund::Part { order: 7, cents: 4_711 };

/// It can't be read back without tags.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Tags {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
enum Data {
    #[default]
    Nothing,
    Refund(Refund),
    Tags(Tags),
    /// It is read back as 0, which has the same length as 7.
    Forgotten {
        #[serde(skip_deserializing)]
        digit: u8,
    },
    Deep(serde_json::Value),
    Panics(#[serde(deserialize_with = "panics")] u8),
    Text(String),
    Unordered(HashSet<u32>, HashMap<String, HashSet<u32>>),
}

fn panics<'de, D: serde::Deserializer<'de>>(_: D) -> Result<u8, D::Error> {
    panic!("not implemented")
}

/// Values that can't be stored, each with a part of its error.
fn unreadable() -> [(Data, &'static str); 5] {
    let deep = (0..200).fold(serde_json::Value::Null, |inner, _| vec![inner].into());
    [
        (Data::Refund(PART), "read back as another value"),
        (Data::Forgotten { digit: 7 }, "read back as another value"),
        (Data::Tags(Tags { tags: Vec::new() }), "missing field `tags`"),
        (Data::Deep(deep), "recursion limit"),
        (Data::Panics(1), "its type panicked: not implemented"),
    ]
}

fn unordered() -> Data {
    let set = || HashSet::from_iter(0..50);
    Data::Unordered(set(), (0..50).map(|key| (key.to_string(), set())).collect())
}

#[derive(Clone, Debug, Serialize, Deserialize, Task)]
#[task(kind = "plain")]
struct Plain(Data);

#[test]
fn a_task_that_is_not_read_back_is_refused_on_each_way_in() {
    for site in sites::<()>() {
        let mut client = site.client();
        for (data, says) in unreadable() {
            let task = Plain(data);
            assert_refused(ask!(site, enqueue(&task)), says);
            assert_refused(ask!(site, enqueue(Submit::new(&task).dedup_key("key"))), says);
            assert_refused(ask!(site, enqueue_many([&task])), says);
            assert_refused(Submit::new(&task).prepare(), says);
            let unique = || Submit::new(&task).once_until_ended("key");
            assert_refused(ask!(site, push_or_start(unique(), "message", &1, None)), says);
            let schedule = Schedule::every("daily", DAY).unwrap().of(&task);
            assert_refused(ask!(site, set_schedule(&schedule)), says);

            let mut transaction = client.transaction().unwrap();
            assert_refused(site.queue.enqueue_with(&mut transaction, &task), says);
            transaction.commit().unwrap();
        }
        assert_eq!(site.value::<i64>("SELECT count(*) FROM jobs"), 0);
        let error = ask!(site, enqueue(Plain(Data::Refund(PART)))).unwrap_err();
        assert!(!format!("{error:?}").contains("4711"), "an error quotes no value: {error:?}");
    }
}

#[test]
fn a_task_is_refused_if_it_is_read_back_as_another_variant_with_the_same_json() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "purge")]
    #[serde(untagged)]
    enum Purge {
        User(u32),
        Post(u32),
    }

    assert_refused(Submit::new(Purge::Post(7)).prepare(), "read back as another value");
    Submit::new(Purge::User(7)).prepare().unwrap();
}

#[test]
fn the_order_of_sets_and_maps_is_no_difference() {
    for site in sites::<()>() {
        assert_eq!(ask!(site, enqueue_many(vec![Plain(unordered()); 5])).unwrap().len(), 5);
    }
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "lossy", lossy, carry = Data, result = Data)]
struct Lossy(Data);

handlers!([] Lossy, |task, context, data: Data| {
    wait!(context.step("fetch", work!(Ok(data.clone()))))?;
    context.set_result(task, data)?;
    *context.carry_mut() = data.clone();
    Ok(Outcome::pause_in(DAY))
});

#[test]
fn the_values_of_a_lossy_kind_may_differ_but_have_to_decode() {
    for site in sites::<()>() {
        let job = ask!(site, enqueue(Lossy(Data::Refund(PART)))).unwrap().id;
        assert_eq!(drain!(site, Data::Refund(PART), .register::<Lossy>()).outcomes_of(job), [Paused]);
        assert_refused(ask!(site, enqueue(Lossy(Data::Tags(Tags { tags: Vec::new() })))), "missing field");
    }
}

/// Its merge returns the values that it has beside its payload.
#[derive(Serialize, Deserialize)]
struct Merging {
    stored: Data,
    #[serde(skip)]
    merged: (Data, Data),
}

impl Task for Merging {
    const KIND: &'static str = "merging";
    type Carry = Data;

    fn merge(&self, _: &Pending<Self>) -> Merge<Self> {
        let (stored, carry) = self.merged.clone();
        Merge::With { task: Self { stored, merged: Default::default() }, carry: Some(carry) }
    }
}

#[test]
fn a_merge_that_is_not_read_back_leaves_the_pending_job_as_it_was() {
    let task = |merged| Submit::new(Merging { stored: Data::Nothing, merged }).dedup_key("key");
    for site in sites::<()>() {
        ask!(site, enqueue(task(Default::default()))).unwrap();
        for (data, says) in unreadable() {
            assert_refused(ask!(site, enqueue(task((data.clone(), Data::Nothing)))), says);
            assert_refused(ask!(site, enqueue(task((Data::Nothing, data)))), says);
        }
        let large = Data::Text("x".repeat(16_000_000));
        assert_refused(ask!(site, enqueue(task((Data::Nothing, large)))), "the limit is 16000000");
        let stored = site.value::<String>("SELECT concat(payload, carry) FROM jobs");
        assert_eq!(stored, r#"{"stored":"Nothing"}"#);
    }
}

/// Stores its worker's state in this way.
#[derive(Clone, Debug, Serialize, Deserialize, Task)]
#[task(kind = "stores", carry = Data, result = Data)]
enum Stores {
    Pause,
    Failure,
    Checkpoint,
    Result,
    Step,
    Child,
    Successor(Data),
}

handlers!([] Stores, |task, context, data: Data| {
    match task {
        Stores::Pause | Stores::Failure | Stores::Checkpoint => *context.carry_mut() = data.clone(),
        Stores::Result => context.set_result(task, data)?,
        Stores::Step => drop(wait!(context.step("fetch", work!(Ok(data.clone()))))?),
        Stores::Child => drop(wait!(context.children("child", [Plain(data.clone())]))?),
        Stores::Successor(Data::Nothing) => return context.continue_as(&Stores::Successor(data.clone())),
        Stores::Successor(_) => {}
    }
    match task {
        Stores::Pause => return Ok(Outcome::pause_in(DAY)),
        Stores::Failure => return Err(TaskError::retryable("the bank is down").after(DAY)),
        Stores::Checkpoint => context.checkpoint().wait()?,
        _ => {}
    }
    Ok(Outcome::completed())
});

const WAYS: [Stores; 7] = [
    Stores::Pause,
    Stores::Failure,
    Stores::Checkpoint,
    Stores::Result,
    Stores::Step,
    Stores::Child,
    Stores::Successor(Data::Nothing),
];

#[test]
fn a_handler_whose_value_is_not_read_back_makes_its_job_dead_at_once() {
    for site in sites::<()>() {
        for (data, says) in unreadable() {
            let jobs = ask!(site, enqueue_many(WAYS)).unwrap();
            let drained = drain!(site, data, .register::<Stores>());
            for (job, way) in jobs.iter().zip(WAYS) {
                assert_eq!(drained.outcomes_of(job.id), [Dead], "{way:?}: {says}");
                assert_note(&site, job.id, says);
                if let Stores::Failure = way {
                    assert_note(&site, job.id, "the bank is down");
                }
            }
        }
        let left = "SELECT count(*) FROM jobs WHERE status <> 'dead' OR carry IS NOT NULL";
        assert_eq!(site.value::<i64>(left), 0);
    }
}

#[test]
fn a_handler_stores_sets_and_maps_in_each_way() {
    for site in sites::<()>() {
        let jobs = ask!(site, enqueue_many(WAYS)).unwrap();
        let drained = drain!(site, unordered(), .register::<Stores>());
        let outcomes = Vec::from_iter(jobs.iter().flat_map(|job| drained.outcomes_of(job.id)));
        assert_eq!(outcomes, [Paused, Retried, Completed, Completed, Completed, Paused, Completed]);
    }
}

#[test]
fn a_carry_over_its_limit_makes_its_job_dead_at_once() {
    for site in sites::<()>() {
        let job = ask!(site, enqueue(Stores::Pause)).unwrap().id;
        let drained = drain!(site, Data::Text("x".repeat(16_000_000)), .register::<Stores>());
        assert_eq!(drained.outcomes_of(job), [Dead]);
        assert_note(&site, job, "the carry has 16000011 bytes, but the limit is 16000000");
    }
}
