//! A task with all kinds of waits. Its handler is written once for both front-ends.

use std::time::SystemTime;

use venturi::{Attempts, Context, FirstOf};

use super::*;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Flow(pub(super) Vec<Op>);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Op {
    /// A step that notes its name.
    Do(String),
    /// A step whose result has this many bytes.
    Fill(usize),
    /// A step that returns these words.
    Words(Vec<String>),
    Nap(Duration),
    Until(SystemTime),
    /// Waits for a day, and notes what came.
    Await(String),
    /// The same, but it takes any error for a refusal.
    AwaitCarelessly,
    /// Notes how the children have ended.
    Spawn(Vec<Flow>),
    /// Waits for the signals "yes" and "no", these children if there are any, and a day. `true` cancels the losers.
    Race(Vec<Flow>, bool),
    /// A step with so many attempts, which fails until "open" is noted. `true` makes its error permanent.
    Book(u32, bool),
    /// A step with attempts, which waits until "go" is noted and then fails for good.
    Decline,
    /// Notes the bits of this float, and those of the results of steps.
    Values(f64),
    NotANumber,
    /// A step that fails, and whose error is ignored.
    Shrug,
    /// A step in a transaction that is held until "go" is noted.
    Hold,
    /// A step whose transaction is dropped in the first run.
    Forget,
    CompleteIn,
    /// Dies until this was noted.
    DieUntil(String),
    /// Notes this outside of any step.
    Careless(String),
    /// Notes "held", and waits until "go" is noted.
    Stall,
    /// Waits for "approved", and then publishes and sleeps, or refunds. With `true`, its value is an [`Approval`] and no `bool`.
    Approve(bool),
    /// Books each "paid" until this much has come, or none for a day.
    Collect(i32),
    /// Two steps with effects in one transaction, which is rolled back so many times before it is committed.
    Repeat(usize),
    /// A step that is tried until its third call succeeds.
    Insist,
    /// A step with attempts whose permanent error is returned with `??`.
    GiveUp,
    /// Notes the error, if there is one.
    Attach(i32),
    /// Notes each "message" in a step, until none has come for a day or one is 0.
    Chat,
    /// A step whose work waits for the next "message".
    NestedMessage,
    /// Notes the next "message", in a wait of this name.
    Message(String),
    /// Does the step "scan" if the marker of that name says so.
    Scan,
    /// A step with another one in its work.
    Nest,
    /// A step whose work does the step "reserve" in so many runs, and then this step or wait.
    Pay(u32, Capture),
    /// Asks a marker of this name, and does nothing with the answer.
    Mark(String),
    /// Dies if one of its children has not completed.
    Import(Vec<Flow>, bool),
    /// As `Repeat`, and each transaction also attaches its round and completes the job.
    RepeatToTheEnd(usize),
    ContinueAs(Flow),
    /// Notes the next "message", or closes that series after this time.
    LastMessage(String, Duration),
    Emit(String),
    /// Fails in the runs with these numbers.
    FailIn(Vec<u32>),
    /// Fails after a step whose transaction it has rolled back.
    RollBack,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum Capture {
    FailsOnce,
    Sleeps,
}

#[derive(Deserialize)]
struct Approval {
    ok: bool,
}

impl Task for Flow {
    const KIND: &'static str = "flow";
    type Carry = ();
}

fn book(notes: &Notes, is_permanent: bool) -> Result<usize, TaskError> {
    let attempt = notes.note("attempt");
    let error = format!("sold out at note {attempt}");
    notes
        .need("open")
        .map(|()| attempt)
        .map_err(|_| if is_permanent { TaskError::permanent(error) } else { error.into() })
}

fn decline(notes: &Notes) -> Result<(), TaskError> {
    notes.note("held");
    tokio::task::block_in_place(|| notes.wait_for("go"));
    Err(TaskError::permanent("declined"))
}

fn prices() -> anyhow::Result<Vec<f64>> {
    Ok((1..1_000).map(|cents| f64::from(cents) / 100.0 * 1.19).collect())
}

fn race(children: &[Flow], cancels: bool) -> FirstOf<'_, String> {
    let waits = FirstOf::new().timeout(DAY, "late".to_owned());
    let waits = waits.signal("yes", |it: i32| format!("yes {it}")).signal("no", |it: i32| format!("no {it}"));
    let waits = if children.is_empty() { waits } else { waits.children::<Flow, _>("spawn", children, |it| ends(&it)) };
    if cancels { waits.cancel_losers() } else { waits }
}

fn ends(children: &[JobInfo]) -> String {
    children.iter().map(|it| it.status.as_str()).collect::<Vec<_>>().join(" ")
}

/// `$work` makes the work of a step from an expression. `$transaction` makes a transaction, and `$mut` is how it is lent.
macro_rules! handler {
    ($front:ident, [$($async:tt)?], [$($await:tt)*], $work:ident, $transaction:ident, [$($mut:tt)?]) => {
        impl venturi::$front::Handler<&'static Notes> for Flow {
            #[expect(clippy::too_many_lines, reason = "each op has a short arm")]
            $($async)? fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
                use venturi::$front::{CompleteIn, Steps};
                for (line, op) in self.0.iter().enumerate() {
                    let name = &*format!("line {line}");
                    match op {
                        Op::Do(what) => _ = context.step(what, $work!(Ok(notes.note(what))))$($await)*?,
                        Op::Fill(bytes) => _ = context.step(name, $work!(Ok("x".repeat(*bytes))))$($await)*?,
                        Op::Words(words) => assert_eq!(context.step(name, $work!(Ok(words.clone())))$($await)*?, *words),
                        Op::Nap(time) => context.sleep(name, *time)$($await)*?,
                        Op::Until(time) => context.sleep_until(name, *time)$($await)*?,
                        Op::Await(signal) => _ = notes.note(format!("{:?}", context.signal::<i32>(signal, DAY)$($await)*?)),
                        Op::AwaitCarelessly => {
                            let Ok(Some(1)) = context.signal("yes", DAY)$($await)* else { return Err(TaskError::permanent("refused")) };
                        }
                        Op::Spawn(flows) => {
                            let children = context.children::<Self, _>("spawn", flows)$($await)*?;
                            notes.note(ends(&children));
                            notes.note(format!("# {children:?}"));
                        }
                        Op::Race(flows, cancels) => _ = notes.note(context.first_of(name, race(flows, *cancels))$($await)*?),
                        Op::Book(most, is_permanent) => {
                            let attempts = Attempts::at_most(*most).backoff(Backoff::new(DAY, DAY));
                            let booked = context.step_with("book", attempts, $work!(book(notes, *is_permanent)))$($await)*?;
                            notes.note(booked.map_or_else(|it| format!("{}: {}", it.attempts, it.error), |_| "booked".to_owned()));
                        }
                        Op::Decline => _ = context.step_with(name, Attempts::at_most(3), $work!(decline(notes)))$($await)*?,
                        Op::Values(float) => {
                            let stored = context.try_step("prices", $work!(prices()))$($await)*?;
                            let nested = context.step("nested", $work!(Ok(Some(None::<i32>))))$($await)*?;
                            notes.note(format!("{:x} {} {nested:?}", float.to_bits(), stored == prices()?));
                        }
                        Op::NotANumber => _ = context.step(name, $work!(Ok(Some(f64::NAN))))$($await)*?,
                        Op::Shrug => _ = context.step(name, $work!(notes.need("luck")))$($await)*,
                        Op::Hold | Op::Forget => {
                            $transaction!(transaction, notes);
                            context.step_in(&$($mut)? transaction, name, $work!(_, Ok(notes.note("effect"))))$($await)*?;
                            if let Op::Hold = op {
                                tokio::task::block_in_place(|| notes.wait_for("go"));
                            } else if context.run_count() == 1 {
                                continue;
                            }
                            transaction.commit()$($await)*?;
                        }
                        Op::CompleteIn => {
                            $transaction!(transaction, notes);
                            context.complete_in(&$($mut)? transaction)$($await)*?;
                            transaction.commit()$($await)*?;
                        }
                        Op::DieUntil(what) => notes.need(what).map_err(|_| TaskError::permanent("it dies"))?,
                        Op::Careless(what) => _ = notes.note(what),
                        Op::Approve(has_new_type) => {
                            let approved = if *has_new_type {
                                context.signal::<Approval>("approved", DAY)$($await)*?.map(|it| it.ok)
                            } else {
                                context.signal::<bool>("approved", DAY)$($await)*?
                            };
                            if approved == Some(true) {
                                context.step("publish", $work!(Ok(notes.note("publish"))))$($await)*?;
                                context.sleep("rest", 30 * DAY)$($await)*?;
                            } else {
                                context.step("refund", $work!(Ok(notes.note("refund"))))$($await)*?;
                            }
                        }
                        Op::Collect(price) => {
                            let mut paid = 0;
                            for round in 0.. {
                                let waits = FirstOf::new().signal("paid", Some::<i32>).timeout(DAY, None);
                                let Some(amount) = context.first_of(&format!("wait {round}"), waits)$($await)*? else { break };
                                context.step(&format!("book {round}"), $work!(Ok(notes.note(format!("book {amount}")))))$($await)*?;
                                paid += amount;
                                if paid >= *price {
                                    break;
                                }
                            }
                        }
                        Op::Repeat(rollbacks) => {
                            for round in 0..=*rollbacks {
                                $transaction!(transaction, notes);
                                for name in ["debit", "credit"] {
                                    context.step_in(&$($mut)? transaction, name, $work!(_, Ok(notes.note(name))))$($await)*?;
                                }
                                if round == *rollbacks {
                                    transaction.commit()$($await)*?;
                                }
                            }
                        }
                        Op::Insist => {
                            let call = || if notes.note("call") < 3 { Err(TaskError::retryable("busy")) } else { Ok(()) };
                            while let Err(error) = context.step(name, $work!(call()))$($await)* {
                                if error.is_permanent() {
                                    return Err(error);
                                }
                            }
                        }
                        Op::GiveUp => _ = context.step_with(name, Attempts::at_most(3), $work!(book(notes, true)))$($await)*??,
                        Op::Attach(value) => _ = context.set_attachment(value).map_err(|error| notes.note(error.to_string())),
                        Op::Chat => {
                            for round in 1.. {
                                let wait = format!("message {round}");
                                let Some(message @ 1..) = context.next_signal::<i32>(&wait, "message", DAY)$($await)*? else { break };
                                context.step(&format!("reply {round}"), $work!(Ok(notes.note(message.to_string()))))$($await)*?;
                            }
                        }
                        Op::NestedMessage => {
                            let message = context.step(name, $work!(context.next_signal::<i32>("inner", "message", DAY)$($await)*))$($await)*?;
                            notes.note(format!("{message:?}"));
                        }
                        Op::Message(wait) => _ = notes.note(format!("{:?}", context.next_signal::<i32>(wait, "message", DAY)$($await)*?)),
                        Op::Scan => {
                            if context.changed("scan")$($await)*? {
                                context.step("scan", $work!(Ok(notes.note("scan"))))$($await)*?;
                            }
                        }
                        Op::Nest => {
                            context.step("outer", $work!(context.step("inner", $work!(Ok(())))$($await)*))$($await)*?;
                        }
                        Op::Pay(runs, capture) => {
                            let fail_once = || if context.run_count() == 1 { Err(TaskError::retryable("busy")) } else { Ok(()) };
                            context.step("pay", $work!({
                                if context.run_count() <= *runs {
                                    context.step("reserve", $work!(context.step("hold", $work!(Ok(())))$($await)*))$($await)*?;
                                }
                                match capture {
                                    Capture::FailsOnce => context.step("capture", $work!(fail_once()))$($await)*,
                                    Capture::Sleeps => context.sleep("capture", DAY)$($await)*,
                                }
                            }))$($await)*?;
                        }
                        Op::Mark(marker) => _ = context.changed(marker)$($await)*?,
                        Op::Import(flows, or_cancel) => {
                            let children = if *or_cancel {
                                context.children_or_cancel::<Self, _>("pages", flows)$($await)*?
                            } else {
                                context.children::<Self, _>("pages", flows)$($await)*?
                            };
                            if children.iter().any(|child| child.status != JobStatus::Completed) {
                                return Err(TaskError::permanent(ends(&children)));
                            }
                        }
                        Op::RepeatToTheEnd(rollbacks) => {
                            for round in 0..=*rollbacks {
                                $transaction!(transaction, notes);
                                for name in ["debit", "credit"] {
                                    context.step_in(&$($mut)? transaction, name, $work!(_, Ok(notes.note(name))))$($await)*?;
                                }
                                context.set_attachment(&round)?;
                                // A later transaction has ended, as on any busy server.
                                $transaction!(other, notes);
                                other.batch_execute("SELECT txid_current()")$($await)*?;
                                other.commit()$($await)*?;
                                context.complete_in(&$($mut)? transaction)$($await)*?;
                                if round == *rollbacks {
                                    transaction.commit()$($await)*?;
                                }
                            }
                        }
                        Op::ContinueAs(next) => return context.continue_as(next),
                        Op::LastMessage(wait, timeout) => {
                            notes.note(format!("{:?}", context.next_signal_or_close::<i32>(wait, "message", *timeout)$($await)*?));
                        }
                        Op::Emit(item) => context.emit(item),
                        Op::FailIn(runs) if runs.contains(&context.run_count()) => return Err("it fails".into()),
                        Op::FailIn(_) => {}
                        Op::RollBack => {
                            $transaction!(transaction, notes);
                            context.step_in(&$($mut)? transaction, name, $work!(_, Ok(())))$($await)*?;
                            transaction.rollback()$($await)*?;
                            return Err("it fails".into());
                        }
                        Op::Stall => {
                            notes.note("held");
                            tokio::task::block_in_place(|| notes.wait_for("go"));
                        }
                    }
                }
                Ok(Outcome::completed())
            }
        }
    };
}

macro_rules! closure {
    (_, $result:expr) => {
        |_| $result
    };
    ($result:expr) => {
        || $result
    };
}

macro_rules! async_closure {
    (_, $result:expr) => {
        || async { $result }
    };
    ($result:expr) => {
        || async { $result }
    };
}

macro_rules! transaction {
    ($name:ident, $notes:ident) => {
        let mut client = Client::connect(&$notes.url, NoTls)?;
        let mut $name = client.transaction()?;
    };
}

macro_rules! async_transaction {
    ($name:ident, $notes:ident) => {
        let (mut client, connection) = tokio_postgres::connect(&$notes.url, NoTls).await?;
        tokio::spawn(connection);
        let $name = client.transaction().await?;
    };
}

handler!(blocking, [], [], closure, transaction, [mut]);
handler!(r#async, [async], [.await], async_closure, async_transaction, []);

pub(super) fn message(wait: &str) -> Op {
    Op::Message(wait.to_owned())
}

pub(super) fn step(name: &str) -> Op {
    Op::Do(name.to_owned())
}

impl Fixture {
    pub(super) fn start(&self, ops: &[Op]) -> JobId {
        self.queue.enqueue(Flow(ops.to_vec())).expect("enqueued").id
    }

    pub(super) fn push(&self, job: JobId, name: &str, value: impl Serialize + Sync, id: Option<&str>) -> SignalOutcome {
        match self.front {
            Front::Threads => self.queue.push_signal(job, name, &value, id),
            Front::Futures => futures_lite::future::block_on(async {
                let queue = venturi::r#async::Queue::connect(&self.schema.database()).await?;
                queue.push_signal(job, name, &value, id).await
            }),
        }
        .expect("an answer")
    }

    /// Gives the job other code, as a deployment would.
    pub(super) fn deploy(&self, job: JobId, ops: &[Op]) {
        let payload = serde_json::to_string(&Flow(ops.to_vec())).expect("JSON");
        for table in ["live", "finished"] {
            self.value(&format!("UPDATE {table} SET payload = '{payload}' WHERE id = {job}"));
        }
    }

    pub(super) fn job(&self, job: JobId) -> JobInfo {
        self.queue.job(job).expect("an answer").expect("it is there")
    }

    /// The notes since the last call, without those that begin with `#`.
    pub(super) fn take_notes(&self) -> Vec<String> {
        let mut notes = std::mem::take(&mut *self.notes.notes.lock().expect("no panic"));
        notes.retain(|note| !note.starts_with('#'));
        notes
    }

    /// The first value of this query, as text. The schema is on its search path.
    pub(super) fn value(&self, sql: &str) -> String {
        let rows = self.session().simple_query(sql).expect("an answer");
        let row =
            rows.iter().find_map(|it| if let postgres::SimpleQueryMessage::Row(row) = it { Some(row) } else { None });
        row.and_then(|row| row.get(0)).unwrap_or("NULL").to_owned()
    }

    pub(super) fn session(&self) -> Client {
        let mut client = self.client();
        client.batch_execute(&format!("SET search_path = {}", self.schema.name())).expect("an answer");
        client
    }
}
