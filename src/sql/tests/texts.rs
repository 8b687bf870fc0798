//! That texts, files and parameters belong together.

use std::collections::BTreeSet;

use tokio_postgres::types::private::BytesMut;

use crate::job::submit::NewJob;

use super::*;
use crate::sql::citus::{HAS_CITUS, IS_COORDINATOR, IS_DISTRIBUTED, MAY_PASS_ON, MAY_WORK_HERE, TELL, TEXT_ON_NODE};
use crate::sql::search_path::FIND_SCHEMA;

#[test]
fn every_text_prepares_and_takes_the_parameters_that_its_command_encodes() {
    let mut db = Db::new();
    for command in samples().iter().flat_map(|it| it.commands()) {
        let name = command.text.name;
        let prepared =
            db.client.prepare(&db.texts.sql(command.text)).unwrap_or_else(|error| panic!("{name}: {error:?}"));
        assert_eq!(prepared.params().len(), command.params.len(), "{name}: the number of parameters");
        for (nth, (param, ty)) in command.params.iter().zip(prepared.params()).enumerate() {
            let refusal = param.to_sql_checked(ty, &mut BytesMut::new()).err();
            assert!(refusal.is_none(), "{name}: ${} is {ty}: {refusal:?}", nth + 1);
            // What it is sent as when nothing is prepared.
            assert_eq!(param.ty(), *ty, "{name}: ${}", nth + 1);
        }
    }
}

/// On Citus this shows that it can pass each of them on.
#[test]
fn every_statement_runs() {
    let mut db = Db::new();
    let mut refused = Vec::new();
    for statement in samples() {
        let names: Vec<&str> = statement.commands().iter().map(|command| command.text.name).collect();
        let Err(error) = try_ask(&mut db.client, &db.texts, &statement) else { continue };
        refused.push(format!("{names:?}: {}", error.as_db_error().map_or(error.to_string(), ToString::to_string)));
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

#[test]
fn each_text_has_its_file_and_each_file_a_text() {
    let files = sql_files();
    let is_of = |text: &str, file: &str| text == file || text.starts_with(&format!("{file}_"));
    for text in texts() {
        assert!(files.keys().any(|file| is_of(text.name, file)), "{text:?}");
    }
    for file in files.keys() {
        assert!(texts().any(|text| is_of(text.name, file)), "{file}");
    }
    let schema = schema_named("s");
    let by_name: BTreeMap<_, _> = texts().map(|text| (text.name, text.render(&schema))).collect();
    for Command { text, .. } in samples().iter().flat_map(|it| it.commands()) {
        assert!(text.render(&schema) == by_name[text.name], "two texts have the name {text:?}");
    }
}

#[test]
fn each_operation_and_each_text_has_a_sample() {
    let word = |text: &str| text.chars().take_while(|it| it.is_alphanumeric() || *it == '_').collect::<String>();
    let code: String = sources("rs").iter().map(|path| std::fs::read_to_string(path).unwrap()).collect();
    let behind = |marker| code.split(marker).skip(1).map(word).collect::<BTreeSet<_>>();
    let operations: BTreeSet<_> = samples().iter().map(|it| word(&format!("{it:?}"))).collect();
    // These belong to no operation. They are sent around others.
    let helpers =
        [HAS_CITUS, IS_COORDINATOR, IS_DISTRIBUTED, MAY_PASS_ON, MAY_WORK_HERE, TELL, TEXT_ON_NODE, FIND_SCHEMA];
    let sampled = &operations | &texts().chain(helpers).map(|text| text.name.to_owned()).collect();
    let defined: BTreeSet<_> =
        ["\nimpl Operation for ", "sql!(\"", "Text::new(\""].into_iter().flat_map(behind).collect();
    assert_eq!(&defined ^ &sampled, BTreeSet::new(), "add these to src/sql/tests/samples.rs");
}

#[test]
fn each_head_names_its_text_and_explains_every_parameter() {
    let schema = schema_named("s");
    for text in texts() {
        let (sql, name) = (text.render(&schema), text.name);
        let (head, body): (Vec<&str>, Vec<&str>) = sql.lines().partition(|line| line.trim_start().starts_with("--"));
        let (head, body) = (head.join("\n"), body.join("\n"));
        assert!(head.starts_with(&format!("-- {name}: ")), "{name}");
        for word in ["Rows", "Locks", "Index"] {
            assert!(head.contains(word), "{name}: {word}");
        }
        for nth in (1..20).filter(|nth| body.contains(&format!("${nth}::")) || body.contains(&format!("${nth})"))) {
            assert!(head.contains(&format!("${nth} ")), "{name}: ${nth}");
        }
        assert!(!body.contains('{') || body.contains("'{"), "{name}: every placeholder is filled");
        assert!(!body.trim_end().ends_with(';'), "{name}");
    }
}

#[test]
fn a_schema_is_spliced_in_once_and_quoted_wherever_it_stands() {
    let schema = schema_named(r#"a"b'c\d{schema}"#);
    let quoted = r#""a""b'c\d{schema}""#;
    assert_eq!(render("{schema}.t {other} {channel}", &schema), format!("{quoted}.t {{other}} {quoted}"));
    assert_eq!(render("E'{schema_in_text}.s'", &schema), r#"E'"a""b''c\\d{schema}".s'"#);
    assert_eq!(render("no placeholder } {", &schema), "no placeholder } {");
}

#[test]
fn the_session_settings_are_in_force_whatever_the_role_has_set() {
    let mut client = session();
    client.batch_execute(SESSION).unwrap();
    let mut setting =
        |name: &str| client.query_one("SELECT current_setting($1)", &[&name]).unwrap().get::<_, String>(0);
    for name in ["enable_seqscan", "enable_bitmapscan", "enable_hashjoin", "enable_mergejoin", "enable_memoize", "jit"]
    {
        assert_eq!(setting(name), "off", "{name}");
    }
    assert_eq!(setting("plan_cache_mode"), "force_generic_plan");
    assert_eq!(setting("statement_timeout"), "10s");
    assert_eq!(setting("lock_timeout"), "5s");
    assert_eq!(setting("idle_in_transaction_session_timeout"), "1min");
    assert_eq!(setting("idle_session_timeout"), "0");
    assert_eq!(setting("default_transaction_isolation"), "read committed");
    assert_eq!(setting("transaction_read_only"), "off");
    assert_eq!(setting("search_path"), "pg_catalog");
    assert_eq!(setting("quote_all_identifiers"), "off");
}

#[test]
fn a_transaction_over_a_pooler_has_the_settings_of_a_session_and_takes_them_with_it() {
    let names: Vec<&str> = SESSION.lines().filter_map(|line| line.split(' ').nth(1)).collect();
    let settings = |client: &mut Client| -> Vec<String> {
        let row = |name: &&str| client.query_one("SELECT current_setting($1)", &[name]).unwrap().get(0);
        names.iter().map(row).collect()
    };
    let mut own = session();
    own.batch_execute(SESSION).unwrap();
    let mut lent = Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap();
    let database = crate::connection::database::Database::new("host=localhost").unwrap();
    lent.batch_execute("SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY, ISOLATION LEVEL SERIALIZABLE").unwrap();
    let before = settings(&mut lent);
    lent.batch_execute(database.begin(crate::connection::pooler::Route::Pooler)).unwrap();
    assert_eq!(settings(&mut lent), settings(&mut own));
    let now = "SELECT current_setting('transaction_isolation') || ' ' || current_setting('transaction_read_only')";
    assert_eq!(lent.query_one(now, &[]).unwrap().get::<_, String>(0), "read committed off");
    lent.batch_execute("COMMIT").unwrap();
    lent.batch_execute(&trial(false)).unwrap();
    assert_eq!(settings(&mut lent), before);
}

#[test]
fn a_timeout_for_transactions_is_lifted() {
    let mut client = session();
    // PostgreSQL has it since 17. Before that, a setting of our own stands in for it.
    let exists = "SELECT current_setting('transaction_timeout', true) IS NOT NULL";
    let exists: bool = client.query_one(exists, &[]).unwrap().get(0);
    let name = if exists { "transaction_timeout" } else { "test.transaction_timeout" };
    let mut timeout_after = |sql: &str| -> String {
        client.batch_execute(&sql.replace("'transaction_timeout'", &format!("'{name}'"))).unwrap();
        client.query_one("SELECT current_setting($1)", &[&name]).unwrap().get(0)
    };
    assert_eq!(timeout_after(&format!("SET {name} = '1h'")), "1h");
    let database = crate::connection::database::Database::new("host=localhost").unwrap();
    for database in [database.clone(), database.for_reading()] {
        assert_eq!(timeout_after(database.begin(crate::connection::pooler::Route::Pooler)), "0");
        assert_eq!(timeout_after("COMMIT"), "1h");
    }
    assert_eq!(timeout_after(settings()), "0");
}

#[test]
fn absurd_seconds_are_brought_into_range() {
    let mut db = Db::new();
    let claim = Claim { leases: vec![f64::INFINITY, f64::NAN], ..claim(ME) };
    assert!(db.claim(claim).jobs.is_empty());
    let id = db.enqueue(vec![NewJob { delay: f64::MAX, ..job("a") }])[0];
    assert!(db.job(id).due_in > 99.0 * 365.0 * 86_400.0);
}

#[test]
fn a_reply_that_does_not_fit_its_statement_is_an_error() {
    let mut db = Db::new();
    assert!(CheckVersion.read_all(&[]).is_err());
    assert!(settlement(ME, Vec::new()).read_all(&[Vec::new(), Vec::new()]).is_err());
    let rows = db.rows("SELECT 1 AS version");
    let error = CheckVersion.read_all(&[ReadRow::all(rows)]).unwrap_err().to_string();
    assert!(error.contains("compatible_from"), "{error}");
    assert!(enqueue(vec![job("a")]).read_all(&[Vec::new()]).is_err());
}
