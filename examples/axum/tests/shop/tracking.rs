//! Watches orders in Chromium.

use serde_json::{Value, json};
use test_support::cluster::Cluster;
use test_support::wait::until;
use venturi::blocking::postgres::{Client, NoTls};

use crate::driver::Tab;
use crate::killing::Books;
use crate::process::{Shop, request};

#[test]
fn the_page_of_an_order_survives_a_killed_worker() {
    let server = Cluster::start().unwrap();
    let shop = Shop::start(&server, 1);
    let address = shop.address.clone();
    assert_eq!(request(&address, "POST /orders", "id=7&pieces=2&customer=<b>Ada</b>"), Some(201));
    let tab = open(&shop, 7);
    tab.sees("Waiting for your payment.");
    tab.find("//progress[@value = 1][@max = 3]");

    // The lock holds the handler in the middle of its work.
    let mut blocker = Client::connect(&server.url(), NoTls).unwrap();
    blocker.batch_execute("BEGIN; LOCK parcels").unwrap();
    assert_eq!(request(&address, "POST /payments", "order=7&is_paid=true"), Some(200));
    tab.sees("Packing");
    tab.find("//progress[@value = 2]");
    drop(shop);
    tab.sees("Reconnecting");
    drop(blocker);
    Books::of(&server).take_jobs_back();
    let lost = "SELECT count(*) FROM venturi.journal_entries WHERE event = 'stale-recovered'";
    assert_eq!(server.psql(lost).unwrap(), "1");

    let shop = Shop::start_at(&server, 1, &address);
    tab.sees("Sent as parcel P-7.");
    tab.find("//progress[@value = 3]");
    let each_once = json!([
        "Pieces reserved: 2.",
        "Waiting for your payment.",
        // The killed worker may have had further lines.
        "Some lines are missing.",
        "Packing the parcel for <b>Ada</b>."
    ]);
    assert_eq!(lines(&tab), each_once);

    // A customer who comes after the end sees the same.
    drop(tab);
    let tab = open(&shop, 7);
    tab.sees("Sent as parcel P-7.");
    assert_eq!(lines(&tab), each_once);
    tab.has_no_complaints();
}

#[test]
fn the_page_tells_of_an_unknown_order_and_of_an_unpaid_one() {
    let server = Cluster::start().unwrap();
    let shop = Shop::start(&server, 2);
    open(&shop, 7).sees("find this order");
    assert_eq!(request(&shop.address, "POST /orders", "id=7&pieces=2"), Some(201));
    assert_eq!(request(&shop.address, "POST /payments", "order=7&is_paid=false"), Some(200));
    open(&shop, 7).sees("it was not paid");
}

#[test]
fn an_open_page_does_not_keep_the_shop_from_stopping() {
    let server = Cluster::start().unwrap();
    let shop = Shop::start(&server, 1);
    assert_eq!(request(&shop.address, "POST /orders", "id=7&pieces=2"), Some(201));
    let tab = open(&shop, 7);
    until("the page follows the order", || lines(&tab) != json!([]));
    shop.stop();
    tab.sees("Reconnecting");
}

fn open(shop: &Shop, order: i64) -> Tab {
    let tab = Tab::open().expect("this test needs chromium and chromedriver");
    tab.go(&format!("http://{}/orders/{order}", shop.address));
    tab
}

fn lines(tab: &Tab) -> Value {
    tab.run("return [...document.querySelectorAll('li')].map(line => line.textContent)", json!([]))
}
