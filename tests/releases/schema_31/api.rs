//! Written by `scripts/freeze-release 9753d908`. Never edit it.

const _: () = { use venturi::ScheduleChange; };
const _: () = { fn f() -> venturi::ScheduleChange { <venturi::ScheduleChange>::new() } };
const _: () = { fn f(a0: venturi::ScheduleChange) -> venturi::ScheduleChange { <venturi::ScheduleChange>::only_new(a0) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::string::String>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::kind(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::string::String>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::cron(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: std::time::Duration) -> venturi::ScheduleChange { <venturi::ScheduleChange>::every(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::string::String>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::zone(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: venturi::Missed) -> venturi::ScheduleChange { <venturi::ScheduleChange>::missed(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: venturi::Overlap) -> venturi::ScheduleChange { <venturi::ScheduleChange>::overlap(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::string::String>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::payload(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: venturi::Priority) -> venturi::ScheduleChange { <venturi::ScheduleChange>::priority(a0, a1) } };
const _: () = { fn f<'s>(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::option::Option<&'s str>>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::lane(a0, a1) } };
const _: () = { fn f<'s>(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::option::Option<&'s str>>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::dedup_key(a0, a1) } };
const _: () = { fn f(a0: venturi::ScheduleChange, a1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> venturi::ScheduleChange { <venturi::ScheduleChange>::start_within(a0, a1) } };
const _: () = { fn f(a: venturi::ScheduleChange) -> impl std::clone::Clone + std::default::Default + std::fmt::Debug + std::marker::Send + std::marker::Sync + std::marker::Unpin + std::panic::RefUnwindSafe + std::panic::UnwindSafe { a } };
const _: () = { fn f<'s>(a0: &'s venturi::blocking::Queue, a1: &str, a2: &venturi::ScheduleChange) -> std::result::Result<(), venturi::Error> { <venturi::blocking::Queue>::change_schedule(a0, a1, a2) } };
const _: () = { async fn f<'s>(a0: &'s venturi::r#async::Queue, a1: &str, a2: &venturi::ScheduleChange) -> std::result::Result<(), venturi::Error> { super::send(<venturi::r#async::Queue>::change_schedule(a0, a1, a2)).await } };
