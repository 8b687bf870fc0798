//! Lists cooldowns, and lifts one.

use serde_json::{Value, json};
use venturi::Cooldown;
use venturi::blocking::Queue;

use crate::answer::{Answer, Table, answer};
use crate::args::Cooldowns;
use crate::failure::Failure;
use crate::show::instant;
use crate::when::when;

pub(crate) fn run(queue: &Queue, command: &Cooldowns, as_json: bool) -> Result<Answer, Failure> {
    match command {
        Cooldowns::List => {
            let all = queue.cooldowns()?;
            answer(as_json, || Value::from_iter(all.iter().map(document)), || list(&all))
        }
        Cooldowns::Lift { kind, lane } => {
            let changed = queue.lift_cooldown(kind, lane.as_deref())?;
            let said = if changed { "lifted" } else { "it had no cooldown; `venturi cooldowns list` shows all" };
            answer(as_json, || json!({ "kind": kind, "lane": lane, "changed": changed }), || said.to_owned())
        }
    }
}

pub(crate) fn document(it: &Cooldown) -> Value {
    json!({ "kind": it.kind, "lane": it.lane, "until": instant(it.until) })
}

fn list(all: &[Cooldown]) -> Table {
    let row = |it: &Cooldown| {
        let kind = if it.kind.is_empty() { "(all)" } else { &it.kind };
        vec![kind.to_owned(), it.lane.as_deref().unwrap_or("(all)").to_owned(), when(it.until)]
    };
    Table::new(&["KIND", "LANE", "ENDS"], all.iter().map(row)).cuts(&[("KIND", 16), ("LANE", 20)])
}
