"""A single node for the workload lin-kv that keeps a log. With the argument `broken`, it answers before it syncs.

With `careless`, it ignores a short write. With `hopeful`, it ignores a failed sync.
"""
import json
import os
import sys

log = os.open(os.environ["SCHISM_DATA"] + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
content = os.read(log, 1 << 24)
whole = content[: content.rfind(b"\n") + 1]
os.ftruncate(log, len(whole))
os.fsync(log)
values = dict(json.loads(line) for line in whole.splitlines())


def append(record):
    while record:
        written = os.write(log, record)
        record = b"" if "careless" in sys.argv else record[written:]


def sync():
    try:
        os.fsync(log)
    except OSError:
        if "hopeful" not in sys.argv:
            raise


for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    kind, key = body["type"], body.get("key")
    answer = {"type": kind + "_ok"}
    has_changed = False
    if kind in ("read", "cas") and key not in values:
        answer = {"type": "error", "code": 20}
    elif kind == "read":
        answer["value"] = values[key]
    elif kind == "cas" and values[key] != body["from"]:
        answer = {"type": "error", "code": 22}
    elif kind != "init":
        values[key] = body["to" if kind == "cas" else "value"]
        # An error of the disk ends the program.
        append(json.dumps([key, values[key]]).encode() + b"\n")
        has_changed = True
    if has_changed and "broken" not in sys.argv:
        sync()
    answer["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": answer}), flush=True)
    if has_changed and "broken" in sys.argv:
        os.fsync(log)
