//! The roles that the other tests don't use, and transactions of the application that write on several nodes.

use postgres::NoTls;
use venturi::{ErrorKind, JobId, JobStatus, SignalOutcome, Submit};

use crate::shop::{HOUR, Mail, Order};
use crate::site::{Front, Queues, Site, both, call, shared};

#[test]
fn a_caller_enqueues_and_signals_from_sql_in_a_transaction_on_several_nodes() {
    both(|site| {
        let _worker = site.work_with(HOUR);
        let mut session = site.session("caller");
        let mut in_transaction = |call: &str| {
            let mut transaction = session.transaction().unwrap();
            transaction.batch_execute(&site.shop.effect("request")).unwrap();
            let value: String = transaction.query_one(&format!("SELECT {call}::text"), &[]).unwrap().get(0);
            transaction.commit().unwrap();
            value
        };
        let order = in_transaction("enqueue('order', '7', lane => '7', once_key => '7', until_ended => true)");
        let order = JobId::from(order.parse::<i64>().unwrap());
        site.await_wait(order, "paid");
        assert_eq!(in_transaction(&format!("signal({order}, 'paid', 'true')")), "sent");
        site.await_wait(order, "arrived");
        assert_eq!(in_transaction("signal_key('order', '7', 'arrived', 'true')"), "sent");
        site.await_notes("mail 7", 2);
    });
}

#[test]
fn a_grant_finds_the_coordinator_and_reaches_the_node() {
    let site = Site::new(shared().coordinator(), Front::Threads);
    site.value(
        "CREATE ROLE late LOGIN; CREATE ROLE mail_team LOGIN; SET ROLE owner; CREATE SCHEMA mail_api;
         CREATE FUNCTION mail_api.mail() RETURNS bigint LANGUAGE sql SECURITY DEFINER
         SET search_path FROM CURRENT AS $$ SELECT enqueue('mail', '1') $$",
    );
    let revoke = format!("REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {}, mail_api FROM PUBLIC", site.schema);
    shared().coordinator().psql(&revoke).unwrap();
    let owner = site.through(&[site.node(), shared().coordinator().port()]).database("owner");
    venturi::internal::grant_roles(&owner, &["producer".into(), "reader".into()], "late", None).unwrap();
    venturi::internal::grant_roles(&owner, &["caller".into()], "mail_team", Some("mail_api")).unwrap();
    let at_node = site.through(&[site.node()]);
    at_node.session("late").batch_execute("SELECT enqueue('mail', '1')").unwrap();
    site.session("mail_team").batch_execute("SELECT mail_api.mail()").unwrap();
    assert_eq!(at_node.session("late").query("SELECT id FROM jobs", &[]).unwrap().len(), 2);
}

#[test]
fn a_due_time_from_sql_does_not_depend_on_the_style_of_dates() {
    both(|site| {
        let enqueue = "SET DateStyle = 'SQL, DMY'; SELECT enqueue('mail', '1', due_at => make_timestamptz(2090, 3, 2, 0, 0, 0, 'UTC'))";
        site.session("caller").batch_execute(enqueue).unwrap();
        assert_eq!(site.value("SELECT visible_at = '2090-03-02 00:00+00' FROM live"), "t");
    });
}

/// Runs the calls in one transaction of a producer, beside an effect on each node.
macro_rules! in_transaction {
    ($site:ident, $end:ident, $method:ident($($argument:expr),*)) => {
        match $site.queue("producer") {
            Queues::Threads(queue) => {
                let mut session = $site.session("producer");
                let mut transaction = session.transaction().unwrap();
                transaction.batch_execute(&$site.shop.effect("request")).unwrap();
                let value = queue.$method(&mut transaction, $($argument),*).unwrap();
                transaction.$end().unwrap();
                value
            }
            Queues::Futures(queue) => tokio::runtime::Runtime::new().unwrap().block_on(async {
                let (mut session, connection) = tokio_postgres::connect(&$site.url("producer"), NoTls).await.unwrap();
                tokio::spawn(connection);
                let mut transaction = session.transaction().await.unwrap();
                transaction.batch_execute(&$site.shop.effect("request")).await.unwrap();
                let value = queue.$method(&mut transaction, $($argument),*).await.unwrap();
                transaction.$end().await.unwrap();
                value
            }),
        }
    };
}

fn enqueue_in_each_way(site: &Site) {
    in_transaction!(site, rollback, enqueue_with(Mail(0)));
    in_transaction!(site, commit, enqueue_with(Mail(1)));
    in_transaction!(site, commit, enqueue_with(Submit::new(Mail(2)).dedup_key("two")));
    in_transaction!(site, commit, enqueue_many_with([Mail(3), Mail(4)]));
}

#[test]
fn a_producer_enqueues_and_signals_in_a_transaction_on_several_nodes() {
    both(|site| {
        let _worker = site.work_with(HOUR);
        enqueue_in_each_way(site);
        let mut mails = site.await_notes("mail", 4);
        mails.sort();
        assert_eq!(mails, ["mail 1", "mail 2", "mail 3", "mail 4"]);

        let order = in_transaction!(site, commit, enqueue_with(Order(7))).id;
        site.await_wait(order, "paid");
        assert_eq!(in_transaction!(site, commit, signal_with(order, "paid", &true)), SignalOutcome::Sent);
        site.await_wait(order, "arrived");
    });
}

#[test]
fn a_reader_reads_and_changes_nothing() {
    both(|site| {
        let (producer, reader) = (site.queue("producer"), site.queue("reader"));
        let id = call!(producer.enqueue(Mail(1))).unwrap().id;
        assert_eq!(call!(reader.enqueue(Mail(2))).unwrap_err().kind(), ErrorKind::Permission);
        assert_eq!(call!(reader.cancel(id)).unwrap_err().kind(), ErrorKind::Permission);
        assert_eq!(call!(reader.job(id)).unwrap().unwrap().status, JobStatus::Pending);
        for query in ["SELECT demand()", "SELECT count(*)::int FROM jobs"] {
            assert_eq!(site.session("reader").query_one(query, &[]).unwrap().get::<_, i32>(0), 1, "{query}");
        }
    });
}
