"""Nodes for the workload lin-kv. All forward to n0, which keeps a log, and replaces it by a snapshot after every 60 records."""
import json
import os
import sys

os.chdir(os.environ["SCHISM_DATA"])
log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
folder = os.open(".", os.O_RDONLY)
content = os.read(log, 1 << 24).split(b"\0")[0]
whole = content[: content.rfind(b"\n") + 1]
os.ftruncate(log, len(whole))
os.fsync(log)
os.fsync(folder)
values = dict(json.load(open("snapshot"))) if os.path.exists("snapshot") else {}
values.update(json.loads(line) for line in whole.splitlines())
records = len(whole.splitlines())


def empty_log():
    os.ftruncate(log, 0)
    os.fsync(log)


def compact():
    with open("snapshot.tmp", "w") as file:
        json.dump(list(values.items()), file)
        file.flush()
        os.fsync(file)
    os.rename("snapshot.tmp", "snapshot")
    os.fsync(folder)
    empty_log()


def execute(body):
    global records
    kind, key = body["type"], body.get("key")
    if kind != "write" and key not in values:
        return {"type": "error", "code": 20}
    if kind == "read":
        return {"type": "read_ok", "value": values[key]}
    if kind == "cas" and values[key] != body["from"]:
        return {"type": "error", "code": 22}
    values[key] = body["to" if kind == "cas" else "value"]
    record = json.dumps([key, values[key]]).encode() + b"\n"
    # A disk that fills up takes only a part of a write.
    while record:
        record = record[os.write(log, record) :]
    os.fsync(log)
    records += 1
    if records % 60 == 0:
        compact()
    return {"type": kind + "_ok"}


for line in sys.stdin:
    request = json.loads(line)
    me, body = request["dest"], request["body"]

    def send(to, sent):
        print(json.dumps({"src": me, "dest": to, "body": sent}), flush=True)

    if body["type"] == "init":
        send(request["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
    elif body["type"] == "forward":
        answer = {**execute(body["call"]), "in_reply_to": body["call"]["msg_id"]}
        send(request["src"], {"type": "backward", "client": body["client"], "answer": answer})
    elif body["type"] == "backward":
        send(body["client"], body["answer"])
    else:
        send("n0", {"type": "forward", "client": request["src"], "call": body})
