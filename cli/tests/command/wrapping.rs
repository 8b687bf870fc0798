//! Sentences on narrow terminals.

use unicode_width::UnicodeWidthStr;

use super::fixture::Fixture;
use super::tables::{at_width, crowded};

#[test]
fn sentences_are_wrapped_between_words() {
    let fixture = crowded();
    for arguments in [
        &["status"][..],
        &["doctor"],
        &["jobs", "search", "nothing_at_all"],
        &["jobs", "retry", "--all", "--status", "completed"],
        &["jobs", "list", "--status", "nonsense"],
    ] {
        let shown = at_width(&fixture, 70, arguments);
        let fits = |line: &str| line.width() <= 70 || line.split_whitespace().count() == 1;
        assert!(shown.lines().all(fits), "{arguments:?}: {shown}");
    }
    let arguments = ["jobs", "retry", "--all", "--status", "completed"];
    let (shown, piped) = (at_width(&fixture, 30, &arguments), fixture.venturi(&arguments).err);
    assert!(shown.split_whitespace().eq(piped.split_whitespace()), "{shown}");
    assert_eq!(piped.lines().count(), 1);
}

#[test]
fn a_command_and_a_payload_stay_on_one_line() {
    let fixture = Fixture::new();
    fixture.add_dead();
    let payload = format!("\"{}\"", "many words ".repeat(9));
    assert_eq!(fixture.venturi(&["enqueue", "mail", &payload]).code, 0);
    for (arguments, whole) in [
        (&["failures"][..], "venturi jobs retry --all --kind KIND --error"),
        (&["jobs", "delete", "8"], "`venturi jobs cancel 8`"),
        (&["jobs", "show", "8"], &payload),
    ] {
        let shown = at_width(&fixture, 40, arguments);
        assert!(shown.contains(whole), "{shown}");
    }
}
