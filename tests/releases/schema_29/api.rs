//! Written by `scripts/freeze-release 01281646`. Never edit it.

const _: () = { fn f<'s>(a0: &'s venturi::blocking::Queue, a1: &str, a2: std::option::Option<&str>) -> std::result::Result<std::vec::Vec<venturi::LimitsInfo>, venturi::Error> { <venturi::blocking::Queue>::limits_for(a0, a1, a2) } };
const _: () = { async fn f<'s>(a0: &'s venturi::r#async::Queue, a1: &str, a2: std::option::Option<&str>) -> std::result::Result<std::vec::Vec<venturi::LimitsInfo>, venturi::Error> { super::send(<venturi::r#async::Queue>::limits_for(a0, a1, a2)).await } };
