//! IDs rise, and none is used twice, whatever happens to the nodes.

use test_support::cluster::Citus;
use venturi::{JobId, JobStatus, RequeueOptions, Submit};

use crate::shop::{Chat, HOUR, Mail, Order};
use crate::site::{FRONTS, Front, Site, call, cluster};

/// The ports of the two nodes. The first has the lower `groupid`.
fn ports(citus: &Citus) -> (u16, u16) {
    (citus.nodes()[0].port(), citus.nodes()[1].port())
}

/// Takes an ID, and leaves no row that has it.
fn use_an_id(site: &Site) -> JobId {
    let queue = site.queue("producer");
    let id = call!(queue.enqueue(Mail(0))).unwrap().id;
    call!(queue.cancel(id)).unwrap();
    call!(queue.delete(id)).unwrap();
    assert_eq!(site.value("SELECT count(*) FROM jobs"), "0");
    id
}

fn assert_rising(ids: &[JobId]) {
    assert!(ids.windows(2).all(|pair| pair[0] < pair[1]), "{ids:?}");
}

#[test]
fn no_id_is_used_again_after_the_metadata_of_a_node_are_synchronised() {
    let citus = cluster(2);
    for front in FRONTS {
        let site = Site::new(citus.coordinator(), front);
        let mut ids = vec![use_an_id(&site)];
        for functions in [
            &["citus_activate_node"][..],
            &["start_metadata_sync_to_node"],
            &["stop_metadata_sync_to_node", "start_metadata_sync_to_node"],
        ] {
            let node = site.node();
            for function in functions {
                citus.change_node(function, node).unwrap();
            }
            ids.push(use_an_id(&site));
        }
        assert_rising(&ids);
        assert_eq!(site.errors_of_doctor(), [""; 0]);
    }
}

#[test]
fn ids_rise_across_moves_there_and_back_although_their_jobs_are_deleted() {
    let citus = cluster(2);
    let (low, high) = ports(&citus);
    let site = Site::new(citus.coordinator(), Front::Threads);
    let mut ids = vec![use_an_id(&site)];
    for node in [high, low, high, low] {
        site.move_to(node);
        ids.push(use_an_id(&site));
    }
    assert_rising(&ids);
}

#[test]
fn the_jobs_of_an_import_get_their_ids_in_line_with_all_others() {
    crate::site::both(|site| {
        let queue = site.queue("producer");
        let mut ids = vec![use_an_id(site)];
        ids.extend(call!(queue.enqueue_many((0..3_000).map(Mail))).unwrap().iter().map(|job| job.id));
        ids.push(call!(queue.enqueue(Mail(0))).unwrap().id);
        assert_rising(&ids);
    });
}

#[test]
fn the_journal_keeps_its_order_across_a_move_to_a_node_with_a_lower_group() {
    let citus = cluster(2);
    let (low, high) = ports(&citus);
    for front in FRONTS {
        let site = Site::new(citus.coordinator(), front);
        site.move_to(high);
        let (queue, worker) = (site.queue("producer"), site.work());
        let order = call!(queue.enqueue(Order(1))).unwrap().id;
        site.await_wait(order, "paid");
        drop(worker);
        let chat = call!(queue.enqueue(Submit::new(Chat(1)).once_until_ended(1))).unwrap().id;
        call!(queue.push_signal(chat, "message", &1, None)).unwrap();

        site.move_to(low);
        call!(queue.push_signal(chat, "message", &2, None)).unwrap();
        call!(queue.signal(order, "paid", &true)).unwrap();
        let _worker = site.work();
        site.await_wait(order, "arrived");
        assert_eq!(site.await_notes("chat", 2), ["chat 1: 1", "chat 1: 2"]);
        let entries = call!(queue.journal(order, None)).unwrap().entries;
        assert!(entries.is_sorted_by_key(|entry| entry.run_count), "{entries:#?}");

        call!(queue.cancel(order)).unwrap();
        site.await_status(order, JobStatus::Cancelled);
        let requeued = call!(queue.requeue_workflow(order, RequeueOptions::new().from_step("ship"))).unwrap();
        assert_eq!(requeued.forgotten_steps, ["ship", "arrived"]);
        assert_eq!(site.await_notes("ship", 2).len(), 2);
        assert_eq!(site.effects(), "charge 1");
    }
}

#[test]
fn an_open_transaction_holds_up_no_enqueue_after_a_move_and_its_rollback_frees_no_id() {
    let citus = cluster(2);
    let (low, high) = ports(&citus);
    let site = Site::new(citus.coordinator(), Front::Threads);
    site.move_to(high);
    let mut ids = vec![use_an_id(&site)];
    site.move_to(low);
    let mut session = site.session("caller");
    session.batch_execute("BEGIN").unwrap();
    ids.push(session.query_one("SELECT enqueue('mail', '1')", &[]).unwrap().get::<_, i64>(0).into());
    ids.push(use_an_id(&site));
    session.batch_execute("ROLLBACK").unwrap();
    ids.push(use_an_id(&site));
    assert_rising(&ids);
}

#[test]
fn ids_that_are_behind_are_refused_until_they_are_repaired() {
    let citus = cluster(2);
    for front in FRONTS {
        let site = Site::new(citus.coordinator(), front);
        let queue = site.queue("producer");
        let first = call!(queue.enqueue(Submit::new(Mail(1)).delay(HOUR))).unwrap().id;
        call!(queue.cancel(first)).unwrap();
        let node = citus.nodes().iter().find(|node| node.port() == site.node()).unwrap();
        let sequence = format!("'{}.journal_id_seq'::regclass", site.schema);
        node.psql(&format!("SELECT setval(seqrelid, seqmin, false) FROM pg_sequence WHERE seqrelid = {sequence}"))
            .unwrap();
        assert_eq!(site.errors_of_doctor(), ["sequence_behind"]);
        assert!(site.work().refusal().to_string().contains(".repair()"));

        // Enqueues from SQL are not checked.
        assert_eq!(site.value("SELECT enqueue('mail', '2')"), first.to_string());
        assert_eq!(site.errors_of_doctor(), ["id_reused"]);
        let repaired = site.session("owner").query_one("SELECT * FROM repair()", &[]).unwrap();
        let (old, new) = (JobId::from(repaired.get::<_, i64>(0)), JobId::from(repaired.get::<_, i64>(1)));
        assert!(old == first && new > first, "{old} has become {new}");
        let _worker = site.work();
        site.await_status(new, JobStatus::Completed);
        assert_eq!(site.notes("mail"), ["mail 2"]);
    }
}
