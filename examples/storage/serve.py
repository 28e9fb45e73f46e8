"""Connects a storage engine to schism: it serves the workloads txn-list-append and lin-kv, one request at a time.

You need not change this file.
"""
import json
import os
import sys


def load(store, key, missing, damaged):
    """A damaged text reads as -1. No client writes that, so it is a violation."""
    text = store.read(key)
    try:
        return missing if text is None else json.loads(text)
    except ValueError as error:
        print(f"error: key {key} is damaged, and reads as -1: {error}", file=sys.stderr)
        return damaged


def apply_step(store, f, key, value):
    items = load(store, key, [], [-1])
    if f == "r":
        return [f, key, items]
    # Long values make pages split and logs grow.
    store.write(key, json.dumps([*items, value]).ljust(700 * (len(items) + 1)))
    return [f, key, value]


def apply_to_key(store, body):
    if body["type"] != "write":
        old = load(store, body["key"], None, -1)
        if old is None:
            return {"type": "error", "code": 20}
        if body["type"] == "read":
            return {"value": old}
        if old != body["from"]:
            return {"type": "error", "code": 22}
    value = body.get("value", body.get("to"))
    store.write(body["key"], str(value).ljust(700 * (value % 16)))
    return {}


def call_optional(store, name):
    getattr(store, name, lambda: None)()


def apply(store, body):
    if "txn" in body and not hasattr(store, "commit"):
        return {"type": "error", "code": 10, "text": "the adapter has no commit: use --workload lin-kv"}
    try:
        call_optional(store, "begin")
        if "txn" in body:
            answer = {"txn": [apply_step(store, *step) for step in body["txn"]]}
        else:
            answer = apply_to_key(store, body)
        call_optional(store, "commit")
        return answer
    except Exception as error:
        try:
            call_optional(store, "rollback")
        except Exception as second:
            # The first error may have ended the transaction already.
            print(second, file=sys.stderr)
        return {"type": "error", "code": 13, "text": repr(error)}


def serve(open_store):
    """`open_store(folder)` opens or recovers the database in this folder, and returns an object with these methods.

    - `read(key)` returns the text of a key, which is a number; or None.
    - `write(key, text)` stores it.
    - `begin()`, `commit()` and `rollback()` are optional. Without them, use the workload lin-kv.

    If one raises an error, the outcome of its operation counts as unknown.

    Give it `shows_unsynced = True` if a power failure may take back a write that a read has shown, but that was never
    acknowledged.
    """
    store = open_store(os.environ["SCHISM_DATA"])
    greeting = {"shows_unsynced": True} if getattr(store, "shows_unsynced", False) else {}
    for line in sys.stdin:
        message = json.loads(line)
        body = message["body"]
        answer = greeting if body["type"] == "init" else apply(store, body)
        reply = {"type": body["type"] + "_ok", **answer, "in_reply_to": body["msg_id"]}
        print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
