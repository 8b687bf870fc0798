//! The findings of the doctor.

use maud::html;

use crate::frame::Shown;
use crate::page::Page;
use crate::visit::Visit;

pub(crate) async fn show(visit: Visit) -> Shown {
    let findings = visit.queue().doctor().await?;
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
