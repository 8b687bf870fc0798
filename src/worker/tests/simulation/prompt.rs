//! A story without faults, in which no job may wait for a poll: workers have to tell each other of all that a limit lets go.

use std::collections::BTreeMap;
use std::time::Duration;

use test_support::dice::Dice;

use super::lanes::{Rules, any_lane};
use crate::handler::report::RunEnd;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::worker::Input;
use crate::worker::kinds::KindRule;
use crate::worker::queries::any_startable::AnyStartable;
use crate::worker::settings::Config;
use crate::worker::tests::server::{Flaw, new_job};
use crate::worker::tests::world::{Behaviour, World, config, kind, ms};

const KINDS: [&str; 2] = ["a", "b"];
const JOBS: u64 = 80;

/// How long a job may be startable beside a free slot, while none of its kind starts. Each worker
/// may miss its time slice.
const LONGEST_WAIT: Duration = Duration::from_millis(900);

/// Panics if a job stalls.
pub(super) fn perform(seed: u64, flaw: Option<Flaw>) {
    let mut dice = Dice::scrambled(seed);
    let mut world = World::new(1);
    world.server.flaw = flaw;
    world.latency = ms(dice.pick(&[0, 2, 10]));
    world.behave(move |_, id| behaviour(&mut Dice::scrambled(seed ^ id.job.unsigned_abs() << 32), id.run));
    let kinds = KINDS.map(|name| KindRule { limits: Rules::new(&mut dice).limits(), ..kind(name) });
    let slots = Vec::from_iter((0..=dice.roll(5)).map(|_| dice.pick(&[1, 3, 16])));
    let fetch_ahead = Dice::scrambled(!seed).pick(&[0, 0, 100]);
    for slots in &slots {
        world.add(Config { poll_max: ms(3_600_000), fetch_ahead, ..config(*slots) }, kinds.to_vec());
    }
    let last = enqueue(&mut dice, &mut world);
    if slots.len() > 1 && dice.one_in(3) {
        world.at(ms(1_000 + dice.roll(3_000)), |world| world.tell(0, Input::Shutdown));
    }
    watch(&mut world, &slots, last);
}

fn behaviour(dice: &mut Dice, run: i32) -> Behaviour {
    let longest = dice.pick(&[10, 100, 100, 200, 200, 2_500]);
    let plain = Behaviour::takes(ms(1 + dice.roll(longest)));
    match dice.roll(10) {
        _ if run > 1 => plain,
        0 => Behaviour { end: RunEnd::Paused { resume_in: ms(dice.roll(2) * 1_500), note: None }, ..plain },
        1 => Behaviour { end: RunEnd::Failed { message: "no".into(), permanent: dice.one_in(2) }, ..plain },
        2 => Behaviour { completes_at: Some(plain.takes.saturating_sub(ms(5))), ..plain },
        _ => plain,
    }
}

/// Short gaps make the kinds busy. Returns the time of the last job.
fn enqueue(dice: &mut Dice, world: &mut World) -> Duration {
    let (lanes, gap, mut at) = (dice.pick(&[2, 5, 40]), dice.pick(&[20, 50, 300]), ms(1_000));
    for _ in 0..JOBS {
        at += ms(dice.roll(gap));
        let (name, is_announced) = (dice.pick(&KINDS), !dice.one_in(20));
        let priority = dice.pick(&[Priority::High, Priority::Normal, Priority::Normal, Priority::Low]);
        let job = NewJob { lane: any_lane(dice, lanes), priority, ..new_job(name) };
        world.at(at, move |world| {
            world.server.enqueue_new(&job);
            if is_announced {
                world.announce_with_commit(name, Duration::ZERO);
            } else {
                world.announce(name, Duration::ZERO);
            }
        });
    }
    at
}

fn watch(world: &mut World, slots: &[usize], last_job: Duration) {
    let mut served_at = BTreeMap::new();
    while world.time <= last_job || !world.all_finished() {
        let claims = world.server.claims.len();
        world.run_until(world.time + ms(50));
        let has_slot = (0..slots.len()).any(|node| !world.is_stopping(node) && world.claimed_by(node) < slots[node]);
        for name in KINDS {
            let server = &world.server;
            let kind_of = |id| server.live.get(id).unwrap_or_else(|| &server.finished[id].0).kind;
            let has_started = server.claims[claims..].iter().any(|(_, run, ..)| kind_of(&run.job) == name);
            if has_started || !has_slot || !server.any_startable(&AnyStartable { kinds: vec![name], skip: Vec::new() })
            {
                served_at.insert(name, world.time);
            }
            let since = served_at[name];
            assert!(
                world.time - since < LONGEST_WAIT,
                "nothing stalls: \"{name}\" waits since {since:?}, with the slots {slots:?} and {:?}",
                server.lanes.limits
            );
        }
        assert!(world.time < ms(600_000), "everything settles when nothing goes wrong: {:?}", world.server.live);
    }
}
