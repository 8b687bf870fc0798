use std::panic::panic_any;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::*;
use crate::handler::cancellation::CancellationToken;
use crate::handler::context::Context;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::report::ReportGuard;
use crate::job::id::RunId;
use crate::job::task::{Priority, Task};

/// A task that does what its payload says.
#[derive(Serialize, Deserialize)]
enum Script {
    Complete,
    Pause,
    Fail,
    Panic,
    /// With a payload that is not text.
    PanicWithNumber,
    /// With a payload that panics when it is dropped.
    PanicWithBomb,
    /// The task itself panics when it is dropped.
    DropBomb,
    /// The handler panics, and so does the task when it is dropped.
    PanicAndDropBomb,
    /// The carry panics when it is dropped.
    CarryBomb,
    /// The handler panics, and so does the carry when it is dropped.
    PanicAndCarryBomb,
    /// The carry panics when it is written.
    Unwritable,
}

#[derive(Default, Serialize, Deserialize)]
struct ScriptCarry {
    count: u32,
    #[serde(skip)]
    armed: bool,
    #[serde(serialize_with = "refuse_if_set")]
    unwritable: bool,
}

fn refuse_if_set<S: serde::Serializer>(set: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    assert!(!set, "the carry cannot be written");
    serializer.serialize_bool(*set)
}

impl Drop for ScriptCarry {
    fn drop(&mut self) {
        assert!(!self.armed, "the carry was dropped");
    }
}

struct PanicPayload;

impl Drop for PanicPayload {
    fn drop(&mut self) {
        panic_any(Self);
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        assert!(!matches!(self, Self::DropBomb | Self::PanicAndDropBomb), "the task was dropped");
    }
}

impl Task for Script {
    const KIND: &'static str = "script";
    type Carry = ScriptCarry;
}

impl BlockingHandler<()> for Script {
    fn handle(&self, context: &mut Context<ScriptCarry>, _: &()) -> Result<Outcome, TaskError> {
        let carry = context.carry_mut();
        carry.count += 1;
        match self {
            Self::Complete | Self::DropBomb => Ok(Outcome::completed_with("done")),
            Self::Pause => Ok(Outcome::pause_in(Duration::from_secs(1))),
            Self::Fail => Err("no luck".into()),
            Self::Panic | Self::PanicAndDropBomb => panic!("in the handler"),
            Self::PanicWithNumber => panic_any(7),
            Self::PanicWithBomb => panic_any(PanicPayload),
            Self::CarryBomb | Self::PanicAndCarryBomb => {
                carry.armed = true;
                assert!(!matches!(self, Self::PanicAndCarryBomb), "in the handler");
                Ok(Outcome::completed())
            }
            Self::Unwritable => {
                carry.unwritable = true;
                Ok(Outcome::pause_in(Duration::from_secs(1)))
            }
        }
    }
}

fn json(text: &str) -> Box<RawValue> {
    RawValue::from_string(text.to_owned()).unwrap()
}

fn report_of(payload: &str, carry: Option<&str>) -> RunReport {
    let job = ClaimedJob {
        suspect: false,
        has_key: false,
        fills_limit: false,
        expired: false,
        needs_record: false,
        slot_wait: Duration::ZERO,
        batch_limit: None,
        id: RunId { job: 1, run: 1 },
        kind: "script".to_owned(),
        priority: Priority::Normal,
        created_at: UNIX_EPOCH,
        visible_at: UNIX_EPOCH,
        claimed_at: UNIX_EPOCH,
        lane: None,
        trace: None,
        failure_count: 0,
        parent: None,
        payload: json(payload),
        carry: carry.map(json),
    };
    let (token, report_guard) = (CancellationToken::new(), ReportGuard::new(|_| ()));
    let BlockingRunner::Job(run) = BlockingRunner::of_jobs::<Script>() else { panic!("it runs single jobs") };
    run(
        &job,
        WorkerHandle {
            token,
            send_request: Arc::new(|_, _| {}),
            report_guard,
            info: crate::handler::context::WorkerInfo::for_tests(),
            stopwatch: crate::threads::inbox::stopwatch(),
        },
        &(),
    )
}

fn end_of(script: &str) -> RunEnd {
    report_of(&format!("{script:?}"), None).end.without_location()
}

fn panicked(text: &str) -> RunEnd {
    RunEnd::Panicked(format!("panicked: {text}"))
}

#[test]
fn what_the_handler_returns_is_reported() {
    assert_eq!(end_of("Complete"), RunEnd::Completed { note: Some("done".to_owned()) });
    assert_eq!(end_of("Fail"), RunEnd::Failed { message: "no luck".to_owned(), permanent: false });
    let paused = report_of("\"Pause\"", Some("{\"count\": 4, \"unwritable\": false}"));
    assert_eq!(paused.end, RunEnd::Paused { resume_in: Duration::from_secs(1), note: None });
    assert_eq!(paused.carry.unwrap().get(), "{\"count\":5,\"unwritable\":false}");
}

#[test]
fn a_job_that_cannot_be_decoded_is_reported_and_not_run() {
    assert!(matches!(end_of("Sing"), RunEnd::Undecodable(text) if text.starts_with("cannot decode the payload")));
    let carry = report_of("\"Panic\"", Some("[]")).end;
    assert!(matches!(carry, RunEnd::Undecodable(text) if text.starts_with("cannot decode the carry")));
}

#[test]
fn a_panic_of_the_handler_is_reported_whatever_its_payload() {
    assert_eq!(end_of("Panic"), panicked("in the handler"));
    assert_eq!(end_of("PanicWithNumber"), panicked("a value that is not text"));
    assert_eq!(end_of("PanicWithBomb"), panicked("a value that is not text"));
}

#[test]
fn a_panic_while_task_or_carry_is_dropped_is_reported() {
    assert_eq!(end_of("DropBomb"), panicked("the task was dropped"));
    assert_eq!(end_of("CarryBomb"), panicked("the carry was dropped"));
}

#[test]
fn a_panic_while_the_carry_is_written_is_reported() {
    assert_eq!(end_of("Unwritable"), panicked("the carry cannot be written"));
}

#[test]
fn a_panic_while_dropping_after_a_panic_does_not_end_the_process_and_the_first_one_is_told() {
    assert_eq!(end_of("PanicAndDropBomb"), panicked("in the handler"));
    assert_eq!(end_of("PanicAndCarryBomb"), panicked("in the handler"));
}
