//! The meaning of strings and variables. `cli/tests/command/like_psql/` compares more of them with psql.

#[cfg(feature = "tls")]
use tokio_postgres::config::SslMode;

use crate::connection::server::DEFAULT_HOST;

use super::*;

fn in_environment(dsn: Option<&str>, variables: &[(&str, &str)]) -> Result<Database, Error> {
    Database::in_environment(dsn, Environment::new(variables.iter().map(|(name, value)| (name.into(), value.into()))))
}

#[test]
fn strings_that_the_client_reads_rightly_keep_their_meaning() {
    for dsn in [
        "postgres://ada:a/b+c=@db/app",
        "postgres://ada:12/b@db/app",
        "postgres://ada:a?b#c:d%zz%ff@db:1/a%20b?application_name=a+b&",
        "postgres://ada:a?user=b@db/app",
        "postgres://ada/x:secret@db/app",
        "postgres://ada:secret@db/a@b?application_name=c@d",
        "postgresql://[::1]:1,db2,[fe80::1]/app?load_balance_hosts=random&keepalives_retries=2",
        "postgres://ada@%2Frun%2F%ff:1",
        "  host=db\tport = 1 password=a\\ b\\  user='a\\'b' options='-c x=y' connect_timeout=-1\n",
        "hostaddr=::1,10.0.0.1 port=,1 password='\"'",
    ] {
        let theirs = Database::from_config(dsn.parse().unwrap()).unwrap();
        assert_eq!(database(dsn).config(), theirs.config(), "{dsn}");
    }
}

#[test]
fn other_spellings_mean_the_same_as_those_of_libpq() {
    for (dsn, same) in [
        ("postgres://db:1/app?user=a@b&password=c@d", "host=db port=1 dbname=app user=a@b password=c@d"),
        ("postgres://db/a@b", "host=db dbname=a@b"),
        ("postgres://db/app?host=a,b&port=1", "host=a,b port=1 dbname=app"),
        ("\u{feff}'postgres://db'\r\n", "host=db"),
        (
            "jdbc:postgresql://db/app?password=a+b&connectTimeout=3&ssl=false",
            "host=db dbname=app password='a b' connect_timeout=3",
        ),
        ("postgres://db?options=-cx%3D1&options[y]=a%20b", r"host=db options='-cx=1 -c y=a\\ b'"),
        ("postgres://a@db:5432/app?sslmode=prefer&statement-cache-capacity=100", "host=db user=a dbname=app"),
        ("postgres://db/app?workaround=supabase-pooler.vercel", "host=db dbname=app"),
        ("host=db fallback_application_name=x", "host=db application_name=x"),
        // Nothing connects here.
        ("postgres:///app", &format!("host={DEFAULT_HOST} dbname=app")),
        ("postgres://:1,db", &format!("host={DEFAULT_HOST},db port=1,5432")),
    ] {
        assert_eq!(database(dsn).config(), database(same).config(), "{dsn}");
    }
}

#[test]
fn the_environment_names_a_database_or_says_what_is_missing() {
    let text = |variables| in_environment(None, variables).unwrap_err().to_string();
    assert!(text(&[("PGUSER", "ada"), ("PGHOST", "")]).contains("DATABASE_URL is not set"));
    assert!(text(&[("DATABASE_URL", "  "), ("PGHOST", "db")]).contains("DATABASE_URL is empty"));
    assert!(text(&[("DATABASE_URL", LOCAL), ("PGPORT", "x")]).contains("variable PGPORT has an invalid value"));
    assert!(text(&[("DATABASE_URL", LOCAL), ("PGSSLCRL", "x")]).contains("PGSSLCRL has the option \"sslcrl\""));
    assert!(!text(&[("PGDATABASE", "postgres://ada:hunter2@db")]).contains("hunter2"));
    let found = in_environment(None, &[("DATABASE_URL", LOCAL), ("PGPORT", "1"), ("PGUSER", "x"), ("PGSSLMODE", "")]);
    assert_eq!(found.unwrap().config(), database("postgres://worker@localhost:1/app").config());
    assert!(in_environment(Some(""), &[]).unwrap_err().to_string().contains("no host is named"));
    assert!(refusal("service=jobs").contains("Database::from_env_with"));
}

#[test]
#[cfg(unix)]
fn a_url_that_is_not_utf_8_is_refused() {
    use std::os::unix::ffi::OsStringExt;
    let environment = Environment::new([("DATABASE_URL".into(), std::ffi::OsString::from_vec(vec![0xff]))]);
    assert!(Database::in_environment(None, environment).unwrap_err().to_string().contains("not UTF-8"));
}

#[test]
#[cfg(feature = "tls")]
fn the_connection_that_listens_has_the_same_environment_but_no_weaker_tls() {
    let variables = [("PGUSER", "ada"), ("PGSSLMODE", "disable")];
    let main = in_environment(Some("host=pooler sslmode=verify-ca sslrootcert=ca passfile=pw"), &variables).unwrap();
    let watched = main.listen_on("host=db").unwrap().watched();
    assert_eq!((watched.config().get_user(), watched.ssl_modes(0)), (Some("ada"), (SslMode::Require, None)));
    assert_eq!(watched.certificate_check(), crate::connection::certificates::Check::Authority);
    assert!(watched.server().tls.roots.are_chosen() && watched.server().password_file == Some("pw".into()));
}

#[test]
#[cfg(feature = "tls")]
fn the_connection_that_listens_makes_the_checks_that_its_string_or_service_asks_for() {
    use crate::connection::certificates::{Check, Pem, Roots};
    let file = std::env::temp_dir().join(format!("venturi_services_{}", std::process::id()));
    std::fs::write(&file, "[direct]\nhost=db\nsslmode=verify-full\nsslrootcert=own").unwrap();
    let watched = |main, direct| {
        let main = in_environment(Some(main), &[("PGSERVICEFILE", file.to_str().unwrap())]);
        main.unwrap().listen_on(direct).unwrap().watched()
    };
    let direct = ["host=db", "host=db sslrootcert=own", "host=db sslrootcert=system", "service=direct"];
    let checks = direct.map(|direct| watched("host=pooler sslmode=no-verify", direct).certificate_check());
    let of_service = watched("host=pooler sslmode=require sslrootcert=ca", "service=direct");
    std::fs::remove_file(file).unwrap();
    assert_eq!(checks, [Check::Nothing, Check::Usual, Check::Usual, Check::Full]);
    assert!(matches!(&of_service.server().tls.roots, Roots::Chosen(Pem::File(path)) if path.ends_with("own")));
}

#[test]
#[cfg(feature = "tls")]
fn a_certificate_in_the_string_may_have_a_comment_with_a_link() {
    let pem = "# From https://example.org/ca?password=none\n-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----";
    for option in ["sslrootcert", "sslcert", "sslkey"] {
        let shown = format!("{:?}", database(&format!("host=db {option}='{pem}'")));
        assert!(!shown.contains("example.org"), "{shown}");
        assert!(refusal(&format!("host=db {option}=postgres://ada:secret@db")).contains("another option or a URL"));
    }
}

#[test]
fn a_plain_string_takes_only_protection_from_the_environment() {
    let mode = |dsn: &str, variables: &[(&str, &str)]| {
        let mut options = Options::parse(dsn).unwrap();
        let environment = Environment::new(variables.iter().map(|(name, value)| (name.into(), value.into())));
        environment.protect(&mut options).unwrap();
        assert_eq!((options.bytes("port"), options.bytes("channel_binding")), (None, None));
        options.text("sslmode").unwrap().unwrap_or_default().to_owned()
    };
    assert_eq!(mode("host=db", &[("PGSSLMODE", "disable"), ("PGCHANNELBINDING", "disable"), ("PGPORT", "1")]), "");
    assert_eq!(mode("host=db", &[("PGSSLMODE", "verify-full")]), "verify-full");
    assert_eq!(mode("host=db", &[("PGSSLMODE", "require")]), "no-verify");
    assert_eq!(mode("host=db", &[("PGSSLMODE", "require"), ("PGSSLROOTCERT", "ca.pem")]), "require");
    assert_eq!(mode("host=db sslrootcert=ca.pem", &[("PGSSLMODE", "require")]), "require");
    assert_eq!(mode("host=db sslmode=require", &[("PGSSLMODE", "no-verify")]), "require");
}
