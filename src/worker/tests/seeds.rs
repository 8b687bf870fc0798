//! Runs many stories on all cores. Each is made from a seed.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// How often each thing happened. For names that begin with "most", the highest number of any story.
pub(crate) type Figures = BTreeMap<&'static str, u64>;

/// After this many failures, no more stories are run.
const ENOUGH: usize = 3;

/// A number from the environment.
fn number(name: &str, usual: u64) -> u64 {
    std::env::var(name).map_or(usual, |text| text.parse().unwrap_or_else(|_| panic!("{name}={text}")))
}

/// Runs the stories of these seeds with `tell`, and adds up the figures. Each thread has its own
/// `fixture`. If some stories fail, returns the texts of the first ones.
pub(crate) fn try_each<P>(
    seeds: Range<u64>,
    progress: bool,
    fixture: impl Fn() -> P + Sync,
    tell: impl Fn(&mut P, u64) -> Result<Figures, String> + Sync,
) -> Result<Figures, String> {
    let (next, failed) = (AtomicU64::new(seeds.start), Mutex::new(BTreeMap::new()));
    let totals = Mutex::new(Figures::new());
    let work = || {
        let mut fixture = fixture();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= seeds.end || failed.lock().unwrap().len() >= ENOUGH {
                return;
            }
            match tell(&mut fixture, seed) {
                Ok(figures) => add(&mut totals.lock().unwrap(), figures),
                Err(text) => _ = failed.lock().unwrap().insert(seed, text),
            }
            let told = seed + 1 - seeds.start;
            if progress && told.is_multiple_of(1_000) {
                println!("{told} of {} seeds", seeds.end - seeds.start);
            }
        }
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| (0..cores).for_each(|_| _ = scope.spawn(work)));
    let failed: Vec<String> = failed.into_inner().unwrap().into_values().collect();
    if failed.is_empty() { Ok(totals.into_inner().unwrap()) } else { Err(failed.join("\n")) }
}

/// Runs as many seeds as the environment says, and prints the figures.
pub(crate) fn try_many(all_well: &str, try_seeds: impl FnOnce(u64, u64) -> Result<Figures, String>) {
    let (first, seeds) = (number("VENTURI_FIRST_SEED", 0), number("VENTURI_SEEDS", 1_000));
    match try_seeds(first, seeds) {
        Ok(figures) => {
            show(&figures);
            println!("{all_well} of {seeds} seeds from {first} on");
        }
        Err(failed) => panic!("\n{failed}"),
    }
}

pub(crate) fn show(figures: &Figures) {
    figures.iter().for_each(|(what, count)| println!("{count:>12} {what}"));
}

fn add(totals: &mut Figures, figures: Figures) {
    for (what, count) in figures {
        let total = totals.entry(what).or_default();
        *total = if what.starts_with("most ") { count.max(*total) } else { *total + count };
    }
}
