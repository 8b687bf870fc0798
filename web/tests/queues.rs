//! Calls the routes of several queues, without a network. Run it with `scripts/with-server`.
#![expect(clippy::expect_used, reason = "what cannot be prepared fails the test")]

mod shared;

use std::collections::BTreeSet;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use http_body_util::BodyExt;
use tower::ServiceExt;
use venturi::RawJob;
use venturi::r#async::Queue;

use shared::{Fixture, access};

/// A name that needs care in addresses and on pages.
const ODD: &str = "süd/<b>\"{x}";

fn router(queues: &[(&str, &Fixture)]) -> Router {
    let queues = queues.iter().map(|(name, fixture)| (*name, fixture.queue.clone()));
    Router::new().nest("/admin/queue", venturi_web::router_of(queues, access))
}

/// The status, where it leads to, and the page.
async fn ask(router: &Router, request: Request<Body>) -> (StatusCode, String, String) {
    let response = router.clone().oneshot(request).await.expect("it always answers");
    let to = response.headers().get("location").map(|to| to.to_str().expect("text").to_owned()).unwrap_or_default();
    let status = response.status();
    let body = response.into_body().collect().await.expect("a body").to_bytes();
    (status, to, String::from_utf8(body.to_vec()).expect("text"))
}

async fn get(router: &Router, page: &str) -> (StatusCode, String, String) {
    let request = Request::get(format!("/admin/queue/{page}")).header("x-user", "ada");
    ask(router, request.body(Body::empty()).expect("a request")).await
}

async fn pause(router: &Router, user: &str, page: &str) -> (StatusCode, String, String) {
    let request = Request::post(format!("/admin/queue/{page}")).header("x-user", user);
    let request = request.header("content-type", "application/x-www-form-urlencoded");
    ask(router, request.body(Body::from("kind=mail&to=pause")).expect("a request")).await
}

async fn enqueue(queue: &Queue, kind: &str) {
    queue.enqueue_raw(RawJob::new(kind, "1").expect("a job")).await.expect("it is stored");
}

/// The pages that a page leads to, as paths below the dashboard.
fn links(page: &str, text: &str) -> Vec<String> {
    let links = text.split(" href=\"").skip(1).filter_map(|rest| rest.split('"').next());
    let folder = page.rsplit_once('/').map_or("", |(folder, _)| folder);
    let resolved = links.filter(|link| !link.starts_with('#')).map(|link| match link.strip_prefix("../") {
        Some(link) => link.to_owned(),
        None => format!("{folder}/{link}").trim_start_matches('/').to_owned(),
    });
    resolved.map(|link| link.replace("&amp;", "&")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn all_queues_are_shown_together_and_each_link_leads_to_a_page() {
    let (north, south) = (Fixture::new(), Fixture::new());
    enqueue(&north.queue, "mail").await;
    enqueue(&south.queue, "mail").await;
    enqueue(&south.queue, "report").await;
    let router = router(&[("north", &north), (ODD, &south)]);
    for (first, leads_to) in [("", "queue/overview"), ("/north", "north/overview")] {
        let request = Request::get(format!("/admin/queue{first}")).header("x-user", "ada");
        assert_eq!(ask(&router, request.body(Body::empty()).expect("a request")).await.1, leads_to);
    }
    let (status, _, all) = get(&router, "overview").await;
    assert!(status == StatusCode::OK && all.contains("<dd>3</dd>"), "the sum of both: {all}");
    assert!(all.contains("süd/&lt;b&gt;") && !all.contains("<b>"), "{all}");

    let mut pages: Vec<String> = vec!["overview".to_owned()];
    let mut seen = BTreeSet::new();
    while let Some(page) = pages.pop() {
        if seen.insert(page.clone()) {
            let (status, _, text) = get(&router, &page).await;
            assert_eq!(status, StatusCode::OK, "{page}");
            pages.extend(links(&page, &text));
        }
    }
    for page in ["north/jobs", "north/job?id=1", "s%C3%BCd%2F%3Cb%3E%22%7Bx%7D/doctor"] {
        assert!(seen.contains(page), "{page}: {seen:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_menu_leads_to_the_same_page_of_another_queue() {
    let (north, south) = (Fixture::new(), Fixture::new());
    let router = router(&[("north", &north), ("south", &south)]);
    for (page, other) in [
        ("north/workers", "south/workers"),
        ("north/schedule", "south/schedules"),
        ("north/nonsense", "south/overview"),
    ] {
        let (_, _, text) = get(&router, page).await;
        assert!(links(page, &text).contains(&other.to_owned()), "{page}: {text}");
        assert!(text.contains("<summary>north</summary>") && text.contains(" – north – venturi</title>"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_that_does_not_answer_hides_no_other() {
    let (north, empty) = (Fixture::new(), Fixture::empty("silent"));
    enqueue(&north.queue, "mail").await;
    let router = router(&[("empty", &empty), ("north", &north)]);
    let (status, _, all) = get(&router, "overview").await;
    assert!(status == StatusCode::OK && all.contains("<dd>1</dd>"), "{all}");
    assert!(all.contains("The queue is not set up") && all.contains("data-refreshes"), "{all}");
    let (status, _, page) = get(&router, "empty/overview").await;
    assert!(status == StatusCode::SERVICE_UNAVAILABLE && page.contains("Run `venturi migrate`"), "{page}");
    assert!(page.contains("../north/overview"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rights_hold_for_all_queues_and_a_change_for_one() {
    let (north, south) = (Fixture::new(), Fixture::new());
    let router = router(&[("north", &north), ("south", &south)]);
    for page in ["overview", "north/overview", "south/jobs", "nonsense"] {
        let stranger = Request::get(format!("/admin/queue/{page}")).body(Body::empty()).expect("a request");
        let (status, _, text) = ask(&router, stranger).await;
        assert!(status == StatusCode::FORBIDDEN && !text.contains("south"), "{page}: {text}");
    }
    assert_eq!(pause(&router, "viewer", "north/kind").await.0, StatusCode::FORBIDDEN);
    assert_eq!(pause(&router, "ada", "north/kind").await.1, "overview?done=paused_unknown");
    let paused = async |fixture: &Fixture| fixture.queue.paused_kinds().await.expect("an answer").len();
    assert_eq!((paused(&north).await, paused(&south).await), (1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_queue_looks_as_if_it_had_no_name() {
    let fixture = Fixture::new();
    let (named, plain) = (router(&[("north", &fixture)]), fixture.router());
    let without_tokens = |(status, to, text): (_, _, String)| {
        (status, to, String::from_iter(text.split('<').filter(|tag| !tag.contains(r#"name="token""#))))
    };
    for page in ["workers", "enqueue", "schedules"] {
        assert_eq!(without_tokens(get(&named, page).await), without_tokens(get(&plain, page).await), "{page}");
    }
}

/// Compiles the excerpts of `docs/operate/dashboard.md`.
#[expect(unused, reason = "an excerpt is compiled as it stands, and never run")]
fn excerpts(queue: Queue) {
    use venturi_web::Access;
    struct User {
        name: String,
        is_operator: bool,
        is_support: bool,
    }
    let dashboard = venturi_web::router(queue, |request| match request.extensions.get::<User>() {
        Some(user) if user.is_operator => Access::act(&user.name),
        Some(user) if user.is_support => Access::look().without_payloads(),
        _ => Access::nothing(),
    });
    let app: Router = Router::new().nest_service("/queue", dashboard);
}
