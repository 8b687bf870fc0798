//! Waits for what the workers owe. Nothing else happens meanwhile, so nothing wakes a worker that has missed a job.

use std::collections::{BTreeMap, BTreeSet};

use super::Outcomes;
use super::history::{Time, now};
use super::oracle::{self, Check, Debt};
use super::stage::Stage;
use super::workload::Status;

/// After so many rounds with progress, the play goes on beside the busy workers.
const BUSY_ROUNDS: u32 = 20;
/// A round with progress makes up for so many without. So workers that start a job only now and
/// then are stuck, too.
const FORGIVEN_ROUNDS: u32 = 3;
const IDLE_ROUNDS: u32 = 8;
/// `waits_for` is costly, so it is checked for about so many jobs.
const SAMPLE: usize = 12;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Workers {
    Idle,
    Busy,
    Stuck,
}

/// A debt becomes a breach when it has stood for more rounds without progress than its timeout
/// allows.
pub(super) fn rest(stage: &Stage<'_>) -> Outcomes<Workers> {
    let (mut ages, mut busy_rounds, since) = (BTreeMap::new(), 0, now());
    while busy_rounds < BUSY_ROUNDS {
        let progress = stage.history().progress;
        stage.wait_round()?;
        if stage.history().progress != progress {
            ages.values_mut().for_each(|age: &mut u32| *age = age.saturating_sub(FORGIVEN_ROUNDS));
            busy_rounds += 1;
            continue;
        }
        let debts = debts(stage, since)?;
        if debts.is_empty() {
            return Ok(Workers::Idle);
        }
        ages = debts.iter().map(|debt| (debt.key(), ages.get(&debt.key()).unwrap_or(&0) + 1)).collect();
        let overdue: Vec<_> = debts.into_iter().filter(|debt| ages[&debt.key()] > debt.timeout).collect();
        if !overdue.is_empty() {
            stage.history().breaches.extend(overdue.into_iter().map(|debt| debt.breach));
            return Ok(Workers::Stuck);
        }
    }
    Ok(Workers::Busy)
}

/// Counts the statements of workers that have nothing to do.
pub(super) fn idle(stage: &Stage<'_>) -> Outcomes {
    if rest(stage)? == Workers::Idle {
        let unfinished = || stage.look(false).map(|it| it.unfinished().map(|job| job.id).collect::<BTreeSet<_>>());
        let (waiting, since, before) = (unfinished()?, now(), stage.views.calls()?);
        (0..IDLE_ROUNDS).try_for_each(|_| stage.wait_round())?;
        let mut calls = stage.views.calls()?;
        calls.iter_mut().for_each(|(text, count)| *count -= before.get(text).unwrap_or(&0.0));
        calls.retain(|_, count| *count > 0.0);
        let ended = &waiting - &unfinished()?;
        let mut history = stage.history();
        let breach = oracle::judge_idle(&history, since, &calls, &ended);
        history.breaches.extend(breach);
    }
    Ok(())
}

fn debts(stage: &Stage<'_>, since: Time) -> Outcomes<Vec<Debt>> {
    let snapshot = stage.look(false)?;
    let pending: Vec<_> = snapshot.with(Status::Pending).map(|job| job.id).collect();
    let sample: Vec<_> = pending.iter().copied().step_by(1 + pending.len() / SAMPLE).collect();
    let said = if sample.is_empty() { Vec::new() } else { stage.views.waits_for(&sample)? };
    let mut history = stage.history();
    let breaches = oracle::judge_snapshot(&history, &snapshot);
    history.breaches.extend(breaches);
    let mut debts = oracle::debts(&history, &snapshot, &said, since);
    // Without workers, only the view owes anything.
    debts.retain(|debt| debt.breach.check == Check::WaitsFor || history.workers.iter().any(|it| !it.gone));
    Ok(debts)
}
