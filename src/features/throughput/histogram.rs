//! How many durations fall into each of a fixed series of ranges.

use std::ops::Range;
use std::time::Duration;

/// How many ranges lie between a duration and twice that duration. So the end of each range is 19 % above its start.
const PER_DOUBLING: f64 = 4.0;

/// The last range begins after more than a year, and also takes all longer durations.
const RANGES: usize = 143;

/// A smaller difference is no slowdown, however short the runs are.
const NOTICEABLE: Duration = Duration::from_millis(5);

/// The run times or the waits of some runs.
///
/// It keeps only a count for each range of durations. So a quantile may be wrong by a fifth, or by a millisecond.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Histogram(Vec<u64>);

impl Histogram {
    /// The number of runs.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.0.iter().sum()
    }

    /// Half of the durations are shorter than this. `None` means that there are none.
    #[must_use]
    pub fn median(&self) -> Option<Duration> {
        self.quantile(0.5)
    }

    /// 95 % of the durations are shorter than this. `None` means that there are none.
    #[must_use]
    pub fn p95(&self) -> Option<Duration> {
        self.quantile(0.95)
    }

    /// How many times longer these durations are than the `usual` ones, by their median or their p95.
    ///
    /// `None` means that the difference may be noise: it is less than 50 % or less than 5 ms, or there are fewer than five runs.
    /// The p95 is compared only if there are at least 100 runs.
    pub(crate) fn slowdown_since(&self, usual: &Self) -> Option<f64> {
        let factor = |&(part, least_runs): &(f64, u64)| {
            let (now, before) = (self.quantile(part)?, usual.quantile(part)?);
            let is_clear = self.count() >= least_runs && now >= before.mul_f64(1.5).max(before + NOTICEABLE);
            is_clear.then(|| now.div_duration_f64(before))
        };
        [(0.5, 5), (0.95, 100)].iter().filter_map(factor).reduce(f64::max)
    }

    /// The ranges that have durations, the shortest first, with their counts.
    pub fn ranges(&self) -> impl Iterator<Item = (Range<Duration>, u64)> {
        let filled = self.0.iter().enumerate().filter(|(_, count)| **count > 0);
        filled.map(|(nth, count)| (start_of(nth)..start_of(nth + 1), *count))
    }

    /// It takes the durations of a range to be evenly spread.
    fn quantile(&self, part: f64) -> Option<Duration> {
        let mut left = part * self.count() as f64;
        for (range, count) in self.ranges() {
            if left <= count as f64 {
                return Some(range.start + range.end.saturating_sub(range.start).mul_f64(left / count as f64));
            }
            left -= count as f64;
        }
        None
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "it rounds a small positive number down"
    )]
    pub(crate) fn record(&mut self, duration: Duration) {
        let milliseconds = duration.as_secs_f64() * 1_000.0;
        let nth = if milliseconds < 1.0 { 0 } else { 1 + (milliseconds.log2() * PER_DOUBLING) as usize };
        self.add_to(nth, 1);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other.0.iter().enumerate().for_each(|(nth, count)| self.add_to(nth, *count));
    }

    fn add_to(&mut self, nth: usize, more: u64) {
        let nth = nth.min(RANGES - 1);
        self.0.resize(self.0.len().max(nth + 1), 0);
        if let Some(count) = self.0.get_mut(nth) {
            *count += more;
        }
    }

    /// Reads a column of the table `throughput`.
    pub(crate) fn from_column(counts: Vec<Option<i32>>) -> Self {
        let count = |count: Option<i32>| u64::try_from(count.unwrap_or_default()).unwrap_or_default();
        Self(counts.into_iter().take(RANGES).map(count).collect())
    }

    /// The text of such a column. `None` stands for an empty histogram.
    pub(crate) fn to_column(&self) -> Option<String> {
        let counts: Vec<String> = self.0.iter().map(u64::to_string).collect();
        (!counts.is_empty()).then(|| format!("{{{}}}", counts.join(",")))
    }
}

fn start_of(nth: usize) -> Duration {
    let milliseconds = if nth == 0 { 0.0 } else { ((nth - 1) as f64 / PER_DOUBLING).exp2() };
    Duration::from_secs_f64(milliseconds / 1_000.0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn of(micros: &[u64]) -> Histogram {
        let mut histogram = Histogram::default();
        micros.iter().for_each(|it| histogram.record(Duration::from_micros(*it)));
        histogram
    }

    proptest! {
        #[test]
        fn a_quantile_is_wrong_by_a_fifth_or_a_millisecond_at_most(
            mut micros in prop::collection::vec((0..43_u32, 0..1_000_u64).prop_map(|(bits, rest)| (1 << bits) + rest), 1..200),
        ) {
            micros.sort_unstable();
            let histogram = of(&micros);
            for (percent, found) in [(50, histogram.median()), (95, histogram.p95())] {
                let exact = micros[(percent * micros.len()).div_ceil(100) - 1] as f64;
                let found = found.unwrap().as_micros() as f64;
                prop_assert!((found - exact).abs() <= (exact * 0.2).max(1_000.0), "{found} for {exact}");
            }
        }
    }

    #[test]
    fn a_sum_has_the_durations_of_both_and_an_empty_one_has_no_median() {
        let mut sum = of(&[10, 5_000]);
        sum.add(&of(&[5_000, u64::MAX]));
        assert_eq!(sum, of(&[10, 5_000, 5_000, u64::MAX]));
        assert_eq!((sum.count(), Histogram::default().median()), (4, None));
    }

    #[test]
    fn only_a_clear_difference_among_enough_runs_is_a_slowdown() {
        let slowdown = |now: &[u64], usual| of(now).slowdown_since(&of(&[usual; 1_000])).map(f64::round);
        assert_eq!(slowdown(&[400_000; 5], 100_000), Some(4.0));
        assert_eq!(slowdown(&[[100_000; 90].as_slice(), &[800_000; 10]].concat(), 100_000), Some(7.0));
        assert_eq!(slowdown(&[400_000; 4], 100_000), None);
        assert_eq!(slowdown(&[120_000; 500], 100_000), None);
        assert_eq!(slowdown(&[4_000; 500], 1_000), None);
    }

    #[test]
    fn the_ranges_are_those_that_the_column_describes() {
        assert_eq!(of(&[999, 1_000, 2_000, 2_001]).to_column().as_deref(), Some("{1,1,0,0,0,2}"));
    }
}
