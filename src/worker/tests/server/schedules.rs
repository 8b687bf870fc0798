//! Schedules, and the jobs that they store. No schedule is renamed or revived here.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::features::schedule::definition::Declaration;
use crate::features::schedule::occurrences::Timing;
use crate::features::schedule::queries::declared::{
    Fate, FleetState, Life, Peer, Step, Stored, StoredSchedules, Version,
};
use crate::features::schedule::queries::{
    AnnounceSchedules, ChangeDeclared, DueSchedule, DueSchedules, FindDeclared, FindDueSchedules, FireSchedules,
    FiredJob, Firing, NewSchedule,
};
use crate::features::schedule::{Overlap, Rule};
use crate::job::id::JobId;
use crate::job::submit::NewJob;
use crate::sql::statement::{AnyStatement, Reply};

use super::{Server, new_job, seconds_to};

#[derive(Clone, Debug)]
pub(crate) struct ScheduleRow {
    new: NewSchedule,
    /// The kinds of the worker that has declared it. `None` means that an operator has stored it.
    declarer_kinds: Option<Vec<String>>,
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

fn hash(schedule: &Declaration) -> i64 {
    let mut hasher = DefaultHasher::new();
    (&schedule.text, schedule.revision).hash(&mut hasher);
    i64::try_from(hasher.finish() / 2).unwrap()
}

impl Server {
    #[cfg(feature = "schedules")]
    pub(crate) fn set_schedule(&mut self, new: NewSchedule) {
        self.store_schedule(new, None);
    }

    fn store_schedule(&mut self, new: NewSchedule, declarer_kinds: Option<Vec<String>>) {
        let counts_from = self.now;
        let row = ScheduleRow { counts_from, next_at: None, last_job: None, is_refused: false, declarer_kinds, new };
        self.schedules.insert(row.new.name.clone(), row);
    }

    fn peers(&self) -> Vec<Peer> {
        let peer = |(name, kinds): (&String, &BTreeSet<String>)| Peer {
            kinds: kinds.iter().cloned().collect(),
            schedules: self.announced.get(name).cloned().unwrap_or_default(),
        };
        self.workers.iter().map(peer).collect()
    }

    fn fleet_state(&self, worker: &str) -> FleetState {
        let declared = Vec::from_iter(self.schedules.iter().filter(|(_, row)| row.declarer_kinds.is_some()));
        let names = Vec::from_iter(declared.iter().map(|(name, _)| name));
        FleetState {
            digest: format!("{:?} {names:?}", self.peers()),
            is_listed: self.workers.contains_key(worker) && self.announced.contains_key(worker),
            has_declared: !names.is_empty(),
        }
    }

    /// `None` means that the statement is not about schedules.
    pub(super) fn answer_scheduler(&mut self, inquiry: &AnyStatement) -> Option<Reply> {
        if let Some(announcement) = inquiry.get::<AnnounceSchedules>() {
            Some(self.announce_schedules(announcement))
        } else if let Some(find) = inquiry.get::<FindDeclared>() {
            Some(self.find_declared(find))
        } else if let Some(change) = inquiry.get::<ChangeDeclared>() {
            Some(self.change_declared(change))
        } else if let Some(find) = inquiry.get::<FindDueSchedules>() {
            Some(self.due_schedules(find))
        } else {
            inquiry.get().map(|FireSchedules(firings)| self.fire(firings))
        }
    }

    fn announce_schedules(&mut self, AnnounceSchedules { worker, schedules }: &AnnounceSchedules) -> Reply {
        if self.workers.contains_key(&**worker) {
            let schedules: BTreeMap<_, _> = schedules.iter().map(|it| (it.name.clone(), hash(it))).collect();
            self.announced.insert(worker.to_string(), schedules);
        }
        Reply::new::<AnnounceSchedules>(())
    }

    fn find_declared(&self, find: &FindDeclared) -> Reply {
        let stored = |row: &ScheduleRow| {
            let own = Declaration::from(&row.new);
            let (declared, counts_from) = (row.declarer_kinds.is_some(), SystemTime::UNIX_EPOCH + row.counts_from);
            let due_at = row.next_at.clone().map_or(Some(row.counts_from), Result::ok);
            Stored {
                hash: declared.then(|| hash(&own)),
                version: Version { name: own.name, counts_from, declared: declared.then_some(own.text) },
                life: Life::Active,
                kinds: vec![own.definition.kind.clone()],
                definition: own.definition,
                revision: declared.then_some(own.revision),
                replaced: None,
                declarer_kinds: row.declarer_kinds.clone(),
                is_made_by_hand: false,
                is_overdue: false,
                due_in: due_at.map(|at| at.as_secs_f64() - self.now.as_secs_f64()),
            }
        };
        let is_asked = |row: &&ScheduleRow| {
            row.declarer_kinds.is_some() || find.schedules.iter().any(|it| it.name == row.new.name)
        };
        let rows = self.schedules.values().filter(is_asked).map(stored).collect();
        Reply::new::<FindDeclared>(StoredSchedules { state: self.fleet_state(&find.worker), peers: self.peers(), rows })
    }

    fn change_declared(&mut self, change: &ChangeDeclared) -> Reply {
        let mut done = BTreeSet::new();
        for step in &change.steps {
            match step {
                Step::Add { schedule, .. } if !self.schedules.contains_key(&schedule.name) => {
                    self.store_schedule(new_schedule(schedule), Some(change.kinds.clone()));
                }
                Step::Store { schedule, .. } => {
                    if let Some(row) = self.schedules.get_mut(&schedule.name) {
                        (row.new, row.declarer_kinds) = (new_schedule(schedule), Some(change.kinds.clone()));
                        done.insert(schedule.name.clone());
                    }
                }
                Step::End(version, Fate::Retired) => {
                    done.extend(self.schedules.remove(&version.name).map(|it| it.new.name))
                }
                Step::Add { .. } => {}
                other => panic!("the simulation lacks {other:?}"),
            }
        }
        Reply::new::<ChangeDeclared>(done)
    }

    fn due_schedules(&self, find: &FindDueSchedules) -> Reply {
        let time = |at: Duration| SystemTime::UNIX_EPOCH + at;
        let next = |row: &ScheduleRow| row.next_at.clone()?.ok();
        let served =
            self.schedules.values().filter(|row| row.declarer_kinds.is_none() || find.served.contains(&row.new.name));
        let is_due = |row: &&ScheduleRow| {
            let skipped = find.skip.contains(&row.new.name);
            !skipped && (row.next_at.is_none() || next(row).is_some_and(|at| at <= self.now))
        };
        let due = served.clone().filter(is_due).take(usize::try_from(find.most).unwrap()).map(|row| DueSchedule {
            name: row.new.name.clone(),
            rule: Ok(row.new.rule.clone()),
            merges: row.new.job.dedup_key.is_some(),
            timing: Timing {
                counts_from: time(row.counts_from),
                next_at: next(row).map(time),
                last_at: None,
                former: None,
            },
        });
        let ahead = served.filter_map(next).filter(|at| *at > self.now);
        let next_in = ahead.map(|at| seconds_to(at, self.now)).min_by(f64::total_cmp);
        let state = self.fleet_state(&find.worker);
        Reply::new::<FindDueSchedules>(DueSchedules { due: due.collect(), at: self.clock(), next_in, state })
    }

    fn fire(&mut self, firings: &Arc<[Firing]>) -> Reply {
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

fn new_schedule(Declaration { name, definition, revision, .. }: &Declaration) -> NewSchedule {
    let rule = Rule {
        times: definition.times.clone(),
        zone: definition.zone.clone(),
        missed: definition.missed.parse().unwrap(),
        overlap: if definition.overlap { Overlap::Allow } else { Overlap::Skip },
    };
    let job = NewJob { kind: definition.kind.clone().into(), ..new_job("") };
    NewSchedule { name: name.clone(), rule, short_form: None, job, revision: revision.unsigned_abs() }
}
