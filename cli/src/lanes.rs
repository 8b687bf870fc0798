//! Lists lanes, and resumes or erases one.

use serde_json::json;
use venturi::LaneStats;
use venturi::blocking::Queue;

use crate::answer::{Table, answer};
use crate::args::Lanes;
use crate::erase::erase;
use crate::failure::Failure;
use crate::schemas::Schemas;
use crate::show::{age, lanes_json};
use crate::states::for_people_or_pipe;

pub(crate) fn run(queues: &Schemas<Queue>, command: &Lanes, as_json: bool) -> Result<u8, Failure> {
    match command {
        Lanes::List => queues.each(|queue| {
            let lanes = queue.lanes()?;
            answer(as_json, || lanes_json(&lanes), || list(&lanes))
        }),
        Lanes::Resume { kind, lane } => queues.each(|queue| {
            let changed = queue.resume_lane(kind, lane)?;
            let said = if changed { "resumed" } else { "no dead job had stopped it" };
            answer(as_json, || json!({ "kind": kind, "lane": lane, "changed": changed }), || said.to_owned())
        }),
        // It is refused for several schemas.
        Lanes::Erase(asked) => queues.iter().next().map_or(Ok(0), |(_, queue)| erase(queue, asked, as_json)),
    }
}

fn list(lanes: &[LaneStats]) -> Table {
    let row = |it: &LaneStats| {
        let mark = |is_needed: bool, sign: &'static str| if is_needed { sign } else { "" };
        vec![
            it.kind.clone(),
            it.lane.clone(),
            format!("{}{}", mark(it.is_sampled, "~"), it.ready),
            it.claimed.to_string(),
            age(it.oldest_ready) + mark(it.is_sampled && it.oldest_ready.is_some(), "+"),
            format!("{}{}", it.retrying, mark(!it.has_all_retrying, "+")),
            it.stopped_by.map(|job| job.to_string()).unwrap_or_default(),
        ]
    };
    let running = for_people_or_pipe("RUNNING", "CLAIMED");
    Table::new(&["KIND", "LANE", "READY", running, "OLDEST READY", "RETRYING", "STOPPED BY"], lanes.iter().map(row))
        .optional(&["STOPPED BY"])
        .cuts(&[("KIND", 16), ("LANE", 20)])
        .drops(&[running, "OLDEST READY"])
}
