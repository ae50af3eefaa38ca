"""Runs a slow member of one group. See "Slow members" in ../README.md."""

import logging
import os
import sys
import time

from kafka import KafkaConsumer

logging.basicConfig(level=logging.INFO if "CLIENT_LOGS" in os.environ else logging.WARNING,
                    format="%(asctime)s %(name)s %(message)s")
[group] = sys.argv[4:]
for record in KafkaConsumer(*sys.argv[2].split(","), bootstrap_servers=sys.argv[1], group_id=group,
                            auto_offset_reset="earliest"):
    time.sleep(0.05)
    print(group, record.value.decode(), flush=True)
