//! A `Database` from a pool of sqlx, in either version.

use rcgen::generate_simple_self_signed;
use sqlx::PgPool;
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use test_support::cluster::Cluster;
use venturi::blocking::{Queue, migrate};
use venturi::{Error, ErrorKind};

use crate::suite::stage::{SERVER, block_on, fresh_name, query, sql_client};
use crate::suite::tasks::Order;

/// Returns the settings of a session of venturi's, as a trigger has seen them.
fn session_of(options: PgConnectOptions, admin: &str) -> Result<String, Error> {
    let database = crate::database(&block_on(async { PgPool::connect_lazy_with(options) }))?;
    migrate(&database)?;
    let mut admin = sql_client(admin);
    query(&mut admin, SPY);
    Queue::connect(&database)?.enqueue(Order::plain())?;
    Ok(query(&mut admin, "DELETE FROM seen RETURNING session").concat())
}

const SPY: &str = "
    CREATE TABLE IF NOT EXISTS seen (session text);
    GRANT ALL ON seen TO PUBLIC;
    CREATE OR REPLACE FUNCTION spy() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO public.seen
      SELECT concat_ws('|', user, current_setting('application_name'), current_setting('shop.tag', true),
                       CASE WHEN inet_client_addr() IS NULL THEN 'socket' WHEN ssl THEN 'tls' ELSE 'plain' END,
                       client_dn)
      FROM pg_stat_ssl
      WHERE pid = pg_backend_pid();
      RETURN NULL;
    END $$;
    CREATE OR REPLACE TRIGGER spy AFTER INSERT ON venturi.live FOR EACH ROW EXECUTE FUNCTION spy()";

#[test]
fn login_options_and_sockets_of_the_pool_stay_as_they_are() {
    let (user, password, name) = ("ada@shop/#1", r"p@ss 'w\rd%20+&é", format!("{} ?#%41", fresh_name()));
    let mut admin = sql_client(&SERVER.url());
    query(&mut admin, &format!("CREATE ROLE \"{user}\" LOGIN PASSWORD $${password}$$"));
    query(&mut admin, &format!("CREATE DATABASE \"{name}\" OWNER \"{user}\""));
    let admin = format!("{} dbname='{name}'", words_of(&SERVER));
    let options = PgConnectOptions::new_without_pgpass().port(SERVER.port()).username(user).password(password);
    let options = options.database(&name).application_name("the shop").options([("shop.tag", "a'b")]);
    let folder = SERVER.folder().to_str().unwrap();
    for (options, way) in [
        (options.clone().host("127.0.0.1"), "plain"),
        (options.clone().host("127.0.0.1").ssl_mode(PgSslMode::Allow).ssl_root_cert("/nowhere"), "plain"),
        (options.clone().socket(folder), "socket"),
        (options.clone().host(folder), "socket"),
    ] {
        assert_eq!(session_of(options, &admin).unwrap(), format!("{user}|the shop|a'b|{way}"));
    }
    let refused = session_of(options.host("127.0.0.1").password("wrong"), &admin).unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Authentication);
}

fn words_of(server: &Cluster) -> String {
    let options: PgConnectOptions = server.url().parse().unwrap();
    format!("host='{}' port={} user={}", server.folder().display(), server.port(), options.get_username())
}

#[test]
fn the_server_is_checked_exactly_if_the_pool_checks_it() {
    let server = Cluster::start().unwrap();
    let [own, other] = [(); 2].map(|()| generate_simple_self_signed(["localhost".to_owned()]).unwrap());
    let options: PgConnectOptions = server.url().parse().unwrap();
    let with = |mode| options.clone().ssl_mode(mode);
    let way = |options| session_of(options, &server.url()).map(|it| it.rsplit('|').next().unwrap().to_owned());
    assert!(way(with(PgSslMode::Require)).is_err(), "this server has no TLS yet");

    server.present("own", &own.cert.pem(), &own.signing_key.serialize_pem()).unwrap();
    let file = std::env::temp_dir().join(format!("venturi root+{}.pem", std::process::id()));
    std::fs::write(&file, own.cert.pem()).unwrap();
    let with_link = format!("# From https://example.org/ca.pem\n{}", own.cert.pem());
    for (options, expected) in [
        (with(PgSslMode::Disable), Some("plain")),
        (with(PgSslMode::Prefer), Some("tls")),
        (with(PgSslMode::Require), Some("tls")),
        (with(PgSslMode::Require).ssl_root_cert_from_pem(other.cert.pem().into()), Some("tls")),
        (with(PgSslMode::VerifyCa).ssl_root_cert(&file), Some("tls")),
        (with(PgSslMode::VerifyCa).ssl_root_cert_from_pem(other.cert.pem().into()), None),
        (with(PgSslMode::VerifyFull).ssl_root_cert(&file), None),
        (with(PgSslMode::VerifyFull).host("localhost").ssl_root_cert_from_pem(own.cert.pem().into()), Some("tls")),
        (with(PgSslMode::VerifyCa).ssl_root_cert_from_pem(with_link.into()), Some("tls")),
        (with(PgSslMode::VerifyFull).host("localhost"), None),
    ] {
        let (case, found) = (format!("{:?} {expected:?}", options.get_ssl_mode()), way(options));
        assert_eq!(found.as_deref().ok(), expected, "{case}: {found:?}");
    }
    std::fs::remove_file(file).unwrap();

    server.write("clients.pem", &other.cert.pem()).unwrap();
    server.set("ssl_ca_file", "clients.pem").unwrap();
    let identified = with(PgSslMode::Require)
        .ssl_client_cert_from_pem(other.cert.pem())
        .ssl_client_key_from_pem(other.signing_key.serialize_pem());
    assert!(way(identified).unwrap().starts_with("/CN="));
}
