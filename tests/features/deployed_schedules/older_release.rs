//! The rows of schema 50 and older, which don't name the kinds of their program.

use super::*;

/// What such a release has stored for [`daily`].
const DEFINITION: &str = r#"["report","every 24h","UTC","once",true,1,null,null,null,"1"]"#;

impl Site {
    fn store_old_schedule(&self) {
        self.sql(&format!(
            "INSERT INTO schedule (name, kind, times, payload, revision, declared, declared_at)
             VALUES ('report', 'report', 'every 24h', '1', 1, '{DEFINITION}', now())"
        ));
    }
}

#[test]
fn a_schedule_of_an_older_release_follows_the_code() {
    for (code, afterwards) in [
        (shop([daily("report")]), vec!["report, every 24h, 1"]),
        (shop([every("report", HOUR).of(Report(2))]), vec!["report, every 1h, 2"]),
        (shop([daily("renamed")]), vec!["renamed, every 24h, 1"]),
        (shop([]), vec![]),
    ] {
        on_both(|site: &Site| {
            site.store_old_schedule();
            site.run(&code);
            assert_eq!(site.listed(), afterwards);
        });
    }
}

#[test]
fn a_schedule_of_an_older_release_whose_kind_is_gone_has_no_more_jobs() {
    on_both(|site: &Site| {
        site.store_old_schedule();
        site.run_for_days(2, &without_schedules(&["mail"]));
        assert!(site.ages().is_empty() && !site.has_demand("NULL"));
    });
}
