//! Plays many seeds side by side, and reports on them.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::{Duration, Instant};

use super::features::Pairs;
use super::generate::generate;
use super::play::play;
use super::reduce::reduce;
use super::server::Server;
use super::{Outcomes, backlogs, last_task, lock, next_jobs, shared_keys};

/// A play mostly waits, so this many keep about one core busy.
pub(super) const SIDE_BY_SIDE: usize = 10;
const SLOW_PLAY: Duration = Duration::from_secs(300);

/// Begins no seed after a failure, and reduces the first workload that failed for about this time.
pub(super) fn check(server: &Server, seeds: impl Iterator<Item = u64> + Send, reduce_for: Duration) -> Outcomes {
    let (began, has_failed) = (Instant::now(), AtomicBool::new(false));
    let played = side_by_side(seeds.take_while(|_| !has_failed.load(Relaxed)), |seed| {
        let play_began = Instant::now();
        // These are short and have no workload to reduce, so their breach tells the whole story.
        let (scene, breaches) = match seed % 4 {
            0 => ("the shared keys", shared_keys::play(server, seed)),
            1 => ("the last task", last_task::play(server, seed)),
            2 => ("the next jobs", next_jobs::play(server, seed)),
            _ => ("the backlogs", backlogs::play(server, seed)),
        };
        let breach = breaches.map(|found| found.first().map(ToString::to_string));
        if let Some(breach) = breach.unwrap_or_else(|error| Some(error.to_string())) {
            has_failed.store(true, Relaxed);
            return Err(format!("seed {seed} of {scene}: {breach}").into());
        }
        let verdict = play(server, &generate(seed).0).inspect_err(|_| has_failed.store(true, Relaxed))?;
        if play_began.elapsed() > SLOW_PLAY {
            eprintln!("seed {seed} took {:.0?}", play_began.elapsed());
        }
        if let Some((breach, story)) = &verdict.failure {
            has_failed.store(true, Relaxed);
            eprintln!("seed {seed} fails after {:.0?}: {breach}\n{story}", began.elapsed());
        }
        Ok((seed, verdict))
    });
    let played = played.into_iter().collect::<Outcomes<Vec<_>>>()?;
    let mut pairs = Pairs::default();
    for (seed, _) in played.iter().filter(|(_, verdict)| verdict.failure.is_none()) {
        pairs.add(&generate(*seed).1);
    }
    let runs: usize = played.iter().map(|(_, verdict)| verdict.runs).sum();
    eprintln!("{} seeds with {runs} runs in {:.0?}\n{}", played.len(), began.elapsed(), pairs.summary());

    let Some((seed, (breach, _))) = played.iter().find_map(|(seed, it)| Some((seed, it.failure.as_ref()?))) else {
        return Ok(());
    };
    let reduced = reduce(server, generate(*seed).0, breach.check, reduce_for);
    eprintln!("the reduced workload, for `scripts/check-random --replay FILE`:\n{}", reduced.text());
    Err(format!("seed {seed}: {breach}").into())
}

/// The results are in the order in which they came.
pub(super) fn side_by_side<T, R: Send>(items: impl Iterator<Item = T> + Send, work: impl Fn(T) -> R + Sync) -> Vec<R> {
    let (items, results) = (Mutex::new(items), Mutex::new(Vec::new()));
    thread::scope(|scope| {
        for _ in 0..SIDE_BY_SIDE {
            scope
                .spawn(|| std::iter::from_fn(|| lock(&items).next()).map(&work).for_each(|it| lock(&results).push(it)));
        }
    });
    std::mem::take(&mut lock(&results))
}
