//! Runs the doctor's statements, and its test whether a notification arrives.

use std::future::poll_fn;

use async_io::Timer;
use futures_lite::future;

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::error::Error;
use crate::features::doctor::Finding;
use crate::features::doctor::calls::doctor;
use crate::features::doctor::listening::{ListenResult, ListenTest};
use crate::queue::runner::Runner;
use crate::sql::Operation;
use crate::sql::notify::Listen;
use crate::sql::text::Texts;
use crate::worker::builder::random_seed;

use crate::driver::connection::{Connection, Traffic};
use crate::driver::queue::QueueHandle;
use crate::driver::schema_node;
use crate::driver::thread::wall;

impl QueueHandle {
    pub(crate) async fn doctor(&self) -> Result<Vec<Finding>, Error> {
        let listening = self.test_listening().await;
        doctor(self, listening, wall()).await
    }

    async fn test_listening(&self) -> ListenResult {
        let Some(test) = ListenTest::new(&self.database, random_seed()) else { return ListenResult::Off };
        let result = self.carry_out(&test, &self.database.watched()).await;
        result.unwrap_or_else(|error| ListenResult::Failed(error.to_string()))
    }

    async fn carry_out(&self, test: &ListenTest, watched: &Database) -> Result<ListenResult, Error> {
        let in_words = |fault: Fault| fault.to_error(ListenTest::DOING);
        let texts = Texts::new(watched.schema_name());
        let (Connection { client, mut traffic, route }, _) =
            schema_node::open(watched, true).await.map_err(in_words)?;
        if !route.can_listen() {
            return Ok(ListenResult::Off);
        }
        traffic.drive(client.batch_execute(&texts.sql(Listen::TEXT))).await.map_err(in_words)?;
        self.run(test.announcement()).await?;
        let late = async {
            Timer::after(ListenTest::TIMEOUT).await;
            Ok(false)
        };
        let heard = future::or(heard(test, &mut traffic), late).await.map_err(in_words)?;
        Ok(ListenResult::Ended { heard, pooled: route.is_pooled() })
    }
}

async fn heard(test: &ListenTest, traffic: &mut Traffic) -> Result<bool, Fault> {
    loop {
        let payload = poll_fn(|cx| traffic.poll(cx)).await?;
        if test.is_it(&payload) {
            return Ok(true);
        }
    }
}
