//! Breaks private servers and checks that the doctor finds it. Each test runs on threads and on one executor.

use crate::harness::async_front;
use crate::harness::blocking_front;

macro_rules! planted {
    ($($body:ident)*) => {
        crate::suite::bodies! { tests: diagnosis: [$($body,)*] }
    };
}

mod threads {
    fn front() -> super::blocking_front::Blocking {
        super::blocking_front::Blocking { mount: crate::suite::mount!(), inside_tokio: false }
    }

    planted!(
        the_doctor_finds_settings_that_are_off_and_the_bloat_that_follows
        the_doctor_finds_an_encoding_that_takes_bytes_that_are_no_text
        the_doctor_finds_forgotten_transactions
        the_doctor_finds_a_slot_that_its_standby_has_left
        the_doctor_finds_a_standby_whose_query_holds_dead_rows_back
    );
}

async_front::executors! {
    tokio_current: TokioCurrent, Inside, planted!(the_doctor_finds_an_encoding_that_takes_bytes_that_are_no_text);
}

mod repeats {
    super::async_front::executors! {
        tokio: TokioThreads, Spawned,
            planted!(the_doctor_finds_settings_that_are_off_and_the_bloat_that_follows);
        smol: Smol, Inside, planted!(the_doctor_finds_forgotten_transactions);
        bare: Bare, Inside, planted!(the_doctor_finds_a_slot_that_its_standby_has_left);
    }
}
