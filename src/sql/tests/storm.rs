//! All statements at once, from several workers whose leases are shorter than their work.

use std::collections::BTreeMap;

use crate::job::journal::JournalEvent;
use crate::job::lost_claim::ClaimRecovery;
use crate::job::submit::NewJob;

use super::*;

const WORKERS: u64 = 4;
const JOBS: usize = 300;
/// Seconds; shorter than a few exchanges, so that live claims are lost all the time.
const LEASE: f64 = 0.02;

#[test]
fn a_storm_of_everything_loses_doubles_and_miscounts_nothing() {
    let mut db = Db::new();
    let jobs = (0..JOBS).map(|n| NewJob { delay: if n % 5 == 0 { 0.05 } else { 0.0 }, ..job("a") }).collect();
    db.enqueue(jobs);
    let texts = db.texts.clone();
    let accepted: Vec<(RunId, JournalEvent)> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..WORKERS)
            .map(|n| {
                scope.spawn({
                    let texts = &texts;
                    move || Worker::new(texts, n).work()
                })
            })
            .collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    check_entries(&mut db, &accepted);
    check_counts(&mut db);
}

/// Each accepted result is stored once, and each stored result was accepted once.
fn check_entries(db: &mut Db, accepted: &[(RunId, JournalEvent)]) {
    let by_run: BTreeMap<RunId, &str> = accepted.iter().map(|(id, ending)| (*id, ending.as_str())).collect();
    assert_eq!(by_run.len(), accepted.len(), "no run was accepted twice");
    let rows = db.rows("SELECT job_id, run_no, event FROM {schema}.journal_entries WHERE event <> 'stale-recovered'");
    let stored: Vec<(RunId, String)> =
        rows.iter().map(|row| (RunId { job: row.get(0), run: row.get(1) }, row.get(2))).collect();
    assert_eq!(stored.len(), accepted.len(), "as many results were stored as were accepted");
    for (id, event) in &stored {
        assert_eq!(by_run.get(id).copied(), Some(event.as_str()), "{id}");
    }
}

fn check_counts(db: &mut Db) {
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.live"), 0, "nothing was lost on the way");
    assert_eq!(usize::try_from(db.value::<i64>("SELECT count(*) FROM {schema}.finished")).unwrap(), JOBS);
    let wrong = db.value::<i64>(
        "SELECT count(*) FROM {schema}.finished f CROSS JOIN LATERAL (\
           SELECT count(*) AS runs, count(DISTINCT e.run_no) AS numbers, \
                  count(*) FILTER (WHERE e.event IN ('retried', 'dead', 'stale-recovered')) AS failures \
           FROM {schema}.journal_entries e WHERE e.job_id = f.id) e \
         WHERE f.run_count <> e.runs OR e.numbers <> e.runs OR f.failure_count <> e.failures",
    );
    assert_eq!(wrong, 0, "each run has one entry, and each failure was counted once");
}

struct Worker<'a> {
    client: Client,
    texts: &'a Texts,
    name: Arc<str>,
    seed: u64,
    /// As long as the last round. Otherwise a busy machine would lose almost every claim.
    lease: f64,
    open: Vec<Settlement>,
    accepted: Vec<(RunId, JournalEvent)>,
}

impl<'a> Worker<'a> {
    fn new(texts: &'a Texts, number: u64) -> Self {
        let name = format!("worker {number}").as_str().into();
        Self {
            client: session(),
            texts,
            name,
            lease: LEASE,
            seed: number * 7 + 1,
            open: Vec::new(),
            accepted: Vec::new(),
        }
    }

    fn work(mut self) -> Vec<(RunId, JournalEvent)> {
        while !self.is_over() {
            #[expect(clippy::disallowed_methods, reason = "the test runs in real time")]
            let began = std::time::Instant::now();
            self.recover();
            self.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
            self.renew();
            self.exchange();
            self.settle_again();
            self.lease = began.elapsed().as_secs_f64().max(LEASE);
        }
        self.accepted
    }

    fn ask<O: Operation>(&mut self, statement: O) -> O::Output {
        ask(&mut self.client, self.texts, &statement)
    }

    fn is_over(&mut self) -> bool {
        let poll = poll_of(&["a"], &self.name);
        let seen = self.ask(poll);
        seen.is_empty() && self.ask(OwnClaims { worker: self.name.clone(), runs: Vec::new() }).is_empty()
    }

    /// As if by somebody else: our own claims run out like all others.
    fn recover(&mut self) {
        let rows = self.ask(Stale { worker: "nobody".into(), most: 10 });
        let rows = rows.into_iter().map(|row| ClaimRecovery {
            resets: false,
            id: row.id,
            claimed_by: row.claimed_by,
            dead: row.failure_count >= 8,
            suspect: false,
            delay: 0.0,
        });
        self.ask(Recover { rows: rows.collect() });
    }

    fn renew(&mut self) {
        let rows = self.open.iter().map(|row| (row.id, self.lease)).collect();
        self.ask(Renew { worker: self.name.clone(), rows });
    }

    fn exchange(&mut self) {
        let rows = std::mem::take(&mut self.open);
        let claim =
            Claim { kinds: vec!["a"], leases: vec![self.lease], capacities: vec![5], want: 5, ..claim(&self.name) };
        let brief = !rows.is_empty() && rows.iter().all(|row| row.outcome == JournalEvent::Completed);
        let worker = self.name.clone();
        let settle = |rows, brief| Settle { worker: worker.clone(), rows, discard: false, brief };
        let exchange = SettleAndClaim { settle: Some(settle(rows.clone(), brief)), claim: Some(claim) };
        let rest = |answered: &[(RunId, Settled)]| {
            let told = |row: &&Settlement| !answered.iter().any(|(id, _)| *id == row.id);
            settle(rows.iter().filter(told).cloned().collect(), false)
        };
        let Exchanged { mut settled, claim: Some(claimed), .. } = self.ask(exchange) else { panic!() };
        if brief {
            // What became of the others is asked in full.
            let rest = SettleAndClaim { settle: Some(rest(&settled)), claim: None };
            let Exchanged { settled: others, .. } = self.ask(rest);
            settled.extend(others);
        }
        self.take_answers(rows, &settled);
        for job in claimed.jobs {
            if self.random(10) > 0 {
                let delay = if self.random(2) == 0 { 0.0 } else { 0.01 };
                let row = Settlement { delay, ..bare(job.id, self.ending()) };
                self.open.push(row);
            }
        }
    }

    fn take_answers(&mut self, rows: Vec<Settlement>, settled: &[(RunId, Settled)]) {
        let answers: BTreeMap<RunId, Settled> = settled.iter().copied().collect();
        for row in rows {
            match answers[&row.id] {
                Settled::Accepted | Settled::Cancelled => self.accepted.push((row.id, row.outcome)),
                Settled::Busy => self.open.push(row),
                Settled::Refused => {}
                Settled::Completed => panic!("{row:?} has not completed itself"),
                Settled::Dead => panic!("{row:?} was readable"),
                Settled::Landed => panic!("{row:?} had never been accepted"),
            }
        }
    }

    /// Sends what was accepted once more, as after a lost reply.
    fn settle_again(&mut self) {
        let Some((id, ending)) = self.accepted.last().copied() else { return };
        let reply = self.ask(settlement(&self.name.clone(), vec![bare(id, ending)]));
        let expected = if ending == JournalEvent::Cancelled { Settled::Cancelled } else { Settled::Landed };
        assert!(matches!(reply, Exchanged { settled, .. } if settled == [(id, expected)]), "{id} {ending:?}");
    }

    fn ending(&mut self) -> JournalEvent {
        match self.random(10) {
            0 => JournalEvent::Retried,
            1 => JournalEvent::Paused,
            2 => JournalEvent::Released,
            3 => JournalEvent::Dead,
            4 => JournalEvent::Cancelled,
            _ => JournalEvent::Completed,
        }
    }

    fn random(&mut self, below: u64) -> u64 {
        self.seed ^= self.seed << 13;
        self.seed ^= self.seed >> 7;
        self.seed ^= self.seed << 17;
        self.seed % below
    }
}
