//! How far an erasure has come, and what it does next.
//!
//! A round cancels the lane's unfinished jobs, waits for the running ones, and deletes the finished ones. It goes through the jobs by
//! their IDs, newest first. So children and follow-ups go before the jobs that show whose they are, and an interruption hides none.
//! Rounds follow each other until one deletes nothing. A later round reads only the jobs that are new, or were left.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Each round takes the jobs that have come during the one before. The lane starts none meanwhile, but producers may enqueue, and
/// follow-ups run outside of it. More than a few rounds mean that something still enqueues.
const ROUNDS: u32 = 8;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stage {
    /// Deletes the schedules, so that they store no more jobs.
    #[default]
    Begin,
    Cancel,
    Wait,
    Delete,
    /// Deletes the limits and cooldowns. That comes last, because ends of jobs write to these tables.
    Rules,
    Finished,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(super) stage: Stage,
    round: u32,
    /// The stage goes on below this ID. `None` means that it has not begun.
    below: Option<i64>,
    /// The round deletes jobs from this ID on.
    from: i64,
    /// The lowest and the highest ID that there were when the round began to delete.
    ids: Option<(i64, i64)>,
    lowest_leftover: Option<i64>,
    has_deleted: bool,
    /// Jobs that were asked to end, or whose rows were locked.
    pub(super) running: Vec<i64>,
    pub(super) waited: Duration,
}

/// What follows a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AfterRound {
    Another,
    Done,
    GiveUp,
}

impl Position {
    pub(super) fn enter(&mut self, stage: Stage) {
        (self.stage, self.below) = (stage, None);
    }

    /// The IDs that this stage has yet to read. An unfinished job may have any ID, because it may have been requeued.
    pub(super) fn unread(&self) -> std::ops::Range<i64> {
        let from = if self.stage == Stage::Delete { self.from } else { 0 };
        from..self.below.unwrap_or(i64::MAX)
    }

    /// Notes that all jobs from `lower_bound` on were read, while the tables had these IDs.
    pub(super) fn has_read(&mut self, lower_bound: i64, ids: Option<(i64, i64)>) {
        self.below = Some(lower_bound);
        if self.stage == Stage::Delete {
            self.ids = self.ids.or(ids);
        }
    }

    pub(super) fn delete_from(&mut self, job: i64) {
        self.from = self.from.min(job);
    }

    pub(super) fn note_deletion(&mut self) {
        self.has_deleted = true;
    }

    pub(super) fn note_leftover(&mut self, job: i64) {
        self.lowest_leftover = Some(self.lowest_leftover.map_or(job, |lowest| lowest.min(job)));
    }

    pub(super) fn end_round(&mut self) -> AfterRound {
        let after = match self.has_deleted {
            false => AfterRound::Done,
            true if self.round >= ROUNDS - 1 => AfterRound::GiveUp,
            true => AfterRound::Another,
        };
        let new = self.ids.map_or(self.from, |(_, highest)| highest.saturating_add(1));
        *self = Self {
            stage: if after == AfterRound::Another { Stage::Begin } else { Stage::Rules },
            round: self.round.saturating_add(1),
            from: self.lowest_leftover.map_or(new, |lowest| lowest.min(new)),
            waited: self.waited,
            ..Self::default()
        };
        after
    }

    /// How much of the history the first round has read.
    pub(super) fn percent(&self) -> f64 {
        match self.ids.zip(self.below) {
            _ if self.round > 0 => 99.0,
            Some(((lowest, highest), below)) => {
                let part = (highest as f64 - below as f64) / (highest as f64 - lowest as f64).max(1.0);
                (part * 100.0).clamp(0.0, 99.0)
            }
            None => 0.0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delete_up_to(position: &mut Position, highest: i64) {
        position.enter(Stage::Delete);
        position.has_read(0, Some((1, highest)));
        position.note_deletion();
    }

    #[test]
    fn a_later_round_reads_only_new_jobs_and_those_that_were_left() {
        let mut position = Position::default();
        delete_up_to(&mut position, 900);
        assert_eq!(position.end_round(), AfterRound::Another);
        position.enter(Stage::Cancel);
        assert_eq!(position.unread(), 0..i64::MAX);
        position.enter(Stage::Delete);
        assert_eq!(position.unread(), 901..i64::MAX);

        delete_up_to(&mut position, 950);
        position.note_leftover(920);
        position.end_round();
        position.enter(Stage::Delete);
        assert_eq!(position.unread(), 920..i64::MAX);
        assert_eq!(position.end_round(), AfterRound::Done);
    }

    #[test]
    fn rounds_end_although_each_finds_jobs() {
        let mut position = Position::default();
        let ends = (0..ROUNDS).map(|_| {
            delete_up_to(&mut position, 1);
            position.end_round()
        });
        assert_eq!(ends.last(), Some(AfterRound::GiveUp));
        assert_eq!(position.stage, Stage::Rules);
    }
}
