"""Implements the commands of ../README.md with kafka-python 2.0. Usage: client.py BOOTSTRAP.

It reuses ../kafka-python/client.py, and replaces the admin calls with those of the older API.
"""

import sys
from pathlib import Path

import vendored_six  # noqa: F401
from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic
from kafka.errors import for_code

sys.path.insert(0, str(Path(__file__).parent.parent / "kafka-python"))
from client import OPERATIONS, admin, main  # noqa: E402


def checked(response):
    """Raises the error in a response. The configuration calls return errors instead of raising them."""
    for code, message, *_ in response.resources:
        if code:
            raise for_code(code)(message)
    return response


def metadata(_):
    return {"brokers": len(admin.describe_cluster()["brokers"]),
            "topics": {topic["topic"]: len(topic["partitions"]) for topic in admin.describe_topics()}}


def create(c):
    admin.create_topics([NewTopic(c["topic"], c["partitions"], c["replicas"], topic_configs=c["configs"])])
    return {}


def grow(c):
    admin.create_partitions({c["topic"]: NewPartitions(c["partitions"])})
    return {}


def alter(c):
    checked(admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, c["topic"], c["configs"])]))
    return {}


def configs(c):
    (response,) = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, c["topic"])])
    return {"configs": {entry[0]: entry[1] for entry in checked(response).resources[0][4]}}


OPERATIONS.update(metadata=metadata, create=create, grow=grow, alter=alter, configs=configs)
main()
