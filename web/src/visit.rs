//! A request to the pages of one queue.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::rejection::ExtensionRejection;
use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use venturi::Error;
use venturi::r#async::Queue;

use crate::access::Access;
use crate::counts::Counts;
use crate::kept::Kept;
use crate::suggestions::Suggestions;
use crate::visible;

/// Kinds and lanes change slowly, and finding the largest lanes reads 8 MB.
const AGE_OF_SUGGESTIONS: Duration = Duration::from_secs(60);

/// All requests to the pages of a queue share this.
pub(crate) struct Site {
    queue: Queue,
    /// The name of the queue, if there are several.
    name: Option<String>,
    /// Everybody who may look may see all of these, because they have no payloads. `None` means
    /// that the last reading has failed.
    counts: Kept<Option<Arc<Counts>>>,
    suggestions: Kept<Suggestions>,
}

impl Site {
    pub(crate) fn new(queue: Queue, name: Option<String>) -> Self {
        Self { queue, name, counts: Kept::new(), suggestions: Kept::new() }
    }

    fn forget(&self) {
        self.counts.forget();
        self.suggestions.forget();
    }
}

/// Users expect to see their own changes at once. Even a change that fails may have done a part.
pub(crate) async fn forget_after_change(State(site): State<Arc<Site>>, request: Request, next: Next) -> Response {
    let changes = !request.method().is_safe();
    let response = next.run(request).await;
    if changes {
        site.forget();
    }
    response
}

/// The queue of a request, and the rights that `frame::around` has found for it.
pub(crate) struct Visit {
    site: Arc<Site>,
    pub(crate) access: Access,
}

impl Visit {
    pub(crate) fn queue(&self) -> &Queue {
        &self.site.queue
    }

    /// Counts now. The page Jobs profits from it, since most visitors come from the overview.
    pub(crate) async fn counts(&self) -> Result<Counts, Error> {
        let reading = self.site.counts.begin();
        let counts = Counts::read(self.queue()).await?;
        self.site.counts.keep(reading, Some(Arc::new(counts.clone())));
        Ok(counts)
    }

    /// In a large queue they may be some seconds old, or come only with the next refresh. A list is
    /// of use without them, so a failure is only `None`.
    pub(crate) async fn recent_counts(&self) -> Option<Arc<Counts>> {
        let queue = self.queue().clone();
        let read = async move { Counts::read(&queue).await.ok().map(Arc::new) };
        let is_large = |counts: &Option<Arc<Counts>>| counts.as_ref().is_some_and(|it| it.is_large());
        self.site.counts.get(read, is_large).await.flatten()
    }

    /// No page waits for them, so the first one gets none.
    pub(crate) fn suggestions(&self) -> Suggestions {
        let queue = self.queue().clone();
        let read = async move { Suggestions::read(&queue).await.unwrap_or_default() };
        self.site.suggestions.latest(AGE_OF_SUGGESTIONS, read).unwrap_or_default()
    }

    /// As [`forget_after_change`], for a change that outlasts its request.
    pub(crate) fn forget_counts(&self) {
        self.site.forget();
    }

    /// The queue for changes, whose journal names the user.
    pub(crate) fn queue_as_user(&self) -> Queue {
        self.queue().as_user(self.access.user().unwrap_or_default())
    }

    /// Writes who did it. Text from a form is quoted, so that it can't begin a line of its own.
    pub(crate) fn note(&self, what: &str) {
        let user = self.access.user().unwrap_or_default();
        let of_queue = self.site.name.as_ref().map(|name| format!(" of {name:?}")).unwrap_or_default();
        log::info!(target: "venturi", "{user:?} {} in the dashboard{of_queue}", visible::text(what));
    }
}

impl FromRequestParts<Arc<Site>> for Visit {
    type Rejection = ExtensionRejection;

    async fn from_request_parts(parts: &mut Parts, site: &Arc<Site>) -> Result<Self, Self::Rejection> {
        let Extension(access) = Extension::from_request_parts(parts, site).await?;
        Ok(Self { site: Arc::clone(site), access })
    }
}
