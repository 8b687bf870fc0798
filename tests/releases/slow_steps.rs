//! A step of a migration may take as long as it needs.

use venturi::{Database, blocking};

use super::frozen::Frozen;

/// Stands for a step that converts a large table. Many commands come after it.
const SLOW_STEP: &str = "
    CREATE FUNCTION frozen_schema.take_long() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN PERFORM pg_sleep(4); RETURN NULL; END';
    CREATE TRIGGER take_long AFTER INSERT ON frozen_schema.migration
    FOR EACH ROW WHEN (NEW.version = 50) EXECUTE FUNCTION frozen_schema.take_long()";

/// A busy server reads nothing. If more is sent than its buffer holds, Linux takes it for dead.
#[test]
fn a_step_may_take_longer_than_the_timeout_of_tcp() {
    let mut frozen = Frozen::of(46);
    frozen.run_as("owner", SLOW_STEP);
    let url = format!("{}&tcp_user_timeout=2", frozen.url("owner"));
    let database = Database::new(&url).and_then(|it| it.schema(frozen.schema.name())).expect("a DSN");
    blocking::migrate(&database).expect("it waits for the step");
    frozen.run("DROP FUNCTION frozen_schema.take_long CASCADE");
    assert_eq!(blocking::pending_migrations(&database).expect("an answer").steps, []);
}
