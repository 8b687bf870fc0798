//! The calls with which an operator looks at the unread signals of a workflow, and sets one aside.

use crate::error::{Error, ErrorKind};
use crate::features::workflow::queries::{ReadUnread, SetSignalAside};
use crate::handler::steps::check_name;
use crate::handler::steps::unread::UnreadSignal;
use crate::job::id::JobId;
use crate::queue::runner::Runner;

pub(crate) async fn unread_signals(queue: &impl Runner, id: JobId) -> Result<Vec<UnreadSignal>, Error> {
    let mut signals = Vec::new();
    let mut next = Some(0);
    while let Some(after) = next {
        let page = queue.run(ReadUnread { job: id.get(), after }).await?;
        signals.extend(page.signals);
        next = page.next;
    }
    Ok(signals)
}

pub(crate) async fn set_signal_aside(queue: &impl Runner, id: JobId, name: &str, number: u32) -> Result<bool, Error> {
    check_name(name)?;
    let Ok(nth) = i32::try_from(number) else { return Ok(false) };
    let by = queue.user().map(|user| user.to_string());
    queue.run(SetSignalAside { job: id.get(), name: name.to_owned(), nth, by }).await?.ok_or_else(|| {
        let what = format!(
            "setting a signal aside: job {id} is running, and may have read the signal; try again when the run has ended"
        );
        Error::new(ErrorKind::Conflict, what)
    })
}
