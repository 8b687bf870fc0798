//! The derives inside a `macro_rules!`, whose caller writes some of the options.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{Backoff, DedupKey, Lane, Priority, Task, TaskError};

macro_rules! task_with_tokens {
    ($name:ident, $($options:tt)*) => {
        #[derive(Serialize, Deserialize, Task)]
        #[task(kind = "in_macro", $($options)*)]
        struct $name {
            tenant: String,
            urgency: u8,
        }
    };
}

macro_rules! task_with_values {
    ($name:ident, $($option:ident = $value:expr),*) => {
        task_with_tokens!($name, $($option = $value),*);
    };
}

macro_rules! task_with_options {
    ($name:ident, $($option:meta),*) => {
        task_with_tokens!($name, $($option),*);
    };
}

fn priority_of(urgency: u8) -> Priority {
    if urgency > 5 { Priority::High } else { Priority::Low }
}

macro_rules! test_each_option {
    ($test:ident, $define:ident) => {
        #[test]
        fn $test() {
            $define!(Keyed, lane = self.tenant, dedup_key = self.urgency, priority = priority_of(self.urgency));
            let task = Keyed { tenant: "acme".into(), urgency: 9 };
            assert_eq!((task.lane(), task.priority()), (Some(Lane::from("acme")), Priority::High));
            assert_eq!(task.dedup_key(), Some(DedupKey::from("9")));

            $define!(Unique, lane = format!("t-{}", self.tenant), unique = (self.tenant, self.urgency));
            let task = Unique { tenant: "acme".into(), urgency: 9 };
            assert_eq!(task.lane(), Some(Lane::from("t-acme")));
            assert_eq!(task.unique_key(), Some(DedupKey::from(("acme", 9))));

            $define!(Worded, priority = "low", backoff = "10s".."1h", attempts = 3, timeout = "5s", in_all = 2);
            assert_eq!(Worded { tenant: String::new(), urgency: 0 }.priority(), Priority::Low);
            assert_eq!((Worded::attempts(), Worded::timeout()), (Some(3), Some(Duration::from_secs(5))));
            assert_eq!(Worded::backoff().unwrap().cap(), Duration::from_secs(3_600));

            $define!(Listed, backoff = ["1s"], formerly = ["old"], dedup_key = "all", debounce = "1s".."5s");
            assert_eq!(Listed::backoff(), Some(Backoff::delays([Duration::from_secs(1)])));
            assert_eq!(Listed::FORMERLY, ["old"]);
        }
    };
}

test_each_option!(the_caller_of_a_macro_writes_options_as_tokens, task_with_tokens);
test_each_option!(the_caller_of_a_macro_writes_options_as_expressions, task_with_values);
test_each_option!(the_caller_of_a_macro_writes_options_as_attributes, task_with_options);

#[test]
fn a_macro_and_its_caller_can_both_write_self_in_one_key() {
    macro_rules! of_tenant {
        ($name:ident, $key:expr) => {
            task_with_tokens!($name, dedup_key = (self.tenant, $key));
        };
    }
    of_tenant!(Both, self.urgency);
    assert_eq!(Both { tenant: "acme".into(), urgency: 9 }.dedup_key(), Some(DedupKey::from(("acme", 9))));
}

#[test]
fn the_caller_of_a_macro_can_print_self_in_a_format_string() {
    task_with_values!(Printed, lane = format!("t-{self}"));
    impl std::fmt::Display for Printed {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str(&self.tenant)
        }
    }
    assert_eq!(Printed { tenant: "acme".into(), urgency: 9 }.lane(), Some(Lane::from("t-acme")));
}

#[test]
fn the_caller_of_a_macro_can_name_the_fields_of_an_error() {
    macro_rules! api_error {
        ($by_position:expr, $by_self:expr, $by_name:expr, $text:expr, $field:ident) => {
            #[derive(TaskError, thiserror::Error)]
            #[error("refused")]
            enum ApiError {
                #[task(permanent = $by_position)]
                Status(u16),
                #[task(permanent = $by_self)]
                Gone,
                #[task(retry_after = $by_name)]
                Busy { wait: Duration },
                #[task(retry_after = $text)]
                Closed,
                #[task(retry_after = pause)]
                Slow { $field: Duration },
            }
        };
    }
    api_error!(*_0 < 500, matches!(self, Self::Gone), wait, "1s", pause);

    assert!(TaskError::from(ApiError::Status(404)).is_permanent() && TaskError::from(ApiError::Gone).is_permanent());
    let second = Duration::from_secs(1);
    for error in [ApiError::Busy { wait: second }, ApiError::Closed, ApiError::Slow { pause: second }] {
        assert_eq!(TaskError::from(error).retry_after(), Some(second));
    }
}
