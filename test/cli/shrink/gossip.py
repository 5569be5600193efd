#!/usr/bin/env python3
"""A broadcast node that retransmits each value until every neighbour acknowledges it.

Its argument selects a bug to inject.
"""

import json
import sys
import threading
import time

bug = " ".join(sys.argv[1:])
period_s = 3 if bug == "slow" else 0.3
lock = threading.RLock()
node = ""
neighbours = []
values = []
unacked = {}  # msg_id -> [neighbour, body, times sent]
last_id = 0


def send(dest, body):
    print(json.dumps({"src": node, "dest": dest, "body": body}), flush=True)


def gossip(neighbour, value):
    global last_id
    last_id += 1
    body = {"type": "gossip", "message": value, "msg_id": last_id}
    send(neighbour, body)
    if bug != "no-retry":
        unacked[last_id] = [neighbour, body, 1]


def retransmit():
    while True:
        time.sleep(period_s)
        with lock:
            for msg_id, entry in list(unacked.items()):
                neighbour, body, count = entry
                if bug == "retry-limit" and count == 3:
                    del unacked[msg_id]
                    continue
                entry[2] += 1
                send(neighbour, body)


def learn(src, value):
    if value in values or (bug == "falsy-zero" and not value):
        return
    if bug == "crash-on-zero" and value == 0:
        raise ValueError("no value")
    values.append(value)
    if bug == "no-forward":
        return
    for neighbour in neighbours:
        is_parent = neighbour < node
        if neighbour != src and not (bug == "children-only" and is_parent):
            gossip(neighbour, value)


threading.Thread(target=retransmit, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    kind = body["type"]
    with lock:
        reply = {"type": f"{kind}_ok", "in_reply_to": body.get("msg_id")}
        if kind == "init":
            node = body["node_id"]
        elif kind == "topology":
            neighbours = body["topology"][node]
        elif kind in ("broadcast", "gossip"):
            learn(src, body["message"])
        elif kind == "read":
            reply["messages"] = values
        elif kind == "gossip_ok":
            unacked.pop(body["in_reply_to"], None)
            continue
        send(src, reply)
