//! Which customers does this failure hit?

use venturi::JobStatus;

use super::site::{Does, import, on_both};
use crate::features::site::ask;

#[test]
fn a_group_names_its_lanes_and_is_retried_for_one() {
    on_both(|site| {
        for (nth, lane) in ["bolt", "acme", "acme", "acme", "core", "core"].into_iter().enumerate() {
            site.enqueue(lane, import(&format!("file {nth}"), Does::Fails));
        }
        site.queue.enqueue(import("file 9", Does::Fails)).unwrap();
        let dead = ["acme", "bolt"].map(|lane| site.enqueue(lane, import("file 1", Does::Dies)));
        site.enqueue("idle", import("file 1", Does::WaitsForSignal));
        site.drain();

        let groups = ask!(site, failures()).unwrap().groups;
        let lanes = |nth: usize| Vec::from_iter(groups[nth].lanes.iter().map(|(lane, jobs)| (lane.as_str(), *jobs)));
        assert_eq!((groups[0].jobs, lanes(0)), (7, vec![("acme", 3), ("core", 2), ("bolt", 1)]));
        assert_eq!(lanes(1), [("acme", 1), ("bolt", 1)]);

        let listed = ask!(site, lanes()).unwrap();
        let listed = Vec::from_iter(listed.iter().map(|it| (it.lane.as_str(), it.ready, it.retrying)));
        assert_eq!(listed, [("acme", 0, 3), ("core", 0, 2), ("bolt", 0, 1)]);

        assert_eq!(ask!(site, retry_all(groups[0].filter().lane("core"))).unwrap().ready, 2);
        assert_eq!(ask!(site, retry_all(groups[1].filter().lane("bolt"))).unwrap().requeued, 1);
        assert_eq!(dead.map(|job| site.job(job).status), [JobStatus::Dead, JobStatus::Pending]);
    });
}
