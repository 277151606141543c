"""Tests the installed wheel's fault injection. wheel.sh reads the report of the test that fails."""

import pytest
from confluent_kafka import Producer
from kq_kafka import BrokerError, start_broker


def test_faults():
    with start_broker(brokers=2, faults=True, topics=[{"name": "orders", "replicationFactor": 2}]) as broker:
        faults = broker.faults
        producer = Producer({**broker.config, "client.id": "shop"})
        with faults.add(api="Produce", client_id="shop", error="NOT_ENOUGH_REPLICAS", count=2) as fault:
            producer.produce("orders", b"two apples")
            assert producer.flush(30) == 0
            assert fault.hits() == 2
            assert faults.list()[0]["client_id"] == "shop"
        assert faults.list() == []
        with pytest.raises(BrokerError, match="dorp"):
            faults.add(dorp=True)
        assert {faults.move_leader("orders", 0), faults.move_leader("orders", 0)} == {1, 2}
        faults.pause(2)
        faults.resume(2)
        faults.stop(2)
        faults.start(2)
    with pytest.raises(BrokerError, match="stopped"):
        faults.clear()


@pytest.mark.parametrize("kq_options", [{"topics": ["orders"]}])
def test_that_fails(kq_broker):
    kq_broker.faults.clear()
