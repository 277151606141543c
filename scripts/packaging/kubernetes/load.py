"""A checked load from librdkafka: five numbered records a second to each partition of `orders`, with acks=all.

Its argument is the client settings as JSON. It logs its connections and slow writes in logs/load.log.

Each line of standard input is a request, and gets one line of JSON:

  backlog BYTES   writes that many bytes more, and waits until they are acknowledged
  check           reads the whole topic, and compares it with the acknowledged records
"""
import collections
import itertools
import json
import logging
import os
import sys
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

TOPIC = "orders"
TIMEOUT_SECONDS = 120
LARGE_VALUE = os.urandom(100_000)

logging.basicConfig(filename="logs/load.log", level=logging.DEBUG, format="%(asctime)s %(message)s")
settings = json.loads(sys.argv[1])
producer = Producer({**settings, "enable.idempotence": True, "debug": "broker,topic", "logger": logging.getLogger()})
bulk_producer = Producer({**settings, "enable.idempotence": True})
partitions = list(producer.list_topics(TOPIC, TIMEOUT_SECONDS).topics[TOPIC].partitions)
numbers = itertools.count()
acknowledged, errors, waits = [], [], []
last_acknowledged = dict.fromkeys(partitions, 0)


def send(sender, partition, value):
    sent = time.monotonic()

    def on_delivery(error, message):
        if error:
            return errors.append(str(error))
        acknowledged.append(message.key())
        if sender is producer:
            wait = time.monotonic() - sent
            if wait > 2:
                logging.info("A write to partition %d waited %.1f s", partition, wait)
            waits.append((wait, time.strftime("%T", time.gmtime())))
            last_acknowledged[partition] = sent

    sender.produce(TOPIC, value, f"{os.getpid()}-{next(numbers)}", partition, on_delivery=on_delivery)


def write_steadily():
    while True:
        for partition in partitions:
            send(producer, partition, b"")
        end = time.monotonic() + 0.2
        while (left := end - time.monotonic()) > 0:
            producer.poll(max(left, 0.002))


def backlog(size):
    for index in range(int(size) // len(LARGE_VALUE)):
        send(bulk_producer, partitions[index % len(partitions)], LARGE_VALUE)
    if bulk_producer.flush(TIMEOUT_SECONDS) > 0:
        errors.append("the backlog was not acknowledged")


def new_consumer():
    return Consumer({**settings, "group.id": "check", "enable.auto.commit": False})


def check():
    began = time.monotonic()
    # A pause that is still going on must count too.
    while min(last_acknowledged.values()) < began:
        if time.monotonic() > began + TIMEOUT_SECONDS:
            errors.append("writes have stopped")
            break
        time.sleep(0.1)
    longest_wait, wait_end = max(waits, default=(0, ""))
    waits.clear()
    expected, seen = set(acknowledged), collections.Counter()
    consumer = new_consumer()
    consumer.assign([TopicPartition(TOPIC, partition, OFFSET_BEGINNING) for partition in partitions])
    end = time.monotonic() + TIMEOUT_SECONDS
    while expected - seen.keys() and time.monotonic() < end:
        seen.update(message.key() for message in consumer.consume(1000, 0.2) if not message.error())
    consumer.close()
    return {
        "acknowledgedCount": len(expected),
        "missingCount": len(expected - seen.keys()),
        "duplicateCount": sum(seen.values()) - len(seen),
        "errors": sorted(set(errors)),
        "longestWaitSeconds": longest_wait,
        "waitEnd": wait_end,
    }


# The first consumer makes the brokers create __consumer_offsets, which must not count as a task's pause.
first_consumer = new_consumer()
while True:
    try:
        first_consumer.committed([TopicPartition(TOPIC, 0)], TIMEOUT_SECONDS)
        break
    except KafkaException as error:
        if error.args[0].code() != KafkaError.NOT_COORDINATOR:
            raise
        time.sleep(0.5)
first_consumer.close()
threading.Thread(target=write_steadily, daemon=True).start()
for line in sys.stdin:
    name, *arguments = line.split()
    print(json.dumps({"backlog": backlog, "check": check}[name](*arguments)), flush=True)
os._exit(0)
