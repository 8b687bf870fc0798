//! Workers and queues find the node of their schema, and hear there of what happens on other servers.

use std::time::Duration;

use test_support::cluster::DATABASE;
use test_support::pooler::PgBouncer;
use test_support::wait::{for_a_while, until};
use venturi::{Database, ErrorKind, JobFilter, JobStatus, Limits, Submit, blocking};

use crate::shop::{HOUR, Lookup, Mail, Order, Webhook};
use crate::site::{FRONTS, Front, Site, call, cluster, ports, shared};

/// Lets a new worker finish its first searches, so that only a notification can start the next job.
fn fall_idle() {
    for_a_while(Duration::from_secs(2), "the worker falls idle");
}

#[test]
fn programs_find_the_node_among_their_hosts_or_behind_a_load_balancer() {
    let balancer = crate::balancer::before(shared());
    for (front, hosts) in FRONTS.into_iter().zip([ports(shared()), vec![balancer]]) {
        let site = Site::new(shared().coordinator(), front).through(&hosts);
        let (queue, _worker) = (site.queue("producer"), site.work_with(HOUR));
        call!(queue.enqueue(Mail(1))).unwrap();
        site.await_notes("mail", 1);
        site.await_connections(shared(), site.node(), 3);
    }
}

#[test]
fn a_worker_on_the_schemas_node_hears_of_jobs_from_each_server_without_a_poll() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    let _worker = site.through(&ports(shared())).work_with(HOUR);
    fall_idle();
    let mut mails = 0;
    let mut expect = |count: usize| {
        mails += count;
        site.await_notes("mail", mails);
    };
    for port in ports(shared()) {
        let there = site.through(&[port]);
        let (queue, mut session) = (blocking::Queue::lazy(&there.database("producer")), there.session("producer"));
        let ways: [fn() -> Submit<'static, Mail>; 4] = [
            || Submit::new(Mail(1)),
            || Submit::new(Mail(2)).lane("acme"),
            || Submit::new(Mail(3)).dedup_key("a"),
            || Submit::new(Mail(4)).delay(Duration::from_millis(300)),
        ];
        for task in ways {
            queue.enqueue(task()).unwrap();
            expect(1);
            let mut transaction = session.transaction().unwrap();
            transaction.batch_execute(&site.shop.effect("request")).unwrap();
            queue.enqueue_with(&mut transaction, task()).unwrap();
            transaction.commit().unwrap();
            expect(1);
        }
        queue.enqueue_many([Mail(5), Mail(6)]).unwrap();
        expect(2);
        // More than a transaction stores in the outbox.
        there.session("caller").batch_execute("SELECT enqueue('mail', '7') FROM generate_series(1, 40)").unwrap();
        expect(40);
    }
    until("the outbox is empty", || site.value("SELECT count(*) FROM outbox") == "0");
    assert_eq!(site.value("SELECT count(*) FROM delivery"), "0");
}

#[test]
fn what_a_statement_does_on_the_schemas_node_wakes_a_worker_there() {
    for front in FRONTS {
        let site = Site::new(shared().coordinator(), front);
        let (queue, _worker) = (site.queue("operator"), site.through(&ports(shared())).work_with(HOUR));
        call!(queue.enqueue(Webhook)).unwrap();
        site.await_notes("alarm", 1);

        call!(queue.set_limits("lookup", None, Limits::none().in_all(0))).unwrap();
        let held = call!(queue.enqueue(Lookup)).unwrap().id;
        fall_idle();
        site.value("DELETE FROM limits WHERE NOT declared");
        site.await_status(held, JobStatus::Completed);

        let order = call!(queue.enqueue(Order(7))).unwrap().id;
        site.await_wait(order, "paid");
        call!(queue.signal(order, "paid", &true)).unwrap();
        site.await_wait(order, "arrived");
    }
}

#[test]
fn the_first_worker_on_the_schemas_node_finds_the_job_of_a_transaction_that_was_open_before_it_came() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    let (queue, mut session) = (blocking::Queue::lazy(&site.database("producer")), site.session("producer"));
    let mut transaction = session.transaction().unwrap();
    queue.enqueue_with(&mut transaction, Mail(1)).unwrap();
    let _worker = site.through(&ports(shared())).work_with(HOUR);
    until("the worker attends", || site.value("SELECT count(*) FROM relay") == "1");
    fall_idle();
    transaction.commit().unwrap();
    site.await_notes("mail", 1);
}

#[test]
fn workers_at_the_coordinator_have_time_slices_and_leave_the_outbox_empty() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    let _workers = FRONTS.map(|front| site.on(front).work_with(HOUR));
    until("both have time slices", || {
        site.value("SELECT count(*) FROM peers_from_coordinator('') WHERE takes_turns") == "2"
    });
    let (queue, mut session) = (blocking::Queue::lazy(&site.database("producer")), site.session("producer"));
    for nth in 1..=10 {
        queue.enqueue(Mail(1)).unwrap();
        queue.enqueue_with(&mut session, Mail(2)).unwrap();
        site.await_notes("mail", 2 * nth);
    }
    assert_eq!(site.value("SELECT count(*) FROM outbox"), "0");
}

#[test]
fn imports_the_doctor_and_migrate_work_at_each_node() {
    for front in FRONTS {
        let site = Site::new(shared().coordinator(), front);
        for node in shared().nodes() {
            let there = site.through(&[node.port()]);
            let queue = there.queue("producer");
            let jobs = call!(queue.enqueue_many((0..2_500).map(Mail))).unwrap();
            assert!(jobs.is_sorted_by_key(|job| job.id) && jobs[0].id.get() > 100_000_000_000, "{:?}", jobs[0]);
            assert_eq!(there.errors_of_doctor(), [""; 0]);
            there.migrate().unwrap();
        }
        assert_eq!(site.value("SELECT count(DISTINCT id) FROM live"), "5000");
    }
}

#[test]
fn migrate_looks_for_the_coordinator_and_says_so_if_it_needs_it() {
    let nodes_first = Vec::from_iter(ports(shared()).into_iter().rev());
    let site = Site::existing(shared().coordinator(), Front::Futures, "from_a_node");
    let assert_refused_at = |node| {
        let refusal = site.through(&[node]).migrate().unwrap_err();
        assert!(refusal.kind() == ErrorKind::Config && refusal.to_string().contains("a node of Citus"), "{refusal}");
    };
    assert_refused_at(nodes_first[0]);
    site.through(&nodes_first).migrate().unwrap();
    assert_eq!(site.value("SELECT count(*) FROM live"), "0");

    site.value("ALTER FUNCTION insert_job SET search_path = public");
    assert_refused_at(site.node());
}

#[test]
fn a_schema_whose_name_needs_quotes_works_on_the_schemas_node_and_through_the_coordinator() {
    let name = "My \"Q's.live(";
    let database = |site: &Site| site.database("owner").schema(name).unwrap();
    let site = Site::existing(shared().coordinator(), Front::Threads, "quoted");
    blocking::migrate(&database(&site)).unwrap();
    for site in [site.through(&ports(shared())), site.clone()] {
        let queue = blocking::Queue::connect(&database(&site)).unwrap();
        let single = queue.enqueue_with(&mut site.session("owner"), Mail(1)).unwrap().id;
        queue.enqueue_many((0..2_000).map(Mail)).unwrap();
        queue.cancel(single).unwrap();
        assert_eq!(queue.job(single).unwrap().unwrap().status, JobStatus::Cancelled);
        assert_eq!(queue.jobs(JobFilter::new().status(JobStatus::Cancelled)).unwrap().jobs[0].id, single);
    }
}

#[test]
fn a_repair_locks_out_the_programs_on_the_schemas_node() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    let queue = blocking::Queue::connect(&site.through(&ports(shared())).database("producer")).unwrap();
    queue.enqueue(Mail(1)).unwrap();
    let mut session = site.session("owner");
    session.batch_execute("BEGIN; SELECT * FROM repair()").unwrap();
    std::thread::scope(|threads| {
        let enqueue = threads.spawn(|| queue.enqueue(Mail(2)).unwrap());
        for_a_while(Duration::from_secs(1), "the enqueue could get through");
        assert!(!enqueue.is_finished());
        session.batch_execute("COMMIT").unwrap();
    });
}

#[test]
fn programs_follow_their_schema_into_their_hosts_and_out_of_them() {
    let citus = cluster(2);
    let site = Site::new(citus.coordinator(), Front::Futures);
    let (coordinator, unknown, known) = (citus.coordinator().port(), site.node(), site.other_node(&citus));
    let site = site.through(&[coordinator, known]);
    let (queue, _worker) = (site.queue("producer"), site.work());
    for (nth, (node, server)) in (1..).zip([(unknown, coordinator), (known, known), (unknown, coordinator)]) {
        site.move_in_mode(node, "block_writes");
        let id = call!(queue.enqueue(Mail(1))).unwrap().id;
        site.await_notes("mail", nth);
        // A queue connects again with its next call.
        until("all have followed", || call!(queue.job(id)).is_ok() && site.has_connections(&citus, server, 3));
    }
}

#[test]
fn without_the_lock_against_moves_statements_are_passed_on() {
    let citus = cluster(2);
    let site = Site::new(citus.coordinator(), Front::Threads).through(&ports(&citus));
    let (queue, _worker) = (site.queue("producer"), site.work());
    call!(queue.enqueue(Mail(1))).unwrap();
    site.await_connections(&citus, site.node(), 3);
    for server in citus.servers() {
        let revoke = "REVOKE EXECUTE ON FUNCTION lock_shard_metadata FROM PUBLIC";
        server.psql(&format!("SET citus.enable_ddl_propagation = off; {revoke}")).unwrap();
    }
    call!(queue.enqueue(Mail(2))).unwrap();
    site.await_notes("mail", 2);
    site.await_connections(&citus, citus.coordinator().port(), 3);
}

#[test]
fn a_worker_behind_a_pooler_that_listens_on_the_schemas_node_hears_of_frequent_requests() {
    let coordinator = shared().coordinator();
    let server = format!("host=127.0.0.1 port={} dbname={DATABASE} user=worker", coordinator.port());
    let Some(pooler) = PgBouncer::start(&server, "") else { return };
    let hosts = Vec::from_iter(ports(shared()).iter().map(|port| format!("127.0.0.1:{port}"))).join(",");
    for front in FRONTS {
        let site = Site::new(coordinator, front);
        let database = Database::new(&pooler.url()).and_then(|it| it.schema(&site.schema));
        let database = database.and_then(|it| it.listen_on(&format!("postgres://worker@{hosts}/{DATABASE}")));
        let _worker = site.work_on(database.unwrap(), HOUR);
        fall_idle();
        let (queue, mut session) = (blocking::Queue::lazy(&site.database("producer")), site.session("producer"));
        // So many make the kind busy. The last ones come when that has happened.
        for round in 1..=2 {
            for _ in 0..100 {
                queue.enqueue_with(&mut session, Mail(1)).unwrap();
                for_a_while(Duration::from_millis(10), "the next request comes");
            }
            site.await_notes("mail", round * 100);
        }
    }
}
