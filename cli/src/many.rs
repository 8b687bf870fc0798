//! Asks before a change of many jobs, and keeps the change to the jobs of that question.

use std::io::{self, IsTerminal};

use serde_json::Value;
use venturi::blocking::Queue;
use venturi::internal::BulkChange;

use crate::answer::answer;
use crate::args::{Consent, Which};
use crate::choice::Choice;
use crate::counting::{Counted, count, in_words};
use crate::failure::Failure;
use crate::retries::line_if_any;
use crate::schemas::Schemas;

pub(crate) struct Question<'a> {
    pub(crate) change: BulkChange,
    pub(crate) which: &'a Which,
    pub(crate) consent: &'a Consent,
    pub(crate) text: &'a str,
}

/// The result in one schema.
pub(crate) struct Done {
    pub(crate) document: Value,
    pub(crate) text: String,
    /// How many of the jobs that fitted the text accounts for, apart from the skipped ones.
    pub(crate) jobs: u64,
    pub(crate) skipped: u64,
}

pub(crate) fn change(
    queues: &Schemas<Queue>,
    question: &Question<'_>,
    json: bool,
    run: impl Fn(&Queue, &Choice) -> Result<Done, venturi::Error>,
) -> Result<u8, Failure> {
    let choice = Choice::new(queues, question.which)?;
    // Counting takes time, so it needs a reader. A schema that fails here is named by its change.
    let is_asked = !question.consent.yes && io::stdin().is_terminal();
    let counted = |queue| is_asked.then(|| count(queue, question.change, &choice).ok()).flatten();
    let counts: Vec<Option<Counted>> = queues.iter().map(|(_, queue)| counted(queue)).collect();
    let numbers = if is_asked { in_words(&counts) } else { String::new() };
    queues.confirm(question.consent, &format!("{numbers}{}", question.text))?;

    let mut counts = counts.into_iter();
    queues.each(|queue| {
        let counted = counts.next().flatten();
        let Done { document, text, jobs, skipped } = run(queue, counted.as_ref().map_or(&choice, |it| &it.choice))?;
        let others = counted.map_or(0, |it| it.jobs.saturating_sub(jobs + skipped));
        let others = line_if_any("jobs that no longer fitted", others);
        Ok(answer(json, || document, || text + &others)?.skipping(skipped))
    })
}
