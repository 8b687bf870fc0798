//! A request to the pages of one queue.

use std::sync::Arc;

use axum::Extension;
use axum::extract::FromRequestParts;
use axum::extract::rejection::ExtensionRejection;
use axum::http::request::Parts;
use venturi::r#async::Queue;

use crate::access::Access;
use crate::visible;

/// All requests to the pages of a queue share this.
pub(crate) struct Site {
    pub(crate) queue: Queue,
    /// The name of the queue, if there are several.
    pub(crate) name: Option<String>,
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
