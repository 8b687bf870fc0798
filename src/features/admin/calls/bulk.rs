//! Changing all jobs of a filter, batch by batch.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::busy::BusyWaits;
use super::scan::{LARGEST_SCATTERED_WINDOW, MAX_SEARCHES, Scan, rows};
use crate::error::Error;
use crate::features::admin::queries::bulk::{AheadOfDescendants, ReadPresent, WindowEnd};
use crate::features::admin::queries::find::{Find, FoundJobs};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::queries::requeue::Requeue;
use crate::job::filter::{BulkPosition, Cursor};
use crate::job::info::{JobInfo, JobStatus};
use crate::queue::runner::{BATCH, Runner, or_shrink, partly_done};
use crate::sql::Operation;

/// A next round that was not yet committed when a cancel began has one of the last so many IDs.
const IDS_IN_FLIGHT: i64 = 10_000;

/// So many later jobs may join a batch, to keep the order of their lanes. Each of their keys takes one of the server's few locks.
const MOST_ADDED: usize = 2_000;

/// The order in which a call takes its jobs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    NewestFirst,
    /// The newest first, so that no job of an ordered lane moves up. A second pass takes the
    /// successors and next rounds, because those appear where the first pass has been.
    ForCancel,
    /// For jobs that become ready, so that an ordered lane keeps its order.
    OldestFirst,
    /// The oldest first. But of the jobs with one dedup key the newest has to come back, so a first pass remembers those.
    ForRequeue,
}

/// One call that changes many jobs, or one part of it if the filter has a limit.
pub(crate) struct Bulk<'a, Q> {
    queue: &'a Q,
    scan: Scan,
    order: Order,
    /// `None` means that no job is left.
    position: Option<BulkPosition>,
    /// How many rows the next search from the oldest job reads, unless the batch is larger.
    window: i32,
    /// The jobs whose rows were busy.
    skipped: BTreeSet<i64>,
}

/// The jobs of a batch, and the position behind them.
type Batch = (FoundJobs, Option<BulkPosition>);

impl<'a, Q: Runner> Bulk<'a, Q> {
    pub(crate) async fn begin(queue: &'a Q, mut scan: Scan, order: Order) -> Result<Self, Error> {
        scan.filter.check_for_change()?;
        let position = match scan.filter.after.and_then(Cursor::bulk_position) {
            _ if scan.statuses.is_empty() => None,
            Some(position) => Some(position),
            None => Some(first_position(queue, &scan, order).await?),
        };
        if let Some(position) = position.filter(|_| order == Order::ForRequeue) {
            // A job that has failed again since then has had its retry.
            Arc::make_mut(&mut scan.filter).unchanged_since.get_or_insert(began(position));
        }
        Ok(Self { queue, scan, order, position, window: 0, skipped: BTreeSet::new() })
    }

    /// The call leaves out the jobs that have ended since this time of the server's clock.
    pub(crate) fn decided_at(&self) -> Option<SystemTime> {
        self.scan.filter.unchanged_since
    }

    /// As [`change_batches`](Self::change_batches), with one statement for each batch.
    pub(crate) async fn change_all<T: Clone, O: Operation<Output = Vec<(i64, Touched<T>)>>>(
        self,
        change: fn(Touch) -> O,
        tally: impl FnMut(T) -> bool,
    ) -> Result<(u64, Option<Cursor>), Error> {
        let (queue, statuses, waits) = (self.queue, self.scan.statuses.clone(), BusyWaits::default());
        self.change_batches(|found| waits.change(queue, touch_all(queue, &found, &statuses), change), tally).await
    }

    /// Changes the jobs that match. `tally` counts an outcome, and returns whether its job still matched.
    ///
    /// Returns how many rows were busy, and where the next call resumes if the filter's limit has ended this one.
    pub(crate) async fn change_batches<T, F: Future<Output = Result<Vec<(i64, Touched<T>)>, Error>>>(
        mut self,
        change: impl Fn(FoundJobs) -> F,
        mut tally: impl FnMut(T) -> bool,
    ) -> Result<(u64, Option<Cursor>), Error> {
        let mut left = self.scan.filter.limit.map(|jobs| rows(jobs.max(1)));
        let (mut batch, mut searches, mut matched) = (BATCH, 0, 0);
        while let Some(position) = self.position {
            if left.is_some_and(|left| left <= 0 || searches >= MAX_SEARCHES) {
                break;
            }
            searches += 1;
            let found = self.batch(position, batch.min(left.unwrap_or(batch))).await;
            let (found, behind) = found.map_err(|error| partly_done(matched, &error))?;
            let count = rows(self.counted_ids(&found).len());
            if ids(&found).next().is_some() {
                let output = change(found).await;
                let Some(answers) = or_shrink(output, &mut batch, matched)? else { continue };
                for (id, answer) in answers {
                    match answer {
                        Touched::Outcome(outcome, _) => matched += u64::from(tally(outcome)),
                        Touched::Busy => matched += u64::from(self.skipped.insert(id)),
                        // The job has changed since it was found, or it is only the parent of one.
                        Touched::OtherStatus | Touched::MayGoOn => {}
                    }
                }
                left = left.map(|left| left - count);
            }
            self.position = behind;
        }
        Ok((self.skipped.len() as u64, self.position.map(Cursor::in_bulk)))
    }

    /// The jobs that count for the limit. Cancelled dead ones gather among the oldest, and would use it up in each retry.
    fn counted_ids(&self, found: &FoundJobs) -> BTreeSet<i64> {
        let mut counted: BTreeSet<i64> = ids(found).collect();
        if self.order == Order::ForRequeue && self.scan.filter.parent.is_none() {
            for job in found.jobs.iter().filter(|job| job.cancel_requested_at.is_some()) {
                counted.remove(&job.id.get());
            }
        }
        counted
    }

    async fn batch(&mut self, position: BulkPosition, most: i32) -> Result<Batch, Error> {
        match (self.order, position.is_second_pass) {
            (Order::NewestFirst, _) => self.newest(position, most).await,
            (Order::ForCancel, false) => {
                let (found, behind) = self.newest(position, most).await?;
                let next = position.end.saturating_sub(IDS_IN_FLIGHT);
                Ok((found, behind.or(Some(BulkPosition { next, is_second_pass: true, ..position }))))
            }
            (Order::ForCancel, true) => self.next_rounds(position, most).await,
            (Order::OldestFirst, _) => self.oldest(position, most).await,
            (Order::ForRequeue, true) => self.oldest_with_lanes(position, most).await,
            // The pass for the keys is put off until a job has one, because most calls don't need it.
            (Order::ForRequeue, false) => match self.oldest_with_lanes(position, most).await? {
                (found, Some(behind)) if found.jobs.iter().any(competes_for_key) => {
                    self.remember_keys(behind).await?;
                    Ok((found, Some(BulkPosition { is_second_pass: true, ..behind })))
                }
                batch => Ok(batch),
            },
        }
    }

    async fn newest(&mut self, position: BulkPosition, most: i32) -> Result<Batch, Error> {
        self.scan.below = position.next;
        let Some(find) = self.scan.find(most, false) else { return Ok(Batch::default()) };
        let found = self.queue.run(find).await?;
        let behind = found.lower_bound.map(|next| BulkPosition { next, ..position });
        Ok((found, behind))
    }

    /// A search goes downwards. So this reads all jobs of the next few rows, and takes the oldest of them.
    async fn oldest(&mut self, position: BulkPosition, most: i32) -> Result<Batch, Error> {
        let BulkPosition { next: from, end, .. } = position;
        let Some(find) = self.scan.within(from..end).find(most, false) else { return Ok(Batch::default()) };
        let look = self.window.max(most);
        let below = self.queue.run(WindowEnd(Find { look, ..find })).await?.map_or(end, |below| below.min(end));
        let mut found = self.scan.within(from..below).all(self.queue).await?;
        let ids = self.counted_ids(&found);
        self.window =
            if rows(ids.len()) < most { look.saturating_mul(2).min(LARGEST_SCATTERED_WINDOW) } else { look / 2 };
        let next = ids.into_iter().nth(usize::try_from(most).unwrap_or_default()).unwrap_or(below);
        found.jobs.retain(|job| job.id.get() < next);
        found.unreadable.retain(|id| *id < next);
        Ok((found, (next < end).then_some(BulkPosition { next, ..position })))
    }

    /// The oldest jobs, and the later ones that their descendants would overtake in ordered lanes. Descendants come back with
    /// their parents, however far behind them they are.
    async fn oldest_with_lanes(&mut self, position: BulkPosition, most: i32) -> Result<Batch, Error> {
        let (mut found, behind) = self.oldest(position, most).await?;
        let Some(later) = behind.filter(|_| self.scan.filter.parent.is_none()) else { return Ok((found, behind)) };
        let is_parent = |job: &&JobInfo| job.children > 0 && job.status.is_finished();
        let mut parents: Vec<i64> = found.jobs.iter().filter(is_parent).map(|job| job.id.get()).collect();
        let mut added = BTreeSet::new();
        while !parents.is_empty() && added.len() < MOST_ADDED {
            let most = rows(MOST_ADDED - added.len());
            let mut ahead = self.queue.run(AheadOfDescendants { parents, ids: later.next..later.end, most }).await?;
            ahead.retain(|id| added.insert(*id));
            parents = Vec::new();
            for ids in ahead.chunks(usize::try_from(BATCH).unwrap_or(1)) {
                let matching = self.scan.among_chains(ids.to_vec()).all(self.queue).await?.jobs;
                parents.extend(matching.iter().filter(is_parent).map(|job| job.id.get()));
                found.jobs.extend(matching);
            }
        }
        found.jobs.sort_by_key(|job| Reverse(job.id));
        Ok((found, behind))
    }

    /// Lets the server remember the newest job of each dedup key, among the jobs that are left.
    async fn remember_keys(&self, position: BulkPosition) -> Result<(), Error> {
        let mut rest = self.scan.within(position.next..position.end);
        while let Some(mut found) = rest.next(self.queue, BATCH).await? {
            found.jobs.retain(competes_for_key);
            if !found.jobs.is_empty() {
                let touch = touch_all(self.queue, &found, &self.scan.statuses);
                self.queue.run(Requeue::dry_run(touch)).await?;
            }
        }
        Ok(())
    }

    /// The successors and next rounds of the jobs below the call's end.
    ///
    /// A round may complete at any moment, and the one after it has a higher ID. So this pass goes
    /// upwards, and ends only when one statement has read all that is left, and has found none.
    async fn next_rounds(&mut self, position: BulkPosition, most: i32) -> Result<Batch, Error> {
        Arc::make_mut(&mut self.scan.filter).rounds_of = Some(position.end);
        let newest = self.scan.within(position.next..i64::MAX).next(self.queue, most).await?.unwrap_or_default();
        let (mut found, rest) = match newest.lower_bound.filter(|unread| *unread > position.next) {
            None => (newest, None),
            Some(end) => {
                let (found, behind) = self.oldest(BulkPosition { end, ..position }, most).await?;
                (found, Some(behind.map_or(end, |behind| behind.next)))
            }
        };
        found.jobs.retain(|job| !self.skipped.contains(&job.id.get()));
        let next = ids(&found).min().map(|lowest| lowest.saturating_add(1)).or(rest);
        Ok((found, next.map(|next| BulkPosition { next, ..position })))
    }
}

async fn first_position(queue: &impl Runner, scan: &Scan, order: Order) -> Result<BulkPosition, Error> {
    let present = queue.run(ReadPresent).await?;
    let end = scan.below.min(present.highest.saturating_add(1));
    let next = if matches!(order, Order::NewestFirst | Order::ForCancel) { end } else { scan.from };
    let began = present.at.duration_since(UNIX_EPOCH).unwrap_or_default().as_micros().try_into().unwrap_or(u64::MAX);
    Ok(BulkPosition { next, end, began, is_second_pass: false })
}

fn began(position: BulkPosition) -> SystemTime {
    UNIX_EPOCH.checked_add(Duration::from_micros(position.began)).unwrap_or(UNIX_EPOCH)
}

fn competes_for_key(job: &JobInfo) -> bool {
    job.status.is_finished() && job.dedup_key.is_some() && job.cancel_requested_at.is_none()
}

pub(super) fn ids(found: &FoundJobs) -> impl Iterator<Item = i64> {
    found.jobs.iter().map(|job| job.id.get()).chain(found.unreadable.iter().copied())
}

pub(crate) fn touch_all(queue: &impl Runner, found: &FoundJobs, statuses: &[JobStatus]) -> Touch {
    let runs = found.jobs.iter().map(|job| job.run_count).collect();
    Touch { ids: ids(found).collect(), statuses: statuses.to_vec(), runs, patient: false, by: queue.user() }
}
