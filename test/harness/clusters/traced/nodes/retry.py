"""A broadcast node that sends each neighbour its unacknowledged values about every 250 ms."""

import json
import random
import sys
import threading
import time

lock = threading.Lock()
node_id = None
seen = set()
unacked = {}


def send(dest, body):
    print(json.dumps({"src": node_id, "dest": dest, "body": body}), flush=True)


def add(src, values):
    for neighbour, pending in unacked.items():
        if neighbour != src:
            pending.update(set(values) - seen)
    seen.update(values)


def handle(src, body):
    global node_id
    kind = body["type"]
    reply = {"type": kind + "_ok", "in_reply_to": body.get("msg_id")}
    if kind == "init":
        node_id = body["node_id"]
    elif kind == "topology":
        unacked.update((neighbour, set()) for neighbour in body["topology"][node_id])
    elif kind == "broadcast":
        add(src, [body["message"]])
    elif kind == "read":
        reply["messages"] = list(seen)
    elif kind == "gossip":
        add(src, body["messages"])
        reply = {"type": "ack", "messages": body["messages"]}
    elif kind == "ack":
        unacked[src].difference_update(body["messages"])
        return
    send(src, reply)


def gossip():
    while True:
        time.sleep(random.uniform(0.24, 0.26))
        with lock:
            for neighbour, pending in unacked.items():
                if pending:
                    send(neighbour, {"type": "gossip", "messages": list(pending)})


threading.Thread(target=gossip, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    with lock:
        handle(message["src"], message["body"])
