//! Finishes a confirmed change that works in parts, whatever its browser does.
//!
//! The process that gets the form works on it under a lease, and stores the progress after each
//! part. So each process can show that progress, and can go on if the first one has died.

use std::convert::Infallible;
use std::pin::pin;
use std::time::{Duration, SystemTime};

use async_io::Timer;
use axum::http::StatusCode;
use axum::response::Redirect;
use futures_util::future::{Either, select};
use maud::{Html, html};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use venturi::internal::FormChange;

use crate::detached::{spawn, to_its_end};
use crate::failure::Failure;
use crate::once::{fingerprint, parse_token, random};
use crate::part::hidden;
use crate::visit::Visit;

/// A lease outlasts so many pauses between renewals.
const RENEWALS: u32 = 5;

/// A part is tried so often while the database is away or locked. That outlasts a failover.
const MOST_TRIES: u32 = 60;
const PAUSE_BETWEEN_TRIES: Duration = Duration::from_secs(2);

/// What a form asks for. The database gets only a hash of it, because it may name a customer.
pub(crate) trait Work: Send + Sync + 'static {
    /// Its numbers, and where to go on.
    type Progress: Serialize + DeserializeOwned + Send + Sync;

    /// The page that takes its form, and shows its progress.
    const PAGE: &'static str;

    /// The fields that name it in addresses and forms.
    fn fields(&self) -> Vec<(&'static str, String)>;

    /// For the log, such as `retry all dead jobs`.
    fn words(&self) -> String;

    /// Its numbers, for the log.
    fn summary(&self, progress: &Self::Progress) -> String;

    /// Does the next part. Returns true if that was the last one.
    fn next_part(
        &self,
        visit: &Visit,
        progress: &mut Self::Progress,
    ) -> impl Future<Output = Result<bool, Failure>> + Send;
}

/// The stored state of a change.
#[derive(Serialize, Deserialize)]
pub(crate) struct Record<P> {
    /// Who has confirmed it.
    pub(crate) user: String,
    /// A hash of the first `progress`, which has what the question has counted, and when.
    #[serde(default)]
    question: String,
    /// `None` while a process works on it, and after that process has died. A process that still
    /// has the lease after `Failed` tries again.
    pub(crate) end: Option<End>,
    /// An interrupted part may have changed jobs that `progress` does not count.
    pub(crate) has_gap: bool,
    pub(crate) progress: P,
}

#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum End {
    Done,
    Stopped,
    Failed(String),
}

/// One confirmation of a change, as the database has it now.
pub(crate) struct Run<P> {
    pub(crate) id: String,
    pub(crate) confirmed_at: SystemTime,
    pub(crate) is_under_way: bool,
    pub(crate) is_stopping: bool,
    pub(crate) record: Record<P>,
}

/// The buttons on the page of a change.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Step {
    Stop,
    GoOn,
}

/// Begins the work, and leads to its page. A form that was sent before leads there, too.
pub(crate) async fn begin<W: Work>(
    visit: Visit,
    work: W,
    token: Option<&str>,
    progress: W::Progress,
) -> Result<Redirect, Failure> {
    // The request of a script has no token.
    let token = token.map_or_else(|| Ok(random()), parse_token)?;
    let id = format!("{}{token:032x}", prefix(&work));
    let page = Redirect::to(&link(&work, &id));
    let user = visit.access.user().unwrap_or_default().to_owned();
    let question = format!("{:x}", fingerprint(&serde_json::to_vec(&progress).unwrap_or_default()));
    let record = Record { user, question, end: None, has_gap: false, progress };
    // A request that ended between these two steps would leave a change on which nobody works.
    let start = async move {
        let lease = lease(&visit, &id);
        match lease.begin(record.text()).await {
            Ok(true) => {
                visit.note(&format!("asked to {}", work.words()));
                spawn(finish(visit, work, lease, record))
            }
            Ok(false) => check_repetition(&visit, &work, &id, &record.question).await,
            // The change may have been stored. Its page then offers to go on.
            Err(error) => Err(Failure::from(error).with(check(&work, &id))),
        }
    };
    to_its_end(start).await??;
    Ok(page)
}

/// After Back, a later question may have the token of a change that has ended. The result of that
/// change is no answer to it.
async fn check_repetition<W: Work>(visit: &Visit, work: &W, id: &str, question: &str) -> Result<(), Failure> {
    let run = read(visit, work, id).await?;
    if run.is_under_way || run.record.question == question {
        return Ok(());
    }
    let result = html! { p { a href=(link(work, id)) { "See the result of the first time" } } };
    Err(Failure::sent_before().with(html! { (result) (count_again(work)) }))
}

fn count_again<W: Work>(work: &W) -> Html {
    html! { p { a href={ (W::PAGE) "?" (query(&work.fields())) } { "Count the jobs again" } } }
}

/// Carries out a button of the page of a change. A second click does no harm.
pub(crate) async fn take_step<W: Work>(visit: Visit, work: W, id: &str, step: Step) -> Result<Redirect, Failure> {
    let Run { id, .. } = read(&visit, &work, id).await?;
    let page = Redirect::to(&link(&work, &id));
    match step {
        Step::Stop => {
            FormChange::stop(visit.queue(), &id).await?;
            visit.note(&format!("asked to stop the change {:?}", work.words()));
        }
        Step::GoOn => to_its_end(go_on(visit, work, id)).await??,
    }
    Ok(page)
}

async fn go_on<W: Work>(visit: Visit, work: W, id: String) -> Result<(), Failure> {
    let lease = lease(&visit, &id);
    let Some(text) = lease.resume().await? else { return Ok(()) };
    let mut record = Record::<W::Progress>::parse(&text)?;
    if record.end == Some(End::Done) {
        return Ok(lease.release(text).await?);
    }
    record.has_gap = record.may_lack_jobs();
    record.end = None;
    visit.note(&format!("went on to {}", work.words()));
    spawn(finish(visit, work, lease, record))
}

async fn finish<W: Work>(visit: Visit, work: W, lease: FormChange, mut record: Record<W::Progress>) {
    let end = {
        let (parts, renewals) = (pin!(all_parts(&visit, &work, &lease, &mut record)), pin!(keep_renewing(&lease)));
        match select(parts, renewals).await {
            Either::Left((end, _)) => end,
            Either::Right((never, _)) => match never {},
        }
    };
    let outcome = match &end {
        End::Done => "is done".to_owned(),
        End::Stopped => "has stopped".to_owned(),
        End::Failed(cause) => format!("has failed with {cause:?}"),
    };
    visit.note(&format!("asked to {}, which {outcome}: {}", work.words(), work.summary(&record.progress)));
    record.end = Some(end);
    // If this fails, the lease expires, and the page offers to go on.
    _ = lease.release(record.text()).await;
}

async fn all_parts<W: Work>(visit: &Visit, work: &W, lease: &FormChange, record: &mut Record<W::Progress>) -> End {
    let mut tries = 0;
    loop {
        tries += 1;
        match one_part(visit, work, lease, record).await {
            Ok(Some(end)) => return end,
            Ok(None) => (tries, record.end) = (0, None),
            Err(failure) if failure.may_pass() && tries < MOST_TRIES => {
                record.end = Some(End::Failed(failure.cause()));
                Timer::after(PAUSE_BETWEEN_TRIES).await;
            }
            Err(failure) => return End::Failed(failure.cause()),
        }
    }
}

/// Stores the progress, and does the next part. `None` means that another one follows.
async fn one_part<W: Work>(
    visit: &Visit,
    work: &W,
    lease: &FormChange,
    record: &mut Record<W::Progress>,
) -> Result<Option<End>, Failure> {
    if !lease.renew(Some(record.text())).await? {
        return Ok(Some(End::Stopped));
    }
    let is_done = work.next_part(visit, &mut record.progress).await;
    visit.forget_counts();
    // A part has several statements, so a failed one may have changed jobs.
    record.has_gap |= is_done.is_err();
    Ok(is_done?.then_some(End::Done))
}

/// A part may take longer than the lease. What a renewal finds can wait for the end of that part.
async fn keep_renewing(lease: &FormChange) -> Infallible {
    loop {
        Timer::after(FormChange::LEASE / RENEWALS).await;
        _ = lease.renew(None).await;
    }
}

fn lease(visit: &Visit, id: &str) -> FormChange {
    FormChange::new(visit.queue(), id, i64::try_from(random() >> 65).unwrap_or_default())
}

/// The change with this ID. An address that gives it other fields finds none.
pub(crate) async fn read<W: Work>(visit: &Visit, work: &W, id: &str) -> Result<Run<W::Progress>, Failure> {
    let is_token = |rest: &str| rest.len() == 32 && parse_token(rest).is_ok();
    let found = match id.strip_prefix(&prefix(work)) {
        Some(rest) if is_token(rest) => newest_with::<W>(visit, id).await?,
        _ => None,
    };
    found.ok_or_else(|| {
        let message = "There is no such change. Its form has not arrived, or it is more than a week old.";
        Failure::new(StatusCode::NOT_FOUND, message).with(count_again(work))
    })
}

/// The last time that anybody has confirmed this work.
pub(crate) async fn newest<W: Work>(visit: &Visit, work: &W) -> Result<Option<Run<W::Progress>>, Failure> {
    newest_with::<W>(visit, &prefix(work)).await
}

async fn newest_with<W: Work>(visit: &Visit, prefix: &str) -> Result<Option<Run<W::Progress>>, Failure> {
    let Some(stored) = FormChange::newest(visit.queue(), prefix).await? else { return Ok(None) };
    let record = Record::parse(&stored.progress)?;
    let is_under_way = stored.is_held && record.end != Some(End::Done);
    Ok(Some(Run {
        id: stored.token,
        confirmed_at: stored.confirmed_at,
        is_under_way,
        is_stopping: stored.is_stopping,
        record,
    }))
}

/// The IDs of all confirmations of one work begin with this. The token of the form follows.
fn prefix<W: Work>(work: &W) -> String {
    format!("{:032x}", fingerprint(format!("{}?{}", W::PAGE, query(&work.fields())).as_bytes()))
}

pub(crate) fn fields_of(work: &impl Work, id: &str) -> Vec<(&'static str, String)> {
    [work.fields(), vec![("run", id.to_owned())]].concat()
}

pub(crate) fn link<W: Work>(work: &W, id: &str) -> String {
    format!("{}?{}", W::PAGE, query(&fields_of(work, id)))
}

fn query(fields: &[(&str, String)]) -> String {
    serde_urlencoded::to_string(fields).unwrap_or_default()
}

fn check<W: Work>(work: &W, id: &str) -> Html {
    html! { form method="get" action=(W::PAGE) { (hidden(&fields_of(work, id))) button { "See whether it has begun" } } }
}

impl<P: Serialize + DeserializeOwned> Record<P> {
    fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    fn parse(text: &str) -> Result<Self, Failure> {
        let message = "Another version of the dashboard has begun this change. Ask for it again to change the rest.";
        serde_json::from_str(text).map_err(|_| Failure::new(StatusCode::CONFLICT, message))
    }

    /// True if its numbers are lower bounds, provided that nobody works on it.
    pub(crate) fn may_lack_jobs(&self) -> bool {
        self.has_gap || !matches!(self.end, Some(End::Done | End::Stopped))
    }
}

impl<P> Run<P> {
    pub(crate) fn is_done(&self) -> bool {
        self.record.end == Some(End::Done)
    }

    /// True if jobs may be left, and nobody works on them.
    pub(crate) fn has_halted(&self) -> bool {
        !self.is_done() && !self.is_under_way
    }
}
