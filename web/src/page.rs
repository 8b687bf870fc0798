//! The content that a handler shows inside the frame.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::Html;

/// The part of a page that differs from the others.
#[derive(Clone)]
pub(crate) struct Page {
    /// The name in the navigation, or one that is not there.
    pub(crate) name: &'static str,
    pub(crate) title: String,
    /// The script reads the page again every two seconds.
    pub(crate) refreshes: bool,
    pub(crate) body: Html,
}

impl IntoResponse for Page {
    fn into_response(self) -> Response {
        let mut response = StatusCode::OK.into_response();
        response.extensions_mut().insert(self);
        response
    }
}
