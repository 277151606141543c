"""Fault injection into a test cluster. core/broker/features/faults/types.ts defines the rules."""

import itertools
import re
from collections.abc import Callable
from typing import Any


class Fault:
    """An installed rule. As a context manager, it is removed at the end of the block."""

    def __init__(self, request: Callable[..., Any], id: str) -> None:
        self._request = request
        self._id = id

    def hits(self) -> int:
        """How many requests it has affected; 0 once it is removed."""
        return next((rule["hits"] for rule in self._request("list") if rule["id"] == self._id), 0)

    def remove(self) -> None:
        self._request("clear", id=self._id)

    def __enter__(self) -> "Fault":
        return self

    def __exit__(self, *exception: object) -> None:
        self.remove()


class Faults:
    """Every call raises `BrokerError` unless the broker was started with `faults=True`."""

    def __init__(self, request: Callable[..., Any]) -> None:
        self._request = request
        self._ids = itertools.count(1)

    def add(self, **rule: Any) -> Fault:
        """Adds a rule.

        `api`, `topic`, `client_id` and `broker` select requests; `error`, `drop`, `delay_ms` and `when` say what
        happens; `skip`, `count`, `probability` and `seed` say how often.
        """
        id = str(next(self._ids))
        self._request("add", id=id, rule={_camel_case(name): value for name, value in rule.items() if value is not None})
        return Fault(self._request, id)

    def clear(self) -> None:
        """Removes all rules."""
        self._request("clear")

    def stop(self, broker_id: int = 1) -> None:
        """Shuts a broker down cleanly. It keeps its data and its port."""
        self._request("broker", action="stop", brokerId=broker_id)

    def start(self, broker_id: int = 1) -> None:
        self._request("broker", action="start", brokerId=broker_id)

    def restart(self, broker_id: int = 1) -> None:
        self._request("broker", action="restart", brokerId=broker_id)

    def pause(self, broker_id: int = 1) -> None:
        """Makes a broker hang: its connections stay open, but no data passes."""
        self._request("broker", action="pause", brokerId=broker_id)

    def resume(self, broker_id: int = 1) -> None:
        self._request("broker", action="resume", brokerId=broker_id)

    def move_leader(self, topic: str, partition: int, to: int | None = None) -> int:
        """Elects another in-sync replica, and returns its id."""
        return self._request("moveLeader", topic=topic, partition=partition, **({} if to is None else {"to": to}))

    def rebalance(self, group: str) -> None:
        """Makes the members of a consumer group rejoin it."""
        self._request("rebalance", group=group)

    def list(self) -> list[dict[str, Any]]:
        """The rules, each with its `id` and `hits`."""
        return [{_snake_case(name): value for name, value in rule.items()} for rule in self._request("list")]


def _camel_case(name: str) -> str:
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def _snake_case(name: str) -> str:
    return re.sub("([A-Z])", r"_\1", name).lower()
