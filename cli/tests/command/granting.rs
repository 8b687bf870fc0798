//! `venturi grant`.

use serde_json::json;

use super::fixture::Fixture;

/// A role without privileges, as long as this value lives.
struct Role<'a> {
    fixture: &'a Fixture,
    name: String,
}

impl<'a> Role<'a> {
    fn new(fixture: &'a Fixture, name: &str) -> Self {
        let this = Self { fixture, name: format!("{name}_{}", std::process::id()) };
        fixture.run(&format!("CREATE ROLE {}", this.quoted()));
        this
    }

    fn quoted(&self) -> String {
        format!("\"{}\"", self.name.replace('"', "\"\""))
    }

    fn run(&self, sql: &str) {
        self.fixture.run(&format!("SET ROLE {}; {sql}", self.quoted()));
    }

    /// Only for a name that needs no escape.
    fn url(&self) -> String {
        let joint = if self.fixture.url.contains('?') { '&' } else { '?' };
        format!("{}{joint}options=-c%20role%3D{}", self.fixture.url, self.name)
    }
}

impl Drop for Role<'_> {
    fn drop(&mut self) {
        self.fixture.run(&format!("DROP OWNED BY {0}; DROP ROLE {0}", self.quoted()));
    }
}

#[test]
fn a_role_works_after_the_command_that_its_error_names() {
    let fixture = Fixture::named("granted");
    let app = Role::new(&fixture, "granted_app");
    let refused = fixture.venturi_at(&app.url(), &["enqueue", "mail"]);
    assert!(refused.code == 1 && refused.err.contains("`venturi grant`"), "{}", refused.err);

    let grant = ["grant", "producer", "reader", "--to", &app.name];
    assert_eq!(fixture.venturi(&grant).out, format!("granted to {}: producer, reader\n", app.name));
    let again = fixture.venturi(&[&grant[..], &["--json"]].concat());
    assert_eq!(again.json(), json!({ "roles": ["producer", "reader"], "to": app.name }));
    for command in [&["enqueue", "mail"][..], &["status"]] {
        let done = fixture.venturi_at(&app.url(), command);
        assert_eq!(done.code, 0, "{}", done.err);
    }
}

#[test]
fn the_names_in_a_grant_may_have_any_spelling() {
    test_support::not_on_citus!("it does not quote the name of a schema in each command");
    let fixture = Fixture::named("Ü \"a\".b' %s \\");
    let app = Role::new(&fixture, "App \"one\"; it's %I \\");
    let wrappers = format!("Mail 'API' {}", std::process::id());
    fixture.run(&format!(
        "CREATE SCHEMA \"{wrappers}\"; CREATE FUNCTION \"{wrappers}\".\"Mail It\"() RETURNS bigint
         SECURITY DEFINER RETURN {{schema}}.enqueue('mail');
         REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {{schema}}, \"{wrappers}\" FROM PUBLIC"
    ));
    assert_eq!(fixture.venturi(&["grant", "caller", "--to", &app.name, "--wrappers", &wrappers]).err, "");
    app.run(&format!("SELECT \"{wrappers}\".\"Mail It\"()"));
    assert_eq!(fixture.venturi(&["grant", "producer", "--to", &app.name]).err, "");
    app.run("SELECT {schema}.enqueue('mail')");
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs"), 2);
    fixture.run(&format!("DROP SCHEMA \"{wrappers}\" CASCADE"));
}

#[test]
fn a_grant_that_fails_names_its_cause_and_changes_nothing() {
    let fixture = Fixture::empty("ungranted");
    let app = Role::new(&fixture, "ungranted_app");
    let assert_fails = |url: &str, roles: &[&str], to: &str, code, cause: &str| {
        let ended = fixture.venturi_at(url, &[&["grant", "--to", to], roles].concat());
        assert!(ended.code == code && ended.err.contains(cause), "{roles:?}: {} {}", ended.code, ended.err);
    };
    assert_fails(&fixture.url, &["worker"], &app.name, 1, "run `migrate`");
    assert_eq!(fixture.venturi(&["migrate"]).code, 0);
    assert_fails(&fixture.url, &["admin"], &app.name, 2, "producer, worker, reader, operator, caller");
    assert_fails(&fixture.url, &["worker"], "no body", 2, "no role 'no body'");
    assert_fails(&fixture.url, &["reader", "caller"], &app.name, 2, "a caller needs --wrappers");
    assert_fails(&app.url(), &["reader"], &app.name, 1, "permission denied for schema");

    assert_eq!(fixture.venturi(&["grant", "reader", "--to", &app.name]).code, 0);
    assert_fails(&app.url(), &["worker"], &app.name, 1, "may not grant");
    fixture.run("DROP FUNCTION {schema}.grant_role");
    assert_fails(&fixture.url, &["worker"], &app.name, 1, "run `migrate` first");
}
