"""Packs a database on a real ext4, and copies the disk 10 s later, as a power failure would leave it. Run it as root, since it mounts the disks."""
import os
import shutil
import tempfile
import time
from subprocess import run

import transaction
import ZODB

for name, packs, syncs in [("pack", True, False), ("pack and fsync", True, True), ("no pack", False, False)]:
    with tempfile.TemporaryDirectory() as folder:
        disk, copy, mount = (f"{folder}/{file}" for file in ["disk", "copy", "mount"])
        os.mkdir(mount)
        run(["mkfs.ext4", "-q", "-b", "4096", disk, "32M"], check=True, capture_output=True)
        run(["mount", "-o", "loop", disk, mount], check=True)
        db = ZODB.DB(f"{mount}/Data.fs")
        root = db.open().root()
        for key in range(100):
            root[key] = "committed"
            transaction.commit()
        if packs:
            db.pack()
        if syncs:
            with open(f"{mount}/Data.fs") as file:
                os.fsync(file)
        # By default, ext4 commits its journal after 5 s, and writes file contents after 30 s.
        time.sleep(10)
        shutil.copy(disk, copy)
        db.close()
        run(["umount", mount], check=True)

        run(["mount", "-o", "loop", copy, mount], check=True)
        size = os.path.getsize(f"{mount}/Data.fs")
        db = ZODB.DB(f"{mount}/Data.fs")
        print(f"{name}: Data.fs has {size} bytes, and {len(db.open().root())} of 100 keys")
        db.close()
        run(["umount", mount], check=True)
