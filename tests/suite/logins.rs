//! Tests logins that a server or the proxy of a hosted service refuses.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};

use venturi::{Database, ErrorKind};

use crate::harness::front::{Front, refusals};
use crate::harness::stage::Stage;

/// The first word of a request for TLS.
const ASKS_FOR_TLS: [u8; 4] = 80_877_103_u32.to_be_bytes();

/// A proxy without TLS that answers each login with this error.
fn refusing(severity: &str, code: &str, text: &str) -> Database {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
    let url = format!("postgres://ada@{}/app", listener.local_addr().expect("an address"));
    let fields = format!("S{severity}\0C{code}\0M{text}\0\0");
    let length = u32::try_from(fields.len() + 4).expect("a short text").to_be_bytes();
    let error = [b"E", &length[..], fields.as_bytes()].concat();
    std::thread::spawn(move || listener.incoming().flatten().for_each(|client| drop(answer(client, &error))));
    Database::new(&url).expect("a database")
}

fn answer(mut client: TcpStream, error: &[u8]) -> io::Result<()> {
    loop {
        let mut length = [0; 4];
        client.read_exact(&mut length)?;
        let mut request = vec![0; u32::from_be_bytes(length) as usize - 4];
        client.read_exact(&mut request)?;
        if request != ASKS_FOR_TLS {
            return client.write_all(error);
        }
        client.write_all(b"N")?;
    }
}

#[track_caller]
fn assert_refused(front: &dyn Front, database: &Database, kind: ErrorKind, words: &str) {
    let error = front.connect(database).err().expect("it is refused");
    assert_eq!(error.kind(), kind, "{error}");
    for error in refusals(front, database) {
        assert!(error.kind() == kind && error.to_string().contains(words), "{error}");
    }
}

pub(crate) fn options_that_the_server_refuses_end_a_starting_worker(front: &dyn Front) {
    let stage = Stage::new(front);
    for (options, code) in [
        ("-cwork_mem%3Dmuch", "22023"),
        ("-crole%3Dnobody_at_all", "22023"),
        ("-cno_such_setting%3D1", "42704"),
        ("nonsense", "42601"),
        ("-cshared_buffers%3D1GB", "55P02"),
    ] {
        let database = Database::new(&stage.fixture.url_with(&format!("options={options}"))).expect("a database");
        assert_refused(front, &database, ErrorKind::Config, code);
    }
}

pub(crate) fn a_login_that_a_hosted_proxy_refuses_ends_a_starting_worker(front: &dyn Front) {
    use ErrorKind::{Authentication, Config};
    for (severity, code, text, kind) in [
        ("ERROR", "XX000", "password authentication failed for user 'ada'", Authentication),
        ("ERROR", "XX000", "connection is insecure (try using `sslmode=require`)", Authentication),
        ("FATAL", "XX000", "(ESSLREQUIRED) SSL connection is required for user: ada", Authentication),
        ("FATAL", "XX000", "(ENOIDENTIFIER) no tenant identifier provided", Authentication),
        ("FATAL", "0A000", "Feature not supported: the proxy doesn't support command-line options", Config),
    ] {
        assert_refused(front, &refusing(severity, code, text), kind, text);
    }
}

pub(crate) fn any_other_failure_of_a_hosted_proxy_may_pass(front: &dyn Front) {
    for (severity, text) in [("ERROR", "Couldn't connect to compute node"), ("FATAL", "Max client connections reached")]
    {
        let error = front.connect(&refusing(severity, "XX000", text)).err().expect("it is refused");
        assert!(error.kind() == ErrorKind::Unavailable && error.is_retryable(), "{error}");
    }
}
