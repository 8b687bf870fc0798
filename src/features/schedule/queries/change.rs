//! Replaces some parts of a schedule. With a kind and times, it first adds one that does not exist.

use tokio_postgres::types::Json as AsJson;

use super::{NewSchedule, free_name};
use crate::features::schedule::expression::split_zone;
use crate::features::schedule::{Overlap, ScheduleChange};
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct ChangeSchedule {
    /// Says which parts are replaced.
    pub(crate) given: ScheduleChange,
    /// The checked values of those parts. The other parts are defaults or placeholders.
    pub(crate) whole: NewSchedule,
}

impl Operation for ChangeSchedule {
    /// `false` means that nothing was stored.
    type Output = bool;
    const TEXT: Text = sql!("change_schedule");
    const DOING: &'static str = "changing a schedule";
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let (given, NewSchedule { name, rule, short_form, job, .. }) = (&self.given, &self.whole);
        let short_form = short_form.as_ref().map(|it| &*it.times);
        let has_zone = given.zone.is_some() || short_form.is_some_and(|times| split_zone(times).0.is_some());
        let params = vec![
            param(&**name),
            param(given.kind.as_deref()),
            param(given.times.as_ref().map(|_| &*rule.times)),
            param(has_zone.then_some(&*rule.zone)),
            param(given.missed.map(|it| it.to_string())),
            param(given.overlap.map(|it| it == Overlap::Allow)),
            param(given.payload.as_ref().map(|_| AsJson(&*job.payload))),
            param(given.priority.map(|it| it.code())),
            param(job.lane.as_deref()),
            param(job.dedup_key.as_deref()),
            param(job.start_within.map(seconds)),
            param(given.lane.is_some()),
            param(given.dedup_key.is_some()),
            param(given.start_within.is_some()),
            param(given.times.as_ref().map(|_| short_form.unwrap_or(&rule.times))),
            param(given.zone.as_deref()),
        ];
        let add = (given.kind.is_some() && given.times.is_some()).then(|| [free_name(name), add(&self.whole)]);
        add.into_iter().flatten().chain((!given.is_new).then(|| Command::new(Self::TEXT, params))).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}

fn add(NewSchedule { name, rule, job, .. }: &NewSchedule) -> Command<'_> {
    let params = vec![
        param(&**name),
        param(&*job.kind),
        param(&*rule.times),
        param(&*rule.zone),
        param(rule.missed.to_string()),
        param(rule.overlap == Overlap::Allow),
        param(AsJson(&*job.payload)),
        param(job.priority.code()),
        param(job.lane.as_deref()),
        param(job.dedup_key.as_deref()),
        param(job.start_within.map(seconds)),
    ];
    Command::new(sql!("add_schedule"), params)
}
