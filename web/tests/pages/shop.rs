//! The program of `scripts/demo --dashboard`. `cargo test` builds it, but not with `--test pages`.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use postgres::{Client, NoTls};
use test_support::wait::until;

/// It leaves neither a process nor a schema behind.
struct Shop(Child);

impl Drop for Shop {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
        let url = std::env::var("DATABASE_URL").expect("run it with scripts/with-server");
        let mut client = Client::connect(&url, NoTls).expect("a connection");
        client.batch_execute("DROP SCHEMA IF EXISTS shop_demo CASCADE").expect("it is gone");
    }
}

#[test]
fn the_shop_runs_its_jobs_and_serves_the_dashboard_until_ctrl_c() {
    let program = std::env::current_exe().expect("a path").with_file_name("../examples/shop");
    let mut shop = Shop(Command::new(program).stdout(Stdio::piped()).spawn().expect("the example is built"));
    let mut line = String::new();
    BufReader::new(shop.0.stdout.take().expect("a pipe")).read_line(&mut line).expect("a line");
    let address = line.split_whitespace().last().filter(|it| it.starts_with("http://127.0.0.1:")).expect("loopback");

    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let page = |name| agent.get(format!("{address}{name}")).call().expect("a page").body_mut().read_to_string();
    for (name, text) in [
        ("workers", "warehouse-1"),
        ("schedules", "sales-report"),
        ("limits", "2 per lane"),
        ("jobs", "fulfil_order"),
        ("failures", "502 Bad Gateway"),
    ] {
        until(text, || page(name).is_ok_and(|page| page.contains(text)));
    }
    assert!(agent.get(format!("{address}overview")).header("host", "shop.example").call().is_err());

    Command::new("kill").args(["-INT", &shop.0.id().to_string()]).status().expect("a signal");
    assert!(shop.0.wait().expect("an end").success());
}
