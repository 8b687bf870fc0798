//! Values mean the same in the text form as in the binary one, whatever the session has set.

use std::time::{Duration, UNIX_EPOCH};

use serde_json::value::RawValue;
use tokio_postgres::types::{Json as AsJson, Type};

use super::*;
use crate::sql::client::Statement as ForClient;
use crate::sql::rows::{get, json};
use crate::sql::text_form::with_null_elements;

const ODD_SETTINGS: &str = "SET DateStyle = 'German, YMD'; SET TimeZone = 'Asia/Kathmandu'; SET extra_float_digits = -10; \
                            SET bytea_output = escape; SET array_nulls = off";

#[test]
fn each_parameter_reaches_the_server_unchanged() {
    let mut client = session();
    client.batch_execute(ODD_SETTINGS).unwrap();
    client.batch_execute(test_support::NONSTANDARD_STRINGS).unwrap();
    let texts = ["", "NULL", " a ", "\"", "\\", "\\\"", "{a,b}", "a\nb", "'", "$1", "🦀"];
    let micros = [0, 1, 946_684_799_999_999, 946_684_800_000_001, 253_402_300_799_999_999];
    let times = micros
        .map(|it| UNIX_EPOCH + Duration::from_micros(it))
        .into_iter()
        .chain([UNIX_EPOCH - Duration::from_secs(1 << 37)]);
    let raw = RawValue::from_string(r#"{"a": "\u0000\\\"", "b": 1e400}"#.into()).unwrap();
    let params = [
        param(texts.map(Some).into_iter().chain([None]).collect::<Vec<_>>()),
        param("a\\\"b"),
        param(None::<i64>),
        param(vec![i64::MIN, i64::MAX]),
        param(vec![true, false]),
        param(vec![0.1, -0.0, f64::MIN_POSITIVE, f64::MAX, f64::INFINITY]),
        param(times.map(Stamp::from).chain([Stamp::INFINITY]).collect::<Vec<_>>()),
        param(vec![Some(AsJson(&*raw)), None]),
    ];
    for param in &params {
        let name = param.ty().name().to_owned();
        let cast = name.strip_prefix('_').map_or(name.clone(), |element| format!("{element}[]"));
        let sql = with_null_elements(&format!("SELECT record_send(ROW($1)), record_send(ROW($2::{cast}))"));
        let row = client.query_typed_one(&sql, &[(param.as_sql(), param.ty()), (&param.text(), Type::TEXT)]).unwrap();
        assert_eq!(row.get::<_, Vec<u8>>(0), row.get::<_, Vec<u8>>(1), "{param:?}");
    }
}

#[test]
fn each_column_comes_back_unchanged() {
    const TEXT: Text = Text::new("columns", || {
        "-- a comment\nSELECT n, 0.1::float8 / 3 AS part, 'null'::json AS stored, NULL::json AS missing, 'é'::text AS name, \
         '1970-01-01 00:00:01.000002+00'::timestamptz AS at FROM generate_series(3, 1, -1) n -- another"
            .to_owned()
    });
    let mut client = session();
    client.batch_execute(ODD_SETTINGS).unwrap();
    client.batch_execute(test_support::NONSTANDARD_STRINGS).unwrap();
    let texts = Texts::new(&schema_named("s"));
    let statement = ForClient::typed(&texts, TEXT, Vec::new());
    let values: Vec<String> = client.query(&statement.sql(), &[]).unwrap().iter().map(|row| row.get("value")).collect();
    let rows = statement.read(values.iter().cloned().collect()).unwrap();
    assert_eq!(rows.iter().map(|row| get(row, "n").unwrap()).collect::<Vec<i32>>(), [3, 2, 1]);
    let row = &rows[0];
    assert_eq!((get(row, "part"), get(row, "name")), (Ok(0.1 / 3.0), Ok("é")));
    assert_eq!(get(row, "at"), Ok(UNIX_EPOCH + Duration::from_micros(1_000_002)));
    assert_eq!(json(row, "stored").unwrap().unwrap().get(), "null");
    assert!(json(row, "missing").unwrap().is_none());
    assert!(get::<i64>(row, "n").is_err() && get::<i32>(row, "other").is_err());

    let (names, first) = (values[0].clone(), &values[1]);
    for broken in [&first[..first.len() - 2], "xy", "é", "", "ffffffff", &names] {
        assert!(statement.read([names.clone(), broken.to_owned()].into_iter().collect()).is_err(), "{broken}");
    }
}

#[test]
fn each_statement_for_a_transaction_of_the_applications_has_a_text_form() {
    let mut db = Db::new();
    let names = "enqueue enqueue_keyed signal_inside steps check_claims store_step_inside find_steps complete";
    let samples = samples();
    for name in names.split(' ') {
        let command = samples.iter().flat_map(|it| it.commands()).find(|it| it.text.name == name).unwrap();
        let statement = ForClient::typed(&db.texts, command.text, command.params);
        let prepared = db.client.prepare_typed(&statement.sql(), &vec![Type::TEXT; statement.params().len()]).unwrap();
        let columns: Vec<_> = prepared.columns().iter().map(|it| (it.name(), it.type_())).collect();
        assert_eq!(
            (prepared.params().len(), columns),
            (statement.params().len(), vec![("value", &Type::TEXT)]),
            "{name}"
        );
    }
}

#[test]
fn each_usual_statement_of_a_transaction_is_one_plain_call_that_knows_the_columns_of_its_function() {
    let mut db = Db::new();
    let samples = samples();
    let enqueues = ["enqueue_one", "enqueue_keyed_one", "enqueue", "enqueue_keyed"];
    let others = ["complete", "store_step_inside", "find_steps", "signal_inside", "push_or_start"];
    for name in enqueues.into_iter().chain(others) {
        let sample = samples.iter().find(|it| it.commands()[0].text.name == name).unwrap();
        let command = sample.commands().remove(0);
        let typed = db.client.prepare(&db.texts.sql(command.text)).unwrap();
        let columns: Vec<&str> = typed.columns().iter().map(|it| it.name()).collect();
        assert_eq!(command.text.call_columns, Some(&columns[..]), "{name}");

        let statement = ForClient::typed(&db.texts, command.text, command.params);
        let values = statement.params();
        let params: Vec<_> = values.iter().map(|it| (it as _, Type::TEXT)).collect();
        let plan = db.client.query_typed(&format!("EXPLAIN (COSTS OFF) {}", statement.sql()), &params).unwrap();
        let plan: Vec<&str> = plan.iter().map(|line| line.get(0)).collect();
        assert!(plan.iter().all(|node| node.ends_with("Result") || node.ends_with("ProjectSet")), "{name}: {plan:?}");

        let values = db.client.query_typed(&statement.sql(), &params).unwrap();
        let rows = statement.read(values.iter().map(|row| row.get::<_, String>("value")).collect()).unwrap();
        if name.ends_with("_one") {
            let newest = db.render("SELECT max(id) FROM {schema}.live");
            assert_eq!(get(&rows[0], "id"), Ok(db.client.query_one(&newest, &[]).unwrap().get::<_, i64>(0)), "{name}");
        }
        sample.read(&[rows]).unwrap();
    }
}
