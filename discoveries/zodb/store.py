import sys
from pathlib import Path

import transaction
import ZODB
from persistent.list import PersistentList

sys.path.append(str(Path(__file__).resolve().parents[3] / "examples/storage"))
from serve import serve


class Store:
    shows_unsynced = True

    def __init__(self, folder):
        self.db = ZODB.DB(f"{folder}/Data.fs")
        self.root = self.db.open().root()
        self.commits = 0

    def read(self, key):
        return self.root.get(key, [None])[0]

    def write(self, key, text):
        self.root.setdefault(key, PersistentList())[:] = [text]

    def commit(self):
        transaction.commit()
        self.commits += 1
        # ZODB never packs its file by itself.
        if self.commits % 40 == 0:
            self.db.pack()

    def rollback(self):
        transaction.abort()


serve(Store)
