//! The trait that `#[derive(Task)]` implements.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use venturi::{Lane, Limits, Task};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "plain")]
struct Plain;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "full", formerly = ["old", "older"])]
#[task(carry = (u64, Option<String>), lease = "1 Minute", timeout = "1s500ms")]
enum Full {
    Variant { field: u8 },
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "with_lanes", lane = self.account, limits = Limits::none().per_lane(3))]
struct WithLanes {
    account: String,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "shared_lanes", lane = Lane::shared("customer", self.0))]
struct SharedLanes(u64);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "generic")]
struct Generic<T, const N: usize>
where
    T: Clone,
{
    values: Vec<T>,
}

fn carry_of<T: Task>(_: &T) -> T::Carry {
    T::Carry::default()
}

#[test]
fn what_the_options_leave_out_has_the_default_of_the_trait() {
    assert_eq!((Plain::KIND, Plain::FORMERLY), ("plain", [].as_slice()));
    assert_eq!((Plain::lease(), Plain::timeout()), (None, None));
    let () = carry_of(&Plain);
}

#[test]
fn each_option_sets_what_it_names() {
    assert_eq!((Full::KIND, Full::FORMERLY), ("full", ["old", "older"].as_slice()));
    assert_eq!(Full::lease(), Some(Duration::from_secs(60)));
    assert_eq!(Full::timeout(), Some(Duration::from_millis(1_500)));
    assert_eq!(carry_of(&Full::Variant { field: 1 }), (0, None));
}

#[test]
fn a_lane_is_any_expression_with_the_task() {
    assert_eq!(WithLanes { account: "acme".into() }.lane(), Some(Lane::new("acme")));
    assert_eq!(SharedLanes(7).lane(), Some(Lane::shared("customer", 7)));
    assert_eq!(WithLanes::limits(), Limits::none().per_lane(3));
    assert_eq!((Plain.lane(), Plain::limits()), (None, Limits::none()));
}

#[test]
fn a_task_may_be_generic() {
    fn kind<T: Clone + Serialize + DeserializeOwned + Send + Sync + 'static>(values: Vec<T>) -> &'static str {
        fn of<T: Task>(_: &T) -> &'static str {
            T::KIND
        }
        of(&Generic::<T, 3> { values })
    }
    assert_eq!(kind(vec![1]), "generic");
}

#[test]
fn retries_priorities_and_dedup_keys_need_no_manual_impl() {
    use venturi::{Backoff, DedupKey, Priority};

    const MINUTE: Duration = Duration::from_secs(60);

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "listed", attempts = 3, backoff = ["0s", "1m"], priority = Priority::High, dedup_key = self.page)]
    struct Listed {
        page: u64,
    }

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "growing", backoff = Backoff::new(MINUTE, 60 * MINUTE), dedup_key = format!("{}/{}", self.0, self.1))]
    #[task(priority = self.urgency())]
    struct Growing(String, u8);

    impl Growing {
        fn urgency(&self) -> Priority {
            if self.1 > 0 { Priority::Low } else { Priority::Normal }
        }
    }

    let (listed, growing) = (Listed { page: 7 }, Growing("a".into(), 1));
    assert_eq!((Listed::attempts(), Listed::backoff()), (Some(3), Some(Backoff::delays([Duration::ZERO, MINUTE]))));
    assert_eq!((listed.priority(), listed.dedup_key()), (Priority::High, Some(DedupKey::from(7_u64))));
    assert_eq!((Growing::attempts(), Growing::backoff()), (None, Some(Backoff::new(MINUTE, 60 * MINUTE))));
    assert_eq!((growing.priority(), growing.dedup_key()), (Priority::Low, Some(DedupKey::from("a/1"))));
}

#[test]
fn a_tuple_of_fields_is_a_dedup_key() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "render", dedup_key = (self.name, self.version + 1))]
    struct Render {
        name: String,
        version: u8,
    }

    assert_eq!(Render { name: "serde".into(), version: 6 }.dedup_key(), Some("serde:7".into()));
}
