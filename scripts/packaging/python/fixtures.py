"""The fixtures that pytest finds once this package is installed."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from .broker import Broker, start_broker

_REPORTED_LINES = 100


@pytest.fixture
def kq_options() -> dict[str, Any]:
    """The options of `kq_broker`. Override this fixture to change them."""
    return {}


@pytest.fixture
def kq_broker(kq_options: dict[str, Any]) -> Iterator[Broker]:
    """A new, empty Kafka cluster for this test."""
    with start_broker(**kq_options) as broker:
        yield broker


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Adds the end of its brokers' logs to the report of a test that has failed."""
    report = (yield).get_result()
    if not report.failed:
        return
    fixtures = getattr(item, "funcargs", None) or {}
    for broker in dict.fromkeys(value for value in fixtures.values() if isinstance(value, Broker)):
        lines = list(broker.log)[-_REPORTED_LINES:] or ["(empty)"]
        report.sections.append((f"Captured log of the kq broker at {broker.bootstrap_servers}", "\n".join(lines)))
