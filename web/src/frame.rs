//! The frame of all pages: the check of rights, the navigation and the headers.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{OriginalUri, Query, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{DOCTYPE, Html, html};

use crate::access::{Access, is_from_here};
use crate::failure::Failure;
use crate::mounts::{self, Mount};
use crate::page::Page;
use crate::pages::search::Asked;
use crate::visible;

/// The pages in the navigation.
const PAGES: [(&str, &str); 9] = [
    ("overview", "Overview"),
    ("failures", "Failures"),
    ("times", "Times"),
    ("jobs", "Jobs"),
    ("workers", "Workers"),
    ("limits", "Limits"),
    ("schedules", "Schedules"),
    ("doctor", "Doctor"),
    ("enqueue", "Enqueue"),
];

/// Everything comes from this site, and nothing is written into the pages themselves.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

pub(crate) type Shown = Result<Page, Failure>;

/// Everything around the pages of a queue, or around the page of all queues.
#[derive(Clone)]
pub(crate) struct Frame {
    pub(crate) access: Arc<dyn Fn(&Parts) -> Access + Send + Sync>,
    /// All queues. Empty if the dashboard has only one.
    pub(crate) mounts: Arc<[Mount]>,
    /// The queue of these pages, if there are several.
    pub(crate) here: Option<Mount>,
}

/// Checks who asks, and puts the page into its frame.
pub(crate) async fn around(State(frame): State<Frame>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let access = (frame.access)(&parts);
    let changes = parts.method != Method::GET && parts.method != Method::HEAD;
    let refusal = if let Some(why) = access.refusal() {
        Some(why)
    } else if changes && access.user().is_none() {
        Some("You may view the queue, but not change anything.")
    } else if changes && !is_from_here(&parts.headers) {
        Some("This form comes from another site, so nothing was changed.")
    } else {
        None
    };
    parts.extensions.insert(access.clone());
    let searched = Query::<Asked>::try_from_uri(&parts.uri).map(|asked| asked.0.text).unwrap_or_default();
    let mut response = match refusal {
        Some(refusal) => Failure::new(StatusCode::FORBIDDEN, refusal).into_response(),
        None => next.run(Request::from_parts(parts, body)).await,
    };
    if response.status().is_client_error() && response.extensions().get::<Failure>().is_none() {
        response = Failure::of_framework(response).await.into_response();
    }
    let failure = response.extensions_mut().remove::<Failure>().map(|failure| failure.page(changes));
    if let Some(page) = failure.or_else(|| response.extensions_mut().remove()) {
        *response.body_mut() = Body::from(visible::page(frame.whole(&page, &access, &searched).into_string()));
        let html = HeaderValue::from_static("text/html; charset=utf-8");
        response.headers_mut().insert(header::CONTENT_TYPE, html);
        response.headers_mut().remove(header::CONTENT_LENGTH);
    }
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "same-origin"),
        (header::CACHE_CONTROL, "no-store"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

impl Frame {
    /// All links are relative, and all pages of a queue are side by side. So they work under any path, and behind any proxy.
    fn whole(&self, page: &Page, access: &Access, searched: &str) -> Html {
        let here = self.here.as_ref().filter(|_| access.refusal().is_none());
        let queue = here.map(|here| format!("{} – ", here.name));
        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta name="color-scheme" content="light dark";
                    title { (page.title) " – " (queue.unwrap_or_default()) "venturi" }
                    link rel="stylesheet" href="style.css";
                    link rel="icon" href="icon.svg";
                    script src="refresh.js" defer {}
                }
                body {
                    a.skip href="#content" { "Skip to the content" }
                    header {
                        a.name href="overview" { "venturi" }
                        @if access.refusal().is_none() { (self.navigation(page, access, searched)) }
                        @if let Some(user) = access.user() { span.user { (user) } }
                    }
                    p #offline.failure role="alert" hidden {}
                    p #paused role="status" hidden {}
                    // It is outside of the content, so that a refresh leaves it alone.
                    div.times { label.check { input #exact-times type="checkbox"; "Exact times" } }
                    main #content data-refreshes[page.refreshes] {
                        h1 { (page.title) }
                        (page.body)
                    }
                }
            }
        }
    }

    fn navigation(&self, page: &Page, access: &Access, searched: &str) -> Html {
        let is_listed = PAGES.iter().any(|(name, _)| *name == page.name);
        html! {
            @if !self.mounts.is_empty() {
                (mounts::menu(&self.mounts, self.here.as_ref(), if is_listed { page.name } else { "overview" }))
            }
            @if self.mounts.is_empty() || self.here.is_some() {
                nav aria-label="Pages" {
                    @for (name, title) in PAGES {
                        @if name != "enqueue" || access.user().is_some() {
                            a href=(name) aria-current=[(name == page.name).then_some("page")] { (title) }
                        }
                    }
                }
                form.search method="get" action="search" role="search" {
                    label {
                        span.unseen { "Find jobs" }
                        input type="search" name="text" value=(searched) required
                            placeholder=(if access.shows_payloads() { "ID, key, trace or value" } else { "ID, key, lane or trace" });
                    }
                    button { "Search" }
                }
            }
        }
    }
}

/// Goes on to the overview. From `/queue` it is `queue/overview`, and from `/queue/` it is `overview`.
pub(crate) async fn to_first_page(OriginalUri(uri): OriginalUri) -> Redirect {
    let last = uri.path().rsplit('/').next().unwrap_or_default();
    Redirect::to(&if last.is_empty() { "overview".to_owned() } else { format!("{last}/overview") })
}

pub(crate) async fn no_such_page() -> Failure {
    Failure::new(StatusCode::NOT_FOUND, "There is no such page.")
}

pub(crate) async fn style() -> Response {
    file("text/css; charset=utf-8", concat!(include_str!("style.css"), include_str!("job.css")))
}

pub(crate) async fn script() -> Response {
    file("text/javascript; charset=utf-8", include_str!("refresh.js"))
}

pub(crate) async fn icon() -> Response {
    file("image/svg+xml", include_str!("icon.svg"))
}

fn file(kind: &'static str, text: &'static str) -> Response {
    ([(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "max-age=300")], text).into_response()
}
