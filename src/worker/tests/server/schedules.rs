//! Schedules, and the jobs that they store.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::features::schedule::Overlap;
use crate::features::schedule::queries::{
    DeclareSchedules, DueSchedule, DueSchedules, FindDueSchedules, FireSchedules, FiredJob, Firing, NewSchedule,
};
use crate::job::id::JobId;
use crate::sql::statement::Reply;

use super::{Server, seconds_to};

#[derive(Clone, Debug)]
pub(crate) struct ScheduleRow {
    new: NewSchedule,
    counts_from: Duration,
    /// An error means that there is none.
    next_at: Option<Result<Duration, String>>,
    last_job: Option<i64>,
    /// The server refuses its jobs.
    pub(crate) is_refused: bool,
}

fn since_1970(time: SystemTime) -> Duration {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap()
}

impl Server {
    pub(crate) fn set_schedule(&mut self, new: NewSchedule) {
        let row = ScheduleRow { counts_from: self.now, next_at: None, last_job: None, is_refused: false, new };
        self.schedules.insert(row.new.name.clone(), row);
    }

    pub(super) fn declare(&mut self, declare: &DeclareSchedules) -> Reply {
        for new in declare.schedules.iter().filter(|_| declare.store) {
            if !self.schedules.contains_key(&new.name) {
                self.set_schedule(new.clone());
            }
        }
        Reply::new::<DeclareSchedules>(Vec::new())
    }

    pub(super) fn due_schedules(&self, find: &FindDueSchedules) -> Reply {
        let time = |at: Duration| SystemTime::UNIX_EPOCH + at;
        let next = |row: &ScheduleRow| row.next_at.clone()?.ok();
        let is_due = |row: &&ScheduleRow| {
            let skipped = find.skip.contains(&row.new.name);
            !skipped && (row.next_at.is_none() || next(row).is_some_and(|at| at <= self.now))
        };
        let due =
            self.schedules.values().filter(is_due).take(usize::try_from(find.most).unwrap()).map(|row| DueSchedule {
                name: row.new.name.clone(),
                rule: Ok(row.new.rule.clone()),
                merges: row.new.job.dedup_key.is_some(),
                counts_from: time(row.counts_from),
                next_at: next(row).map(time),
            });
        let ahead = self.schedules.values().filter_map(next).filter(|at| *at > self.now);
        let next_in = ahead.map(|at| seconds_to(at, self.now)).min_by(f64::total_cmp);
        Reply::new::<FindDueSchedules>(DueSchedules { due: due.collect(), at: self.clock(), next_in })
    }

    pub(super) fn fire(&mut self, firings: &Arc<[Firing]>) -> Reply {
        let mut fired = Vec::new();
        for firing in firings.iter() {
            let Some(mut row) = self.schedules.get(&firing.name).cloned() else { continue };
            let as_read = firing.next_at.map(|at| Ok(since_1970(at)));
            if row.next_at != as_read || row.counts_from != since_1970(firing.counts_from) {
                continue;
            }
            for at in &firing.times {
                let runs = row.last_job.is_some_and(|job| self.live.contains_key(&job));
                if row.new.rule.overlap == Overlap::Skip && runs {
                    continue;
                }
                let (id, at) = (self.next_id(), since_1970(*at));
                self.insert_as(id, &row.new.job.clone(), at, at);
                row.last_job = Some(id);
                let (schedule, kind) = (firing.name.clone(), row.new.job.kind.to_string());
                fired.push(FiredJob { schedule, job: JobId(id), kind });
            }
            row.next_at = Some(firing.following.map(since_1970).ok_or_else(|| firing.problem.clone().unwrap()));
            self.schedules.insert(firing.name.clone(), row);
        }
        Reply::new::<FireSchedules>(fired)
    }
}
