//! A step begins only while its run certainly has the job.

use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use super::contract::S;
use super::world::{Behaviour, World, config, kind, ms};
use crate::connection::pooler::Route;
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason::{self, ClaimLost, Requested, Shutdown, TimedOut};
use crate::handler::queries::steps::StepAnswer;
use crate::handler::request::{Answer, AnswerSender, Fallback, HandlerRequest, StoreStep, Verdict, answer_channel};
use crate::job::id::RunId;
use crate::limits::CONFIRMED_FOR;
use crate::sql::samples;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;
use crate::worker::{ConnectionId, Input};

fn short_lease() -> KindRule {
    KindRule { lease: S(3), blocking: true, ..kind("a") }
}

/// Worker 0 has a run in each slot.
fn running(config: Config, rule: KindRule) -> World {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::stuck());
    world.enqueue_many("a", config.concurrency);
    world.add(config, vec![rule]);
    world.run_until(ms(500));
    world
}

fn request<T>(world: &mut World, job: i64, request: impl FnOnce(AnswerSender<T>) -> HandlerRequest) -> Answer<T> {
    let (sender, answer) = answer_channel();
    world.tell(0, Input::Asked(RunId { job, run: 1 }, request(sender)));
    answer
}

fn ask(world: &mut World, job: i64) -> Answer<Verdict> {
    ask_after(world, job, None, false)
}

fn ask_after(world: &mut World, job: i64, last_step: Option<&str>, must_ask: bool) -> Answer<Verdict> {
    let last_step = last_step.map(Into::into);
    request(world, job, |sender| HandlerRequest::CheckClaim { in_transaction: false, last_step, must_ask, sender })
}

fn store(world: &mut World, job: i64) -> Answer<StepAnswer> {
    let step = samples::step_result(RunId { job, run: 1 }, "stored");
    request(world, job, |sender| HandlerRequest::StoreStep(StoreStep { step, sender }))
}

fn wait_for<T>(world: &mut World, mut answer: Answer<T>) {
    let mut is_pending = true;
    world.run_while(world.time + S(1), |_| {
        is_pending &= Pin::new(&mut answer).poll(&mut Context::from_waker(Waker::noop())).is_pending();
        is_pending
    });
    assert!(!is_pending);
}

fn after(seconds: u64, world: &mut World, answer: &mut Answer<Verdict>) -> Poll<Option<CancelReason>> {
    world.run_until(world.time + S(seconds));
    Pin::new(answer).poll(&mut Context::from_waker(Waker::noop())).map(|verdict| match verdict.unwrap() {
        Verdict::Begin(_) => None,
        Verdict::End(reason) => Some(reason),
        Verdict::Unconfirmed => panic!("only for a step in a transaction"),
    })
}

#[test]
fn runs_that_wait_are_checked_together_and_each_gets_its_own_answer() {
    let mut world = running(config(4), kind("a"));
    world.server.request_cancel(3);
    let answers = [1, 2, 3, 4].map(|job| ask(&mut world, job));
    let answers = answers.map(|mut answer| after(1, &mut world, &mut answer));
    assert_eq!(answers, [None, None, Some(Requested), None].map(Poll::Ready));
    assert_eq!(world.nodes[0].sent("check_claims"), 2);
}

#[test]
fn a_worker_that_is_cut_off_begins_no_step_until_it_knows_its_claim() {
    for refusal in [None, Some(ClaimLost)] {
        let mut world = running(config(1), short_lease());
        if refusal.is_some() {
            world.add(config(1), vec![short_lease()]);
        }
        world.unreachable.insert(0);
        ConnectionId::ALL.into_iter().for_each(|connection| world.mute(0, connection));
        let mut answer = ask(&mut world, 1);
        assert_eq!(after(60, &mut world, &mut answer), Poll::Pending);
        world.unreachable.clear();
        assert_eq!(after(10, &mut world, &mut answer), Poll::Ready(refusal));
    }
}

#[test]
fn a_worker_that_was_frozen_does_not_trust_a_reply_from_before() {
    for (rule, reason) in [(short_lease(), ClaimLost), (KindRule { timeout: Some(S(5)), ..kind("a") }, TimedOut)] {
        let mut world = running(config(1), rule);
        let mut answer = ask(&mut world, 1);
        world.freeze(0);
        world.add(config(1), vec![short_lease()]);
        world.run_until(S(60));
        world.thaw(0);
        assert_eq!(after(1, &mut world, &mut answer), Poll::Ready(Some(reason)));
    }
}

#[test]
fn a_step_waits_for_the_renewal_of_an_expired_lease_or_for_the_shutdown() {
    for refusal in [None, Some(Shutdown)] {
        let mut world = running(config(1), short_lease());
        world.watch_closely();
        world.hold_row(1);
        world.run_until(S(5));
        let mut answer = ask(&mut world, 1);
        assert_eq!(after(3, &mut world, &mut answer), Poll::Pending);
        if refusal.is_some() {
            world.tell(0, Input::Shutdown)
        } else {
            world.server.locked.clear()
        }
        assert_eq!(after(1, &mut world, &mut answer), Poll::Ready(refusal));
    }
}

#[test]
fn without_renewals_no_step_begins_after_the_lease() {
    let mut fixed = config(1);
    fixed.renew_leases = false;
    let mut world = running(fixed, short_lease());
    for refusal in [None, Some(ClaimLost)] {
        let mut answer = ask(&mut world, 1);
        assert_eq!(after(3, &mut world, &mut answer), Poll::Ready(refusal));
    }
}

#[test]
fn no_step_begins_after_a_timeout_that_is_not_stored_yet() {
    for blocking in [false, true] {
        let mut world = running(config(1), KindRule { timeout: Some(S(1)), blocking, ..kind("a") });
        world.hold_row(1);
        world.run_until(S(2));
        let mut answer = ask(&mut world, 1);
        assert_eq!(after(1, &mut world, &mut answer), Poll::Ready(Some(TimedOut)));
    }
}

#[test]
fn only_behind_a_pooler_a_step_in_a_transaction_begins_without_a_reply() {
    for (route, verdict) in [(Route::Direct, Poll::Pending), (Route::Pooler, Poll::Ready(Verdict::Unconfirmed))] {
        let mut world = running(config(1), kind("a"));
        world.route = route;
        world.cut_all();
        world.run_until(S(2));
        world.hung = true;
        let ((sender, mut answer), mut plain) = (answer_channel(), ask(&mut world, 1));
        world.tell(
            0,
            Input::Asked(
                RunId { job: 1, run: 1 },
                HandlerRequest::CheckClaim { in_transaction: true, last_step: None, must_ask: false, sender },
            ),
        );
        let fallback = HandlerRequest::InTransaction(Fallback::new(&answer, Ok(Verdict::Unconfirmed)));
        world.tell(0, Input::Asked(RunId { job: 1, run: 1 }, fallback));
        assert_eq!(after(1, &mut world, &mut plain), Poll::Pending);
        assert_eq!(Pin::new(&mut answer).poll(&mut Context::from_waker(Waker::noop())).map(Result::unwrap), verdict);
    }
}

#[test]
fn a_new_claim_is_the_check_for_the_first_step() {
    for (wait, checks) in [(ms(0), 0), (CONFIRMED_FOR, 1)] {
        let mut world = World::new(1);
        world.behave(|_, _| Behaviour::stuck());
        world.enqueue_many("a", 1);
        world.add(config(1), vec![kind("a")]);
        world.run_while(S(1), |world| world.nodes[0].events(|it| matches!(it, Event::Started { .. })) == 0);
        world.run_until(world.time + wait);
        let mut answer = ask(&mut world, 1);
        assert_eq!(
            (after(1, &mut world, &mut answer), world.nodes[0].sent("check_claims")),
            (Poll::Ready(None), checks)
        );
    }
}

#[test]
fn the_steps_of_several_runs_share_a_statement_which_is_the_check_for_their_next_ones() {
    let mut world = running(config(4), kind("a"));
    for stored in [1, 2, 3, 4].map(|job| store(&mut world, job)) {
        wait_for(&mut world, stored);
    }
    let answers = [1, 2, 3, 4].map(|job| ask_after(&mut world, job, Some("stored"), false));
    assert_eq!(answers.map(|mut answer| after(1, &mut world, &mut answer)), [Poll::Ready(None); 4]);
    assert_eq!(["store_steps", "check_claims"].map(|name| world.nodes[0].sent(name)), [2, 0]);
}

#[test]
fn a_stored_step_is_no_check_if_it_is_slow_or_not_the_last_or_beside_transactions() {
    for (latency, last_step, must_ask) in
        [(CONFIRMED_FOR, "stored", false), (ms(0), "other", false), (ms(0), "stored", true)]
    {
        let mut world = running(config(1), kind("a"));
        world.latency = latency;
        let stored = store(&mut world, 1);
        wait_for(&mut world, stored);
        world.server.request_cancel(1);
        let mut answer = ask_after(&mut world, 1, Some(last_step), must_ask);
        assert_eq!(after(1, &mut world, &mut answer), Poll::Ready(Some(Requested)));
    }
}

#[test]
fn a_step_that_is_stored_after_a_cancel_or_the_lease_admits_no_other() {
    for reason in [Requested, ClaimLost] {
        let mut fixed = config(1);
        fixed.renew_leases = false;
        let mut world = running(fixed, short_lease());
        if reason == Requested {
            world.server.request_cancel(1);
        } else {
            world.run_until(ms(3_200));
        }
        let stored = store(&mut world, 1);
        wait_for(&mut world, stored);
        let mut answer = ask_after(&mut world, 1, Some("stored"), false);
        assert_eq!(after(1, &mut world, &mut answer), Poll::Ready(Some(reason)));
    }
}

#[test]
fn the_cancel_of_a_running_child_returns_when_no_earlier_reply_counts() {
    let mut world = running(config(2), kind("a"));
    let began = world.time;
    let cancel = request(&mut world, 1, |sender| HandlerRequest::Cancel { jobs: vec![2], sender });
    wait_for(&mut world, cancel);
    assert!((CONFIRMED_FOR..2 * CONFIRMED_FOR).contains(&(world.time - began)));
}

#[test]
fn a_few_children_are_claimed_at_once_by_any_worker_of_their_kind() {
    let mut world = World::new(1);
    world.behave(|_, _| Behaviour::stuck());
    world.enqueue_many("a", 1);
    for name in ["a", "b"] {
        world.add(config(8), vec![kind(name)]);
    }
    world.run_until(ms(2_500));
    let jobs = Vec::from(["a", "a", "b", "b"].map(samples::job)).into();
    let _stored = request(&mut world, 1, |sender| HandlerRequest::StoreChildren {
        name: "all".into(),
        jobs,
        fingerprints: samples::fingerprints(),
        began_at: None,
        sender,
    });
    world.run_until(ms(2_550));
    assert_eq!([0, 1].map(|node| world.claimed_by(node)), [3, 2]);
}
