//! Keeps notes in Redis, through a pool. A command has a timeout.
mod notes;

use notes::{Notes, Result};
use r2d2::{Pool, PooledConnection};
use redis::{Client, Commands};
use std::time::Duration;

struct Store(Pool<Client>);

impl Store {
    fn connect(&self) -> Result<PooledConnection<Client>> {
        let connection = self.0.get_timeout(Duration::from_secs(2))?;
        connection.set_read_timeout(Some(Duration::from_secs(1)))?;
        Ok(connection)
    }
}

impl Notes for Store {
    fn write(&self, id: &str, text: &[u8]) -> Result<()> {
        Ok(self.connect()?.set(id, text)?)
    }

    fn read(&self, id: &str) -> Result<Option<Vec<u8>>> {
        let text: Option<String> = self.connect()?.get(id)?;
        Ok(text.map(String::into_bytes))
    }
}

fn main() -> Result<()> {
    notes::serve(&Store(Pool::builder().build_unchecked(Client::open("redis://redis")?)))
}
