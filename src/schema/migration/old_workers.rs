//! Refuses an upgrade while a worker runs that is too old for it.

use crate::connection::database::SchemaName;
use crate::sql::text::render;

use super::comments::without_comments;

/// The first release with the table `worker`.
const WITH_HEARTBEATS: i32 = 31;

/// Before that, a worker only shows in the jobs that it has claimed.
const BY_CLAIMS: &str = "SELECT job.claimed_by, pg_catalog.max(job.claim_expires_at) FROM {schema}.live job
    WHERE job.state = {state.claimed} GROUP BY job.claimed_by";

/// A lease may last much longer than a heartbeat.
const END_LEASES: &str = ", or until you end their leases as docs/reference/migrations.md says";

const BY_HEARTBEATS: &str = "SELECT own.name || ' of ' || own.version, own.expires_at FROM {schema}.worker own";

/// The batch for a schema of this version. `is_rolling` lets the workers of that version go on.
pub(super) fn refuse(version: i32, is_rolling: bool, schema: &SchemaName) -> String {
    let (query, sooner) = if version < WITH_HEARTBEATS {
        (BY_CLAIMS.to_owned(), END_LEASES)
    } else if is_rolling {
        // A worker gives its version as "0.1.3 (schema 50)".
        let is_older = format!("pg_catalog.substring(own.version, 'schema ([0-9]+)')::numeric < {version}");
        (format!("{BY_HEARTBEATS}\n    WHERE {is_older}"), "")
    } else {
        (BY_HEARTBEATS.to_owned(), "")
    };
    let sql = without_comments(include_str!("refuse_workers.sql"));
    render(&sql.replace("{old_workers}", &query).replace("{sooner}", sooner), schema)
}
