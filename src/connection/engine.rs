//! Recognises servers that speak PostgreSQL's language, but can't run the queue.

use crate::error::{Error, ErrorKind};

/// A parameter that each of them reports at the login, a part of its value, and the name.
const OTHERS: [(&str, &str, &str); 2] = [("crdb_version", "", "CockroachDB"), ("server_version", "-YB-", "YugabyteDB")];

/// `parameter` returns what the server has said.
///
/// # Errors
/// [`ErrorKind::Config`] when it is another engine.
pub(crate) fn check_engine<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Result<(), Error> {
    let is_this = |(name, part, _): &&(&str, &str, &str)| parameter(name).is_some_and(|text| text.contains(part));
    let Some((_, _, engine)) = OTHERS.iter().find(is_this) else { return Ok(()) };
    let what = format!(
        "the server is {engine}, which lacks locks and notifications that venturi needs; use PostgreSQL, or Citus if one server is \
         not enough"
    );
    Err(Error::new(ErrorKind::Config, what))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(name: &str, text: &'static str) -> Option<String> {
        check_engine(|asked| (asked == name).then_some(text)).err().map(|error| error.to_string())
    }

    #[test]
    fn other_engines_are_named() {
        assert!(refused("crdb_version", "CockroachDB CCL v25.4.0").unwrap().starts_with("the server is CockroachDB, "));
        assert!(refused("server_version", "15.12-YB-2025.2.0.0-b0").unwrap().starts_with("the server is YugabyteDB, "));
        assert_eq!(refused("server_version", "15.18 (Debian 15.18-0+deb12u1)"), None);
    }
}

/// A server that says who it is, and answers nothing else.
#[cfg(all(test, feature = "blocking"))]
#[expect(clippy::disallowed_methods, reason = "the bans are for the library")]
mod with_a_server {
    use std::io::{Read, Write};
    use std::net::TcpListener;

    use crate::connection::database::Database;
    use crate::error::ErrorKind;

    #[test]
    fn migrate_refuses_another_engine_before_it_sends_anything() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let server = std::thread::spawn(move || {
            let (mut client, _) = listener.accept().unwrap();
            let mut begin = [0; 4];
            client.read_exact(&mut begin).unwrap();
            let mut rest = vec![0; u32::from_be_bytes(begin) as usize - 4];
            client.read_exact(&mut rest).unwrap();
            let parameter = b"S\0\0\0\x17crdb_version\0v25.4\0";
            client.write_all(&[b"R\0\0\0\x08\0\0\0\0", &parameter[..], b"Z\0\0\0\x05I"].concat()).unwrap();
            let mut sent = Vec::new();
            client.read_to_end(&mut sent).unwrap();
            sent
        });
        let database = Database::new(&format!("postgres://ada@127.0.0.1:{port}/jobs?sslmode=disable")).unwrap();
        let error = crate::blocking::migrate(&database).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Config);
        assert!(error.to_string().contains("the server is CockroachDB"), "{error}");
        assert!(server.join().unwrap().iter().all(|byte| b"X\0\x04".contains(byte)), "only the farewell");
    }
}
