//! A dashboard for venturi job queues, as routes for your own [axum] application.
//!
//! It shows what is failing, finds jobs, and has the progress, the output and the timeline of each. It also shows run times, workers, limits, schedules, and what the doctor finds. Operators can
//! retry, cancel, delete and enqueue jobs, pause kinds, change limits and schedules, and erase lanes. It needs no JavaScript, but with it the
//! numbers refresh.
//!
//! Your application decides who may see it. The pages show the jobs of all customers, so name
//! those who may come in, and refuse everybody else:
//!
//! ```no_run
//! use venturi::Database;
//! use venturi::r#async::Queue;
//! use venturi_web::Access;
//!
//! /// Your own middleware puts this into each request.
//! #[derive(Clone)]
//! struct User {
//!     name: String,
//!     is_operator: bool,
//!     is_support: bool,
//! }
//!
//! # async fn example() -> Result<axum::Router, venturi::Error> {
//! let queue = Queue::connect(&Database::from_env()?).await?;
//! let dashboard = venturi_web::router(queue, |request| match request.extensions.get::<User>() {
//!     Some(user) if user.is_operator => Access::act(&user.name),
//!     Some(user) if user.is_support => Access::look().without_payloads(),
//!     _ => Access::nothing(),
//! });
//! let application = axum::Router::new().nest_service("/queue", dashboard);
//! # Ok(application)
//! # }
//! ```
//!
//! Programs without axum can use the CLI command `venturi ui`, which serves the same pages.
#![forbid(unsafe_code)]

mod access;
mod actions;
mod bulk;
mod chart;
mod confirmed;
mod counts;
mod detached;
mod distribution;
mod failure;
mod family;
mod fitting;
mod frame;
mod kept;
mod list;
mod mounts;
mod names;
mod once;
mod output;
mod page;
mod pages;
mod part;
mod pending;
mod plot;
mod progress;
mod seen;
mod sending;
mod state;
mod suggestions;
mod table;
mod tabs;
mod text;
mod ticked;
mod time_chart;
#[doc(hidden)]
pub mod time_text;
mod timeline;
mod typed;
mod unknown_kind;
mod visible;
mod visit;
mod which;

use std::sync::Arc;

use axum::Router;
use axum::http::request::Parts;
use axum::middleware::from_fn_with_state;
use axum::routing::{get, post};
use venturi::r#async::Queue;

pub use access::Access;
#[doc(hidden)]
pub use text::length;

use frame::Frame;
use visit::Site;

/// The pages of the dashboard. Mount them under any path of your application with `nest_service`.
///
/// `nest` also works, but not with a slash behind the path, and not in a router that still needs its state.
///
/// `access` decides for each request what it may do. It sees the headers, and what your middleware has put into the
/// extensions.
pub fn router(queue: Queue, access: impl Fn(&Parts) -> Access + Send + Sync + 'static) -> Router {
    pages(queue, &Frame { access: Arc::new(access), mounts: Arc::new([]), here: None })
}

/// The dashboard of several queues, such as one for each schema.
///
/// The first page shows all of them together. The pages of each queue are below its name, and a menu leads from one queue to the
/// others. If a queue does not respond, the others are still shown. With a single queue, this is the same as
/// [`router`].
///
/// `access` decides for each request what it may do, in all queues.
///
/// ```no_run
/// use venturi::Database;
/// use venturi::r#async::Queue;
/// use venturi_web::Access;
///
/// # #[derive(Clone)]
/// # struct User { name: String, is_operator: bool }
/// # fn example() -> Result<axum::Router, venturi::Error> {
/// let database = Database::from_env()?;
/// let north = Queue::lazy(&database.clone().schema("north")?);
/// let south = Queue::lazy(&database.schema("south")?);
/// let queues = [("north", north), ("south", south)];
/// let pages = venturi_web::router_of(queues, |request| match request.extensions.get::<User>() {
///     Some(user) if user.is_operator => Access::act(&user.name),
///     _ => Access::nothing(),
/// });
/// # Ok(pages)
/// # }
/// ```
pub fn router_of<Name: Into<String>>(
    queues: impl IntoIterator<Item = (Name, Queue)>,
    access: impl Fn(&Parts) -> Access + Send + Sync + 'static,
) -> Router {
    let (names, queues): (Vec<String>, Vec<Queue>) = queues.into_iter().map(|(name, it)| (name.into(), it)).unzip();
    if let [only] = queues.as_slice() {
        return router(only.clone(), access);
    }
    let mounts = mounts::mounts(names.into_iter());
    let frame = Frame { access: Arc::new(access), mounts: mounts.clone().into(), here: None };
    let queues: pages::all::Queues = mounts.into_iter().zip(queues).collect();
    let all = queues.iter().fold(Router::new(), |all, (mount, queue)| {
        let here = Frame { here: Some(mount.clone()), ..frame.clone() };
        all.nest_service(&format!("/{}", mount.folder), pages(queue.clone(), &here))
    });
    let first = Router::new().route("/", get(frame::to_first_page)).route("/overview", get(pages::all::show));
    all.merge(framed(first.with_state(Arc::new(queues)), &frame))
}

/// The pages of one queue.
fn pages(queue: Queue, frame: &Frame) -> Router {
    let name = frame.here.as_ref().map(|here| here.name.clone());
    let site = Arc::new(Site::new(queue.clone(), name));
    let pages = Router::new()
        .route("/", get(frame::to_first_page))
        .route("/overview", get(pages::overview::show))
        .route("/jobs", get(pages::jobs::show))
        .route("/failures", get(pages::failures::show))
        .route("/times", get(pages::times::show))
        .route("/search", get(pages::search::show))
        .route("/ticked", post(ticked::change))
        .route("/job", get(pages::job::show).post(actions::change_job))
        .route("/repair", get(pages::repair::show).post(actions::repair))
        .route("/enqueue", get(pages::enqueue::show).post(actions::enqueue))
        .route("/workers", get(pages::workers::show).post(actions::end_leases))
        .route("/postpone", post(pending::postpone))
        .route("/limits", get(pages::limits::show).post(actions::change_limits))
        .route("/schedules", get(pages::schedules::show).post(actions::change_schedule))
        .route("/schedule", get(pages::schedule::show).post(actions::set_schedule))
        .route("/doctor", get(pages::doctor::show))
        .route("/kind", post(actions::change_kind))
        .route("/lane", post(actions::resume_lane))
        .route("/signal", post(actions::signal))
        .route("/set_aside", post(actions::set_aside))
        .route("/signal_key", get(pages::signal_key::show).post(actions::signal_by_key))
        // Inside of the guard, which finishes a change even if its browser has left.
        .layer(from_fn_with_state(Arc::clone(&site), visit::forget_after_change))
        .layer(from_fn_with_state(queue, once::guard))
        // These work in parts, and `confirmed` lets their forms act once.
        .route("/change", get(pages::change::show).post(bulk::change))
        .route("/erase", get(pages::erase::show).post(pages::erase::erase));
    framed(pages.with_state(site), frame)
}

/// Puts pages into their frame, and adds the files that they need.
fn framed(pages: Router, frame: &Frame) -> Router {
    let pages = pages.fallback(frame::no_such_page).layer(from_fn_with_state(frame.clone(), frame::around));
    // Strangers may read these. They are the same in every installation.
    let pages = pages.route("/style.css", get(frame::style)).route("/refresh.js", get(frame::script));
    pages.route("/icon.svg", get(frame::icon))
}
