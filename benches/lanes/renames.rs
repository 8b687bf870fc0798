//! A former name is withdrawn, so the limits of its lanes move. Heartbeats follow each other without a rest.

use std::time::Instant;

use postgres::Client;
use serde_json::{Value, json};

use crate::Settings;
use crate::support::numbers::{milliseconds, rounded};
use crate::support::server::Server;
use crate::support::{Result, session};

pub(crate) fn measure(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let (mut cases, mut reference) = (Vec::new(), None);
    for lanes in &settings.blocked {
        server.queue("renames")?;
        let (mut operator, mut worker) = (server.connect()?, session::open(server)?);
        operator.batch_execute(&format!(
            "INSERT INTO renames.limits (kind, lane, per_lane) SELECT 'old', generate_series(1, {lanes}), 1;
             INSERT INTO renames.worker (name, version, kinds, expires_at) VALUES ('w', '1', '{{new}}', now() + interval '1 day')"
        ))?;
        deploy(&mut worker, "{new,old}")?;
        let times = deploy(&mut worker, "{new}")?;
        let (case, statements) = (format!("renames/part/{lanes}"), times.len());
        let longest = times.iter().copied().fold(0.0, f64::max);
        let time = times.iter().sum::<f64>() * 1_000.0 / *lanes as f64;
        let ratio = time / *reference.get_or_insert(time);
        println!(
            "{case}: {time:.0} µs a lane, {ratio:.2} of the first; {statements} statements, {longest:.0} ms at most"
        );
        cases.push(json!({ "case": case, "microseconds": rounded(time), "ratio": rounded(ratio), "longest_ms": rounded(longest) }));
        if !operator.query("SELECT FROM renames.limits WHERE kind = 'old' LIMIT 1", &[])?.is_empty() {
            return Err("limits are left under the withdrawn name".into());
        }
        server.drop_schema("renames")?;
    }
    Ok(cases)
}

/// Returns the milliseconds of each statement.
fn deploy(worker: &mut Client, names: &str) -> Result<Vec<f64>> {
    let declare = format!(
        "DELETE FROM renames.declaration;
         INSERT INTO renames.declaration (kind, worker, names, lane_burst, kind_burst, ordered, stops)
         SELECT unnest('{names}'::text[]), 'w', '{names}', 1, 1, false, false;
         SELECT renames.apply_declarations('{names}')"
    );
    let heartbeat = "UPDATE renames.worker SET seen_at = now(); SELECT renames.expire_workers(false)";
    let mut times = Vec::new();
    loop {
        let began = Instant::now();
        worker.batch_execute(if times.is_empty() { &declare } else { heartbeat })?;
        times.push(milliseconds(began.elapsed()));
        if worker.execute("SELECT FROM renames.kind_state WHERE is_parting", &[])? == 0 {
            return Ok(times);
        }
    }
}
