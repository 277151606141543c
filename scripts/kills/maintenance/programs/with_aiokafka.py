"""The application of applications.ts, with aiokafka."""

import asyncio
import itertools
import sys
import time
from collections.abc import Awaitable, Callable

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.admin import AIOKafkaAdminClient, NewTopic
from aiokafka.errors import for_code

bootstrap, name = sys.argv[1:]


def subscribe(topic: str, **settings: object) -> AIOKafkaConsumer:
    return AIOKafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=topic, auto_offset_reset="earliest", **settings)


async def write(producer: AIOKafkaProducer, number: int) -> None:
    start = time.monotonic()
    text = str(number).encode()
    await producer.send_and_wait(name, text, text)
    print(f"acked {number} {(time.monotonic() - start) * 1000:.0f}")


async def create(producer: AIOKafkaProducer, number: int) -> None:
    topic = f"{name}-{number}"
    admin = AIOKafkaAdminClient(bootstrap_servers=bootstrap)
    try:
        await admin.start()
        response = await admin.create_topics([NewTopic(topic, 1, 3)])
    finally:
        await admin.close()
    _, code, *message = response.topic_errors[0]
    if code:
        raise for_code(code)(*message)
    await producer.send_and_wait(topic, b"first")
    # A closing consumer does not look for a coordinator that has moved, so its last automatic commit would retry forever.
    async with subscribe(topic, enable_auto_commit=False) as consumer:
        await consumer.getone()
        await consumer.commit()
    print(f"created {number}")


async def read() -> None:
    async with subscribe(name) as consumer:
        async for record in consumer:
            print(f"read {record.value.decode()}")


async def repeat(step: Callable[..., Awaitable[None]], producer: AIOKafkaProducer, seconds: float) -> None:
    for number in itertools.count():
        await asyncio.sleep(seconds)
        try:
            await step(producer, number)
        except Exception as error:
            print(f"error {step.__name__}: {error!r}")


async def main() -> None:
    async with AIOKafkaProducer(bootstrap_servers=bootstrap) as producer:
        await asyncio.gather(read(), repeat(write, producer, 0.1), repeat(create, producer, 3))


asyncio.run(main())
