//! The page of workers.

use super::shared::Fixture;

#[tokio::test(flavor = "multi_thread")]
async fn each_worker_has_one_row_and_the_expired_ones_stand_apart() {
    let fixture = Fixture::new();
    fixture.execute(include_str!("../fleet.sql"));
    let page = fixture.get("ada", "workers").await.text;
    let (live, expired) = page.split_once("Expired workers").expect("a second table");
    assert_eq!([live, expired].map(|part| part.matches("<th scope=\"row\">").count()), [7, 2]);
    assert!(expired.contains(">w8<") && expired.contains(">gone<"), "{expired}");
    assert!(live.contains(r#"value="4" max="16""#) && live.contains("4 jobs, 16 slots</td>"), "{live}");
    assert!(live.contains(r#"value="16" max="16""#) && live.contains("240 jobs, 16 slots<small>"), "{live}");
}
