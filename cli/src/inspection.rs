//! Groups failures, and searches jobs.

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{FailureGroup, JobId, Search};

use crate::answer::{Answer, ERROR, Table, answer};
use crate::args::Searched;
use crate::failure::Failure;
use crate::json::Json;
use crate::show;

/// The most frequent lanes that a group names.
const LANES: usize = 3;
const LANES_IN_JSON: usize = 100;

const HOW_TO_ASK: &str = r#"

no job matches; you can ask for:
  a job ID                1234
  a once key              exactly as it was enqueued, and within its period
  a dedup key or a lane   whole words; case and punctuation don't count
  a trace ID              all of its digits
  a value in the payload  alone, or after the whole name of its field:
                          `document_id 7` finds {"document_id": 7}, but `document 7` does not
for a kind or an error, use `venturi jobs list --kind KIND --note TEXT`"#;

pub(crate) fn failures(queue: &Queue, as_json: bool) -> Result<Answer, Failure> {
    let all = queue.failures()?;
    let state = |it: &FailureGroup| if it.is_dead { "dead" } else { "retrying" };
    let document = |it: &FailureGroup| {
        json!({
            "kind": it.kind, "state": state(it), "jobs": it.jobs, "exact": it.is_exact, "pattern": it.pattern,
            "estimate": it.estimate(),
            "newest": it.newest.get(), "error": it.error, "at": show::instant(it.at),
            "lanes": Value::from_iter(it.lanes.iter().take(LANES_IN_JSON).map(|(lane, jobs)| json!({ "lane": lane, "jobs": jobs }))),
        })
    };
    let row = |it: &FailureGroup| {
        let counted = format!("{}{}", it.jobs, if it.is_exact { "" } else { "+" });
        let jobs = it.estimate().map_or(counted, |jobs| format!("~{jobs}"));
        vec![jobs, state(it).to_owned(), it.kind.clone(), it.newest.to_string(), it.pattern.clone(), lanes(it)]
    };
    let documents =
        || json!({ "groups": Value::from_iter(all.groups.iter().map(document)), "complete": all.is_complete });
    answer(as_json, documents, || {
        let advice = "\n\nto retry a group: `venturi jobs retry --all --kind KIND --error 'ERROR'`\nfor one lane of it, add --lane LANE";
        let advice = if all.groups.is_empty() { "" } else { advice };
        let rest = if all.is_complete {
            ""
        } else {
            "\nthere are too many jobs to count all: + means at least, and ~ marks an estimate"
        };
        let table = Table::new(&["JOBS", "STATE", "KIND", "NEWEST", ERROR, "LANES"], all.groups.iter().map(row))
            .optional(&["LANES"])
            .cuts(&[("KIND", 16), (ERROR, 24), ("LANES", 16)])
            .drops(&["NEWEST"]);
        Answer::Table(table, format!("{advice}{rest}"))
    })
}

/// Such as `acme (20), bolt (2), core (1), 4 more`.
fn lanes(group: &FailureGroup) -> String {
    let (named, others) = group.lanes.split_at(group.lanes.len().min(LANES));
    let plus = if group.is_exact { "" } else { "+" };
    let more = (!others.is_empty()).then(|| format!("{}{plus} more", others.len()));
    Vec::from_iter(named.iter().map(|(lane, jobs)| format!("{lane} ({jobs}{plus})")).chain(more)).join(", ")
}

pub(crate) fn search(queue: &Queue, it: &Searched, as_json: bool) -> Result<Answer, Failure> {
    let (search, mut after, mut jobs) = (Search::new(it.text.join(" ")), it.after, Vec::new());
    let mut searched_to = None;
    for _ in 0..it.pages {
        let left = it.limit.saturating_sub(jobs.len().try_into().unwrap_or(u32::MAX));
        if left == 0 {
            break;
        }
        let page = queue.search(after.into_iter().fold(search.clone().limit(left), Search::after))?;
        jobs.extend(page.exact.into_iter().chain(page.jobs));
        (after, searched_to) = (page.next, page.searched_to);
        if after.is_none() {
            break;
        }
    }
    let document = || {
        let found = jobs.iter().map(|job| show::job_json(job).with("preview", json!(job.payload_preview()).into()));
        Json::from(json!({ "searched_to": searched_to.map(JobId::get), "next": after })).with("jobs", found.collect())
    };
    answer(as_json, document, || {
        let rest = after.zip(searched_to).map_or("\n\nall jobs were searched".to_owned(), |(next, oldest)| {
            format!("\n\nsearched back to job {oldest}; to search older jobs, add --after {next}")
        });
        let advice = if jobs.is_empty() { HOW_TO_ASK } else { "" };
        Answer::Table(show::jobs(&jobs), rest + advice)
    })
}
