//! Runs `status --watch` where a program reads the output.
#![expect(
    clippy::disallowed_methods,
    reason = "the ban on clocks and threads is for the library; this waits for a process"
)]

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use test_support::cluster::Cluster;

use super::fixture::Fixture;

/// A call waits ten seconds for a server that is away.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A running command that ends with the test.
struct Watching {
    child: Child,
    out: Receiver<String>,
    err: Receiver<String>,
}

impl Watching {
    fn start(fixture: &Fixture, more: &[&str]) -> Self {
        let mut command = fixture.command(&["status", "--watch", "--interval", "100ms"]);
        let mut child =
            command.args(more).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the binary runs");
        let out = lines(child.stdout.take().expect("a pipe"));
        let err = lines(child.stderr.take().expect("a pipe"));
        Self { child, out, err }
    }
}

impl Drop for Watching {
    fn drop(&mut self) {
        // It may have ended already. The test notices that.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn lines(from: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || BufReader::new(from).lines().map_while(Result::ok).try_for_each(|it| sender.send(it)));
    receiver
}

fn first(lines: &Receiver<String>, fits: impl Fn(&str) -> bool) -> String {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let line = lines.recv_timeout(left).expect("such a line comes in time");
        if fits(&line) {
            return line;
        }
    }
}

#[test]
fn each_table_shows_its_time() {
    let fixture = Fixture::new();
    assert!(fixture.venturi(&["status", "--json"]).json()["at"].is_string(), "also of an empty queue");
    let watching = Watching::start(&fixture, &[]);
    let dated = |line: &str| line.starts_with("20") && line.ends_with("Z, every 100ms");
    for _ in 0..2 {
        first(&watching.out, dated);
        first(&watching.out, |line| line.contains("KIND"));
    }
}

#[test]
fn an_outage_is_reported_and_outlasted() {
    let cluster = Cluster::start().expect("a server");
    let fixture = Fixture::at("outage", cluster.url());
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    let programs = Watching::start(&fixture, &["--json"]);
    let people = Watching::start(&fixture, &[]);
    first(&programs.out, |line| line.contains("\"kinds\":[]"));
    first(&people.out, |line| line.contains("KIND"));
    cluster.stop_fast().expect("it stops");
    for watching in [&programs, &people] {
        first(&watching.err, |line| line.starts_with("venturi: "));
    }
    cluster.restart().expect("it starts again");
    assert_eq!(fixture.venturi(&["enqueue", "mail"]).code, 0);
    first(&programs.out, |line| line.contains("\"mail\""));
    first(&people.out, |line| line.contains("mail"));
}

#[test]
fn a_schema_that_is_dropped_is_reported_while_the_others_are_shown() {
    let (north, south) = (Fixture::new(), Fixture::new());
    let both = Fixture { url: north.url.clone(), schema: format!("{},{}", north.schema, south.schema) };
    let watching = Watching::start(&both, &["--json"]);
    first(&watching.out, |line| line.contains(&north.schema) && line.contains(&south.schema));
    south.run("DROP SCHEMA {schema} CASCADE");
    first(&watching.err, |line| line.starts_with(&format!("venturi: {}: ", south.schema)));
    first(&watching.out, |line| line.contains(&north.schema) && !line.contains(&south.schema));
}

#[test]
fn watching_ends_when_waiting_cannot_help() {
    let fixture = Fixture::new();
    let mut watching = Watching::start(&fixture, &["--json"]);
    first(&watching.out, |line| line.contains("\"kinds\""));
    fixture.run("DROP SCHEMA {schema} CASCADE");
    // The server's words depend on how far a statement had come when the schema went.
    first(&watching.err, |line| line.starts_with("venturi: "));
    assert_eq!(watching.child.wait().expect("it ends").code(), Some(1));
}
