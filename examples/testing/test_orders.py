# pytest with confluent-kafka. The fixture kq_broker comes with kq's wheel.

import pytest
from confluent_kafka import Consumer, Producer


@pytest.fixture(params=[{}, {"sasl": True, "tls": True}], ids=["plaintext", "secured"])
def kq_options(request):
    return {"topics": ["orders"], **request.param}


def test_an_order_arrives(kq_broker):
    producer = Producer(kq_broker.config)
    producer.produce("orders", b"two apples")
    assert producer.flush(30) == 0

    consumer = Consumer({**kq_broker.config, "group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    record = consumer.poll(30)
    consumer.close()
    assert record.value() == b"two apples"
