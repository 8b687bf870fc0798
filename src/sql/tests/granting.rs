//! What `grant_role` refuses, and what it leaves alone. `rights.rs` shows that its lists suffice.

use super::*;

/// The privileges on the schema and on all that is in it.
const PRIVILEGES: &str = "SELECT string_agg(acl, ' ' ORDER BY acl) FROM (
      SELECT relnamespace, relname::text || relacl::text FROM pg_class
      UNION ALL SELECT pronamespace, proname::text || proacl::text FROM pg_proc
      UNION ALL SELECT oid, nspacl::text FROM pg_namespace) objects (home, acl)
    WHERE home = '{schema}'::regnamespace";

/// A schema with the roles `app` and `admin`, which have no privileges. In SQL, `@` stands for the
/// start of their names.
struct Roles(Db);

impl Roles {
    fn new() -> Self {
        let mut this = Self(Db::new());
        this.run("CREATE ROLE @app; CREATE ROLE @admin");
        this
    }

    fn named(&self, sql: &str) -> String {
        self.0.render(&sql.replace('@', &format!("{}_", self.0.schema.as_str())))
    }

    fn run(&mut self, sql: &str) {
        self.0.client.batch_execute(&self.named(sql)).expect(sql);
    }

    fn is_true(&mut self, condition: &str) -> bool {
        self.0.value(&self.named(&format!("SELECT {condition}")))
    }

    fn privileges(&mut self) -> Option<String> {
        self.0.value(PRIVILEGES)
    }

    #[track_caller]
    fn assert_refuses(&mut self, arguments: &str, code: &str, cause: &str) {
        let call = self.named(&format!("SELECT {{schema}}.grant_role({arguments})"));
        let error = self.0.client.batch_execute(&call).expect_err(arguments);
        let error = error.as_db_error().unwrap();
        assert!(error.code().code() == code && error.message().contains(cause), "{arguments}: {error:?}");
    }
}

impl Drop for Roles {
    fn drop(&mut self) {
        let drop_all = self.named("RESET ROLE; DROP OWNED BY @app, @admin CASCADE; DROP ROLE @app, @admin");
        _ = self.0.client.batch_execute(&drop_all);
    }
}

#[test]
fn a_role_may_get_several_lists_and_a_second_grant_changes_nothing() {
    let mut db = Roles::new();
    let both = "SELECT {schema}.grant_role('producer', '@app');
        SELECT {schema}.grant_role(role => 'reader', grantee => '@app')";
    db.run(both);
    assert!(db.is_true("has_table_privilege('@app', '{schema}.live', 'INSERT')"));
    assert!(db.is_true("has_table_privilege('@app', '{schema}.schedule', 'SELECT')"));
    assert!(!db.is_true("has_table_privilege('@app', '{schema}.schedule', 'INSERT, SELECT WITH GRANT OPTION')"));
    let before = db.privileges();
    db.run(both);
    assert_eq!(db.privileges(), before);
}

#[test]
fn a_wrong_argument_of_a_grant_is_named() {
    let mut db = Roles::new();
    let own_schema = format!("'caller', '@app', '{}'", db.0.schema.as_str());
    let before = db.privileges();
    for (arguments, code, cause) in [
        ("'admin', '@app'", "22023", "'admin' is no kind of role; choose one of producer, worker"),
        ("NULL, '@app'", "22023", "NULL is no kind of role"),
        ("'worker', 'no body'", "42704", "no role 'no body'"),
        ("'worker', 'public'", "42704", "no role 'public'"),
        ("'worker', NULL", "42704", "no role NULL"),
        ("'caller', '@app'", "22023", "a caller needs `wrappers`"),
        ("'worker', '@app', 'api'", "22023", "only a caller"),
        ("'caller', '@app', 'no where'", "22023", "no schema 'no where'"),
        ("'caller', '@app', 'public'", "22023", "a schema of their own"),
        ("'caller', '@app', 'pg_catalog'", "22023", "a schema of their own"),
        (&own_schema, "22023", "a schema of their own"),
    ] {
        db.assert_refuses(arguments, code, cause);
    }
    assert_eq!(db.privileges(), before);
}

#[test]
fn a_role_passes_on_only_what_it_may_grant() {
    let mut db = Roles::new();
    db.run("SELECT {schema}.grant_role('reader', '@admin')");
    let before = db.privileges();
    db.run("SET ROLE @admin");
    db.assert_refuses("'reader', '@app'", "42501", "may not grant USAGE on the schema");
    db.assert_refuses("'worker', '@admin'", "42501", "may not grant USAGE on the sequence");
    db.assert_refuses("'reader', '@admin'", "42501", "may not grant SELECT on the table");
    assert_eq!(db.privileges(), before);

    // As for an owner of the tables who does not own their schema.
    db.run("RESET ROLE; GRANT SELECT ON ALL TABLES IN SCHEMA {schema} TO @admin WITH GRANT OPTION");
    db.run("GRANT USAGE ON SCHEMA {schema} TO @app; SET ROLE @admin");
    db.run("SELECT {schema}.grant_role('reader', '@app')");
    assert!(db.is_true("has_table_privilege('@app', '{schema}.jobs', 'SELECT')"));
    db.assert_refuses("'producer', '@app'", "42501", "may not grant");
}

#[test]
fn a_role_gets_each_function_that_is_not_public_but_no_trigger_and_no_wrapper_of_others() {
    let mut db = Roles::new();
    db.run(
        "CREATE FUNCTION {schema}.pay_out() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1';
         REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {schema} FROM PUBLIC;
         SELECT {schema}.grant_role('worker', '@app')",
    );
    let odd = db.named(
        "SELECT array_agg(proname::text) FROM pg_proc WHERE pronamespace = '{schema}'::regnamespace
         AND has_function_privilege('@app', oid, 'EXECUTE') = (prorettype = 'trigger'::regtype)",
    );
    assert_eq!(db.0.value::<Vec<String>>(&odd), ["pay_out"], "`definers` in roles.sql has to name each of ours");
}

#[test]
fn a_caller_also_gets_the_procedures_among_its_wrappers() {
    let mut db = Roles::new();
    db.run(
        "CREATE SCHEMA @api AUTHORIZATION @admin;
         CREATE PROCEDURE @api.order_mail() LANGUAGE sql AS 'SELECT 1';
         REVOKE EXECUTE ON PROCEDURE @api.order_mail FROM PUBLIC;
         SELECT {schema}.grant_role('caller', '@app', '@api')",
    );
    assert!(db.is_true("has_function_privilege('@app', '@api.order_mail()', 'EXECUTE')"));
}

#[test]
fn grants_at_the_same_time_go_one_after_the_other() {
    let mut db = Roles::new();
    let second = db.named("SELECT {schema}.grant_role('worker', '@admin')");
    let mut other = session();
    let pid: i32 = other.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
    db.run("BEGIN; SELECT {schema}.grant_role('worker', '@app')");
    let waiting = std::thread::spawn(move || other.batch_execute(&second));
    test_support::wait::until("the second grant waits", || db.is_true(&format!("pg_blocking_pids({pid}) <> '{{}}'")));
    db.run("COMMIT");
    waiting.join().unwrap().unwrap();
}
