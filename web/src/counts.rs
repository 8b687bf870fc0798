//! The numbers of jobs by their states, for the overviews and the tabs of the page Jobs.

use std::collections::BTreeMap;
use std::fmt;
use std::iter::Sum;
use std::time::Duration;

use maud::{Html, html};
use venturi::r#async::Queue;
use venturi::internal::failures_up_to;
use venturi::{Error, Failures, KindStats, ScheduledCounts, Stats};

use crate::pages::jobs::oldest_due_link;
use crate::state::State;
use crate::table::Column;
use crate::text::{age, age_at_least, none, number};
use crate::time_text::format_instant;
use crate::which::Which;

/// Counting the jobs of a kind stops here, so that the page is quick and harmless.
const MOST: u32 = 1_000;

/// The kinds that reach `MOST` share this many jobs that are due later, because telling them apart
/// costs more than counting them.
const LATER_IN_ALL: u32 = 8_000;

/// The states that have numbers. Only a scan of the history could count the other two.
const COUNTED: [State; 6] =
    [State::Ready, State::Scheduled, State::Waiting, State::Retrying, State::Running, State::Dead];

const HELD_BACK: &str = "A pause, a limit or a cooldown holds it back, so more workers would not help it.";

/// The numbers of one queue.
#[derive(Clone)]
pub(crate) struct Counts {
    pub(crate) stats: Stats,
    later: BTreeMap<String, ScheduledCounts>,
    failures: Failures,
}

#[derive(Clone, Copy)]
pub(crate) struct Count {
    pub(crate) jobs: u64,
    precision: Precision,
}

/// A sum has the last of the precisions of its parts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precision {
    Exact,
    /// It is an estimate, and is displayed as `~1,200`.
    About,
    /// It may be too low, and is displayed as `1,200+`.
    AtLeast,
}

/// The titles of [`Counts::cells`].
pub(crate) fn columns() -> impl Iterator<Item = Column> {
    COUNTED.into_iter().map(|state| Column::Number(state.title()))
}

/// The sums of these queues, as entries of a `dl`. Each queue comes with its page Jobs.
pub(crate) fn sums(queues: &[(String, &Counts)]) -> Html {
    let totals = || queues.iter().map(|(_, queue)| queue.stats.total());
    let oldest = totals().filter_map(|total| total.oldest_ready).max();
    let for_worker = totals().filter_map(|total| total.waits_for_worker).max();
    let is_sampled = queues.iter().any(|(_, queue)| queue.has_unread_ready(None));
    let to_oldest = link(queues, |it| it.stats.total().oldest_ready == oldest, |_, list| oldest_due_link(list, ""));
    let to_finished = link(queues, |it| it.finished(None).jobs > 0, |it, list| it.last_minute("").link(list));
    let finished: Count = queues.iter().map(|(_, queue)| queue.finished(None)).sum();
    html! {
        @for state in COUNTED { (sum(queues, state)) }
        div.wide {
            dt { a href=(to_oldest) { "Oldest due" } }
            dd { (oldest.map_or("–".to_owned(), |oldest| age_at_least(oldest, is_sampled))) (held_back(oldest, for_worker)) }
        }
        div.wide {
            dt { @if finished.jobs > 0 { a href=(to_finished) { "Finished last minute" } } @else { "Finished last minute" } }
            dd { (finished) }
        }
    }
}

fn sum(queues: &[(String, &Counts)], state: State) -> Html {
    let sum: Count = queues.iter().filter_map(|(_, queue)| queue.of(None, state)).sum();
    let has_some = |queue: &Counts| queue.of(None, state).is_some_and(|count| !count.is_zero());
    html! {
        div class=[sum.alarm(state)] title=(state.meaning()) {
            dt { a href=(link(queues, has_some, |_, list| state.jobs("").link(list))) { (state.title()) } }
            dd { (sum) }
        }
    }
}

/// No list has the jobs of several queues, so their sum leads to the table that splits it.
fn link(
    queues: &[(String, &Counts)],
    has_some: impl Fn(&Counts) -> bool,
    jobs: impl Fn(&Counts, &str) -> String,
) -> String {
    let with_some = Vec::from_iter(queues.iter().filter(|(_, queue)| queues.len() == 1 || has_some(queue)));
    match with_some.as_slice() {
        [(list, only)] => jobs(only, list),
        _ => "#queues".to_owned(),
    }
}

/// Says so if more workers would not help the oldest due job.
fn held_back(oldest: Option<Duration>, for_worker: Option<Duration>) -> Html {
    html! {
        @if for_worker < oldest {
            " " small.held title=(HELD_BACK) {
                span { "held back" }
                @if let Some(wait) = for_worker.filter(|wait| wait.as_secs() > 0) {
                    "; " span { "others wait " (age(wait)) }
                }
            }
        }
    }
}

impl Counts {
    pub(crate) async fn read(queue: &Queue) -> Result<Self, Error> {
        let stats = queue.stats_up_to(MOST).await?;
        let large_kinds: u32 = stats.kinds.values().map(|it| u32::from(it.scheduled >= MOST.into())).sum();
        let share = MOST.min(LATER_IN_ALL / large_kinds.max(1));
        Ok(Self { stats, later: queue.scheduled_up_to(share).await?, failures: failures_up_to(queue, MOST).await? })
    }

    /// True if counting has stopped early somewhere, and so has taken much longer than a list does.
    pub(crate) fn is_large(&self) -> bool {
        self.stats.kinds.values().any(|it| it.ready.max(it.scheduled).max(it.dead) >= MOST.into())
    }

    /// The numbers of one kind or of all, with links to their jobs on the page `list`.
    pub(crate) fn cells(&self, kind: Option<&str>, list: &str) -> Html {
        html! {
            @for state in COUNTED {
                td.number data-label=(state.title()) {
                    @if let Some(count) = self.of(kind, state).filter(|count| !count.is_zero()) {
                        a class=[count.alarm(state)] href=(state.jobs(kind.unwrap_or_default()).link(list)) { (count) }
                    } @else { (none()) }
                }
            }
        }
    }

    /// The jobs that `finished_last_minute` has counted. An empty kind means any.
    pub(crate) fn last_minute(&self, kind: &str) -> Which {
        let since = self.stats.at.checked_sub(Duration::from_secs(60)).unwrap_or(self.stats.at);
        Which { finished_since: format_instant(since, 3).unwrap_or_default(), ..Which::of(kind, None) }
    }

    /// The number of one kind or of all. `None` means that this state is not counted.
    pub(crate) fn of(&self, kind: Option<&str>, state: State) -> Option<Count> {
        let count: fn(&Self, &str, &KindStats) -> Count = match state {
            State::Ready => Self::ready,
            State::Running => |_, _, stats| Count::limited(stats.claimed),
            State::Scheduled => |all, kind, _| all.later(kind, |it| it.delayed),
            State::Waiting => |all, kind, _| all.later(kind, |it| it.waiting + it.sleeping),
            State::Retrying => Self::retrying,
            State::Dead => |_, _, stats| Count::limited(stats.dead),
            State::Completed | State::Cancelled => return None,
        };
        let is_partial = match state {
            State::Dead => false,
            State::Ready | State::Running => self.stats.lacks_older_jobs,
            _ => self.stats.lacks_older_jobs || self.stats.lacks_later_jobs,
        };
        let counts = self.kinds(kind).map(|(kind, stats)| count(self, kind, stats));
        Some(counts.chain([Count::new(0, !is_partial)]).sum())
    }

    pub(crate) fn pending(&self, kind: Option<&str>) -> Count {
        let is_partial = self.stats.lacks_older_jobs || self.stats.lacks_later_jobs;
        let counts = self.kinds(kind).flat_map(|(_, stats)| [stats.ready, stats.scheduled]).map(Count::limited);
        counts.chain([Count::new(0, !is_partial)]).sum()
    }

    pub(crate) fn abandoned(&self, kind: Option<&str>) -> Count {
        self.kinds(kind).map(|(_, stats)| Count::new(stats.abandoned, true)).sum()
    }

    /// The jobs that have finished in the last minute.
    pub(crate) fn finished(&self, kind: Option<&str>) -> Count {
        let count = |(_, stats): (_, &KindStats)| Count {
            jobs: stats.finished_last_minute,
            precision: if stats.is_finished_estimated { Precision::About } else { Precision::Exact },
        };
        self.kinds(kind).map(count).sum()
    }

    /// The age of the oldest due job, for a cell of a table. It links to the page `list`.
    pub(crate) fn oldest_due(&self, kind: Option<&str>, list: &str) -> Html {
        let oldest = self.kinds(kind).filter_map(|(_, stats)| stats.oldest_ready).max();
        let for_worker = self.kinds(kind).filter_map(|(_, stats)| stats.waits_for_worker).max();
        html! {
            @if let Some(oldest) = oldest {
                a href=(oldest_due_link(list, kind.unwrap_or_default())) { (age_at_least(oldest, self.has_unread_ready(kind))) }
            } @else { (none()) }
            (held_back(oldest, for_worker))
        }
    }

    /// True if counting has stopped before the last job that is due, so an older one may be missed.
    pub(crate) fn has_unread_ready(&self, kind: Option<&str>) -> bool {
        self.stats.lacks_older_jobs || self.kinds(kind).any(|(_, stats)| stats.ready >= MOST.into())
    }

    fn kinds(&self, only: Option<&str>) -> impl Iterator<Item = (&String, &KindStats)> {
        self.stats.kinds.iter().filter(move |(kind, _)| only.is_none_or(|only| only == *kind))
    }

    fn later(&self, kind: &str, jobs: fn(ScheduledCounts) -> u64) -> Count {
        let later = self.later.get(kind).copied().unwrap_or_default();
        Count::new(jobs(later), later.is_exact)
    }

    /// The retrying jobs among the failures: all, and those in groups of which some are due.
    fn failing(&self, kind: &str) -> (u64, u64) {
        let groups = || self.failures.groups.iter().filter(|it| !it.is_dead && it.kind == kind);
        (groups().map(|it| it.jobs).sum(), groups().filter(|it| it.at <= self.stats.at).map(|it| it.jobs).sum())
    }

    /// The failures include jobs that are due, but other kinds may have used up their limit.
    fn retrying(&self, kind: &str, stats: &KindStats) -> Count {
        let later = self.later(kind, |it| it.retrying);
        let is_exact = self.failures.has_all_retrying || (stats.ready == 0 && later.precision == Precision::Exact);
        Count::new(later.jobs.max(self.failing(kind).0), is_exact)
    }

    /// The statistics count all jobs that are due, so the retrying ones are taken off.
    fn ready(&self, kind: &str, stats: &KindStats) -> Count {
        let later = self.later(kind, |it| it.retrying);
        let (retrying, perhaps_due) = self.failing(kind);
        let due = perhaps_due.min(retrying.saturating_sub(later.jobs));
        let precision = if stats.ready == 0 {
            Precision::Exact
        } else if stats.ready >= MOST.into() || (due > 0 && later.precision != Precision::Exact) {
            Precision::AtLeast
        } else if self.failures.has_all_retrying {
            Precision::Exact
        } else {
            Precision::About
        };
        Count { jobs: stats.ready.saturating_sub(due), precision }
    }
}

impl Count {
    /// The class of a number that asks for attention.
    pub(crate) fn alarm(self, state: State) -> Option<&'static str> {
        match state {
            State::Retrying if self.jobs > 0 => Some("odd"),
            State::Dead if self.jobs > 0 => Some("bad"),
            _ => None,
        }
    }

    fn new(jobs: u64, is_exact: bool) -> Self {
        Self { jobs, precision: if is_exact { Precision::Exact } else { Precision::AtLeast } }
    }

    fn limited(jobs: u64) -> Self {
        Self::new(jobs, jobs < MOST.into())
    }

    fn is_zero(self) -> bool {
        self.jobs == 0 && self.precision == Precision::Exact
    }
}

impl Sum for Count {
    fn sum<I: Iterator<Item = Self>>(counts: I) -> Self {
        counts.fold(Self::new(0, true), |sum, count| Self {
            jobs: sum.jobs + count.jobs,
            precision: sum.precision.max(count.precision),
        })
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let jobs = number(self.jobs);
        match self.precision {
            Precision::Exact => write!(f, "{jobs}"),
            Precision::About => write!(f, "~{jobs}"),
            Precision::AtLeast => write!(f, "{jobs}+"),
        }
    }
}
