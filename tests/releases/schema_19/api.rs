//! Written by `scripts/freeze-release 375b97b8`. Never edit it.

const _: () = { fn f(a: venturi::Failures) { if let venturi::Failures { groups: a0, is_complete: a1, has_all_retrying: a2, ..} = a { let _: std::vec::Vec<venturi::FailureGroup> = a0; let _: bool = a1; let _: bool = a2; } } };
const _: () = { fn f<'s>(a0: &'s venturi::blocking::Queue, a1: u32) -> std::result::Result<venturi::Failures, venturi::Error> { <venturi::blocking::Queue>::failures_up_to(a0, a1) } };
const _: () = { async fn f<'s>(a0: &'s venturi::r#async::Queue, a1: u32) -> std::result::Result<venturi::Failures, venturi::Error> { super::send(<venturi::r#async::Queue>::failures_up_to(a0, a1)).await } };
