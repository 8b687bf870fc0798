//! Callers that wait for jobs to end, in simulated time.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::job::ended::Ended;
use crate::job::id::JobId;
use crate::queue::call::WaitForEnd;
use crate::queue::following::Followed;
use crate::queue::queries::ends::{Ends, JobEnd, ReadEnds};

use super::*;

const MS: Duration = Duration::from_millis(1);

fn ends(ended: impl IntoIterator<Item = (i64, JobEnd)>) -> Reply {
    Reply::new::<ReadEnds>(Ends { ended: ended.into_iter().collect(), ..Ends::default() })
}

impl TestQueue {
    /// The call has the number of the job. The caller waits as long as the returned value is there.
    fn wait(&mut self, job: i64, timeout: Duration) -> Arc<()> {
        let caller = Arc::new(());
        let request = WaitForEnd {
            job: JobId(job),
            check_kind: None,
            until: self.now + timeout,
            caller: Arc::downgrade(&caller),
            followed: None,
        };
        self.tell(QueueInput::Call(job.unsigned_abs(), Request::Wait(request)));
        caller
    }

    /// Waits as the driver does, until the next look begins. Returns how long that took.
    fn next_look(&mut self) -> Duration {
        let before = self.now;
        while self.in_flight.is_empty() {
            self.now = self.engine.deadline().expect("it looks again");
            self.tell(QueueInput::Tick);
        }
        self.now - before
    }

    fn looks_for(&self) -> Vec<i64> {
        let ReadEnds(jobs) = self.sent().get().unwrap();
        jobs.iter().copied().collect()
    }

    /// Replies to a look after this time.
    fn ended(&mut self, after: Duration, jobs: &[i64]) {
        self.now += after;
        self.reply(ends(jobs.iter().map(|job| (*job, JobEnd::Known(Ended::Dead(None))))));
    }

    fn assert_ended(&self, job: i64) {
        let answer = self.answers[&job.unsigned_abs()].as_ref().unwrap();
        assert_eq!(answer, &Response::Ended(Ended::Dead(None)));
    }

    fn assert_late(&self, job: i64) {
        let answer = self.answers[&job.unsigned_abs()].as_ref().unwrap();
        assert_eq!(answer, &Response::Ended(Ended::Late(JobId(job))));
    }
}

#[test]
fn a_thousand_callers_share_each_look() {
    let mut queue = TestQueue::ready();
    let jobs: Vec<i64> = (1..=1_000).collect();
    let _callers: Vec<_> = jobs.iter().map(|job| queue.wait(*job, 10_000 * MS)).collect();
    for _ in 0..3 {
        queue.next_look();
        assert_eq!(queue.looks_for(), jobs);
        queue.ended(MS, &[]);
    }
    queue.next_look();
    queue.ended(MS, &jobs);
    jobs.iter().for_each(|job| queue.assert_ended(*job));
    assert_eq!((queue.engine.deadline(), queue.in_flight.len()), (None, 0), "then it rests");
}

#[test]
fn a_caller_does_not_pay_for_the_look_that_has_answered_the_one_before() {
    let mut queue = TestQueue::ready();
    for job in 1..=3 {
        let _caller = queue.wait(job, 10_000 * MS);
        assert_eq!(queue.next_look(), 2 * MS);
        queue.ended(20 * MS, &[job]);
    }
}

#[test]
fn more_callers_are_served_one_after_another() {
    let mut queue = TestQueue::ready();
    let _callers: Vec<_> = (1..=2_500).map(|job| queue.wait(job, 60_000 * MS)).collect();
    for _ in 0..20 {
        let mut seen = BTreeSet::new();
        for _ in 0..4 {
            queue.next_look();
            let jobs = queue.looks_for();
            assert!(jobs.len() <= 1_000, "{}", jobs.len());
            seen.extend(jobs);
            queue.ended(20 * MS, &[]);
        }
        assert_eq!(seen.len(), 2_500);
    }
}

#[test]
fn a_new_caller_does_not_wait_behind_many_old_ones() {
    let mut queue = TestQueue::ready();
    let _old: Vec<_> = (1..=10_000).map(|job| queue.wait(job, 600_000 * MS)).collect();
    for _ in 0..100 {
        queue.next_look();
        queue.ended(20 * MS, &[]);
    }
    let _new = queue.wait(10_001, 60_000 * MS);
    queue.next_look();
    assert!(queue.looks_for().contains(&10_001));
}

#[test]
fn looks_become_rare_and_a_new_caller_is_looked_for_soon() {
    let mut queue = TestQueue::ready();
    let _old = queue.wait(1, 60_000 * MS);
    let mut rests = Vec::new();
    while rests.last() != Some(&(250 * MS)) {
        rests.push(queue.next_look());
        queue.ended(Duration::ZERO, &[]);
    }
    assert!(rests.is_sorted() && rests[0] == 2 * MS && rests.len() < 40, "{rests:?}");
    let _new = queue.wait(2, 60_000 * MS);
    assert_eq!((queue.next_look(), queue.looks_for()), (2 * MS, vec![2]), "the old one is not looked for each time");
    queue.ended(Duration::ZERO, &[2]);
    queue.next_look();
    assert_eq!(queue.looks_for(), [1]);
}

#[test]
fn callers_of_one_job_all_get_its_end() {
    let mut queue = TestQueue::ready();
    let caller = Arc::new(());
    for id in 1..=3 {
        let request = WaitForEnd {
            job: JobId(7),
            check_kind: None,
            until: queue.now + 1_000 * MS,
            caller: Arc::downgrade(&caller),
            followed: None,
        };
        queue.tell(QueueInput::Call(id, Request::Wait(request)));
    }
    queue.next_look();
    assert_eq!(queue.looks_for(), [7]);
    queue.ended(MS, &[7]);
    (1..=3).for_each(|id| queue.assert_ended(id));
}

#[test]
fn a_slow_look_leaves_time_for_other_calls() {
    let mut queue = TestQueue::ready();
    let _caller = queue.wait(1, 60_000 * MS);
    queue.next_look();
    queue.enqueue(2, 0.0);
    queue.ended(20 * MS, &[]);
    assert_eq!(queue.rows(), 1, "a call that came meanwhile goes first");
    queue.store();
    queue.reply(Reply::new::<Notify>(true));
    assert_eq!(queue.next_look(), 80 * MS);
}

#[test]
fn a_caller_is_late_on_time_while_the_server_is_away_and_others_go_on_when_it_is_back() {
    let mut queue = TestQueue::ready();
    let _callers = [queue.wait(1, 5_000 * MS), queue.wait(2, 60_000 * MS)];
    queue.next_look();
    queue.cut();
    let start = queue.now;
    while queue.answers.is_empty() {
        queue.now = queue.engine.deadline().expect("it connects again");
        queue.tell(QueueInput::Tick);
        queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("starting up")));
    }
    assert_eq!(queue.now - start, 4_998 * MS);
    queue.assert_late(1);
    queue.pass(10_000 * MS);
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    assert_eq!(queue.looks_for(), [2]);
    queue.ended(MS, &[2]);
    queue.assert_ended(2);
}

#[test]
fn a_server_that_does_not_answer_delays_no_late_caller() {
    let mut queue = TestQueue::ready();
    let _caller = queue.wait(1, 3_000 * MS);
    queue.next_look();
    queue.pass(2_997 * MS);
    assert!(queue.answers.is_empty());
    queue.pass(MS);
    queue.assert_late(1);
}

#[test]
fn a_caller_that_gives_up_is_forgotten() {
    let mut queue = TestQueue::ready();
    let gone = queue.wait(1, 60_000 * MS);
    let _stays = queue.wait(2, 60_000 * MS);
    drop(gone);
    queue.next_look();
    assert_eq!(queue.looks_for(), [2]);
    queue.ended(MS, &[2]);
    queue.assert_late(1); // The driver forgets it, too.
    drop(queue.wait(3, 60_000 * MS));
    queue.pass(4 * MS);
    assert_eq!((queue.engine.deadline(), queue.in_flight.len()), (None, 0));
    drop(queue.wait(4, 60_000 * MS));
    queue.tell(QueueInput::Closed);
    queue.pass(4 * MS);
    assert!(queue.stopped, "no caller is left");
}

#[test]
fn a_caller_without_time_gets_the_answer_of_one_look() {
    let mut queue = TestQueue::ready();
    let _callers = [queue.wait(1, Duration::ZERO), queue.wait(2, Duration::ZERO)];
    queue.next_look();
    queue.ended(MS, &[1]);
    queue.assert_ended(1);
    queue.assert_late(2);
}

#[test]
fn an_end_that_did_not_fit_into_the_answer_is_asked_for_again_at_once() {
    let mut queue = TestQueue::ready();
    let _caller = queue.wait(1, 60_000 * MS);
    queue.next_look();
    queue.reply(ends([(1, JobEnd::TooLarge)]));
    assert_eq!(queue.looks_for(), [1]);
}

#[test]
fn a_look_from_before_the_call_says_nothing_about_its_job() {
    let mut queue = TestQueue::ready();
    let _first = queue.wait(1, 60_000 * MS);
    queue.next_look();
    queue.pass(MS);
    let caller = Arc::new(());
    let request = WaitForEnd {
        job: JobId(1),
        check_kind: None,
        until: queue.now + 1_000 * MS,
        caller: Arc::downgrade(&caller),
        followed: None,
    };
    queue.tell(QueueInput::Call(2, Request::Wait(request)));
    queue.ended(MS, &[1]);
    assert!(queue.answers.contains_key(&1) && !queue.answers.contains_key(&2), "the job may run again");
}

#[test]
fn a_refused_look_is_an_error_and_one_that_fails_for_now_is_repeated() {
    let mut queue = TestQueue::ready();
    let _caller = queue.wait(1, 60_000 * MS);
    queue.next_look();
    queue.refuse(FaultKind::Transient);
    assert!(queue.next_look() > Duration::ZERO && queue.answers.is_empty());
    queue.refuse(FaultKind::Fatal(ErrorKind::Permission));
    assert_eq!(queue.failure(1), ErrorKind::Permission);
}

#[test]
fn a_job_that_a_standby_does_not_have_may_still_come() {
    let mut queue = TestQueue::ready_with(QueueSettings { reading: true, ..QueueSettings::default() });
    let _caller = queue.wait(1, 1_000 * MS);
    queue.next_look();
    queue.reply(ends([(1, JobEnd::Known(Ended::Gone))]));
    assert!(queue.answers.is_empty());
}

#[test]
fn a_caller_does_not_get_the_end_of_a_later_job_with_the_id_of_its_lost_one() {
    let mut queue = TestQueue::ready();
    let _caller = queue.wait(1, Duration::from_secs(60));
    queue.next_look();
    queue.reply(Reply::new::<ReadEnds>(Ends { created_at: [(1, 100.0)].into(), ..Ends::default() }));
    queue.next_look();
    let ended = [(1, JobEnd::Known(Ended::Dead(None)))].into();
    queue.reply(Reply::new::<ReadEnds>(Ends { ended, created_at: [(1, 101.0)].into(), ..Ends::default() }));
    assert_eq!(queue.answers[&1].as_ref().unwrap(), &Response::Ended(Ended::Gone));
}

#[test]
fn a_follower_that_comes_back_after_its_time_still_gets_a_look() {
    let mut queue = TestQueue::ready();
    let caller = Arc::new(());
    let followed = Some(Followed { has_caught_up: true, ..Followed::default() });
    let request =
        WaitForEnd { job: JobId(1), check_kind: None, until: queue.now, caller: Arc::downgrade(&caller), followed };
    queue.tell(QueueInput::Call(1, Request::Wait(request)));
    assert_eq!(queue.next_look(), 50 * MS);
}
