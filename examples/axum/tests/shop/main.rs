//! Tests the shop from outside, as its customers and its bank.
#![expect(clippy::disallowed_methods, reason = "real processes are waited for by the real clock")]

#[expect(dead_code, reason = "the tests of the dashboard use the rest")]
#[path = "../../../../web/tests/browser/driver.rs"]
mod driver;
mod killing;
mod process;
mod tracking;

use process::{Shop, request, request_with};
use test_support::cluster::Cluster;
use test_support::wait::until;

#[test]
fn an_order_that_is_repeated_and_paid_twice_is_sent_once() {
    let server = Cluster::start().unwrap();
    let shop = Shop::start(&server, 1);
    let post = |path: &str, form: &str| request(&shop.address, &format!("POST {path}"), form).unwrap();
    assert_eq!(post("/payments", "order=7&is_paid=true"), 404);
    assert_eq!(post("/orders", "id=7&pieces=0"), 422);
    assert_eq!([post("/orders", "id=7&pieces=2"), post("/orders", "id=7&pieces=2")], [201, 200]);
    until("the job waits", || server.psql("SELECT waits_for FROM venturi.jobs").unwrap() == "signal");
    assert_eq!(
        ["true", "true", "false"].map(|it| post("/payments", &format!("order=7&is_paid={it}"))),
        [200, 200, 409]
    );
    until("the job is completed", || server.psql("SELECT status FROM venturi.jobs").unwrap() == "completed");
    assert_eq!(server.psql("SELECT order_id, pieces FROM parcels, stock").unwrap(), "7|999998");

    let pages = |headers| {
        ["GET /queue", "GET /queue/", "GET /queue/overview"].map(|page| request_with(&shop.address, page, headers, ""))
    };
    // These are `ada:secret` and `ada:wrong`.
    assert_eq!(pages("Authorization: Basic YWRhOnNlY3JldA==\r\n"), [Some(303), Some(303), Some(200)]);
    assert_eq!(pages("Authorization: Basic YWRhOndyb25n\r\n"), [Some(401); 3]);
    assert_eq!(pages(""), [Some(401); 3]);
    shop.stop();
}
