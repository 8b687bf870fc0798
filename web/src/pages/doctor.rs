//! The findings of the doctor.

use std::sync::Arc;

use axum::extract::State;
use maud::html;

use crate::Site;
use crate::frame::Shown;
use crate::page::Page;

pub(crate) async fn show(State(site): State<Arc<Site>>) -> Shown {
    let findings = site.queue.doctor().await?;
    let body = html! {
        @if findings.is_empty() {
            p.notice { "Nothing is wrong." }
        }
        @for it in &findings {
            article.finding {
                h2 { span class={ "badge " (it.severity.as_str()) } { (it.severity.as_str()) } " " code { (it.code) } }
                p { (it.evidence) }
                p.remedy { (it.remedy) }
            }
        }
    };
    // It tries a notification each time, so it does not refresh by itself.
    Ok(Page { name: "doctor", title: "Doctor".to_owned(), refreshes: false, body })
}
