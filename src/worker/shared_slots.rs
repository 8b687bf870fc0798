//! Slots that several workers of a program have in common.
//!
//! [`Division`] decides how many of them each worker may have. It gives the next free slot to the worker that has the fewest, and
//! among equals to the one that has waited longest. So busy workers come to have equal parts. A worker that wants no more leaves
//! the rest to the others.
//!
//! A worker asks before each claim, and reports what it has after each step. So a slot is taken from the moment when the claim is
//! sent until the handler has ended. A worker that got nothing is told when it may ask again.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::sync::{Mutex, MutexGuard};

/// A number of slots that several workers of a program share.
///
/// Use it if one program serves several schemas or databases, with one worker for each:
///
/// ```no_run
/// # #[cfg(feature = "blocking")]
/// # fn serve<T: venturi::blocking::Handler<()>>() -> Result<(), venturi::Error> {
/// use venturi::blocking::Worker;
/// use venturi::work::SharedSlots;
/// use venturi::{CancellationToken, Database};
///
/// let slots = SharedSlots::new(64);
/// let shutdown = CancellationToken::new();
/// std::thread::scope(|threads| {
///     for schema in ["north", "south"] {
///         let worker = Worker::builder(()).database(Database::from_env()?.schema(schema)?).register::<T>();
///         let worker = worker.shared_slots(&slots).build()?;
///         let shutdown = shutdown.clone();
///         threads.spawn(move || worker.run(shutdown));
///     }
///     Ok(())
/// })
/// # }
/// ```
///
/// * Together, the workers never run more jobs at once than there are slots.
/// * If several workers have more jobs than slots, they come to have equal parts. A running job is never stopped for that.
/// * A worker without jobs leaves its part to the others.
/// * A worker that stops gives all its slots back.
///
/// A worker takes the slots when it sends a claim. If its server doesn't reply, it keeps them for up to 12 seconds.
///
/// A clone has the same slots.
#[derive(Clone)]
pub struct SharedSlots(Arc<Common>);

struct Common {
    slots: usize,
    division: Mutex<Division>,
}

// A panic leaves the locked data complete.
impl std::panic::RefUnwindSafe for Common {}

impl SharedSlots {
    /// Slots for this many jobs at once. 0 counts as 1.
    #[must_use]
    pub fn new(slots: usize) -> Self {
        let slots = slots.max(1);
        Self(Arc::new(Common { slots, division: Mutex::new(Division::new(slots)) }))
    }

    /// How many there are.
    pub(crate) fn count(&self) -> usize {
        self.0.slots
    }

    /// Adds a worker. `wake` is called on any thread when the worker should look for free slots again.
    pub(super) fn join(&self, wake: impl Fn() + Send + Sync + 'static) -> Membership {
        let id = self.lock().join(Arc::new(wake));
        Membership { slots: self.clone(), id, told: None }
    }

    pub(super) fn occupancy(&self) -> Occupancy {
        let division = self.lock();
        Occupancy { slots: division.slots, free: division.free(), ended: division.ended }
    }

    pub(super) fn all_hang(&self) -> bool {
        let division = self.lock();
        division.members.values().map(|member| member.usage.hung).sum::<usize>() >= division.slots
    }

    fn lock(&self) -> MutexGuard<'_, Division> {
        self.0.division.lock()
    }
}

impl fmt::Debug for SharedSlots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SharedSlots").field("slots", &self.0.slots).field("free", &self.lock().free()).finish()
    }
}

/// The slots of all workers together.
pub(super) struct Occupancy {
    pub(super) slots: usize,
    pub(super) free: usize,
    /// How many runs have ended in them.
    pub(super) ended: u64,
}

/// The slots of one worker, as it reports them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Usage {
    /// Slots of handlers that run, and of claims that are on their way.
    pub(super) taken: usize,
    /// How many more the worker would fill at once.
    pub(super) wanted: usize,
    /// The slots of its handlers, if all of them hang.
    pub(super) hung: usize,
    /// How many runs have ended since the worker was started.
    pub(super) ended: u64,
}

/// A worker's access to the common slots. They are free again when this is dropped.
#[derive(Debug)]
pub(super) struct Membership {
    slots: SharedSlots,
    id: u64,
    /// The last report. `None` if more slots were taken since.
    told: Option<Usage>,
}

impl Membership {
    /// Takes free slots for a claim, and returns how many. `taken` slots stay with this worker.
    ///
    /// There is capacity for `most` jobs, and `likely` as many are there.
    pub(super) fn take(&mut self, taken: usize, most: usize, likely: usize) -> usize {
        self.told = None;
        self.slots.lock().take(self.id, taken, most, likely)
    }

    /// Reports what this worker has and wants. Wakes those that can have what it leaves.
    pub(super) fn report(&mut self, usage: Usage) {
        if self.told != Some(usage) {
            self.told = Some(usage);
            let woken = self.slots.lock().report(self.id, usage);
            woken.iter().for_each(|wake| wake());
        }
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let woken = self.slots.lock().leave(self.id);
        woken.iter().for_each(|wake| wake());
    }
}

/// Tells a worker that it should look again.
type Wake = Arc<dyn Fn() + Send + Sync>;

/// Divides the slots between the workers. It has no clock and does not wait.
struct Division {
    slots: usize,
    members: BTreeMap<u64, Member>,
    /// Counts the times when slots were given away, and the members.
    sequence: u64,
    /// How many runs have ended.
    ended: u64,
}

struct Member {
    usage: Usage,
    /// It got no slot when it asked last, and was not told to ask again.
    sleeps: bool,
    /// The value of `sequence` when it got slots last.
    served: u64,
    wake: Wake,
}

impl Division {
    fn new(slots: usize) -> Self {
        Self { slots, members: BTreeMap::new(), sequence: 0, ended: 0 }
    }

    fn free(&self) -> usize {
        self.slots.saturating_sub(self.members.values().map(|member| member.usage.taken).sum())
    }

    fn join(&mut self, wake: Wake) -> u64 {
        self.sequence += 1;
        self.members.insert(self.sequence, Member { usage: Usage::default(), sleeps: false, served: 0, wake });
        self.sequence
    }

    fn leave(&mut self, id: u64) -> Vec<Wake> {
        self.members.remove(&id);
        self.wake_others(id)
    }

    fn take(&mut self, id: u64, taken: usize, most: usize, likely: usize) -> usize {
        let Some(member) = self.members.get_mut(&id) else { return 0 };
        member.usage.taken = taken;
        let free = self.free();
        // If there may be fewer jobs, some slots are left. So another worker finds a free slot meanwhile.
        let wanted = most.min(likely.max(free.div_ceil(2)));
        let is_ours = |nth: &usize| nth + self.goes_to_others(id, taken + nth - 1) <= free;
        let got = (1..=wanted.min(free)).take_while(is_ours).count();
        self.sequence += u64::from(got > 0);
        if let Some(member) = self.members.get_mut(&id) {
            member.usage.taken = taken + got;
            member.sleeps = got == 0 && most > 0;
            if got > 0 {
                member.served = self.sequence;
            }
        }
        got
    }

    fn report(&mut self, id: u64, usage: Usage) -> Vec<Wake> {
        let Some(member) = self.members.get_mut(&id) else { return Vec::new() };
        self.ended += usage.ended - member.usage.ended;
        member.usage = usage;
        member.sleeps &= usage.wanted > 0;
        self.wake_others(id)
    }

    /// How many slots the others get before a worker with `taken` slots gets its next one.
    fn goes_to_others(&self, id: u64, taken: usize) -> usize {
        let served = self.members.get(&id).map_or(0, |member| member.served);
        let others = self.members.iter().filter(|(other, member)| **other != id && member.usage.wanted > 0);
        let first = others.map(|(other, member)| {
            let goes_first = (member.served, *other) < (served, id);
            (taken + usize::from(goes_first)).saturating_sub(member.usage.taken).min(member.usage.wanted)
        });
        first.sum()
    }

    /// The workers that sleep although they can have a slot. Each is told once.
    fn wake_others(&mut self, id: u64) -> Vec<Wake> {
        let free = self.free();
        if free == 0 {
            return Vec::new();
        }
        let sleeping = self.members.iter().filter(|(other, member)| **other != id && member.sleeps);
        let can_have = |(other, member): &(&u64, &Member)| self.goes_to_others(**other, member.usage.taken) < free;
        let ready: Vec<u64> = sleeping.filter(can_have).map(|(other, _)| *other).collect();
        let wake = |id| {
            let member = self.members.get_mut(&id)?;
            member.sleeps = false;
            Some(member.wake.clone())
        };
        ready.into_iter().filter_map(wake).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::backoff::mix;

    /// A worker that always has more jobs than slots, or this many.
    struct Worker {
        membership: Membership,
        jobs: usize,
        running: usize,
        ended: u64,
    }

    impl Worker {
        fn report(&mut self) {
            let (taken, wanted, ended) = (self.running, self.jobs, self.ended);
            self.membership.report(Usage { taken, wanted, hung: 0, ended });
        }

        /// Starts as many jobs as it may.
        fn claim(&mut self) -> usize {
            let got = self.membership.take(self.running, self.jobs, self.jobs);
            (self.running, self.jobs) = (self.running + got, self.jobs - got);
            self.report();
            got
        }

        fn end(&mut self, runs: usize) {
            self.running -= runs;
            self.ended += runs as u64;
        }
    }

    /// Workers with these numbers of jobs, and the list of those that were woken.
    fn workers(slots: usize, jobs: &[usize]) -> (Vec<Worker>, Arc<Mutex<Vec<usize>>>) {
        let (slots, woken) = (SharedSlots::new(slots), Arc::<Mutex<Vec<usize>>>::default());
        let worker = |(nth, jobs): (usize, &usize)| {
            let woken = Arc::clone(&woken);
            let membership = slots.join(move || woken.lock().push(nth));
            Worker { membership, jobs: *jobs, running: 0, ended: 0 }
        };
        (jobs.iter().enumerate().map(worker).collect(), woken)
    }

    #[test]
    fn the_next_slot_goes_to_the_worker_that_has_the_fewest() {
        let (mut workers, woken) = workers(8, &[100, 100]);
        assert_eq!((workers[0].claim(), workers[1].claim()), (8, 0));
        for ended in 1..=4 {
            workers[0].end(1);
            assert_eq!(workers[0].claim(), 0, "the other one has fewer");
            assert_eq!(std::mem::take(&mut *woken.lock()), [1]);
            assert_eq!((workers[1].claim(), workers[1].running), (1, ended));
            assert_eq!(workers[1].claim(), 0);
        }
        workers[0].end(1);
        assert_eq!(workers[0].claim(), 1, "now both have the same");
    }

    #[test]
    fn workers_alternate_if_there_are_fewer_slots_than_workers() {
        let (mut workers, woken) = workers(1, &[100, 100, 100]);
        let mut order = Vec::new();
        workers.iter_mut().for_each(|worker| _ = worker.claim());
        for _ in 0..9 {
            let busy = workers.iter().position(|worker| worker.running == 1).unwrap();
            order.push(busy);
            workers[busy].end(1);
            assert_eq!(workers[busy].claim(), 0);
            let next = std::mem::take(&mut *woken.lock());
            assert_eq!((next.len(), workers[next[0]].claim()), (1, 1));
        }
        assert_eq!(order, [0, 1, 2, 0, 1, 2, 0, 1, 2]);
    }

    #[test]
    fn a_worker_that_may_find_little_leaves_half_of_the_free_slots() {
        let (mut workers, _) = workers(64, &[0, 0]);
        let [first, second] = &mut workers[..] else { unreachable!() };
        assert_eq!(first.membership.take(0, 64, 1), 32);
        assert_eq!(second.membership.take(0, 64, 1), 16);
        assert_eq!(second.membership.take(16, 48, 100), 16, "a busy one takes all");
    }

    #[test]
    fn the_slots_of_a_worker_that_is_gone_are_free() {
        let (mut workers, woken) = workers(4, &[10, 10]);
        assert_eq!((workers[0].claim(), workers[1].claim()), (4, 0));
        drop(workers.remove(0));
        assert_eq!((&woken.lock()[..], workers[0].claim()), (&[1][..], 4));
    }

    #[test]
    fn in_any_order_no_slot_is_given_twice_and_no_worker_is_forgotten() {
        for seed in 0..2_000 {
            let mut random = seed;
            let mut dice = |below: usize| {
                random = mix(random);
                usize::try_from(random >> 33).unwrap() % below
            };
            let slots = 1 + dice(9);
            let jobs: Vec<usize> = (0..1 + dice(5)).map(|_| dice(40)).collect();
            let (mut workers, woken) = workers(slots, &jobs);
            let mut awake: Vec<usize> = (0..workers.len()).collect();
            loop {
                awake.append(&mut woken.lock());
                let running = (0..workers.len()).filter(|nth| workers[*nth].running > 0);
                let able: Vec<usize> = awake.iter().copied().chain(running).collect();
                if able.is_empty() {
                    break;
                }
                let nth = able[dice(able.len())];
                awake.retain(|other| *other != nth);
                let worker = &mut workers[nth];
                worker.end(dice(worker.running + 1));
                if worker.claim() > 0 && worker.jobs > 0 {
                    awake.push(nth);
                }
                assert!(workers.iter().map(|worker| worker.running).sum::<usize>() <= slots, "seed {seed}");
            }
            assert!(workers.iter().all(|worker| worker.jobs == 0), "seed {seed}: a worker was not woken");
        }
    }
}
