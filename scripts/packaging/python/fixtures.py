"""The fixtures that pytest finds once this package is installed."""

from collections.abc import Iterator
from typing import Any

import pytest

from .broker import Broker, start_broker


@pytest.fixture
def kq_options() -> dict[str, Any]:
    """The options of `kq_broker`. Override this fixture to change them."""
    return {}


@pytest.fixture
def kq_broker(kq_options: dict[str, Any]) -> Iterator[Broker]:
    """A new, empty Kafka cluster for this test."""
    with start_broker(**kq_options) as broker:
        yield broker
