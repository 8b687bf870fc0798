//! The schedules in the code of a worker.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::queries::NewSchedule;
use super::{Schedule, refused};
use crate::error::{Error, ErrorKind};

#[derive(Clone, Debug)]
pub(crate) struct ScheduleSettings {
    /// The schedules as the builder got them, or why `cron` could not make one.
    pub(crate) given: Vec<Result<Schedule, String>>,
    /// The same, after [`check`](Self::check).
    pub(crate) checked: Arc<[NewSchedule]>,
    /// Whether this worker looks at schedules. Only tests change it.
    pub(crate) fires: bool,
}

impl Default for ScheduleSettings {
    fn default() -> Self {
        Self { given: Vec::new(), checked: Arc::new([]), fires: true }
    }
}

impl ScheduleSettings {
    /// Refuses schedules whose tasks can't be stored, and names that come twice.
    pub(crate) fn check(&mut self) -> Result<(), Error> {
        let mut names = BTreeSet::new();
        let checked = std::mem::take(&mut self.given).into_iter().map(|schedule| {
            let schedule = schedule.map_err(|problem| Error::new(ErrorKind::Config, problem))?;
            if names.insert(schedule.name.clone()) {
                NewSchedule::try_from(schedule)
            } else {
                Err(refused(&schedule.name, "the worker has two with this name; choose another name for one of them"))
            }
        });
        self.checked = checked.collect::<Result<_, _>>()?;
        Ok(())
    }
}
