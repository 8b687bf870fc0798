//! Lists lanes, and resumes one.

use serde_json::json;
use venturi::LaneStats;
use venturi::blocking::Queue;

use crate::answer::{Answer, Table, answer};
use crate::args::Lanes;
use crate::failure::Failure;
use crate::show::{age, lanes_json};

pub(crate) fn run(queue: &Queue, command: &Lanes, as_json: bool) -> Result<Answer, Failure> {
    match command {
        Lanes::List => {
            let lanes = queue.lanes()?;
            answer(as_json, || lanes_json(&lanes), || list(&lanes))
        }
        Lanes::Resume { kind, lane } => {
            let changed = queue.resume_lane(kind, lane)?;
            let said = if changed { "resumed" } else { "no dead job had stopped it" };
            answer(as_json, || json!({ "kind": kind, "lane": lane, "changed": changed }), || said.to_owned())
        }
    }
}

fn list(lanes: &[LaneStats]) -> Table {
    let row = |it: &LaneStats| {
        vec![it.kind.clone(), it.lane.clone(), it.ready.to_string(), it.claimed.to_string(), age(it.oldest_ready)]
    };
    Table::new(&["KIND", "LANE", "READY", "CLAIMED", "OLDEST READY"], lanes.iter().map(row))
        .cuts(&[("KIND", 16), ("LANE", 20)])
        .drops(&["CLAIMED", "OLDEST READY"])
}
