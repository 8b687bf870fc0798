//! Each form that changes single jobs, kinds, limits or schedules.

use crate::Fields;

pub(super) struct Form {
    pub(super) page: &'static str,
    /// The value of a checkbox chooses it among those with its name.
    pub(super) fields: Fields,
    /// An XPath for the part of the page that has the button. Empty means all of it.
    pub(super) within: &'static str,
    /// The beginning of the button's text.
    pub(super) button: &'static str,
    pub(super) says: &'static str,
    /// What follows `FROM {schema}.` in a query that has no row before, and one row afterwards.
    pub(super) row: &'static str,
}

const fn form(page: &'static str, button: &'static str, says: &'static str, row: &'static str) -> Form {
    Form { page, fields: &[], within: "", button, says, row }
}

impl Form {
    const fn with(self, fields: Fields) -> Self {
        Self { fields, ..self }
    }

    const fn within(self, within: &'static str) -> Self {
        Self { within, ..self }
    }
}

const NEW_JOB: &str = "live WHERE id > 16";
const PAID: &str = "journal WHERE job_id = 1 AND event = 14";

pub(super) const OF_JOBS: &[Form] = &[
    form("enqueue", "Enqueue", "The job is stored.", NEW_JOB).with(&[("kind", "mail")]),
    form("job?id=5", "Run now", "The job was made ready.", "live WHERE id = 5 AND visible_at <= now()"),
    form("job?id=5", "High priority", "priority was changed.", "live WHERE id = 5 AND priority <> 1"),
    form("job?id=5", "Postpone", "The job was postponed.", "live WHERE id = 5 AND visible_at > now() + '2 h'")
        .with(&[("delay", "3h")]),
    form("job?id=5", "Cancel", "The job was cancelled.", "jobs WHERE id = 5 AND status = 'cancelled'"),
    form("job?id=13", "Ask it to end", "asked to end.", "live WHERE cancel_requested_at IS NOT NULL"),
    form("job?id=4", "End “night” now", "The job was made ready.", "live WHERE id = 4 AND visible_at <= now()"),
    form("job?id=4", "Replay", "The job was woken for a replay.", "live WHERE id = 4 AND visible_at <= now()"),
    form("job?id=12", "Retry", "The job was requeued.", "live WHERE id = 12"),
    form("job?id=14", "Start it over", "The job was requeued.", "live WHERE id = 14"),
    form("job?id=14", "Delete it", "The job is deleted.", "finished HAVING count(*) = 3"),
    form("job?id=1", "Send signal", "The signal is sent.", PAID).with(&[("value", "7")]),
    form("signal_key", "Send signal", "The signal is sent.", PAID).with(&[
        ("kind", "order"),
        ("key", "o-1"),
        ("name", "paid"),
        ("value", "7"),
    ]),
    form("job?id=11", "Set it aside", "The signal is set aside.", "journal WHERE job_id = 11 HAVING count(*) = 7"),
    form("repair?id=11&children=on", "Requeue it", "together with its failed children", "live WHERE id = 12"),
    form("jobs", "Retry ticked", "Job 12 is pending again.", "live WHERE id IN (11, 12, 15)").with(&[("id", "12")]),
    form("jobs", "Run ticked", "Job 5 is ready.", "live WHERE id <= 5 AND visible_at <= now()").with(&[("id", "5")]),
    form("jobs", "Cancel ticked", "Job 5 is cancelled.", "jobs WHERE status = 'cancelled'").with(&[("id", "5")]),
];

pub(super) const OTHERS: &[Form] = &[
    form("workers", "End them now", "The leases were ended", "live WHERE claim_expires_at <= now()"),
    form("overview", "Pause", "You have paused it.", "kind_state WHERE kind <> 'nap' AND paused_at IS NOT NULL")
        .within("//form[input/@value = 'part']"),
    form("overview", "Resume", "You have resumed it.", "kind_state HAVING count(paused_at) = 0")
        .within("//form[input/@value = 'nap']"),
    form("limits", "Set", "The limits were changed.", "limits WHERE kind = 'mail' AND per_lane = 3")
        .with(&[("kind", "mail"), ("per_lane", "3")]),
    form("limits", "Reset", "The limits were changed.", "limits HAVING count(*) = 0"),
    form("limits", "Lift", "You have resumed it.", "lane WHERE cools_until > now() HAVING count(*) = 0"),
    form("limits", "Resume", "You have resumed it.", "lane WHERE released_at IS NOT NULL"),
    form("schedules", "Run now", "The job is stored.", NEW_JOB),
    form("schedules", "Pause", "You have paused it.", "schedule HAVING count(paused_at) = 2")
        .within("//form[input/@value = 'nightly']"),
    form("schedules", "Resume", "You have resumed it.", "schedule HAVING count(paused_at) = 0")
        .within("//form[input/@value = 'resting']"),
    form("schedule", "Store", "The schedule is stored.", "schedule WHERE name = 'weekly'").with(&[
        ("name", "weekly"),
        ("kind", "report"),
        ("times", "0 7 * * 1"),
    ]),
    form("schedule?name=nightly", "Store", "The schedule is stored.", "schedule WHERE lane = 'acme'")
        .with(&[("lane", "acme")]),
    form("schedule?name=nightly", "Remove it", "You have removed it.", "schedule HAVING count(*) = 1"),
];
