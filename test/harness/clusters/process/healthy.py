#!/usr/bin/env python3
"""A broadcast node: forwards each new value to every neighbour except its sender."""

import json
import sys

name = None
neighbours = []
values = []


def send(dest, body):
    print(json.dumps({"src": name, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
    if body["type"] == "init":
        name = body["node_id"]
    elif body["type"] == "topology":
        neighbours = body["topology"].get(name, [])
    elif body["type"] == "read":
        reply["messages"] = values
    elif body["type"] == "echo":
        reply["echo"] = body["echo"]
    elif body["type"] == "broadcast" and body["message"] not in values:
        values.append(body["message"])
        for neighbour in neighbours:
            if neighbour != src:
                send(neighbour, {"type": "broadcast", "message": body["message"]})
    if "msg_id" in body:
        send(src, reply)
