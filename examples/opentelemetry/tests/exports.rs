//! Tests the program with a collector. It needs a server in `DATABASE_URL`, which `scripts/release/examples` starts.

use std::error::Error;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;

use serde_json::Value;

type Spans = Arc<Mutex<Vec<Value>>>;

/// Starts a collector that takes traces as JSON and keeps their spans. It ends with the process.
fn collector() -> Result<(String, Spans), Box<dyn Error>> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = format!("http://{}", listener.local_addr()?);
    let spans = Spans::default();
    let kept = Arc::clone(&spans);
    thread::spawn(move || {
        for connection in listener.incoming().flatten() {
            let kept = Arc::clone(&kept);
            thread::spawn(move || collect(&connection, &kept).map_err(|error| eprintln!("collector: {error}")));
        }
    });
    Ok((address, spans))
}

/// Serves one connection, with one request after the other.
fn collect(connection: &TcpStream, kept: &Spans) -> Result<(), Box<dyn Error>> {
    let mut reader = BufReader::new(connection);
    loop {
        let (mut head, mut length) = (Vec::new(), 0);
        loop {
            let mut line = String::new();
            if reader.read_line(&mut line)? == 0 {
                return Ok(());
            }
            if line.trim().is_empty() {
                break;
            }
            if let Some((name, value)) = line.split_once(':') {
                if name.eq_ignore_ascii_case("content-length") {
                    length = value.trim().parse()?;
                }
            }
            head.push(line);
        }
        assert!(head[0].starts_with("POST /v1/traces "), "{head:?}");
        let mut body = vec![0; length];
        reader.read_exact(&mut body)?;
        let request: Value = serde_json::from_slice(&body)?;
        let each = |value: &Value, key: &str| value[key].as_array().cloned().unwrap_or_default();
        let scopes = each(&request, "resourceSpans").into_iter().flat_map(|it| each(&it, "scopeSpans"));
        kept.lock().map_err(|_| "a panic")?.extend(scopes.flat_map(|it| each(&it, "spans")));
        (&*connection)
            .write_all(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")?;
    }
}

/// The spans with this name, in the order of their starts.
fn named<'a>(spans: &'a [Value], name: &str) -> Vec<&'a Value> {
    let mut found: Vec<_> = spans.iter().filter(|span| span["name"] == name).collect();
    found.sort_by_key(|span| span["startTimeUnixNano"].as_str());
    found
}

/// The text of an attribute.
fn attribute<'a>(span: &'a Value, key: &str) -> Option<&'a str> {
    let attributes = span["attributes"].as_array()?;
    attributes.iter().find(|it| it["key"] == key)?["value"]["stringValue"].as_str()
}

fn assert_child(span: &Value, parent: &Value) {
    assert_eq!((&span["traceId"], &span["parentSpanId"]), (&parent["traceId"], &parent["spanId"]), "{span:#}");
}

fn assert_linked(span: &Value, origin: &Value) {
    assert_ne!(span["traceId"], origin["traceId"], "{span:#}");
    let link = &span["links"][0];
    assert_eq!((&link["traceId"], &link["spanId"]), (&origin["traceId"], &origin["spanId"]), "{span:#}");
}

fn assert_consumer(span: &Value, kind: &str) {
    assert_eq!(span["kind"], 5, "a consumer: {span:#}");
    assert_eq!(attribute(span, "messaging.system"), Some("venturi"));
    assert_eq!(attribute(span, "messaging.operation.name"), Some("process"));
    assert_eq!(attribute(span, "messaging.destination.name"), Some(kind));
    assert!(attribute(span, "messaging.message.id").is_some_and(|id| id.parse::<i64>().is_ok()), "{span:#}");
}

/// The type and the message of the error, if that is the span's status.
fn error(span: &Value) -> Option<(&str, &str)> {
    let message = span["status"]["message"].as_str().unwrap_or_default();
    (span["status"]["code"] == 2).then(|| (attribute(span, "error.type").unwrap_or_default(), message))
}

#[test]
fn a_trace_shows_the_runs_steps_children_and_errors_of_a_request() -> Result<(), Box<dyn Error>> {
    let (address, spans) = collector()?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_venturi-with-opentelemetry"));
    let output = command.env("OTEL_EXPORTER_OTLP_ENDPOINT", address).stderr(Stdio::inherit()).output()?;
    assert!(output.status.success());

    // The program has ended, so it has exported everything.
    let spans = spans.lock().map_err(|_| "a panic")?;
    let [checkout] = named(&spans, "checkout")[..] else { panic!("{spans:#?}") };
    let ships = named(&spans, "process ship");
    let labels = named(&spans, "process label");
    for (runs, kind) in [(&ships, "ship"), (&labels, "label")] {
        assert!(runs.len() >= 2, "{spans:#?}");
        assert_consumer(runs[0], kind);
        assert_child(runs[0], checkout);
        for later in &runs[1..] {
            assert_linked(later, checkout);
        }
    }
    assert_linked(named(&spans, "process survey")[0], checkout);
    assert!(ships.iter().all(|run| error(run).is_none()), "{ships:#?}");
    assert_eq!(error(labels[0]), Some(("timed_out", "the run has reached its timeout")));

    let [pack] = named(&spans, "step pack")[..] else { panic!("a replayed step has no span: {spans:#?}") };
    assert_child(pack, ships[0]);
    assert_child(named(&spans, "warehouse")[0], pack);
    let [failed, booked] = named(&spans, "step book")[..] else { panic!("{spans:#?}") };
    assert_child(failed, ships[0]);
    assert_child(booked, ships[1]);
    assert_eq!((error(failed), error(booked)), (Some(("failed", "the courier is late")), None));
    Ok(())
}
