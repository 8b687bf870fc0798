//! Serves the dashboard, and asks for pages as a browser does.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::time::Duration;

use test_support::cluster::Cluster;

use super::fixture::Fixture;

/// A running dashboard that ends with the test.
pub(crate) struct Dashboard {
    child: Child,
    address: String,
    /// The query of the printed address. It is empty if the address has no secret.
    pub(crate) query: String,
}

impl Dashboard {
    pub(crate) fn start(fixture: &Fixture, listen: &str, more: &[&str]) -> Self {
        let mut command = fixture.command(&["ui", "--listen", listen]);
        let mut child = command.args(more).stdout(Stdio::piped()).spawn().expect("the binary runs");
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("a pipe")).read_line(&mut line).expect("it says its address");
        let (address, rest) = line.trim().trim_start_matches("http://").split_once('/').unwrap_or_default();
        let dashboard = Self { child, address: address.to_owned(), query: rest.trim_start_matches('?').to_owned() };
        assert!(address.starts_with("127.0.0.1:"), "a browser can't open {line:?}");
        dashboard
    }

    /// Asks as somebody who has the printed address.
    pub(crate) fn ask(&self, request: &str, headers: &str) -> (String, String) {
        let mark = if request.contains('?') { '&' } else { '?' };
        self.send(&format!("{request}{mark}{}", self.query), headers.as_bytes(), "kind=mail&to=pause")
    }

    /// The first line and the rest of the answer.
    pub(crate) fn send(&self, request: &str, headers: &[u8], body: &str) -> (String, String) {
        let mut stream = TcpStream::connect(&self.address).expect("it listens");
        stream.set_read_timeout(Some(Duration::from_secs(60))).expect("a timeout");
        let kind = "content-type: application/x-www-form-urlencoded";
        let start = format!("{request} HTTP/1.1\r\nconnection: close\r\n{kind}\r\ncontent-length: {}\r\n", body.len());
        stream.write_all(&[start.as_bytes(), headers, b"\r\n\r\n", body.as_bytes()].concat()).expect("it reads");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("text");
        let (first, rest) = answer.split_once("\r\n").expect("a status");
        (first.to_owned(), rest.to_owned())
    }
}

impl Drop for Dashboard {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn the_dashboard_serves_this_machine_and_no_site_that_pretends_to_be_it() {
    let fixture = Fixture::new();
    let dashboard = Dashboard::start(&fixture, "127.0.0.1:0", &[]);
    let (status, page) = dashboard.ask("GET /overview", "host: localhost:7878");
    assert!(status.contains("200") && page.contains("There are no jobs yet"), "{status} {page}");
    let (status, _) = dashboard.ask("POST /kind", "host: localhost:7878");
    assert!(status.contains("303"), "{status}");
    assert_eq!(fixture.venturi(&["status", "--json"]).json()["kinds"][0]["paused"], true);
    let (status, page) = dashboard.ask("GET /overview", "host: evil.example");
    assert!(status.contains("403") && !page.contains("mail"), "{status} {page}");
    assert!(page.contains("open it as localhost") && page.contains("--allow-host"), "{page}");
}

#[test]
fn the_dashboard_shows_several_schemas() {
    let (north, south) = (Fixture::new(), Fixture::new());
    let both = Fixture { url: north.url.clone(), schema: format!("{},{}", north.schema, south.schema) };
    let dashboard = Dashboard::start(&both, "127.0.0.1:0", &[]);
    let host = "host: localhost";
    let (_, all) = dashboard.ask("GET /overview", host);
    assert!([&north, &south].iter().all(|fixture| all.contains(&format!("{}/overview", fixture.schema))), "{all}");
    let (status, _) = dashboard.ask(&format!("POST /{}/kind", south.schema), host);
    assert!(status.contains("303"), "{status}");
    assert_eq!(south.venturi(&["status", "--json"]).json()["kinds"][0]["paused"], true);
    assert_eq!(north.venturi(&["status", "--json"]).json()["kinds"], serde_json::json!([]));
}

#[test]
fn the_dashboard_shows_several_servers() {
    let server = Cluster::start().expect("a second server");
    let (east, west) = (Fixture::named("ui_servers"), Fixture::at("ui_servers", server.url()));
    assert_eq!(west.venturi(&["migrate"]).code, 0);
    let dashboard = Dashboard::start(&east, "127.0.0.1:0", &["--database-url", &east.url, "--database-url", &west.url]);
    let (status, _) = dashboard.ask(&format!("POST /{}%402/kind", west.schema), "host: localhost");
    assert!(status.contains("303"), "{status}");
    assert_eq!(west.venturi(&["status", "--json"]).json()["kinds"][0]["paused"], true);
    assert_eq!(east.venturi(&["status", "--json"]).json()["kinds"], serde_json::json!([]));
}

#[test]
fn on_other_addresses_each_way_in_checks_the_host() {
    let fixture = Fixture::new();
    let host = "host: jobs.example";
    let open = Dashboard::start(&fixture, "0.0.0.0:0", &["--allow-host=jobs.example", "--allow-anyone", "--read-only"]);
    assert!(open.ask("GET /overview", host).0.contains("200"));
    assert!(open.ask("POST /kind", host).0.contains("403"));
    let file = std::env::temp_dir().join(format!("venturi-ui-{}", std::process::id()));
    std::fs::write(&file, "secret\n").expect("a file");
    let locked = Dashboard::start(
        &fixture,
        "0.0.0.0:0",
        &["--allow-host=jobs.example", "--password-file", &file.to_string_lossy()],
    );
    std::fs::remove_file(&file).expect("it is there");
    let (status, answer) = locked.ask("GET /overview", host);
    assert!(status.contains("401") && answer.to_lowercase().contains("www-authenticate: basic"), "{status} {answer}");
    let known = "host: jobs.example\r\nauthorization: Basic YWRhOnNlY3JldA==";
    assert!(locked.ask("GET /overview", known).1.contains("ada") && locked.ask("POST /kind", known).0.contains("303"));
    let mut without = fixture.command(&["ui", "--listen", "0.0.0.0:0"]);
    let refused = without.env("VENTURI_UI_PASSWORD", "").output().expect("the binary runs");
    assert_eq!(refused.status.code(), Some(2), "an empty password would let all visitors in");
    let behind =
        Dashboard::start(&fixture, "127.0.0.1:0", &["--allow-host=jobs.example", "--user-header", "x-forwarded-user"]);
    assert!(behind.ask("GET /overview", host).0.contains("403"));
    assert!(behind.ask("GET /overview", "host: jobs.example\r\nx-forwarded-user: bo").1.contains("bo"));

    let user = "authorization: Basic YWRhOnNlY3JldA==\r\nx-forwarded-user: bo";
    let foreign = format!("host: evil.example\r\norigin: http://evil.example\r\n{user}");
    for (dashboard, request) in [(&open, "GET /overview"), (&locked, "POST /kind"), (&behind, "POST /kind")] {
        let (status, page) = dashboard.ask(request, &foreign);
        assert!(status.contains("403") && page.contains("--allow-host"), "{status} {page}");
    }
    let (status, _) = locked.ask("POST /kind", &format!("{known}\r\nsec-fetch-site: cross-site"));
    assert!(status.contains("403"), "the password was right: {status}");
}

#[test]
fn on_a_standby_the_dashboard_shows_everything_and_says_why_it_changes_nothing() {
    let cluster = Cluster::start().expect("a server");
    let fixture = Fixture::at("ui_standby", cluster.url());
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    fixture.add_dead();
    let standby = cluster.start_standby().expect("a standby");
    let dashboard = Dashboard::start(&fixture, "127.0.0.1:0", &["--database-url", &standby.url()]);
    let host = "host: localhost";
    for page in
        ["overview", "failures", "search?text=7", "jobs", "job?id=7", "workers", "limits", "schedules", "doctor"]
    {
        let (status, text) = dashboard.ask(&format!("GET /{page}"), host);
        assert!(status.contains("200"), "{page}: {status} {text}");
    }
    let (status, text) = dashboard.ask("POST /kind", host);
    assert!(status.contains("503") && text.contains("This database takes no changes"), "{status} {text}");
    standby.psql("SELECT pg_promote()").expect("a superuser");
    assert!(dashboard.ask("POST /kind", host).0.contains("303"), "now it is the primary");
    // Otherwise the clean-up on the old primary would wait for this standby.
    cluster.psql("ALTER SYSTEM SET synchronous_standby_names = ''").expect("a superuser");
    cluster.psql("SELECT pg_reload_conf()").expect("a superuser");
}
