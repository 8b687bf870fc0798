//! The recipe of `docs/operate/sharding.md` for dumps, and what happens without it.

use std::process::Command;

use test_support::cluster::{Cluster, find_server_binaries};
use venturi::{ErrorKind, JobId, JobStatus, Recipient, Submit};

use crate::shop::{Chat, Mail, Order, Posting};
use crate::site::{FRONTS, Front, Site, call, cluster, empty_cluster, single_server};

const PAGE: &str = include_str!("../../docs/operate/sharding.md");

/// The commands of the recipe before `migrate`.
fn recipe() -> &'static str {
    let commands = PAGE.split("### Restore a dump").nth(1).unwrap().split("```sh\n").nth(1).unwrap();
    commands.split("venturi --database-url").next().unwrap()
}

fn shell(commands: &str, old: &Cluster, new: &Cluster) {
    let path = format!("{}:{}", find_server_binaries().unwrap().display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("bash");
    shell.args(["-e", "-c", commands]).current_dir(new.folder()).env("PATH", path);
    let done = shell.env("DATABASE_URL", old.url()).env("NEW_URL", new.url()).output().unwrap();
    assert!(done.status.success(), "{commands}\n{}", String::from_utf8_lossy(&done.stderr));
}

/// The unfinished work of a queue at its backup.
struct Backlog {
    order: JobId,
    /// The highest ID so far. Its job is deleted.
    deleted: JobId,
}

impl Backlog {
    fn make(site: &Site) -> Self {
        let (queue, worker) = (site.queue("producer"), site.work());
        let order = call!(queue.enqueue(Order(7))).unwrap().id;
        site.await_wait(order, "paid");
        drop(worker);
        call!(queue.enqueue_many([1, 2].map(|cents| Posting { account: 7, cents }))).unwrap();
        call!(queue.enqueue(Submit::new(Chat(1)).once_until_ended(1))).unwrap();
        call!(queue.push_signal(Recipient::key::<Chat>(1), "message", &1, None)).unwrap();
        let deleted = call!(queue.enqueue(Mail(0))).unwrap().id;
        call!(queue.cancel(deleted)).unwrap();
        call!(queue.delete(deleted)).unwrap();
        Self { order, deleted }
    }

    /// The rest of the recipe, and then the work goes on where it was.
    fn finish(&self, site: &Site) {
        site.migrate().unwrap();
        assert_eq!(site.session("owner").query("SELECT * FROM repair()", &[]).unwrap().len(), 0);
        // No worker has run since the dump, which may be long ago.
        assert!(matches!(site.errors_of_doctor()[..], [] | ["kind_unserved"]), "{:?}", site.errors_of_doctor());
        let queue = site.queue("producer");
        assert!(call!(queue.enqueue(Posting { account: 7, cents: 3 })).unwrap().id > self.deleted);
        call!(queue.push_signal(Recipient::key::<Chat>(1), "message", &2, None)).unwrap();
        let _worker = site.work();
        for signal in ["paid", "arrived"] {
            call!(queue.signal(self.order, signal, &true)).unwrap();
        }
        site.await_status(self.order, JobStatus::Completed);
        assert_eq!(site.await_notes("account", 3), ["account 7: 1", "account 7: 2", "account 7: 3"]);
        assert_eq!(site.await_notes("chat", 2), ["chat 1: 1", "chat 1: 2"]);
        assert_eq!(site.effects(), "charge 7, close 7");
    }
}

fn assert_all_refuse(site: &Site) {
    let queue = site.queue("producer");
    for error in [site.work().refusal(), call!(queue.enqueue(Mail(1))).unwrap_err()] {
        assert_eq!(error.kind(), ErrorKind::SchemaDamaged, "{error}");
        assert!(error.to_string().contains("run `migrate`") && error.to_string().contains("sharding.md"), "{error}");
    }
    assert!(site.errors_of_doctor().contains(&"misplaced"));
}

#[test]
fn a_dump_is_refused_in_a_new_cluster_until_the_recipe_has_ended() {
    for front in FRONTS {
        let (old, new) = (cluster(2), empty_cluster(1));
        let before = Site::named(old.coordinator(), front, "venturi");
        let mut backlog = Backlog::make(&before);
        shell(recipe(), old.coordinator(), new.coordinator());

        // The old cluster goes on after the backup, and its IDs may be known outside.
        before.move_to(old.nodes().iter().map(Cluster::port).find(|port| *port != before.node()).unwrap());
        let queue = before.queue("producer");
        backlog.deleted = call!(queue.enqueue(Mail(0))).unwrap().id;

        let site = Site::existing(new.coordinator(), front, "venturi");
        assert_all_refuse(&site);
        let error = site.session("caller").batch_execute("SELECT enqueue('mail', '1')").unwrap_err();
        assert!(error.as_db_error().unwrap().message().contains("run `migrate`"), "{error:?}");
        backlog.finish(&site);
        assert_eq!(site.node(), new.nodes()[0].port());
    }
}

#[test]
fn a_restore_in_one_piece_is_refused() {
    let (old, new) = (cluster(1), empty_cluster(1));
    Site::named(old.coordinator(), Front::Threads, "venturi");
    // Citus rejects the triggers and the sequences, and psql goes on.
    shell(r#"pg_dump "$DATABASE_URL" | psql --quiet "$NEW_URL""#, old.coordinator(), new.coordinator());
    let site = Site::existing(new.coordinator(), Front::Threads, "venturi");
    assert_all_refuse(&site);
    assert_eq!(site.migrate().unwrap_err().kind(), ErrorKind::SchemaDamaged);
}

#[test]
fn a_dump_without_rows_is_refused() {
    let (old, new) = (cluster(1), empty_cluster(1));
    Backlog::make(&Site::named(old.coordinator(), Front::Futures, "venturi"));
    // Citus makes such a dump of a schema that moves meanwhile.
    shell(
        &recipe().replace("pg_dump ", "pg_dump --exclude-table-data='venturi.*' "),
        old.coordinator(),
        new.coordinator(),
    );
    let error = Site::existing(new.coordinator(), Front::Futures, "venturi").migrate().unwrap_err();
    assert!(error.kind() == ErrorKind::SchemaDamaged && error.to_string().contains("moves meanwhile"), "{error}");
}

#[test]
fn a_queue_whose_schema_was_distributed_behind_its_back_asks_for_a_restart() {
    let citus = cluster(1);
    let coordinator = citus.coordinator();
    coordinator.set("citus.enable_schema_based_sharding", "off").unwrap();
    let site = Site::new(coordinator, Front::Threads);
    let database = site.database("producer");
    venturi::blocking::Queue::connect(&database).unwrap().enqueue(Mail(1)).unwrap();
    let distribute =
        format!("SET citus.enable_unsafe_triggers = on; SELECT citus_schema_distribute('{}')", site.schema);
    coordinator.psql(&distribute).unwrap();
    site.migrate().unwrap();

    let error = venturi::blocking::Queue::lazy(&database).enqueue(Mail(2)).unwrap_err();
    assert!(error.to_string().contains("start this program again"), "{error}");
    let (restarted, _worker) = (site.queue("producer"), site.work());
    call!(restarted.enqueue(Mail(2))).unwrap();
    assert_eq!(site.await_notes("mail", 2).len(), 2);
}

#[test]
fn the_recipe_brings_a_queue_from_a_single_server() {
    let (old, new) = (single_server(), empty_cluster(1));
    let backlog = Backlog::make(&Site::named(&old, Front::Futures, "venturi"));
    shell(recipe(), &old, new.coordinator());
    let site = Site::existing(new.coordinator(), Front::Futures, "venturi");
    assert_all_refuse(&site);
    backlog.finish(&site);
}

#[test]
fn a_dump_of_a_cluster_works_on_a_single_server() {
    let (old, new) = (cluster(1), single_server());
    let backlog = Backlog::make(&Site::named(old.coordinator(), Front::Threads, "venturi"));
    let commands = r#"
        pg_dump --format=custom --schema=venturi "$DATABASE_URL" | pg_restore --exit-on-error --dbname="$NEW_URL"
        pg_dump --data-only --table=public.effect "$DATABASE_URL" | psql --quiet --set ON_ERROR_STOP=1 "$NEW_URL""#;
    shell(commands, old.coordinator(), &new);
    let site = Site::existing(&new, Front::Threads, "venturi");
    assert_all_refuse(&site);
    backlog.finish(&site);
    assert_eq!(site.value("SELECT count(*) FROM pg_proc WHERE proname ~ '_on_node$|_from_coordinator$'"), "0");
}
