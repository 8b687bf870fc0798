//! `null` and `{}` are the same for a task without required fields.

use serde::{Deserialize, Serialize};
use venturi::admin::JournalEvent::{Completed, Retried};
use venturi::{Context, RawJob, Task, r#async, blocking};

use crate::features::site::sites;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "unit")]
struct Unit;

#[derive(Debug, PartialEq, Serialize, Deserialize, Task)]
#[task(kind = "optional")]
struct Optional {
    #[serde(default)]
    is_deep: bool,
    only: Option<String>,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "required")]
struct Required {
    id: u32,
}

#[test]
fn a_task_without_required_fields_reads_both() {
    for site in sites::<()>() {
        let cases = [
            ("unit", "{}", Completed),
            ("unit", "{ \n}", Completed),
            ("optional", "null", Completed),
            ("required", "null", Retried),
            // The field may ask for something that this code would not do.
            ("unit", r#"{"is_deep": true}"#, Retried),
        ];
        let enqueue = |kind, json| site.queue.enqueue_raw(RawJob::new(kind, json).unwrap()).unwrap().id;
        let jobs = cases.map(|(kind, json, _)| enqueue(kind, json));
        let database = site.schema.database();
        let drained = if site.is_async() {
            let worker = r#async::Worker::recommended(()).database(database).register_fn(async |_: Unit| {});
            let worker = worker.register_fn(async |_: Optional| {}).register_fn(async |_: Required| {});
            futures_lite::future::block_on(worker.build().unwrap().drain()).unwrap()
        } else {
            let worker = blocking::Worker::recommended(()).database(database).register_fn(|_: Unit| {});
            let worker = worker.register_fn(|_: Optional| {}).register_fn(|_: Required, _: &mut Context| {});
            worker.build().unwrap().drain().unwrap()
        };
        assert_eq!(jobs.map(|job| drained.outcomes_of(job)), cases.map(|(.., outcome)| vec![outcome]));

        let [unit, _, optional, ..] = jobs.map(|job| site.job(job));
        assert!(unit.payload::<Unit>().is_ok());
        assert_eq!(optional.payload::<Optional>().unwrap(), Optional { is_deep: false, only: None });
    }
}
