//! The program of `scripts/demo --dashboard`. `cargo test` builds it, but not with `--test pages`.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use test_support::cluster::Cluster;
use test_support::wait::until;

/// The shop as a process, which ends with the test.
struct Shop {
    child: Child,
    /// The address that it has printed.
    address: String,
}

impl Shop {
    fn open(server: &Cluster) -> Self {
        let own = std::env::current_exe().expect("a path");
        let program = own.ancestors().map(|folder| folder.join("examples/shop")).find(|path| path.is_file());
        let mut command = Command::new(program.expect("the example is built"));
        command.env("DATABASE_URL", server.url()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the example starts");
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("a pipe")).read_line(&mut line).expect("a line");
        let shop = Self { child, address: line.split_whitespace().last().unwrap_or_default().to_owned() };
        assert!(shop.address.starts_with("http://127.0.0.1:"), "{line}");
        shop
    }

    fn close(mut self) {
        Command::new("kill").args(["-INT", &self.child.id().to_string()]).status().expect("a signal");
        assert!(self.child.wait().expect("an end").success());
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

#[test]
fn the_shop_runs_its_jobs_and_serves_the_dashboard_until_ctrl_c() {
    let server = Cluster::start().expect("a server");
    let shop = Shop::open(&server);
    let address = &shop.address;
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let page = |name| agent.get(format!("{address}{name}")).call().expect("a page").body_mut().read_to_string();
    for (name, text) in [
        ("", "Overview"),
        ("workers", "warehouse-1"),
        ("schedules", "sales-report"),
        ("limits", "2 per lane"),
        ("jobs", "fulfil_order"),
        ("failures", "502 Bad Gateway"),
    ] {
        until(text, || page(name).is_ok_and(|page| page.contains(text)));
    }
    let site = Vec::from_iter(address.split('/').take(3)).join("/");
    for guess in ["overview", "0123456789abcdef0123456789abcdef/overview"] {
        assert!(agent.get(format!("{site}/{guess}")).call().is_err(), "{guess} needs no secret");
    }
    shop.close();
}

#[test]
fn the_shop_takes_orders_again_after_a_crash_of_its_database() {
    let server = Cluster::start().expect("a server");
    let mut shop = Shop::open(&server);
    server.stop_immediate().expect("a crash");
    let mut complaints = BufReader::new(shop.child.stderr.take().expect("a pipe"));
    let mut complaint = String::new();
    complaints.read_line(&mut complaint).expect("a line");
    assert!(complaint.contains("has failed"), "{complaint}");

    server.restart().expect("a recovery");
    let now = server.psql("SELECT now()").expect("a time");
    let new_work = format!("SELECT count(*) FROM shop_demo.jobs WHERE created_at > '{now}' AND status = 'completed'");
    until("a new job is completed", || server.psql(&format!("{new_work} AND kind = 'send_email'")).unwrap() != "0");
    shop.close();
}
