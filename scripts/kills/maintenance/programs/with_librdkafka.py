"""The application of applications.ts, with confluent-kafka."""

import itertools
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import closing

from confluent_kafka import Consumer, KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap, name = sys.argv[1:]
settings = {"bootstrap.servers": bootstrap}
producer = Producer(settings)


def report(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def send(topic: str, text: str) -> None:
    result: Future = Future()
    producer.produce(topic, text, text, on_delivery=lambda error, _: result.set_result(error))
    while not result.done():
        producer.poll(0.05)
    if result.result():
        raise KafkaException(result.result())


def values(job: str, topic: str) -> Iterator[str]:
    with closing(Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest"})) as consumer:
        consumer.subscribe([topic])
        while True:
            message = consumer.poll()
            if message.error():
                report(f"error {job}: {message.error()}")
            else:
                yield message.value().decode()


def write(number: int) -> None:
    start = time.monotonic()
    send(name, str(number))
    report(f"acked {number} {(time.monotonic() - start) * 1000:.0f}")


def create(number: int) -> None:
    topic = f"{name}-{number}"
    # A long-lived admin client keeps connecting to the controller that it knows, even if that broker has stopped.
    admin = AdminClient(settings)
    admin.create_topics([NewTopic(topic, 1, 3)])[topic].result()
    send(topic, "first")
    with closing(values("create", topic)) as records:
        next(records)
    report(f"created {number}")


def repeat(step: Callable[[int], None], seconds: float) -> None:
    for number in itertools.count():
        time.sleep(seconds)
        try:
            step(number)
        except Exception as error:
            report(f"error {step.__name__}: {error}")


for loop in (write, 0.1), (create, 3):
    threading.Thread(target=repeat, args=loop, daemon=True).start()
for value in values("read", name):
    report(f"read {value}")
