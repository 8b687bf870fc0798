//! The starts under a rate, for a worker of each front-end and a backlog of jobs that take 10 ms.

use std::time::Duration;

use serde_json::{Value, json};
use venturi::blocking::Queue;
use venturi::{Limits, Submit};

use crate::Settings;
use crate::support::Result;
use crate::support::front::{Front, Lab, Spec, Tick};
use crate::support::numbers::rounded;
use crate::support::server::Server;

/// Keeps the time of each claim, because that is what a rate limits.
const RECORD: &str = "
CREATE TABLE lanes.starts (at timestamptz);
CREATE FUNCTION lanes.record() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO lanes.starts VALUES (NEW.claimed_at); RETURN NULL; END';
CREATE TRIGGER record AFTER UPDATE OF run_count ON lanes.live FOR EACH ROW EXECUTE FUNCTION lanes.record()";

/// The seconds from the start of the second period to the start so many later, and the most starts in a second.
const COUNT: &str = "
SELECT date_part('epoch', max(at) FILTER (WHERE nth = $1::bigint + $2::bigint + 1) - max(at) FILTER (WHERE nth = $1 + 1)), max(recent)
FROM (SELECT at, row_number() OVER (ORDER BY at) AS nth, count(*) OVER (ORDER BY at RANGE '0.999999 s' PRECEDING) AS recent
      FROM lanes.starts) s";

pub(crate) fn measure(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let mut cases = Vec::new();
    for (scope, rate) in ["kind", "lane"].into_iter().zip([Limits::rate_in_all, Limits::rate_per_lane]) {
        for (starts, burst) in [(10, 1), (10, 10), (100, 1), (1_000, 1), (1_000, 50), (1_000, 1_000)] {
            let (database, lab, mut client) = (server.queue("lanes")?, Lab::new(), server.connect()?);
            client.batch_execute(RECORD)?;
            let (queue, measured) = (Queue::connect(&database)?, starts * u32::try_from(settings.seconds)?);
            queue.set_limits("tick", None, rate(Limits::none(), starts, Duration::from_secs(1)).burst(burst))?;
            let job = |_| Submit::new(Tick { nap_ms: 10 }).lane("x");
            let jobs = queue.enqueue_many::<Tick, _>((0..=starts + measured).map(job))?.len();
            let workers =
                Front::BOTH.map(|front| front.start(&database, &lab, Spec { concurrency: 32, ..Spec::default() }));
            lab.wait_starts(jobs)?;
            workers.into_iter().try_for_each(|worker| worker?.stop())?;
            let row = client.query_one(COUNT, &[&i64::from(starts), &i64::from(measured)])?;
            let (ratio, most) = (settings.seconds as f64 / row.try_get::<_, f64>(0)?, row.try_get::<_, i64>(1)?);
            let case = format!("rates/{scope}/{starts}/burst {burst}");
            println!("{case}: {ratio:.2} of the limit, at most {most} in a second");
            cases.push(json!({ "case": case, "ratio": rounded(ratio), "most": most }));
        }
    }
    Ok(cases)
}
