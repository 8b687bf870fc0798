//! A time axis on which milliseconds of work stay visible beside days of waiting.

use std::time::{Duration, SystemTime};

/// Waits are drawn to scale while they take at most so many times as long as the work.
const MOST_IDLE: f64 = 4.0;

/// What a job does in a stretch of time. Where stretches overlap, the first of these counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Activity {
    Running,
    ChildRunning,
    Retrying,
    Waiting,
    /// From its end until a requeue, or until a signal that comes later.
    Finished,
    /// Before its first run, or the first one after a requeue.
    Queued,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Stretch {
    pub(super) from: SystemTime,
    pub(super) until: SystemTime,
    pub(super) activity: Activity,
}

/// The time between two neighbouring ends of stretches.
struct Piece {
    stretch: Stretch,
    /// Its position on the axis, in seconds of work.
    left: f64,
    width: f64,
}

pub(super) struct Axis {
    pieces: Vec<Piece>,
}

impl Stretch {
    pub(super) fn length(&self) -> Duration {
        self.until.duration_since(self.from).unwrap_or_default()
    }

    pub(super) fn is_work(&self) -> bool {
        self.activity <= Activity::ChildRunning
    }
}

impl Piece {
    fn is_shortened(&self) -> bool {
        self.width < self.stretch.length().as_secs_f64()
    }
}

impl Axis {
    /// Long waits share at most the width that the work has. Half of it is divided equally, so
    /// that none vanishes, and half by the roots of their lengths, so that longer stays longer.
    pub(super) fn new(stretches: &[Stretch]) -> Self {
        let parts = without_overlaps(stretches);
        let seconds =
            |is_work| parts.iter().filter(move |it| it.is_work() == is_work).map(|it| it.length().as_secs_f64());
        let work: f64 = seconds(true).sum();
        let is_to_scale = work == 0.0 || seconds(false).sum::<f64>() <= MOST_IDLE * work;
        let roots: f64 = seconds(false).map(f64::sqrt).sum();
        let waits = seconds(false).count() as f64;
        let widest = |length: f64| work / 2.0 * (1.0 / waits + length.sqrt() / roots);
        let mut pieces = Vec::new();
        let mut left = 0.0;
        for stretch in parts {
            let length = stretch.length().as_secs_f64();
            let width = if is_to_scale || stretch.is_work() { length } else { length.min(widest(length)) };
            pieces.push(Piece { stretch, left, width });
            left += width;
        }
        Self { pieces }
    }

    /// Where a time lies, in percent.
    pub(super) fn position(&self, at: SystemTime) -> f64 {
        let nth = self.pieces.partition_point(|piece| piece.stretch.until < at);
        let Some(piece) = self.pieces.get(nth) else { return if nth == 0 { 0.0 } else { 100.0 } };
        let passed = at.duration_since(piece.stretch.from).unwrap_or_default();
        100.0 * (piece.left + piece.width * passed.div_duration_f64(piece.stretch.length())) / self.width()
    }

    /// The time from the beginning of the axis to a position in percent.
    pub(super) fn time_at(&self, percent: f64) -> Duration {
        let position = self.width() * percent / 100.0;
        let passed = |piece: &Piece| {
            let share = ((position - piece.left) / piece.width).clamp(0.0, 1.0);
            piece.stretch.length().as_secs_f64() * share
        };
        Duration::try_from_secs_f64(self.pieces.iter().map(passed).sum()).unwrap_or_default()
    }

    pub(super) fn is_to_scale(&self) -> bool {
        !self.pieces.iter().any(Piece::is_shortened)
    }

    /// True if a part of this stretch is drawn shorter than it is.
    pub(super) fn shortens(&self, stretch: &Stretch) -> bool {
        let first = self.pieces.partition_point(|piece| piece.stretch.until <= stretch.from);
        let later = self.pieces.iter().skip(first);
        later.take_while(|piece| piece.stretch.from < stretch.until).any(Piece::is_shortened)
    }

    /// How long the job did this and nothing that counts more.
    pub(super) fn time_of(&self, activity: Activity) -> Duration {
        let stretches = self.pieces.iter().map(|piece| piece.stretch).filter(|it| it.activity == activity);
        stretches.fold(Duration::ZERO, |sum, it| sum.saturating_add(it.length()))
    }

    fn width(&self) -> f64 {
        self.pieces.last().map_or(0.0, |piece| piece.left + piece.width)
    }
}

/// Cuts the time at each end of a stretch. No part is empty.
fn without_overlaps(stretches: &[Stretch]) -> Vec<Stretch> {
    let mut ends = Vec::from_iter(stretches.iter().flat_map(|it| [it.from, it.until]));
    ends.sort_unstable();
    ends.dedup();
    let part =
        |(from, until): (&SystemTime, &SystemTime)| Stretch { from: *from, until: *until, activity: Activity::Queued };
    let mut parts = Vec::from_iter(ends.iter().zip(ends.iter().skip(1)).map(part));
    for stretch in stretches {
        let first = parts.partition_point(|part| part.from < stretch.from);
        for part in parts.iter_mut().skip(first).take_while(|part| part.until <= stretch.until) {
            part.activity = part.activity.min(stretch.activity);
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::Activity::{Running, Waiting};
    use super::*;

    const DAY: u64 = 86_400_000;

    fn at(milliseconds: u64) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(milliseconds)
    }

    fn axis(stretches: &[(u64, u64, Activity)]) -> Axis {
        let stretch = |&(from, until, activity)| Stretch { from: at(from), until: at(until), activity };
        Axis::new(&Vec::from_iter(stretches.iter().map(stretch)))
    }

    #[test]
    fn short_waits_are_drawn_to_scale() {
        let axis = axis(&[(0, 100, Running), (20, 30, Running), (100, 300, Waiting), (300, 400, Running)]);
        assert!(axis.is_to_scale());
        assert_eq!([0, 100, 200, 400].map(|time| axis.position(at(time)).round()), [0.0, 25.0, 50.0, 100.0]);
        assert_eq!([Running, Waiting].map(|it| axis.time_of(it).as_millis()), [200, 200]);
    }

    #[test]
    fn a_wait_of_days_leaves_half_of_the_axis_to_steps_of_milliseconds() {
        let axis = axis(&[(0, 5, Running), (5, 3 * DAY, Waiting), (3 * DAY, 3 * DAY + 5, Running)]);
        assert!(!axis.is_to_scale());
        assert_eq!([5, 3 * DAY].map(|time| axis.position(at(time)).round()), [25.0, 75.0]);
        assert_eq!(axis.time_at(50.0).as_secs(), 129_600);
    }

    #[test]
    fn an_axis_without_length_has_a_place_for_each_time() {
        for axis in [axis(&[]), axis(&[(7, 7, Running)])] {
            assert_eq!((axis.position(at(7)), axis.time_at(50.0)), (0.0, Duration::ZERO));
        }
    }
}
