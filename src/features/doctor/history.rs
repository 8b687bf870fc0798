//! Finds history whose old jobs are never deleted.
//!
//! Workers don't store the ages of their retention, so its effect is inferred.
//! Ids count up from 1, and retention deletes the oldest jobs first.
//! If the jobs with the lowest ids are still there, no retention has been at work.

use super::queries::history::History;
use super::{Finding, Severity, found};
use crate::job::info::JobStatus;

/// So many jobs with small payloads take about 200 MB.
const LARGE: u64 = 500_000;

/// The first hundredth of the ids counts as the beginning, because rollbacks and jobs of other statuses leave gaps.
const BEGINNING_PART: i64 = 100;

/// A retention of a month would have begun by then. A younger history only gets a note, as its retention may still begin.
const OLD_DAYS: f64 = 35.0;

const SECONDS_OF_A_DAY: f64 = 86_400.0;

pub(super) fn of(history: &History) -> Option<Finding> {
    let (old_id, old_seconds) = history.old_job?;
    let has_its_beginning = old_id <= history.highest_id / BEGINNING_PART;
    if history.jobs < LARGE || !has_its_beginning {
        return None;
    }
    let days = old_seconds / SECONDS_OF_A_DAY;
    let severity = if days >= OLD_DAYS { Severity::Warning } else { Severity::Note };
    let evidence = format!(
        "the history has about {} {} jobs, and no retention seems to delete them (inferred: the first ones are still \
         there after {days:.0} days)",
        history.jobs, history.status
    );
    Some(found(severity, "history_large", evidence, remedy(history.status)))
}

pub(super) fn uncovered(kinds: &[String]) -> Option<Finding> {
    let evidence = format!("no live worker's retention covers the finished jobs of these kinds: {}", kinds.join(", "));
    let remedy = "A worker deletes only the jobs of its own kinds. If these should not stay forever, set a retention on \
                  their workers. For a kind that no code has any more, use `venturi cleanup --kind KIND`.";
    (!kinds.is_empty()).then(|| found(Severity::Note, "history_uncovered", evidence, remedy))
}

fn remedy(status: JobStatus) -> &'static str {
    match status {
        JobStatus::Dead => {
            "Set `retain_dead(age)` on the workers of these jobs. If it is set to a greater age, nothing is wrong."
        }
        JobStatus::Cancelled => {
            "Set `retain_cancelled(age)` on the workers of these jobs. If it is set to a greater age, nothing is wrong."
        }
        _ => {
            "Set `retain_completed(age)` on the workers of these jobs. If it is set to a greater age, nothing is wrong."
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn severity(jobs: u64, old_id: i64, days: f64) -> Option<Severity> {
        let old_job = Some((old_id, days * SECONDS_OF_A_DAY));
        of(&History { status: JobStatus::Completed, jobs, highest_id: 1_000_000, old_job }).map(|it| it.severity)
    }

    #[test]
    fn a_large_history_with_its_first_jobs_is_a_note_and_after_five_weeks_a_warning() {
        assert_eq!(severity(LARGE, 250, 34.0), Some(Severity::Note));
        assert_eq!(severity(LARGE, 10_000, 35.0), Some(Severity::Warning));
    }

    #[test]
    fn a_small_history_or_one_whose_first_jobs_are_deleted_is_no_finding() {
        assert_eq!(severity(LARGE - 1, 250, 900.0), None);
        assert_eq!(severity(LARGE, 10_001, 900.0), None);
    }
}
