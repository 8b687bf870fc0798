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
        vec![
            it.kind.clone(),
            it.lane.clone(),
            it.ready.to_string(),
            it.claimed.to_string(),
            age(it.oldest_ready),
            it.retrying.to_string(),
        ]
    };
    let running = for_people_or_pipe("RUNNING", "CLAIMED");
    Table::new(&["KIND", "LANE", "READY", running, "OLDEST READY", "RETRYING"], lanes.iter().map(row))
        .cuts(&[("KIND", 16), ("LANE", 20)])
        .drops(&[running, "OLDEST READY"])
}
