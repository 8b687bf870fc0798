//! Tests logins, settings and fences on both front-ends. One executor is enough, because all use
//! the same driver.

use crate::harness::async_front;
use crate::harness::blocking_front;

macro_rules! connecting {
    () => {
        crate::suite::bodies! { tests: connecting: [
            a_worker_and_a_queue_get_a_changed_password_from_their_callback,
            a_worker_and_a_queue_read_a_changed_password_from_their_file,
            a_callback_that_fails_panics_or_hangs_delays_no_renewal,
            a_callback_that_hangs_is_given_up_and_takes_a_bounded_number_of_threads,
            a_database_or_server_that_is_set_to_read_only_gets_no_writes,
            jobs_with_limits_need_no_poll_whatever_the_server_has_set,
        ] }
        crate::suite::bodies! { tests: logins: [
            options_that_the_server_refuses_end_a_starting_worker,
            a_login_that_a_hosted_proxy_refuses_ends_a_starting_worker,
            any_other_failure_of_a_hosted_proxy_may_pass,
        ] }
    };
}

mod threads {
    fn front() -> super::blocking_front::Blocking {
        super::blocking_front::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    connecting!();
}

mod repeats {
    super::async_front::executors! {
        tokio: TokioThreads, Spawned, connecting!();
    }
}
