//! Tests which connections are encrypted, and which servers are refused.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use rustls::pki_types::UnixTime;
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, RootCertStore};
use test_support::cluster::{Cluster, PASSWORD, USER};
use test_support::wait::{TIMEOUT, eventually};
use venturi::{Database, Error, ErrorKind};

use super::diagnosis::found_by;
use super::futures::drop_a_migration;
use crate::harness::fixture::{self, Fixture};
use crate::harness::front::{Front, WorkerSpec, refusals};
use crate::harness::probe::{Kind, job};
use crate::harness::stage::Stage;

/// A name in the server's certificate, beside its address.
const NAME: &str = "db.test";
/// A time at which the certificate has expired, in seconds since 1970.
const LONG_AFTER: u64 = 4_000_000_000;

/// A server with TLS, and the authority that signed its certificate.
struct Encrypted {
    cluster: Cluster,
    authority: String,
    /// The certificate and the key of the role `card`, which has no password.
    card: String,
}

impl Encrypted {
    fn shared() -> &'static Self {
        static SHARED: OnceLock<Encrypted> = OnceLock::new();
        SHARED.get_or_init(Self::start)
    }

    fn start() -> Self {
        let cluster = Cluster::start().expect("a server");
        let authority = authority("the authority of a test");
        let key = KeyPair::generate().expect("a key");
        let mut params = CertificateParams::new([NAME.to_owned(), "127.0.0.1".to_owned()]).expect("names");
        params.not_after = date_time_ymd(2090, 1, 1);
        let certificate = params.signed_by(&key, &authority).expect("a signature");
        let (card_key, mut card) = (KeyPair::generate().expect("a key"), CertificateParams::default());
        card.distinguished_name.push(DnType::CommonName, "card");
        let card = card.signed_by(&card_key, &authority).expect("a signature").pem() + &card_key.serialize_pem();
        cluster.psql("CREATE ROLE card SUPERUSER LOGIN; ALTER SYSTEM SET ssl_ca_file = 'ca.pem'").expect("a superuser");
        cluster.write("ca.pem", &authority.pem()).expect("a file");
        cluster.admit("hostssl all card 127.0.0.1/32 cert").expect("a file");
        cluster.present("server", &certificate.pem(), &key.serialize_pem()).expect("the server has TLS");
        Self { cluster, authority: authority.pem(), card }
    }

    /// Writes a file for one test, and returns its path.
    fn file(&self, fixture: &Fixture, name: &str, text: &str) -> String {
        let file = self.cluster.folder().join(format!("{}_{name}.pem", fixture.schema));
        std::fs::write(&file, text).expect("a file");
        file.display().to_string()
    }

    fn stage<'a>(&self, front: &'a dyn Front) -> Stage<'a> {
        Stage::bare(front, self.cluster.url())
    }

    /// A connection string for this server. `host` has the address and the name.
    fn dsn(&self, fixture: &Fixture, host: &str) -> String {
        let (port, name) = (self.cluster.port(), &fixture.name);
        format!("{host} port={port} user={USER} password={PASSWORD} dbname=venturi application_name={name}")
    }

    fn trusted(&self) -> RootCertStore {
        trusting(&self.authority)
    }
}

fn authority(name: &str) -> CertifiedIssuer<'static, KeyPair> {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, name);
    CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("an authority")
}

fn trusting(authority: &str) -> RootCertStore {
    use rustls::pki_types::CertificateDer;
    use rustls::pki_types::pem::PemObject;
    let mut trusted = RootCertStore::empty();
    trusted.add(CertificateDer::from_pem_slice(authority.as_bytes()).expect("PEM")).expect("a certificate");
    trusted
}

#[allow(deprecated, reason = "rustls deprecates the provider ring, but the other one needs cmake")]
fn settings(trusted: RootCertStore) -> ClientConfig {
    let builder = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    builder
        .with_safe_default_protocol_versions()
        .expect("ring has these versions")
        .with_root_certificates(trusted)
        .with_no_client_auth()
}

fn database(fixture: &Fixture, dsn: &str) -> Database {
    Database::new(dsn).and_then(|it| it.schema(&fixture.schema)).expect("a database")
}

fn complete_one(stage: &Stage<'_>, database: &Database) {
    stage.front.migrate(database).expect("migrating");
    let queue = stage.front.connect(database).expect("connecting");
    let worker = stage.work_on(&WorkerSpec::default(), database.clone());
    let id = queue.enqueue(job("a").with_filler(100_000)).expect("enqueueing").id.get();
    stage.fixture.wait_status(id, "completed");
    worker.stop();
}

/// Counts the encrypted connections and all connections.
fn encrypted(fixture: &Fixture) -> (i64, i64) {
    let rows = fixture.rows(
        "SELECT count(*) FILTER (WHERE ssl), count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) \
         WHERE application_name = $1",
        &[&fixture.name],
    );
    (rows[0].get(0), rows[0].get(1))
}

/// The worker has two connections and the queue has one.
fn assert_all_are_encrypted(fixture: &Fixture) {
    let (secure, all) = eventually("all connect", || Some(encrypted(fixture)).filter(|(_, all)| *all >= 3));
    assert_eq!(secure, all);
}

pub(crate) fn every_connection_is_encrypted(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let dsn = server.dsn(fixture, &format!("host={NAME} hostaddr=127.0.0.1 sslmode=require channel_binding=require"));
    let database = database(fixture, &dsn).tls(settings(server.trusted()));
    front.migrate(&database).expect("migrating");
    let queue = front.connect(&database).expect("connecting");
    let worker = stage.work_on(&WorkerSpec::default(), database);
    let one = queue.enqueue(job("a").with_filler(300_000)).expect("enqueueing").id.get();
    fixture.wait_status(one, "completed");
    assert_all_are_encrypted(fixture);
    // After a cut, the new connections must be encrypted, too.
    fixture.terminate(&fixture.backends("true"));
    let one = eventually("the queue works again", || queue.enqueue(job("b")).ok()).id.get();
    fixture.wait_status(one, "completed");
    assert_all_are_encrypted(fixture);
    worker.stop();
    // So many jobs are stored by COPY.
    queue.enqueue_many(Kind::Plain, (0..2_000).map(|nth| job(nth.to_string())).collect()).expect("enqueueing");
    assert_eq!(fixture.number(&format!("SELECT count(*) FROM live WHERE id > {one}")), 2_000);
}

pub(crate) fn what_is_given_up_is_cancelled(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = Stage::at(front, server.cluster.url());
    let dsn = server.dsn(&stage.fixture, &format!("host={NAME} hostaddr=127.0.0.1 sslmode=require"));
    let database = database(&stage.fixture, &dsn).tls(settings(server.trusted()));
    drop_a_migration(&stage, database);
}

pub(crate) fn a_preferred_encryption_is_used_where_the_server_has_it(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    for (mode, wanted) in [("prefer", 1), ("disable", 0)] {
        let dsn = server.dsn(fixture, &format!("host=127.0.0.1 sslmode={mode}"));
        let database = database(fixture, &dsn).tls(settings(server.trusted()));
        front.migrate(&database).expect("migrating");
        fixture.wait_no_backends();
        let queue = front.connect(&database).expect("connecting");
        assert_eq!(encrypted(fixture), (wanted, 1), "{mode}");
        drop(queue);
        fixture.wait_no_backends();
    }
}

pub(crate) fn the_certificates_of_the_trusted_may_come_from_a_file(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let file = server.file(fixture, "ca", &server.authority);
    let dsn = server.dsn(fixture, &format!("host={NAME} hostaddr=127.0.0.1 sslmode=verify-full"));
    let database = database(fixture, &dsn).tls_root_file(&file).expect("a certificate");
    complete_one(&stage, &database);
}

pub(crate) fn each_host_is_known_by_its_own_name(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let two = format!("host=other.test,{NAME} hostaddr=127.0.0.1,127.0.0.1 sslmode=require");
    for hosts in [two.as_str(), "hostaddr=127.0.0.1 sslmode=require"] {
        let database = database(fixture, &server.dsn(fixture, hosts)).tls(settings(server.trusted()));
        complete_one(&stage, &database);
    }
}

pub(crate) fn a_unix_socket_is_never_encrypted(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let folder = server.cluster.folder().display();
    let dsn = server.dsn(fixture, &format!("host='{folder}' sslmode=require"));
    complete_one(&stage, &database(fixture, &dsn).tls(settings(server.trusted())));
}

pub(crate) fn a_server_that_cannot_be_trusted_is_refused_with_what_to_do(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let by_name = format!("host={NAME} hostaddr=127.0.0.1 sslmode=require");
    let is_refused = |host: &str, settings: ClientConfig, words: &[&str]| {
        let database = database(fixture, &server.dsn(fixture, host)).tls(settings);
        refuse(front, &database, ErrorKind::Tls, words);
    };
    is_refused(&by_name, settings(foreign("a foreign one")), &["UnknownIssuer", "Database::tls_root_file"]);
    // `prefer` must not accept every server, and must not fall back to plain text.
    let preferring = by_name.replace("require", "prefer");
    is_refused(&preferring, settings(foreign("a foreign one")), &["UnknownIssuer"]);
    // This authority has the same name but another key.
    is_refused(&by_name, settings(foreign("the authority of a test")), &["BadSignature", "Database::tls_root_file"]);
    let by_another = by_name.replace(NAME, "other.test");
    is_refused(&by_another, settings(server.trusted()), &["other.test", NAME, "connect by a name"]);
    is_refused(&by_name, long_after(server.trusted()), &["expired", "renew the server's certificate"]);
    assert_eq!(encrypted(fixture), (0, 0));
}

pub(crate) fn a_remote_server_with_tls_gets_no_plain_text_after_a_failed_handshake(front: &dyn Front) {
    let server = Encrypted::start();
    // ring lacks this curve.
    server.cluster.set("ssl_ecdh_curve", "secp521r1").expect("a superuser");
    let stage = server.stage(front);
    let to = |host: &str| database(&stage.fixture, &server.dsn(&stage.fixture, host));
    let remote = format!("host={NAME} hostaddr=127.0.0.1");
    refuse(front, &to(&remote), ErrorKind::Tls, &["P-521", "sslmode=disable"]);
    front.migrate(&to(&format!("{remote} sslmode=disable"))).expect("plain text is asked for");
    front.migrate(&to("host=127.0.0.1")).expect("the data stays on this machine");
}

fn foreign(name: &str) -> RootCertStore {
    trusting(&authority(name).pem())
}

fn long_after(trusted: RootCertStore) -> ClientConfig {
    #[derive(Debug)]
    struct LongAfter;
    impl TimeProvider for LongAfter {
        fn current_time(&self) -> Option<UnixTime> {
            Some(UnixTime::since_unix_epoch(std::time::Duration::from_secs(LONG_AFTER)))
        }
    }
    settings_by(Arc::new(LongAfter), trusted)
}

#[allow(deprecated, reason = "rustls 0.23.48 deprecates `default_provider`, and older ones have no successor")]
fn settings_by(clock: Arc<dyn TimeProvider>, trusted: RootCertStore) -> ClientConfig {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    ClientConfig::builder_with_details(provider, clock)
        .with_safe_default_protocol_versions()
        .expect("versions that the provider has")
        .with_root_certificates(trusted)
        .with_no_client_auth()
}

/// The settings are the user's code, and run wherever a connection is made.
pub(crate) fn tls_settings_that_panic_are_a_connection_that_fails(front: &dyn Front) {
    #[derive(Debug, Default)]
    struct Clock {
        asked: AtomicUsize,
        is_mended: AtomicBool,
    }
    impl TimeProvider for Clock {
        fn current_time(&self) -> Option<UnixTime> {
            self.asked.fetch_add(1, Ordering::SeqCst);
            assert!(self.is_mended.load(Ordering::SeqCst), "the clock has stopped");
            UnixTime::now().into()
        }
    }
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let clock = Arc::new(Clock::default());
    let dsn = server.dsn(&stage.fixture, "host=127.0.0.1 sslmode=require");
    let database = database(&stage.fixture, &dsn).tls(settings_by(clock.clone(), server.trusted()));
    for error in [front.migrate(&database).unwrap_err(), front.connect(&database).err().expect("no connection")] {
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Unavailable, true), "{error}");
        assert!(error.to_string().contains("the client panicked: the clock has stopped"), "{error}");
    }
    front.migrate(&self::database(&stage.fixture, &dsn).tls(settings(server.trusted()))).expect("migrating");
    let before = clock.asked.load(Ordering::SeqCst);
    let worker = stage.work_on(&WorkerSpec::default(), database.clone());
    eventually("the worker has tried", || (clock.asked.load(Ordering::SeqCst) > before).then_some(()));
    clock.is_mended.store(true, Ordering::SeqCst);
    complete_one(&stage, &database);
    worker.stop();
}

pub(crate) fn a_server_without_tls_is_refused_where_it_is_required(front: &dyn Front) {
    let stage = Stage::bare(front, fixture::url());
    let fixture = &stage.fixture;
    let with = |options: &str| database(fixture, &fixture.url_with(options)).tls(settings(RootCertStore::empty()));
    refuse(front, &with("sslmode=require"), ErrorKind::Tls, &["does not support TLS", "ssl = on"]);
    refuse(front, &with("channel_binding=require"), ErrorKind::Authentication, &["channel binding"]);
    complete_one(&stage, &with("sslmode=prefer"));
}

pub(crate) fn required_tls_holds_for_the_connection_that_listens(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = Stage::at(front, server.cluster.url());
    let fixture = &stage.fixture;
    let dsn = |mode: &str| server.dsn(fixture, &format!("host=127.0.0.1 sslmode={mode}"));
    let with = |mode: &str| database(fixture, &dsn(mode)).tls(settings(server.trusted()));
    let without_tls = fixture::url();
    for database in [
        with("prefer").require_tls().listen_on(&without_tls),
        with("prefer").listen_on(&without_tls).map(Database::require_tls),
        with("require").listen_on(&without_tls),
    ] {
        let database = database.expect("a proper DSN");
        let queue = front.connect(&database).expect("connecting");
        let worker = front.start(&WorkerSpec::default(), database, Arc::default()).expect("its settings are fine");
        assert_eq!(worker.end_within(TIMEOUT).expect_err("it can't listen").kind(), ErrorKind::Tls);
        let (_, evidence) = found_by(&*queue, "listener_unreachable").expect("plain text is refused");
        assert!(evidence.contains("does not support TLS"), "{evidence}");
    }
    // Only the call overrules a string that asks for plain text.
    for (database, secure) in [(with("prefer").require_tls(), 2), (with("require"), 1)] {
        fixture.wait_no_backends();
        let worker = stage.work_on(&WorkerSpec::default(), database.listen_on(&dsn("disable")).expect("a proper DSN"));
        assert_eq!(eventually("both connect", || Some(encrypted(fixture)).filter(|(_, all)| *all == 2)), (secure, 2));
        worker.stop();
    }
}

pub(crate) fn the_connection_string_alone_says_how_to_encrypt(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = Stage::at(front, server.cluster.url());
    let fixture = &stage.fixture;
    let with = |options: &str| database(fixture, &server.dsn(fixture, &format!("hostaddr=127.0.0.1 {options}")));
    let (trusted, pem) = (server.file(fixture, "ca", &server.authority), &server.authority);
    for database in [
        with(""),
        with("sslmode=no-verify"),
        with("sslmode=require").tls_no_verify(),
        with(&format!("host=other.test sslmode=verify-ca sslrootcert={trusted}")),
        with(&format!("host={NAME} sslmode=verify-full sslrootcert='{pem}'")),
    ] {
        fixture.wait_no_backends();
        let queue = front.connect(&database).expect("connecting");
        let worker = stage.work_on(&WorkerSpec::default(), database);
        fixture.wait_status(queue.enqueue(job("a")).expect("enqueueing").id.get(), "completed");
        assert_all_are_encrypted(fixture);
        worker.stop();
    }
    let foreign = server.file(fixture, "foreign", &authority("a foreign one").pem());
    refuse(front, &with(&format!("sslmode=require sslrootcert={foreign}")), ErrorKind::Tls, &["sslmode=no-verify"]);
    refuse(front, &with(&format!("sslrootcert={foreign}.gone")), ErrorKind::Config, &["sslrootcert", ".gone"]);
}

pub(crate) fn a_client_certificate_is_read_for_each_connection(front: &dyn Front) {
    let server = Encrypted::shared();
    let stage = server.stage(front);
    let fixture = &stage.fixture;
    let (trusted, card) =
        (server.file(fixture, "ca", &server.authority), server.file(fixture, "card", "not issued yet"));
    let dsn = server.dsn(fixture, &format!("host=127.0.0.1 sslrootcert={trusted} sslcert={card} sslkey={card}"));
    let database = database(fixture, &format!("{dsn} user=card password=''"));
    refuse(front, &database, ErrorKind::Config, &["sslcert", "no certificate"]);
    server.file(fixture, "card", &server.card);
    complete_one(&stage, &database);
}

/// Checks that `migrate`, a queue and a worker are all refused.
fn refuse(front: &dyn Front, database: &Database, kind: ErrorKind, words: &[&str]) {
    let check = |error: &Error| {
        assert_eq!(error.kind(), kind, "{error}");
        let text = error.to_string();
        assert!(words.iter().all(|word| text.contains(word)), "{text}");
        assert!(!error.is_retryable(), "{text}");
    };
    refusals(front, database).iter().for_each(check);
}
