use std::time::UNIX_EPOCH;

use super::*;
use crate::features::schedule::queries::declared::FleetState;

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

fn declaration(name: &str) -> Declaration {
    let text = r#"["report","@daily","UTC","once",true,1,null,null,null,"null"]"#;
    Declaration { name: name.to_owned(), definition: Definition::parse(text).unwrap(), text: text.into(), revision: 1 }
}

fn row(name: &str) -> Stored {
    let Declaration { name, definition, text, revision } = declaration(name);
    Stored {
        version: Version { name, counts_from: UNIX_EPOCH, declared: Some(text) },
        life: Life::Active,
        definition,
        kinds: words("report"),
        revision: Some(revision),
        hash: Some(1),
        replaced: None,
        declarer_kinds: Some(words("report mail")),
        is_made_by_hand: false,
        is_overdue: false,
        due_in: None,
    }
}

/// The plan of a worker with the first of these codes, each given by the names of its schedules.
fn planned(codes: &[&str], rows: Vec<Stored>, is_listed: bool) -> Plan {
    let peer = |names: &&str| Peer {
        kinds: words("report mail"),
        schedules: words(names).into_iter().map(|name| (name, 1)).collect(),
    };
    let names = BTreeSet::from_iter(words(codes[0]));
    let schedules = Vec::from_iter(names.iter().map(|name| declaration(name)));
    let (kinds, abandoned) = (&words("report mail"), &BTreeSet::new());
    let own = Own { schedules: &schedules, kinds, unseen: &names, confirmed: &names, abandoned };
    let state = FleetState { is_listed, ..FleetState::default() };
    plan(&own, &StoredSchedules { state, peers: codes.iter().map(peer).collect(), rows })
}

#[test]
fn a_worker_with_most_kinds_of_a_program_is_a_version_of_it() {
    for (declarer, kinds, expected) in [
        ("report", "report a b c", true),
        ("report mail", "report", true),
        ("report mail", "mail", true),
        ("report a b c", "a b new", true),
        ("report mail", "invoice", false),
        ("report mail", "invoice mail", false),
        ("report a b c", "report", false),
        ("report a b c", "a", false),
        ("clock", "report mail", false),
    ] {
        let row = Stored { declarer_kinds: Some(words(declarer)), ..row("s") };
        assert_eq!(is_same_program(&words(kinds), &row), expected, "{declarer}, then {kinds}");
    }
}

#[test]
fn of_two_names_that_two_versions_have_stored_at_once_one_gives_way() {
    let rows = || vec![row("a"), row("b")];
    assert_eq!(planned(&["a", "b"], rows(), true).steps, []);
    assert_eq!(planned(&["b", "a"], rows(), true).steps, [Step::End(row("b").version, Fate::Continued)]);
    assert_eq!(planned(&["b", "a b"], rows(), true).steps, [], "one version means both");
}

#[test]
fn a_worker_fires_the_former_name_while_that_is_declared() {
    let plan = planned(&["new", "old"], vec![row("old"), Stored { life: Life::Continued, ..row("new") }], true);
    assert_eq!((plan.steps, Vec::from_iter(plan.served)), (vec![], words("old")));
}

#[test]
fn only_one_of_two_new_names_continues_a_schedule() {
    let add = |name, waits| Step::Add { schedule: declaration(name), waits };
    let moved = Step::Continue { from: row("a").version, to: "b".into() };
    assert_eq!(planned(&["b c"], vec![row("a")], true).steps, [add("b", true), moved, add("c", false)]);
}

#[test]
fn a_worker_that_others_cannot_see_neither_retires_nor_revives() {
    assert_eq!(planned(&[""], vec![row("a")], false).steps, []);
    assert_eq!(planned(&["a"], vec![Stored { life: Life::Retired, ..row("a") }], false).steps, []);
}

#[test]
fn the_schedule_of_an_operator_keeps_its_name_against_code_with_another_kind() {
    let mut by_hand = Stored { kinds: words("other"), revision: None, hash: None, ..row("a") };
    (by_hand.version.declared, by_hand.definition.kind) = (None, "other".into());
    let plan = planned(&["a"], vec![by_hand], true);
    assert!(plan.steps.is_empty() && plan.problems[0].1.contains("the kind other"), "{plan:?}");
}

#[test]
fn a_new_name_is_not_added_before_the_server_knows_the_former_names_of_its_kind() {
    let mut old = Stored { kinds: words("former"), ..row("a") };
    old.definition.kind = "former".into();
    old.version.declared = Some(old.definition.text());
    assert_eq!(planned(&["b"], vec![old], false).steps, []);
}
