"""Authenticates with kafka-python 2.0, which sends SaslHandshake v0, writes a record and prints what it reads back.

Usage: login.py BOOTSTRAP CA MECHANISM USER PASSWORD TOPIC. The topic must be empty.
"""

import sys

import vendored_six  # noqa: F401
from kafka import KafkaConsumer, KafkaProducer

bootstrap, ca, mechanism, user, password, topic = sys.argv[1:]
common = {"bootstrap_servers": bootstrap, "security_protocol": "SASL_SSL", "ssl_cafile": ca,
          "sasl_mechanism": mechanism, "sasl_plain_username": user, "sasl_plain_password": password,
          "api_version_auto_timeout_ms": 10_000}

producer = KafkaProducer(**common)
producer.send(topic, mechanism.encode()).get(30)
producer.close()
consumer = KafkaConsumer(topic, **common, group_id=topic, auto_offset_reset="earliest", consumer_timeout_ms=30_000)
print(next(consumer).value.decode())
consumer.close()
