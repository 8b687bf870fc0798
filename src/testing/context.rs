//! A context without a worker or a server, for tests that call a handler.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::connection::database::{DEFAULT_SCHEMA, SchemaName};
use crate::driver::thread::wall;
use crate::error::{Error, ErrorKind};
use crate::handler::cancellation::CancellationToken;
use crate::handler::context::{Context, WorkerHandle, WorkerInfo};
use crate::handler::queries::steps::StepAnswer;
use crate::handler::report::ReportGuard;
use crate::handler::request::{HandlerRequest, StoreStep, Verdict};
use crate::job::claimed::{JobFacts, task_hash};
use crate::job::id::RunId;
use crate::job::task::{Priority, Task};
use crate::threads::inbox::stopwatch;

/// A context for the first run of a job of this task. With it, a unit test can call a handler, and needs no server.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// use venturi::blocking::prelude::*;
///
/// #[derive(Serialize, Deserialize, Task)]
/// #[task(kind = "import", carry = u32)]
/// struct Import {
///     pages: u32,
/// }
///
/// fn import(import: Import, context: &mut Context<u32>) -> anyhow::Result<()> {
///     *context.carry_mut() = import.pages;
///     Ok(context.checkpoint().wait()?)
/// }
///
/// let mut context = venturi::testing::context::<Import>();
/// import(Import { pages: 3 }, &mut context)?;
/// assert_eq!(*context.carry(), 3);
/// # anyhow::Ok(())
/// ```
///
/// Steps do their work, and nothing is stored. The first wait returns an error for which
/// [`is_wait`](crate::TaskError::is_wait) is true. `context.token().cancel()` asks the handler to stop.
///
/// Children, and steps or completions in your transaction, fail because there is no job. Test those, and replays, with a
/// [`TestSchema`](super::TestSchema) and `drain`.
#[must_use]
pub fn context<T: Task>() -> Context<T::Carry> {
    let now = wall();
    Context::new(facts(T::KIND, T::LOSSY, now), worker(now), T::Carry::default())
}

fn facts(kind: &'static str, is_lossy: bool, now: SystemTime) -> JobFacts {
    JobFacts {
        // No stored job has this ID, so a statement in the handler's transaction can't change one.
        id: RunId { job: 0, run: 1 },
        kind,
        priority: Priority::Normal,
        created_at: now,
        visible_at: now,
        claimed_at: now,
        slot_wait: Duration::ZERO,
        failure_count: 0,
        trace: None,
        lane: None,
        parent: None,
        has_carry: false,
        is_lossy,
        task_hash: task_hash(kind, "null"),
    }
}

fn worker(now: SystemTime) -> WorkerHandle {
    WorkerHandle {
        token: CancellationToken::new(),
        send_request: Arc::new(move |_, request| answer(request, now)),
        report_guard: ReportGuard::new(drop),
        info: WorkerInfo::without_worker(&SchemaName::known(DEFAULT_SCHEMA)),
        stopwatch: stopwatch(),
    }
}

/// Answers as a server would that has nothing stored for the job, and accepts each write.
fn answer(request: HandlerRequest, now: SystemTime) {
    let no_children = || {
        let what = "a context of `testing::context` has no job that could have children; use `TestSchema` and `drain`";
        Error::new(ErrorKind::Config, what)
    };
    match request {
        HandlerRequest::Checkpoint { sender, .. } | HandlerRequest::Cancel { sender, .. } => sender.send(Ok(())),
        HandlerRequest::History { sender, .. } => sender.send(Ok(Vec::new())),
        HandlerRequest::FlushOutput(sender) => sender.send(Ok(Vec::new())),
        HandlerRequest::Steps(sender) | HandlerRequest::Signals { sender, .. } => sender.send(Ok(Vec::new())),
        HandlerRequest::FindSteps(_, sender) => sender.send(Ok(Vec::new())),
        HandlerRequest::CheckClaim { sender, .. } => sender.send(Ok(Verdict::Begin(now))),
        HandlerRequest::StoreStep(StoreStep { sender, .. }) => sender.send(Ok(StepAnswer::Stored)),
        HandlerRequest::StoreChildren { sender, .. } => sender.send(Err(no_children())),
        HandlerRequest::Children { sender, .. } => sender.send(Err(no_children())),
        HandlerRequest::CoolDown(_)
        | HandlerRequest::Output(_)
        | HandlerRequest::HasNoLane
        | HandlerRequest::Progressed
        | HandlerRequest::InTransaction(_) => {}
    }
}
