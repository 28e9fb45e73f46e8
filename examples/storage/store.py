"""The adapter of a storage engine. This one tests SQLite; put the calls of your own engine in its place."""
import sqlite3

from serve import serve


class Store:
    # After a kill, SQLite may show a commit that it has not acknowledged, and lose it in a later power failure.
    shows_unsynced = True

    def __init__(self, folder):
        # Power failures hit only this folder, so all data must be in it.
        self.db = sqlite3.connect(f"{folder}/db", isolation_level=None)
        self.db.execute("PRAGMA synchronous = EXTRA")
        self.db.execute("CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v TEXT)")

    def read(self, key):
        row = self.db.execute("SELECT v FROM t WHERE k = ?", (key,)).fetchone()
        return row and row[0]

    def write(self, key, text):
        self.db.execute("INSERT OR REPLACE INTO t VALUES (?, ?)", (key, text))

    def begin(self):
        self.db.execute("BEGIN")

    # When this returns, the writes must be durable.
    def commit(self):
        self.db.commit()

    def rollback(self):
        self.db.rollback()


serve(Store)
