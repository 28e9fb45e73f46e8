"""A single node for the workload lin-kv. It writes all values to a new page, and then a header that points to that page.

Its argument is `correct`, `sqlite` (which leaves the storage to SQLite), or a mistake:
- `one-sync`: only one sync follows the page and the header.
- `no-sync`: nothing syncs the header.
- `in-place`: a restart compacts the file in place.
"""
import json
import os
import sys

PAGE = 4096
mode = sys.argv[1]
path = os.environ["SCHISM_DATA"] + "/store"


def read_page(number):
    return json.loads(os.pread(file, PAGE, number * PAGE).rstrip(b"\0") or "0")


def write_page(number, content):
    os.pwrite(file, json.dumps(content).encode().ljust(PAGE, b"\0"), number * PAGE)


def save():
    if mode == "sqlite":
        database.execute("replace into store values (1, ?)", [json.dumps(values)])
        return
    page = read_page(0) + 1
    write_page(page, values)
    if mode != "one-sync":
        os.fsync(file)
    write_page(0, page)
    if mode != "no-sync":
        os.fsync(file)


if mode == "sqlite":
    import sqlite3

    database = sqlite3.connect(path, isolation_level=None)
    # By default, SQLite does not sync the removal of its journal, so a power failure can undo the last commit.
    database.execute("pragma synchronous = extra")
    database.execute("create table if not exists store (id primary key, content)")
    values = json.loads((database.execute("select content from store").fetchone() or ["{}"])[0])
else:
    file = os.open(path, os.O_RDWR | os.O_CREAT)
    os.fsync(file)
    values = (read_page(0) and read_page(read_page(0))) or {}
    if mode == "in-place" and values:
        os.ftruncate(file, 0)
        save()

for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    kind, key = body["type"], str(body.get("key"))
    answer = {"type": kind + "_ok"}
    if kind in ("read", "cas") and key not in values:
        answer = {"type": "error", "code": 20}
    elif kind == "read":
        answer["value"] = values[key]
    elif kind == "cas" and values[key] != body["from"]:
        answer = {"type": "error", "code": 22}
    elif kind != "init":
        values[key] = body["to" if kind == "cas" else "value"]
        save()
    answer["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": answer}), flush=True)
