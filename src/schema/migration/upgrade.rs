//! Puts the batches of an upgrade together.

use crate::connection::database::SchemaName;
use crate::schema::inventory;
use crate::sql::text::render;

use super::changes::Changes;
use super::comments::without_comments;
use super::steps::Migration;
use super::{literal, locks, old_workers, record};

const REFUSE_IF_MISPLACED: &str =
    "DO LANGUAGE plpgsql $venturi_shards$ BEGIN PERFORM {schema}.refuse_if_misplaced(); END $venturi_shards$;\n";

/// Leads from `version` through these steps, and then runs `functions`.
pub(super) fn batches(version: i32, steps: &[Migration], functions: String, schema: &SchemaName) -> Vec<String> {
    if steps.is_empty() {
        return Vec::new();
    }
    [preparation(version, steps, schema), keeping_setup(work(version, steps, functions, schema), schema)].concat()
}

/// The same for a script that people read. It has only the functions that differ from `released`.
pub(super) fn of_script(version: i32, steps: &[Migration], released: &str, schema: &SchemaName) -> Vec<String> {
    if steps.is_empty() {
        return Vec::new();
    }
    let changes = Changes::since(version, released);
    let mut before = preparation(version, steps, schema);
    // After a restore, new copies would hide that the rest for Citus still names the old shards.
    if !changes.include_citus() {
        before.push(render(REFUSE_IF_MISPLACED, schema));
    }
    let work = work(version, steps, changes.script(schema), schema);
    let may_create = changes.may_add_functions || steps.iter().any(|step| step.sql.contains("CREATE "));
    [before, if may_create { keeping_setup(work, schema) } else { work }].concat()
}

/// A step leaves what the programs of the release before it call, and the next step drops that.
fn is_rolling(steps: &[Migration]) -> bool {
    steps.len() == 1
}

/// The refusal comes before the locks, so that it holds up nobody.
fn preparation(version: i32, steps: &[Migration], schema: &SchemaName) -> Vec<String> {
    let refusal = old_workers::refuse(version, is_rolling(steps), schema);
    [refusal].into_iter().chain(locks::take(schema, version)).collect()
}

fn work(version: i32, steps: &[Migration], functions: String, schema: &SchemaName) -> Vec<String> {
    let batch = |step: &Migration| {
        let compatible_from = if is_rolling(steps) { version } else { step.version };
        render(step.sql, schema) + &record([(step, compatible_from)], schema)
    };
    steps.iter().map(batch).chain([functions]).collect()
}

/// After these batches, puts the options of views back, and gives new objects to the owner of the tables.
pub(super) fn keeping_setup(batches: Vec<String>, schema: &SchemaName) -> Vec<String> {
    let (mut before, mut after) = (vec![include_str!("keep_objects.sql")], vec![include_str!("give_to_owner.sql")]);
    if batches.iter().any(|batch| batch.contains("REPLACE VIEW")) {
        before.insert(0, include_str!("keep_view_options.sql"));
        after.insert(0, include_str!("restore_view_options.sql"));
    }
    let (relations, functions) = inventory::names();
    let names = Vec::from_iter(relations.iter().chain(&functions).map(|name| literal(name))).join(", ");
    let batch = |files: Vec<&str>| render(&without_comments(&files.concat()).replace("{names}", &names), schema);
    [batch(before)].into_iter().chain(batches).chain([batch(after)]).collect()
}

#[cfg(test)]
mod tests {
    use super::super::changes::tests::release_before_change;
    use super::super::{latest, script_body};
    use super::*;
    use crate::connection::database::Database;
    use crate::sql::tests::{Db, commands};

    /// The script of a next release that changes only this function, without `BEGIN` and `COMMIT`.
    fn next_release(function: &str, is_new: bool, schema: &SchemaName) -> String {
        let step = Migration { version: latest() + 1, file: "0099_next", sql: "-- Only a function changes.\n" };
        let released = release_before_change(function, is_new);
        script_body(latest(), of_script(latest(), &[step], &released, schema), schema)
    }

    #[test]
    fn the_script_for_a_release_that_changes_one_function_has_under_200_lines() {
        let database = Database::new("host=localhost").unwrap();
        // `enqueue` is among the longest functions. A new one also needs an owner and privileges.
        for (function, is_new) in [("enqueue", false), ("add_histograms", true)] {
            let script = next_release(function, is_new, database.schema_name());
            assert_eq!(script.matches("CREATE OR REPLACE FUNCTION").count(), 1, "{script}");
            assert_eq!(script.matches("-- ").count(), 1, "only the step has a comment: {script}");
            assert_eq!(["OWNER TO", "GRANT EXECUTE"].map(|it| script.contains(it)), [is_new; 2], "{script}");
            // This is the longer form.
            let script = super::super::in_callers_transaction(latest(), &script);
            assert!(script.lines().count() < 200, "{} lines: {script}", script.lines().count());
        }
    }

    #[test]
    fn such_a_script_installs_the_function_with_its_copy_for_citus() {
        const FUNCTIONS: &str = "SELECT array_agg(proname::text ORDER BY proname) FROM pg_proc
            WHERE pronamespace = E'{schema_in_text}'::regnamespace";
        let mut db = Db::without_schema();
        crate::sql::tests::migrate(&mut db.client, &db.schema).unwrap();
        let all: Vec<String> = db.value(FUNCTIONS);
        db.run("DROP FUNCTION {schema}.followed_job");
        db.run("DROP FUNCTION IF EXISTS {schema}.followed_job_on_node");
        let script = format!("BEGIN;\n{}COMMIT;\n", next_release("followed_job", true, &db.schema));
        commands(&script).into_iter().for_each(|command| db.client.batch_execute(command).unwrap());
        assert_eq!(db.value::<Vec<String>>(FUNCTIONS), all);
        assert_eq!(db.value::<i32>("SELECT max(compatible_from) FROM {schema}.migration"), latest());
        assert_eq!(db.rows("SELECT {schema}.enqueue('a', dedup_key => 'key')").len(), 1);
    }
}
