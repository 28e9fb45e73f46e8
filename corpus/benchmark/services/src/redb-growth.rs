//! Keeps notes in a redb file. Each write is one durable transaction.
mod notes;

use notes::{Notes, Result};
use redb::{Database, ReadableDatabase, TableDefinition};
use std::{fs::File, sync::Mutex};

const FILE: &str = "notes.redb";
const NOTES: TableDefinition<&str, &[u8]> = TableDefinition::new("notes");

/// After an I/O error, redb refuses all work until the file is opened again. `None` asks for that.
struct Store(Mutex<Option<Database>>);

impl Store {
    fn with_database<T>(&self, work: impl FnOnce(&Database) -> Result<T>) -> Result<T> {
        let mut slot = self.0.lock().unwrap();
        let database = slot.take().map_or_else(|| Database::create(FILE), Ok)?;
        let result = work(&database)?;
        *slot = Some(database);
        Ok(result)
    }
}

impl Notes for Store {
    fn write(&self, id: &str, text: &[u8]) -> Result<()> {
        self.with_database(|database| {
            let transaction = database.begin_write()?;
            transaction.open_table(NOTES)?.insert(id, text)?;
            Ok(transaction.commit()?)
        })
    }

    fn read(&self, id: &str) -> Result<Option<Vec<u8>>> {
        self.with_database(|database| {
            let table = database.begin_read()?.open_table(NOTES)?;
            Ok(table.get(id)?.map(|text| text.value().to_vec()))
        })
    }
}

fn main() -> Result<()> {
    let database = Database::create(FILE)?;
    File::open(".")?.sync_all()?;
    notes::serve(&Store(Mutex::new(Some(database))))
}
