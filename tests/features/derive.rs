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
#[task(kind = match N { 1 => "one", 2 => "two", _ => "three" })]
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
fn a_kind_may_be_a_constant_that_depends_on_the_parameters() {
    assert_eq!((Generic::<u8, 1>::KIND, Generic::<u8, 2>::KIND), ("one", "two"));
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
fn a_lane_or_a_key_is_converted_if_its_type_says_how_and_otherwise_printed() {
    use std::net::Ipv4Addr;

    #[derive(Clone, Serialize, Deserialize, thiserror::Error, Debug)]
    #[error("printed")]
    struct Customer;

    impl From<Customer> for Lane {
        fn from(_: Customer) -> Self {
            Self::new("converted")
        }
    }

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "own", lane = self.0, dedup_key = self.0)]
    struct Own(Customer);

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "foreign", lane = self.0, dedup_key = self.1.len())]
    struct Foreign(Ipv4Addr, String);

    let (own, foreign) = (Own(Customer), Foreign(Ipv4Addr::LOCALHOST, "abc".into()));
    assert_eq!((own.lane(), own.dedup_key()), (Some("converted".into()), Some("printed".into())));
    assert_eq!((foreign.lane(), foreign.dedup_key()), (Some("127.0.0.1".into()), Some("3".into())));
}

#[test]
fn limits_can_be_named_directly_and_add_to_a_value() {
    const MOST: u32 = 40;

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "direct", per_lane = 3, in_all = MOST, lane = self.0)]
    #[task(rate_per_lane = "100/5m burst 10", rate_in_all = "10/s")]
    struct Direct(u64);

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "booking", lane = "all", ordered, limits = Limits::none().on_dead(venturi::OnDead::Stop))]
    struct Booking;

    let (second, limits) = (Duration::from_secs(1), Direct::limits());
    let rates = Limits::none().rate_per_lane(100, 300 * second).burst(10).rate_in_all(10, second);
    assert_eq!(limits, rates.per_lane(3).in_all(MOST));
    assert_eq!(limits.rate_in_all, "10/s".parse().ok(), "the CLI reads the same text");
    assert_eq!(Booking::limits(), Limits::none().ordered().on_dead(venturi::OnDead::Stop));
}

#[test]
fn a_task_may_be_generic() {
    fn kind<T: Clone + Serialize + DeserializeOwned + Send + Sync + 'static>(values: Vec<T>) -> &'static str {
        fn of<T: Task>(_: &T) -> &'static str {
            T::KIND
        }
        of(&Generic::<T, 3> { values })
    }
    assert_eq!(kind(vec![1]), "three");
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
