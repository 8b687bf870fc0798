//! Lets the workers of a story fetch ahead, and gives them backlogs of short jobs for that.

use test_support::dice::Dice;

use super::script::{Action, Step};
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::tests::server::new_job;
use crate::worker::tests::world::{World, ms};

/// All of these must happen in some story.
pub(super) const SEEN: [&str; 3] = ["claims ahead", "jobs that waited for a slot", "starts recorded"];

pub(super) fn add_backlogs(dice: &mut Dice, steps: &mut Vec<Step>) {
    let mut times = vec![0];
    for step in &mut *steps {
        match &mut step.action {
            Action::Start(worker) if !dice.one_in(4) => worker.fetch_ahead = dice.pick(&[1, 4, 1_000]),
            Action::Start(_) | Action::Enqueue(_) | Action::Merge { .. } => {}
            _ => times.push(step.at),
        }
    }
    // Each begins just before a fault, so that this meets a full window.
    for _ in 0..=dice.roll(3) {
        let at = dice.pick(&times).saturating_sub(dice.roll(400));
        let (jobs, lanes, nth) = (dice.pick(&[30, 100]), dice.pick(&[0, 0, 1, 7]), dice.pick(&[3, 20, 1_000]));
        steps.push(Step { at, action: Action::Backlog { jobs, slow: dice.one_in(4), lanes, nth } });
    }
}

pub(super) fn enqueue(world: &mut World, kind: &'static str, jobs: u32, lanes: u32, nth: u32) {
    for job in 1..=jobs {
        let lane = job.checked_rem(lanes).map(|lane| lane.to_string());
        let start_within = (job % nth == 0).then(|| ms(20 * u64::from(job)).as_secs_f64());
        let priority = if job % nth == 1 { Priority::Low } else { Priority::Normal };
        world.server.enqueue_new(&NewJob { lane, start_within, priority, ..new_job(kind) });
    }
    world.announce(kind, ms(0));
}
