//! Makes a failing workload smaller, while it fails the same check.

use std::time::{Duration, Instant};

use super::campaign::{SIDE_BY_SIDE, side_by_side};
use super::oracle::Check;
use super::play::play;
use super::server::Server;
use super::workload::{Action, Batch, Caps, KINDS, LateCommit, WorkerSpec, Workload};

/// The result has failed at least once. A race may need several plays to show again.
pub(super) fn reduce(server: &Server, workload: Workload, check: Check, time: Duration) -> Workload {
    let fails = |it: &Workload| play(server, it).is_ok_and(|it| it.failure.is_some_and(|(it, _)| it.check == check));
    reduce_while(workload, Instant::now() + time, fails)
}

fn reduce_while(mut workload: Workload, deadline: Instant, fails: impl Fn(&Workload) -> bool + Sync) -> Workload {
    loop {
        let candidates = smaller(&workload);
        let found = candidates.chunks(SIDE_BY_SIDE).take_while(|_| Instant::now() < deadline).find_map(|some| {
            side_by_side(some.iter(), |it| fails(it).then_some(it))
                .into_iter()
                .flatten()
                .min_by_key(|it| it.text().len())
        });
        let Some(found) = found else { return workload };
        workload = found.clone();
    }
}

/// The largest cuts come first.
fn smaller(workload: &Workload) -> Vec<Workload> {
    let mut all = Vec::new();
    let mut add = |change: &dyn Fn(&mut Workload)| {
        let mut candidate = workload.clone();
        change(&mut candidate);
        if candidate != *workload && !candidate.workers.is_empty() && !all.contains(&candidate) {
            all.push(candidate);
        }
    };
    for actions in shorter(&workload.actions) {
        add(&|it| it.actions.clone_from(&actions));
    }
    for (index, WorkerSpec { kinds, slots, .. }) in workload.workers.iter().enumerate() {
        add(&|it| _ = it.workers.remove(index));
        add(&|it| it.workers[index] = WorkerSpec { kinds: kinds.clone(), slots: *slots, ..WorkerSpec::default() });
    }
    for kind in 0..KINDS.len() {
        add(&|it| it.setup.declared[kind] = Caps::default());
    }
    for (index, action) in workload.actions.iter().enumerate() {
        for instead in simpler(action) {
            add(&|it| _ = it.actions.splice(index..=index, instead.clone()));
        }
    }
    all
}

fn simpler(action: &Action) -> Vec<Vec<Action>> {
    match action {
        Action::Repeat(_, actions) | Action::Downtime(actions) => vec![actions.clone()],
        Action::CommitLate(late) => {
            let with = |meanwhile| vec![Action::CommitLate(LateCommit { meanwhile, ..late.clone() })];
            let at_once = vec![Action::Enqueue(late.batch.clone())];
            [at_once].into_iter().chain(shorter(&late.meanwhile).into_iter().map(with)).collect()
        }
        Action::Enqueue(batch) => {
            let Batch { kind, count, lanes, first_lane, shared, .. } = *batch;
            let bare = Batch { kind, count, program: batch.program.clone(), ..Batch::default() };
            let fewer = Batch { count: count.div_ceil(2), ..batch.clone() };
            let programs = shorter(&batch.program).into_iter().map(|program| Batch { program, ..batch.clone() });
            let batches =
                [bare.clone(), Batch { lanes, first_lane, shared, ..bare }, fewer].into_iter().chain(programs);
            batches.map(|it| vec![Action::Enqueue(it)]).collect()
        }
        _ => Vec::new(),
    }
}

/// The list without each half, each quarter, and so on.
fn shorter<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    let sizes =
        std::iter::successors(Some(items.len().div_ceil(2).max(1)), |size| (*size > 1).then(|| size.div_ceil(2)));
    let without = |from: usize, size: usize| [&items[..from], items.get(from + size..).unwrap_or_default()].concat();
    sizes.flat_map(|size| (0..items.len()).step_by(size).map(move |from| without(from, size))).collect()
}

#[test]
fn a_workload_is_reduced_to_what_makes_it_fail() {
    let cause = [Action::Wait(7), Action::Wait(8)];
    let (mut workload, _) = super::generate::generate(1);
    workload.actions.insert(3, cause[0].clone());
    workload.actions.push(cause[1].clone());
    let fails = |it: &Workload| cause.iter().all(|action| it.actions.contains(action));
    let reduced = reduce_while(workload, Instant::now() + Duration::from_secs(3_600), fails);
    assert_eq!((&reduced.actions[..], reduced.workers.len()), (&cause[..], 1));
}
