//! Delays: how long a failed job waits for its next run, and how long a statement or connection waits for its next try.

use std::time::Duration;

use crate::limits::MAX_DELAY;

const DEFAULT_BASE: Duration = Duration::from_millis(500);
const DEFAULT_CAP: Duration = Duration::from_secs(120);

/// A smaller base would make every delay zero.
const MIN_BASE: Duration = Duration::from_millis(1);

/// A list has a fixed size, because a `Backoff` is `Copy`.
const MAX_LISTED: usize = 16;

/// From this failure on, each backoff has reached its last delay.
const SETTLED: u32 = 48;

pub(crate) const DEFAULT_JITTER: f64 = 0.5;

/// How long a failed job waits for its next attempt. Jitter shortens each delay, by default by up to half.
///
/// | constructor | delays after the first, second and later failures |
/// |---|---|
/// | [`exponential(10 s, 1 h)`](Self::exponential) | 10 s, 20 s, 40 s and so on, up to an hour |
/// | [`delays([10 s, 5 min])`](Self::delays) | 10 s, and then always 5 minutes |
/// | [`new(500 ms, 2 min)`](Self::new), the default | 0, 0, 0.5 s, 1 s, 2 s, 3.5 s and so on, up to 2 minutes |
///
/// ```
/// use std::time::Duration;
/// use venturi::Backoff;
///
/// let patient = Backoff::exponential(Duration::from_secs(10), Duration::from_secs(3_600));
/// assert_eq!(patient.cap(), Duration::from_secs(3_600));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Backoff {
    base: Duration,
    cap: Duration,
    growth: Growth,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Growth {
    Fibonacci,
    Doubling,
    /// Milliseconds. The last one that was given fills the rest.
    Listed([u64; MAX_LISTED]),
}

impl Default for Backoff {
    fn default() -> Self {
        Self { base: DEFAULT_BASE, cap: DEFAULT_CAP, growth: Growth::Fibonacci }
    }
}

impl Backoff {
    /// Waits for `first` after the first failure, and twice as long after each further one, but never longer than `cap`.
    ///
    /// In the macro, write `backoff = "10s".."1h"`. `first` is clamped to 1 ms … 100 years, and `cap` to `first` … 100 years.
    #[must_use]
    pub fn exponential(first: Duration, cap: Duration) -> Self {
        Self { growth: Growth::Doubling, ..Self::new(first, cap) }
    }

    /// Waits for `base × (fib(n) − 1)` after the n-th failure, but never longer than `cap`.
    ///
    /// **The first two retries start at once**, whatever `base` is. That suits many attempts. For a few attempts that should
    /// outlast an outage, use [`exponential`](Self::exponential).
    ///
    /// `base` is clamped to 1 ms … 100 years, and `cap` to `base` … 100 years. If both are equal, all delays from the
    /// third failure on are the same.
    #[must_use]
    pub fn new(base: Duration, cap: Duration) -> Self {
        let base = base.clamp(MIN_BASE, MAX_DELAY);
        Self { base, cap: cap.clamp(base, MAX_DELAY), growth: Growth::Fibonacci }
    }

    /// Creates a backoff from the delays after the first failure, the second and so on. The last one repeats.
    ///
    /// Each is rounded up to milliseconds, and is at most 100 years. Jitter shortens them, too. A list without a delay or with more than
    /// 16 does not compile.
    ///
    /// ```
    /// # use {std::time::Duration, venturi::Backoff};
    /// let backoff = Backoff::delays([10, 60, 3_600].map(Duration::from_secs));
    /// assert_eq!((backoff.base(), backoff.cap()), (Duration::from_secs(10), Duration::from_secs(3_600)));
    /// ```
    #[must_use]
    pub fn delays<const N: usize>(delays: [Duration; N]) -> Self {
        const { assert!(N > 0 && N <= MAX_LISTED, "list 1 to 16 delays; the last one repeats") }
        let millis =
            |nth: usize| delays.get(nth.min(N - 1)).map_or(0, |it| (*it).min(MAX_DELAY).as_nanos().div_ceil(1_000_000));
        let list: [u64; MAX_LISTED] = std::array::from_fn(|nth| u64::try_from(millis(nth)).unwrap_or(u64::MAX));
        let [least, most] =
            [list.iter().min(), list.iter().max()].map(|it| Duration::from_millis(it.copied().unwrap_or(0)));
        Self { growth: Growth::Listed(list), ..Self::new(if least.is_zero() { DEFAULT_BASE } else { least }, most) }
    }

    /// The part of a stored policy that one failure needs.
    pub(crate) fn stored(delay: Duration, base: Duration) -> Self {
        Self { base, ..Self::delays([delay]) }
    }

    /// The unit of the delays, or the shortest one of a list. A job waits at least this long after a crash or a timeout. So for a list
    /// with a zero, it is 500 ms.
    #[must_use]
    pub fn base(&self) -> Duration {
        self.base
    }

    /// The longest delay.
    #[must_use]
    pub fn cap(&self) -> Duration {
        self.cap
    }

    /// The delay of a job that has failed `failures` times. It lies in `[d × (1 − jitter), d]`.
    ///
    /// The same job and failure give the same delay in every process. So a repeated settlement writes what the first
    /// one wrote.
    pub(crate) fn delay(self, failures: u32, jitter: f64, job: i64) -> Duration {
        let full = self.full_delay(failures);
        let seed = mix(u64::from_le_bytes(job.to_le_bytes()));
        shortened(full, jitter, mix(seed ^ u64::from(failures)))
    }

    /// The delays before jitter, up to the one that repeats.
    pub(crate) fn all_delays(self) -> impl Iterator<Item = Duration> {
        let last = (1..SETTLED).rfind(|nth| self.full_delay(*nth) != self.full_delay(SETTLED)).map_or(1, |nth| nth + 1);
        (1..=last).map(move |nth| self.full_delay(nth))
    }

    fn full_delay(self, failures: u32) -> Duration {
        match self.growth {
            Growth::Fibonacci => {
                multiplier(failures).map_or(self.cap, |times| self.base.saturating_mul(times)).min(self.cap)
            }
            Growth::Doubling => {
                (1..failures.min(SETTLED)).fold(self.base, |delay, _| delay.saturating_mul(2)).min(self.cap)
            }
            Growth::Listed(list) => {
                Duration::from_millis(list.into_iter().take(failures as usize).next_back().unwrap_or(0))
            }
        }
    }
}

/// `fib(n) − 1`. `None` means that the number is larger than any cap allows.
fn multiplier(n: u32) -> Option<u32> {
    let (mut fib, mut next) = (0_u32, Some(1_u32));
    for _ in 0..n {
        (fib, next) = (next?, fib.checked_add(next?));
    }
    Some(fib.saturating_sub(1))
}

/// Shortens `full` by a random part of `jitter` (0 to 1) of it.
fn shortened(full: Duration, jitter: f64, random: u64) -> Duration {
    let factor = 1.0 - jitter.clamp(0.0, 1.0) * (1.0 - unit(random));
    Duration::try_from_secs_f64(full.as_secs_f64() * factor).map_or(full, |delay| delay.min(full))
}

/// A random number as a fraction in `[0, 1)`.
fn unit(random: u64) -> f64 {
    const BITS: u32 = f64::MANTISSA_DIGITS;
    (random >> (u64::BITS - BITS)) as f64 / (1_u64 << BITS) as f64
}

/// One step of `SplitMix64`. The result looks random, but the same input always gives the same result.
pub(crate) fn mix(x: u64) -> u64 {
    let x = x.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let x = (x ^ (x >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let x = (x ^ (x >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    x ^ (x >> 31)
}

/// The waits between the tries of one statement or one connection. They double from 100 ms to 5 s. Each is shortened by
/// up to half, so that workers which lost the same server don't come back together.
#[derive(Clone, Debug)]
pub(crate) struct Retry {
    random: u64,
    full: Duration,
    longest: Duration,
    first: Duration,
}

impl Retry {
    const FIRST: Duration = Duration::from_millis(100);
    const LONGEST: Duration = Duration::from_secs(5);
    const JITTER: f64 = 0.5;

    pub(crate) fn new(seed: u64) -> Self {
        Self::between(seed, Self::FIRST, Self::LONGEST)
    }

    /// Creates one with other limits.
    pub(crate) fn between(seed: u64, first: Duration, longest: Duration) -> Self {
        Self { random: seed, full: first, longest, first }
    }

    pub(crate) fn next_delay(&mut self) -> Duration {
        let full = self.full;
        self.full = full.saturating_mul(2).min(self.longest);
        self.random = mix(self.random);
        shortened(full, Self::JITTER, self.random)
    }

    /// Starts over with the first wait. Call this after a success.
    pub(crate) fn reset(&mut self) {
        self.full = self.first;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn exact(backoff: Backoff, failures: u32) -> Duration {
        backoff.delay(failures, 0.0, 1)
    }

    #[test]
    fn the_default_grows_from_half_a_second_to_two_minutes() {
        let delays: Vec<u128> = (0..8).map(|n| exact(Backoff::default(), n).as_millis()).collect();
        assert_eq!(delays, [0, 0, 0, 500, 1_000, 2_000, 3_500, 6_000]);
        assert_eq!(exact(Backoff::default(), 20), DEFAULT_CAP);
    }

    #[test]
    fn an_exponential_backoff_waits_after_the_first_failure_and_doubles_up_to_its_cap() {
        let backoff = Backoff::exponential(10 * MS, 70 * MS);
        assert_eq!([1, 2, 3, 4, u32::MAX].map(|nth| exact(backoff, nth).as_millis()), [10, 20, 40, 70, 70]);
        assert_eq!(exact(Backoff::exponential(Duration::ZERO, Duration::MAX), u32::MAX), MAX_DELAY);
    }

    #[test]
    fn multipliers_are_the_fibonacci_numbers_less_one() {
        let wanted = [0, 0, 1, 2, 4, 7, 12, 20, 33, 54, 88, 143, 232, 376];
        let found: Vec<u32> = (1..).take(wanted.len()).map(|n| multiplier(n).unwrap()).collect();
        assert_eq!(found, wanted);
        assert_eq!(multiplier(0), Some(0));
        assert_eq!(multiplier(47), Some(2_971_215_072));
        assert_eq!(multiplier(48), None);
        assert_eq!(multiplier(u32::MAX), None);
    }

    #[test]
    fn degenerate_settings_are_clamped() {
        let zero = Backoff::new(Duration::ZERO, Duration::ZERO);
        assert_eq!((zero.base(), zero.cap()), (MS, MS));
        let upside_down = Backoff::new(Duration::from_secs(9), Duration::from_secs(1));
        assert_eq!(upside_down.cap(), Duration::from_secs(9));
        let endless = Backoff::new(Duration::MAX, Duration::MAX);
        assert_eq!((endless.base(), endless.cap()), (MAX_DELAY, MAX_DELAY));
    }

    #[test]
    fn a_recovered_job_never_comes_back_at_once() {
        let policy = crate::job::policy::Policy::default();
        assert_eq!(policy.delay_after_crash(0, 7), DEFAULT_BASE);
        assert!(policy.delay_after_crash(8, 7) > DEFAULT_BASE);
    }

    #[test]
    fn a_list_begins_with_its_first_delay_and_repeats_its_last() {
        let backoff = Backoff::delays([5, 0, 60].map(Duration::from_secs));
        assert_eq!([1, 2, 3, 4, u32::MAX].map(|nth| backoff.delay(nth, 0.0, 7).as_secs()), [5, 0, 60, 60, 60]);
        assert_eq!((backoff.base(), backoff.cap().as_secs()), (DEFAULT_BASE, 60));
        let extreme = Backoff::delays([Duration::from_nanos(1), Duration::MAX]);
        assert_eq!(Vec::from_iter(extreme.all_delays()), [MIN_BASE, MAX_DELAY]);
    }

    #[test]
    fn the_stored_delays_are_those_of_each_failure() {
        let hours = std::array::from_fn::<_, 16, _>(|nth| Duration::from_secs(3_600 * nth as u64));
        for backoff in [
            Backoff::default(),
            Backoff::new(MIN_BASE, MAX_DELAY),
            Backoff::exponential(MIN_BASE, MAX_DELAY),
            Backoff::delays(hours),
            Backoff::delays([MIN_BASE]),
        ] {
            let stored = Vec::from_iter(backoff.all_delays());
            for nth in 1..100 {
                assert_eq!(
                    stored.iter().take(nth as usize).next_back(),
                    Some(&backoff.delay(nth, 0.0, 7)),
                    "{backoff:?}"
                );
            }
        }
    }

    #[test]
    fn jitter_differs_between_jobs_and_between_failures() {
        let backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(1));
        assert_ne!(backoff.delay(9, 1.0, 1), backoff.delay(9, 1.0, 2));
        assert_ne!(backoff.delay(9, 1.0, 1), backoff.delay(10, 1.0, 1));
    }

    #[test]
    fn jitter_spreads_over_its_whole_range() {
        let backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(1));
        let delays: Vec<f64> = (0..1_000).map(|job| backoff.delay(9, 0.5, job).as_secs_f64()).collect();
        assert!(delays.iter().all(|delay| (0.5..=1.0).contains(delay)));
        let mean = delays.iter().sum::<f64>() / 1_000.0;
        assert!((0.73..0.77).contains(&mean), "{mean}");
    }

    proptest! {
        #[test]
        fn a_delay_is_deterministic_and_bounded(
            base in 1_u64..10_000_000,
            cap in any::<u64>(),
            n in any::<u32>(),
            job in any::<i64>(),
            jitter in any::<f64>(),
        ) {
            let backoff = Backoff::new(Duration::from_millis(base), Duration::from_millis(cap));
            let full = backoff.delay(n, 0.0, job);
            let delay = backoff.delay(n, jitter, job);
            prop_assert_eq!(delay, backoff.delay(n, jitter, job));
            prop_assert!(delay <= full && full <= backoff.cap());
            let half = backoff.delay(n, 0.5, job);
            prop_assert!(half.as_secs_f64() >= full.as_secs_f64() * 0.499_999);
        }

        #[test]
        fn delays_never_shrink_with_more_failures(base in 1_u64..10_000, cap in any::<u64>(), n in 0_u32..100) {
            let backoff = Backoff::new(Duration::from_millis(base), Duration::from_millis(cap));
            prop_assert!(exact(backoff, n) <= exact(backoff, n + 1));
        }
    }

    #[test]
    fn retries_double_up_to_five_seconds_and_start_over_after_a_success() {
        let mut retry = Retry::new(3);
        for full in [100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000] {
            let wait = retry.next_delay();
            assert!(wait <= MS * full && wait >= MS * full / 2, "{wait:?} for {full} ms");
        }
        retry.reset();
        assert!(retry.next_delay() <= Retry::FIRST);
    }

    #[test]
    fn two_workers_retry_at_different_times() {
        assert_ne!(Retry::new(1).next_delay(), Retry::new(2).next_delay());
    }
}
