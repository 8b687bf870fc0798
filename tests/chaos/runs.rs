//! The tests, each with its own choice of faults.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use test_support::dice::Dice;

use super::{Commits, Fault, Outcomes, Pace, Scene, Verdict, of_members, of_the_server};

const SEED: &str = "VENTURI_CHAOS_SEED";
const CRASHES: &str = "VENTURI_CHAOS_CRASHES";
const MINUTES: &str = "VENTURI_CHAOS_MINUTES";

/// Each fault happens once. The faults of members come first, so that recovery has a calm time around it.
#[test]
fn no_fault_loses_a_job_or_runs_it_twice() -> Outcomes {
    let seed = seed()?;
    let mut dice = Dice::new(seed);
    let mut faults = of_members(&mut dice, Pace::Short);
    faults.extend(of_the_server(&mut dice, Pace::Short));
    let scene = Scene::on_one_server(seed, Commits::Durable)?;
    let story = || {
        scene.await_more(20, Duration::from_secs(30))?;
        for fault in &faults {
            fault.happen(&scene)?;
            scene.check_attendance()?;
            std::thread::sleep(dice.millis(200, 1_000));
        }
        scene.await_more(10, Duration::from_secs(30))?;
        scene.settle()
    };
    conclude(seed, &scene, story)
}

/// For `scripts/chaos`: runs for several minutes with longer faults, and often two at a time.
#[test]
#[ignore = "takes as long as it is told to"]
fn for_minutes() -> Outcomes {
    let (seed, minutes) = (seed()?, std::env::var(MINUTES)?.parse::<f64>()?);
    let mut dice = Dice::new(seed);
    let scene = Scene::on_one_server(seed, Commits::Durable)?;
    let until = Instant::now() + Duration::from_secs_f64(minutes * 60.0);
    let story = || {
        while Instant::now() < until {
            let (mut members, server) = (of_members(&mut dice, Pace::Long), of_the_server(&mut dice, Pace::Long));
            // Sometimes run one fault at a time, so that recovery has a calm time around it.
            let lanes = if dice.roll(3) == 0 {
                members.extend(server);
                vec![members]
            } else {
                vec![members, server]
            };
            let lanes = lanes.into_iter().map(|faults| (faults, dice.fork())).collect();
            perform(&scene, lanes, until)?;
            scene.check_attendance()?;
        }
        scene.await_more(10, Duration::from_secs(60))?;
        scene.settle().map(Verdict::with_time_limits)
    };
    conclude(seed, &scene, story)
}

/// Performs all lanes at once, and the faults of each lane one after the other.
fn perform(scene: &Scene, lanes: Vec<(Vec<Fault>, Dice)>, until: Instant) -> Outcomes {
    let run = |(faults, mut dice): (Vec<Fault>, Dice)| -> Outcomes {
        for fault in faults.into_iter().take_while(|_| Instant::now() < until) {
            fault.happen(scene)?;
            std::thread::sleep(dice.millis(100, 3_000));
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        let running: Vec<_> = lanes.into_iter().map(|lane| scope.spawn(move || run(lane))).collect();
        running.into_iter().try_for_each(|lane| lane.join().map_err(|_| "a lane of faults panicked")?)
    })
}

/// The standby is synchronous, so all acknowledged jobs must be there.
#[test]
fn workers_and_producers_go_on_with_the_standby_and_nothing_acknowledged_is_lost() -> Outcomes {
    let seed = seed()?;
    let mut scene = Scene::on_two_servers(seed)?;
    scene.await_more(60, Duration::from_secs(60))?;
    scene.fail_over()?;
    let story = || {
        scene.await_more(60, Duration::from_secs(60))?;
        scene.settle()
    };
    conclude(seed, &scene, story)
}

/// The server has `synchronous_commit = off`. `scripts/chaos --crashes N` has more crashes.
#[test]
fn crashes_that_lose_commits_cost_no_slot_and_give_no_job_the_result_of_another() -> Outcomes {
    let seed = seed()?;
    let crashes: usize = std::env::var(CRASHES).map_or(Ok(3), |count| count.parse())?;
    let mut dice = Dice::new(seed);
    let scene = Scene::on_one_server(seed, Commits::Lost)?;
    let story = || {
        for _ in 0..crashes {
            scene.await_more(5, Duration::from_secs(60))?;
            std::thread::sleep(dice.millis(200, 3_000));
            let power_cut = Fault::Restart { immediate: true, away: dice.millis(0, 1_500) };
            dice.pick(&[Fault::Crash, power_cut]).happen(&scene)?;
        }
        scene.await_more(5, Duration::from_secs(60))?;
        let verdict = scene.settle()?;
        // A few crashes may all come right after a write of the log.
        if crashes >= 20 && verdict.lost_tasks == 0 { Err("no crash has lost a commit".into()) } else { Ok(verdict) }
    };
    conclude(seed, &scene, story)
}

/// Otherwise a clean result would prove nothing.
#[test]
fn each_rule_of_the_ledger_finds_what_breaks_it() -> Outcomes {
    let (found, rules) = super::find_what_is_planted()?;
    assert_eq!(found.len(), rules, "{found:#?}");
    Ok(())
}

/// Not a test. The copies of this program run this.
#[test]
fn a_member() -> Outcomes {
    super::serve()
}

/// A new seed each time, unless one is given.
fn seed() -> Outcomes<u64> {
    match std::env::var(SEED) {
        Ok(seed) => Ok(seed.parse()?),
        Err(_) => Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.subsec_micros().into()),
    }
}

/// Prints what happened, also after a success, for people who run one test by hand.
fn conclude(seed: u64, scene: &Scene, story: impl FnOnce() -> Outcomes<Verdict>) -> Outcomes {
    let (trouble, figures) = match story() {
        Ok(Verdict { wrong, figures, .. }) => (wrong.join("\n"), figures),
        Err(error) => (format!("{error}\n{}", scene.last_words()), "it did not come to its end".to_owned()),
    };
    eprintln!("{}\nseed {seed}: {figures}", scene.chronicle.text());
    if trouble.is_empty() { Ok(()) } else { Err(format!("{SEED}={seed}:\n{trouble}").into()) }
}
