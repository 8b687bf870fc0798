//! A node is added from a clone, which Citus promotes without a lock at the node.

use std::collections::BTreeSet;
use std::thread;

use test_support::cluster::{Citus, Cluster};
use test_support::wait::until;
use venturi::{JobId, blocking};

use crate::moves::insist;
use crate::shop::Mail;
use crate::site::{FRONTS, Front, Site, call, empty_cluster};

/// A standby of the first node, whose commits don't wait for it.
fn clone_of_node(citus: &Citus) -> Cluster {
    let node = &citus.nodes()[0];
    node.admit("host all all 127.0.0.1/32 trust\nlocal replication all trust\nhost replication all 127.0.0.1/32 trust")
        .unwrap();
    let clone = node.start_standby().unwrap();
    node.set("synchronous_standby_names", "").unwrap();
    // Citus knows a clone by its address.
    clone.set("primary_conninfo", &format!("host=127.0.0.1 port={} user=venturi", node.port())).unwrap();
    until("it follows", || {
        node.psql("SELECT state FROM pg_stat_replication WHERE client_addr IS NOT NULL").unwrap() == "streaming"
    });
    clone
}

/// Returns the number of the clone.
fn register(citus: &Citus, clone: &Cluster) -> String {
    let (clone, node) = (clone.port(), citus.nodes()[0].port());
    citus
        .coordinator()
        .psql(&format!("SELECT citus_add_clone_node('127.0.0.1', {clone}, '127.0.0.1', {node})"))
        .unwrap()
}

/// Returns the jobs that were stored until `is_over`, and a few more.
fn send_mails(site: &Site, is_over: impl Fn() -> bool) -> Vec<JobId> {
    let (queue, mut jobs, mut more) = (site.queue("producer"), Vec::new(), 5);
    while more > 0 {
        more -= u32::from(is_over());
        jobs.push(insist(|| call!(queue.enqueue(Mail(jobs.len() as u64)))).id);
    }
    jobs
}

#[test]
fn no_job_is_lost_or_repeated_while_a_clone_is_promoted() {
    let citus = empty_cluster(1);
    let clone = clone_of_node(&citus);
    let node = citus.nodes()[0].port();
    // The programs prefer the node. Citus gives one of the two schemas to the clone.
    let hosts = [node, citus.coordinator().port(), clone.port()];
    let sites = FRONTS.map(|front| Site::new(citus.coordinator(), front).through(&hosts));
    let _workers = sites.each_ref().map(Site::work);
    let sent = thread::scope(|threads| {
        let promotion = threads.spawn(|| {
            sites.iter().for_each(|site| drop(site.await_notes("mail", 5)));
            let number = register(&citus, &clone);
            let promote = format!("SELECT citus_promote_clone_and_rebalance({number}, 'by_shard_count')");
            citus.coordinator().psql(&promote).unwrap();
        });
        thread::scope(|senders| {
            let senders = sites.each_ref().map(|site| senders.spawn(|| send_mails(site, || promotion.is_finished())));
            senders.map(|sender| sender.join().unwrap())
        })
    });
    assert!(sites.iter().any(|site| site.node() == clone.port()), "a schema has moved");
    for (site, jobs) in sites.iter().zip(sent) {
        until("all jobs have run", || site.value("SELECT count(*) FROM live") == "0");
        assert_eq!(site.value("SELECT count(*) FROM finished"), jobs.len().to_string());
        assert!(jobs.is_sorted_by(|first, next| first < next), "no ID is used twice");
        let mails = site.notes("mail");
        assert_eq!((mails.len(), BTreeSet::from_iter(&mails).len()), (jobs.len(), jobs.len()));
    }
}

#[test]
fn beside_a_clone_only_the_coordinator_takes_writes() {
    let citus = empty_cluster(2);
    let clone = clone_of_node(&citus);
    let site = Site::new(citus.coordinator(), Front::Threads);
    site.move_to(citus.nodes()[0].port());
    let number = register(&citus, &clone);
    let enqueue = |port| {
        let there = site.through(&[port]);
        let queue = blocking::Queue::lazy(&there.database("producer"));
        let own = queue.enqueue_with(&mut there.session("producer"), Mail(1)).map(drop).map_err(|it| it.to_string());
        let sql = there.session("caller").batch_execute("SELECT enqueue('mail', '1')").map_err(|it| format!("{it:?}"));
        [own, sql]
    };
    assert_eq!(enqueue(citus.coordinator().port()), [Ok(()), Ok(())]);
    for node in citus.nodes() {
        for refusal in enqueue(node.port()).map(Result::unwrap_err) {
            assert!(refusal.contains("has a clone") && refusal.contains("coordinator"), "{refusal}");
        }
    }
    citus.coordinator().psql(&format!("SELECT citus_remove_clone_node_with_nodeid({number})")).unwrap();
    assert_eq!(enqueue(site.node()), [Ok(()), Ok(())]);
}
