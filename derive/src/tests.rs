use super::*;

/// The text that the error marks, and what it says.
fn mistake(source: &str) -> (String, String) {
    let error = implement(source.parse().unwrap()).unwrap_err();
    (error.span().source_text().unwrap(), error.to_string())
}

#[test]
fn each_mistake_in_a_limit_is_marked_and_explained() {
    for (options, marked, says) in [
        ("ordered", "ordered", "name the lane"),
        ("in_all = 9, per_lane = 3", "per_lane", "name the lane"),
        (r#"rate_per_lane = "1/s""#, "rate_per_lane", "name the lane"),
        ("lane = 1, ordered = true", "ordered", "without a value"),
        (r#"rate = "10/s""#, "rate", "write rate_in_all"),
        ("concurrency = 3", "concurrency", "write in_all = 3"),
        ("rate_in_all = 10", "10", "such as \"10/s\""),
        (r#"rate_in_all = "10""#, r#""10""#, "such as \"10/s\""),
        (r#"rate_in_all = "many/s""#, r#""many/s""#, "such as \"10/s\""),
        (r#"rate_in_all = "10/often""#, r#""10/often""#, "write a duration"),
        (r#"rate_in_all = "0/s""#, r#""0/s""#, "no job would ever start"),
        (r#"rate_in_all = "1/0s""#, r#""1/0s""#, "at least 1 ms"),
        (r#"rate_in_all = "1/2years""#, r#""1/2years""#, "at most a year"),
        (r#"rate_in_all = "5/s burst 6""#, r#""5/s burst 6""#, "between 1 and 5"),
        ("in_all = 1, in_all = 2", "in_all = 2", "given twice"),
    ] {
        let (found, said) = mistake(&format!("#[task(kind = \"a\", {options})] struct A;"));
        assert_eq!(found, marked, "{options}: {said}");
        assert!(said.contains(says), "{options}: {said}");
    }
}

#[test]
fn each_mistake_is_marked_and_explained() {
    let long = format!("#[task(kind = {:?})] struct A;", "x".repeat(101));
    for (source, marked, says) in [
        ("struct SendEmail { to: String }", "SendEmail", "#[task(kind = \"send_email\")]"),
        ("#[task(lease = \"1m\")] struct A;", "A", "name the kind"),
        ("#[task(kind = \"\")] struct A;", "\"\"", "is empty"),
        (&long, &format!("{:?}", "x".repeat(101)), "has 101 bytes, but the limit is 100"),
        ("#[task(kind = \"a\\n\")] struct A;", "\"a\\n\"", "control character"),
        ("#[task(kind = \"a\", kind = \"b\")] struct A;", "kind = \"b\"", "given twice"),
        ("#[task(kind = \"a\")] #[task(kind = \"b\")] struct A;", "kind = \"b\"", "given twice"),
        (r#"#[task(kind = 7)] struct A;"#, "7", "string literal, or a constant"),
        (r#"#[task(kind = "purge")] struct Purge<T>(T);"#, r#""purge""#, "such as kind = T::KIND"),
        (r#"#[task(kind = "purge")] struct Purge<const TABLE: u8>;"#, r#""purge""#, "would share one kind"),
        (r#"#[task(kind = "a", lossy = true)] struct A;"#, "lossy", "without a value"),
        ("#[task(knd = \"a\")] struct A;", "knd", "there are kind, attempts, attempts_in_a_row, backoff"),
        ("#[task(kind = \"a\", attempts = 3, attempts_in_a_row = 3)] struct A;", "attempts_in_a_row", "remove one"),
        (r#"#[task(kind = "a", coalesce, dedup_key = 1)] struct A;"#, "dedup_key", "one key"),
        (r#"#[task(kind = "a", coalesce = true)] struct A;"#, "coalesce", "without a value"),
        (r#"#[task(kind = "a", unique)] struct A(u8);"#, "unique", "unique = self.order"),
        (r#"#[task(kind = "a", priority = 1)] struct A;"#, "1", "priority = \"high\""),
        (r#"#[task(kind = "a", unique = true)] struct A;"#, "true", "unique = self.order"),
        (r#"#[task(kind = "a", debounce = "5s")] struct A;"#, "debounce", "dedup_key = self.page"),
        (r#"#[task(kind = "a", unique = 1, debounce = "5s")] struct A;"#, "debounce", "write dedup_key instead"),
        (r#"#[task(kind = "a", dedup_key = 1, debounce = "5s".."1s")] struct A;"#, r#""1s""#, "swap them"),
        (r#"#[task(kind = "a", expires = "999ms")] struct A;"#, r#""999ms""#, "at least 1000 ms"),
        (r#"#[task(kind = "a", expires = 300)] struct A;"#, "300", "as a text"),
        (r#"#[task(kind = "a", ttl = "5m")] struct A;"#, "ttl", "write expires"),
        ("#[task(kind = \"a\", attempts = 0)] struct A;", "0", "write 1 for no retries"),
        ("#[task(kind = \"a\", backoff = [])] struct A;", "[]", "list 1 to 16 delays"),
        ("#[task(kind = \"a\", backoff = [\"1s\", \"2\"])] struct A;", "\"2\"", "such as \"30s\""),
        (r#"#[task(kind = "a", backoff = "1s".., attempts = 3)] struct A;"#, r#""1s""#, "name the longest delay"),
        (r#"#[task(kind = "a", backoff = "1h"..="1s")] struct A;"#, r#""1s""#, "swap them"),
        (r#"#[task(kind = "a", backoff = "0s".."1h")] struct A;"#, r#""0s""#, "at least 1 ms"),
        (
            "#[task(kind = \"a\", on_dead = B, on_dead_or_cancelled = C)] struct A;",
            "on_dead_or_cancelled",
            "one follow-up",
        ),
        ("#[task(kind = \"a\", timeout = \"soon\")] struct A;", "\"soon\"", "such as \"30s\""),
        ("#[task(kind = \"a\", timeout = \"30\")] struct A;", "\"30\"", "such as \"30s\""),
        (r#"#[task(kind = "a", timeout = "5M")] struct A;"#, r#""5M""#, "m for minutes"),
        (
            r#"#[task(kind = "a", lease = "18446744073709551615s 1000ms")] struct A;"#,
            r#""18446744073709551615s 1000ms""#,
            "too large",
        ),
        ("#[task(kind = \"a\", timeout = \"0s\")] struct A;", "\"0s\"", "at least 1 ms"),
        ("#[task(kind = \"a\", lease = \"999ms\")] struct A;", "\"999ms\"", "at least 1000 ms"),
        ("#[task(kind = \"a\", lease = \"366d\")] struct A;", "\"366d\"", "365 days"),
        ("#[task(kind = \"a\", formerly = [\"b\", \"\"])] struct A;", "\"\"", "is empty"),
        ("#[task(kind = \"a\", formerly = \"b\")] struct A;", "\"b\"", "expected square brackets"),
    ] {
        let (found, said) = mistake(source);
        assert_eq!(found, marked, "{source}: {said}");
        assert!(said.contains(says), "{source}: {said}");
    }
}
