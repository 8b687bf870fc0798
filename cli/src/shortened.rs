//! Finds what an error or a note stands for that a list has shortened on a terminal.

use std::collections::BTreeSet;

use unicode_width::UnicodeWidthStr;
use venturi::blocking::Queue;
use venturi::{FailureGroup, JobFilter, PendingState};

use crate::args::Which;
use crate::failure::{Failure, remark};
use crate::fit::cut_error;
use crate::jobs::newest;
use crate::plain::{for_shell, plain};
use crate::schemas::Schemas;

const ELLIPSIS: char = '…';

/// More whole errors than these would push the message off a small screen.
const MOST_NAMED: usize = 5;

const NO_GROUP: &str = "warning: this shortened --error fits no group of `venturi failures` that the other options \
                        allow; `venturi failures | cat` has the whole kinds and errors, and --note takes a text \
                        of `jobs list`";

/// An error that fits no group stays as it is. It matches no job, which is no failure.
pub(crate) fn whole_error(queues: &Schemas<Queue>, which: &Which, given: &str) -> Result<String, Failure> {
    if !looks_shortened(given) || any_job_fits(queues, &JobFilter::new().error(given))? {
        return Ok(given.to_owned());
    }
    let mut errors = BTreeSet::new();
    for (schema, queue) in queues.iter() {
        let groups = queue.failures().map_err(|error| queues.named(schema, error.into()))?.groups;
        let fitting = groups.into_iter().filter(|it| is_allowed(it, which) && is_shown_as(&it.pattern, given.trim()));
        errors.extend(fitting.map(|group| group.pattern));
    }
    if errors.len() > 1 {
        return Err(ambiguous(&errors));
    }
    match errors.pop_first() {
        Some(whole) => {
            remark(&format!("the whole error is: {whole}"));
            Ok(whole)
        }
        None => {
            remark(NO_GROUP);
            Ok(given.to_owned())
        }
    }
}

/// A note is searched for a part, so what a list shows of it will do without the ellipses.
pub(crate) fn part_of_note<'a>(
    queues: &Schemas<Queue>,
    others: &JobFilter,
    given: &'a str,
) -> Result<&'a str, Failure> {
    let part = given.trim().trim_matches(ELLIPSIS);
    if !looks_shortened(given) || part.is_empty() || any_job_fits(queues, &others.clone().note(given))? {
        return Ok(given);
    }
    remark(&format!("--note looks for: {part}"));
    Ok(part)
}

fn looks_shortened(error: &str) -> bool {
    error.trim().starts_with(ELLIPSIS) || error.trim().ends_with(ELLIPSIS)
}

/// The error or the note of a job may have an ellipsis of its own.
fn any_job_fits(queues: &Schemas<Queue>, filter: &JobFilter) -> Result<bool, Failure> {
    for (schema, queue) in queues.iter() {
        let jobs = newest(queue, filter.clone().without_content(), 1);
        if !jobs.map_err(|error| queues.named(schema, error.into()))?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_allowed(group: &FailureGroup, which: &Which) -> bool {
    let by_state = if group.is_dead { which.allows_dead() } else { which.allows_state(PendingState::Retrying) };
    by_state && which.kind.as_ref().is_none_or(|kind| *kind == group.kind)
}

/// `true` if a column of some width shows the pattern so. A bare ellipsis names no error.
fn is_shown_as(pattern: &str, shown: &str) -> bool {
    let whole = plain(pattern);
    let has_text = !shown.trim_matches(ELLIPSIS).is_empty();
    has_text && (shown.width()..whole.width()).any(|width| cut_error(&whole, width) == shown)
}

fn ambiguous(errors: &BTreeSet<String>) -> Failure {
    let options = errors.iter().take(MOST_NAMED).map(|error| format!("`--error {}`", for_shell(error)));
    let mut options = Vec::from_iter(options);
    if errors.len() > MOST_NAMED {
        options.push("another of `venturi failures | cat`".to_owned());
    }
    Failure::Usage(format!(
        "this shortened --error fits {} different errors, so nothing was done; use {}",
        errors.len(),
        options.join(" or ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_found_by_what_any_column_shows_of_it() {
        for error in ["upload of #: status 503 from the server", "... 注文が来た so \u{1b}[2J late", "no_spaces_at_all"]
        {
            let whole = plain(error);
            for width in 5..whole.width() {
                let shown = cut_error(&whole, width);
                assert!(looks_shortened(&shown) && is_shown_as(error, &shown), "{shown}");
            }
        }
    }

    #[test]
    fn a_part_that_no_column_shows_finds_nothing() {
        assert!(!is_shown_as("upload: connection timed out", "…timed out"));
        assert!(!is_shown_as("refused by the server", "…"));
    }
}
