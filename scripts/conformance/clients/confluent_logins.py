"""Writes a record by each configuration: see logins_clients.ts."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Producer


def attempt(config):
    said = []
    producer = Producer({**config, "message.timeout.ms": 15000, "error_cb": said.append})
    producer.produce(sys.argv[1], b"x", on_delivery=lambda error, _: said.append(error or "written"))
    while not said:
        producer.poll(0.05)
    return str(said[0]).replace("\n", " ")


print("\n".join(ThreadPoolExecutor(8).map(attempt, json.loads(sys.argv[2]))))
