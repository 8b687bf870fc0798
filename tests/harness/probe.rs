//! The tasks of the suite. The payload is a script, and handlers on threads and in futures perform it the same way.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::error::Error as StdError;
use std::fmt;
use std::marker::PhantomData;
use std::panic::panic_any;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde::{Deserialize, Deserializer, Serialize};
use venturi::{
    Answer, Attaches, Backoff, CancellationToken, Context, DedupKey, Error, JournalEntry, Limits, Merge, Outcome,
    Pending, Task, TaskError,
};

#[cfg(not(feature = "blocking"))]
use venturi::r#async::BlockingHandler;
#[cfg(feature = "blocking")]
use venturi::blocking::Handler as BlockingHandler;

use super::effects;
use super::front::Job;
use super::lab::{Charge, Lab, Run, Visit};
use super::purse::{Brittle, Count, DefaultPanics, Purse, Unwritable, Words, WritingPanics};

/// The longest wait of a handler, so that a failing test does not hang.
pub(crate) const LONGEST: Duration = Duration::from_secs(300);

/// The time between two looks at the signal, for a handler that computes.
const ASK_AGAIN: Duration = Duration::from_millis(5);

/// The steps of the first run, the second run and so on. The last entry counts for all later runs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Script {
    pub(crate) tag: String,
    runs: Vec<Vec<Step>>,
    /// Makes the payload longer.
    filler: String,
    #[serde(deserialize_with = "spring")]
    decoding_panics: bool,
    #[serde(default)]
    key: Option<String>,
    /// Merging adds these up.
    #[serde(default)]
    pub(crate) amount: i64,
    #[serde(default)]
    manner: Manner,
}

/// The way in which a task merges into a pending one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Manner {
    /// Like a task without its own `merge`.
    #[default]
    Unsaid,
    Keep,
    Replace,
    Independent,
    /// The pending task with the sum of both amounts.
    Sum,
    /// The same, and a hundred more in the carry.
    SumAndCarry,
    /// Like `SumAndCarry`, but it first waits for the test at this meeting.
    Meet(String),
    Panic,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Step {
    /// Adds to the carry.
    Add(i64),
    Attach(String),
    /// The attachment is refused, and the run goes on.
    AttachTooMuch,
    /// Waits for a gate of the lab and ignores all signals.
    Wait(String),
    /// Waits for the context's signal, like a cooperative handler.
    WaitForSignal,
    /// Checks the context's signal again and again, like a handler that computes.
    AskForSignal,
    /// Stores the carry now, and records the answer.
    Checkpoint,
    /// Asks for the newest entries of the journal, and records them.
    Recall(u32),
    /// Holds the run until the gate opens, even if the handler has ended.
    Hold(String),
    /// Writes an effect and completes the job in an own transaction, and records the answer.
    CompleteIn(Finish),
    /// Keeps its thread busy.
    Block(Duration),
    /// From now on, dropping the task panics.
    DropPanics,
    /// From now on, dropping a value of the handler panics.
    Charge,
    Panic(Blast),
    // These steps end the run. Without one of them the job completes.
    Complete,
    Note(String),
    Fail(String),
    /// Fails with an error that has two sources.
    FailDeep,
    /// Fails with an error that panics when it is dropped.
    FailCharged,
    Permanent(String),
    /// Fails for good, with a text of this many bytes.
    Rant(usize),
    Pause(Duration),
}

/// The end of a handler's transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Finish {
    Commit,
    /// Sends statements until the gate opens, and then commits.
    CommitAfter(String),
    RollBack,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Blast {
    Text,
    Formatted,
    Number,
    /// A panic payload whose own `Drop` panics.
    Bomb,
    /// Panics before the handler has made its future, if this is the first step.
    AtOnce,
}

/// A job of the plain kind that completes.
pub(crate) fn job(tag: impl Into<String>) -> Job {
    let script = Script { tag: tag.into(), ..Script::default() };
    Job {
        kind: Kind::Plain,
        script,
        delay: Duration::ZERO,
        due_at: None,
        priority: None,
        trace: None,
        start_within: None,
        once: None,
        lane: None,
    }
}

impl Job {
    /// Adds the steps of the next run.
    pub(crate) fn run(mut self, steps: impl Into<Vec<Step>>) -> Self {
        self.script.runs.push(steps.into());
        self
    }

    /// Fails this many times, then completes.
    pub(crate) fn failing(self, times: usize) -> Self {
        (0..times).fold(self, |job, _| job.run([Step::Fail("not yet".to_owned())])).run([Step::Complete])
    }

    /// Waits for the gate in every run.
    pub(crate) fn waiting(self, gate: &str) -> Self {
        self.run([Step::Wait(gate.to_owned())])
    }

    pub(crate) fn with_filler(mut self, bytes: usize) -> Self {
        self.script.filler = "x".repeat(bytes);
        self
    }

    /// Has a dedup key and an amount of 1, and merges in this way.
    pub(crate) fn keyed(mut self, key: impl Into<String>, manner: Manner) -> Self {
        self.script.key = Some(key.into());
        self.script.manner = manner;
        self.amount(1)
    }

    pub(crate) fn amount(mut self, amount: i64) -> Self {
        self.script.amount = amount;
        self
    }
}

impl Script {
    fn steps(&self, run: u32) -> &[Step] {
        let nth = usize::try_from(run).unwrap_or(1).saturating_sub(1);
        self.runs.get(nth).or(self.runs.last()).map_or(&[], Vec::as_slice)
    }
}

fn spring<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    let panics = bool::deserialize(deserializer)?;
    assert!(!panics, "decoding sprang the trap");
    Ok(panics)
}

/// The differences between the kinds.
pub(crate) trait Breed: Send + Sync + 'static {
    const KIND: &'static str;
    const FORMERLY: &'static [&'static str] = &[];
    type Purse: Purse;

    fn lease() -> Option<Duration> {
        None
    }

    fn timeout() -> Option<Duration> {
        None
    }

    fn backoff() -> Option<Backoff> {
        None
    }

    fn limits() -> Limits {
        Limits::none()
    }
}

/// Declares the kinds with their own settings, and an enum with their names for code that cannot use types.
macro_rules! breeds {
    ($($(#[$doc:meta])* $name:ident = $kind:literal, $purse:ty $(, $item:item)*;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub(crate) enum Kind { $($name,)* }

        impl Kind {
            pub(crate) fn name(self) -> &'static str {
                match self { $(Self::$name => $kind,)* }
            }
        }

        $(
            $(#[$doc])*
            #[derive(Debug)]
            pub(crate) struct $name;

            impl Breed for $name {
                const KIND: &'static str = $kind;
                type Purse = $purse;
                $($item)*
            }
        )*
    };
}

breeds! {
    Plain = "plain", Count;
    Other = "other", Count;
    Third = "third", Count;
    /// The same kind as `Plain`.
    Twin = "plain", Count;
    /// The kinds `Other` and `Third` under a new name.
    Renamed = "renamed", Count, const FORMERLY: &'static [&'static str] = &["other", "third"];;
    Verbose = "verbose", Words;
    Day = "day", Count, fn lease() -> Option<Duration> { Some(Duration::from_secs(86_400)) };
    Brisk = "brisk", Count, fn timeout() -> Option<Duration> { Some(Duration::from_millis(300)) };
    Steady = "steady", Count, fn backoff() -> Option<Backoff> {
        Some(Backoff::new(Duration::from_millis(700), Duration::from_millis(700)))
    };
    Orderly = "orderly", Count, fn limits() -> Limits { Limits::none().ordered() };
    /// `Orderly` in an earlier version of the application.
    Unordered = "orderly", Count;
    Moody = "moody", Count, fn lease() -> Option<Duration> { panic!("no lease today") };
    NoDefault = "no_default", DefaultPanics;
    NoWriting = "no_writing", Unwritable;
    Stubborn = "stubborn", WritingPanics;
    Fragile = "fragile", Brittle;
    /// This looks like SQL, and like the placeholders in the text of statements.
    Sharp = r#"'; DROP SCHEMA "{schema}" CASCADE; -- $1 \ % "#, Count;
}

/// Runs the code with the type of the kind's task.
macro_rules! for_kind {
    (@ $task:ident, $breed:ident, $body:expr) => {{
        type $task = $crate::harness::probe::Probe<$crate::harness::probe::$breed>;
        $body
    }};
    ($value:expr, $task:ident => $body:expr) => {
        match $value {
            $crate::harness::probe::Kind::Plain => $crate::harness::probe::for_kind!(@ $task, Plain, $body),
            $crate::harness::probe::Kind::Other => $crate::harness::probe::for_kind!(@ $task, Other, $body),
            $crate::harness::probe::Kind::Third => $crate::harness::probe::for_kind!(@ $task, Third, $body),
            $crate::harness::probe::Kind::Twin => $crate::harness::probe::for_kind!(@ $task, Twin, $body),
            $crate::harness::probe::Kind::Renamed => $crate::harness::probe::for_kind!(@ $task, Renamed, $body),
            $crate::harness::probe::Kind::Verbose => $crate::harness::probe::for_kind!(@ $task, Verbose, $body),
            $crate::harness::probe::Kind::Day => $crate::harness::probe::for_kind!(@ $task, Day, $body),
            $crate::harness::probe::Kind::Brisk => $crate::harness::probe::for_kind!(@ $task, Brisk, $body),
            $crate::harness::probe::Kind::Steady => $crate::harness::probe::for_kind!(@ $task, Steady, $body),
            $crate::harness::probe::Kind::Orderly => $crate::harness::probe::for_kind!(@ $task, Orderly, $body),
            $crate::harness::probe::Kind::Unordered => $crate::harness::probe::for_kind!(@ $task, Unordered, $body),
            $crate::harness::probe::Kind::Moody => $crate::harness::probe::for_kind!(@ $task, Moody, $body),
            $crate::harness::probe::Kind::NoDefault => $crate::harness::probe::for_kind!(@ $task, NoDefault, $body),
            $crate::harness::probe::Kind::NoWriting => $crate::harness::probe::for_kind!(@ $task, NoWriting, $body),
            $crate::harness::probe::Kind::Stubborn => $crate::harness::probe::for_kind!(@ $task, Stubborn, $body),
            $crate::harness::probe::Kind::Sharp => $crate::harness::probe::for_kind!(@ $task, Sharp, $body),
            $crate::harness::probe::Kind::Fragile => $crate::harness::probe::for_kind!(@ $task, Fragile, $body),
        }
    };
}
pub(crate) use for_kind;

/// The task of a kind, with a script as its payload.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub(crate) struct Probe<B: Breed> {
    script: Script,
    #[serde(skip)]
    drop_panics: AtomicBool,
    #[serde(skip)]
    breed: PhantomData<fn() -> B>,
}

impl<B: Breed> From<Script> for Probe<B> {
    fn from(script: Script) -> Self {
        Self { script, drop_panics: AtomicBool::new(false), breed: PhantomData }
    }
}

impl<B: Breed> Attaches for Probe<B> {
    type Attachment = Option<String>;
}

impl<B: Breed> Task for Probe<B> {
    const KIND: &'static str = B::KIND;
    const FORMERLY: &'static [&'static str] = B::FORMERLY;
    type Carry = B::Purse;

    fn dedup_key(&self) -> Option<DedupKey> {
        self.script.key.as_deref().map(DedupKey::from)
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        let sum = || {
            let amount = pending.task.script.amount + self.script.amount;
            Self::from(Script { amount, ..pending.task.script.clone() })
        };
        match &self.script.manner {
            Manner::Unsaid => Merge::default(),
            Manner::Keep => Merge::Keep,
            Manner::Replace => Merge::Replace,
            Manner::Independent => Merge::Independent,
            Manner::Sum => Merge::with(sum()),
            Manner::SumAndCarry => Merge::With { task: sum(), carry: Some(with_a_hundred_more(&pending.carry)) },
            Manner::Meet(name) => {
                meeting(name).hold();
                Merge::With { task: sum(), carry: Some(with_a_hundred_more(&pending.carry)) }
            }
            Manner::Panic => panic!("no way to merge"),
        }
    }

    fn lease() -> Option<Duration> {
        B::lease()
    }

    fn timeout() -> Option<Duration> {
        B::timeout()
    }

    fn backoff() -> Option<Backoff> {
        B::backoff()
    }

    fn limits() -> Limits {
        B::limits()
    }
}

impl<B: Breed> Drop for Probe<B> {
    fn drop(&mut self) {
        assert!(!self.drop_panics.load(Ordering::Relaxed), "dropping the task");
    }
}

fn with_a_hundred_more<P: Purse>(carry: &P) -> P {
    let mut purse = P::default();
    purse.add(carry.total() + 100);
    purse
}

/// A merge cannot reach the lab, so it meets the waiting test here.
#[derive(Clone, Default)]
pub(crate) struct Meeting {
    pub(crate) begun: CancellationToken,
    pub(crate) go_on: CancellationToken,
}

impl Meeting {
    fn hold(&self) {
        self.begun.cancel();
        self.go_on.wait_timeout(LONGEST);
    }
}

/// The meeting with this name, which must be unique in this program.
pub(crate) fn meeting(name: &str) -> Meeting {
    static ALL: Mutex<BTreeMap<String, Meeting>> = Mutex::new(BTreeMap::new());
    ALL.lock().expect("no thread panics in here").entry(name.to_owned()).or_default().clone()
}

/// The requests of a step to the loop around it. Only these differ between threads and futures.
enum Next {
    GoOn,
    WaitFor(CancellationToken),
    WaitForSignal,
    AskForSignal,
    Stored(Answer<()>),
    Recalled(Answer<Vec<JournalEntry>>),
    Transact(Finish),
    Hold(Charge),
    End(Result<Outcome, TaskError>),
}

impl<B: Breed> Probe<B> {
    /// Records the start, before the future is made.
    fn begin(&self, context: &Context<B::Purse>, lab: &Arc<Lab>) -> Visit {
        let visit = lab.enter(Run {
            tag: self.script.tag.clone(),
            amount: self.script.amount,
            kind: context.kind(),
            job: context.job_id().get(),
            run: context.run_count(),
            failures: context.failure_count(),
            priority: context.priority(),
            created_at: context.created_at(),
            due_at: context.due_at(),
            trace: context.trace().map(str::to_owned),
            carry: context.carry().total(),
            started: Instant::now(),
            end: None,
            cancelled: None,
            answers: Vec::new(),
        });
        if self.script.steps(context.run_count()).first() == Some(&Step::Panic(Blast::AtOnce)) {
            panic!("at once");
        }
        visit
    }

    fn take(&self, step: &Step, context: &mut Context<B::Purse>, lab: &Lab) -> Next {
        match step {
            Step::Add(amount) => context.carry_mut().add(*amount),
            Step::Attach(text) => context.set_attachment(text).expect("a short text can be attached"),
            Step::AttachTooMuch => drop(context.set_attachment(&"x".repeat(65_000)).expect_err("it is too large")),
            Step::Wait(gate) => return Next::WaitFor(lab.gate(gate)),
            Step::WaitForSignal => return Next::WaitForSignal,
            Step::AskForSignal => return Next::AskForSignal,
            Step::Checkpoint => return Next::Stored(context.checkpoint()),
            Step::Recall(most) => return Next::Recalled(context.history(*most)),
            Step::CompleteIn(finish) => return Next::Transact(finish.clone()),
            Step::Hold(gate) => {
                let (hold, gate) = (context.hold(), lab.gate(gate));
                std::thread::spawn(move || {
                    gate.wait_timeout(LONGEST);
                    drop(hold);
                });
            }
            Step::Block(time) => std::thread::sleep(*time),
            Step::Charge => return Next::Hold(Charge(true)),
            Step::DropPanics => self.drop_panics.store(true, Ordering::Relaxed),
            Step::Panic(blast) => blast.go_off(),
            end => return Next::End(end.result()),
        }
        Next::GoOn
    }
}

impl<B: Breed, S: Borrow<Arc<Lab>> + Send + Sync + 'static> BlockingHandler<S> for Probe<B> {
    fn handle(&self, context: &mut Context<B::Purse>, state: &S) -> Result<Outcome, TaskError> {
        let lab = state.borrow();
        let visit = self.begin(context, lab);
        let (mut result, mut held) = (Ok(Outcome::completed()), Vec::new());
        for step in self.script.steps(context.run_count()) {
            match self.take(step, context, lab) {
                Next::GoOn => {}
                Next::Hold(charge) => held.push(charge),
                Next::WaitFor(token) => {
                    token.wait_timeout(LONGEST);
                    visit.cancelled(context.token().reason());
                }
                Next::WaitForSignal => {
                    context.token().wait_timeout(LONGEST);
                    visit.cancelled(context.token().reason());
                }
                Next::AskForSignal => {
                    let begun = Instant::now();
                    while !context.is_cancelled() && begun.elapsed() < LONGEST {
                        std::thread::sleep(ASK_AGAIN);
                    }
                    visit.cancelled(context.token().reason());
                }
                Next::Stored(answer) => visit.answered(stored(answer.wait())),
                Next::Recalled(answer) => visit.answered(recalled(answer.wait())),
                Next::Transact(finish) => visit.answered(effects::on_thread(context, lab, &finish)),
                Next::End(end) => {
                    result = end;
                    break;
                }
            }
        }
        visit.leave();
        result
    }
}

#[cfg(feature = "async")]
impl<B: Breed, S: Borrow<Arc<Lab>> + Send + Sync + 'static> venturi::r#async::Handler<S> for Probe<B> {
    fn handle(
        &self,
        context: &mut Context<B::Purse>,
        state: &S,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send {
        let lab = state.borrow();
        let visit = self.begin(context, lab);
        async move {
            let (mut result, mut held) = (Ok(Outcome::completed()), Vec::new());
            for step in self.script.steps(context.run_count()) {
                match self.take(step, context, lab) {
                    Next::GoOn => {}
                    Next::Hold(charge) => held.push(charge),
                    Next::WaitFor(token) => {
                        let too_long = async { _ = smol::Timer::after(LONGEST).await };
                        futures_lite::future::or(token.cancelled(), too_long).await;
                        visit.cancelled(context.token().reason());
                    }
                    Next::WaitForSignal => {
                        let too_long = async { _ = smol::Timer::after(LONGEST).await };
                        futures_lite::future::or(context.cancelled(), too_long).await;
                        visit.cancelled(context.token().reason());
                    }
                    Next::AskForSignal => {
                        let begun = Instant::now();
                        while !context.is_cancelled() && begun.elapsed() < LONGEST {
                            smol::Timer::after(ASK_AGAIN).await;
                        }
                        visit.cancelled(context.token().reason());
                    }
                    Next::Stored(answer) => visit.answered(stored(answer.await)),
                    Next::Recalled(answer) => visit.answered(recalled(answer.await)),
                    Next::Transact(finish) => visit.answered(effects::in_future(context, lab, &finish).await),
                    Next::End(end) => {
                        result = end;
                        break;
                    }
                }
            }
            visit.leave();
            result
        }
    }
}

pub(crate) fn stored(answer: Result<(), Error>) -> String {
    answer.map_or_else(|error| format!("{:?}", error.kind()), |()| "stored".to_owned())
}

/// Formats entries like `1 Retried no luck, 2 Paused a pause`.
fn recalled(answer: Result<Vec<JournalEntry>, Error>) -> String {
    let line = |entry: &JournalEntry| {
        let note = entry.note.as_deref().unwrap_or("-");
        format!("{} {:?} {note}", entry.run_count, entry.event)
    };
    match answer {
        Ok(entries) => entries.iter().map(line).collect::<Vec<_>>().join(", "),
        Err(error) => format!("{:?}", error.kind()),
    }
}

impl Step {
    fn result(&self) -> Result<Outcome, TaskError> {
        match self {
            Self::Note(text) => Ok(Outcome::completed_with(text)),
            Self::Fail(text) => Err(text.as_str().into()),
            Self::FailCharged => Err(ChargedError(Charge(true)).into()),
            Self::FailDeep => Err(Layer("outer", Some(&Layer("middle", Some(&Layer("innermost", None))))).into()),
            Self::Rant(bytes) => Err(TaskError::permanent("x".repeat(*bytes))),
            Self::Permanent(text) => Err(TaskError::permanent(text.as_str())),
            Self::Pause(time) => Ok(Outcome::Pause { resume_in: *time, note: Some("a pause".to_owned()) }),
            _ => Ok(Outcome::completed()),
        }
    }
}

impl Blast {
    fn go_off(self) {
        match self {
            Self::Text => panic!("a plain text"),
            Self::Formatted => panic!("text number {}", 7),
            Self::Number => panic_any(7_u8),
            Self::Bomb => panic_any(Bomb),
            Self::AtOnce => {}
        }
    }
}

/// Panics when it is dropped, and the new panic contains another such value.
struct Bomb;

impl Drop for Bomb {
    fn drop(&mut self) {
        panic_any(Self);
    }
}

struct ChargedError(Charge);

impl fmt::Debug for ChargedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ChargedError({})", self.0.0)
    }
}

impl fmt::Display for ChargedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("no luck")
    }
}

impl StdError for ChargedError {}

#[derive(Clone, Copy, Debug)]
struct Layer(&'static str, Option<&'static Self>);

impl fmt::Display for Layer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

impl StdError for Layer {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.1.map(|inner| inner as _)
    }
}
