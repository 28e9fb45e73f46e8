"""A Maelstrom node for the workloads echo and broadcast. Five times a second, it gossips all messages to its neighbours."""
import json
import sys
import threading
import time

name, neighbours, messages = None, [], set()
lock = threading.Lock()


def send(dest, body):
    # Standard output is for messages only. Use print(..., file=sys.stderr) for debugging.
    print(json.dumps({"src": name, "dest": dest, "body": body}), flush=True)


def gossip():
    while True:
        time.sleep(0.2)
        with lock:
            for node in neighbours:
                send(node, {"type": "gossip", "messages": list(messages)})


threading.Thread(target=gossip, daemon=True).start()
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    kind = body["type"]
    answer = {"type": kind + "_ok", "in_reply_to": body.get("msg_id")}
    with lock:
        if kind == "init":
            name = body["node_id"]
        elif kind == "echo":
            answer["echo"] = body["echo"]
        elif kind == "topology":
            neighbours = body["topology"][name]
        elif kind == "broadcast":
            messages.add(body["message"])
        elif kind == "read":
            answer["messages"] = list(messages)
        elif kind == "gossip":
            messages.update(body["messages"])
            continue
        send(request["src"], answer)
