"""The Python side of the contract in ../README.md: one command a line in, one answer a line out."""

import base64
import json
import os
import sys

START = -2
END = -1

# Files and login by which a client proves who it is; None where it need not.
CA, CERT, USER, PASSWORD = (os.environ.get(name) for name in ("KAFKA_CA", "KAFKA_CERT", "KAFKA_USER", "KAFKA_PASSWORD"))


def settings_in(variable):
    """The `name=value` lines of the file that the variable names."""
    if variable not in os.environ:
        return {}
    with open(os.environ[variable], encoding="utf-8") as file:
        return dict(line.rstrip("\n").split("=", 1) for line in file if "=" in line and not line.startswith("#"))


def _decoded(text):
    return None if text is None else base64.b64decode(text)


def _encoded(value):
    return None if value is None else base64.b64encode(value).decode()


def records_of(command):
    """The records of a command, with bytes in place of base64: (key, value, [(name, value)], time)."""
    return [(_decoded(r["key"]), _decoded(r["value"]), [(h["key"], _decoded(h["value"])) for h in r["headers"]],
             r["time"]) for r in command["records"]]


def record(key, value, headers, time, offset):
    return {"key": _encoded(key), "value": _encoded(value), "time": time, "offset": offset,
            "headers": [{"key": name, "value": _encoded(value)} for name, value in headers or []]}


def group_record(topic, partition, *fields):
    """A record that a member of a group read."""
    return {"topic": topic, "partition": partition, **record(*fields)}


def assigned(partitions):
    """The partitions of a member, from pairs of topic and number."""
    return sorted(f"{topic}-{partition}" for topic, partition in partitions)


def answer(run, code_of, line):
    """`code_of` gives the number of an error of Kafka, or -1."""
    try:
        reply = {"ok": run(json.loads(line))}
    except Exception as error:  # whatever the client raises is the answer
        reply = {"error": code_of(error), "message": f"{type(error).__name__}: {error}"}
    print(json.dumps(reply), flush=True)


def serve(run, code_of):
    for line in sys.stdin:
        answer(run, code_of, line)
