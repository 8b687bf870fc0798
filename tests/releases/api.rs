//! Programs of each release compile and run. If a line of a frozen `api.rs` does not compile, restore its item.
#![allow(deprecated, reason = "released programs use these items")]

use std::fs;
use std::path::Path;
use std::sync::mpsc::{Sender, channel};
use std::thread;

use futures_lite::future::block_on;
use venturi::r#async::{BoxFuture, Spawn};
use venturi::{Context, JournalEvent, Outcome, TaskError, r#async, blocking};

use super::frozen::{Frozen, file, releases};
use super::tasks::{Hand, Held};

macro_rules! frozen {
    ($($module:ident = $path:literal,)*) => {
        $(
            #[allow(warnings, unused, irrefutable_let_patterns, clippy::all, reason = "it is generated, and only compiled")]
            #[path = $path]
            mod $module;
        )*
        const COMPILED: &[&str] = &[$($path),*];
    };
}

frozen! {
    schema_4 = "schema_4/api.rs",
    schema_10 = "schema_10/api.rs",
    schema_31 = "schema_31/api.rs",
    schema_37 = "schema_37/api.rs",
    schema_42 = "schema_42/api.rs",
    schema_46 = "schema_46/api.rs",
}

/// The frozen programs pass their futures through it.
fn send<T: Send>(future: T) -> T {
    future
}

/// The folder of each release. That of a release without a migration is inside the folder of its schema.
fn records() -> Vec<String> {
    let mut records = Vec::new();
    for schema in releases().into_iter().map(|version| format!("schema_{version}")) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(&schema);
        let later = fs::read_dir(folder).expect("the folder").flatten().filter(|entry| entry.path().is_dir());
        records.extend(later.map(|entry| format!("{schema}/{}", entry.file_name().to_string_lossy())));
        records.push(schema);
    }
    records
}

#[test]
fn each_release_is_compiled_and_has_its_features() {
    let manifest = file("Cargo.toml");
    let features = manifest.split("\n[").find(|table| table.starts_with("features]")).expect("features");
    for record in records() {
        assert!(COMPILED.contains(&format!("{record}/api.rs").as_str()), "`frozen!` lacks {record}");
        for feature in file(&format!("tests/releases/{record}/features.txt")).lines() {
            assert!(features.contains(&format!("\n{feature} = ")), "{feature}");
        }
    }
}

struct OnThreads(Sender<String>);

impl Spawn for OnThreads {
    fn spawn(&self, run: BoxFuture) {
        self.0.send("spawned".to_owned()).expect("the test listens");
        thread::spawn(|| block_on(run));
    }
}

impl r#async::Handler<Hand> for Held {
    async fn handle(&self, _: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        hand.did("awaited")
    }
}

#[test]
fn workers_with_deprecated_settings_run_their_jobs() {
    let fresh = Frozen::fresh();
    let database = || fresh.schema.database();
    let queue = blocking::Queue::lazy(&database());
    let (effects, done) = channel();
    let hand = || Hand { is_old: false, effects: effects.clone() };
    for connections in [1, 2] {
        queue.enqueue(Held).expect("a job");
        let worker = blocking::Worker::builder(hand()).connections(connections).durable_claims(false);
        let drained = worker.database(database()).register::<Held>().build().expect("a worker").drain();
        assert_eq!(drained.expect("it works").count(JournalEvent::Completed), 1);

        queue.enqueue(Held).expect("a job");
        let worker = r#async::Worker::builder(hand()).connections(connections).durable_claims(false);
        let worker = worker.spawner(OnThreads(effects.clone())).database(database()).register::<Held>();
        let drained = block_on(worker.build().expect("a worker").drain());
        assert_eq!(drained.expect("it works").count(JournalEvent::Completed), 1);
        assert_eq!(Vec::from_iter(done.try_iter()), ["held", "spawned", "awaited"]);
    }
}
