//! Beside workers of schema 50, which store schedules when they start, and fire any row.

use super::*;

/// What such a worker stores for [`daily`].
const DEFINITION: &str = r#"["report","every 24h","UTC","once",true,1,null,null,null,"1"]"#;

impl Site {
    /// What such a worker does when it starts with a daily schedule of this name.
    fn start_old_worker(&self, name: &str) {
        self.sql(&format!(
            "INSERT INTO worker (name, version, kinds, expires_at)
             VALUES ('old', '0.1.2 (schema 50)', '{{report,mail}}', now() + '1 hour');
             INSERT INTO schedule (name, kind, times, payload, revision, declared, declared_at)
             VALUES ('{name}', 'report', 'every 24h', '1', 1, '{DEFINITION}', now())
             ON CONFLICT (name) DO UPDATE SET declared_at = now()"
        ));
    }

    /// The schedules that such a worker fires.
    fn seen_by_old_workers(&self) -> Vec<String> {
        self.value("SELECT ARRAY(SELECT name::text FROM schedule WHERE paused_at IS NULL ORDER BY name)")
    }
}

#[test]
fn a_schedule_of_the_older_release_stays_until_its_last_worker_has_gone() {
    for (code, afterwards) in [
        (shop([daily("report")]), vec!["report, every 24h, 1"]),
        (shop([every("report", HOUR).of(Report(2))]), vec!["report, every 1h, 2"]),
        (shop([daily("renamed")]), vec!["renamed, every 24h, 1"]),
        (shop([]), vec![]),
    ] {
        on_both(|site: &Site| {
            site.start_old_worker("report");
            site.run(&code);
            assert_eq!(site.listed(), ["report, every 24h, 1"]);
            assert_eq!(site.seen_by_old_workers(), ["report"]);
            site.sql("DELETE FROM worker");
            site.run(&code);
            assert_eq!(site.listed(), afterwards);
        });
    }
}

#[test]
fn a_schedule_of_the_older_release_whose_kind_is_gone_has_no_more_jobs() {
    on_both(|site: &Site| {
        site.start_old_worker("report");
        site.sql("DELETE FROM worker");
        site.run_for_days(2, &without_schedules(&["mail"]));
        assert!(site.ages().is_empty() && !site.has_demand("NULL"));
    });
}
