//! That statements and functions have names for states, statuses and events.

use super::*;

/// The lines of all statements, parts and functions, without comments.
fn lines() -> Vec<String> {
    let mut all: Vec<String> = sources("sql").iter().map(|path| std::fs::read_to_string(path).unwrap()).collect();
    all.extend([migration::functions::definitions(), migration::functions::adjustments()]);
    all.iter()
        .flat_map(|sql| sql.lines())
        .filter(|line| !line.trim_start().starts_with("--"))
        .map(str::to_owned)
        .collect()
}

#[test]
fn a_name_becomes_its_number() {
    let template = "{state.ready_in_lane} {event.stale_recovered} '{{status.dead},{status.cancelled}}' {state.none}";
    assert_eq!(render(template, &schema_named("s")), "-1 9 '{4,5}' {state.none}");
}

/// The server would report a misspelt name in a function only when that function is called.
#[test]
fn each_name_is_known() {
    let schema = schema_named("s");
    let is_name = |it: &str| it.contains('.') && it.chars().all(|it| it.is_alphabetic() || "._".contains(it));
    for line in lines() {
        let rendered = render(&line, &schema);
        let mut left = rendered.split('{').skip(1).filter_map(|rest| rest.split_once('}'));
        assert!(!left.any(|(placeholder, _)| is_name(placeholder)), "code.rs or hints.rs lacks a name in: {line}");
    }
}

#[test]
fn no_state_status_or_event_is_compared_with_a_digit() {
    for line in lines() {
        let hints = [" + 0", " {hint.no_index}", " {hint.expression_index}", "(SELECT"];
        let plain = hints.iter().fold(line.clone(), |line, hint| line.replace(hint, ""));
        let words: Vec<&str> = plain.split([' ', '.', '(']).filter(|word| !word.is_empty()).collect();
        for window in words.windows(3) {
            let is_code = ["state", "status", "event", "outcome", "answer"].contains(&window[0]);
            let compares = ["=", "<>", "<", "<=", ">", ">=", "IN", "WHEN", "BETWEEN"].contains(&window[1]);
            let is_digit = window[2].starts_with(|it: char| it.is_ascii_digit() || it == '-');
            assert!(!(is_code && compares && is_digit), "use a name from src/sql/code.rs in: {line}");
        }
    }
}
