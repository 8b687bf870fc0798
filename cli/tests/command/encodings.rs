//! Broken text in a payload is an error that names its place, and whole text is stored as it is.

use std::fs;

use crate::fixture::{Ended, Fixture};
use crate::input::encodings;

/// Enqueues a file as one payload, and then as lines.
fn enqueue(fixture: &Fixture, bytes: &[u8]) -> [Ended; 2] {
    let file = std::env::temp_dir().join(format!("{}-{}.text", fixture.schema, std::process::id()));
    fs::write(&file, bytes).expect("a file");
    let options = [format!("@{}", file.display()), format!("--lines={}", file.display())];
    let ends = options.map(|option| fixture.venturi(&["enqueue", "mail", &option]));
    fs::remove_file(file).expect("it is there");
    ends
}

#[test]
fn broken_text_is_refused_with_its_place() {
    let fixture = Fixture::new();
    for (bytes, says) in [
        (&b"\n\"J\xf6rg\"\n"[..], "not UTF-8 at byte 4"),
        (b"\xef\xbb\xbf\n\"J\xf6rg\"", "not UTF-8 at byte 7"),
        (b"\n1\xf0\x9f\xa6", "not UTF-8 at byte 3"),
        (b"\xff\xfe\n\0\"\0\x00\xdc\"\0", "not UTF-16LE at byte 7"),
        (b"\xfe\xff\0\n\0\"\xd8\x00\0\"", "not UTF-16BE at byte 7"),
        (b"\xff\xfe\n\x001\x002", "not UTF-16LE at byte 7"),
    ] {
        let [whole, lines] = enqueue(&fixture, bytes);
        assert!(whole.code == 2 && whole.err.contains(says), "{says}: {}", whole.err);
        assert!(lines.code == 2 && lines.err.contains(says) && lines.err.contains("line 2"), "{says}: {}", lines.err);
    }
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs"), 0);
}

#[test]
fn utf16_without_a_byte_order_mark_stores_nothing() {
    let fixture = Fixture::new();
    for bytes in [b"1\0\n\x002\0\n\0", b"\x001\0\n\x002\0\n"] {
        assert_eq!(enqueue(&fixture, bytes).map(|ended| ended.code), [2, 2]);
    }
    assert_eq!(fixture.value::<i64>("SELECT count(*) FROM {schema}.jobs"), 0);
}

#[test]
fn a_replacement_character_that_the_file_has_is_stored() {
    let fixture = Fixture::new();
    let text = "\"J\u{fffd}rg\"";
    for bytes in encodings(text).into_iter().chain([text.into()]) {
        assert_eq!(enqueue(&fixture, &bytes).map(|ended| ended.code), [0, 0]);
    }
    assert_eq!(fixture.value::<Vec<String>>("SELECT array_agg(payload::text) FROM {schema}.jobs"), [text; 8]);
}
