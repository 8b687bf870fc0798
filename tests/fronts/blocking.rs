//! Runs the shared suite on the blocking front-end.

use crate::harness::blocking_front;
use crate::suite;

use blocking_front::Blocking;

/// Checks the table at the head of the suite.
#[test]
fn the_tables_of_rules_name_tests_that_exist() {
    assert_eq!(suite::missing_tests(), Vec::<String>::new());
}

/// Calls from plain threads.
mod threads {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    crate::suite::bodies!(handlers);
    crate::suite::bodies!(queue);
    crate::suite::bodies!(engine);
    crate::suite::bodies!(core);
}

mod slow {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    crate::suite::bodies!(slow);
    crate::suite::bodies!(large);
}

/// Thousands of jobs, whose lanes and limits other tests cover with fewer.
mod repeats {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    crate::suite::bodies! { tests: lanes: [many_lanes_and_a_limit_for_the_kind_are_found_by_a_worker_that_starts,] }
}

/// Calls inside tokio tasks, where the `postgres` client itself would panic.
mod inside_tokio {
    fn front() -> super::Blocking {
        super::Blocking { mount: crate::suite::mount!(), inside_tokio: true }
    }

    crate::suite::bodies!(calls);
    crate::suite::bodies!(transactions);
}
