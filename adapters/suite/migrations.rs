//! For clients with a migration tool, which the package's module `tool` runs.

use std::fs;
use std::path::PathBuf;

use test_support::cluster::Cluster;
use venturi::blocking::{migrate, pending_migrations};
use venturi::{Database, JobStatus};

use crate::client;
use crate::suite::stage::{EFFECTS, SERVER, Stage, fresh_name, query, sql_client};
use crate::suite::tasks::Order;
use crate::suite::worker::{Returned, Worker};
use crate::tool;

const TABLES: &str = "SELECT t FROM unnest('{effect, venturi.live, later}'::text[]) t WHERE to_regclass(t) IS NOT NULL";

/// An empty database, and a folder with venturi's migration between two of the application's.
struct Project {
    url: String,
    database: Database,
    folder: PathBuf,
}

impl Project {
    fn new(server: &Cluster, script: impl Fn(&Database) -> String) -> Self {
        let name = fresh_name();
        let (url, folder) = (server.create_database(&name).unwrap(), server.folder().join(&name));
        // The role has the name of venturi's schema. With the default path, the tool would begin a second record there.
        server.psql(&format!("ALTER DATABASE {name} SET search_path = public")).unwrap();
        let database = Database::new(&url).unwrap();
        fs::create_dir(&folder).unwrap();
        tool::add(&folder, 1, EFFECTS);
        tool::add(&folder, 2, &script(&database));
        tool::add(&folder, 3, "CREATE TABLE later (job bigint); INSERT INTO later SELECT id FROM venturi.jobs");
        Self { url, database, folder }
    }

    fn migrate(&self) -> Result<(), String> {
        tool::run(&self.folder, &self.url)
    }

    fn sql(&self, sql: &str) -> Vec<String> {
        query(&mut sql_client(&self.url), sql)
    }
}

fn script(database: &Database) -> String {
    database.migration_script_in_transaction(0).unwrap()
}

#[test]
fn the_tool_installs_a_schema_that_needs_no_migration_and_runs_jobs() {
    let project = Project::new(&SERVER, script);
    project.migrate().unwrap();
    project.migrate().unwrap();
    assert_eq!(project.sql(tool::APPLIED), ["1", "2", "3"]);
    assert_eq!(project.sql(TABLES), ["effect", "venturi.live", "later"]);

    let pending = pending_migrations(&project.database).unwrap();
    assert!(pending.steps.is_empty() && pending.functions.is_empty(), "{pending:?}");
    let writes = "SELECT xmin::text FROM venturi.migration \
                  UNION SELECT xmin::text FROM pg_proc WHERE pronamespace = 'venturi'::regnamespace ORDER BY 1";
    let before = project.sql(writes);
    migrate(&project.database).unwrap();
    assert_eq!(project.sql(writes), before);

    let stage = Stage::at(&project.url, &project.url);
    let id = stage.enqueue(Order::plain());
    let worker =
        Worker::start(&stage, |_, context, connection| Box::pin(client::complete(connection, context, "done")));
    assert_eq!(worker.next(), Returned::Done);
    assert_eq!(stage.job(id).status, JobStatus::Completed);
}

#[test]
fn the_server_warns_only_of_the_script_with_its_own_transaction() {
    // No other test may write to its log.
    let server = Cluster::start().unwrap();
    Project::new(&server, script).migrate().unwrap();
    let log = server.log().unwrap();
    assert!(!log.contains("WARNING"), "{log}");
    _ = Project::new(&server, |database| database.migration_script(0).unwrap()).migrate();
    assert!(server.log().unwrap().contains("WARNING"));
}

#[test]
fn a_failure_after_the_script_leaves_neither_schema_nor_record() {
    let project = Project::new(&SERVER, |database| script(database) + "SELECT 1 / count(*) FROM venturi.jobs;");
    let error = project.migrate().unwrap_err();
    assert!(error.contains("division by zero"), "{error}");
    assert_eq!(project.sql(tool::APPLIED), ["1"]);
    assert_eq!(project.sql("SELECT nspname FROM pg_namespace WHERE nspname = 'venturi'"), [""; 0]);

    tool::add(&project.folder, 2, &script(&project.database));
    project.migrate().unwrap();
    assert_eq!(project.sql(TABLES), ["effect", "venturi.live", "later"]);
}
