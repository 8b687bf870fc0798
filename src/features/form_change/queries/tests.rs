//! The lease of a change.

use std::time::Duration;

use crate::sql::tests::*;

fn hold(holder: i64) -> ChangeLease {
    ChangeLease { token: "a1".into(), holder, lease: Duration::from_secs(3_600) }
}

fn save(holder: i64, progress: Option<&str>, is_last: bool) -> SaveChange {
    SaveChange { hold: hold(holder), progress: progress.map(str::to_owned), is_last }
}

fn stored(db: &mut Db) -> (String, bool) {
    let change = db.ask(ReadChange("a".into())).unwrap();
    (change.progress, change.is_held)
}

#[test]
fn a_change_has_one_holder_and_an_earlier_one_stores_nothing() {
    let mut db = Db::new();
    let begin = |holder| BeginChange { hold: hold(holder), progress: "none".into() };
    assert_eq!([db.ask(begin(1)), db.ask(begin(2))], [true, false]);
    assert!(db.ask(save(1, Some("half"), false)) && db.ask(save(1, None, false)));
    assert_eq!(db.ask(ResumeChange(hold(2))), None);

    db.run("UPDATE {schema}.form_token SET held_until = now()");
    assert_eq!(stored(&mut db), ("half".into(), false));
    assert_eq!(db.ask(ResumeChange(hold(2))), Some("half".into()));
    assert!(!db.ask(save(1, Some("late"), true)));
    assert_eq!(stored(&mut db), ("half".into(), true));

    db.ask(StopChange("a1".into()));
    assert!(!db.ask(save(2, None, false)));
    db.ask(save(2, Some("most"), true));
    db.ask(save(2, None, false));
    assert_eq!(stored(&mut db), ("most".into(), false));
    assert!(db.ask(ResumeChange(hold(3))).is_some() && db.ask(save(3, None, false)));
    assert!(db.ask(ReadChange("b".into())).is_none());
}
