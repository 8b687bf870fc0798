//! Pages that say what went wrong, and what the user can do.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use venturi::internal::has_met_lock;
use venturi::{ErrorKind, JobId};

use crate::page::Page;
use crate::seen::HAS_CHANGED;

const UNKNOWN_RESULT: &str = "That may have been done or not";

/// A page that could not be shown, or a change that was not made.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    status: StatusCode,
    title: &'static str,
    message: String,
    /// The message of the library, if `message` only explains it.
    details: Option<String>,
    /// The form again, with what the user typed.
    form: Option<Html>,
    /// The same request is safe, and may succeed later.
    is_retryable: bool,
    /// The change may have been made all the same.
    is_in_doubt: bool,
}

impl Failure {
    pub(crate) fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self {
            status,
            title: "That did not work",
            message: message.into(),
            details: None,
            form: None,
            is_retryable: false,
            is_in_doubt: false,
        }
    }

    /// The input of the user makes no sense.
    pub(crate) fn of_input(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, message)
    }

    /// Puts the framework's raw answer to an address or a form that makes no sense into plain words.
    pub(crate) async fn of_framework(answer: Response) -> Self {
        /// Bytes. Its texts are shorter.
        const LONGEST: usize = 10_000;
        let status = answer.status();
        let message = match status {
            StatusCode::METHOD_NOT_ALLOWED => "This address only takes forms. Choose a page above.",
            StatusCode::PAYLOAD_TOO_LARGE => "That is too much for one form, so nothing was changed.",
            _ => "A part of the address or of the form is missing or makes no sense, so nothing was changed.",
        };
        let text = axum::body::to_bytes(answer.into_body(), LONGEST).await.unwrap_or_default();
        let details = Some(String::from_utf8_lossy(&text).into_owned()).filter(|text| !text.is_empty());
        Self { details, ..Self::new(status, message) }
    }

    pub(crate) fn no_job(id: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::NOT_FOUND, format!("There is no job {id}. It may have been deleted."))
    }

    pub(crate) fn has_changed(id: JobId) -> Self {
        let link = html! { p { a href={ "job?id=" (id) } { "Look at the job again" } } };
        Self { title: "Nothing was changed", ..Self::new(StatusCode::CONFLICT, format!("Job {id} {HAS_CHANGED}.")) }
            .with(link)
    }

    pub(crate) fn sent_before() -> Self {
        let message = "This form was sent before, so it was not carried out again. To repeat it, open its page again.";
        Self { title: "Sent already", ..Self::new(StatusCode::CONFLICT, message) }
    }

    pub(crate) fn sent_with_unknown_outcome() -> Self {
        let message = "This form was sent before, but it is not known whether its change was made. It may also still be \
                       under way. It was not carried out again. To repeat it, open its page again.";
        Self { title: UNKNOWN_RESULT, is_in_doubt: true, ..Self::new(StatusCode::CONFLICT, message) }
    }

    pub(crate) fn is_in_doubt(&self) -> bool {
        self.is_in_doubt
    }

    pub(crate) fn title(&self) -> &'static str {
        self.title
    }

    /// True if the database may do later what it has not done now, or not reported.
    pub(crate) fn may_pass(&self) -> bool {
        self.is_retryable || self.title == UNKNOWN_RESULT
    }

    /// Its cause as text, for a page that is shown later.
    pub(crate) fn cause(self) -> String {
        self.details.unwrap_or(self.message)
    }

    /// Shows this form below the message.
    pub(crate) fn with(self, form: Html) -> Self {
        Self { form: Some(form), ..self }
    }

    /// Offers this form if another try may help, unless the failure has its own.
    pub(crate) fn offer(&mut self, form: Html) {
        if self.is_retryable {
            self.form.get_or_insert(form);
        }
    }

    pub(crate) fn edit_form(&mut self, edit: impl FnOnce(Html) -> Html) {
        self.form = self.form.take().map(edit);
    }

    /// The page of a request that `changes` something, or not.
    pub(crate) fn page(self, changes: bool) -> Page {
        let refreshes = self.status == StatusCode::SERVICE_UNAVAILABLE && !changes;
        let body = html! {
            p.failure role="alert" { (self.message) }
            @if refreshes {
                p { "This page tries again by itself." noscript { " Without JavaScript, reload it." } }
            }
            @else if self.status == StatusCode::SERVICE_UNAVAILABLE && self.form.is_none() {
                p { "Open the page of the form again when that is solved." }
            }
            @if let Some(details) = self.details { p.small { "The exact message: " (details) } }
            @if let Some(form) = self.form { (form) }
        };
        Page { name: "", title: self.title.to_owned(), refreshes, body }
    }
}

impl From<venturi::Error> for Failure {
    fn from(error: venturi::Error) -> Self {
        if let Some((title, message)) = explained(&error) {
            let (details, is_retryable) = (Some(error.to_string()), error.is_retryable());
            let is_in_doubt = matches!(error.kind(), ErrorKind::Unknown | ErrorKind::Internal | ErrorKind::Partly);
            return Self {
                title,
                details,
                is_retryable,
                is_in_doubt,
                ..Self::new(StatusCode::SERVICE_UNAVAILABLE, message)
            };
        }
        let is_conflict = error.kind() == ErrorKind::Conflict;
        let status = if is_conflict { StatusCode::CONFLICT } else { StatusCode::BAD_REQUEST };
        // For example, the source says where JSON is wrong.
        let causes = std::iter::successors(std::error::Error::source(&error), |error| error.source());
        Self::new(status, causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}")))
    }
}

/// A title and a remedy for errors that the input of the user did not cause.
fn explained(error: &venturi::Error) -> Option<(&'static str, &'static str)> {
    Some(match error.kind() {
        ErrorKind::Config | ErrorKind::Payload | ErrorKind::DedupKey | ErrorKind::Conflict => return None,
        ErrorKind::SchemaMissing => (
            "The queue is not set up",
            "Run `venturi migrate` for this database and schema. If the queue is in another schema, start the dashboard with \
             its name.",
        ),
        ErrorKind::SchemaTooOld => ("The tables are too old", "Run `venturi migrate` for this database and schema."),
        ErrorKind::SchemaTooNew => ("The tables are too new", "Update the program that serves this dashboard."),
        ErrorKind::Permission => (
            "The database user lacks a privilege",
            "Give the dashboard's database user the privileges of a reader, or those of an operator to change something. The \
             command `venturi grant` does that.",
        ),
        ErrorKind::Authentication | ErrorKind::Tls => (
            "The database rejects the connection",
            "Check the address, the user, the password and the encryption that the dashboard connects with.",
        ),
        ErrorKind::ReadOnly => (
            "This database takes no changes",
            "It is a read-only copy, or it was set to read-only, so nothing was changed. Connect the dashboard to the primary \
             server.",
        ),
        ErrorKind::Unknown => (
            UNKNOWN_RESULT,
            "The connection to the database ended before the reply arrived. Check the result before you try again.",
        ),
        ErrorKind::Database | ErrorKind::Internal => {
            ("The database rejected that", "The exact message says why. The doctor may know more.")
        }
        _ if has_met_lock(error) => (
            "Another transaction holds a lock",
            "It has locked a job, a key or a table that this request needs. Try again when it has ended.",
        ),
        _ => (
            "The database does not respond",
            "It may be starting, overloaded, or not reachable from here. If this lasts, check that it runs, and the address \
             that the dashboard connects to.",
        ),
    })
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let mut response = self.status.into_response();
        response.extensions_mut().insert(self);
        response
    }
}
