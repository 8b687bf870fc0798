//! Who gets into the dashboard of `venturi ui`.

use std::path::PathBuf;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::fixture::Fixture;
use crate::ui::Dashboard;

const HOST: &str = "host: localhost:7878";
const LOOPBACK: &str = "127.0.0.1:0";

/// What a visitor has done.
#[derive(Debug, PartialEq)]
enum Did {
    Nothing,
    Look,
    Change,
}

/// A schema with job 7, which is dead and has a payload.
fn with_a_dead_job() -> Fixture {
    let fixture = Fixture::new();
    fixture.add_dead();
    fixture.run(r#"UPDATE {schema}.finished SET payload = '"card 4242"'"#);
    fixture
}

/// Tries to read the payload, and to pause its kind.
fn visit(fixture: &Fixture, dashboard: &Dashboard, query: &str, headers: impl AsRef<[u8]>) -> Did {
    let headers = [HOST.as_bytes(), b"\r\naccept: text/html\r\n", headers.as_ref()].concat();
    let headers = headers.trim_ascii_end();
    let (_, page) = dashboard.send(&format!("GET /job?id=7&{query}"), headers, "");
    let (status, _) = dashboard.send(&format!("POST /kind?{query}"), headers, "kind=mail&to=pause");
    let has_paused = fixture.venturi(&["status", "--json"]).json().pointer("/kinds/0/paused") == Some(&true.into());
    assert_eq!(status.contains("303"), has_paused, "{status}");
    if has_paused {
        dashboard.send(&format!("POST /kind?{query}"), headers, "kind=mail&to=resume");
    }
    assert!(page.contains("card 4242") || !has_paused, "{page}");
    match (page.contains("card 4242"), has_paused) {
        (_, true) => Did::Change,
        (true, false) => Did::Look,
        (false, false) => Did::Nothing,
    }
}

/// The cookie of an answer, with its attributes.
fn cookie_of(answer: &str) -> Option<&str> {
    answer.lines().find_map(|line| line.strip_prefix("set-cookie: "))
}

fn password_file(fixture: &Fixture, bytes: &[u8]) -> PathBuf {
    let file = std::env::temp_dir().join(format!("{}-{}.password", fixture.schema, std::process::id()));
    std::fs::write(&file, bytes).expect("a file");
    file
}

fn with_password(fixture: &Fixture, password: &[u8], more: &[&str]) -> Dashboard {
    let file = password_file(fixture, password);
    let dashboard =
        Dashboard::start(fixture, LOOPBACK, &[&["--password-file", &file.to_string_lossy()], more].concat());
    std::fs::remove_file(file).expect("it is there");
    dashboard
}

fn basic(user_and_password: impl AsRef<[u8]>) -> String {
    format!("authorization: Basic {}", STANDARD.encode(user_and_password))
}

#[test]
fn by_default_only_the_printed_address_leads_in() {
    let fixture = with_a_dead_job();
    let [near, far] = [LOOPBACK, "0.0.0.0:0"].map(|listen| Dashboard::start(&fixture, listen, &[]));
    for (dashboard, other) in [(&near, &far), (&far, &near)] {
        let right = &dashboard.query;
        for wrong in ["", "secret", "secret=", &other.query, right.get(..20).unwrap_or_default(), &format!("{right}0")]
        {
            assert_eq!(visit(&fixture, dashboard, wrong, ""), Did::Nothing, "{wrong}");
        }
        assert_eq!(visit(&fixture, dashboard, "", "cookie: venturi-7878="), Did::Nothing);
        assert_eq!(visit(&fixture, dashboard, right, ""), Did::Change);
    }
    for page in ["", "overview", "jobs", "search?text=4242", "enqueue", "nowhere"] {
        let (status, answer) = near.send(&format!("GET /{page}"), HOST.as_bytes(), "");
        assert!(status.contains("403") && answer.contains("Open the address that"), "{page}: {status} {answer}");
        assert!(cookie_of(&answer).is_none() && !answer.contains(near.query.trim_start_matches("secret=")));
    }
}

#[test]
fn the_printed_address_leaves_a_cookie_for_the_other_pages() {
    let fixture = with_a_dead_job();
    let [first, second] = [LOOPBACK; 2].map(|listen| Dashboard::start(&fixture, listen, &[]));
    let (status, answer) = first.ask("GET /", HOST);
    assert!(status.contains("303") && answer.contains("location: overview\r\n"), "{status} {answer}");
    let (cookie, attributes) = cookie_of(&answer).and_then(|it| it.split_once("; ")).expect("a cookie");
    assert_eq!(attributes, "HttpOnly; SameSite=Lax");
    let among_others = [b"cookie: city=Z\xfcrich; ", cookie.as_bytes(), b"; name=J\xc3\xb6rg"].concat();
    assert_eq!(visit(&fixture, &first, "", &among_others), Did::Change);
    let from_elsewhere = format!("cookie: {cookie}\r\nsec-fetch-site: same-site");
    assert_eq!(visit(&fixture, &first, "", from_elsewhere), Did::Look);

    // After a restart, the browser has the old cookie and the new address.
    assert_eq!(visit(&fixture, &second, "", &among_others), Did::Nothing);
    assert_eq!(visit(&fixture, &second, &second.query, &among_others), Did::Change);

    let (_, answer) = second.ask("GET /", "host: localhost:7879");
    let (name, _) = cookie_of(&answer).and_then(|it| it.split_once('=')).expect("a cookie");
    assert!(!cookie.starts_with(name), "a dashboard on another port would replace {name}");
    assert_eq!(cookie_of(&first.ask("GET /", "host: other.example").1), None);
}

#[test]
fn the_secret_also_guards_each_of_several_schemas() {
    let (north, south) = (Fixture::new(), with_a_dead_job());
    let both = Fixture { url: north.url.clone(), schema: format!("{},{}", north.schema, south.schema) };
    let dashboard = Dashboard::start(&both, LOOPBACK, &[]);
    let (_, answer) = dashboard.ask("GET /", HOST);
    let cookie = cookie_of(&answer).and_then(|it| it.split(';').next()).expect("a cookie");
    for page in ["overview".to_owned(), format!("{}/job?id=7", south.schema)] {
        let status = |headers: &str| dashboard.send(&format!("GET /{page}"), headers.as_bytes(), "").0;
        assert!(status(HOST).contains("403"), "{page}");
        assert!(status(&format!("{HOST}\r\ncookie: {cookie}")).contains("200"), "{page}");
    }
}

#[test]
fn anyone_gets_in_if_that_is_asked_for() {
    let fixture = with_a_dead_job();
    let dashboard = Dashboard::start(&fixture, LOOPBACK, &["--allow-anyone"]);
    assert_eq!((&*dashboard.query, visit(&fixture, &dashboard, "", "")), ("", Did::Change));
}

#[test]
fn read_only_limits_each_way_in_and_admits_no_stranger() {
    let fixture = with_a_dead_job();
    let start = |more: &[&str]| Dashboard::start(&fixture, LOOPBACK, &[&["--read-only"], more].concat());
    for (dashboard, headers, stranger) in [
        (start(&[]), String::new(), Did::Nothing),
        (with_password(&fixture, b"sesame", &["--read-only"]), basic("ada:sesame"), Did::Nothing),
        (start(&["--user-header", "x-user"]), "x-user: ada".to_owned(), Did::Nothing),
        (start(&["--allow-anyone"]), String::new(), Did::Look),
    ] {
        assert_eq!(visit(&fixture, &dashboard, &dashboard.query, &headers), Did::Look, "{headers}");
        assert_eq!(visit(&fixture, &dashboard, "", ""), stranger, "{headers}");
    }
    let (status, page) = start(&["--hide-payloads"]).ask("GET /job?id=7", HOST);
    assert!(status.contains("200") && !page.contains("4242"), "{status} {page}");
}

#[test]
fn a_user_may_have_any_name() {
    let fixture = with_a_dead_job();
    let behind = Dashboard::start(&fixture, LOOPBACK, &["--user-header", "x-user"]);
    let locked = with_password(&fixture, "sésame\n".as_bytes(), &[]);
    for (name, shown) in [("Jörg".as_bytes(), "Jörg"), ("李雷".as_bytes(), "李雷"), (b"J\xf6rg", "J\u{fffd}rg")] {
        let by_proxy = [b"x-user: ", name].concat();
        let by_password = basic([name, ":sésame".as_bytes()].concat()).into_bytes();
        for (dashboard, header) in [(&behind, by_proxy), (&locked, by_password)] {
            assert_eq!(visit(&fixture, dashboard, "", &header), Did::Change, "{shown}");
            let (_, page) = dashboard.send("GET /overview", &[b"host: localhost\r\n", &*header].concat(), "");
            assert!(page.contains(&format!(r#"<span class="user">{shown}</span>"#)), "{page}");
        }
    }
    assert_eq!(visit(&fixture, &behind, "", "x-user: "), Did::Nothing);
    assert_eq!(visit(&fixture, &locked, "", basic("Jörg:sesame")), Did::Nothing);
}

/// The address is taken, so that a command that is wrongly accepted ends, too.
fn refusal(fixture: &Fixture, variables: &[(&str, &str)], more: &[&str]) -> String {
    let taken = std::net::TcpListener::bind(LOOPBACK).expect("a port");
    let mut command = fixture.command(&["ui", "--listen", &taken.local_addr().expect("an address").to_string()]);
    let refused = command.args(more).envs(variables.iter().copied()).output().expect("the binary runs");
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert_eq!(refused.status.code(), Some(2), "{more:?}: {said}");
    said
}

#[test]
fn a_password_is_never_ignored_for_another_way_in() {
    let fixture = Fixture::new();
    for other in ["--user-header=x-user", "--allow-anyone"] {
        assert!(refusal(&fixture, &[("VENTURI_UI_PASSWORD", "sesame")], &[other]).contains("VENTURI_UI_PASSWORD"));
        assert!(refusal(&fixture, &[], &[other, "--password-file=password.txt"]).contains("cannot be used with"));
    }
    assert!(refusal(&fixture, &[], &["--user-header=x-user", "--allow-anyone"]).contains("cannot be used with"));
}

#[test]
fn a_password_that_nobody_can_type_is_refused() {
    let fixture = Fixture::new();
    for (bytes, says) in [
        (&b"s\0e\0s\0"[..], "control character"),
        (b"sesame\nsecond line\n", "control character"),
        (b"s\xe9same", "not UTF-8 at byte 2"),
        (&[b'x'; 1_001], "1000 bytes"),
        (b" \r\n", "empty"),
    ] {
        let file = password_file(&fixture, bytes);
        let said = refusal(&fixture, &[], &["--password-file", &file.to_string_lossy()]);
        std::fs::remove_file(file).unwrap();
        assert!(said.contains(says), "{said}");
    }
}

#[test]
fn the_password_file_may_come_from_any_editor() {
    let fixture = with_a_dead_job();
    for bytes in crate::input::encodings("sésame\n") {
        assert_eq!(visit(&fixture, &with_password(&fixture, &bytes, &[]), "", basic("ada:sésame")), Did::Change);
    }
}
