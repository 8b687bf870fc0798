//! The numbers of jobs by what they do, for the overview of one queue and that of several.

use std::collections::BTreeMap;
use std::fmt;
use std::iter::Sum;
use std::time::Duration;

use maud::{Markup, html};
use venturi::r#async::Queue;
use venturi::{Error, Failures, JobStatus, KindStats, PendingState, ScheduledCounts, Stats};

use crate::table::Column;
use crate::text::{age, none, number};
use crate::which::Which;

/// Counting the jobs of a kind stops here, so that the page is quick and harmless.
const MOST: u32 = 1_000;

/// The kinds that reach `MOST` share this many scheduled jobs, because telling them apart costs more than counting them.
const SCHEDULED_IN_ALL: u32 = 8_000;

/// The numbers of one queue.
pub(crate) struct Counts {
    pub(crate) stats: Stats,
    scheduled: BTreeMap<String, ScheduledCounts>,
    failures: Failures,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Group {
    Ready,
    Running,
    Scheduled,
    Waiting,
    Retrying,
    Dead,
}

const GROUPS: [Group; 6] =
    [Group::Ready, Group::Running, Group::Scheduled, Group::Waiting, Group::Retrying, Group::Dead];

/// It is displayed as `1,200+` if it may be too low.
struct Count {
    jobs: u64,
    is_exact: bool,
}

/// The titles of [`Counts::cells`].
pub(crate) fn columns() -> impl Iterator<Item = Column> {
    GROUPS.into_iter().map(|group| Column::Number(group.title()))
}

/// The sums of these queues, as entries of a `dl`.
pub(crate) fn sums(queues: &[&Counts]) -> Markup {
    let totals = || queues.iter().map(|queue| queue.stats.total());
    let oldest = totals().filter_map(|total| total.oldest_ready).max();
    let for_worker = totals().filter_map(|total| total.waits_for_worker).max();
    html! {
        @for group in GROUPS {
            @let sum = queues.iter().map(|queue| queue.total(group)).sum::<Count>();
            div.odd[group == Group::Retrying && sum.jobs > 0].bad[group == Group::Dead && sum.jobs > 0] {
                dt { (group.title()) } dd { (sum) }
            }
        }
        div { dt { "Oldest ready" } dd { (oldest.map_or("–".to_owned(), age)) (held_back(oldest, for_worker)) } }
        div { dt { "Ended last minute" } dd { (number(totals().map(|total| total.finished_last_minute).sum())) } }
    }
}

/// The age of the oldest ready job, for a cell of a table.
pub(crate) fn oldest_ready(it: &KindStats) -> Markup {
    html! {
        @if let Some(oldest) = it.oldest_ready { (age(oldest)) } @else { (none()) }
        (held_back(it.oldest_ready, it.waits_for_worker))
    }
}

/// Says so if more workers would not help the oldest ready job.
fn held_back(oldest: Option<Duration>, for_worker: Option<Duration>) -> Markup {
    html! {
        @if for_worker < oldest {
            " " small.held {
                "held back"
                @if let Some(wait) = for_worker.filter(|wait| wait.as_secs() > 0) { "; " (age(wait)) " for a worker" }
            }
        }
    }
}

impl Counts {
    pub(crate) async fn read(queue: &Queue) -> Result<Self, Error> {
        let stats = queue.stats_up_to(MOST).await?;
        let large_kinds: u32 = stats.kinds.values().map(|it| u32::from(it.scheduled >= MOST.into())).sum();
        let share = MOST.min(SCHEDULED_IN_ALL / large_kinds.max(1));
        Ok(Self { stats, scheduled: queue.scheduled_up_to(share).await?, failures: queue.failures_up_to(MOST).await? })
    }

    /// The numbers of one kind or of all, with links to their jobs on the page `list`.
    pub(crate) fn cells(&self, kind: Option<&str>, list: &str) -> Markup {
        html! {
            @for group in GROUPS {
                @let count = kind.map_or_else(|| self.total(group), |kind| self.of_kind(kind, group));
                td.number data-label=(group.title()) {
                    @if count.jobs == 0 && count.is_exact { (none()) } @else {
                        a href=(group.jobs(kind.unwrap_or_default()).link(list)) { (count) }
                    }
                }
            }
        }
    }

    fn total(&self, group: Group) -> Count {
        self.stats.kinds.keys().map(|kind| self.of_kind(kind, group)).sum()
    }

    fn of_kind(&self, kind: &str, group: Group) -> Count {
        let stats = self.stats.kinds.get(kind).copied().unwrap_or_default();
        let later = self.scheduled.get(kind).copied().unwrap_or_default();
        let limited = |jobs| Count { jobs, is_exact: jobs < u64::from(MOST) };
        match group {
            Group::Ready => limited(stats.ready),
            Group::Running => limited(stats.claimed),
            Group::Scheduled => limited(stats.scheduled),
            Group::Waiting => Count { jobs: later.waiting + later.sleeping, is_exact: later.is_exact },
            Group::Retrying => {
                // The failures include jobs that are due, but other kinds may have used up their limit.
                let failures = self.failures.groups.iter().filter(|it| !it.is_dead && it.kind == kind);
                Count {
                    jobs: later.retrying.max(failures.map(|it| it.jobs).sum()),
                    is_exact: self.failures.has_all_retrying || (stats.ready == 0 && later.is_exact),
                }
            }
            Group::Dead => limited(stats.dead),
        }
    }
}

impl Group {
    fn title(self) -> &'static str {
        match self {
            Self::Ready => "Ready",
            Self::Running => "Running",
            Self::Scheduled => "Scheduled",
            Self::Waiting => "Waiting",
            Self::Retrying => "Retrying",
            Self::Dead => "Dead",
        }
    }

    fn jobs(self, kind: &str) -> Which {
        match self {
            Self::Ready => Which::of(kind, Some(JobStatus::Pending)),
            Self::Running => Which::of(kind, Some(JobStatus::Claimed)),
            Self::Scheduled => Which::scheduled(kind),
            Self::Waiting => Which::waiting_workflows(kind),
            Self::Retrying => Which::in_state(kind, PendingState::Retrying),
            Self::Dead => Which::of(kind, Some(JobStatus::Dead)),
        }
    }
}

impl Sum for Count {
    fn sum<I: Iterator<Item = Self>>(counts: I) -> Self {
        let zero = Self { jobs: 0, is_exact: true };
        counts.fold(zero, |sum, count| Self { jobs: sum.jobs + count.jobs, is_exact: sum.is_exact && count.is_exact })
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", number(self.jobs), if self.is_exact { "" } else { "+" })
    }
}
