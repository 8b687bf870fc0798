//! A step begins only while its run certainly has the job.

use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use super::contract::S;
use super::world::{Behaviour, World, config, kind, ms};
use crate::connection::pooler::Route;
use crate::handler::cancellation::CancelReason::{self, ClaimLost, Requested, Shutdown, TimedOut};
use crate::handler::request::{Answer, Fallback, HandlerRequest, Verdict, answer_channel};
use crate::job::id::RunId;
use crate::worker::kinds::KindRule;
use crate::worker::settings::Config;
use crate::worker::{Input, Link};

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

fn ask(world: &mut World, job: i64) -> Answer<Verdict> {
    let (sender, answer) = answer_channel();
    world.tell(
        0,
        Input::Asked(
            RunId { job, run: 1 },
            HandlerRequest::CheckClaim { in_transaction: false, last_step: None, sender },
        ),
    );
    answer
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
        Link::ALL.into_iter().for_each(|link| world.mute(0, link));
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
                HandlerRequest::CheckClaim { in_transaction: true, last_step: None, sender },
            ),
        );
        let fallback = HandlerRequest::InTransaction(Fallback::new(&answer, Ok(Verdict::Unconfirmed)));
        world.tell(0, Input::Asked(RunId { job: 1, run: 1 }, fallback));
        assert_eq!(after(1, &mut world, &mut plain), Poll::Pending);
        assert_eq!(Pin::new(&mut answer).poll(&mut Context::from_waker(Waker::noop())).map(Result::unwrap), verdict);
    }
}
