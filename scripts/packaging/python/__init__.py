"""kq for Python projects: the `kq` command, and a Kafka broker for tests."""

from .broker import Broker, BrokerError, start_broker

__all__ = ["Broker", "BrokerError", "start_broker"]
