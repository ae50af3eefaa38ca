"""Runs one slow member of each group. See "Slow members" in ../README.md."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer


def report(group, text):
    os.write(1, f"{group} {text}\n".encode())


def consume(group):
    settings = {"bootstrap.servers": sys.argv[1], "group.id": group, "client.id": group,
                "auto.offset.reset": "earliest"}
    if "cooperative" in group:
        settings["partition.assignment.strategy"] = "cooperative-sticky"
    if "848" in group:
        settings["group.protocol"] = "consumer"
    if "CLIENT_LOGS" in os.environ:
        settings["debug"] = "cgrp,consumer,topic"
    consumer = Consumer(settings)
    consumer.subscribe(sys.argv[2].split(","))
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error() is None:
            time.sleep(0.05)
            report(group, message.value().decode())
        elif message.error().fatal():
            report(group, f"error {message.error()}")
        else:
            print(group, message.error(), file=sys.stderr)


threading.excepthook = lambda failure: report(failure.thread.name, f"error {failure.exc_value!r}")
for name in sys.argv[4:]:
    threading.Thread(target=consume, args=[name], name=name).start()
