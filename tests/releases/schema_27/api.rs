//! Written by `scripts/freeze-release 10e9dc28`. Never edit it.

const _: () = { fn f(a: venturi::LimitsInfo) { if let venturi::LimitsInfo { kind: a0, lane: a1, limits: a2, other_rates_per_lane: a3, other_rates_in_all: a4, declared: a5, changed_at: a6, ..} = a { let _: std::string::String = a0; let _: std::option::Option<std::string::String> = a1; let _: venturi::Limits = a2; let _: std::vec::Vec<venturi::Rate> = a3; let _: std::vec::Vec<venturi::Rate> = a4; let _: bool = a5; let _: std::time::SystemTime = a6; } } };
