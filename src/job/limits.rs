//! Limits of a kind: how many of its jobs may run at the same time, and how many may start in a period.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use crate::duration::parse_duration;
use crate::error::{Error, ErrorKind};

/// The longest period of a rate.
const MAX_PERIOD: Duration = Duration::from_secs(366 * 86_400);

/// How many jobs of a kind may run at the same time, and how many may start in a period.
///
/// They hold for all workers on all hosts together. Several limits work together, so a job starts when all of them
/// allow it. While a lane is full, workers take the jobs of others.
///
/// Return them from [`Task::limits`](crate::Task::limits). Operators can change them at any time, with `set_limits` of a
/// `Queue` or `venturi limits`. Such an override changes only the limits that it names, and applies
/// at once.
///
/// ```
/// use std::time::Duration;
/// use venturi::lanes::Limits;
///
/// // Three at a time for each customer, and 40 in all.
/// let syncs = Limits::none().per_lane(3).in_all(40);
///
/// // 100 calls a minute with each API key. The first 10 may start at once.
/// let calls = Limits::none().rate_per_lane(100, Duration::from_secs(60)).burst(10);
///
/// // One at a time for each account, in the order in which they were enqueued.
/// let bookings = Limits::none().ordered();
/// ```
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[must_use]
pub struct Limits {
    /// How many jobs of each lane may run at the same time.
    pub per_lane: Option<u32>,
    /// How many jobs of the kind may run at the same time.
    pub in_all: Option<u32>,
    /// How many jobs of each lane may start in a period.
    pub rate_per_lane: Option<Rate>,
    /// How many jobs of the kind may start in a period.
    pub rate_in_all: Option<Rate>,
    /// The jobs of each lane run one at a time, in order.
    pub ordered: bool,
    /// Decides about an ordered lane when one of its jobs is dead.
    pub on_dead: OnDead,
    /// Which rate `burst` is about.
    pub(crate) last: Option<RateOf>,
    /// An override changes `ordered` or `on_dead` even to its default, because it was named.
    pub(crate) names_order: bool,
    pub(crate) names_on_dead: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RateOf {
    Lane,
    Kind,
    /// `burst` was called without a rate.
    Nothing,
}

/// How many jobs may start in a period.
///
/// As text it is `100/1m`, `10/s` or `100/1m burst 10`. The period is a duration such as `500ms`, `1h30m` or `7d`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rate {
    /// The most starts in each period.
    pub starts: u32,
    /// The period, up to a year.
    pub period: Duration,
    /// How many of them may come at once.
    pub burst: u32,
}

/// Decides about an ordered lane when one of its jobs is dead.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum OnDead {
    /// The next job starts.
    GoOn,
    /// The lane stops until the dead job is retried, cancelled or deleted, or until `resume_lane`
    /// lets the next one start.
    #[default]
    Stop,
}

impl Limits {
    /// No limits. As an override, it changes nothing.
    pub fn none() -> Self {
        Self::default()
    }

    /// At most this many jobs of each lane run at the same time. 0 stops all lanes.
    ///
    /// Jobs without a lane don't count.
    pub fn per_lane(mut self, jobs: u32) -> Self {
        self.per_lane = Some(jobs);
        self
    }

    /// At most this many jobs of the kind run at the same time, with and without lanes. 0 stops the kind.
    #[doc(alias = "global limit")]
    pub fn in_all(mut self, jobs: u32) -> Self {
        self.in_all = Some(jobs);
        self
    }

    /// At most this many jobs of each lane start in each period, such as 100 in a minute.
    ///
    /// They start one by one, at equal distances: 100 in a minute are one each 0.6 seconds. [`burst`](Self::burst) lets
    /// some start at once. Retries are starts, too. A period has up to a year.
    pub fn rate_per_lane(mut self, jobs: u32, period: Duration) -> Self {
        self.rate_per_lane = Some(Rate { starts: jobs, period, burst: 1 });
        self.rate_given(RateOf::Lane)
    }

    /// At most this many jobs of the kind start in each period, with and without lanes. Otherwise as
    /// [`rate_per_lane`](Self::rate_per_lane).
    pub fn rate_in_all(mut self, jobs: u32, period: Duration) -> Self {
        self.rate_in_all = Some(Rate { starts: jobs, period, burst: 1 });
        self.rate_given(RateOf::Kind)
    }

    /// A burst that came too early stays a mistake.
    fn rate_given(mut self, of: RateOf) -> Self {
        if self.last != Some(RateOf::Nothing) {
            self.last = Some(of);
        }
        self
    }

    /// Lets this many jobs start at once under the rate that was given before. The rate still holds for each period.
    pub fn burst(mut self, jobs: u32) -> Self {
        let rate = match self.last {
            Some(RateOf::Lane) => self.rate_per_lane.as_mut(),
            Some(RateOf::Kind) => self.rate_in_all.as_mut(),
            Some(RateOf::Nothing) | None => None,
        };
        match rate {
            Some(rate) => rate.burst = jobs,
            None => self.last = Some(RateOf::Nothing),
        }
        self
    }

    /// Runs the jobs of each lane one at a time, in the order in which they were enqueued. Their priorities don't matter.
    ///
    /// A job that waits for its next try keeps its position, so no later job overtakes it. Only
    /// jobs with an earlier due time may overtake a delayed job. If two transactions are open at
    /// the same time, their jobs have no order.
    ///
    /// A dead job stops its lane, unless [`on_dead`](Self::on_dead) says otherwise. Jobs without a
    /// lane have no order.
    ///
    /// In a [shared](crate::Lane::shared) lane, only one job of all kinds runs at a time, and each kind has its own
    /// order.
    pub fn ordered(mut self) -> Self {
        (self.ordered, self.names_order) = (true, true);
        self
    }

    /// As an override, switches off the order in the code.
    pub fn unordered(mut self) -> Self {
        (self.ordered, self.names_order) = (false, true);
        self
    }

    /// Says what happens to an ordered lane when one of its jobs is dead. Default: the lane stops.
    pub fn on_dead(mut self, on_dead: OnDead) -> Self {
        (self.on_dead, self.names_on_dead) = (on_dead, true);
        self
    }

    /// The part of these limits that a single lane can have: `per_lane` and `rate_per_lane`.
    pub(crate) fn of_one_lane(&self) -> Self {
        Self { per_lane: self.per_lane, rate_per_lane: self.rate_per_lane, ..Self::none() }
    }

    /// True if the lanes are ordered, and a dead job stops its lane.
    #[must_use]
    pub fn stops_at_dead_job(&self) -> bool {
        self.ordered && self.on_dead == OnDead::Stop
    }

    /// True if, as an override, it would change nothing.
    pub(crate) fn names_nothing(&self) -> bool {
        self.is_none() && !self.names_order && !self.names_on_dead
    }

    /// What an override says about the order. The field is public, so it may be set without a call.
    pub(crate) fn named_order(&self) -> Option<bool> {
        (self.names_order || self.ordered).then_some(self.ordered)
    }

    pub(crate) fn named_on_dead(&self) -> Option<OnDead> {
        (self.names_on_dead || self.on_dead != OnDead::default()).then_some(self.on_dead)
    }

    pub(crate) fn is_none(&self) -> bool {
        *self == Self::default()
    }

    /// Checks the limits in the code of a kind.
    pub(crate) fn check_declared(&self, kind: &str) -> Result<(), Error> {
        if self.named_on_dead().is_some() && !self.ordered {
            let problem = "say what a dead job stops, which only `ordered` lanes can do; add `ordered()`";
            return Err(Error::new(ErrorKind::Config, format!("the limits of {kind} {problem}")));
        }
        self.check(kind, None)
    }

    /// Checks the limits of a kind, or of one of its lanes.
    pub(crate) fn check(&self, kind: &str, lane: Option<&str>) -> Result<(), Error> {
        let rates = [self.rate_per_lane, self.rate_in_all].into_iter().flatten();
        let problem = rates.filter_map(Rate::problem).next().or_else(|| {
            let is_of_order = self.named_order().is_some() || self.named_on_dead().is_some();
            let of_kind = self.in_all.is_some() || self.rate_in_all.is_some() || is_of_order;
            if self.last == Some(RateOf::Nothing) {
                Some("have a burst before its rate; give the rate first".to_owned())
            } else if lane.is_some() && of_kind {
                Some("are for one lane, which can only have `per_lane` and `rate_per_lane`".to_owned())
            } else {
                None
            }
        });
        match problem {
            None => Ok(()),
            Some(problem) => Err(Error::new(ErrorKind::Config, format!("the limits of {kind} {problem}"))),
        }
    }
}

/// The order in which they were given does not matter.
impl PartialEq for Limits {
    fn eq(&self, other: &Self) -> bool {
        let all = |it: &Self| (it.per_lane, it.in_all, it.rate_per_lane, it.rate_in_all, it.ordered, it.on_dead);
        all(self) == all(other)
    }
}

impl Eq for Limits {}

impl Rate {
    fn problem(self) -> Option<String> {
        if self.starts == 0 {
            Some("have a rate of 0, which would never let a job start; use `per_lane(0)` or `in_all(0)`".to_owned())
        } else if self.period.is_zero() {
            Some("have a rate with a period of 0; give the time in which so many jobs may start".to_owned())
        } else if self.period > MAX_PERIOD {
            Some(format!(
                "have a rate with a period of {} days, but the limit is a year",
                self.period.as_secs() / 86_400
            ))
        } else if !(1..=self.starts).contains(&self.burst) {
            Some(format!("have a burst of {}, which has to be between 1 and {}", self.burst, self.starts))
        } else {
            None
        }
    }
}

/// The units in which a period is shown, the longest first, in milliseconds.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl FromStr for Rate {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let wrong = |problem: &str| {
            let advice = "write one like 100/1m or \"100/1m burst 10\"";
            Error::new(ErrorKind::Config, format!("{} is no rate ({problem}); {advice}", crate::text::quoted(text)))
        };
        let number = |digits: &str| digits.parse().map_err(|_| wrong(&format!("{digits:?} is no number of jobs")));
        let (rate, burst) = text.split_once(" burst ").unwrap_or((text, "1"));
        let (starts, period) = rate.split_once('/').ok_or_else(|| wrong("it has no period"))?;
        let one = if period.starts_with(char::is_alphabetic) { "1" } else { "" };
        let period = parse_duration(&format!("{one}{period}")).map_err(|problem| wrong(&problem))?;
        // A form shows the rate as text, and has to get the same one back.
        if period.subsec_nanos() % 1_000_000 != 0 {
            return Err(wrong("its period has a fraction of a millisecond"));
        }
        Ok(Self { starts: number(starts)?, period, burst: number(burst)? })
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let period = u64::try_from(self.period.as_millis()).unwrap_or(u64::MAX);
        let (name, length) = UNITS.into_iter().find(|(_, length)| period % length == 0).unwrap_or(("ms", 1));
        write!(f, "{}/{}{name}", self.starts, period / length)?;
        if self.burst > 1 { write!(f, " burst {}", self.burst) } else { Ok(()) }
    }
}

/// Limits as they are stored.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct LimitsInfo {
    /// The kind.
    pub kind: String,
    /// The lane that has these limits instead of those that the kind gives each lane. `None` means the limits of the
    /// kind.
    pub lane: Option<String>,
    /// The limits that apply: the overrides, and for the rest those of the code. A lane has the
    /// rest from its kind.
    pub limits: Limits,
    /// Only the limits that an operator has named.
    pub overrides: Limits,
    /// The rates per lane that hold beside that in `limits`, while workers declare different periods. They set no pace.
    pub other_rates_per_lane: Vec<Rate>,
    /// The same for the whole kind.
    pub other_rates_in_all: Vec<Rate>,
    /// `true` when they come from the code of a worker, and no operator has set others.
    pub declared: bool,
    /// When they were set or declared.
    pub changed_at: SystemTime,
}

/// Such as `3 per lane, 40 in all, 100 starts per lane in 60s`.
impl fmt::Display for Limits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let jobs = |jobs: Option<u32>, of: &str| jobs.map(|jobs| format!("{jobs} {of}"));
        let rate = |rate: Option<Rate>, of: &str| {
            rate.map(|it| {
                let burst = if it.burst > 1 { format!(", {} at once", it.burst) } else { String::new() };
                format!("{} starts {of} in {:?}{burst}", it.starts, it.period)
            })
        };
        let order = match (self.named_order(), self.on_dead) {
            (Some(true), OnDead::Stop) => Some("in order"),
            (Some(true), OnDead::GoOn) => Some("in order, also after a dead job"),
            (Some(false), _) => Some("in any order"),
            (None, OnDead::GoOn) => Some("going on after a dead job"),
            (None, OnDead::Stop) => self.names_on_dead.then_some("stopped by a dead job"),
        };
        let all = [
            jobs(self.per_lane, "per lane"),
            jobs(self.in_all, "in all"),
            rate(self.rate_per_lane, "per lane"),
            rate(self.rate_in_all, "in all"),
            order.map(str::to_owned),
        ];
        let all: Vec<String> = all.into_iter().flatten().collect();
        f.write_str(if all.is_empty() { "none" } else { "" })?;
        f.write_str(&all.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    #[test]
    fn limits_that_make_no_sense_are_refused_with_what_to_do() {
        let none = Limits::none;
        for (limits, lane, says) in [
            (none().rate_per_lane(0, MINUTE), None, "per_lane(0)"),
            (none().rate_in_all(1, Duration::ZERO), None, "period of 0"),
            (none().rate_in_all(1, Duration::MAX), None, "a year"),
            (none().rate_per_lane(5, MINUTE).burst(0), None, "between 1 and 5"),
            (none().rate_per_lane(5, MINUTE).burst(6), None, "between 1 and 5"),
            (none().burst(6), None, "give the rate first"),
            (none().burst(6).rate_in_all(9, MINUTE), None, "give the rate first"),
            (none().on_dead(OnDead::Stop), None, "add `ordered()`"),
            (none().in_all(3), Some("x"), "for one lane"),
            (none().ordered(), Some("x"), "for one lane"),
            (none().unordered(), Some("x"), "for one lane"),
            (none().on_dead(OnDead::GoOn), Some("x"), "for one lane"),
        ] {
            let checked = if lane.is_some() { limits.check("sync", lane) } else { limits.check_declared("sync") };
            let error = checked.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Config);
            assert!(error.to_string().contains(says) && error.to_string().contains("sync"), "{error}");
        }
        let all = none().per_lane(0).in_all(0).rate_per_lane(5, MINUTE).burst(5).rate_in_all(9, MINUTE).ordered();
        assert!(all.on_dead(OnDead::Stop).check("sync", None).is_ok());
        assert!(none().per_lane(0).rate_per_lane(1, MINUTE).check("sync", Some("x")).is_ok());
    }

    #[test]
    fn a_rate_is_read_as_it_is_written() {
        for text in ["100/1m", "100/1m burst 10", "1/90s", "5/1500ms", "7/36h", "1/2d"] {
            assert_eq!(text.parse::<Rate>().unwrap().to_string(), text);
        }
        assert_eq!("100/60s".parse::<Rate>().unwrap(), Rate { starts: 100, period: MINUTE, burst: 1 });
        for text in
            ["", "100", "100/", "100/x", "/1m", "-1/1m", "100/1us", "100/1m burst", "100/1m burst x", "100 / 1m"]
        {
            assert!(text.parse::<Rate>().unwrap_err().to_string().contains("100/1m burst 10"), "{text}");
        }
    }

    #[test]
    fn the_period_of_a_rate_is_any_duration() {
        for text in ["100/1h30m", "100/1H 30min", "100/90 minutes burst 1"] {
            assert_eq!(text.parse::<Rate>().unwrap().to_string(), "100/90m");
        }
        assert!("100/1M".parse::<Rate>().unwrap_err().to_string().contains("m for minutes"));
    }

    #[test]
    fn limits_are_shown_in_words() {
        assert_eq!(Limits::none().to_string(), "none");
        let limits = Limits::none().per_lane(3).rate_in_all(100, MINUTE).burst(10).ordered();
        assert_eq!(limits.to_string(), "3 per lane, 100 starts in all in 60s, 10 at once, in order");
    }
}
