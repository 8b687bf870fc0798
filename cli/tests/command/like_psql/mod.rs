//! Gives psql and venturi the same strings, variables and files, and compares server, user, database and encryption.
//!
//! The server `a` has TLS, and `b` has none. Each call of `differs` is an intended difference, which
//! `docs/operate/connecting.md` lists.

mod bench;
mod certificates;

use std::io::Write;
use std::net::TcpListener;

use bench::{Bench, REFUSED};
use certificates::{
    Authority, as_authority, as_no_authority, constrained_to, expired, named, self_signed, with_dns_name,
};

const URL: &str = "postgres://ada:sesame@127.0.0.1:{a}/venturi";
/// The server `a` by a name. The address saves the look-up.
const NAMED: &str = "host=db.test hostaddr=127.0.0.1 port={a} user=ada password=sesame dbname=venturi";
const TLS: &str = "a ada venturi tls";
const PLAIN: &str = "a ada venturi plain";

/// The tests of strings and of TLS in the library cover the usual cases without psql.
mod repeats {
    use super::*;

    /// One test, because the cases share the servers and read their logs.
    #[test]
    fn venturi_connects_where_psql_does_except_for_the_listed_differences() {
        let mut bench = Bench::new();
        let parts = [
            strings,
            strings_of_other_clients,
            variables,
            password_files,
            services,
            modes,
            slow_handshake,
            authorities,
            client_certificates,
            log_in_methods,
            files_from_editors,
            revocation_list,
            server_certificates,
            names_in_certificates,
            signers,
            missing_algorithm,
        ];
        parts.iter().for_each(|part| part(&mut bench));
        bench.assert_all_is_as_wanted();
    }
}

#[test]
fn a_password_in_any_encoding_works_as_with_psql() {
    const ARRIVED: &str = "a ada venturi tls";
    const LOGIN: &str = "host=127.0.0.1 port={a} user=ada dbname=venturi";
    let mut it = Bench::new();
    it.a.admit("host all ada 127.0.0.1/32 md5").and_then(|()| it.a.set("password_encryption", "md5")).expect("a rule");
    // Latin-1, Shift JIS, UTF-8, and bytes that look like byte order marks.
    for password in [&b"caf\xe9"[..], b"\x82\xa0\x81", "café\u{fffd}".as_bytes(), b"\xff\xfea", b"\xef\xbb\xbfa"] {
        // Only a hash can bring such bytes into a database of UTF-8.
        let hex: String = password.iter().map(|byte| format!("{byte:02x}")).collect();
        let hash = it.a.psql(&format!("SELECT md5(decode('{hex}', 'hex') || 'ada'::bytea)")).expect("a hash");
        it.a.psql(&format!("ALTER ROLE ada PASSWORD 'md5{hash}'")).expect("a superuser");
        for comment in [&b""[..], b"# Z\xfcrich\r\n", b"\xef\xbb\xbf# Z\xfcrich\n"] {
            it.write_bytes("passwords", &[comment, b"*:*:*:ada:", password, b"\r\n"].concat());
            it.same(&format!("PGPASSFILE={{home}}/passwords | {LOGIN}"), ARRIVED);
            it.write_bytes("services", &[comment, b"[jobs]\npassword=", password].concat());
            it.same(&format!("PGSERVICEFILE={{home}}/services | {LOGIN} service=jobs"), ARRIVED);
        }
    }
    it.assert_all_is_as_wanted();
}

fn strings(it: &mut Bench) {
    it.same(URL, TLS);
    it.same("postgresql://ada:sesame@127.0.0.1:{b}", "b ada ada plain");
    it.same("postgres://odd:sesame%2F%3A%3F%25%5C%20+@127.0.0.1:{b}/ada", "b odd ada plain");
    it.same(r"host = 127.0.0.1 port={b} user='odd' password='sesame/:?%\\ +'dbname=ada", "b odd ada plain");
    it.same("postgres://127.0.0.1:{b}/ada?user=ada@corp&password=sesame", "b ada@corp ada plain");
    it.same("postgres://ada@{%socket}:{a}/venturi", PLAIN);
    it.same("postgres://ada:sesame@127.0.0.1:{b}/ada?host={socket}&port={a}&dbname=venturi", PLAIN);
    it.same("host=127.0.0.1 port={b} host={socket} port={a} user=ada password=sesame dbname=venturi", PLAIN);
    it.same("postgres:///ada?host={home},127.0.0.1&port={b}&user=ada&password=sesame", "b ada ada plain");
    it.same("host=127.0.0.1 port={b} user=ada password=sesame dbname=", "b ada ada plain");
    let both = "postgres://ada:sesame@127.0.0.1:{a},127.0.0.1:{b}";
    it.same(&format!("{both}/fenced?target_session_attrs=read-write"), "b ada fenced plain");
    let harmless = "keepalives_count=2&client_encoding=LATIN1&gssencmode=disable&target_session_attrs=primary&\
                    fallback_application_name=x&sslcompression=0&sslsni=0&krbsrvname=x";
    it.same(&format!("{URL}?{harmless}"), TLS);
    it.same_since(18, &format!("{URL}?max_protocol_version=latest"), TLS);
    it.same(&format!("{URL}?pool-size=5"), "refused: \"pool-size\"");
    it.same(&format!("{URL}?gssencmode=require"), "refused: \"gssencmode\"");
    it.same("host=127.0.0.1 port={b} user= password=sesame", "refused: \"user\"");
    // The server's refusal would quote these passwords.
    it.same("host={socket} port={a} user=ada options= password=sesame", "refused: \"options\"");
    it.same("postgres://ada:a@b/sesame@/venturi?host={socket}&port={a}", "refused: 3D000");
    it.a.psql("REVOKE SELECT ON pg_settings FROM PUBLIC").expect("a superuser");
    it.same(URL, TLS);
    it.with_flags(&["--pooled"], URL, TLS);
    // Jobs need a server that takes writes.
    it.differs(&format!("{both}/fenced"), "a ada fenced tls", "b ada fenced plain");
    // A password needs no percent-encoding, except for `@`.
    it.differs("postgres://slash:sesame/?%@127.0.0.1:{b}/ada", REFUSED, "b slash ada plain");
}

/// psql refuses all of these.
fn strings_of_other_clients(it: &mut Bench) {
    for text in [
        format!("{URL}?sslmode=prefer&statement-cache-capacity=100&options[work_mem]=8MB"),
        format!("{URL}?ssl-mode=verify-full&ssl-root-cert={{home}}/ca.pem"),
        format!("{URL}?sslmode=verify-full&sslrootcert=file%3A+{{home}}/ca.pem"),
        format!("{URL}?schema=public&connection_limit=5&pool_timeout=2&pgbouncer=true"),
        format!("{URL}?sslmode=require&sslaccept=accept_invalid_certs"),
        "jdbc:postgresql://127.0.0.1:{a}/venturi?user=ada&password=sesame&currentSchema=public&ApplicationName=y"
            .to_owned(),
        format!("\"{URL}?sslmode=prefer\""),
        format!("{URL}?sslmode=prefer\r\n"),
    ] {
        it.differs(&text, REFUSED, TLS);
    }
}

fn variables(it: &mut Bench) {
    let all = "PGHOST=127.0.0.1 PGPORT={a} PGUSER=ada PGPASSWORD=sesame PGDATABASE=venturi";
    it.same(&format!("{all} | "), TLS);
    it.with_flags(&[], &format!("{all} DATABASE_URL= | "), "refused: is empty");
    it.same(&format!("{all} PGSSLMODE=disable | postgres://"), PLAIN);
    it.same(&format!("{all} | port={{b}} user=ada@corp dbname=ada"), "b ada@corp ada plain");
    it.same(&format!("{all} | dbname=''"), "a ada ada tls");
    it.same("PGPORT={a} PGUSER=ada PGDATABASE=venturi | postgres://{%socket}", PLAIN);
    it.same(&format!("PGPASSWORD=wrong PGSSLMODE=verify-full | {URL}?sslmode=disable"), PLAIN);
    it.same(&format!("PGSSLMODE=verify-full | {URL}"), "refused: sslrootcert");
    it.same(&format!("PGSSLMODE=verify-full PGSSLROOTCERT={{home}}/ca.pem | {URL}"), TLS);
    it.same("PGREQUIRESSL=1 | postgres://ada:sesame@127.0.0.1:{b}", "refused: does not support TLS");
    it.same("PGCHANNELBINDING=require | postgres://ada:sesame@127.0.0.1:{b}", "refused: channel binding");
    it.same(&format!("PGSSLMODE=yes | {URL}"), "refused: PGSSLMODE");
    it.same(&format!("PGOPTIONS=--nonsense=1 | {URL}"), "refused: nonsense");
    // With an address, a folder as the host does not mean a socket.
    it.same(
        "PGHOSTADDR=127.0.0.1 | port={b} user=ada password=sesame sslmode=require",
        "refused: does not support TLS",
    );
}

fn password_files(it: &mut Bench) {
    let lines = "# a comment\n127.0.0.1:{a}:*:ada:wrong\r\n127.0.0.1:{b}:ada:ada:sesame\r\n\
                 db.test:*:*:*:sesame\n*:*:*:odd:sesame/\\:?%\\\\ +\n*:*:*:*:wrong";
    it.write("passwords", lines);
    it.same("PGPASSFILE={home}/passwords | postgres://ada@127.0.0.1:{b}", "b ada ada plain");
    it.same("postgres://odd@127.0.0.1:{b}/ada?passfile={home}/passwords", "b odd ada plain");
    it.same("postgres://ada@127.0.0.1:{b}", "refused: password");
    it.same("postgres://ada@127.0.0.1:{a}", "refused: {a}: invalid configuration: password missing; the password file");
    it.write(".pgpass", lines);
    it.same("postgres://ada@127.0.0.1:{a}", "refused: .pgpass");
    it.same("host=db.test hostaddr=127.0.0.1 port={a} user=ada dbname=venturi", TLS);
    it.same(URL, TLS);
    it.set_mode(".pgpass", 0o644);
    it.same("postgres://ada@127.0.0.1:{b}", "refused: chmod 600");
    it.remove(".pgpass");
}

fn services(it: &mut Bench) {
    let login = "host=127.0.0.1\nuser=ada\npassword=sesame";
    it.write(
        ".pg_service.conf",
        &format!("# ours\n[other]\nport={{a}}\n\n[jobs]\n{login}\nport={{b}}\n[last]\ndbname=x"),
    );
    it.write("etc/pg_service.conf", &format!("[shared]\n{login}\nport={{a}}\ndbname=venturi"));
    it.same("PGPORT={a} | service=jobs", "b ada ada plain");
    it.same("PGSERVICE=jobs | port={a} dbname=venturi", TLS);
    it.same("PGSERVICE=shared PGSYSCONFDIR={home}/etc | ", TLS);
    it.same("PGSERVICEFILE={home}/etc/pg_service.conf | service=shared", TLS);
    it.same(&format!("PGSYSCONFDIR={{home}}/etc | {URL}?service=missing"), "refused: .pg_service.conf");
}

fn modes(it: &mut Bench) {
    let of = |user: &str, mode: &str| format!("{URL}?user={user}&sslmode={mode}");
    it.same(&of("ada", "disable"), PLAIN);
    it.same(&of("ada", "allow"), PLAIN);
    it.same(&of("secure", "allow"), "a secure venturi tls");
    it.same(&of("secure", "prefer"), "a secure venturi tls");
    it.same(&of("secure", "disable"), "refused: sslmode=require");
    it.same(&of("plain", "prefer"), "a plain venturi plain");
    it.same(&format!("{URL}?channel_binding=require"), TLS);
    it.same("postgres://ada:sesame@127.0.0.1:{b}?ssl=true", "refused: does not support TLS");
    it.same("postgres://ada@{%socket}:{a}/venturi?sslmode=verify-full", PLAIN);
    // `require` verifies, and another mode does not.
    it.differs(&of("ada", "require"), TLS, "refused: sslmode=no-verify");
    it.differs(&of("ada", "no-verify"), REFUSED, TLS);
    it.differs("postgres://ada:sesame@127.0.0.1:{b}?sslmode=no-verify", REFUSED, "refused: does not support TLS");
    it.with_flags(&[], &of("ada", "require"), "refused: --ca-file");
    it.with_flags(&["--tls-no-verify"], &of("ada", "require"), TLS);
    it.with_flags(&["--tls-no-verify"], "postgres://ada:sesame@127.0.0.1:{b}", "refused: does not support TLS");
    it.with_flags(&["--tls"], &format!("PGSSLMODE=no-verify | {URL}"), "refused: --ca-file");
    it.with_flags(&[], &format!("{URL}?sslaccept=strict"), "refused: --ca-file");
    it.with_flags(&[], &format!("SSL_CERT_FILE={{home}}/ca.pem | {URL}?sslaccept=strict"), TLS);
}

/// The server agrees to TLS, and then says nothing. A second attempt would be named in the error.
fn slow_handshake(it: &mut Bench) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let server = std::thread::Builder::new().spawn(move || {
        let (mut client, _) = listener.accept()?;
        client.write_all(b"S")?;
        std::io::copy(&mut client, &mut std::io::sink())
    });
    server.expect("a thread");
    it.with_flags(&[], &format!("{URL}?port={port}&connect_timeout=1"), &format!("refused: {port}: no reply within"));
}

fn authorities(it: &mut Bench) {
    let with = |mode: &str, file: &str| format!("{NAMED} sslmode='{mode}' sslrootcert={{home}}/{file}.pem");
    let misnamed = |mode: &str| format!("{} host=ignored.test", with(mode, "ca"));
    it.same(&with("verify-full", "ca"), TLS);
    it.same(&with("require", "ca"), TLS);
    it.same(&with("verify-ca", "foreign"), "refused: BadSignature");
    it.same(&with("verify-full", "missing"), "refused: missing.pem");
    it.same(&misnamed("verify-ca"), TLS);
    it.same(&misnamed("verify-full"), "refused: sslmode=verify-ca");
    it.same(&format!("{} ssl_max_protocol_version=TLSv1.2", with("verify-full", "ca")), TLS);
    let platform = "SSL_CERT_FILE={home}/ca.pem";
    it.same_since(16, &format!("{platform} | {NAMED} sslrootcert=system sslmode=verify-full"), TLS);
    it.same(&format!("{NAMED} sslrootcert=system sslmode=verify-full"), "refused: BadSignature");
    it.same(&format!("{platform} | {NAMED} sslmode=require"), TLS);
    it.write(".postgresql/root.crt", &it.authority.pem());
    it.same(&format!("{NAMED} sslmode=verify-ca host=other.test"), TLS);
    it.remove(".postgresql/root.crt");
    // Without a file, the platform's authorities count. They sign for any customer, so the name is always checked.
    it.differs(&format!("{platform} | {NAMED} sslmode=verify-full"), REFUSED, TLS);
    it.same(&format!("{platform} | {NAMED} sslmode=verify-ca host=other.test"), "refused: other.test");
    // `require` checks the name.
    it.differs(&misnamed("require"), TLS, "refused: sslmode=verify-ca");
    // A certificate that is refused never leads to plain text.
    it.differs(&with("prefer", "foreign"), PLAIN, "refused: BadSignature");
    it.differs(&format!("PGSSLROOTCERT={{home}}/foreign.pem | {NAMED}"), PLAIN, TLS);
}

fn client_certificates(it: &mut Bench) {
    const CARD: &str = "a card venturi tls";
    let login = "host=127.0.0.1 port={a} user=card dbname=venturi sslmode=verify-full sslrootcert={home}/ca.pem";
    let (new, old) = (it.authority.sign(&named("card", &[])), it.authority.sign_version_1(&named("card", &[])));
    for (name, identity) in [("new", &new), ("old", &old), (".postgresql/postgresql", &new)] {
        it.write(&format!("{name}.crt"), &identity.certificate);
        it.write(&format!("{name}.key"), &identity.key);
    }
    it.same(login, CARD);
    it.remove(".postgresql/postgresql.crt");
    it.same(login, "refused: certificate");
    let files = |certificate: &str, key: &str| format!("{login} sslcert={{home}}/{certificate} sslkey={{home}}/{key}");
    it.same(&files("new.crt", "new.key"), CARD);
    it.same(&format!("PGSSLCERT={{home}}/old.crt PGSSLKEY={{home}}/old.key | {login}"), CARD);
    it.same(&files("new.crt", "old.key"), "refused: does not belong");
    it.same(&files("new.crt", "new.crt"), "refused: sslkey");
    // Users point this variable at nothing, to keep libpq out of the home folder.
    it.same(&format!("PGSSLCERT={{home}}/missing.crt | {URL}"), TLS);
    it.same(&format!("PGSSLCERT={{home}}/missing.crt | {login} user=ada password=sesame"), TLS);
    it.differs(&format!("{URL}?sslcert={{home}}/missing.crt"), TLS, "refused: missing.crt");
    // Containers mount keys with wider permissions.
    it.set_mode("new.key", 0o644);
    it.differs(&files("new.crt", "new.key"), REFUSED, CARD);
}

fn log_in_methods(it: &mut Bench) {
    for (mode, arrival) in [("prefer", TLS), ("disable", PLAIN)] {
        let url = format!("{URL}?sslmode={mode}&require_auth=scram-sha-256");
        it.same_since(16, &url, arrival);
        it.same(&format!("{url}&user=clear"), "refused: require_auth");
    }
    it.same("postgres://ada:sesame@127.0.0.1:{b}?require_auth=md5,password", "refused: require_auth");
    it.same("postgres://ada@{%socket}:{a}/venturi?require_auth=!none", "refused: require_auth");
    it.same_since(16, &format!("{URL}?require_auth=!md5,!none&user=clear"), "a clear venturi tls");
}

fn files_from_editors(it: &mut Bench) {
    let from_notepad = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let card = it.authority.sign(&named("card", &[]));
    it.write("notepad.pem", &from_notepad(&it.authority.pem()));
    it.write("notepad.crt", &from_notepad(&card.certificate));
    it.write("notepad.key", &from_notepad(&card.key));
    let files = "sslrootcert={home}/notepad.pem sslcert={home}/notepad.crt sslkey={home}/notepad.key";
    it.same(&format!("{NAMED} user=card sslmode=verify-full {files}"), "a card venturi tls");
    it.write("notepad.conf", &from_notepad("[jobs]\nhost = 127.0.0.1\nport = {b}\nuser = ada\n"));
    it.write("notepad.pass", &from_notepad("*:*:*:ada:sesame\n"));
    let variables = "PGSERVICEFILE={home}/notepad.conf PGPASSFILE={home}/notepad.pass";
    it.differs(&format!("{variables} | service=jobs"), REFUSED, "b ada ada plain");
}

/// psql skips a list that it can't read.
fn revocation_list(it: &mut Bench) {
    it.write(".postgresql/root.crl", "a list");
    it.differs(&format!("{NAMED} sslmode=verify-ca sslrootcert={{home}}/ca.pem"), TLS, "refused: root.crl");
    it.same(NAMED, TLS);
    it.remove(".postgresql/root.crl");
}

/// This part and those after it change the certificate of the server.
fn server_certificates(it: &mut Bench) {
    let with = |mode: &str, file: &str| format!("{NAMED} sslmode={mode} sslrootcert={{home}}/{file}.pem");
    it.present("nameless", &it.authority.sign(&named("project:instance", &[])));
    it.same(&with("verify-ca", "ca"), TLS);
    it.same(&with("verify-full", "ca"), "refused: sslmode=verify-ca");
    it.same(&format!("{} host=project:instance", with("verify-full", "ca")), TLS);
    it.same(&format!("{} host=project:other", with("verify-full", "ca")), "refused: sslmode=verify-ca");
    it.with_flags(&["--ca-file", "{home}/ca.pem"], &format!("{NAMED} sslmode=verify-ca"), TLS);

    it.present("numbered", &it.authority.sign(&named("db.test", &["127.0.0.1"])));
    it.same(&with("verify-full", "ca"), TLS);

    it.present("pinned", &self_signed(named("db.test", &[])));
    it.same(&with("verify-full", "pinned"), TLS);
    it.same(&format!("{} host=other.test", with("require", "pinned")), TLS);
    it.same(&format!("{} host=other.test", with("verify-full", "pinned")), "refused: sslmode=verify-ca");
    it.same(&with("verify-ca", "ca"), "refused: sslrootcert");
    it.with_flags(&["--ca-file", "{home}/pinned.pem"], URL, TLS);

    it.present("old", &it.authority.sign_version_1(&named("db.test", &[])));
    it.same(URL, TLS);
    it.same(&with("verify-full", "ca"), TLS);
    it.same(&format!("{} ssl_max_protocol_version=TLSv1.2", with("verify-full", "ca")), TLS);
    it.same(&format!("{} host=other.test", with("verify-full", "ca")), "refused: sslmode=verify-ca");
    it.same(&with("verify-ca", "foreign"), "refused: sslrootcert");

    it.present("old_expired", &it.authority.sign_version_1(&expired(named("db.test", &[]))));
    it.same(&with("verify-ca", "ca"), "refused: renew");
    it.present("pinned_expired", &self_signed(expired(named("db.test", &[]))));
    it.same(&with("verify-ca", "pinned_expired"), "refused: renew");
}

fn names_in_certificates(it: &mut Bench) {
    let to =
        |host: &str, file: &str| format!("{NAMED} host={host} sslmode=verify-full sslrootcert={{home}}/{file}.pem");
    it.present("dotted", &it.authority.sign(&with_dns_name(named("127.0.0.2", &["db.test."]), "127.0.0.1")));
    it.same(&to("db.test.", "ca"), TLS);
    it.same(&to("127.0.0.1", "ca"), TLS);
    it.same(&to("127.0.0.2", "ca"), TLS);
    it.differs(&to("db.test", "ca"), REFUSED, TLS);

    let constrained = Authority::of(constrained_to("elsewhere.test"));
    it.write("both.pem", &(constrained.pem() + &it.authority.pem()));
    let intermediate = it.authority.intermediate();
    it.present("common", &intermediate.sign(&as_no_authority(named("db.test", &[]))).with(&intermediate));
    it.same(&to("db.test", "both"), TLS);
    it.present("outside", &constrained.sign(&as_no_authority(named("db.test", &[]))));
    it.same(&to("db.test", "both"), "refused: name constraints");
}

fn signers(it: &mut Bench) {
    let with = |file: &str| format!("{NAMED} sslmode=verify-full sslrootcert={{home}}/{file}.pem");
    let server = named("db.test", &["db.test"]);
    for (name, params, words) in [
        ("stale", expired(as_authority(named("stale", &[]))), "expired on 2001-01-01"),
        ("neighbour", as_no_authority(named("neighbour", &["neighbour.test"])), "is no authority"),
    ] {
        let signer = Authority::of(params);
        it.write(&format!("{name}.pem"), &signer.pem());
        for (version, identity) in [(1, signer.sign_version_1(&server)), (3, signer.sign(&server))] {
            it.present(&format!("{name}_{version}"), &identity);
            it.same(&with(name), &format!("refused: {words}"));
        }
    }

    let intermediate = it.authority.intermediate();
    it.present("indirect", &intermediate.sign_version_1(&server).with(&intermediate));
    it.differs(&with("ca"), TLS, "refused: add the intermediate");
    it.write("chain.pem", &(it.authority.pem() + &intermediate.pem()));
    it.same(&with("chain"), TLS);

    it.present("marked", &it.authority.sign(&as_authority(server)));
    it.differs(&with("ca"), TLS, "refused: CA:FALSE");
}

/// The server takes only a curve that ring lacks.
fn missing_algorithm(it: &mut Bench) {
    it.a.set("ssl_ecdh_curve", "secp521r1").expect("a superuser");
    it.with_flags(&[], &format!("{URL}?sslmode=no-verify"), "refused: P-521");
    it.differs(URL, TLS, &format!("{PLAIN}: is not encrypted"));
}
