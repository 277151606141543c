"""kq for Python projects: the `kq` command, and a Kafka broker for tests."""

from .broker import Broker, BrokerError, start_broker
from .faults import Fault, Faults

__all__ = ["Broker", "BrokerError", "Fault", "Faults", "start_broker"]
