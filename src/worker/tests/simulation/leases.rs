//! Steps that test leases: outages for all workers, workers that start during or after an outage, changes of the
//! server's clock, and a worker that sleeps while its job runs.

use test_support::dice::Dice;

use super::script::{Action, End, Job, Step, new_worker};

/// All of these must happen in some story.
pub(super) const SEEN: [&str; 5] =
    ["outages of the network", "silences", "workers that start with an outage", "clocks set ahead", "clocks set back"];

/// The first number of the workers and jobs of this part.
const FIRST: u8 = 100;

/// The steps for a seed.
pub(super) fn trials(dice: &mut Dice) -> Vec<Step> {
    let mut steps = Vec::new();
    for nth in 0..dice.small(3) {
        let (at, time) = (5_000 + dice.roll(17_000), 1_000 + dice.roll(9_000));
        steps.push(Step { at, action: outage(dice, time) });
        if dice.one_in(2) {
            let at = at + dice.roll(2 * time);
            steps.push(Step { at, action: Action::Start(new_worker(dice, (FIRST + nth).into())) });
        }
    }
    if dice.one_in(4) {
        steps.push(Step { at: 9_000, action: Action::Enqueue(long_job()) });
        let (worker, time) = (dice.small(3), 8_000 + dice.roll(12_000));
        steps.push(Step { at: 12_000, action: Action::Freeze { worker, time } });
    }
    steps
}

fn outage(dice: &mut Dice, time: u64) -> Action {
    match dice.roll(5) {
        0 => Action::ServerDown { time },
        1 => Action::NetworkDown { time },
        // This is longer than a lease, so a worker that watches other leases notices.
        2 => Action::NetworkSilent { time: 5_000 + time },
        3 => Action::ClockAhead { time: time * dice.pick(&[1, 10, 10_000_000]) },
        _ => Action::ClockBack { time },
    }
}

fn long_job() -> Job {
    Job {
        job: FIRST,
        slow: true,
        priority: 0,
        delay: 0,
        runs: 1,
        end: End::Completes,
        waits: 0,
        takes: 40_000,
        obeys: false,
        stops_in: Some(0),
        commits_at: None,
        start_within: None,
        lane: None,
    }
}
