//! What marks cost and save. They change no result, so the other statements ignore them.

use std::time::Duration;

use super::Server;
use crate::worker::queries::advance_mark::AdvanceMark;

#[derive(Debug, Default)]
pub(crate) struct Marks {
    /// How long a search steps over the entries of one job. Zero without an old snapshot.
    pub(crate) time_for_job: Duration,
    /// The jobs that had ended beside that snapshot when the test began.
    pub(crate) earlier_jobs: u32,
    /// How many claims there were before the stored mark. `None` if there is none.
    pub(crate) claims: Option<usize>,
    /// How many statements a census takes, and how many are left.
    pub(crate) census_steps: u32,
    pub(crate) steps_left: u32,
    pub(crate) restarts: usize,
}

impl Server {
    /// How long a statement that reads with the mark steps over deleted rows.
    pub(crate) fn time_for_dead_rows(&self) -> Duration {
        let since_mark = self.claims.len().saturating_sub(self.marks.claims.unwrap_or(0));
        let before_test = if self.marks.claims.is_none() { self.marks.earlier_jobs } else { 0 };
        self.marks.time_for_job * (u32::try_from(since_mark).unwrap() + before_test)
    }

    pub(super) fn advance_mark(&mut self, mark: &AdvanceMark) -> bool {
        let marks = &mut self.marks;
        let is_first = marks.claims.is_none() || mark.restarts;
        marks.steps_left = if is_first { marks.census_steps } else { marks.steps_left.saturating_sub(1) };
        marks.restarts += usize::from(mark.restarts);
        marks.claims = Some(self.claims.len());
        marks.steps_left > 0
    }
}
