//! Tests passwords that change, odd settings, and databases that are set to read-only.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use test_support::cluster::Cluster;
use test_support::wait::eventually;
use venturi::{Database, ErrorKind, Event, JobFilter, Limits, Login};

use super::migrating::Role;
use crate::harness::fixture::{self, Fixture};
use crate::harness::front::{Front, WorkerSpec, refusals};
use crate::harness::probe::{Kind, job};
use crate::harness::stage::Stage;

/// A role that may work in the stage's schema, and a connection string for it without a password.
fn role(fixture: &Fixture) -> (Role<'_>, String) {
    let role = Role::new(fixture);
    let (name, schema) = (&role.name, &fixture.schema);
    fixture.run(&format!(
        "GRANT USAGE ON SCHEMA {schema} TO {name}; GRANT ALL ON ALL TABLES IN SCHEMA {schema} TO {name}; \
         GRANT ALL ON ALL SEQUENCES IN SCHEMA {schema} TO {name}"
    ));
    let dsn = fixture.url_with(&format!("application_name={}&user={name}&password=", fixture.name));
    (role, dsn)
}

fn database(fixture: &Fixture, dsn: &str) -> Database {
    Database::new(dsn).and_then(|it| it.schema(&fixture.schema)).expect("a database")
}

fn wait_for_a_lost_connection(stage: &Stage<'_>, words: &str) {
    let says = |(_, event): &(String, Event)| matches!(event, Event::LinkLost { error, .. } if error.contains(words));
    eventually(words, || stage.heard().iter().any(says).then_some(()));
}

/// The server has the new password before `publish` gives it to the clients.
fn survives_a_change(stage: &Stage<'_>, role: &Role<'_>, database: &Database, source: &str, publish: impl Fn(&str)) {
    let fixture = &stage.fixture;
    publish("secret");
    let queue = stage.front.connect(database).expect("connecting");
    let worker = stage.work_on(&WorkerSpec::default(), database.clone());
    fixture.wait_status(queue.enqueue(job("before")).expect("enqueueing").id.get(), "completed");
    fixture.run(&format!("ALTER ROLE {} PASSWORD 'changed'", role.name));
    fixture.terminate(&fixture.backends("true"));
    wait_for_a_lost_connection(stage, source);
    publish("changed");
    let id = eventually("the queue works again", || queue.enqueue(job("after")).ok()).id.get();
    fixture.wait_status(id, "completed");
    worker.stop();
}

pub(crate) fn a_worker_and_a_queue_get_a_changed_password_from_their_callback(front: &dyn Front) {
    let stage = Stage::new(front);
    let (role, dsn) = role(&stage.fixture);
    let (current, logins) = (Arc::new(Mutex::new(String::new())), Arc::new(Mutex::new(Vec::<Login>::new())));
    let (password, asked) = (Arc::clone(&current), Arc::clone(&logins));
    let database = database(&stage.fixture, &format!("{dsn}stale")).password_with(move |login| {
        asked.lock().expect("no panic").push(login.clone());
        Ok(password.lock().expect("no panic").clone())
    });
    let publish = |password: &str| password.clone_into(&mut current.lock().expect("no panic"));
    survives_a_change(&stage, &role, &database, "the password is from the callback", publish);
    let server: tokio_postgres::Config = stage.fixture.url.parse().expect("a proper DSN");
    let login = logins.lock().expect("no panic")[0].clone();
    assert_eq!([tokio_postgres::config::Host::Tcp(login.host)], server.get_hosts());
    assert_eq!(
        (&[login.port][..], Some(&*login.dbname), &login.user),
        (server.get_ports(), server.get_dbname(), &role.name)
    );
}

pub(crate) fn a_worker_and_a_queue_read_a_changed_password_from_their_file(front: &dyn Front) {
    let stage = Stage::new(front);
    let (role, dsn) = role(&stage.fixture);
    let file = std::env::temp_dir().join(&role.name);
    let publish = |password: &str| {
        fs::write(&file, format!("*:*:*:{}:{password}\n", role.name)).expect("a file");
        fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).expect("our own file");
    };
    let database = database(&stage.fixture, &format!("{dsn}&passfile={}", file.display()));
    survives_a_change(&stage, &role, &database, &format!("the password is from {}", file.display()), publish);
    fs::remove_file(file).expect("it is there");
}

/// The connection that renews is cut, and its next attempts meet an error, a panic and a call that hangs.
pub(crate) fn a_callback_that_fails_panics_or_hangs_delays_no_renewal(front: &dyn Front) {
    let stage = Stage::new(front);
    let fixture = &stage.fixture;
    let (_role, dsn) = role(fixture);
    let (calls, gate) = (Arc::new(AtomicUsize::new(0)), Arc::new(Mutex::new(())));
    let (counted, waited_for) = (Arc::clone(&calls), Arc::clone(&gate));
    let closed = gate.lock().expect("no panic");
    let database = database(fixture, &dsn).connect_timeout(Duration::from_secs(3_600)).password_with(move |_| {
        match counted.fetch_add(1, Ordering::SeqCst) {
            2 => return Err("the vault is sealed".into()),
            3 => panic!("no token"),
            4.. => drop(waited_for.lock()),
            _ => {}
        }
        Ok("secret".to_owned())
    });
    let worker = stage.work_on(&WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::default() }, database);
    let id = stage.enqueue(job("long").waiting("end"));
    stage.wait_start("long", 1);
    let listening = || {
        Some(fixture.backends("pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ShareLock')"))
    };
    fixture.terminate(&eventually("the worker listens", || listening().filter(|pids| pids.len() == 1)));
    wait_for_a_lost_connection(&stage, "the password callback failed: the vault is sealed");
    wait_for_a_lost_connection(&stage, "the password callback panicked: no token");
    eventually("the callback hangs", || (calls.load(Ordering::SeqCst) > 4).then_some(()));
    let lease = || {
        fixture.number(&format!("SELECT (extract(epoch FROM claim_expires_at) * 1000)::int8 FROM live WHERE id = {id}"))
    };
    for _ in 0..2 {
        let before = lease();
        eventually("the lease is renewed", || (lease() > before).then_some(()));
    }
    stage.open("end");
    assert_eq!(fixture.wait_status(id, "completed").run_count, 1);
    // Stopping does not wait for the callback either.
    worker.stop();
    drop(closed);
}

pub(crate) fn a_callback_that_hangs_is_given_up_and_takes_a_bounded_number_of_threads(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let (calls, gate) = (Arc::new(AtomicUsize::new(0)), Arc::new(Mutex::new(())));
    let (counted, waited_for) = (Arc::clone(&calls), Arc::clone(&gate));
    let closed = gate.lock().expect("no panic");
    let database = stage.fixture.database().password_with(move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
        drop(waited_for.lock());
        Ok("wrong".to_owned())
    });
    for _ in 0..20 {
        let error = front.migrate(&database.clone().connect_timeout(Duration::ZERO)).expect_err("it has no password");
        assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
        assert!(error.to_string().contains("the password callback failed: no reply within"), "{error}");
    }
    assert_eq!(eventually("all have begun", || Some(calls.load(Ordering::SeqCst)).filter(|calls| *calls >= 16)), 16);
    drop(closed);
    for error in refusals(front, &database) {
        assert_eq!(error.kind(), ErrorKind::Authentication, "{error}");
    }
}

pub(crate) fn a_database_or_server_that_is_set_to_read_only_gets_no_writes(front: &dyn Front) {
    let cluster = Cluster::start().expect("a server of its own");
    let stage = Stage::at(front, cluster.url());
    let fixture = &stage.fixture;
    let both = [fixture.database(), fixture.database().pooled(true)];
    let connect = || both.each_ref().map(|database| front.connect(database).expect("it can be read from"));
    let alter = |what: &str| {
        cluster.psql(&format!("SET default_transaction_read_only = off; ALTER {what}")).expect("a superuser")
    };

    alter("DATABASE venturi SET default_transaction_read_only = on");
    for (database, queue) in both.iter().zip(connect()) {
        assert_eq!(front.migrate(database).expect_err("it is fenced").kind(), ErrorKind::ReadOnly);
        assert_eq!(queue.enqueue(job("a")).expect_err("it is fenced").kind(), ErrorKind::ReadOnly);
        assert_eq!(queue.jobs(JobFilter::new()).expect("a page").jobs.len(), 0);
    }
    let worker = stage.work(&WorkerSpec::default());
    wait_for_a_lost_connection(&stage, "set to read-only");
    alter("DATABASE venturi RESET default_transaction_read_only");
    stage.assert_works("unfenced");
    worker.stop();

    // The server's configuration also reaches sessions that are open.
    let spec = crate::harness::front::QueueSpec { timeout: Some(Duration::from_millis(300)), ..Default::default() };
    let open = both.each_ref().map(|it| eventually("a queue", || front.connect_as(it, &spec).ok()));
    cluster.set("default_transaction_read_only", "on").expect("a superuser");
    for queue in open {
        queue.enqueue(job("b")).expect_err("it is fenced");
    }
    assert_eq!(fixture.number("SELECT count(*) FROM live"), 0);

    // A role's default is no fence.
    alter("ROLE venturi SET default_transaction_read_only = on");
    cluster
        .psql("SET default_transaction_read_only = off; ALTER SYSTEM RESET ALL; SELECT pg_reload_conf()")
        .expect("a superuser");
    for queue in connect() {
        queue.enqueue(job("c")).expect("enqueueing");
    }
}

pub(crate) fn jobs_with_limits_need_no_poll_whatever_the_server_has_set(front: &dyn Front) {
    let stage = Stage::new(front);
    let odd = ["extra_float_digits%3D-15", "array_nulls%3Doff", "default_transaction_isolation%3Dserializable"];
    let dsn = stage.fixture.url_with(&format!("options=-c{}", odd.join("%20-c")));
    let database = database(&stage.fixture, &dsn);
    let queue = front.connect(&database).expect("connecting");
    queue.set_limits("plain", None, Limits::none().in_all(3).per_lane(2)).expect("limits");
    stage.work_on(&WorkerSpec::without_polls(), database);
    for _ in 0..3 {
        let jobs = (0..40).map(|nth| job("a").in_lane(&(nth % 3).to_string()));
        queue.enqueue_many(Kind::Plain, jobs.collect()).expect("stored");
        stage.fixture.wait_all_finished();
    }
}
